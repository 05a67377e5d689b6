/**
 * Widens the plan of a run, so that any workload can meet any fault, and both meet rare events and small limits. The
 * kinds of runs only say what is likely. The few combinations that are left out lose data by the manual's own words.
 */
import type { CheckpointPolicy } from '../../src/raft/index.ts';
import type { FaultName, Plan, WorkloadName } from './plan.ts';
import type { Random } from './random.ts';
import { RARE_EVENTS } from './rare/rare-events.ts';
import { SMALL_LIMITS } from './rare/small-limits.ts';
import { HUB } from './sites.ts';
import { BRANCH_USER } from './workloads/branch.ts';
import { THRIFTY_ACCOUNT } from './workloads/quotas.ts';
import { SLEEPER_SETTINGS } from './workloads/sleepers.ts';
import type { WorldOptions } from './world.ts';

export const SMALL_CHECKPOINTS: readonly Partial<CheckpointPolicy>[] = [
  { afterEntries: 10, trailingEntries: 2, packBytes: 2048 },
  { afterEntries: 60, trailingEntries: 10, packBytes: 8192 },
  { replayMsPerNode: 10, trailingEntries: 5, packBytes: 4096 },
];

type Rarities = Required<Pick<Plan, 'rareEvents' | 'smallLimits'>>;

const CALM_SHARE = 0.2;
const CALM = { isCalm: true, faults: [], rareEvents: [], drills: undefined, clockDrift: 0 } satisfies Partial<Plan>;

/** These leave a majority of the nodes their memory, and every replica where it is. */
const KEEPING_MEMORY: readonly FaultName[] = [
  ...(['partition', 'cutPair', 'oneWayCut', 'delay', 'thinLink', 'badFrames', 'brokenLinks'] as const),
  ...(['freeze', 'freezeAll', 'scarceTime', 'frozenLeader', 'slowDisk', 'memoryPressure', 'clockJump'] as const),
  ...(['moveLeaders', 'moveMetaLeader', 'reload', 'lookAround', 'loneCrash', 'readErrors'] as const),
];
/** An impatient operator may leave a stream with one replica, which these would take away. */
const NEEDING_REPLICAS: readonly FaultName[] = ['newDisks', 'rescale', 'replaceReplica'];

/** Some kind of run has these by itself. The others are drawn three times as often. */
const WITH_KIND: readonly WorkloadName[] = [
  ...(['streams', 'consumers', 'jobQueue', 'bucket', 'coreMessages', 'passingStreams'] as const),
  ...(['newStream', 'observer', 'devices', 'workers', 'deadLetters', 'replicaReads', 'results'] as const),
];
/** Each of these counts what is left in the MQTT broker's streams, or names streams as the other one does. */
const WITH_BROKER: readonly WorkloadName[] = ['devices', 'retained', 'sleepers'];
const WITH_JOBS: readonly WorkloadName[] = ['jobQueue', 'deadLetters'];

/** Few seeds have these workloads, so each of them also gets the rarities that only they can meet. */
const RARITIES_WITH: Partial<Record<WorkloadName, Partial<Rarities>>> = {
  devices: { rareEvents: ['stallInHandshake'] },
  briefReaders: {
    rareEvents: ['stallAtInput'],
    smallLimits: ['consumer/time-limits.ts INACTIVITY_JITTER_MAX_MS'],
  },
};

function fitsBeside(workloads: readonly WorkloadName[], name: WorkloadName): boolean {
  const rivals = [WITH_BROKER, WITH_JOBS].find((names) => names.includes(name)) ?? [name];
  return !workloads.some((other) => rivals.includes(other));
}

/** Returns the settings that the plan needs in the nodes' configuration. */
export function settingsFor({
  workloads,
  scrubsOften,
  timesDevices,
  nodes,
  isImpatient,
  faults,
}: Plan): Partial<WorldOptions> {
  return {
    ...(workloads.some((name) => WITH_BROKER.includes(name)) && {
      mqtt: workloads.includes('sleepers') ? SLEEPER_SETTINGS : '',
    }),
    ...(timesDevices && { mqtt: `stream_replicas: ${nodes}` }),
    jetstream: [
      scrubsOften ? 'scrub_interval: 3s' : '',
      isImpatient && faults.includes('diskStall') ? 'sick_leader_patience: 500ms' : '',
      workloads.includes('edges') ? HUB.jetstream : '',
    ].join('\n'),
    ...(workloads.includes('edges') && { settings: HUB.settings }),
    ...(workloads.includes('quotas') && { accounts: THRIFTY_ACCOUNT }),
    ...(workloads.includes('branch') && { settings: HUB.settings, appUsers: BRANCH_USER }),
  };
}

/** `all`: the names of all faults and workloads. */
export function widened(
  plan: Plan,
  random: Random,
  all: { readonly faults: readonly FaultName[]; readonly workloads: readonly WorkloadName[] },
): Plan {
  const some = <T>(items: readonly T[], counts: readonly number[]): T[] =>
    random.shuffled(items).slice(0, random.pick(counts));
  const usesMemory = plan.streams.some(({ storage }) => storage === 'memory');
  // Clients repeat a publish under its id, which a stream forgets when its clock leaps by hours.
  const candidates = plan.clocksBehindMs > 0 ? [] : all.workloads.filter((name) => fitsBeside(plan.workloads, name));
  const more = some(
    candidates.flatMap((name) => (WITH_KIND.includes(name) ? [name] : [name, name, name])),
    plan.streams.length > 0 ? [0, 1] : [1],
  );
  const workloads = [...plan.workloads, ...more];
  const isPossible = (name: FaultName): boolean => {
    if (name === 'reshuffle' || name === 'clockLeap') return false;
    if (usesMemory) return KEEPING_MEMORY.includes(name);
    return !plan.faults.includes('reshuffle') || !NEEDING_REPLICAS.includes(name);
  };
  const faults = [...plan.faults, ...some(all.faults.filter(isPossible), [0, 1, 2, 3])];
  const rarities = [drawRarities(random), plan, ...workloads.map((name) => RARITIES_WITH[name])];
  const smallLimits = [...new Set(rarities.flatMap((each) => each?.smallLimits ?? []))];
  const wide: Plan = {
    ...plan,
    smallLimits,
    rareEvents: rarities.flatMap((each) => each?.rareEvents ?? []),
    workloads,
    faults: faults.map((name) => (name === 'clockLeap' && more.length > 0 ? 'clockJump' : name)),
    checkpoints: plan.checkpoints ?? random.pick([...SMALL_CHECKPOINTS, undefined]),
    streams: plan.streams.map((config) =>
      config.storage === 'file' && random.chance(0.2) ? { ...config, compression: 's2' } : config,
    ),
    cipher: random.chance(0.1) ? random.pick(['aes', 'chacha'] as const) : undefined,
    // The last release knows no results, so a cluster refuses them until its upgrade is complete.
    hasOlderNode: random.chance(0.2) && !workloads.includes('results'),
    ending: random.pick(['deletion', 'purge'] as const),
    // It restarts all nodes at once, and would have to wait half a minute for the pull requests of drills.
    takesCensus: !usesMemory && random.chance(0.4) && (plan.drills ?? []).length === 0,
    scrubsOften: faults.includes('rot') || faults.includes('readErrors') || random.chance(0.2),
  };
  if (!random.chance(CALM_SHARE) || plan.clocksBehindMs > 0 || plan.mayLoseMemory) return wide;
  const calmLimits = smallLimits.filter((limit) => !limit.includes('BALANCING'));
  return { ...wide, ...CALM, smallLimits: calmLimits, durationMs: plan.streams.length > 0 ? 3000 : 6000 };
}

/** A seed has none, a few or many of each. */
export function drawRarities(random: Random): Rarities {
  const [eventShare, limitShare] = [random.pick([0.1, 0.25, 0.4]), random.pick([0, 0.15, 0.6])];
  const limits = Object.entries(SMALL_LIMITS).flatMap(([path, ofFile = {}]) =>
    Object.keys(ofFile).map((name) => `${path} ${name}`),
  );
  return {
    rareEvents: RARE_EVENTS.filter(() => random.chance(eventShare)),
    smallLimits: limits.filter(() => random.chance(limitShare)),
  };
}
