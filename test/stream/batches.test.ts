/**
 * Atomic and fast batches: what the leader remembers of an open batch, and that an atomic batch is stored as a whole or
 * not at all.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { sampleCount } from '../harness/seeds.ts';
import { parseFastReply } from '../../src/stream/batches/fast-reply.ts';
import { encodeMessages, openFixture, readAll, type Fixture, type Publish, THREE } from './stream-fixture.ts';

function member(id: string, seq: number, more: Readonly<Record<string, string>> = {}): Publish {
  return { subject: 'a', headers: { 'Nats-Batch-Id': id, 'Nats-Batch-Sequence': String(seq), ...more } };
}
const COMMIT = { 'Nats-Batch-Commit': '1' };

/** The replies to a submission's messages, in order. */
function replies(result: ReturnType<Fixture['submit']>): (string | undefined)[] {
  assert.equal(result.outcome?.kind, 'applied');
  return result.outcome.exceptions.map(({ reply }) => reply);
}

function errorCode(reply: string | undefined): number | undefined {
  return (JSON.parse(reply ?? '{}') as { error?: { err_code: number } }).error?.err_code;
}

/** Publishes with the reply subjects of a fast batch, and returns all replies that its client gets. */
function submitFast(
  { stream }: Fixture,
  publishes: readonly { readonly reply: string; readonly headers?: Readonly<Record<string, string>> }[],
): string[] {
  const told: string[] = [];
  stream.submit({
    messages: encodeMessages(publishes.map(({ headers }) => ({ subject: 'a', ...(headers && { headers }) }))),
    count: publishes.length,
    batchReplies: publishes.map(({ reply }, ordinal) => ({ ordinal, reply })),
    settle(outcome) {
      if (outcome.kind === 'applied') told.push(...outcome.exceptions.flatMap(({ reply }) => reply ?? []));
    },
  });
  return told;
}

test('an atomic batch is one log entry, separate from messages before and after it', async () => {
  const { group, submit, stream } = await openFixture({ allowAtomic: true });
  const result = submit([{ subject: 'b' }, member('u', 1), member('u', 2, COMMIT), { subject: 'c' }]);
  await group.run();
  assert.equal(group.entries.size, 3);
  assert.deepEqual(replies(result), ['', '{"stream":"S","seq":3,"batch":"u","count":2}', '{"stream":"S","seq":4}']);
  assert.deepEqual(readAll(stream), ['1 b ', '2 a ', '3 a ', '4 c ']);
});

test('atomic batches that waited for the disk share writes, up to a number and a size', async () => {
  const { group, submit } = await openFixture({ allowAtomic: true });
  const writesFor = async (count: number, bytes: number): Promise<number[]> => {
    for (let i = 0; i < count; i++) submit([{ ...member('u', 1, COMMIT), payload: 'p'.repeat(bytes) }]);
    const writes: number[] = [];
    while (group.pending.length > 0) {
      writes.push(group.pending.length);
      await group.step();
    }
    return writes;
  };
  assert.deepEqual(await writesFor(100, 1), [1, 64, 35]);
  assert.deepEqual(await writesFor(4, 200_000), [1, 2, 1]);
});

test('batches that share a write keep their order, and each is stored or refused by itself', async () => {
  const { group, submit, stream } = await openFixture({ allowAtomic: true }, THREE);
  submit([{ subject: 'b' }]);
  const batchAfter = (seq: number): ReturnType<typeof submit> =>
    submit([member('u', 1, { 'Nats-Expected-Last-Sequence': String(seq) }), member('u', 2, COMMIT)]);
  const results = [1, 1, 3].map(batchAfter);
  submit([{ subject: 'c' }]);
  await group.step();
  assert.equal(group.pending.length, 4);
  await group.run();
  assert.deepEqual(
    results.map((result) => errorCode(replies(result)[1])),
    [undefined, 10071, undefined],
  );
  assert.deepEqual(readAll(stream), ['1 b ', '2 a ', '3 a ', '4 a ', '5 a ', '6 c ']);
});

test('a refused batch changes nothing, neither on the leader nor on a follower', async () => {
  const { group, submit, stream, machine, followers } = await openFixture({ allowAtomic: true }, { members: 2 });
  const result = submit([member('u', 1), member('u', 2, { ...COMMIT, 'Nats-Expected-Stream': 'T' })]);
  await group.run();
  assert.equal(errorCode(replies(result)[1]), 10060);
  assert.equal(stream.state().lastSeq, 0);
  assert.equal(followers[0]!.machine.digest(), machine.digest());
});

test('a change of leader ends open batches', async () => {
  const { group, submit } = await openFixture({ allowAtomic: true }, THREE);
  submit([member('u', 1)]);
  await group.depose();
  await group.reelect();
  assert.equal(errorCode(replies(submit([member('u', 2, COMMIT)]))[0]), 10176);
});

test('a batch that receives no messages for 10 s is ended', async () => {
  const { submit, runtime } = await openFixture({ allowAtomic: true });
  submit([member('u', 1)]);
  runtime.advance(9_000);
  assert.deepEqual(replies(submit([member('u', 2)])), ['']);
  runtime.advance(10_000);
  assert.equal(errorCode(replies(submit([member('u', 3, COMMIT)]))[0]), 10176);
});

test('if it is not known whether a batch was stored, its last message gets no reply', async () => {
  const { group, submit } = await openFixture({ allowAtomic: true }, THREE);
  const result = submit([member('u', 1), member('u', 2, COMMIT)]);
  await group.depose();
  assert.deepEqual(replies(result), ['', undefined]);
});

test('in a fast batch without gaps, no message after a refused one is stored', async () => {
  const fixture = await openFixture({ allowBatched: true });
  const wrong = { 'Nats-Expected-Last-Sequence': '99' };
  const told = submitFast(fixture, [
    { reply: '_I.a.5.fail.1.0.$FI' },
    { reply: '_I.a.5.fail.2.1.$FI', headers: wrong },
    { reply: '_I.a.5.fail.3.1.$FI' },
    { reply: '_I.a.5.fail.4.2.$FI' },
  ]);
  await fixture.group.run();
  assert.equal(fixture.stream.state().messages, 1);
  assert.deepEqual(
    told.map((text) => errorCode(text) ?? text),
    ['{"type":"ack","seq":0,"msgs":5}', 10071, '{"stream":"S","seq":1,"batch":"a","count":1}', 10208, 10208],
  );
});

test('messages of a fast batch that arrive while others are being committed share the next log entry', async () => {
  const fixture = await openFixture({ allowBatched: true });
  submitFast(fixture, [{ reply: '_I.a.5.ok.1.0.$FI' }]);
  for (let seq = 2; seq <= 4; seq++) submitFast(fixture, [{ reply: `_I.a.5.ok.${seq}.1.$FI` }]);
  const told = submitFast(fixture, [{ reply: '_I.a.5.ok.5.2.$FI' }]);
  await fixture.group.run();
  assert.equal(fixture.group.entries.size, 2);
  assert.deepEqual(told, ['{"stream":"S","seq":5,"batch":"a","count":5}']);
});

test('any reply subject of a fast batch is parsed to valid values or refused', async () => {
  const token = fc.oneof(fc.string(), fc.integer().map(String), fc.constantFrom('ok', 'fail', '$FI', ''));
  await fc.assert(
    fc.property(fc.array(token, { maxLength: 9 }), (tokens) => {
      const parsed = parseFastReply(`${tokens.join('.')}.$FI`);
      assert.ok(parsed === undefined || (parsed.seq >= 1 && parsed.flow >= 1 && parsed.flow <= 65_535));
    }),
  );
});

test('with any batch headers, every message gets one outcome, and a follower ends up with the same stream', async () => {
  const header = fc.record({
    id: fc.constantFrom('u', 'v', '', 'k'.repeat(65), '\u{1f4e6}'),
    seq: fc.oneof(fc.integer({ min: -1, max: 4 }).map(String), fc.constantFrom('', 'x', '1e3', '18446744073709551616')),
    commit: fc.constantFrom('', '1', 'eob', 'x'),
    more: fc.constantFrom({}, { 'Nats-Msg-Id': 'm' }, { 'Nats-Rollup': 'sub' }, { 'Nats-Expected-Last-Sequence': '0' }),
  });
  await fc.assert(
    fc.property(fc.array(header, { minLength: 1, maxLength: 12 }), async (headers) => {
      const fixture = await openFixture({ allowAtomic: true, allowRollupHdrs: true }, { members: 2 });
      const messages = headers.map(({ id, seq, commit, more }) => ({
        subject: 'a',
        headers: { 'Nats-Batch-Id': id, 'Nats-Batch-Sequence': seq, 'Nats-Batch-Commit': commit, ...more },
      }));
      const result = fixture.submit(messages);
      await fixture.group.run();
      assert.equal(result.outcome?.kind, 'applied');
      assert.equal(fixture.followers[0]!.machine.digest(), fixture.machine.digest());
      assert.equal(readAll(fixture.stream).length, fixture.stream.state().messages);
    }),
    { numRuns: sampleCount(200) },
  );
});
