/** Owns the plan of a run, chosen at random from its seed: number of nodes, streams with their settings, and faults. */
import type { NodeId } from '../../../src/base/brand.ts';
import type { JobSettings } from '../../../src/consumer/index.ts';
import type { CheckpointPolicy, GroupId } from '../../../src/raft/index.ts';
import type { StreamConfig } from '../../../src/stream/index.ts';
import { plainStreamConfig } from '../../harness/stream-config.ts';
import { drawJobSettings } from './consumer-plan.ts';
import type { DiskPace } from './process-disk.ts';
import type { Random } from '../random.ts';
import { CLIENT_SUBJECTS, drawTakers } from './taker-plan.ts';
import type { StreamSpec } from './simulated-node.ts';

export const FAULTS = [
  'crash',
  'powerCut',
  'damage',
  'failedWrite',
  'slowDisk',
  'clock',
  'badNetwork',
  'partition',
  'oneWayCut',
  'transfer',
] as const;
/**
 * `blackout`: all nodes restart at once, and lose their memory. `majorityLoss`: most of them do.
 * `frozenLeader`: a leader is paused and cut off, so that it wakes up deposed and doesn't know it.
 */
export type Fault =
  | (typeof FAULTS)[number]
  | 'stall'
  | 'stallOfAll'
  | 'scarceTime'
  | 'slowReading'
  | 'blackout'
  | 'majorityLoss'
  | 'frozenLeader';

export interface Plan {
  readonly nodes: readonly NodeId[];
  readonly streams: readonly StreamSpec[];
  readonly faults: readonly Fault[];
  /** Duration of each half of a write on a healthy disk. */
  readonly diskPace: DiskPace;
  /** Time between two faults. */
  readonly faultPauseMs: { readonly min: number; readonly max: number };
  readonly checkpoints: Partial<CheckpointPolicy>;
  /** Whether streams are scaled and moved, and nodes removed, during the faults. */
  readonly isMoving: boolean;
  /** Largest relative error of the nodes' monotonic clocks. */
  readonly clockDrift: number;
  /** Error of all wall clocks, which is corrected when all faults are repaired. */
  readonly clocksBehindMs: number;
  /** Whether clients store scheduled messages that are due once a day, and soon. */
  readonly hasDailyJobs: boolean;
  /** Whether clients read linearizably at all replicas. */
  readonly hasReplicaReads?: boolean;
  /** Settings of all consumers with explicit acks. */
  readonly jobs?: JobSettings;
  /** Whether the only consumer of a stream is a durable one without acks, whose client is very busy. */
  readonly hasReplays?: boolean;
  /** Virtual time with faults, before all are repaired. */
  readonly durationMs: number;
}

/**
 * Kinds of runs. `starved`: nodes lack processor time. `moving`: streams are scaled and moved, and nodes removed.
 * `taking`: streams mirror and source others. `drifting`: clocks run at different rates. `timing`: wrong clocks are
 * corrected at the end, and scheduled messages become due. `blackouts`: streams are in memory, and all nodes restart at
 * once. `survivors`: the same with most nodes. `reading`: linearizable reads at all replicas. `jobs`: consumers
 * with order by key and retries. `replays`: busy consumers without acks.
 */
export type PlanKind =
  | 'plain'
  | 'moving'
  | 'taking'
  | 'takingMoving'
  | 'drifting'
  | 'starved'
  | 'timing'
  | 'blackouts'
  | 'survivors'
  | 'reading'
  | 'jobs'
  | 'replays';

const FIRST_GROUP = 10;
/**
 * Largest relative clock error d for which leases are safe. A lease lasts 4/5 of the time in which followers elect no
 * other leader, and (1 - d) / (1 + d) = 4/5 for d = 1/9.
 */
const LEASE_CLOCK_DRIFT = 1 / 9;
/** Faults after which a deposed leader may not know yet that it is deposed. */
const ISOLATING: readonly Fault[] = ['partition', 'oneWayCut', 'badNetwork', 'crash', 'transfer', 'clock'];

/** Lack of processor time, and faults with similar symptoms. */
const STARVING: readonly Fault[] = ['stall', 'stallOfAll', 'scarceTime', 'scarceTime', 'slowDisk'];
/** Faults that can leave a stream without a leader when a message becomes due. */
const LEADERLESS: readonly Fault[] = ['crash', 'powerCut', 'partition', 'transfer', 'stall'];
const TRUE_CLOCKS = { clockDrift: 0, clocksBehindMs: 0, hasDailyJobs: false };

const WITH_BLACKOUTS: readonly Fault[] = ['blackout', 'blackout', 'crash', 'partition', 'badNetwork', 'slowDisk'];
const WITH_SURVIVORS: readonly Fault[] = ['majorityLoss', 'crash', 'partition', 'badNetwork', 'slowDisk', 'transfer'];
/** Long enough for groups to recover between two losses in some runs. */
const SURVIVORS_DURATION_MS = 20_000;

/** Kinds of runs to which linearizable reads or job settings are added. */
const BASE_KINDS: readonly PlanKind[] = ['plain', 'plain', 'moving', 'drifting', 'starved', 'survivors'];

export function drawPlanOf(kind: PlanKind, random: Random, durationMs: number): Plan {
  switch (kind) {
    case 'plain':
      return drawPlan(random, durationMs);
    case 'moving':
      return onTheMove(drawPlan(random, durationMs), random);
    case 'taking':
      return withTakers(drawPlan(random, durationMs), random);
    case 'drifting':
      return { ...drawPlan(random, durationMs), clockDrift: LEASE_CLOCK_DRIFT, faults: ISOLATING };
    case 'starved':
      return { ...drawPlan(random, durationMs), faults: random.chance(0.5) ? STARVING : [...STARVING, ...ISOLATING] };
    case 'timing':
      return withDailyJobs(drawPlan(random, durationMs), random);
    case 'blackouts':
      return inMemory(drawPlan(random, durationMs), random);
    case 'survivors':
      return withSurvivors(inMemory(drawPlan(random, durationMs), random), random);
    case 'reading':
      return withReplicaReads(drawPlanOf(random.pick(BASE_KINDS), random, durationMs));
    case 'jobs':
      return { ...drawPlanOf(random.pick(BASE_KINDS), random, durationMs), jobs: drawJobSettings(random) };
    case 'replays':
      return withReplays(drawPlan(random, durationMs));
    case 'takingMoving':
      return onTheMove(withTakers(drawPlan(random, durationMs), random), random);
  }
}

/** One stream, with frequent changes of its leader. A work queue allows no consumer without acks. */
function withReplays(plan: Plan): Plan {
  const streams = plan.streams.slice(0, 1).map(({ config, ...spec }) => ({
    ...spec,
    config: { ...config, retention: config.retention === 'workqueue' ? 'interest' : config.retention },
  }));
  return { ...plan, streams, faults: LEADERLESS, faultPauseMs: { min: 200, max: 500 }, hasReplays: true };
}

function drawPlan(random: Random, durationMs: number): Plan {
  const count = random.chance(0.85) ? 3 : 5;
  const nodes = Array.from({ length: count }, (_, at) => `n${at + 1}` as NodeId);
  const streams = Array.from({ length: random.chance(0.7) ? 1 : 2 }, (_, at) => ({
    group: (FIRST_GROUP + at) as GroupId,
    config: drawConfig(random, `S${at}`, count),
    firstLeader: random.pick(nodes),
  }));
  const checkpoints = random.pick([
    { afterEntries: 10, trailingEntries: 2, packBytes: 2048 },
    { afterEntries: 60, trailingEntries: 10, packBytes: 8192 },
    {},
  ]);
  const faults = FAULTS.filter(() => random.chance(0.5));
  const faultPauseMs = random.pick([
    { min: 20, max: 300 },
    { min: 300, max: 900 },
  ]);
  const diskPace = random.pick([
    { minMs: 0.2, maxMs: 1 },
    { minMs: 2, maxMs: 10 },
  ]);
  return { nodes, streams, faults, diskPace, faultPauseMs, checkpoints, isMoving: false, durationMs, ...TRUE_CLOCKS };
}

/**
 * Adds scheduled messages. In some runs the clocks are wrong at first, as on machines that boot before their time
 * service.
 */
function withDailyJobs(plan: Plan, random: Random): Plan {
  const scheduling = { ...plainStreamConfig(), allowMsgSchedules: true, allowMsgTtl: true, allowRollupHdrs: true };
  const streams = plan.streams.map(({ config: { name, numReplicas }, ...spec }) => ({
    ...spec,
    config: { ...scheduling, name, numReplicas, maxAgeMs: random.pick([0, 1500]) },
  }));
  return { ...plan, streams, faults: LEADERLESS, clocksBehindMs: random.pick([0, 7_200_000]), hasDailyJobs: true };
}

/**
 * Five nodes with streams on some of them. All streams are stored on disk, as a memory stream can be lost with its only
 * replica.
 */
function onTheMove(plan: Plan, random: Random): Plan {
  const nodes = Array.from({ length: 5 }, (_, at) => `n${at + 1}` as NodeId);
  const streams = plan.streams.map(({ config, ...spec }) => ({
    ...spec,
    config: { ...config, storage: 'file' as const, numReplicas: random.pick([1, 3]) },
  }));
  const faults = random.chance(0.5) ? [...plan.faults, 'stall' as const] : plan.faults;
  return { ...plan, nodes, streams, faults, isMoving: true };
}

/** Streams in memory. Disks are not damaged, as they hold the only data after a blackout. */
function inMemory(plan: Plan, random: Random): Plan {
  const streams = plan.streams.map(({ config, ...spec }) => ({
    ...spec,
    config: {
      ...config,
      storage: 'memory' as const,
      retention: random.pick([config.retention, 'workqueue', 'interest'] as const),
    },
  }));
  return { ...plan, streams, faults: WITH_BLACKOUTS };
}

function withSurvivors(plan: Plan, random: Random): Plan {
  const faults = random.chance(0.2) ? [...WITH_SURVIVORS, 'blackout' as const] : WITH_SURVIVORS;
  if (random.chance(0.7)) return { ...plan, faults };
  return { ...plan, faults, durationMs: SURVIVORS_DURATION_MS, faultPauseMs: { min: 500, max: 8000 } };
}

function withReplicaReads(plan: Plan): Plan {
  return { ...plan, faults: [...plan.faults, 'frozenLeader'], hasReplicaReads: true };
}

/** Adds streams that mirror and source others. The first streams, which are their origins, have limits retention. */
function withTakers(plan: Plan, random: Random): Plan {
  const origins = plan.streams.map((spec) => ({
    ...spec,
    config: { ...spec.config, subjects: CLIENT_SUBJECTS, retention: 'limits' as const },
  }));
  const takers = drawTakers(
    random,
    origins.map(({ config }) => config.name),
  );
  const more = takers.map((config, at) => ({
    group: (FIRST_GROUP + origins.length + at) as GroupId,
    config: { ...config, numReplicas: plan.nodes.length, storage: random.chance(0.8) ? 'file' : 'memory' } as const,
    firstLeader: random.pick(plan.nodes),
  }));
  return { ...plan, streams: [...origins, ...more] };
}

function drawConfig(random: Random, name: string, numReplicas: number): StreamConfig {
  const base = plainStreamConfig({
    name,
    numReplicas,
    storage: random.chance(0.8) ? 'file' : 'memory',
    duplicateWindowMs: random.pick([1000, 120_000]),
  });
  // No limits together with these policies: then only acks and purges remove messages, and the model knows the reason.
  if (random.chance(0.3)) return { ...base, retention: random.pick(['workqueue', 'interest']) };
  const timed = { ...drawLimits(random), ...drawTimed(random) };
  return { ...base, ...timed, allowAtomic: timed.discard === 'old' };
}

function drawLimits(random: Random): Partial<StreamConfig> {
  return {
    allowRollupHdrs: random.chance(0.5),
    maxMsgs: random.pick([-1, -1, 20]),
    maxMsgsPerSubject: random.pick([-1, -1, 1, 3]),
    maxBytes: random.pick([-1, -1, 8000]),
    maxAgeMs: random.pick([0, 0, 0, 1500]),
  };
}

/**
 * Chooses settings that depend on time. Delete markers and schedules need rollups, and schedules exclude `discard:
 * new`.
 */
function drawTimed(random: Random): Partial<StreamConfig> {
  const discard = random.pick(['old', 'old', 'new'] as const);
  if (random.chance(0.5)) return { discard };
  const subjectDeleteMarkerTtlMs = random.pick([0, 1000]);
  const allowMsgSchedules = discard === 'old' && random.chance(0.6);
  const needsRollups = subjectDeleteMarkerTtlMs > 0 || allowMsgSchedules;
  return {
    discard,
    allowMsgTtl: true,
    subjectDeleteMarkerTtlMs,
    allowMsgSchedules,
    ...(needsRollups && { allowRollupHdrs: true }),
  };
}
