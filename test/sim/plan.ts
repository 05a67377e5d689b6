/** Lists the kinds of random runs, and draws a run's plan from its seed: machines, workloads and faults. */
import type { CheckpointPolicy } from '../../src/raft/index.ts';
import { MAX_CHOSEN_SEQ, type StreamConfig } from '../../src/stream/index.ts';
import type { DrillName } from './drills.ts';
import { MACHINE_FAULTS } from './faults.ts';
import { GENTLE_FAULTS } from './gentle/gentle-faults.ts';
import { drawGentle } from './gentle/gentle-plan.ts';
import { SMALL_CHECKPOINTS, widened } from './one-world.ts';
import { type DamageName, OPERATIONS } from './operations.ts';
import { Random } from './random.ts';
import type { RareEvent } from './rare/rare-events.ts';
import { type AilmentName, drawAilments } from './sick/sickness.ts';
import type { StreamShape } from './stage.ts';
import { archives } from './workloads/archives.ts';
import { backlogs, SMALL_SLICES } from './workloads/backlogs.ts';
import { batches } from './workloads/batches.ts';
import { branch } from './workloads/branch.ts';
import { briefReaders } from './workloads/brief-readers.ts';
import { bucket } from './workloads/bucket.ts';
import { edges, SMALL_WINDOWS } from './workloads/edges.ts';
import { consumers } from './workloads/consumers.ts';
import { coreMessages } from './workloads/core-messages.ts';
import { counters } from './workloads/counters.ts';
import { devices } from './workloads/devices.ts';
import { dispatch } from './workloads/dispatch.ts';
import { deadLetters, jobQueue } from './workloads/job-queue.ts';
import { leakyQueue } from './workloads/leaky-queue.ts';
import { library } from './workloads/library.ts';
import { epochs } from './workloads/epochs.ts';
import { drawJobSettings } from './workloads/modelled/consumer-plan.ts';
import { drawScheduling, drawStream, type ModelPlan, NO_MODELS } from './workloads/modelled/stream-plan.ts';
import { drawTakers } from './workloads/modelled/taker-plan.ts';
import { newReaders } from './workloads/new-readers.ts';
import { newStream, passingStreams } from './workloads/new-streams.ts';
import { observer } from './workloads/observer.ts';
import { pipelines } from './workloads/pipelines.ts';
import { quotas } from './workloads/quotas.ts';
import { redrives } from './workloads/redrives.ts';
import { replicaReads } from './workloads/replica-reads.ts';
import { results } from './workloads/results.ts';
import { retained } from './workloads/retained.ts';
import { sleepers } from './workloads/sleepers.ts';
import { streams } from './workloads/streams.ts';
import { tinkering } from './workloads/tinkering.ts';
import { uploads } from './workloads/uploads.ts';
import { workers } from './workloads/workers.ts';
import type { ServerLimits, WorldOptions } from './world.ts';

const MIXED_WORKLOADS = {
  streams,
  consumers,
  jobQueue,
  bucket,
  coreMessages,
  passingStreams,
  briefReaders,
  pipelines,
  epochs,
};
/** Any plan may be widened by these workloads and faults. */
const COMMON_WORKLOADS = {
  ...MIXED_WORKLOADS,
  ...{ newStream, observer, devices, workers, deadLetters, replicaReads, edges },
  ...{ batches, branch, counters, library, quotas, retained, dispatch, sleepers, tinkering, archives, redrives },
  ...{ uploads, leakyQueue, newReaders, results },
};
const COMMON_FAULTS = { ...MACHINE_FAULTS, ...OPERATIONS };
export const WORKLOADS = { ...COMMON_WORKLOADS, backlogs };
export const FAULTS = { ...COMMON_FAULTS, ...GENTLE_FAULTS };

export type WorkloadName = keyof typeof WORKLOADS;
export type FaultName = keyof typeof FAULTS;

export interface Plan extends ModelPlan {
  readonly seed: number;
  readonly nodes: number;
  /** Mean delay of the network, and mean duration of a sync, without faults. */
  readonly delayMs: number;
  readonly syncMs: number;
  /** See `Process.turnMs`. Undefined: computing takes no time. */
  readonly turnMs?: number;
  /** See `Stage.shape`. */
  readonly shape?: StreamShape;
  /** True: leaders have the shortest patience with the fault `diskStall`. */
  readonly isImpatient?: boolean;
  /** Undefined: the policy of production. See `Inspector.attach`. */
  readonly checkpoints?: Partial<CheckpointPolicy> | undefined;
  readonly limits?: ServerLimits | undefined;
  /** Where the streams begin, except mirrors and those with sources. Undefined: at 1. */
  readonly firstSeq?: number | undefined;
  readonly workloads: readonly WorkloadName[];
  /** Undefined: the run has no clients that time a change of leader. */
  readonly drills?: readonly DrillName[] | undefined;
  /** Each storm draws from these. A name that is listed twice is twice as likely. */
  readonly faults: readonly FaultName[];
  /** Chooses how the fault `damage` harms the disk. Undefined: the fault picks a kind at random each time. */
  readonly damage?: DamageName;
  /** If set, the run has no storms. Each of these befalls another node, and lasts while clients are timed (sick/). */
  readonly ailments?: readonly AilmentName[];
  /** True: MQTT devices are among those clients. */
  readonly timesDevices?: boolean;
  /** Factor for the duration of each fault, and for the pause before it. */
  readonly faultScale: number;
  /** New storms begin for this long. */
  readonly durationMs: number;
  /** One of these pauses follows each storm, so that a slow recovery meets rare events and the next storm. */
  readonly lullsMs?: readonly number[];
  /** True: the run has no faults, and its checkers are strict about time instead. */
  readonly isCalm?: boolean;
  /** The epilogue deletes the streams, or purges them. Undefined: it only checks the servers at rest. */
  readonly ending?: 'deletion' | 'purge';
  readonly takesCensus?: boolean;
  readonly scrubsOften?: boolean;
  readonly rareEvents?: readonly RareEvent[];
  /** The constants that have their value of `SMALL_LIMITS`, each as its file and name. */
  readonly smallLimits?: readonly string[];
  readonly cipher?: WorldOptions['cipher'];
  /** True: until the middle of the storms, the cluster is held at its level, and nodes may run the last release. */
  readonly hasOlderNode?: boolean;
  /** True: the plan is not widened, and no cause is checked. That shows what the checkers of symptoms find alone. */
  readonly isPlain?: boolean;
}

const SEEDS_PER_DEVICE_RUN = 7;
const FIRST_DEVICE_SEED = 5;
const SEEDS_PER_WORKER_RUN = 3;
/**
 * Largest relative error d of a clock for which leases are safe. A lease lasts 4/5 of the time in which followers elect
 * no other leader, and (1 - d) / (1 + d) = 4/5 for d = 1/9.
 */
const LEASE_CLOCK_DRIFT = 1 / 9;
const TWO_HOURS_MS = 7_200_000;

/** The faults under which clients are held to their deadlines. */
const IN_SERVICE: readonly FaultName[] = [
  ...(['crash', 'powerCut', 'blackout', 'crashLoop', 'plannedStop', 'freeze', 'slowDisk', 'fullDisk'] as const),
  ...(['readErrors', 'readErrors'] as const),
  ...(['partition', 'cutPair', 'oneWayCut', 'delay', 'thinLink', 'clockJump'] as const),
  ...(['newDisks', 'moveLeaders', 'moveMetaLeader', 'rescale', 'replaceReplica', 'removeNode'] as const),
];
const ENDING_PROCESSES: readonly FaultName[] = ['crash', 'powerCut', 'blackout', 'blackoutAfterElection', 'failedSync'];
const ROUGH: readonly FaultName[] = [
  ...ENDING_PROCESSES,
  ...(['damage', 'readErrors', 'slowDisk', 'clockLeap', 'badFrames', 'partition', 'oneWayCut', 'moveLeaders'] as const),
];
/** After these, a deposed leader may not know yet that it is deposed. */
const ISOLATING: readonly FaultName[] = ['partition', 'oneWayCut', 'badFrames', 'crash', 'moveLeaders', 'clockLeap'];
/** Lack of processor time, and faults with similar symptoms. */
const STARVING: readonly FaultName[] = ['freeze', 'freezeAll', 'scarceTime', 'scarceTime', 'slowDisk'];
/** These can leave a stream without a leader when a message becomes due. */
const LEADERLESS: readonly FaultName[] = ['crash', 'blackout', 'partition', 'moveLeaders', 'freeze'];
const BESIDE_MEMORY_LOSS: readonly FaultName[] = ['crash', 'partition', 'badFrames', 'slowDisk'];

type Draw = (random: Random, seed: number) => Plan;

/** A few workloads meet a few kinds of faults. That keeps a run cheap, and makes it repeat the same fault. */
const clients: Draw = (random, seed) => {
  const some = <T>(items: readonly T[], from: number, to: number): T[] =>
    random.shuffled(items).slice(0, random.integer(from, to + 1));
  const failure = random.pick<DrillName>(['stop', 'kill', 'powerCut', 'freeze', 'blackHole']);
  const workloads = some(Object.keys(MIXED_WORKLOADS) as WorkloadName[], 1, 3);
  if (seed % SEEDS_PER_DEVICE_RUN === FIRST_DEVICE_SEED) workloads.push('devices');
  if (seed % SEEDS_PER_WORKER_RUN === 0) workloads.push('workers');
  return {
    ...NO_MODELS,
    seed,
    nodes: random.chance(0.25) ? 5 : 3,
    delayMs: random.pick([0.1, 0.5, 4]),
    syncMs: random.pick([0.3, 2, 8]),
    workloads: ['newStream', 'observer', ...workloads],
    // After a node has failed, the others are more patient with it for a while. So only one failure is timed.
    drills: random.pick<DrillName[]>([[], [], ['stepDown'], [failure], ['stepDown', 'stepDown', failure]]),
    faults: some(IN_SERVICE, 2, 5),
    faultScale: 1,
    durationMs: random.pick([1, 5000, 10_000]),
  };
};

function onlyWith(workload: WorkloadName): Draw {
  return (random, seed) => ({ ...clients(random, seed), workloads: ['newStream', 'observer', workload] });
}

/** Short, dense faults hit one or two busy streams, which are compared with their models after every entry. */
const models: Draw = (random, seed) => {
  const nodes = random.chance(0.85) ? 3 : 5;
  return {
    ...NO_MODELS,
    seed,
    nodes,
    delayMs: 1,
    syncMs: random.pick([1, 12]),
    checkpoints: random.pick([...SMALL_CHECKPOINTS, {}]),
    workloads: [],
    streams: Array.from({ length: random.chance(0.7) ? 1 : 2 }, (_, at) => drawStream(random, `S${at}`, nodes)),
    faults: ROUGH.filter(() => random.chance(0.5)),
    faultScale: random.pick([0.1, 0.3]),
    durationMs: 1500,
  };
};

/** Returns a kind of run that changes the plans of another one. */
function like(base: Draw, change: (plan: Plan, random: Random) => Partial<Plan>): Draw {
  return (random, seed) => {
    const plan = base(random, seed);
    return { ...plan, ...change(plan, random) };
  };
}

function changed(plan: Plan, change: (config: StreamConfig) => Partial<StreamConfig>): StreamConfig[] {
  return plan.streams.map((config) => ({ ...config, ...change(config) }));
}

/** Five nodes, with streams on some of them. All are file streams, because a single replica may restart. */
function onTheMove(plan: Plan, random: Random): Partial<Plan> {
  const others: FaultName[] = [...plan.faults, 'freeze', 'removeNode'];
  return {
    nodes: 5,
    streams: changed(plan, () => ({ storage: 'file', numReplicas: random.pick([1, 3]) })),
    faults: [...others, ...others.map(() => 'reshuffle' as const)],
  };
}

const moving = like(models, onTheMove);

const taking = like(models, (plan, random) => {
  const origins = changed(plan, () => ({ retention: 'limits' }));
  const streams = [...origins, ...drawTakers(random, origins, plan.nodes)];
  // Mirrors and sources have no client that would repeat a refused write.
  return { streams, durationMs: 3000, rareEvents: [random.pick(['moving', 'moving', 'overloaded'] as const)] };
});

const drifting = like(models, () => ({ clockDrift: LEASE_CLOCK_DRIFT, faults: ISOLATING }));

const starved = like(models, (_plan, random) => ({
  faults: random.chance(0.5) ? STARVING : [...STARVING, ...ISOLATING],
  durationMs: 4000,
}));

/** In some runs the clocks are wrong at first, as on machines that boot before their time service. */
const timing = like(models, (plan, random) => ({
  streams: plan.streams.map((config) => drawScheduling(random, config)),
  hasDailyJobs: true,
  clocksBehindMs: random.pick([0, TWO_HOURS_MS]),
  faults: LEADERLESS,
}));

const blackouts = like(models, (plan, random) => ({
  streams: changed(plan, ({ retention }) => ({
    storage: 'memory',
    retention: random.pick([retention, 'workqueue', 'interest'] as const),
  })),
  mayLoseMemory: true,
  faults: BESIDE_MEMORY_LOSS.flatMap((other) => ['blackout' as const, other]),
  // These streams write so seldom that a slow disk would hardly ever meet them.
  rareEvents: ['slowDiskAtNews'],
  durationMs: 12_000,
  lullsMs: [0, 3000, 3000],
}));

/** Some runs are long enough for the streams to recover between two losses. */
const survivors = like(blackouts, (_plan, random) => ({
  faults: ['majorityLoss', 'moveLeaders', ...BESIDE_MEMORY_LOSS, ...(random.chance(0.2) ? ['blackout' as const] : [])],
  durationMs: 3000,
  ...(random.chance(0.3) && { durationMs: 15_000, faultScale: 1 }),
}));

const anyModels: Draw = (random, seed) =>
  random.pick([models, models, moving, drifting, starved, survivors])(random, seed);

/** One stream with frequent changes of its leader. A work queue allows no consumer without acks. */
const replays = like(models, (plan) => ({
  streams: changed(plan, ({ retention }) => (retention === 'workqueue' ? { retention: 'interest' } : {})).slice(0, 1),
  hasReplays: true,
  faults: LEADERLESS,
}));

/** A few runs outlast the rounds of the balancer, and the minute after which a silent link is closed. */
const sick = like(clients, (_plan, random) => {
  const nodes = random.chance(0.35) ? 5 : 3;
  return {
    nodes,
    ailments: drawAilments(random, nodes),
    timesDevices: random.chance(0.4),
    workloads: [random.chance(0.5) ? 'observer' : random.pick(Object.keys(MIXED_WORKLOADS) as WorkloadName[])],
    durationMs: 4000,
    drills: undefined,
    faults: [],
    checkpoints: random.pick([...SMALL_CHECKPOINTS, undefined, undefined, undefined]),
    ...(random.chance(0.04) && { durationMs: 70_000, workloads: ['observer'] }),
    ...(random.chance(0.2) && { ending: 'deletion' }),
  };
});

const KINDS = {
  clients,
  devices: onlyWith('devices'),
  workers: onlyWith('workers'),
  models,
  moving,
  taking,
  takingMoving: like(taking, onTheMove),
  drifting,
  starved,
  timing,
  blackouts,
  survivors,
  reading: like(anyModels, ({ faults }) => ({ workloads: ['replicaReads'], faults: [...faults, 'frozenLeader'] })),
  jobs: like(anyModels, (_plan, random) => ({ jobs: drawJobSettings(random) })),
  replays,
  sick,
  gentle: drawGentle,
  // The search for an earlier copy of a dead letter allows for clocks that differ by seconds, not by hours.
  deadLetters: like(models, ({ faults }) => ({
    streams: [],
    workloads: ['deadLetters'],
    faults: ['crash', 'freeze', ...faults.filter((name) => name !== 'clockLeap')],
  })),
  results: like(
    (random, seed) => random.pick([clients, models])(random, seed),
    ({ faults }) => ({
      streams: [],
      workloads: ['results'],
      // See `deadLetters`.
      faults: ['crash', 'moveLeaders', ...faults.filter((name) => name !== 'clockLeap')],
    }),
  ),
} satisfies Record<string, Draw>;

export type PlanKind = keyof typeof KINDS;
export const PLAN_KINDS = Object.keys(KINDS) as PlanKind[];

/** Half of the runs have small limits, down to little more than the largest message of the workloads. */
function drawLimits(random: Random): ServerLimits | undefined {
  if (random.chance(0.5)) return undefined;
  const maxPendingKiB = random.pick([48, 64, 256]);
  return { maxPendingKiB, maxPayloadKiB: random.pick([48, maxPendingKiB]), memoryMiB: random.pick([256, 512]) };
}

/** A busy stream outgrows 32 bits within days, and a client may let one begin with 16 digits. */
const SEQ_BORDERS = [2 ** 31, 2 ** 32, 1e15, MAX_CHOSEN_SEQ];

/** In a quarter of the runs, the streams begin just below a border. */
function drawFirstSeq(random: Random): number | undefined {
  return random.chance(0.25) ? random.pick(SEQ_BORDERS) - random.below(30) : undefined;
}

const NEEDED_LIMITS: Partial<Record<WorkloadName, readonly string[]>> = {
  edges: SMALL_WINDOWS,
  backlogs: SMALL_SLICES,
};

/** `changes` replace what the seed has drawn. */
export function planOf(kind: PlanKind, seed: number, changes: Partial<Plan> = {}): Plan {
  const random = new Random(~seed);
  const drawn = KINDS[kind](random.fork(), seed);
  const narrow = { ...drawn, limits: drawLimits(random.fork()), firstSeq: drawFirstSeq(random.fork()) };
  const all = {
    faults: Object.keys(COMMON_FAULTS) as FaultName[],
    workloads: Object.keys(COMMON_WORKLOADS) as WorkloadName[],
  };
  // Rare events and further faults would leave no majority healthy, or would earn every excuse.
  const staysNarrow = changes.isPlain === true || kind === 'sick' || kind === 'gentle';
  const plan = { ...(staysNarrow ? narrow : widened(narrow, random.fork(), all)), ...changes };
  const neededLimits = plan.workloads.flatMap((name) => NEEDED_LIMITS[name] ?? []);
  plan.smallLimits = [...new Set([...(plan.smallLimits ?? []), ...neededLimits])];
  if (plan.mayLoseMemory || plan.streams.every(({ storage }) => storage === 'file')) return plan;
  // A memory stream keeps its messages only if its nodes restart one at a time.
  return { ...plan, faults: plan.faults.map((name) => (ENDING_PROCESSES.includes(name) ? 'loneCrash' : name)) };
}
