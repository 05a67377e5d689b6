/** Tests that readers of a stream see all of an entry that takes several turns, or nothing of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Sliced } from '../../src/base/concurrency/slices.ts';
import { EntryGate } from '../../src/stream/entry-gate.ts';
import { subjectFilter } from '../../src/stream/index.ts';
import { consumerConfig } from '../consumer/configs.ts';
import { ConsumerGroup } from '../consumer/consumer-group.ts';
import { inPause } from './entry-pauses.ts';
import { openFixture } from './stream-fixture.ts';

const FOUR = ['a', 'b', 'a', 'b'].map((subject) => ({ subject }));

test('the gate is closed between the slices of an entry, and its readers get a turn before the next entry', () => {
  const gate = new EntryGate();
  const events: string[] = [];
  function* entry(): Sliced<string> {
    events.push(`slice, closed ${gate.isClosed}`);
    yield;
    events.push(`last slice, closed ${gate.isClosed}`);
    return 'result';
  }
  const onOpen = (): void => void events.push('reader');
  const work = gate.closedDuring(entry());
  for (let slice = 0; slice < 2; slice++) {
    work.next();
    assert.equal(gate.turnsAway(onOpen), true);
  }
  assert.equal(work.next().done, false);
  assert.equal(gate.turnsAway(onOpen), false);
  assert.deepEqual(work.next(), { done: true, value: 'result' });
  assert.deepEqual(events, ['slice, closed false', 'last slice, closed false', 'reader']);
});

test('readers do not wait for an entry that will never be finished', async () => {
  const gate = new EntryGate();
  gate.isClosed = true;
  const opened = gate.whenOpen();
  assert.equal(gate.open(), true);
  await opened;
  assert.equal(gate.whenOpen(), undefined);
});

test('a query fails if its stream is closed in the middle of an entry', async () => {
  const gate = new EntryGate();
  gate.isClosed = true;
  const answer = gate.pass(() => 'half');
  gate.end();
  await assert.rejects(answer, /closed/);
});

test('in the middle of a batch, the state is that from before it, and queries see all of it', async () => {
  const { stream, group, submit, publish } = await openFixture();
  await publish('a');
  const before = stream.state();
  const seen = inPause(stream, 2, async () => {
    const shown = [stream.state(), stream.index];
    const lastSeq = stream.query((index) => index.lastLive());
    const { page } = await stream.subjectCounts(subjectFilter(['*'])!, { offset: 0, limit: 10 });
    return [...shown, await lastSeq, Object.fromEntries(page)];
  });
  submit(FOUR);
  submit(FOUR);
  await group.run();
  assert.deepEqual(await seen, [before, undefined, 5, { a: 3, b: 2 }]);
});

test('a purge that arrives in the middle of a batch does not divide it', async () => {
  const { stream, group, submit } = await openFixture();
  const purged = inPause(stream, 2, () =>
    stream.execute({ op: 'purge', filter: '*', seq: undefined, keep: undefined }),
  );
  submit(FOUR);
  await group.run();
  assert.deepEqual(await purged, { kind: 'done', purged: 4 });
});

test('in the middle of a rollup, a consumer shows its earlier figures, and a pull with no_wait gets the message', async () => {
  const group = await ConsumerGroup.open({ stream: { allowRollupHdrs: true } });
  await group.storeMany(3);
  await group.create(consumerConfig());
  group.pull({ batch: 1 });
  await group.run(20);
  const seen = inPause(group.leader.stream, 2, async () => {
    const { numPending, numAckPending } = group.info();
    return [numPending, numAckPending, (await group.consumers.countedInfo('C'))?.numPending];
  });
  void inPause(group.leader.stream, 3, () => group.pull({ batch: 1, no_wait: true }));
  await group.store(['s', 'sum', 'NATS/1.0\r\nNats-Rollup: sub\r\n\r\n']);
  assert.deepEqual(await seen, [2, 1, 1]);
  assert.equal((await group.run(20)).filter(({ kind }) => kind === 'message').length, 1);
});
