/**
 * Bugs that tests plant in consumers, job queues, dead letters and MQTT sessions, to show that the simulation finds
 * them.
 */
import type { TimestampUs } from '../../../src/base/brand.ts';
import { LedgerFacts } from '../../../src/consumer/acks/ack-facts.ts';
import { AckEpoch } from '../../../src/consumer/acks/ack-epoch.ts';
import { WorkerWatch } from '../../../src/consumer/acks/worker-watch.ts';
import { ConsumerRegistry } from '../../../src/consumer/consumer-registry.ts';
import { Dispatcher } from '../../../src/consumer/core/dispatcher.ts';
import type { DeadLetterPort, DeadLetterResult, JobSettings } from '../../../src/consumer/index.ts';
import { ProgressRecorder } from '../../../src/consumer/leader/progress-recorder.ts';
import { KeyQueues } from '../../../src/consumer/order/key-queues.ts';
import { JobState } from '../../../src/consumer/state/job-state.ts';
import { Ledger } from '../../../src/consumer/state/ledger.ts';
import { ProgressLog } from '../../../src/consumer/state/progress-log.ts';
import { RouterOutlet } from '../../../src/jetstream/consume/consumer-outlet.ts';
import { DeadLetterRoute } from '../../../src/jetstream/dead/dead-letter-route.ts';
import { PullCarrier } from '../../../src/jetstream/consume/pull-carrier.ts';
import { SentResults } from '../../../src/jetstream/publish/sent-results.ts';
import { Dispatch } from '../../../src/mqtt/publish/dispatch.ts';
import { Consumers } from '../../../src/mqtt/store/consumers.ts';
import { HeldMessages } from '../../../src/mqtt/store/held-messages.ts';
import { ReceivedSeries } from '../../../src/router/received-series.ts';
import { DropTally } from '../../../src/stream/removal/drop-tally.ts';
import { faulty, type Faulty, sound } from '../faulty.ts';
import type { Plan } from '../plan.ts';
import type { PlantedBug } from './planted-bug.ts';

const about = sound(LedgerFacts, 'about');
const answerWhenRecorded = sound(ProgressRecorder, 'answerWhenRecorded');
const checkWorkers = sound(WorkerWatch, 'check');
const portFor = sound(DeadLetterRoute, 'portFor');
const NEVER_US = Number.MAX_SAFE_INTEGER as TimestampUs;

const SENDS_AT_ONCE = faulty(Dispatcher, {
  get recordsFirst() {
    return false;
  },
});
const NEVER_BUSY = faulty(KeyQueues, { isBusy: () => false });
const SHARED_KEY = faulty(KeyQueues, { isBusy: () => false, take: sound(KeyQueues, 'hold') });
const BY_SUBJECT = { order: { by: { kind: 'subject' }, window: 1000 } } as const;
/** Slow disks keep dead letters in flight for long, and the leaders of both streams fail meanwhile. */
const LETTERS_IN_FLIGHT: Partial<Plan> = {
  faults: ['crash', 'frozenLeader'],
  rareEvents: ['failedCall'],
  syncMs: 30,
  durationMs: 5000,
};

const LEFT_TOO_EARLY = /has left its queue before its dead letter was stored/;

const NEVER_COMES_AGAIN = /epoch \d+ of \S+ delivers [\d,]+, for which no worker of that epoch has sent an ack/;

/** These bugs show without faults. */
function withJobs(jobs: Partial<JobSettings>): Pick<PlantedBug, 'kind' | 'plan'> {
  const settings = { nakDelaysMs: [], maxDelayed: 0, releaseAfterDisconnectMs: 0, ...jobs };
  return { kind: 'models', plan: { faults: [], jobs: settings } };
}

function withDeadLetterPort(change: (port: DeadLetterPort) => DeadLetterPort): Faulty {
  return faulty(DeadLetterRoute, {
    portFor(account) {
      return change(portFor.call(this, account));
    },
  });
}

function takingAsStored(kind: DeadLetterResult['kind']): Faulty {
  return withDeadLetterPort((port) => ({
    store: async (batch) => (await port.store(batch)).map((each) => (each.kind === kind ? { kind: 'stored' } : each)),
  }));
}

export const CONSUMER_BUGS = {
  provingOldAck: {
    what: 'a new leader takes an ack from before a reset for the proof of a delivery',
    changes: [
      faulty(LedgerFacts, {
        about(ack) {
          about.call(this, ack);
          if (!this.isReached) ack.epochZeros = this.ackEpoch.epochZeros(ack.seq, ack.timeUs);
          return this;
        },
      }),
    ],
    symptom: NEVER_COMES_AGAIN,
    kind: 'clients',
    plan: { workloads: ['epochs'], drills: undefined, faults: ['moveLeaders'], durationMs: 10_000 },
  },
  repeatedOldAck: {
    what: 'a late or repeated ack counts for a later epoch of its consumer',
    changes: [faulty(AckEpoch, { epochZeros: () => 0 })],
    symptom: NEVER_COMES_AGAIN,
    kind: 'clients',
    plan: { workloads: ['epochs'], drills: undefined, faults: ['crash', 'brokenLinks'], durationMs: 10_000 },
  },
  ackOfTwin: {
    what: 'an ack counts for a mirror and for its origin of the same name',
    changes: [faulty(AckEpoch, { epochZeros: () => 0, copyZeros: () => 0 })],
    symptom: /for which no worker of its own has sent an ack/,
    kind: 'clients',
    plan: { workloads: ['edges'], drills: undefined, faults: [], durationMs: 5000 },
  },
  passedRepeat: {
    what: "a reader's node passes on what a new leader repeats",
    changes: [faulty(ReceivedSeries, { includes: () => false })],
    symptom: /the watcher's subscription got \d+ again/,
    kind: 'clients',
    plan: { workloads: ['streams'], drills: undefined, faults: ['crash', 'frozenLeader'], durationMs: 10_000 },
  },
  rashAck: {
    what: 'a double ack is answered before it is on record',
    changes: [
      faulty(ProgressRecorder, {
        answerWhenRecorded(consumer, reply) {
          answerWhenRecorded.call(this, { ...consumer, log: new ProgressLog() }, reply);
        },
      }),
    ],
    symptom: /the ack of \d+ was confirmed, and the log does not say so/,
    kind: 'models',
    plan: { faults: [] },
  },
  unrecordedDelivery: {
    what: 'a consumer without acks sends a message before its delivery is recorded',
    changes: [SENDS_AT_ONCE],
    symptom: /came before it was in the log/,
    kind: 'replays',
  },
  droppedPulls: {
    what: 'a change of leader drops the open pull requests',
    changes: [faulty(PullCarrier, { carry: () => undefined }), faulty(RouterOutlet, { status: () => true })],
    symptom: /a default consume\(\) on .* has no delivery/,
    kind: 'clients',
    plan: { workloads: [], drills: ['stepDown'] },
  },

  unrecordedJob: {
    what: 'a job is sent before the ack ahead of it is committed',
    changes: [SENDS_AT_ONCE],
    symptom: /came as attempt \d+, and the log says|the log has not ended \d+ of the same key/,
    ...withJobs(BY_SUBJECT),
  },
  sharedKeyInLog: {
    what: 'a second message of a key is recorded as delivered while the first is out',
    changes: [SHARED_KEY],
    symptom: /is delivered before \d+ of the same key has ended/,
    ...withJobs(BY_SUBJECT),
  },
  sharedKey: {
    what: 'a worker gets a job while another one of its key is out',
    changes: [SHARED_KEY],
    symptom: /began before \S+ of the same key/,
    kind: 'clients',
    plan: { workloads: ['jobQueue'], drills: [], faults: [], durationMs: 5000 },
  },
  caughtKey: {
    what: 'a busy key counts as free, and an invariant sees it',
    changes: [NEVER_BUSY],
    symptom: /a new message must find its key free/,
    ...withJobs(BY_SUBJECT),
  },
  overlookedDeferrals: {
    what: 'retention and removals overlook deferred messages',
    changes: [faulty(JobState, { has: () => false })],
    symptom: /consumers are .*"deferred":\[\d.*, and should be/,
    ...withJobs(BY_SUBJECT),
  },
  hastyNak: {
    what: 'a nak does not wait for its delay',
    changes: [
      faulty(Ledger, {
        delay(seq) {
          this.redelivery.push(seq);
        },
      }),
    ],
    symptom: /came again [\d.]+ ms early/,
    ...withJobs({ nakDelaysMs: [150] }),
  },
  liftedLimit: {
    what: 'a delayed message lifts the limit of pending acks',
    changes: [
      faulty(Ledger, {
        get numCounted() {
          return (this.state.jobs?.delayed.size ?? 0) === 0 ? this.state.pending.size : 0;
        },
      }),
    ],
    symptom: /\d+ are pending|\d+ wait for acks/,
    ...withJobs({ nakDelaysMs: [500], maxDelayed: 1 }),
  },
  caughtLimit: {
    what: 'a full consumer delivers while a message is delayed, and an invariant sees it',
    changes: [
      faulty(Ledger, {
        get full() {
          return this.capacity <= 0 && (this.state.jobs?.delayed.size ?? 0) === 0;
        },
      }),
    ],
    symptom: /a new delivery must stay within max_ack_pending/,
    ...withJobs({ nakDelaysMs: [500], maxDelayed: 1 }),
  },
  earlyRelease: {
    what: "a worker's messages are released before their time",
    changes: [
      faulty(WorkerWatch, {
        check() {
          checkWorkers.call(this);
          this.release(Infinity);
        },
      }),
    ],
    symptom: /came again [\d.]+ ms early/,
    ...withJobs({ releaseAfterDisconnectMs: 1000 }),
  },
  noRelease: {
    what: "a worker's messages are never released",
    changes: [
      faulty(WorkerWatch, {
        get dueMs() {
          return Infinity;
        },
      }),
    ],
    symptom: /stays with a worker that is gone/,
    ...withJobs({ releaseAfterDisconnectMs: 50 }),
  },

  overtakingAck: {
    what: 'an ack overtakes the result of its job',
    changes: [faulty(SentResults, { concerns: () => false })],
    symptom: /each job of FLOW has a result or a dead letter/,
    kind: 'results',
    plan: { faults: [], durationMs: 2000 },
  },
  unfinishedJob: {
    what: "a result finishes its job only in the leader's memory",
    changes: [faulty(ConsumerRegistry, { finishJob: () => undefined })],
    symptom: /more than once/,
    kind: 'results',
    plan: { durationMs: 2000 },
  },

  uncountedJob: {
    what: 'a queue does not count the jobs that it drops without a consumer',
    changes: [faulty(DropTally, { addJobs: () => undefined })],
    symptom: /has vanished/,
    kind: 'clients',
    plan: { workloads: ['leakyQueue'], faults: [], drills: undefined, durationMs: 3000 },
  },
  refusedLetter: {
    what: 'a refused dead letter ends its message',
    changes: [takingAsStored('refused')],
    symptom: LEFT_TOO_EARLY,
    kind: 'deadLetters',
    plan: { faults: [] },
  },
  unansweredLetter: {
    what: 'a dead letter without an answer ends its message',
    changes: [takingAsStored('unknown')],
    symptom: LEFT_TOO_EARLY,
    kind: 'deadLetters',
    plan: LETTERS_IN_FLIGHT,
  },
  repeatedLetter: {
    what: 'a repeated dead letter relies on the duplicate window alone',
    changes: [withDeadLetterPort((port) => ({ store: (batch) => port.store({ ...batch, sinceUs: NEVER_US }) }))],
    symptom: /two dead letters/,
    kind: 'deadLetters',
    plan: LETTERS_IN_FLIGHT,
  },

  forgottenQueue: {
    what: 'a resumed session starts at the newest message',
    changes: [
      faulty(Consumers, {
        async confirmSession(record, window, by) {
          await this.remove(this.nameOf(record.key));
          return this.putSession(record, window, by);
        },
      }),
    ],
    symptom: /got message \d+ of \S+ after|messages of data/,
    kind: 'devices',
    plan: { drills: [], faults: [], durationMs: 8000 },
  },
  captureAtRelease: {
    what: "a user's stream gets a message of QoS 2 only at its PUBREL",
    changes: [faulty(Dispatch, { isCaptured: () => false })],
    symptom: /has dropped message \d+ after its PUBREC/,
    kind: 'devices',
    plan: { drills: [], faults: [], durationMs: 8000 },
  },
  repeatedRelease: {
    what: 'a released message of QoS 2 stays held, and is published again with the next use of its packet id',
    changes: [
      faulty(HeldMessages, { remove: () => Promise.resolve() }),
      faulty(Dispatch, {
        publishOnce(message, author) {
          return this.published(message, author);
        },
      }),
    ],
    symptom: /got message \d+ of \S+ twice/,
    kind: 'devices',
    plan: { drills: [], faults: [], durationMs: 8000 },
  },
} satisfies Record<string, PlantedBug>;
