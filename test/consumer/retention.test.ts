import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq } from '../../src/base/brand.ts';
import { consumerConfig } from './configs.ts';
import { ConsumerGroup } from './consumer-group.ts';
import { attempts, place } from './scenario.ts';

function live(group: ConsumerGroup): number[] {
  const { stream } = group.leader;
  const seqs: number[] = [];
  for (let seq = 1; seq <= stream.state().lastSeq; seq++) if (stream.isLive(seq as Seq)) seqs.push(seq);
  for (const replica of group.replicas) assert.equal(replica.stream.state().messages, seqs.length);
  assert.equal(new Set(group.replicas.map(({ consumers }) => consumers.registry.digest)).size, 1);
  return seqs;
}

test('a work queue removes a message when its ack is committed', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'workqueue' } });
  await group.storeMany(3);
  await group.create(consumerConfig());
  group.pull({ batch: 3 });
  const sent = (await group.run(20)).filter((one) => one.kind === 'message');
  assert.deepEqual(live(group), [1, 2, 3]);
  group.ack(sent[1]!.reply);
  group.ack(sent[2]!.reply, '+TERM');
  await group.run(20);
  assert.deepEqual(live(group), [1]);
  assert.equal(group.info().numAckPending, 1);
});

test('an interest stream keeps a message until every consumer whose filter matches has acked it', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'interest' } });
  await group.create(consumerConfig({ name: 'A' }));
  await group.create(consumerConfig({ name: 'B', filterSubjects: ['b'] }));
  await group.store('a', 'b', 'a', 'b');
  group.pull({ batch: 4 }, 'x', 'A');
  const first = (await group.run(20)).filter((one) => one.kind === 'message');
  for (const { reply } of first) group.ack(reply);
  await group.run(20);
  assert.deepEqual(live(group), [2, 4]);
  group.pull({ batch: 4 }, 'x', 'B');
  const second = (await group.run(20)).filter((one) => one.kind === 'message');
  group.ack(second[0]!.reply);
  await group.run(20);
  assert.deepEqual(live(group), [4]);
});

test('on an interest stream, one ack of a consumer with ack_policy all removes all earlier messages', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'interest' } });
  await group.create(consumerConfig({ ackPolicy: 'all' }));
  await group.storeMany(4);
  group.pull({ batch: 4 });
  const sent = (await group.run(20)).filter((one) => one.kind === 'message');
  group.ack(sent[2]!.reply);
  await group.run(20);
  assert.deepEqual(live(group), [4]);
});

test('on an interest stream, a consumer with ack_policy none removes messages as it delivers them', async () => {
  const group = await ConsumerGroup.open({ stream: { retention: 'interest' } });
  await group.create(consumerConfig({ ackPolicy: 'none' }));
  await group.storeMany(3);
  group.pull({ batch: 2 });
  await group.run(20);
  assert.deepEqual(live(group), [3]);
});

test('deleting a consumer removes the messages that only it still needed, in several steps', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'interest' } });
  await group.create(consumerConfig({ name: 'A' }));
  await group.create(consumerConfig({ name: 'B', filterSubjects: ['b'] }));
  await group.store(...Array.from({ length: 5000 }, (_, at) => (at % 2 === 0 ? 'a' : 'b')));
  await group.settle(group.consumers.delete('A'));
  await group.run(100);
  assert.equal(live(group).length, 2500);
  await group.settle(group.consumers.delete('B'));
  await group.run(100);
  assert.deepEqual(live(group), []);
});

test('a message without attempts left stays on a work queue until a late ack', async () => {
  const group = await ConsumerGroup.open({ stream: { retention: 'workqueue' } });
  await group.storeMany(1);
  await group.create(consumerConfig({ maxDeliver: 1, ackWaitMs: 100 }));
  group.pull({ batch: 2 });
  const sent = (await group.run(500)).filter((one) => one.kind === 'message');
  assert.deepEqual(live(group), [1]);
  group.ack(sent[0]!.reply);
  await group.run(20);
  assert.deepEqual(live(group), []);
});

test('an interest stream keeps a published message only if the filter of some consumer matches', async () => {
  const group = await ConsumerGroup.open({ stream: { retention: 'interest' } });
  const wanted = (subject: string): boolean => group.consumers.registry.needs(Buffer.from(subject), 0, subject.length);
  assert.equal(wanted('a.b'), false);
  await group.create(consumerConfig({ name: 'A', filterSubjects: ['a.*', 'c.>'] }));
  assert.deepEqual(['a.b', 'a', 'a.b.c', 'c', 'c.d.e', 'é'].map(wanted), [true, false, false, false, true, false]);
  await group.create(consumerConfig({ name: 'B', filterSubjects: ['é.*'] }));
  assert.equal(group.consumers.registry.needs(Buffer.from('é.x'), 0, Buffer.byteLength('é.x')), true);
  await group.create(consumerConfig({ name: 'D' }));
  assert.equal(wanted('zzz'), true);
  await group.settle(group.consumers.delete('D'));
  await group.settle(group.consumers.delete('A'));
  assert.deepEqual(['a.b', 'zzz'].map(wanted), [false, false]);
});

test('num_pending of a filtered consumer stays right as messages are removed, even if their subjects are not reported', async () => {
  for (const tellsSubjects of [true, false]) {
    const group = await ConsumerGroup.open();
    const messageRemoved = group.consumers.messageRemoved.bind(group.consumers);
    if (!tellsSubjects)
      group.consumers.messageRemoved = (seq) => {
        messageRemoved(seq);
      };
    await group.store('a', 'b', 'a', 'b', 'a');
    await group.create(consumerConfig({ filterSubjects: ['a'] }));
    assert.equal(group.info().numPending, 3);
    await group.remove(2);
    assert.equal(group.info().numPending, 3);
    await group.remove(3);
    assert.equal(group.info().numPending, 2);
    await group.removeBelow(4);
    assert.equal(group.info().numPending, 1);
  }
});

test('deleting the consumer of a sourcing stream removes from the work queue what its workers have acked', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'workqueue' } });
  await group.create(consumerConfig({ name: 'W', filterSubjects: ['a'] }));
  await group.create(consumerConfig({ name: 'TAKER', sourcing: true }));
  await group.store('a', 'a', 'b', 'a', 'a');
  group.pull({ batch: 3 }, 'x', 'W');
  const sent = (await group.run(20)).filter((one) => one.kind === 'message');
  for (const { reply } of sent.slice(0, 2)) group.ack(reply);
  await group.run(20);
  assert.deepEqual(live(group), [1, 2, 3, 4, 5]);
  await group.settle(group.consumers.delete('TAKER'));
  await group.run(100);
  // Message 3 matches no remaining consumer, 4 awaits its ack, 5 was not delivered yet.
  assert.deepEqual(live(group), [3, 4, 5]);
});

test('messages that a consumer skipped because of a reset stay on the work queue', async () => {
  const group = await ConsumerGroup.open({ stream: { retention: 'workqueue' } });
  await group.create(consumerConfig({ name: 'W' }));
  await group.create(consumerConfig({ name: 'TAKER', sourcing: true }));
  await group.storeMany(4);
  await group.settle(group.consumers.reset('W', 3));
  group.pull({ batch: 2 }, 'x', 'W');
  for (const { kind, reply } of await group.run(20)) if (kind === 'message') group.ack(reply);
  await group.run(20);
  await group.settle(group.consumers.delete('TAKER'));
  await group.run(100);
  assert.deepEqual(live(group), [1, 2]);
});

test('a busy work queue delivers each job once after its filter is widened, including jobs skipped before', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'workqueue' } });
  await group.create(consumerConfig({ filterSubjects: ['a'] }));
  await group.store('b', 'a', 'b', 'a', 'b', 'a', 'a');
  const taken: number[] = [];
  let working: readonly string[] = [];
  // Like two workers: the next job is pulled before the last one is acked.
  const work = async (rounds: number): Promise<void> => {
    for (let round = 0; round < rounds; round++) {
      group.pull({ batch: 1, expires: 30e6 });
      const sent = (await group.run(40)).filter((one) => one.kind === 'message');
      taken.push(...sent.map((one) => place(one).seq));
      for (const reply of working) group.ack(reply);
      working = sent.map(({ reply }) => reply);
    }
  };
  await work(2);
  await group.create(consumerConfig({ filterSubjects: ['a', 'b'] }));
  await work(20);
  assert.deepEqual(taken, [2, 4, 1, 3, 5, 6, 7]);
  assert.deepEqual(live(group), []);
});

test('jobs skipped before a filter was widened are delivered even if the leader changes meanwhile', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'workqueue' } });
  await group.create(consumerConfig({ filterSubjects: ['a'] }));
  await group.store('b', 'a');
  group.pull();
  const [message] = (await group.run(20)).filter((one) => one.kind === 'message');
  await group.create(consumerConfig({ filterSubjects: ['a', 'b'] }));
  await group.run(50);
  await group.failOver({ lose: false });
  group.ack(message!.reply);
  await group.run(50);
  group.pull({ batch: 5 });
  const sent = (await group.run(50)).filter((one) => one.kind === 'message');
  assert.deepEqual(
    sent.map((one) => place(one).seq),
    [1],
  );
});

test('a job that was skipped under a narrower filter is delivered when the first filter returns', async () => {
  for (const first of [[], ['a', 'b'], ['a']]) {
    const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'workqueue' } });
    await group.create(consumerConfig({ filterSubjects: first }));
    await group.create(consumerConfig({ filterSubjects: ['b'] }));
    await group.store('a', 'b');
    group.pull();
    for (const { reply } of (await group.run(20)).filter((one) => one.kind === 'message')) group.ack(reply);
    await group.run(20);
    await group.create(consumerConfig({ filterSubjects: first }));
    group.pull();
    assert.deepEqual(attempts(await group.run(50)), ['1#1'], `filter [${first.join()}]`);
  }
});

test('a new filter applies to every message after the last delivery, under the same leader as under a new one', async () => {
  for (const retention of ['workqueue', 'limits'] as const) {
    for (const failsOver of [false, true]) {
      const group = await ConsumerGroup.open({ replicas: 3, stream: { retention } });
      await group.create(consumerConfig({ filterSubjects: ['a'] }));
      await group.store('a', 'b');
      group.pull({ batch: 2, no_wait: true });
      for (const { reply } of (await group.run(20)).filter((one) => one.kind === 'message')) group.ack(reply);
      await group.run(1000);
      if (failsOver) await group.failOver({ lose: false });
      await group.create(consumerConfig({ filterSubjects: ['b'] }));
      assert.equal(group.info().numPending, 1);
      group.pull();
      assert.deepEqual(attempts(await group.run(50)), ['2#1']);
    }
  }
});

test('acked jobs that still have to be copied to another stream do not run again when the filter is widened', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'workqueue' } });
  await group.create(consumerConfig({ filterSubjects: ['a'] }));
  await group.create(consumerConfig({ name: 'taker', durableName: 'taker', sourcing: true }));
  await group.store('b', 'a', 'a');
  group.pull({ batch: 2 });
  for (const { reply } of (await group.run(20)).filter((one) => one.kind === 'message')) group.ack(reply);
  await group.run(20);
  assert.deepEqual(live(group), [1, 2, 3]);
  await group.create(consumerConfig({ filterSubjects: ['a', 'b'] }));
  group.pull({ batch: 5 });
  assert.deepEqual(attempts(await group.run(20_000)), []);
  await group.store('b');
  assert.deepEqual(attempts(await group.run(20)), ['4#1']);
});

test('after its filter is widened, a work queue consumer gets the messages it had skipped, once earlier ones are acked', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'workqueue' } });
  await group.create(consumerConfig({ filterSubjects: ['a'] }));
  await group.store('b', 'a', 'b', 'a', 'b');
  group.pull({ batch: 2 });
  const [first, second] = (await group.run(20)).filter((one) => one.kind === 'message');
  group.ack(first!.reply);
  await group.run(20);
  const wider = { filterSubjects: ['a', 'b'] };
  await group.create(consumerConfig(wider));
  group.pull({ batch: 5 });
  const meanwhile = (await group.run(100)).filter((one) => one.kind === 'message');
  assert.deepEqual(live(group), [1, 3, 4, 5]);
  group.ack(second!.reply);
  for (const { reply } of meanwhile) group.ack(reply);
  const rest = (await group.run(200)).filter((one) => one.kind === 'message');
  for (const { reply } of rest) group.ack(reply);
  await group.run(20);
  assert.deepEqual([...meanwhile, ...rest].map((sent) => place(sent).seq).sort(), [1, 3, 5]);
  assert.deepEqual(live(group), []);
});

test("deleting a consumer of an interest stream releases the messages below that consumer's start", async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'interest' } });
  await group.create(consumerConfig({ deliverPolicy: 'by_start_sequence', optStartSeq: 4 }));
  await group.store('a', 'b');
  await group.run(20);
  assert.deepEqual(live(group), [1, 2]);
  await group.settle(group.consumers.delete('C'));
  await group.run(20);
  assert.deepEqual(live(group), []);
});

test('a caller can wait until earlier acks have removed their messages', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'workqueue' } });
  await group.storeMany(2);
  await group.create(consumerConfig());
  group.pull({ batch: 1 });
  const [first] = (await group.run(20)).filter((one) => one.kind === 'message');
  assert.equal(group.consumers.term!.settled('removals'), undefined);
  group.ack(first!.reply);
  const left = group.consumers.term!.settled('removals')!.then(() => group.leader.stream.state().messages);
  assert.equal(await group.settle(left), 1);
});
