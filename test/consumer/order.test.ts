/** Tests order by key and dead messages where they meet retention, the disk, resets and filters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { sampleCount } from '../harness/seeds.ts';
import type { Seq } from '../../src/base/brand.ts';
import { AckPending } from '../../src/consumer/acks/ack-pending.ts';
import type { JobSettings, OrderKey } from '../../src/consumer/index.ts';
import { messageKey } from '../../src/consumer/order/message-key.ts';
import { AscendingSet } from '../../src/consumer/state/ascending-set.ts';
import { emptyMessageView, readMessage } from '../../src/stream/index.ts';
import { consumerConfig } from './configs.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { encodeMessage } from '../stream/stream-fixture.ts';
import { attempts, groupWith, MS_NS } from './scenario.ts';

const NO_SETTINGS: JobSettings = { nakDelaysMs: [], maxDelayed: 0, releaseAfterDisconnectMs: 0 };
const orderedBy = (by: OrderKey): JobSettings => ({ ...NO_SETTINGS, order: { by, window: 100_000 } });
const BY_SUBJECT = orderedBy({ kind: 'subject' });
const BY_HEADER = orderedBy({ kind: 'header', name: 'Key' });
const block = (...lines: string[]): string => ['NATS/1.0', ...lines, '', ''].join('\r\n');

function keyOf(by: OrderKey, subject: string, headers = ''): string {
  const bytes = encodeMessage(subject, '\nKey: payload', headers);
  const view = emptyMessageView();
  readMessage(bytes, 0, bytes.length, view);
  return messageKey(by, view);
}

/** Pulls what is available, and returns the deliveries with their ack subjects. */
async function fetch(
  group: ConsumerGroup,
  name = 'C',
): Promise<{ readonly got: string[]; readonly replies: string[] }> {
  group.pull({ batch: 100, expires: 20 * MS_NS }, 'inbox', name);
  const sent = (await group.run(30)).filter(({ kind }) => kind === 'message');
  return { got: attempts(sent), replies: sent.map(({ reply }) => reply) };
}

test('a key is made of the chosen tokens, or of the first header with exactly that name', () => {
  const tokens = { kind: 'tokens', positions: [3, 1] } as const;
  assert.deepEqual([keyOf(tokens, 'a.b.c.d'), keyOf(tokens, 'a.b.c'), keyOf(tokens, 'a.b')], ['c.a', 'c.a', '.a']);
  const header = { kind: 'header', name: 'Key' } as const;
  assert.equal(keyOf(header, 's', block('Keys: no', 'key: no', 'X: Key: no', 'Key:  a b ', 'Key: later')), 'a b');
  assert.deepEqual(
    [keyOf(header, 's'), keyOf(header, 's', block('Other: x')), keyOf(header, 's', block('Key:'))],
    ['', '', ''],
  );
  const [one, other] = ['1', '2'].map((end) => keyOf(header, 's', block(`Key: ${'x'.repeat(5000)}${end}`)));
  assert.ok(one !== other && one!.length < 300);
});

test('the pending messages stay sorted when they are added in any order', async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 40 }), { maxLength: 200, size: 'max' }), (toggled) => {
      const pending = new AckPending();
      const model = new Set<number>();
      for (const seq of toggled) {
        if (model.delete(seq)) {
          pending.removeAt(pending.find(seq));
        } else {
          model.add(seq);
          pending.add(seq, seq + 100, seq + 200, seq);
        }
        assert.equal(pending.lowest, model.size === 0 ? 0 : Math.min(...model));
      }
      for (let seq = 1; seq <= 40; seq++) {
        const at = pending.find(seq);
        const facts = at < 0 ? [] : [pending.firstDeliveryAt(at), pending.deliveredMsAt(at), pending.attemptsAt(at)];
        assert.deepEqual(facts, model.has(seq) ? [seq + 100, seq + 200, seq] : []);
      }
    }),
  );
});

test('an ascending set agrees with a plain one after any additions and deletions', async () => {
  const step = fc.tuple(fc.constantFrom('add', 'add', 'delete', 'deleteThrough'), fc.integer({ min: 1, max: 200 }));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
      const set = new AscendingSet();
      let model: number[] = [];
      let last = 0;
      for (const [kind, amount] of steps) {
        const value = last - amount;
        if (kind === 'add') {
          const added = Array.from({ length: amount }, () => (last += 2));
          for (const each of added) set.add(each);
          model.push(...added);
        } else if (kind === 'delete') {
          assert.equal(set.delete(value), model.includes(value));
          model = model.filter((each) => each !== value);
        } else {
          set.deleteThrough(value);
          model = model.filter((each) => each > value);
        }
        assert.deepEqual([set.size, set.lowest], [model.length, model[0] ?? Infinity]);
      }
      assert.deepEqual([...set.clone().toArray()], model);
    }),
    { numRuns: sampleCount(30) },
  );
});

test('an interest stream keeps a deferred message that its other consumer has acked', async () => {
  const group = await groupWith({ jobs: BY_SUBJECT }, 0, { stream: { retention: 'interest' } });
  await group.create(consumerConfig({ name: 'D', durableName: 'D' }));
  await group.store('a', 'a', 'b');
  const { got, replies } = await fetch(group);
  assert.deepEqual(got, ['1#1', '3#1']);
  for (const reply of [...replies, ...(await fetch(group, 'D')).replies]) group.ack(reply);
  await group.run(10);
  assert.deepEqual(
    [1, 2, 3].map((seq) => group.leader.stream.isLive(seq as Seq)),
    [false, true, false],
  );
  assert.deepEqual((await fetch(group)).got, ['2#1']);
});

test('a new leader delivers no new message before it has read the keys of the others from disk', async () => {
  const group = await groupWith({ jobs: BY_HEADER }, 0, { replicas: 3 });
  const keyed = (key: string): [string, string, string] => ['s', '', block(`Key: ${key}`)];
  await group.store(keyed('a'), keyed('a'));
  const first = group.leader.stream.appliedIndex;
  await fetch(group);
  await group.store(keyed('a'), keyed('b'));
  const arrive = group.leaveOnDisk(group.replicas[1]!, first);
  await group.failOver({ lose: false, to: 1 });
  assert.deepEqual((await fetch(group)).got, []);
  arrive();
  assert.deepEqual((await fetch(group)).got, ['4#1']);
});

test('when a limit removes thousands of deferred messages, the rest keep their order', async () => {
  const group = await groupWith({ jobs: BY_SUBJECT });
  await group.storeMany(9000, 'a');
  await group.store('b', 'b');
  assert.deepEqual((await fetch(group)).got, ['1#1', '9001#1']);
  await group.removeBelow(8999);
  assert.deepEqual((await fetch(group)).got, ['8999#1']);
  assert.equal(group.info().jobs?.numPassedOver, 2);
});

test('order that is switched on lets new messages wait for those that are out', async () => {
  const group = await groupWith();
  await group.store('a', 'a');
  const { replies } = await fetch(group);
  await group.create(consumerConfig({ jobs: BY_SUBJECT }));
  await group.store('a');
  group.ack(replies[1]!);
  assert.deepEqual((await fetch(group)).got, []);
  group.ack(replies[0]!);
  assert.deepEqual((await fetch(group)).got, ['3#1']);
});

test('a work queue whose consumer gets a wider filter delivers the deferred and the skipped messages', async () => {
  const group = await groupWith({ jobs: BY_SUBJECT, filterSubjects: ['a'] }, 0, { stream: { retention: 'workqueue' } });
  await group.store('a', 'a', 'b', 'a');
  group.ack((await fetch(group)).replies[0]!);
  await group.create(consumerConfig({ jobs: BY_SUBJECT, filterSubjects: ['a', 'b'] }));
  assert.deepEqual((await fetch(group)).got, ['2#1', '3#1']);
});

test('a reset keeps the dead messages before its start, and they still hold their keys', async () => {
  const deadLetter = { prefix: 'dlq', onMaxDeliver: true, onTerm: true };
  const group = await groupWith({ jobs: { ...BY_SUBJECT, deadLetter } }, 0, { stream: { retention: 'interest' } });
  await group.store('a', 'b', 'a');
  for (const reply of (await fetch(group)).replies) group.ack(reply, '+TERM');
  assert.ok((await group.settle(group.consumers.reset('C', 2))).ok);
  assert.deepEqual((await fetch(group)).got, ['2#1']);
  assert.equal(group.info().jobs?.numDead, 1);
  assert.ok(group.leader.stream.isLive(1 as Seq));
});
