import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnavailableError } from '../../src/base/errors.ts';
import type { ConsumerSet } from '../../src/consumer/index.ts';
import { consumerConfig } from './configs.ts';
import { attempts, groupWith, place, summary } from './scenario.ts';

const SECOND_NS = 1_000_000_000;

function assertEqualReplicas(group: Awaited<ReturnType<typeof groupWith>>): void {
  const digests = group.replicas.map(({ consumers }) => consumers.registry.digest);
  assert.deepEqual(new Set(digests).size, 1, `digests ${digests.join(' ')}`);
}

/** Stands for a read barrier that waits until the quorum answers: the test calls `resolve` as that answer. */
function question(): { readonly promise: Promise<void>; readonly resolve: () => void } {
  let resolve = (): void => undefined;
  const promise = new Promise<void>((settle) => {
    resolve = settle;
  });
  return {
    promise,
    resolve: () => {
      resolve();
    },
  };
}

test('a new leader continues after the last recorded delivery, and keeps attempt counts and acks', async () => {
  const group = await groupWith({ ackWaitMs: 500 }, 5, { replicas: 3 });
  group.pull({ batch: 3 });
  const sent = await group.run(20);
  group.ack(sent[1]!.reply, '', 'answer');
  await group.run(20);
  assertEqualReplicas(group);
  await group.failOver({ lose: true });
  assert.equal(group.info().numAckPending, 2);
  assert.equal(group.info().numPending, 2);
  group.pull({ batch: 10 });
  assert.deepEqual(attempts(await group.run(600)), ['4#1', '5#1', '1#2', '3#2', '4#2', '5#2']);
});

test('an ordered consumer goes on after the last message that its client has, and one with acks repeats that', async () => {
  const nextAfterCrash = async (config: Parameters<typeof groupWith>[0], timeErrorUs = 0): Promise<number[]> => {
    const group = await groupWith(config, 5, { replicas: 3 });
    group.quorum = false;
    group.pull({ batch: 3 });
    const last = (await group.run(20)).at(-1)!;
    group.quorum = true;
    await group.failOver({ lose: true });
    const timeUs = Number(last.reply.split('.').at(-2)!.slice(0, -3)) + timeErrorUs;
    group.consumers.withdrawPulls('C', 'inbox', { ...place(last), timeUs });
    group.pull({ batch: 1 });
    const { seq, consumerSeq, pending } = place((await group.run(200))[0]!);
    assertEqualReplicas(group);
    return [seq, consumerSeq, pending];
  };
  const ordered = { ackPolicy: 'none', durableName: '' } as const;
  assert.deepEqual(await nextAfterCrash(ordered), [4, 4, 1]);
  assert.deepEqual(await nextAfterCrash(ordered, 5), [1, 1, 4], 'the client had another message with that sequence');
  assert.deepEqual(await nextAfterCrash({}), [1, 1, 4]);
});

test('pull requests that are withdrawn get neither a message nor a status', async () => {
  const group = await groupWith({}, 1, { replicas: 3 });
  group.pull({ batch: 1 });
  group.pull({ batch: 1 }, 'other');
  group.consumers.withdrawPulls('C', 'inbox', undefined);
  assert.deepEqual(
    (await group.run(20)).map(({ to }) => to),
    ['other'],
  );
});

test('the first delivery of a new leader already says how many messages remain', async () => {
  const group = await groupWith({}, 4, { replicas: 3 });
  await group.failOver({ lose: false });
  group.pull({ batch: 2 });
  const sent = await group.run(20);
  assert.deepEqual(
    sent.map((one) => place(one).pending),
    [3, 2],
  );
  assert.equal(group.info().numPending, 2);
});

test('a delivery that was not recorded before a failover is repeated, unless its ack comes first', async () => {
  const group = await groupWith({}, 0, { replicas: 3 });
  await group.storeMany(2);
  group.quorum = false;
  group.pull({ batch: 2 });
  const sent = await group.run(20);
  group.ack(sent[0]!.reply, '', 'answer');
  assert.deepEqual(await group.run(20), []);
  group.quorum = true;
  await group.failOver({ lose: true });
  group.ack(sent[0]!.reply, '', 'answer');
  assert.deepEqual(
    (await group.run(20)).map(({ to }) => to),
    ['answer'],
  );
  group.pull({ batch: 2 });
  assert.deepEqual(attempts(await group.run(5)), ['2#1']);
});

test('pull requests that were waiting get "409 Leadership Change" from the new leader', async () => {
  const group = await groupWith({}, 0, { replicas: 3 });
  group.pull({ expires: 30 * SECOND_NS }, 'a');
  group.pull({ expires: 30 * SECOND_NS }, 'b');
  await group.run(200);
  await group.failOver({ lose: true });
  assert.deepEqual(
    (await group.run(1)).map((sent) => [sent.to, sent.headers]),
    [
      ['a', 'NATS/1.0 409 Leadership Change\r\n\r\n'],
      ['b', 'NATS/1.0 409 Leadership Change\r\n\r\n'],
    ],
  );
  await group.run(500);
  await group.failOver({ lose: true });
  assert.deepEqual(await group.run(10), []);
  assertEqualReplicas(group);
});

test('a pull request that had waited for only 10 ms also gets "409 Leadership Change"', async () => {
  const group = await groupWith({}, 0, { replicas: 3 });
  group.pull({ expires: 30 * SECOND_NS }, 'a');
  await group.run(10);
  await group.failOver({ lose: true });
  assert.deepEqual(
    (await group.run(1)).map(({ to, headers }) => [to, headers]),
    [['a', 'NATS/1.0 409 Leadership Change\r\n\r\n']],
  );
});

test('a deposed leader sends nothing, answers nothing and keeps no subscriptions open', async () => {
  const group = await groupWith({ ackWaitMs: 100 }, 2, { replicas: 3 });
  const old = group.leader;
  group.pull({ expires: SECOND_NS, batch: 5 });
  const [message] = await group.run(5);
  group.quorum = false;
  group.ack(message!.reply, '', 'answer');
  group.quorum = true;
  await group.failOver({ lose: true });
  old.outlet.take();
  await group.run(3000);
  assert.deepEqual(old.outlet.take(), []);
  assert.equal(old.outlet.openTargets, 0);
  assert.equal(old.consumers.pull('C', { reply: 'x', headers: Buffer.alloc(0), body: Buffer.alloc(0) }), false);
});

test('a leader whose lease has run out delivers nothing until a quorum confirms that it still leads', async () => {
  const group = await groupWith({ ackWaitMs: 100 }, 2, { replicas: 3 });
  group.pull({ batch: 1 });
  assert.deepEqual(attempts(await group.run(20)), ['1#1']);
  const answer = question();
  group.leader.doubts = answer.promise;
  group.pull({ batch: 5, expires: 5 * SECOND_NS });
  assert.deepEqual(await group.run(500), []);
  group.leader.doubts = undefined;
  answer.resolve();
  assert.deepEqual(attempts(await group.run(20)), ['1#2', '2#1']);
});

test('a delivery whose record is committed is still held back until a leader without a lease is confirmed', async () => {
  const group = await groupWith({ ackWaitMs: 1000, maxDeliver: 2 }, 1, { replicas: 3 });
  group.quorum = false;
  group.pull({ batch: 1, expires: 5 * SECOND_NS });
  await group.run(20);
  const answer = question();
  group.leader.doubts = answer.promise;
  await group.heal();
  assert.deepEqual(await group.run(200), []);
  group.leader.doubts = undefined;
  answer.resolve();
  assert.deepEqual(attempts(await group.run(20)), ['1#1']);
});

test('a leader that was paused does not trust a confirmation requested before the pause', async () => {
  const group = await groupWith({ ackWaitMs: 100 }, 1, { replicas: 3 });
  const { leader } = group;
  const late = question();
  leader.doubts = late.promise;
  group.pull({ batch: 1, expires: 5 * SECOND_NS });
  await group.run(500);
  const deposed = Promise.reject(new UnavailableError('notLeader', 'not the leader any more'));
  deposed.catch(() => undefined);
  leader.doubts = deposed;
  late.resolve();
  await group.run(50);
  await group.failOver({ lose: true });
  await group.run(200);
  assert.deepEqual(attempts(leader.outlet.take()), []);
});

for (const [what, stalls, questions] of [
  ['a slow network costs a leader without a lease two confirmations', false, 2],
  ['a leader that stalls during each confirmation asks eight times before it delivers', true, 8],
] as const) {
  test(what, async () => {
    const group = await groupWith({}, 1, { replicas: 3 });
    const { leader } = group;
    let answer = question();
    leader.doubts = answer.promise;
    group.pull({ batch: 1 });
    for (let asked = 0; asked < questions; asked++) {
      assert.deepEqual(attempts(await group.run(1)), []);
      await group.run(600);
      const value = stalls ? leader.runtime.monotonicMs() : -Infinity;
      Object.defineProperty(leader.host, 'stallEndedMs', { value, configurable: true });
      const previous = answer;
      answer = question();
      leader.doubts = answer.promise;
      previous.resolve();
    }
    assert.deepEqual(attempts(await group.run(1)), ['1#1']);
  });
}

test('a leader deposed during a leadership check delivers again once re-elected, even if that check never ends', async () => {
  const group = await groupWith({}, 1, { replicas: 3 });
  const { leader } = group;
  leader.doubts = new Promise(() => undefined);
  group.pull({ batch: 1 });
  await group.run(20);
  await group.failOver({ lose: true });
  leader.doubts = undefined;
  await group.failOver({ lose: true, to: 0 });
  group.pull({ batch: 1 });
  assert.deepEqual(attempts(await group.run(20)), ['1#1']);
});

test('max_deliver counts attempts across leader changes', async () => {
  const group = await groupWith({ ackWaitMs: 100, maxDeliver: 3 }, 1, { replicas: 3 });
  const seen: string[] = [];
  for (let round = 0; round < 8; round++) {
    group.pull({ batch: 5, expires: SECOND_NS });
    seen.push(...attempts(await group.run(70)));
    await group.failOver({ lose: true });
  }
  assert.deepEqual(seen.at(-1), '1#3');
  assert.ok(seen.length <= 5);
  assert.equal(group.info().numAckPending, 0);
});

test('a restored replica has the same state and digest, and can lead', async () => {
  const group = await groupWith({ ackWaitMs: 300, maxDeliver: 2 }, 20, { replicas: 3 });
  await group.create(consumerConfig({ name: 'L', deliverPolicy: 'last_per_subject', filterSubjects: ['>'] }));
  group.outlet.take();
  group.pull({ batch: 10 });
  const sent = await group.run(20);
  for (const at of [0, 1, 4, 7]) group.ack(sent[at]!.reply);
  group.pull({ batch: 2 });
  await group.run(700);
  const before = group.info();
  await group.restart(1);
  assertEqualReplicas(group);
  await group.failOver({ lose: true, to: 1 });
  const after = group.info();
  assert.deepEqual(
    [after.delivered.streamSeq, after.ackFloor.streamSeq, after.numAckPending, after.numRedelivered, after.numPending],
    [
      before.delivered.streamSeq,
      before.ackFloor.streamSeq,
      before.numAckPending,
      before.numRedelivered,
      before.numPending,
    ],
  );
  group.pull({ batch: 1 }, 'inbox', 'L');
  assert.deepEqual(summary(await group.run(20)).at(-1), 'inbox m20');
  assertEqualReplicas(group);
});

function checkpointOf(consumers: ConsumerSet): (readonly [Buffer, Buffer])[] {
  const pages: (readonly [Buffer, Buffer])[] = [];
  consumers.registry.pages.begin();
  consumers.registry.pages.write({ put: (key, value) => pages.push([key, value]), delete: () => undefined }, Infinity);
  consumers.registry.pages.end(true);
  return pages.sort(([a], [b]) => Buffer.compare(a, b));
}

test('changes that a replica made before it was restored do not enter its next checkpoint', async () => {
  const group = await groupWith({}, 5, { replicas: 3 });
  group.pull({ batch: 3 });
  await group.run(20);
  const [, ahead, behind] = group.replicas;
  const pages = checkpointOf(ahead!.consumers);
  behind!.consumers.restore(pages);
  assert.deepEqual(checkpointOf(behind!.consumers).length, 1, 'the page of what all consumers share');
  assertEqualReplicas(group);
});

test('a replica restored from an empty checkpoint has no consumers', async () => {
  const group = await groupWith({}, 5, { replicas: 3 });
  const { consumers } = group.replicas[1]!;
  consumers.restore([]);
  assert.equal(consumers.registry.digest, 0);
  assert.deepEqual(consumers.registry.names(), []);
});

test('replicas forget pull requests that have ended, so a new leader sends them nothing', async () => {
  const group = await groupWith({}, 1, { replicas: 3 });
  group.pull({ expires: SECOND_NS }, 'expired');
  group.pull({ batch: 5, expires: 60 * SECOND_NS }, 'left');
  await group.run(500);
  await group.run(1000);
  group.outlet.leave('left');
  await group.store('a');
  await group.run(500);
  await group.failOver({ lose: true });
  assert.deepEqual(await group.run(10), []);
});

test('before a planned leader change all acks are recorded and deliveries stop', async () => {
  const group = await groupWith({}, 4, { replicas: 3 });
  group.pull({ batch: 3 });
  const sent = await group.run(20);
  for (const one of sent) group.ack(one.reply);
  group.pull({ batch: 1 });
  await group.settle(group.consumers.term!.beforeHandover());
  assert.equal(group.consumers.term!.serving, false);
  assert.deepEqual(await group.run(20), []);
  await group.failOver({ lose: true });
  assert.deepEqual([group.info().ackFloor.streamSeq, group.info().numAckPending, group.info().numPending], [3, 0, 1]);
});

test('a leader resumes deliveries if no other node takes over', async () => {
  const group = await groupWith({}, 2, { replicas: 3 });
  await group.settle(group.consumers.term!.beforeHandover());
  group.pull({ batch: 2 });
  assert.deepEqual(await group.run(20), []);
  group.consumers.term!.staysLeader();
  assert.equal(group.consumers.term!.serving, true);
  assert.deepEqual(attempts(await group.run(20)), ['1#1', '2#1']);
});

test('a planned leader change does not wait for a quorum that does not answer', async () => {
  const group = await groupWith({}, 1, { replicas: 3 });
  group.pull();
  const [sent] = await group.run(20);
  group.quorum = false;
  group.ack(sent!.reply);
  await group.settle(group.consumers.term!.beforeHandover());
  group.quorum = true;
  await group.failOver({ lose: true });
  assert.equal(group.info().numAckPending, 1);
});

for (const retention of ['limits', 'interest'] as const) {
  test(`a durable consumer without acks sends only what is recorded (${retention} retention)`, async () => {
    const group = await groupWith({ ackPolicy: 'none' }, 0, { replicas: 3, stream: { retention } });
    await group.storeMany(4);
    const received: string[] = [];
    for (let round = 0; round < 2; round++) {
      group.pull({ batch: 2 });
      const before = received.length;
      while (received.length === before) received.push(...attempts(await group.run(1)));
      await group.failOver({ lose: true });
    }
    assert.deepEqual(received, ['1#1', '2#1', '3#1', '4#1']);
  });
}

test('the times of the last delivery and ack outlast a change of leader and a restart', async () => {
  const group = await groupWith({}, 1, { replicas: 3 });
  const times = (): boolean[] =>
    [group.info().delivered, group.info().ackFloor].map(({ lastActiveUs }) => lastActiveUs !== undefined);
  assert.deepEqual(times(), [false, false]);
  group.pull({ batch: 1 });
  const [sent] = await group.run(20);
  await group.failOver({ lose: false, to: 1 });
  assert.deepEqual(times(), [true, false]);
  group.ack(sent!.reply);
  await group.run(150);
  await group.restart(2);
  await group.failOver({ lose: false, to: 2 });
  assert.deepEqual(times(), [true, true]);
});

test('a heartbeat takes a plain ack along, and a publish does not wait for it', async () => {
  for (const [event, ackFloor] of [
    ['beforeHeartbeat', 1],
    ['rideAlong', 0],
  ] as const) {
    const group = await groupWith({}, 1, { replicas: 3 });
    group.pull({ batch: 1 });
    const [sent] = await group.run(200);
    group.ack(sent!.reply);
    await group.run(60);
    group.consumers.term!.recorder[event]();
    await group.run(10);
    await group.failOver({ lose: true });
    assert.equal(group.info().ackFloor.streamSeq, ackFloor, event);
  }
});

test('a plain ack is recorded within 150 ms, and a confirmed ack at once together with the plain ones before it', async () => {
  const group = await groupWith({}, 3, { replicas: 3 });
  group.pull({ batch: 3 });
  const [first, second, third] = await group.run(20);
  group.ack(first!.reply);
  await group.run(150 + 10);
  await group.failOver({ lose: true });
  assert.equal(group.info().ackFloor.streamSeq, 1);
  await group.run(20);
  group.ack(second!.reply);
  group.ack(third!.reply, '+ACK', 'answer');
  await group.run(10);
  await group.failOver({ lose: true });
  assert.equal(group.info().ackFloor.streamSeq, 3);
});
