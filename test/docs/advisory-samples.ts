/**
 * Makes the server's two publishers of advisories send one of each kind, with placeholders as names, so that the manual
 * can list subjects, types and fields as they are sent. The compiler asks for a sample of each new kind.
 */
import { ConsumerAdvisories, type Advisory } from '../../src/consumer/advisories.ts';
import { Advisories } from '../../src/jetstream/upkeep/advisories.ts';
import type { NodeId, TimestampUs } from '../../src/base/brand.ts';
import type { StreamAssignment } from '../../src/cluster/index.ts';
import type { StreamAction } from '../../src/api/index.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

export interface SentAdvisory {
  readonly subject: string;
  readonly body: Readonly<Record<string, unknown>>;
  readonly isInSystemAccount: boolean;
}

/** When an advisory is sent, and what is published then. */
export interface AdvisorySample {
  readonly when: string;
  readonly sent: readonly SentAdvisory[];
}

const ACCOUNT = '<account>';
const SYSTEM = '$SYS';
const STREAM = '<stream>';
const CONSUMER = '<consumer>';
const NODE = 'n1' as NodeId;
const ASSIGNMENT = { account: ACCOUNT, name: STREAM } as StreamAssignment;
const startUs = 0 as TimestampUs;
const attempt = { consumerSeq: 1, streamSeq: 1, deliveries: 1 };

type Method = Exclude<keyof Advisories, 'newId' | 'streamAction'>;

const OF_STREAM_ACTIONS: Record<StreamAction, string> = {
  create: 'a stream was created or restored',
  modify: 'a stream was updated',
  delete: 'a stream was deleted',
};

const OF_NODE: { [Name in Method]: readonly [when: string, ...Parameters<Advisories[Name]>] } = {
  snapshotCreated: ['a snapshot begins', ACCOUNT, STREAM, { firstTimestampUs: 0, lastTimestampUs: 0 } as never],
  snapshotCompleted: ['a snapshot has ended; `error` only if it failed', ACCOUNT, STREAM, { startUs, problem: 'p' }],
  restoreCreated: ['a restore begins', ACCOUNT, STREAM],
  restoreCompleted: ['a restore has ended, even if it failed', ACCOUNT, STREAM, { startUs, bytes: 1 }],
  leaderElected: ['a replicated stream has a new leader', ASSIGNMENT, []],
  quorumLost: ["a stream's leader has lost its majority; at most every 10 s", ASSIGNMENT, []],
  batchAbandoned: [
    'an atomic batch was given up; `reason` is `timeout`, `incomplete`, `large` or `unsupported`',
    ASSIGNMENT,
    'b',
    'timeout',
  ],
  rescued: [
    'a [rescue](recovery.md#after-a-rescue) has continued without the lost nodes',
    { survivors: [], lost: [], streams: [{ account: ACCOUNT, stream: STREAM, node: NODE, lastSeq: 1 }] } as never,
    true,
  ],
  consumerLeaderElected: ['a replicated consumer has a new leader', ASSIGNMENT, CONSUMER, []],
  consumerQuorumLost: ["a consumer's leader has lost its majority; at most every 10 s", ASSIGNMENT, CONSUMER, []],
  domainLeaderElected: ['the meta group has a new leader', []],
  outOfStorage: ["a node's storage is almost full"],
  serverRemoved: ['a node was removed from the cluster', NODE],
  apiCall: [
    "an API call was answered, except for a consumer's reset, and for answers that show a message or the keys of jobs",
    { account: ACCOUNT, subject: 's', body: Buffer.from('{}') } as never,
    Buffer.from('{}'),
    { description: {} } as never,
  ],
};

const OF_CONSUMER: { [Kind in Advisory['kind']]: readonly [when: string, Omit<Advisory & { kind: Kind }, 'kind'>] } = {
  created: ['a consumer was created', {}],
  deleted: ['a consumer was deleted', {}],
  paused: ['a consumer was paused, or delivers again', { paused: true, untilUs: startUs, sentTimes: [] }],
  pinned: ['a client of a priority group was pinned', { group: 'g', pinId: 'p' }],
  unpinned: ["a client's pin has ended; `reason` is `timeout` or `admin`", { group: 'g', reason: 'admin' }],
  naked: ['a client has answered a message with a nak', { attempt }],
  terminated: [
    'a client has terminated a message, or the message was removed before its ack; `reason` is optional',
    { attempt, reason: 'r' },
  ],
  maxDeliveries: ['a message has used up `max_deliver`', { streamSeq: 1, deliveries: 1 }],
  deadLetterFailed: [
    'a [dead letter](job-queues.md#dead-letters) was not stored, and will be sent again',
    { streamSeq: 1, problem: 'p' },
  ],
  deadLetterLost: [
    'a dead message was removed before its letter was stored; `further`, if present, counts others that get no advisory',
    { message: { seq: 1, deliveries: 1, reason: 'max_deliver' } as never, further: 1 },
  ],
  acked: ['an ack was sampled, by `sample_freq`; `ack_time` is in nanoseconds', { attempt, ackMs: 1 }],
};

export function advisorySamples(): AdvisorySample[] {
  const sent: SentAdvisory[] = [];
  const record = (account: string, subject: string, payload: Buffer): void => {
    const body = JSON.parse(payload.toString()) as SentAdvisory['body'];
    sent.push({ subject, body, isInSystemAccount: account === SYSTEM });
  };
  const router = {
    publish: (account: string, { subject, payload }: { subject: string; payload: Buffer }) => {
      record(account, subject, payload);
    },
    openRoute: () => ({ taken: true }),
    flushSoon: () => undefined,
  } as never;
  const outlet = { isHeard: () => true, publish: record.bind(undefined, ACCOUNT) } as never;
  const shared = { runtime: new ManualRuntime(), domain: '' };
  const ofNode = new Advisories({ ...shared, router, node: NODE, clusterName: 'c', systemAccount: SYSTEM });
  const ofConsumer = new ConsumerAdvisories({ ...shared, outlet, account: ACCOUNT, stream: STREAM });

  const samples: AdvisorySample[] = [];
  for (const [action, when] of Object.entries(OF_STREAM_ACTIONS)) {
    ofNode.streamAction(ACCOUNT, STREAM, action as StreamAction);
    samples.push({ when, sent: sent.splice(0) });
  }
  for (const [kind, [when, facts]] of Object.entries(OF_CONSUMER)) {
    ofConsumer.publish(CONSUMER, { kind, ...facts } as Advisory);
    samples.push({ when, sent: sent.splice(0) });
  }
  for (const [method, [when, ...values]] of Object.entries(OF_NODE)) {
    Reflect.apply(ofNode[method as Method], ofNode, values);
    samples.push({ when, sent: sent.splice(0) });
  }
  return samples;
}
