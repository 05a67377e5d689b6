/**
 * Owns artificial bugs in order by key and in retries. They lie deep in a consumer's core, so each replaces a method.
 */
import { WorkerWatch } from '../../../src/consumer/acks/worker-watch.ts';
import { Dispatcher } from '../../../src/consumer/core/dispatcher.ts';
import type { JobSettings } from '../../../src/consumer/index.ts';
import { KeyQueues } from '../../../src/consumer/order/key-queues.ts';
import { JobState } from '../../../src/consumer/state/job-state.ts';
import { Ledger } from '../../../src/consumer/state/ledger.ts';
import { assertFound, faulty, withFaulty, type Faulty } from './bug-search.ts';
import type { Plan } from './plan.ts';

export interface PlantedJobBug {
  readonly what: string;
  /** See `PlantedBug`. */
  readonly seed: number;
  readonly jobs: Partial<JobSettings>;
  readonly faulty: Faulty;
}

const NO_SETTINGS: JobSettings = { nakDelaysMs: [], maxDelayed: 0, releaseAfterDisconnectMs: 0 };
/** These bugs show without faults, and soon. */
const DURATION_MS = 2000;
const BY_SUBJECT = { order: { by: { kind: 'subject' }, window: 1000 } } as const;
const checkWorkers = Reflect.get(WorkerWatch.prototype, 'check');

/** Shows that the simulation finds the bug, and takes the bug out again. */
export async function assertJobBugFound({ what, seed, jobs, faulty }: PlantedJobBug): Promise<void> {
  const change = (drawn: Plan): Plan => ({
    ...drawn,
    faults: [],
    durationMs: DURATION_MS,
    jobs: { ...NO_SETTINGS, ...jobs },
  });
  await withFaulty(faulty, () => assertFound({ what, seed, change, interference: () => ({}) }, 'jobs'));
}

export const PLANTED_JOB_BUGS: readonly PlantedJobBug[] = [
  {
    what: 'a message that is sent before the ack ahead of it is committed',
    seed: 5,
    jobs: BY_SUBJECT,
    faulty: faulty(Dispatcher, {
      get recordsFirst() {
        return false;
      },
    }),
  },
  {
    what: 'a second message of a key that is out',
    seed: 1,
    jobs: BY_SUBJECT,
    faulty: faulty(KeyQueues, { isBusy: () => false }),
  },
  {
    what: 'deferred messages that retention and removals overlook',
    seed: 1,
    jobs: BY_SUBJECT,
    faulty: faulty(JobState, { has: () => false }),
  },
  {
    what: 'a nak that does not wait for its delay',
    seed: 2,
    jobs: { nakDelaysMs: [150] },
    faulty: faulty(Ledger, {
      delay(seq) {
        this.redelivery.push(seq);
      },
    }),
  },
  {
    what: 'a delayed message that lifts the limit of pending acks',
    seed: 6,
    jobs: { nakDelaysMs: [500], maxDelayed: 1 },
    faulty: faulty(Ledger, {
      get full() {
        return this.room <= 0 && (this.state.jobs?.delayed.size ?? 0) === 0;
      },
    }),
  },
  {
    what: 'a release before its time',
    seed: 2,
    jobs: { releaseAfterDisconnectMs: 1000 },
    faulty: faulty(WorkerWatch, {
      check() {
        checkWorkers.call(this);
        this.release(Infinity);
      },
    }),
  },
  {
    what: 'a release that never comes',
    seed: 1,
    jobs: { releaseAfterDisconnectMs: 50 },
    faulty: faulty(WorkerWatch, {
      get dueMs() {
        return Infinity;
      },
    }),
  },
];
