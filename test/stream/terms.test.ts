/** Tests that a leader's work ends with its term, and that the next term begins without anything left from it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnavailableError } from '../../src/base/errors.ts';
import type { Shortage } from '../../src/stream/publish/store-gate.ts';
import { baseConfig, checkpoint, openFixture, readAll, sortedPages, THREE } from './stream-fixture.ts';
import { pass } from './timed.ts';

const REFUSED = { kind: 'refused', reason: 'notLeader' };
const NOT_READY = { kind: 'refused', reason: 'notReady' };

test('a follower refuses a submission as a whole, even if a leader would answer one of its messages with an error', async () => {
  const { submit, group } = await openFixture({ allowAtomic: true }, THREE);
  const incomplete = { subject: 'a', headers: { 'Nats-Batch-Id': 'u', 'Nats-Batch-Sequence': '2' } };
  assert.equal(submit([incomplete]).outcome?.kind, 'applied');
  await group.depose();
  assert.deepEqual(submit([incomplete, { subject: 'b' }]).outcome, REFUSED);
});

test('a new leader takes nothing before it has applied the configuration by which a publish is rewritten', async () => {
  const { submit, group, stream } = await openFixture({}, THREE);
  const config = { ...baseConfig, subjectTransform: { src: 'a', dest: 'new' } };
  const update = assert.rejects(stream.execute({ op: 'configure', config, revision: 2 }), UnavailableError);
  await group.campaignWithPending();
  await update;
  assert.equal(stream.configRevision, 1);
  assert.deepEqual(submit([{ subject: 'a', payload: 'early' }]).outcome, NOT_READY);
  await assert.rejects(stream.execute({ op: 'deleteMessage', seq: 1, erase: false }), { reason: 'notReady' });
  await group.run();
  submit([{ subject: 'a', payload: 'm' }]);
  await group.run();
  assert.deepEqual(readAll(stream), ['1 new m']);
});

test('a full leader that looks for another one says so, and not that its term is over', async () => {
  const shortage = (): Shortage => ({ kind: 'moving' });
  const gate = { shortage, isShortOfMemory: () => false, holds: () => undefined };
  const { submit } = await openFixture({}, { ...THREE, gate });
  assert.deepEqual(submit([{ subject: 'a' }]).outcome, { kind: 'refused', reason: 'handingOver' });
});

test('expired messages whose removal was lost with its leader are removed in the next term of the same node', async () => {
  const fixture = await openFixture({ allowMsgTtl: true }, THREE);
  const { group, runtime, stream } = fixture;
  await fixture.publish('a', { 'Nats-TTL': '1' });
  runtime.advance(1500);
  assert.equal(group.pending.length, 1, 'the removal is proposed');
  await group.depose();
  await group.reelect();
  await pass(fixture, 500);
  assert.equal(stream.state().messages, 0);
});

test('a stream that lost all memory has an identity in every later term, even if the first leader was deposed early', async () => {
  const { group, stream } = await openFixture({ storage: 'memory' }, THREE);
  const before = await stream.identity();
  Object.defineProperty(group.handle, 'startedAfterMemoryLoss', { value: true });
  await group.campaign();
  await group.untilReady();
  assert.equal(group.pending.length, 1, 'the identity is proposed');
  const early = assert.rejects(stream.identity(), UnavailableError);
  await group.depose('inherited');
  await early;
  await assert.rejects(stream.identity(), UnavailableError);
  await group.campaign();
  await group.untilReady();
  assert.equal(group.pending.length, 0, 'the identity stays the one of the first leader');
  assert.notEqual(await stream.identity(), before);
});

test('a node that is elected while it restores its state accepts publishes once that is complete', async () => {
  const source = await openFixture({}, THREE);
  await source.publish('a', {}, 'old');
  const pages = new Map<string, Buffer>();
  await checkpoint(source.machine, pages);

  const { machine, stream, group, submit } = await openFixture({}, THREE);
  await group.replay(source.group.entries.values());
  await group.depose();
  let read!: () => void;
  const disk = new Promise<void>((resolve) => (read = resolve));
  async function* slowly(): AsyncGenerator<readonly [Buffer, Buffer]> {
    await disk;
    yield* sortedPages(pages);
  }
  const restored = machine.restore({ appliedIndex: source.group.status.lastApplied, pages: slowly() });
  await group.reelect();
  assert.deepEqual(submit([{ subject: 'b' }]).outcome, NOT_READY);
  read();
  await restored;
  submit([{ subject: 'b', payload: 'new' }]);
  await group.run();
  assert.deepEqual(readAll(stream), ['1 a old', '2 b new']);
});
