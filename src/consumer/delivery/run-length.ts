/**
 * Says how long a *run* may be: the new messages for one client that the dispatcher decides on at once. It checks the
 * first of them, and the others follow without checks of their own. So a run is longer than one message only where this
 * file knows that each would pass, and a new setting doesn't compile until it has its row here.
 *
 * The client's connection still checks each message, and the run ends at the first one that it refuses.
 */
import type { EarlyAcks } from '../acks/early-acks.ts';
import type { KeyOrder } from '../order/key-order.ts';
import type { PullQueue } from '../pull/pull-queue.ts';
import type { WaitingPull } from '../pull/waiting-pull.ts';
import type { Ledger } from '../state/ledger.ts';
import type { ConsumerConfig } from '../types.ts';
import type { Delivery } from './delivery.ts';
import type { Denials } from './denials.ts';
import type { PushTarget } from './push-target.ts';

const MAX_RUN_MESSAGES = 128;
/** Limit for the stored size of a run of several messages. It equals the output between two checks for congestion. */
export const MAX_RUN_BYTES = 64 * 1024;

/** The setting has no say in a single delivery, or has it through one of the limits in `runLength`. */
const ANY = 'any';

/** The values of each setting that are known to allow runs. */
const ALLOWED: { readonly [Name in keyof ConsumerConfig]-?: typeof ANY | readonly ConsumerConfig[Name][] } = {
  ackPolicy: ['none', 'explicit', 'all'],
  headersOnly: [false],
  jobs: [undefined],
  priorityPolicy: ['none'],
  rateLimitBps: [0],
  replayPolicy: ['instant'],
  sampleFreq: [''],

  ackWaitMs: ANY,
  backoffMs: ANY,
  deliverGroup: ANY,
  deliverPolicy: ANY,
  deliverSubject: ANY,
  description: ANY,
  direct: ANY,
  durableName: ANY,
  filterSubjects: ANY,
  flowControl: ANY,
  generatedName: ANY,
  idleHeartbeatMs: ANY,
  inactiveThresholdMs: ANY,
  maxAckPending: ANY,
  maxDeliver: ANY,
  maxRequestBatch: ANY,
  maxRequestExpiresMs: ANY,
  maxRequestMaxBytes: ANY,
  maxWaiting: ANY,
  memStorage: ANY,
  metadata: ANY,
  name: ANY,
  numReplicas: ANY,
  optStartSeq: ANY,
  optStartTimeUs: ANY,
  pauseUntilUs: ANY,
  priorityGroups: ANY,
  priorityTimeoutMs: ANY,
  singleFilter: ANY,
  sourcing: ANY,
};

const verdicts = new WeakMap<ConsumerConfig, boolean>();

function allowsRuns(config: ConsumerConfig): boolean {
  let verdict = verdicts.get(config);
  if (verdict === undefined) {
    verdict = Object.entries<typeof ANY | readonly unknown[]>(ALLOWED).every(
      ([name, values]) => values === ANY || values.includes(config[name as keyof ConsumerConfig]),
    );
    verdicts.set(config, verdict);
  }
  return verdict;
}

/** The members of `Dispatcher` on which a run depends. */
interface DispatcherState {
  readonly push: PushTarget | undefined;
  readonly order: KeyOrder | undefined;
  readonly denials: Denials | undefined;
  readonly earlyAcks: EarlyAcks | undefined;
  readonly unavailableSeq: number | undefined;
  readonly recordsFirst: boolean;
  readonly sendsAsStored: boolean;
  readonly delivery: Delivery;
  readonly nowMs: number;
}

/**
 * Returns how many messages may be delivered at once, from the new one that the dispatcher has just checked and not yet
 * noted. `request`: the pull request that gets this one.
 */
export function runLength(
  dispatcher: DispatcherState,
  ledger: Ledger,
  pulls: PullQueue,
  request: WaitingPull | undefined,
): number {
  const { config, jobs } = ledger.state;
  const { push, order, denials, earlyAcks } = dispatcher;
  const forClient =
    request === undefined
      ? push!.capacityForRun(MAX_RUN_BYTES, dispatcher.delivery.reply.length)
      : pulls.capacityForRun(request, dispatcher.nowMs);
  if (forClient <= 1) return 1;
  const isPlain =
    (jobs ?? order ?? denials) === undefined &&
    dispatcher.unavailableSeq === undefined &&
    ledger.redelivery.size === 0 &&
    earlyAcks?.isEmpty !== false &&
    // With acks, each held message is looked up again before it is sent.
    (config.ackPolicy === 'none' || !dispatcher.recordsFirst) &&
    dispatcher.sendsAsStored &&
    (request ?? push)?.target.takesRuns === true &&
    allowsRuns(config);
  return isPlain ? Math.min(MAX_RUN_MESSAGES, ledger.capacity, forClient) : 1;
}
