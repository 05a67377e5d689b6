/**
 * Bugs that tests plant in streams (publishes, reads, memory streams, mirrors and sources), to show that the simulation
 * finds them.
 */
import type { Seq } from '../../../src/base/brand.ts';
import type { LogIndex } from '../../../src/raft/index.ts';
import { ReadConfirmations } from '../../../src/kv/read-confirmations.ts';
import { LeftOutRanges } from '../../../src/sourcing/left-out-ranges.ts';
import { MirrorFeed } from '../../../src/sourcing/mirror-feed.ts';
import type { OriginStart } from '../../../src/sourcing/consumer-request.ts';
import { SourceFeed } from '../../../src/sourcing/source-feed.ts';
import type { DeliveryReceiver } from '../../../src/sourcing/index.ts';
import { Lane } from '../../../src/jetstream/leader-route.ts';
import { UpstreamNetwork } from '../../../src/jetstream/upkeep/upstream-network.ts';
import { OriginLinks } from '../../../src/sourcing/origin-links.ts';
import { PersistentState } from '../../../src/stream/persistent-pages.ts';
import { DedupeWindow } from '../../../src/stream/publish/dedupe-window.ts';
import { Stream } from '../../../src/stream/stream.ts';
import { StreamReplica } from '../../../src/stream/stream-replica.ts';
import { faulty, sound } from '../faulty.ts';
import type { Plan } from '../plan.ts';
import type { PlantedBug } from './planted-bug.ts';

const apply = sound(StreamReplica, 'apply');
const submit = sound(Stream, 'submit');
const settle = sound(Lane, 'settle');
const readBarrier = sound(Stream, 'readBarrier');
const takePages = sound(PersistentState, 'take');
const [startMirror, startSource] = [sound(MirrorFeed, 'start'), sound(SourceFeed, 'start')];
const align = sound(OriginLinks, 'align');
const isLeftOut = sound(LeftOutRanges, 'has');
const portFor = sound(UpstreamNetwork, 'portFor');
const SKIPPED_ENTRY = 7;
/** One of this many deliveries is lost. */
const LOST_EVERY = 20;
/** The number of tokens in an ack subject, and the position of the consumer sequence. */
const ACK_TOKENS = 9;
const CONSUMER_SEQ_TOKEN = 6;
const earlierIndexes = new WeakMap<Stream, LogIndex>();
const aligned = new WeakSet<OriginLinks>();

const WITHOUT_FAULTS: Partial<Plan> = { faults: [] };
const GETS_AT_LATE_FOLLOWERS: Partial<Plan> = { streams: [], faults: ['badFrames'] };
const GETS_AT_DEPOSED_LEADERS: Partial<Plan> = { streams: [], faults: ['frozenLeader'], durationMs: 6000 };
const PIPELINES: Partial<Plan> = {
  workloads: ['pipelines'],
  drills: [],
  syncMs: 30,
  faultScale: 0.3,
  durationMs: 8000,
};
const STALE_GET = /linearizable gets: a read returned/;

function oneTooFar(start: OriginStart): OriginStart {
  return start.kind === 'sequence' ? { ...start, seq: (start.seq + 1) as Seq } : start;
}

/** Loses deliveries, and renumbers the later ones so that no gap is visible. */
function leaky(receiver: DeliveryReceiver): DeliveryReceiver {
  let deliveries = 0;
  return {
    get pendingBytes() {
      return receiver.pendingBytes;
    },
    receive(delivery) {
      const tokens = delivery.replyBuffer.toString('latin1', delivery.replyStart, delivery.replyEnd).split('.');
      if (tokens.length !== ACK_TOKENS) receiver.receive(delivery);
      else if (++deliveries % LOST_EVERY !== 0) {
        const consumerSeq = Number(tokens[CONSUMER_SEQ_TOKEN]) - Math.floor(deliveries / LOST_EVERY);
        const reply = Buffer.from(tokens.with(CONSUMER_SEQ_TOKEN, String(consumerSeq)).join('.'));
        receiver.receive({ ...delivery, replyBuffer: reply, replyStart: 0, replyEnd: reply.length });
      }
    },
  };
}

export const STREAM_BUGS = {
  skippedEntry: {
    what: 'the followers do not apply an entry',
    changes: [
      faulty(StreamReplica, {
        apply(entry, isOwn) {
          const isSkipped = entry.index === SKIPPED_ENTRY && !isOwn;
          return isSkipped ? { done: true, value: undefined } : apply.call(this, entry, isOwn);
        },
      }),
    ],
    symptom: /differ after entry 7/,
    kind: 'models',
    plan: WITHOUT_FAULTS,
  },
  guessedAck: {
    what: 'a publish is answered before it is committed',
    changes: [
      faulty(Stream, {
        submit(submission) {
          const firstSeq = (this.state().lastSeq + 1) as Seq;
          submit.call(this, { ...submission, settle: () => undefined });
          submission.settle({ kind: 'applied', firstSeq, exceptions: [] });
        },
      }),
    ],
    symptom: /was answered by .*, but the log says nothing/,
    kind: 'models',
    plan: WITHOUT_FAULTS,
  },
  noDeduplication: {
    what: 'a repeated publish is stored again',
    changes: [faulty(DedupeWindow, { find: () => 0 })],
    symptom: /has the sequences|have a gap/,
    kind: 'clients',
    plan: { workloads: ['streams'], drills: [], faults: ['freeze', 'slowDisk'] },
  },
  repeatedPublish: {
    what: 'a node repeats a publish without an id when its leader has failed',
    changes: [
      faulty(Lane, {
        settle(task, result) {
          if (result === 'unknown') task.attempt++;
          settle.call(this, task, result === 'unknown' ? 'refused' : result);
        },
      }),
    ],
    symptom: /was sent once, and is stored twice/,
    kind: 'clients',
    plan: { ...PIPELINES, faults: ['crash', 'frozenLeader'] },
  },
  overtakenPublish: {
    what: 'a publish that a leader has refused waits behind later ones',
    changes: [
      faulty(Lane, {
        settle(task, result) {
          // No two tasks may have the same position.
          if (result === 'refused') task.ordinal += 3 * Math.PI;
          settle.call(this, task, result);
        },
      }),
    ],
    symptom: /which was sent later/,
    kind: 'clients',
    plan: { ...PIPELINES, faults: ['moveLeaders'], rareEvents: ['overloaded'] },
  },

  noBarrier: {
    what: 'a read does not ask whether this is still the leader',
    changes: [faulty(Stream, { readBarrier: () => Promise.resolve() })],
    symptom: /S\d: a read returned/,
    kind: 'models',
    plan: { faults: ['partition', 'oneWayCut', 'badFrames'] },
  },
  hastyReplica: {
    what: 'a replica answers before it knows what was committed while it was down',
    changes: [
      faulty(Stream, {
        get status() {
          return { ...this['group'].status, current: true };
        },
      }),
    ],
    symptom: /shows \d+, and had to know of/,
    kind: 'models',
    plan: { faults: ['crash', 'powerCut'], checkpoints: {} },
  },
  staleReads: {
    what: 'a follower answers a linearizable get without asking the leader',
    changes: [
      faulty(ReadConfirmations, {
        freshness: () => 'now',
      }),
    ],
    symptom: /read revision/,
    kind: 'clients',
    plan: { workloads: ['bucket'], drills: [], faults: ['partition', 'delay'], durationMs: 12_000 },
  },
  unappliedIndex: {
    what: "a replica answers before it has applied the leader's index",
    changes: [faulty(Stream, { whenApplied: () => Promise.resolve(true) })],
    symptom: STALE_GET,
    kind: 'reading',
    plan: GETS_AT_LATE_FOLLOWERS,
  },
  reusedIndex: {
    what: 'an index is used for reads that began after its question',
    changes: [
      faulty(Stream, {
        get appliedIndex(): LogIndex {
          const { lastApplied } = this.status;
          const earlier = earlierIndexes.get(this) ?? lastApplied;
          earlierIndexes.set(this, lastApplied);
          return earlier;
        },
      }),
    ],
    symptom: STALE_GET,
    kind: 'reading',
    plan: GETS_AT_LATE_FOLLOWERS,
  },
  unconfirmedIndex: {
    what: 'a leader names its index without confirming that it still leads',
    changes: [
      faulty(Stream, {
        readBarrier() {
          return this.status.role === 'leader' ? Promise.resolve() : readBarrier.call(this);
        },
      }),
    ],
    symptom: STALE_GET,
    kind: 'reading',
    plan: GETS_AT_DEPOSED_LEADERS,
  },
  endlessLease: {
    what: 'a leader answers direct gets after its lease has ended',
    changes: [
      faulty(Stream, {
        hasReadLease() {
          return this.status.ready;
        },
      }),
    ],
    symptom: STALE_GET,
    kind: 'reading',
    plan: GETS_AT_DEPOSED_LEADERS,
  },

  nothingKept: {
    what: 'a memory stream keeps nothing on disk',
    changes: [faulty(PersistentState, { take: () => undefined })],
    symptom: /begins again behind 0, and a consumer was confirmed/,
    kind: 'blackouts',
    plan: { faults: ['blackout'] },
  },
  noConsumersKept: {
    what: 'a memory stream keeps no consumers on disk',
    changes: [
      faulty(PersistentState, {
        take() {
          const changes = takePages.call(this);
          return changes && { ...changes, pages: changes.pages.filter(([key]) => key.length === 1) };
        },
      }),
    ],
    symptom: /is missing on a replica|consumers are \[\], and should be/,
    kind: 'blackouts',
    plan: { faults: ['blackout'] },
  },

  lostDelivery: {
    what: 'a delivery from an origin is lost unnoticed',
    changes: [
      faulty(UpstreamNetwork, {
        portFor(account) {
          const port = portFor.call(this, account);
          return { ...port, subscribe: (subject, receiver) => port.subscribe(subject, leaky(receiver)) };
        },
      }),
    ],
    symptom: /and left out/,
    kind: 'taking',
    plan: WITHOUT_FAULTS,
  },
  hastyMirror: {
    what: 'a mirror continues one message too far',
    changes: [
      faulty(MirrorFeed, {
        start(isOtherStream) {
          return oneTooFar(startMirror.call(this, isOtherStream));
        },
      }),
    ],
    symptom: /M\d: it took .* and left out/,
    kind: 'taking',
    plan: { faults: ['moveLeaders'] },
  },
  hastySource: {
    what: 'a source continues one message too far',
    changes: [
      faulty(SourceFeed, {
        start(isOtherStream) {
          return oneTooFar(startSource.call(this, isOtherStream));
        },
      }),
    ],
    symptom: /T\d: it took .* and left out/,
    kind: 'taking',
    plan: { faults: ['moveLeaders'] },
  },
  forgetfulSuccessor: {
    what: 'an added source copies again what a removed one has copied',
    changes: [faulty(LeftOutRanges, { has: () => false })],
    symptom: /which a removed source has copied/,
    kind: 'taking',
    plan: { faults: [], durationMs: 4000 },
  },
  trustingSuccessor: {
    what: 'an added source leaves out a message that no removed one has copied',
    changes: [
      faulty(LeftOutRanges, {
        has(delivery, at) {
          return isLeftOut.call(this, delivery, at) || at.seq % 3 === 0;
        },
      }),
    ],
    symptom: /T\d: it took .* and left out/,
    kind: 'taking',
    plan: { faults: [], durationMs: 4000 },
  },
  faithfulTaker: {
    what: 'a source is used after its removal',
    changes: [
      faulty(OriginLinks, {
        align() {
          if (!aligned.has(this)) align.call(this);
          aligned.add(this);
        },
      }),
    ],
    symptom: /a source that was removed/,
    kind: 'taking',
    plan: { faults: [], durationMs: 4000 },
  },
} satisfies Record<string, PlantedBug>;
