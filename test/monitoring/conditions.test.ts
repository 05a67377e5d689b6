/** Which conditions hold for given figures of a node, a stream or a consumer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Condition } from '../../src/base/api/condition.ts';
import type { TimestampUs } from '../../src/base/brand.ts';
import {
  conditionz,
  consumerConditions,
  nodeConditions,
  sharedWith,
  streamConditions,
  stuckSeconds,
} from '../../src/monitoring/conditions/index.ts';
import { forOlderPeer, fromOlderPeer } from '../../src/monitoring/console/older-rows.ts';
import type { ConsumerLoad, LoadSources, MqttLoad, ReplicaLoad, StorageLoad } from '../../src/monitoring/loads.ts';
import { consumerLoad, loads, NOW_US, replicaLoad, sources, streamLoad } from './fixture.ts';

const ago = (seconds: number): number => NOW_US - seconds * 1e6;
const codes = (conditions: readonly Condition[]): string[] => conditions.map(({ code }) => code);
const IDLE = { deliveries: 9, deliveredUs: ago(3600), ackedUs: ago(3600) };
const HELD = { ackPending: 1, oldestOpenSeconds: 3600, heldSeconds: 70 };
const RETRIED = { ...IDLE, ...HELD, redelivered: 1, deliveredUs: ago(1), heldSeconds: 1 };
const DROPPED = { count: 6, cause: 'age', lastUs: 1 as TimestampUs, secondsAgo: 60 } as const;
const ORDER = { passedOver: 4, blockedKeys: 1, windowShare: 0.1, fullestKeyMessages: undefined };
const BLOCKED = { pending: 4, jobs: { delayed: 0, order: ORDER, deadLetters: undefined } };

const CONSUMERS: Readonly<Record<string, readonly [Partial<ConsumerLoad>, ...codes: string[]]>> = {
  'an idle consumer': [IDLE],
  'the first message after an idle hour': [{ ...IDLE, pending: 1, oldestUndeliveredSeconds: 2 }],
  'a new consumer of old messages': [{ pending: 9, oldestUndeliveredSeconds: 3600 }],
  'a backlog just after an election': [{ ...IDLE, pending: 9, servingSinceUs: ago(2) }],
  'a consumer whose reader has left': [{ ...IDLE, pending: 9, isTransient: true }],
  'a device that sleeps': [{ ...IDLE, pending: 9, isAbsentDevice: true, dropped: DROPPED }],
  'workers that keep up at the ack limit': [{ pending: 9, ackPending: 5, isAtAckLimit: true, waiting: 1 }],
  'a job that waits for its delay': [{ ...RETRIED, heldSeconds: undefined, waiting: 1 }],
  'a job whose delay of an hour has just ended': [{ ...RETRIED, retryingSinceUs: ago(1) }],
  'jobs behind a first attempt with their key': [{ ...IDLE, ...HELD, ...BLOCKED, heldSeconds: 30 }],
  'a forgotten consumer': [{ ...IDLE, pending: 9 }, 'no_worker', 'stuck'],
  'a message that has waited for a while': [{ ...IDLE, pending: 1, oldestUndeliveredSeconds: 20 }, 'no_worker'],
  'a worker that hangs within its ack wait': [{ ...IDLE, ...HELD }, 'no_acks'],
  'a worker that hangs before a backlog': [{ ...IDLE, ...HELD, pending: 9 }, 'no_acks', 'stuck'],
  'a worker that has let its ack wait pass': [{ ...IDLE, ackPending: 1, overdue: 1 }, 'no_acks', 'stuck'],
  'a worker that hangs and still fetches': [
    { ...RETRIED, retryingSinceUs: ago(70) },
    'redelivering',
    'no_acks',
    'stuck',
  ],
  'a worker that only reports progress': [{ ...HELD, heldSeconds: 400 }, 'job_held'],
  'a poison job among good ones': [{ ...HELD, redelivered: 1, mostTried: { seq: 1, attempts: 3 } }, 'redelivering'],
  'a deserted consumer that loses messages': [
    { ...IDLE, pending: 9, dropped: DROPPED },
    'no_worker',
    'stuck',
    'messages_dropped',
  ],
  'a paused consumer that loses messages': [
    { ...IDLE, pending: 9, isPaused: true, dropped: DROPPED },
    'messages_dropped',
    'paused',
  ],
  'a connected device that loses messages': [{ isOfBroker: true, dropped: DROPPED }, 'device_messages_dropped'],
  'drops of long ago': [{ dropped: { ...DROPPED, secondsAgo: 900 } }],
};

for (const [title, [figures, ...expected]] of Object.entries(CONSUMERS)) {
  test(`${title}: ${expected.join(', ') || 'no condition'}`, () => {
    assert.deepEqual(codes(consumerConditions(consumerLoad('C', figures), NOW_US, undefined)), expected);
  });
}

test('a consumer is stuck since its last delivery or ack, and only since its last ack while it retries', () => {
  const seconds = (figures: Partial<ConsumerLoad>): number =>
    stuckSeconds(consumerLoad('C', { deliveredUs: ago(10), ackedUs: ago(100), ...figures }), NOW_US);
  assert.equal(seconds({ pending: 5, ackPending: 1 }), 10);
  assert.equal(seconds({ pending: 5, ackPending: 1, redelivered: 1 }), 100);
  assert.equal(seconds({ pending: 5, isPaused: true }), 0);
  assert.equal(seconds({ ackPending: 1 }), 0, 'a first attempt may take long');
  assert.equal(seconds(BLOCKED), 0);
  assert.equal(seconds({ ...BLOCKED, pending: 5 }), 10);
});

test('jobs out of attempts are only a note in a stream that keeps finished messages too', () => {
  const severities = [false, true].map(
    (keepsFinished) => consumerConditions(consumerLoad('C', { exhausted: 2, keepsFinished }), NOW_US, undefined)[0],
  );
  assert.deepEqual(
    severities.map((each) => `${each?.severity}: ${each?.label}`),
    ['warn: 2 jobs out of attempts', 'note: 2 jobs out of attempts'],
  );
});

test('a stream has all its conditions, worst first, and names come through as they are', () => {
  const labels = (figures: Partial<ReplicaLoad>): string[] =>
    streamConditions(streamLoad('S', { replica: replicaLoad(figures) }), undefined).map(({ label }) => label);
  const origin = { kind: 'mirror', name: '{error}$&`', api: '', lag: 0, silentMs: 1, error: 'gone' } as const;
  assert.deepEqual(labels({}), []);
  assert.deepEqual(
    labels({
      followers: [
        { name: 'n2', isOffline: false, keepsUp: false, lag: 5 },
        { name: 'n3', isOffline: true, keepsUp: false, lag: 9 },
      ],
      origins: [origin],
      ...{ refusesWhenFull: true, maxMessages: 5 },
      refusals: () => [
        { reason: 'maximum messages exceeded', secondsAgo: 3 },
        { reason: 'cured long ago', secondsAgo: 300 },
      ],
    }),
    [
      'mirror {error}$&` fails',
      '100% full',
      'n3 offline',
      'publishes refused 3s ago: maximum messages exceeded',
      'n2 behind by 5',
    ],
  );
});

function node(storage: Partial<StorageLoad>, more: Partial<LoadSources> = {}) {
  return sources(loads({ storage: () => ({ ...loads().storage()!, ...storage }), ...more }));
}

test('a node warns before its disk, its store or an account is full, and before a certificate expires', () => {
  const of = (...parts: Parameters<typeof node>): string[] => codes(nodeConditions(node(...parts), []));
  assert.deepEqual(of({ disk: { freeBytes: 2e9, totalBytes: 10e9 } }), []);
  assert.deepEqual(of({ disk: { freeBytes: 0.9e9, totalBytes: 10e9 } }), ['disk_almost_full']);
  assert.deepEqual(of({ disk: { freeBytes: 200e6, totalBytes: 1e9 } }), ['disk_almost_full']);
  assert.deepEqual(of({ fullness: { file: 0.95, memory: 0 } }), ['store_almost_full']);
  const isFull = { file: false, memory: true };
  assert.deepEqual(of({ isFull }), ['storage_full']);
  assert.deepEqual(of({ isFull, fullness: { file: 0, memory: undefined } }), [], 'memory storage is turned off');
  assert.deepEqual(of({}, { certificateSecondsLeft: () => ({ client: 86_400 }) }), ['certificate_expiring']);
});

test('abandoned MQTT sessions are a condition of their account', () => {
  const counts = { connected: 1, absent: 3, abandonedForMs: 40 * 86_400_000 };
  const sessionCounts = () => ['A', 'B'].map((account, at) => ({ account, abandoned: 2 * at, ...counts }));
  const conditions = nodeConditions(node({}, { mqtt: () => ({ sessionCounts }) as unknown as MqttLoad }), []);
  assert.deepEqual(
    conditions.map(({ account, label }) => [account, label]),
    [['B', '2 sessions of account B abandoned for up to 40d']],
  );
});

test("a stream shares its leader's shortage of its own storage, and that of its own account", () => {
  const quota = { storage: 'memory', usedBytes: 95, limitBytes: 100 } as const;
  const accountQuotas = () => [{ ...quota, account: 'A' }];
  const shared = sharedWith(node({ disk: { freeBytes: 1, totalBytes: 100 } }, { accountQuotas }));
  assert.deepEqual(codes(shared(streamLoad('S', { account: 'A' }))), ['disk_almost_full']);
  assert.deepEqual(codes(shared(streamLoad('S', { account: 'A', storage: 'memory' }))), ['account_almost_full']);
  assert.deepEqual(codes(shared(streamLoad('S', { account: 'B', storage: 'memory' }))), []);
});

test('thousands of consumers with one condition hide no other', async () => {
  const deserted = Array.from({ length: 2000 }, (_, i) => consumerLoad(`c${i}`, { ...IDLE, pending: 1 }));
  const consumers = () => [...deserted, consumerLoad('spent', { exhausted: 1 })];
  const streams = () => [streamLoad('S', { replica: replicaLoad({ consumers }) })];
  const { conditions, omitted } = await conditionz(node({}, { streams }));
  assert.deepEqual([conditions.length, omitted], [101, 3900]);
  assert.deepEqual([conditions[100]?.code, conditions[100]?.consumer], ['out_of_attempts', 'spent']);
});

test('the console exchanges rows with servers of 0.12.0', () => {
  const unknown = { code: 'unknown', advice: '' };
  const good = { severity: 'good', label: 'working' };
  assert.deepEqual(fromOlderPeer({ condition: good }), { condition: good, conditions: [], activity: 'working' });
  assert.deepEqual(fromOlderPeer({ conditions: [good] })['conditions'], []);
  assert.deepEqual(fromOlderPeer({ reasons: ['sick'], isFull: false })['conditions'], [
    { ...unknown, severity: 'bad', label: 'sick' },
  ]);
  const row = { conditions: [], activity: 'working' };
  assert.deepEqual(forOlderPeer(row), { ...row, reasons: [], condition: good });
  const ours = { ...row, conditions: consumerConditions(consumerLoad('C', { isPaused: true }), NOW_US, undefined) };
  assert.partialDeepStrictEqual(fromOlderPeer(forOlderPeer(ours)), ours);
});
