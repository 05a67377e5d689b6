import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ConsumerRegistry } from '../../src/consumer/consumer-registry.ts';
import { consumerConfig } from './configs.ts';
import type { FakeOutlet } from './fake-outlet.ts';
import { attempts, groupWith, place, summary } from './scenario.ts';

test('a push consumer delivers only while its subject has a plain subscriber, not one in a queue group', async () => {
  const group = await groupWith({ deliverSubject: 'd' }, 2);
  assert.deepEqual(await group.run(50), []);
  assert.equal(group.info().pushBound, false);
  group.outlet.listen('d', 'queue');
  assert.deepEqual(await group.run(50), []);
  group.outlet.listen('d');
  assert.deepEqual(summary(await group.run(1)), ['d m1', 'd m2']);
  assert.equal(group.info().pushBound, true);
  group.outlet.leave('d');
  await group.store(['s', 'm3']);
  assert.deepEqual(await group.run(50), []);
  group.outlet.listen('d');
  assert.deepEqual(summary(await group.run(1)), ['d m3']);
});

test('a push consumer with a deliver group delivers only while that group has a member', async () => {
  const group = await groupWith({ deliverSubject: 'd', deliverGroup: 'g' }, 1);
  group.outlet.listen('d');
  group.outlet.listen('d', 'other');
  assert.deepEqual(await group.run(50), []);
  group.outlet.listen('d', 'g');
  assert.deepEqual(summary(await group.run(1)), ['d m1']);
});

test('a push consumer sends idle heartbeats while it has a subscriber and nothing to deliver', async () => {
  const group = await groupWith({ deliverSubject: 'd', idleHeartbeatMs: 100 }, 1);
  assert.deepEqual(await group.run(500), []);
  group.outlet.listen('d');
  const sent = await group.run(250);
  assert.deepEqual(
    sent.map((one) => one.headers),
    [
      '',
      ...Array<string>(2).fill('NATS/1.0 100 Idle Heartbeat\r\nNats-Last-Consumer: 1\r\nNats-Last-Stream: 1\r\n\r\n'),
    ],
  );
  group.outlet.leave('d');
  assert.deepEqual(await group.run(500), []);
});

test('a push consumer requests flow control at half its window, stalls when it is full, and doubles it when answered', async () => {
  const group = await groupWith({ deliverSubject: 'd', flowControl: true, idleHeartbeatMs: 100, ackPolicy: 'none' });
  group.outlet.listen('d');
  for (let count = 0; count < 80; count++) await group.store(['s', 'x'.repeat(100 * 1024)]);
  const sent = await group.run(50);
  const at = sent.findIndex((one) => one.kind === 'status');
  assert.equal(at, 11);
  assert.equal(sent[at]!.headers, 'NATS/1.0 100 FlowControl Request\r\n\r\n');
  assert.match(sent[at]!.reply, /^\$JS\.FC\.S\.C\.[0-9A-Za-z]{4}$/);
  assert.equal(sent.filter((one) => one.kind === 'message').length, 21);
  const [heartbeat] = await group.run(100);
  assert.match(heartbeat!.headers, /\r\nNats-Consumer-Stalled: \$JS\.FC\.S\.C\.\w{4}\r\n\r\n$/);
  assert.equal(group.consumers.flowControl('C', '$JS.FC.S.C.none', Buffer.alloc(0)), true);
  assert.equal(group.consumers.flowControl('NONE', sent[at]!.reply, Buffer.alloc(0)), false);
  assert.equal((await group.run(5)).filter((one) => one.kind === 'message').length, 0);
  group.consumers.flowControl('C', sent[at]!.reply, Buffer.alloc(0));
  assert.equal((await group.run(50)).filter((one) => one.kind === 'message').length, 31);
});

test('a rate limit spreads the messages of a push consumer over time', async () => {
  const group = await groupWith({ deliverSubject: 'd', rateLimitBps: 80_000, ackPolicy: 'none' }, 0, {
    stream: { maxMsgSize: 6000 },
  });
  for (let count = 0; count < 4; count++) await group.store(['s', 'x'.repeat(5000)]);
  group.outlet.listen('d');
  const times: number[] = [];
  const start = group.time.nowMs;
  for (let step = 0; step < 2000; step += 10) {
    for (const sent of await group.run(10)) if (sent.kind === 'message') times.push(group.time.nowMs - start);
  }
  assert.deepEqual(
    times.map((time) => Math.round(time / 100) * 100),
    [0, 400, 900, 1400],
  );
});

test('a new deliver subject first gets all messages that still await acks', async () => {
  const group = await groupWith({ deliverSubject: 'd' }, 2);
  group.outlet.listen('d');
  await group.run(10);
  const bound = await group.settle(group.consumers.create(consumerConfig({ deliverSubject: 'e' }), 'update'));
  assert.equal(!bound.ok && bound.error.errCode, 10013);
  group.outlet.leave('d');
  group.outlet.listen('e');
  await group.create(consumerConfig({ deliverSubject: 'e' }), 'update');
  const sent = await group.run(10);
  assert.deepEqual(attempts(sent), ['1#2', '2#2']);
  assert.equal(sent[0]!.to, 'e');
});

test('a push consumer pauses while its subscriber reads too slowly', async () => {
  const group = await groupWith({ deliverSubject: 'd' }, 1);
  group.outlet.slow.add('d');
  group.outlet.listen('d');
  assert.deepEqual(await group.run(20), []);
  group.outlet.slow.delete('d');
  assert.deepEqual(summary(await group.run(20)), ['d m1']);
});

test('the consumer sequences of an ordered consumer have no gaps', async () => {
  const group = await groupWith({ deliverSubject: 'd', ackPolicy: 'none', maxDeliver: 1, flowControl: true }, 1000);
  group.outlet.listen('d');
  const numbers = (await group.run(50)).filter((one) => one.kind === 'message').map((one) => place(one).consumerSeq);
  assert.deepEqual(
    numbers,
    Array.from({ length: 1000 }, (_, at) => at + 1),
  );
});

describe('deliveries to an ordered consumer that its client has not confirmed', () => {
  const ORDERED = {
    durableName: '',
    deliverSubject: 'd',
    ackPolicy: 'none',
    maxDeliver: 1,
    flowControl: true,
    idleHeartbeatMs: 30_000,
  } as const;

  test('are repeated by the next leader with the same consumer sequences', async () => {
    const group = await groupWith(ORDERED, 5, { replicas: 3 });
    for (const replica of group.replicas) replica.outlet.listen('d');
    assert.deepEqual(attempts(await group.run(500)), ['1#1', '2#1', '3#1', '4#1', '5#1']);
    await group.failOver({ lose: false });
    const again = await group.run(500);
    assert.deepEqual(
      again.map((one) => [place(one).seq, place(one).consumerSeq]),
      [1, 2, 3, 4, 5].map((seq) => [seq, seq]),
    );
  });

  test('are confirmed 5 s later by a flow control request, and then not repeated by a new leader', async () => {
    const group = await groupWith({ ...ORDERED, filterSubjects: ['b'] }, 0, { replicas: 3 });
    await group.store(['a', 'm1'], ['b', 'm2'], ['a', 'm3'], ['b', 'm4']);
    for (const replica of group.replicas) replica.outlet.listen('d');
    const sent = await group.run(5100);
    assert.deepEqual(summary(sent), ['d m2', 'd m4', 'd NATS/1.0 100 FlowControl Request']);
    group.consumers.flowControl('C', sent.at(-1)!.reply, Buffer.alloc(0));
    await group.run(50);
    await group.failOver({ lose: true });
    assert.deepEqual(await group.run(3000), []);
    assert.deepEqual([group.info().delivered.consumerSeq, group.info().delivered.streamSeq], [2, 4]);
    await group.store(['b', 'm5']);
    assert.deepEqual(
      (await group.run(10)).map((one) => [place(one).seq, place(one).consumerSeq]),
      [[5, 3]],
    );
  });

  /** Returns the first message of the next leader, which was told that three of the five are sent. */
  async function afterOffer(
    termsAgo: number,
    meanwhile?: (outlet: FakeOutlet) => void,
    offers = [0, 3],
  ): Promise<number[]> {
    const group = await groupWith(ORDERED, 5, { replicas: 3 });
    const to = (group.leaderAt + 1) % 3;
    const { consumers, outlet } = group.replicas[to]!;
    assert.ok(consumers.registry instanceof ConsumerRegistry);
    const consumerId = consumers.registry.get('C')!.replicated.id;
    outlet.listen('d');
    const term = group.leader.host.status.term - termsAgo;
    for (const consumerSeq of offers) consumers.offered(term, [{ consumerId, subject: 'd', consumerSeq, seq: 3 }]);
    meanwhile?.(outlet);
    await group.failOver({ lose: false, to });
    const { seq, consumerSeq, pending } = place((await group.run(500)).find(({ kind }) => kind === 'message')!);
    return [seq, consumerSeq, pending];
  }

  test('are taken over by the next leader after a handover', async () => {
    assert.deepEqual(await afterOffer(0), [4, 4, 1]);
  });

  test('are repeated after a handover if the client has reconnected before the election', async () => {
    const meanwhile = (outlet: FakeOutlet): void => {
      outlet.leave('d');
      outlet.listen('d');
    };
    assert.deepEqual(await afterOffer(0, meanwhile), [1, 1, 4]);
  });

  test('are repeated unless the next leader was first asked to watch the client, and then got the position', async () => {
    for (const offers of [[0], [3]]) assert.deepEqual(await afterOffer(0, undefined, offers), [1, 1, 4]);
  });

  test('are repeated if another term has followed the handover', async () => {
    assert.deepEqual(await afterOffer(1), [1, 1, 4]);
  });

  test('are not repeated if they were made in the turn in which the client first subscribed', async () => {
    const group = await groupWith(ORDERED, 2);
    const notify = group.outlet.listenUnnoticed('d');
    await group.store(['s', 'm3']);
    assert.deepEqual(summary(await group.run(10)), ['d m1', 'd m2', 'd m3']);
    notify();
    assert.deepEqual(await group.run(100), []);
  });

  test('are repeated when the client subscribes again', async () => {
    const group = await groupWith(ORDERED, 3);
    group.outlet.listen('d');
    assert.deepEqual(summary(await group.run(500)), ['d m1', 'd m2', 'd m3']);
    group.outlet.leave('d');
    await group.store(['s', 'm4']);
    assert.deepEqual(await group.run(100), []);
    group.outlet.listen('d');
    assert.deepEqual(summary(await group.run(100)), ['d m1', 'd m2', 'd m3', 'd m4']);
  });
});
