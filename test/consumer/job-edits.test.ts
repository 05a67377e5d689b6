/** Tests that edits, restores and a cluster with version 0.1 keep what a job queue has promised. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import type { ConsumerConfig, DeadLetterBatch, DeadLetterResult, JobSettings } from '../../src/consumer/index.ts';
import { withWorker } from '../../src/base/delivery/worker-header.ts';
import { ProgressLog } from '../../src/consumer/state/progress-log.ts';
import { encodeHeaders } from '../stream/stream-fixture.ts';
import { consumerConfig } from './configs.ts';
import { ConsumerGroup } from './consumer-group.ts';
import { attempts, groupWith, MS_NS } from './scenario.ts';

const HOUR_MS = 3_600_000;
const JOBS: JobSettings = {
  nakDelaysMs: [HOUR_MS],
  maxDelayed: 0,
  releaseAfterDisconnectMs: 0,
  deadLetter: { prefix: 'dead', onMaxDeliver: true, onTerm: true },
};

test('a wider filter on a work queue delivers the skipped jobs, and leaves running, delayed and dead ones alone', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'workqueue' } });
  const config = (filter: string): ConsumerConfig =>
    consumerConfig({ ackWaitMs: HOUR_MS, filterSubjects: [filter], jobs: JOBS });
  await group.create(config('eu.*'));
  await group.store('us.new', 'eu.running', 'eu.delayed', 'eu.terminated', 'us.later');
  group.pull({ batch: 3 });
  const [running, delayed, terminated] = (await group.run(10)).filter(({ kind }) => kind === 'message');
  group.ack(delayed!.reply, '-NAK');
  group.ack(terminated!.reply, '+TERM');
  assert.equal((await group.create(config('*.*'))).numPending, 2);
  await group.restart(1);
  await group.failOver({ lose: false });
  assert.equal(group.info().numPending, 2);
  group.ack(running!.reply);
  group.pull({ batch: 9 });
  assert.deepEqual(attempts(await group.run(20_000)), ['1#1', '5#1']);
  assert.equal(group.leader.stream.state().messages, 4);
});

test('the next leader reports the same position if the last ack arrives while a wider filter is committed', async () => {
  const group = await ConsumerGroup.open({ replicas: 3, stream: { retention: 'workqueue' } });
  const config = (filter: string): ConsumerConfig => consumerConfig({ ackWaitMs: HOUR_MS, filterSubjects: [filter] });
  await group.create(config('eu.*'));
  await group.store('us.skipped', 'eu.running');
  group.pull();
  const running = (await group.run(1000)).find(({ kind }) => kind === 'message');
  group.quorum = false;
  const edit = group.consumers.create(config('*.*'), '');
  await group.run(10);
  group.ack(running!.reply);
  await group.heal();
  await group.settle(edit);
  await group.run(1000);
  const { streamSeq } = group.info().delivered;
  await group.failOver({ lose: false });
  assert.equal(group.info().delivered.streamSeq, streamSeq);
  group.pull({ batch: 9 });
  assert.deepEqual(attempts(await group.run(1000)), ['1#1']);
});

for (const jobs of [JOBS, undefined]) {
  test(`a delay runs on in a backup, ${jobs === undefined ? 'without' : 'with'} job settings`, async () => {
    const group = await groupWith({ ackWaitMs: 100, jobs }, 1);
    group.pull();
    group.ack((await group.run(10))[0]!.reply, `-NAK {"delay":${5000 * MS_NS}}`);
    await group.run(1000);
    const archived = group.consumers.archived('C')!;
    await group.settle(group.consumers.delete('C'));
    await group.run(1000);
    await group.settle(group.consumers.restoreArchived(archived));
    group.pull();
    assert.deepEqual(attempts(await group.run(2950)), []);
    assert.deepEqual(attempts(await group.run(100)), ['1#2']);
  });
}

test('an ack wait with a fraction of a millisecond can be edited while a job is delayed', async () => {
  const config = (ackWaitMs: number): ConsumerConfig =>
    consumerConfig({ ackWaitMs, jobs: { ...JOBS, nakDelaysMs: [] } });
  const group = await groupWith(config(30_000.75), 1, { replicas: 3 });
  group.pull();
  const [delayed] = await group.run(10);
  // As version 0.1 did, this records the delay as a shifted ack wait.
  const giveBack = mock.method(
    ProgressLog.prototype,
    'giveBack',
    function (this: ProgressLog, seq: number, retryMs: number) {
      this.touch(seq, retryMs - 30_000);
    },
  );
  group.ack(delayed!.reply, `-NAK {"delay":${5000 * MS_NS}}`);
  await group.run(1000);
  giveBack.mock.restore();
  await group.failOver({ lose: false });
  const recorded = mock.method(ProgressLog.prototype, 'giveBack');
  await group.create(config(60_000));
  recorded.mock.restore();
  assert.deepEqual(
    recorded.mock.calls.map(({ arguments: [, retryMs] }) => retryMs % 1),
    [0],
  );
  group.pull();
  assert.deepEqual(attempts(await group.run(5000)), ['1#2']);
});

test('an edit does not move a delay that version 0.1 recorded as a shifted ack wait', async () => {
  const group = await groupWith({ maxDeliver: 5, jobs: { ...JOBS, nakDelaysMs: [] } }, 1, { replicas: 3 });
  group.pull();
  const [delayed] = await group.run(10);
  const shiftMs = group.info().config.ackWaitMs;
  const asTouch = mock.method(ProgressLog.prototype, 'giveBack', function (this: ProgressLog, seq: number, ms: number) {
    this.touch(seq, ms - shiftMs);
  });
  group.ack(delayed!.reply, `-NAK {"delay":${60_000 * MS_NS}}`);
  await group.run(10).finally(() => {
    asTouch.mock.restore();
  });
  assert.equal(asTouch.mock.callCount(), 1);
  await group.failOver({ lose: false });
  await group.create({ ...group.info().config, ackWaitMs: 1000 });
  await group.run(10);
  await group.failOver({ lose: false });
  group.pull();
  assert.deepEqual(attempts(await group.run(59_000)), []);
  assert.deepEqual(attempts(await group.run(1000)), ['1#2']);
});

test('a stream remembers its redriven jobs through a checkpoint, and only those that a redrive announced', async () => {
  const group = await groupWith({}, 0, { replicas: 3 });
  await group.settle(group.consumers.announceRedrive(['redrive.a', 'redrive.b']));
  await group.restart(1);
  for (const id of ['redrive.a', 'redrive.c']) await group.store(['s', '', encodeHeaders({ 'Nats-Msg-Id': id })]);
  await group.restart(1);
  await group.failOver({ lose: false });
  await group.settle(group.consumers.announceRedrive(['redrive.a']));
  assert.deepEqual(
    ['a', 'b', 'c'].map((name) => group.consumers.registry.redrives.stateOf(`redrive.${name}`)),
    ['stored', 'announced', undefined],
  );
});

test('a dead letter is retried in the next round, however many before it can never be stored', async () => {
  let [isMended, stored] = [false, 0];
  const store = ({ letters }: DeadLetterBatch): Promise<DeadLetterResult[]> =>
    Promise.resolve(
      letters.map(({ seq }) =>
        isMended && seq === 1000 ? (stored++, { kind: 'stored' }) : { kind: 'refused', problem: 'no' },
      ),
    );
  const group = await ConsumerGroup.open({ deadLetters: { store } });
  await group.storeMany(1000);
  await group.create(consumerConfig({ jobs: JOBS }));
  group.pull({ batch: 1000 });
  for (const { kind, reply } of await group.run(10)) if (kind === 'message') group.ack(reply, '+TERM');
  await group.run(7000);
  isMended = true;
  await group.run(5100);
  assert.equal(stored, 1);
});

test("a worker's limit outlasts a change of leader", async () => {
  const group = await groupWith({ jobs: { ...JOBS, maxPerWorker: 1 } }, 3, { replicas: 3 });
  const pull = async (): Promise<string[]> => {
    await group.failOver({ lose: false });
    group.pull({ batch: 3 }, 'inbox', 'C', withWorker('', 'w'));
    return attempts(await group.run(10));
  };
  assert.deepEqual([await pull(), await pull()], [['1#1'], []]);
});
