import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq } from '../../src/base/brand.ts';
import type { Sent } from './fake-outlet.ts';
import { advisories, attempts, groupWith, place, summary } from './scenario.ts';

const floorOf = (group: Awaited<ReturnType<typeof groupWith>>): [number, number] => {
  const { ackFloor } = group.info();
  return [ackFloor.consumerSeq, ackFloor.streamSeq];
};

interface Sample {
  readonly ack_time: number;
}

test('the ack floor rises only without gaps: messages 3, 5, 1, 2 acked in that order give floors 0, 0, 1, 3', async () => {
  const group = await groupWith({}, 5);
  group.pull({ batch: 5 });
  const sent = await group.run(1);
  const floors = [3, 5, 1, 2].map((seq) => {
    group.ack(sent[seq - 1]!.reply);
    return floorOf(group);
  });
  assert.deepEqual(floors, [
    [0, 0],
    [0, 0],
    [1, 1],
    [3, 3],
  ]);
  group.ack(sent[3]!.reply);
  assert.deepEqual(floorOf(group), [5, 5]);
});

test('an ack with a reply subject is answered once it is committed, and so is the same ack sent again', async () => {
  const group = await groupWith({}, 1);
  group.pull();
  const [message] = await group.run(10);
  group.quorum = false;
  group.ack(message!.reply, '+ACK', 'answer');
  group.ack(message!.reply, '', 'again');
  assert.deepEqual(await group.run(50), []);
  await group.heal();
  assert.deepEqual(
    (await group.run(0)).map((sent) => [sent.to, sent.payload]),
    [
      ['answer', ''],
      ['again', ''],
    ],
  );
  group.ack(message!.reply, '+OK', 'later');
  assert.deepEqual(summary(await group.run(0)), ['later']);
});

test('an ack sent again while the first one is being committed is answered only after that commit', async () => {
  const group = await groupWith({}, 1);
  group.pull();
  const [message] = await group.run(10);
  group.ack(message!.reply);
  group.quorum = false;
  await group.run(6);
  group.ack(message!.reply, '', 'answer');
  assert.deepEqual(await group.run(50), []);
  await group.heal();
  assert.deepEqual(summary(await group.run(0)), ['answer']);
});

test('acks that are malformed, or name messages not delivered yet, get no answer', async () => {
  const group = await groupWith({}, 2);
  group.pull();
  await group.run(1);
  for (const subject of [
    '$JS.ACK.S.C.1.2.2.1.0',
    '$JS.ACK.S.C.1.99.1.1.0',
    '$JS.ACK.S.C.1.x.1.1.0',
    '$JS.ACK.S.C.1.0.1.1.0',
    '$JS.ACK.S.C.1.1.1.1',
    '$JS.ACK.S.C.1..1.1.0',
    '$JS.ACK.S.C.1.-1.1.1.0',
    '$JS.ACK.S.C.1.99999999999999999999999.1.1.0',
  ]) {
    group.ack(subject, '', 'answer');
  }
  assert.deepEqual(await group.run(20), []);
  assert.equal(group.info().numAckPending, 1);
});

test('an ack with an unknown payload is answered but changes nothing', async () => {
  const group = await groupWith({}, 1);
  group.pull();
  const [message] = await group.run(1);
  for (const payload of ['+BOGUS', '+ACK ', '+WPI x', 'x']) group.ack(message!.reply, payload, 'answer');
  assert.equal((await group.run(0)).length, 4);
  assert.equal(group.info().numAckPending, 1);
});

test('a nak is answered at once, publishes an advisory, and the next pull gets the message again', async () => {
  const group = await groupWith({}, 1);
  group.pull();
  const [message] = await group.run(10);
  group.quorum = false;
  group.ack(message!.reply, '-NAK', 'answer');
  const sent = await group.run(0);
  assert.deepEqual(summary(sent), ['$JS.EVENT.ADVISORY.CONSUMER.MSG_NAKED.S.C', 'answer']);
  const [advisory] = advisories(sent);
  assert.equal(advisory!['type'], 'io.nats.jetstream.advisory.v1.nak');
  assert.match(String(advisory!['id']), /^[0-9A-Za-z]{22}$/);
  assert.match(String(advisory!['timestamp']), /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,6})?Z$/);
  assert.deepEqual(
    ['stream', 'consumer', 'consumer_seq', 'stream_seq', 'deliveries'].map((member) => advisory![member]),
    ['S', 'C', 1, 1, 1],
  );
  group.pull();
  assert.deepEqual(attempts(await group.run(1)), ['1#2']);
});

test('messages are redelivered in the order of their naks, before new messages', async () => {
  const group = await groupWith({}, 4);
  group.pull({ batch: 3 });
  const sent = await group.run(1);
  group.ack(sent[2]!.reply, '-NAK');
  group.ack(sent[0]!.reply, '-NAK');
  group.outlet.take();
  group.pull({ batch: 3 });
  assert.deepEqual(attempts(await group.run(1)), ['3#2', '1#2', '4#1']);
});

test('a nak with a delay redelivers after exactly that delay, even if the consumer has a backoff', async () => {
  for (const [payload, backoffMs] of [
    ['-NAK {"delay":300000000}', []],
    ['-NAK 300ms', []],
    ['-NAK 300ms', [1000, 4000]],
  ] as const) {
    const group = await groupWith({ backoffMs, ackWaitMs: 30_000 }, 1);
    group.pull();
    const [message] = await group.run(10);
    group.ack(message!.reply, payload);
    group.pull();
    assert.deepEqual(attempts(await group.run(298)), [], payload);
    assert.deepEqual(attempts(await group.run(5)), ['1#2'], payload);
  }
});

test('+WPI restarts the ack wait', async () => {
  const group = await groupWith({ ackWaitMs: 100 }, 1);
  group.pull();
  const [message] = await group.run(80);
  group.ack(message!.reply, '+WPI', 'answer');
  assert.deepEqual(summary(await group.run(0)), ['answer']);
  group.pull();
  assert.deepEqual(await group.run(99), []);
  assert.deepEqual(attempts(await group.run(5)), ['1#2']);
});

test('+WPI after a nak leaves its delay as it is, and counts again for the next attempt', async () => {
  for (const ackWaitMs of [100, 1000]) {
    const group = await groupWith({ ackWaitMs }, 1);
    group.pull();
    const [first] = await group.run(10);
    group.ack(first!.reply, '-NAK 300ms');
    group.ack(first!.reply, '+WPI');
    group.pull();
    assert.deepEqual(attempts(await group.run(298)), []);
    const again = await group.run(5);
    assert.deepEqual(attempts(again), ['1#2']);
    await group.run(ackWaitMs / 2);
    group.ack(again.at(-1)!.reply, '+WPI');
    group.pull();
    assert.deepEqual(attempts(await group.run(ackWaitMs - 1)), []);
    assert.deepEqual(attempts(await group.run(5)), ['1#3']);
  }
});

test('a late nak with a delay does not take a message from the worker of the next attempt', async () => {
  const group = await groupWith({ ackWaitMs: 100 }, 1);
  group.pull();
  const [first] = await group.run(10);
  group.pull();
  const second = (await group.run(100)).at(-1)!;
  group.ack(first!.reply, '-NAK 150ms');
  group.pull();
  for (let beat = 0; beat < 5; beat++) {
    group.ack(second.reply, '+WPI');
    assert.deepEqual(attempts(await group.run(60)), []);
  }
  assert.deepEqual(attempts(await group.run(60)), ['1#3']);
});

test('+TERM ends redelivery, publishes an advisory with the reason, and is answered when committed', async () => {
  const group = await groupWith({ ackWaitMs: 100 }, 1);
  group.pull();
  const [message] = await group.run(10);
  group.quorum = false;
  group.ack(message!.reply, '+TERM  no use ', 'answer');
  const sent = await group.run(20);
  assert.deepEqual(summary(sent), ['$JS.EVENT.ADVISORY.CONSUMER.MSG_TERMINATED.S.C']);
  assert.equal(advisories(sent)[0]!['reason'], 'no use');
  await group.heal();
  assert.deepEqual(summary(await group.run(0)), ['answer']);
  group.pull();
  assert.deepEqual(await group.run(500), []);
});

test('+NXT acks a message and pulls the next ones, with the options in its payload, to its reply subject', async () => {
  const group = await groupWith({}, 4);
  group.pull();
  const [message] = await group.run(1);
  group.ack(message!.reply, '+NXT {"batch":2,"no_wait":true}', 'box');
  assert.deepEqual(summary(await group.run(1)), ['box m2', 'box m3']);
  assert.equal(group.info().ackFloor.streamSeq, 1);
});

test('with ack_policy all, an ack covers all earlier messages, and a late ack does not lower the floor', async () => {
  const group = await groupWith({ ackPolicy: 'all' }, 5);
  group.pull({ batch: 5 });
  const sent = await group.run(1);
  group.ack(sent[3]!.reply);
  assert.deepEqual(floorOf(group), [4, 4]);
  assert.equal(group.info().numAckPending, 1);
  group.ack(sent[1]!.reply, '', 'answer');
  assert.deepEqual(floorOf(group), [4, 4]);
  assert.deepEqual(summary(await group.run(10)), ['answer']);
});

test('with ack_policy all, an ack for a delivery that this leader has no record of keeps the floor within its own', async () => {
  const group = await groupWith({ ackPolicy: 'all' }, 5);
  group.pull({ batch: 5 });
  const sent = await group.run(1);
  group.ack(sent[3]!.reply.replace('.4.4.', '.4.20.'));
  assert.deepEqual(floorOf(group), [5, 4]);
});

test('with ack_policy none, a message counts as acked as soon as it is sent', async () => {
  const group = await groupWith({ ackPolicy: 'none', maxAckPending: 0 }, 2);
  group.pull({ batch: 2 });
  const sent = await group.run(1);
  assert.deepEqual(
    sent.map(place).map(({ consumerSeq, pending }) => [consumerSeq, pending]),
    [
      [1, 1],
      [2, 0],
    ],
  );
  assert.deepEqual(floorOf(group), [2, 2]);
  group.ack(sent[0]!.reply, '', 'answer');
  assert.deepEqual(await group.run(10), []);
});

test('deleting a message that awaits its ack publishes a "terminated" advisory; purging publishes none', async () => {
  const group = await groupWith({}, 4);
  group.pull({ batch: 3 });
  await group.run(10);
  await group.remove(2);
  const sent = await group.run(0);
  assert.equal(advisories(sent)[0]!['reason'], 'Unacknowledged message was deleted');
  assert.equal(group.info().numAckPending, 2);
  group.consumers.messagesRemovedBelow(4 as Seq, true);
  assert.deepEqual(await group.run(0), []);
  assert.equal(group.info().numAckPending, 0);
  assert.deepEqual(floorOf(group), [3, 3]);
});

test('a message deleted before its delivery was committed awaits no ack on any replica', async () => {
  const group = await groupWith({}, 2, { replicas: 3 });
  group.pull({ batch: 2 });
  await group.run(0);
  await group.remove(1);
  await group.run(50);
  await group.failOver({ lose: false });
  assert.equal(group.info().numAckPending, 1);
  assert.equal(group.info().delivered.streamSeq, 2);
  assert.deepEqual(floorOf(group), [1, 1]);
});

test('an ack is ignored if its consumer has ack_policy none or does not exist', async () => {
  const group = await groupWith({ ackPolicy: 'none' }, 1);
  group.pull();
  const [message] = await group.run(5);
  assert.equal(group.ack(message!.reply), false);
  assert.equal(group.ack(message!.reply.replace('.C.', '.D.')), false);
});

test('the ack time in metrics is precise to a microsecond, after a leader change to a millisecond', async () => {
  const group = await groupWith({ sampleFreq: '100' }, 2, { replicas: 3 });
  const ackTime = (sent: readonly Sent[]): unknown =>
    sent
      .filter(({ to }) => to.startsWith('$JS.EVENT.METRIC.'))
      .map(({ payload }) => (JSON.parse(payload) as Sample).ack_time);
  group.pull({ batch: 2 });
  const sent = await group.run(20.25);
  group.ack(sent[0]!.reply);
  const [first] = ackTime(await group.run(10)) as number[];
  assert.ok(first! % 1e6 !== 0 && first! <= 20.25e6, `${first!} ns`);
  await group.run(100);
  await group.failOver({ lose: false });
  group.ack(sent[1]!.reply);
  const [second] = ackTime(await group.run(10)) as number[];
  assert.ok(second! % 1e6 === 0 && second! >= 100e6, `${second!} ns`);
});
