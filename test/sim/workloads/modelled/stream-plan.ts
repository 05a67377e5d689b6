/**
 * The part of a run's plan that describes the streams to compare with models, and the random choice of their settings.
 */
import type { JobSettings } from '../../../../src/consumer/index.ts';
import type { StreamConfig } from '../../../../src/stream/index.ts';
import { plainStreamConfig } from '../../../harness/stream-config.ts';
import type { Random } from '../../random.ts';

export interface ModelPlan {
  /** Origins come before their mirrors, and before the streams that source them. */
  readonly streams: readonly StreamConfig[];
  /** Settings of all consumers with explicit acks. */
  readonly jobs?: JobSettings;
  /** Whether the only consumer of a stream is a durable one without acks, whose client is very busy. */
  readonly hasReplays: boolean;
  /** The mean pause between two actions on a stream, for a run that is to be cheap. Purges don't get rarer by it. */
  readonly paceMs?: number;
  /** Whether clients store scheduled messages that are due once a day, and soon. */
  readonly hasDailyJobs: boolean;
  /** Whether the faults may restart most nodes at once, so that memory streams begin again. */
  readonly mayLoseMemory: boolean;
  /** Whether a node loses its disk at the end, while the streams are idle. Undefined: in some runs. */
  readonly endsWithNewDisk?: boolean;
  /** If not 0, each node's monotonic clock is right, or too fast or too slow by this share. */
  readonly clockDrift: number;
  /** Error of all wall clocks, which is corrected when the faults are over. */
  readonly clocksBehindMs: number;
}

export const NO_MODELS: ModelPlan = {
  streams: [],
  hasReplays: false,
  hasDailyJobs: false,
  mayLoseMemory: false,
  clockDrift: 0,
  clocksBehindMs: 0,
};

/** Clients publish to a stream on subjects that begin with its name. */
export function subjectsOf(stream: string): string[] {
  return [`${stream}.>`];
}

export function drawStream(random: Random, name: string, numReplicas: number): StreamConfig {
  const base = plainStreamConfig({
    name,
    subjects: subjectsOf(name),
    numReplicas,
    storage: random.chance(0.8) ? 'file' : 'memory',
    duplicateWindowMs: random.pick([1000, 120_000]),
  });
  // No limits together with these policies: then only acks and purges remove messages, and the model knows the reason.
  if (random.chance(0.3)) return { ...base, retention: random.pick(['workqueue', 'interest']) };
  return { ...base, ...drawLimits(random), ...drawTimed(random), allowAtomic: true };
}

/** Returns a stream for scheduled messages, in place of the given one. */
export function drawScheduling(random: Random, { name, subjects, numReplicas }: StreamConfig): StreamConfig {
  const allowed = { allowMsgSchedules: true, allowMsgTtl: true, allowRollupHdrs: true };
  return plainStreamConfig({ name, subjects, numReplicas, ...allowed, maxAgeMs: random.pick([0, 1500]) });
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

/** Delete markers and schedules need rollups, and the model knows no schedule that waits for capacity. */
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
