import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq } from '../../src/base/brand.ts';
import { consumerConfig } from './configs.ts';
import { ConsumerGroup } from './consumer-group.ts';
import { advisories, attempts, groupWith, place, summary } from './scenario.ts';

const MAX_DELIVERIES = '$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES.S.C';
const NAKED = '$JS.EVENT.ADVISORY.CONSUMER.MSG_NAKED.S.C';

test('a message not acked in time is delivered again with a new consumer sequence', async () => {
  const group = await groupWith({ ackWaitMs: 500 }, 2);
  group.pull({ batch: 2 });
  const sent = await group.run(10);
  group.ack(sent[0]!.reply);
  group.pull({ batch: 5 });
  assert.deepEqual(await group.run(480), []);
  const again = await group.run(30);
  assert.deepEqual(
    again.map(place).map(({ attempts: count, seq, consumerSeq }) => [count, seq, consumerSeq]),
    [[2, 2, 3]],
  );
  assert.equal(group.info().numRedelivered, 1);
  assert.equal(group.info().delivered.streamSeq, 2);
});

test('backoff sets the wait after each attempt; its last value applies to all later ones', async () => {
  const group = await groupWith({ backoffMs: [300, 600, 1200], ackWaitMs: 300 }, 1);
  const times: number[] = [];
  const start = group.time.nowMs;
  group.pull({ batch: 5 });
  for (let step = 0; step < 4000; step += 10) {
    for (const sent of await group.run(10)) if (sent.kind === 'message') times.push(group.time.nowMs - start);
  }
  assert.deepEqual(
    times.map((time) => Math.round(time / 50) * 50),
    [0, 300, 900, 2100, 3300],
  );
});

test('a message whose ack wait has passed uses up no attempts until the next pull', async () => {
  const group = await groupWith({ ackWaitMs: 100, maxDeliver: 3 }, 1);
  group.pull();
  await group.run(5000);
  group.pull();
  assert.deepEqual(attempts(await group.run(1)), ['1#2']);
});

test('redelivery continues even at max_ack_pending', async () => {
  const group = await groupWith({ ackWaitMs: 100, maxAckPending: 1 }, 2);
  group.pull({ batch: 3 });
  await group.run(10);
  assert.deepEqual(attempts(await group.run(100)), ['1#2']);
});

test('a message without attempts left gives one advisory and awaits no ack, but a late ack still counts', async () => {
  const group = await groupWith({ ackWaitMs: 100, maxDeliver: 2 }, 1);
  group.pull({ batch: 5 });
  const sent = await group.run(1000);
  assert.deepEqual(attempts(sent), ['1#1', '1#2']);
  assert.equal(summary(sent).filter((line) => line === MAX_DELIVERIES).length, 1);
  const [advisory] = advisories(sent);
  assert.deepEqual([advisory!['stream_seq'], advisory!['deliveries'], advisory!['consumer_seq']], [1, 2, undefined]);
  assert.deepEqual(
    [group.info().numAckPending, group.info().numRedelivered, group.info().ackFloor.streamSeq],
    [0, 1, 0],
  );
  group.ack(sent[0]!.reply, '', 'answer');
  assert.deepEqual(summary(await group.run(20)), ['answer']);
  assert.equal(group.info().numRedelivered, 0);
});

for (const nak of ['-NAK', '-NAK {"delay":500000000}']) {
  test(`${nak} of the last attempt gives one advisory and makes room, when the next attempt would be sent`, async () => {
    const group = await groupWith({ maxDeliver: 1, maxAckPending: 1 }, 2);
    group.pull();
    const [message] = await group.run(10);
    group.ack(message!.reply, nak);
    assert.deepEqual(summary(await group.run(20)), [NAKED]);
    group.pull();
    assert.deepEqual(summary(await group.run(600)), [MAX_DELIVERIES, 'inbox m2']);
  });

  test(`${nak} of the last attempt gives the advisory within the ack wait, even if no client pulls`, async () => {
    const group = await groupWith({ maxDeliver: 1, ackWaitMs: 1000 }, 1);
    group.pull();
    const [message] = await group.run(10);
    group.ack(message!.reply, nak);
    assert.deepEqual(summary(await group.run(1100)), [NAKED, MAX_DELIVERIES]);
    group.pull();
    assert.deepEqual(await group.run(20), []);
  });

  test(`raising max_deliver after ${nak} of the last attempt brings the message back`, async () => {
    const group = await groupWith({ maxDeliver: 1 }, 1);
    group.pull();
    const [message] = await group.run(10);
    group.ack(message!.reply, nak);
    await group.run(100);
    await group.create(consumerConfig({ maxDeliver: 2 }), 'update');
    group.pull();
    assert.deepEqual(attempts(await group.run(600)), ['1#2']);
  });

  test(`a late ${nak} of an earlier attempt does not end the last one`, async () => {
    const group = await groupWith({ maxDeliver: 2, ackWaitMs: 100 }, 1);
    group.pull({ batch: 3 });
    const [first] = await group.run(150);
    group.ack(first!.reply, nak);
    assert.deepEqual(summary(await group.run(20)), [NAKED]);
    assert.deepEqual(summary(await group.run(100)), [MAX_DELIVERIES]);
  });
}

test('with max_deliver, each attempt is committed before it is sent, and its ack wait begins only then', async () => {
  const group = await groupWith({ ackWaitMs: 100, maxDeliver: 2 }, 1);
  group.pull({ batch: 3 });
  group.quorum = false;
  assert.deepEqual(attempts(await group.run(1000)), []);
  await group.heal();
  assert.deepEqual(attempts(await group.run(90)), ['1#1']);
  group.quorum = false;
  assert.deepEqual(attempts(await group.run(1000)), []);
  await group.heal();
  assert.deepEqual(attempts(await group.run(10)), ['1#2']);
});

test('with max_deliver, an ack that arrives while the next attempt is being committed prevents that attempt', async () => {
  const group = await groupWith({ ackWaitMs: 100, maxDeliver: 5 }, 1);
  group.pull({ batch: 3 });
  const [message] = await group.run(90);
  group.quorum = false;
  await group.run(100);
  group.ack(message!.reply, '', 'answer');
  await group.heal();
  assert.deepEqual(summary(await group.run(500)), ['answer']);
});

test('an attempt committed for a client that has left goes to the next client, as the same attempt', async () => {
  const group = await groupWith({ maxDeliver: 3 }, 1);
  group.quorum = false;
  group.pull({}, 'left');
  await group.run(10);
  group.outlet.leave('left');
  group.pull({}, 'next');
  await group.heal();
  const sent = await group.run(10);
  assert.deepEqual([summary(sent), attempts(sent)], [['next m1'], ['1#1']]);
});

test('a no_wait pull gets its 404 status after a message that was still being committed', async () => {
  const group = await groupWith({ maxDeliver: 1 }, 1);
  group.pull({ batch: 2, no_wait: true });
  assert.deepEqual(summary(await group.run(20)), ['inbox m1', 'inbox NATS/1.0 404 No Messages']);
});

test('a change of ack_wait applies to messages already delivered', async () => {
  const group = await groupWith({ ackWaitMs: 10_000 }, 1);
  group.pull({ batch: 5 });
  await group.run(200);
  await group.create(consumerConfig({ ackWaitMs: 300 }), 'update');
  assert.deepEqual(attempts(await group.run(90)), []);
  assert.deepEqual(attempts(await group.run(20)), ['1#2']);
});

test('a system clock that jumps two hours ahead causes no early redelivery', async () => {
  const group = await groupWith({ ackWaitMs: 1000 }, 1, { replicas: 3 });
  group.pull({ batch: 5 });
  await group.run(200);
  for (const { runtime } of group.replicas) runtime.wallOffsetUs = 7_200_000_000;
  await group.failOver({ lose: false });
  group.pull({ batch: 5 });
  assert.deepEqual(attempts(await group.run(790)), []);
  assert.deepEqual(attempts(await group.run(30)), ['1#2']);
});

test('time during which the server was off counts towards ack waits and nak delays', async () => {
  const group = await groupWith({ ackWaitMs: 60_000, backoffMs: [60_000, 7_200_000], maxDeliver: 5 }, 2);
  group.pull({ batch: 2 });
  const [, second] = await group.run(200);
  group.ack(second!.reply, '-NAK {"delay": 3600000000000}');
  await group.run(20);
  await group.restart(0, 59_000);
  group.pull({ batch: 5 });
  assert.deepEqual(attempts(await group.run(700)), []);
  assert.deepEqual(attempts(await group.run(300)), ['1#2']);
  await group.restart(0, 3_539_000);
  group.pull({ batch: 5 });
  assert.deepEqual(attempts(await group.run(2000)), ['2#2']);
});

test('with max_deliver, each delivery says correctly how many messages remain', async () => {
  const group = await groupWith({ maxDeliver: 3 }, 4);
  group.pull({ batch: 3 });
  const sent = (await group.run(20)).filter((one) => one.kind === 'message');
  assert.deepEqual(
    sent.map((one) => place(one).pending),
    [3, 2, 1],
  );
});

for (const [what, interfere] of [
  ['its message is removed', (group: ConsumerGroup) => group.remove(1)],
  ['the consumer is reset', (group: ConsumerGroup) => group.leader.consumers.reset('C', 2)],
  ['the consumer is deleted', (group: ConsumerGroup) => group.leader.consumers.delete('C')],
] as const) {
  test(`a pull that an attempt has filled gets a status if ${what} before that attempt is sent`, async () => {
    const group = await groupWith({ maxDeliver: 3 }, 1, { replicas: 3 });
    group.quorum = false;
    const interfered = interfere(group);
    group.pull({ batch: 1, expires: 1e9 });
    assert.deepEqual(await group.run(10), []);
    await group.heal();
    await interfered;
    assert.match(summary(await group.run(1500)).join(), /inbox NATS\/1.0 408/);
  });
}

test('an advisory names each message that a stream limit removed while it awaited its ack', async () => {
  const group = await groupWith({}, 4);
  group.pull({ batch: 3 });
  await group.run(20);
  await group.removeBelow(3);
  const told = advisories(await group.run(20));
  assert.deepEqual(
    told.map((one) => [one['type'], one['stream_seq'], one['consumer_seq'], one['deliveries'], one['reason']]),
    [1, 2].map((seq) => [
      'io.nats.jetstream.advisory.v1.terminated',
      seq,
      seq,
      1,
      'Unacknowledged message was deleted',
    ]),
  );
  assert.equal(group.info().numAckPending, 1);
});

test('with ack_policy all, a late ack for a message without attempts left removes it, even below the ack floor', async () => {
  const group = await groupWith({ ackPolicy: 'all', ackWaitMs: 100, maxDeliver: 1 }, 3, {
    stream: { retention: 'interest' },
  });
  group.pull();
  const [first] = await group.run(300);
  group.pull({ batch: 2 });
  await group.run(10);
  // Once no message awaits an ack, the floor rises above the first message.
  await group.remove(2);
  await group.remove(3);
  assert.deepEqual([group.info().ackFloor.streamSeq, group.info().numAckPending], [3, 0]);
  group.ack(first!.reply, '', 'answer');
  assert.equal(summary(await group.run(20)).at(-1), 'answer');
  assert.equal(group.leader.stream.isLive(1 as Seq), false);
});

test('with last_per_subject, removing an acked message does not change num_pending', async () => {
  const group = await ConsumerGroup.open();
  await group.store('a', 'b', 'c');
  await group.create(consumerConfig({ deliverPolicy: 'last_per_subject' }));
  group.pull();
  const first = (await group.run(1)).find(({ kind }) => kind === 'message');
  group.ack(first!.reply);
  await group.remove(1);
  assert.equal(group.info().numPending, 2);
});
