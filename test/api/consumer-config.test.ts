/** Rules for consumer configurations that the conformance scenarios can't test: clusters, limits and updates. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import {
  checkConsumerUpdate,
  checkSharing,
  consumerConfigsEqual,
  normaliseConsumerConfig,
} from '../../src/consumer/index.ts';
import type { ConsumerConfig, ConsumerContext } from '../../src/consumer/index.ts';
import { orderedKind } from '../../src/consumer/config/ordered-consumer.ts';
import { toConsumerConfigRequest } from '../../src/api/consumers/consumer-wire.ts';
import type { ConsumerConfigJson } from '../../src/api/consumers/consumer-wire.ts';
import { toStreamConfigRequest } from '../../src/api/streams/stream-wire.ts';

const STREAM = { ...toStreamConfigRequest({ name: 'S', subjects: ['s.>'] }), numReplicas: 3, placement: undefined };

const CONTEXT: ConsumerContext = {
  stream: STREAM,
  others: { count: () => 0, countWith: () => 0, overlap: () => false },
  existing: undefined,
  clustered: true,
  serverMaxAckPending: 0,
  accountMaxAckPending: 0,
  accountMaxConsumers: -1,
  maxRequestBatch: 0,
};

function normalise(json: ConsumerConfigJson, changes: Partial<ConsumerContext> = {}, pedantic = false) {
  const identity = { name: json.durable_name ?? 'c', generatedName: false };
  return normaliseConsumerConfig(toConsumerConfigRequest(json, identity), { ...CONTEXT, ...changes }, pedantic);
}

function config(json: ConsumerConfigJson, changes: Partial<ConsumerContext> = {}): ConsumerConfig {
  const result = normalise(json, changes);
  assert.ok(result.ok);
  return result.config;
}

function refusal(json: ConsumerConfigJson, changes: Partial<ConsumerContext> = {}, pedantic = false) {
  const result = normalise(json, changes, pedantic);
  return result.ok ? checkSharing(result.config, { ...CONTEXT, ...changes })?.errCode : result.error.errCode;
}

test("a consumer can't have more replicas than its stream", () => {
  assert.equal(refusal({ num_replicas: 5 }), 10126);
  assert.equal(refusal({ num_replicas: 1 }), undefined);
  const interest = { ...STREAM, retention: 'interest' as const };
  assert.equal(refusal({ num_replicas: 1 }, { stream: interest }), 10134);
  assert.equal(refusal({ num_replicas: 3 }, { stream: interest }), undefined);
});

test('limits of server and account apply to consumers', () => {
  const explicit = { ack_policy: 'explicit' } as const;
  assert.equal(refusal({ ...explicit, max_ack_pending: 11 }, { serverMaxAckPending: 10 }), 10121);
  assert.equal(refusal({ ...explicit, max_ack_pending: -1 }, { serverMaxAckPending: 10 }), undefined);
  assert.equal(config(explicit, { accountMaxAckPending: 10 }).maxAckPending, 10);
  assert.equal(refusal({ max_batch: 11 }, { maxRequestBatch: 10 }), 10125);
  assert.equal(config({}, { maxRequestBatch: 10 }).maxRequestBatch, 10);
  const others = { ...CONTEXT.others, count: () => 1 };
  assert.equal(refusal({}, { others, accountMaxConsumers: 1 }), 10026);
  assert.equal(refusal({}, { others, accountMaxConsumers: 1, existing: config({}) }), undefined);
});

test('names are checked', () => {
  const named = (name: string) => {
    const request = toConsumerConfigRequest({}, { name, generatedName: false });
    const result = normaliseConsumerConfig(request, CONTEXT, false);
    return (result.ok ? checkSharing(result.config, CONTEXT) : result.error)?.description;
  };
  assert.equal(named('a b'), `consumer name can not contain '.', '*', '>', '\\', '/'`);
  assert.equal(named('x'.repeat(256)), 'consumer name is too long, maximum allowed is 255');
  assert.equal(refusal({ durable_name: 'a b' }), 10052);
});

test('pedantic clients get an error for every value that would otherwise be replaced', () => {
  const pedantic = (json: ConsumerConfigJson): number | undefined => refusal(json, {}, true);
  for (const json of [
    { max_deliver: -2 },
    { max_waiting: -1 },
    { ack_policy: 'explicit', max_ack_pending: -2 },
    { max_batch: -1 },
    { max_expires: -1 },
    { max_bytes: -1 },
    { idle_heartbeat: -1 },
    { inactive_threshold: -1 },
    { ack_policy: 'explicit', ack_wait: 1e9, backoff: [2e9] },
  ] as const) {
    assert.equal(pedantic(json), 10157, JSON.stringify(json));
    assert.equal(refusal(json), undefined, JSON.stringify(json));
  }
});

test('limits of the stream are defaults for its consumers', () => {
  const stream = { ...STREAM, consumerLimits: { maxAckPending: 7, inactiveThresholdMs: 9000 } };
  const { maxAckPending, inactiveThresholdMs } = config({ durable_name: 'd', ack_policy: 'explicit' }, { stream });
  assert.deepEqual([maxAckPending, inactiveThresholdMs], [7, 9000]);
});

test('a client stays pinned for two minutes by default', () => {
  const timeoutMs = (timeout: number): number =>
    config({ priority_policy: 'pinned_client', priority_groups: ['a'], priority_timeout: timeout }).priorityTimeoutMs;
  assert.deepEqual([timeoutMs(0), timeoutMs(5e9), timeoutMs(-1)], [120_000, 5000, 120_000]);
});

test('a pause requires a higher API level, and the zero time means no pause', () => {
  const level = (pauseUntil: number): string =>
    config({ pause_until: { timeUs: pauseUntil as TimestampUs, text: '' } }).metadata['_nats.req.level']!;
  assert.equal(level(1_800_000_000_000_000), '1');
  assert.equal(level(-62_135_596_800_000_000), '0');
});

test('an update can change some settings but not others', () => {
  const before = config({ ack_policy: 'explicit' });
  const update = (json: ConsumerConfigJson): string | undefined =>
    checkConsumerUpdate(before, config({ ack_policy: 'explicit', ...json }))?.description;
  assert.equal(update({ max_deliver: 5, ack_wait: 1e9, filter_subject: 's.a', max_ack_pending: 5 }), undefined);
  assert.equal(update({ deliver_policy: 'by_start_sequence', opt_start_seq: 5 }), 'deliver policy can not be updated');
  assert.equal(update({ ack_policy: 'all' }), 'ack policy can not be updated');
  assert.equal(update({ deliver_subject: 'd' }), 'can not update pull consumer to push based');
});

test('configurations are equal after being stored and read, and no matter whether client or server chose the name', () => {
  const one = config({ durable_name: 'd', metadata: { a: '1' } });
  assert.ok(consumerConfigsEqual(one, JSON.parse(JSON.stringify({ ...one, generatedName: true })) as ConsumerConfig));
  assert.equal(consumerConfigsEqual(one, config({ durable_name: 'd' })), false);
});

const SECOND_NS = 1e9;
const HOUR_NS = 3600 * SECOND_NS;
const ONE_REPLICA = { ack_policy: 'none', num_replicas: 1 } as const;
const IN_MEMORY = { ...ONE_REPLICA, mem_storage: true };
const ONCE = { max_deliver: 1 };
const PUSHED = { deliver_subject: '_INBOX.a', flow_control: true, idle_heartbeat: 5 * SECOND_NS };
const idleFor = (seconds: number) => ({ inactive_threshold: seconds * SECOND_NS });

/** The settings that each library gives an ordered consumer, apart from its name, its filter and its start. */
// oxfmt-ignore
const LIBRARIES: readonly (readonly [string, 'pull' | 'push', ConsumerConfigJson])[] = [
  ['nats.js 3.4',    'push', { ...ONE_REPLICA, ...PUSHED, ...ONCE, ...idleFor(300), idle_heartbeat: 30 * SECOND_NS }],
  ['nats.js 3.4',    'pull', { ...IN_MEMORY, ...ONCE, ...idleFor(300) }],
  ['nats.go 1.53',   'push', { ...IN_MEMORY, ...PUSHED, ...ONCE, ack_wait: 22 * HOUR_NS }],
  ['nats.go 1.53',   'pull', { ...IN_MEMORY, ...idleFor(300) }],
  ['nats.py 2.15',   'push', { ...IN_MEMORY, ...PUSHED, ...ONCE, ack_wait: 22 * HOUR_NS }],
  ['nats.py 2.15',   'pull', { ...IN_MEMORY, ...idleFor(300) }],
  ['nats.c 3.14',    'push', { ...IN_MEMORY, ...PUSHED, ...ONCE, ack_wait: 24 * HOUR_NS }],
  ['nats.java 2.26', 'push', { ...IN_MEMORY, ...PUSHED, ...ONCE, ack_wait: 22 * HOUR_NS }],
  ['nats.java 2.26', 'pull', { ...IN_MEMORY, ...ONCE, ack_wait: 22 * HOUR_NS }],
  ['nats.rs 0.49',   'push', { ...IN_MEMORY, ...PUSHED, ...ONCE, ...idleFor(30) }],
  ['nats.rs 0.49',   'pull', { ...IN_MEMORY, ...ONCE, ...idleFor(30) }],
  ['nats.net 3.1',   'push', { ...IN_MEMORY, ...PUSHED, ...ONCE, ack_wait: 22 * HOUR_NS }],
  ['nats.net 3.1',   'pull', { ...IN_MEMORY, ...idleFor(300) }],
];

test("every official library's ordered consumer is recognised", () => {
  for (const [library, kind, json] of LIBRARIES) assert.equal(orderedKind(config(json)), kind, `${library}, ${kind}`);
});

test('a consumer is not taken for an ordered one if it differs in a setting that all libraries send', () => {
  const pushed = { ...IN_MEMORY, ...PUSHED, ...ONCE };
  const changes: ConsumerConfigJson[] = [{ ack_policy: 'all' }, { durable_name: 'c' }, { num_replicas: 0 }];
  const own: ConsumerConfigJson[] = [
    ...changes.flatMap((change) => [IN_MEMORY, pushed].map((json) => ({ ...json, ...change }))),
    ONE_REPLICA,
    { ...pushed, flow_control: false },
    { ...pushed, deliver_group: 'q' },
    { ...pushed, direct: true },
  ];
  for (const json of own) assert.equal(orderedKind(config(json)), undefined, JSON.stringify(json));
});
