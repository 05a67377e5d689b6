/** Tests what workers see of a change of leader: no lost delivery, no forgotten nak, no unanswered ack. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConsumerGroup } from './consumer-group.ts';
import type { Sent } from './fake-outlet.ts';
import { attempts, groupWith } from './scenario.ts';

const THREE = { replicas: 3 };

async function pulled(group: ConsumerGroup, batch: number, waitMs = 10): Promise<Sent[]> {
  group.pull({ batch, no_wait: true });
  return (await group.run(waitMs)).filter(({ kind }) => kind === 'message');
}

test('a handover sends every message whose delivery is recorded, also if the leader has no lease', async () => {
  const group = await groupWith({ maxDeliver: 3 }, 5, THREE);
  group.pull({ batch: 2 });
  await group.run(0);
  group.leader.doubts = new Promise((resolve) => group.time.schedule(30, resolve));
  group.pull({ batch: 2 });
  await group.settle(group.consumers.term!.beforeHandover());
  assert.deepEqual(attempts(group.outlet.take()), ['1#1', '2#1']);
  await group.failOver({ lose: true });
  assert.deepEqual(attempts(await pulled(group, 5)), ['3#1', '4#1', '5#1']);
});

for (const [title, isRecorded] of [
  ['are recorded', true],
  ['are being recorded', false],
] as const) {
  test(`a hurried handover without a lease sends all messages without acks that ${title}`, async () => {
    const group = await groupWith({ ackPolicy: 'none' }, 500, THREE);
    group.pull({ batch: 500 });
    await group.run(0);
    group.leader.doubts = new Promise(() => undefined);
    const early = isRecorded ? await group.run(20) : [];
    assert.ok(early.length < 500);
    await group.settle(group.consumers.term!.beforeHandover(0));
    assert.equal(attempts([...early, ...group.outlet.take()]).length, 500);
  });
}

test('a leader that stays after all serves the pulls that waited during the handover', async () => {
  const group = await groupWith({}, 1, THREE);
  group.pull();
  await group.settle(group.consumers.term!.beforeHandover());
  assert.deepEqual(attempts(await group.run(10)), []);
  group.consumers.term!.staysLeader();
  assert.deepEqual(attempts(await group.run(10)), ['1#1']);
});

test('the ack of a delivery that a crashed leader had not recorded is answered, and its message stays done', async () => {
  const group = await groupWith({}, 0, THREE);
  await group.storeMany(4);
  const [, second, third] = await pulled(group, 3, 1);
  await group.failOver({ lose: true });
  assert.equal(group.info().delivered.streamSeq, 0);
  group.ack(second!.reply, '+ACK', 'first');
  group.ack(second!.reply, '+ACK', 'again');
  group.ack(third!.reply, '+WPI');
  assert.deepEqual(
    (await group.run(10)).map(({ to }) => to),
    ['first', 'again'],
  );
  assert.deepEqual(attempts(await pulled(group, 9)), ['1#2', '4#1']);
  await group.failOver({ lose: true });
  assert.ok(!attempts(await pulled(group, 9)).some((attempt) => attempt.startsWith('2#')));
});

test('such an ack waits for room under max_ack_pending, and its message is not sent meanwhile', async () => {
  const group = await groupWith({ maxAckPending: 1 }, 0, THREE);
  await group.storeMany(3);
  group.ack((await pulled(group, 1, 1))[0]!.reply);
  const [second] = await pulled(group, 1, 1);
  await group.failOver({ lose: true });
  group.ack(second!.reply, '+ACK', 'answer');
  const [first] = await pulled(group, 1);
  assert.deepEqual(attempts([first!]), ['1#2']);
  group.ack(first!.reply);
  assert.deepEqual(
    (await group.run(10)).map(({ to }) => to),
    ['answer'],
  );
  assert.deepEqual(attempts(await pulled(group, 1)), ['3#1']);
});

test('an ack from before a reset does not skip its message', async () => {
  const group = await groupWith({}, 2, THREE);
  await group.failOver({ lose: false });
  const [, second] = await pulled(group, 2);
  await group.settle(group.consumers.reset('C', 1));
  group.ack(second!.reply);
  assert.deepEqual(attempts(await pulled(group, 2)), ['1#1', '2#1']);
});

test('a replica does not build the filter of a consumer again when it becomes the leader', async (t) => {
  const filterSubjects = Array.from({ length: 100 }, (_, at) => `orders.${at}.*`);
  const group = await groupWith({ filterSubjects }, 1, THREE);
  const countFrom = t.mock.method(group.replicas[1]!.stream, 'countFrom');
  for (const to of [1, 2, 1]) {
    await group.failOver({ lose: false, to });
    await pulled(group, 1);
  }
  const filters = countFrom.mock.calls.map(({ arguments: [filter] }) => filter);
  assert.ok(filters.length >= 2);
  assert.deepEqual(filters[0]?.subjects, filterSubjects);
  assert.equal(new Set(filters).size, 1);
});

for (const [title, ackPolicy, endsWithLeader, isPrompt] of [
  ['that its node carries over waits for a later record if there are no acks', 'none', false, false],
  ['that no node carries over is recorded soon', 'none', true, true],
  ['of a consumer with acks is recorded soon', 'explicit', false, true],
] as const) {
  test(`a pull request ${title}`, async () => {
    const group = await groupWith({ durableName: '', ackPolicy }, 0, THREE);
    const { host } = group.leader;
    const before = host.appliedIndex;
    group.consumers.pull('C', { reply: 'inbox', headers: Buffer.alloc(0), body: Buffer.from('1'), endsWithLeader });
    await group.run(20);
    assert.equal(host.appliedIndex > before, isPrompt);
    await group.run(200);
    assert.ok(host.appliedIndex > before);
  });
}

for (const [title, pauseMs, isPrompt] of [
  ['after a pause is recorded soon, so that the next leader repeats nothing', 10, true],
  ['in a fast replay waits for a later record', 1, false],
] as const) {
  test(`an ordered consumer's pull request ${title}`, async () => {
    const group = await groupWith({ durableName: '', ackPolicy: 'none', memStorage: true, numReplicas: 1 }, 0, THREE);
    const { host } = group.leader;
    let pulls = 0;
    const pullFor = async (durationMs: number): Promise<void> => {
      for (let leftMs = durationMs; leftMs > 0; leftMs -= pauseMs) {
        const [reply, body] = [`inbox.${++pulls}`, Buffer.from('1')];
        group.consumers.pull('C', { reply, headers: Buffer.alloc(0), body, endsWithLeader: false });
        await group.run(pauseMs);
      }
    };
    await pullFor(20);
    const before = host.appliedIndex;
    await pullFor(20);
    assert.equal(host.appliedIndex > before, isPrompt);
  });
}
