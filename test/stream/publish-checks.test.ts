/** Tests the checks on published messages, and the replies when one fails. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openFixture, readAll, type Fixture } from './stream-fixture.ts';

function refusal(code: number, errCode: number, description: string): unknown {
  return { error: { code, err_code: errCode, description }, stream: 'S', seq: 0 };
}

const stored = (seq: number): unknown => ({ stream: 'S', seq });
const WRONG_LAST_0 = refusal(400, 10071, 'wrong last sequence: 0');

test('a refused message uses no sequence, and the others in its batch are stored', async () => {
  const { submit, group, stream } = await openFixture();
  const result = submit([
    { subject: 'a', payload: '1' },
    { subject: 'a', headers: { 'Nats-Expected-Stream': 'T' } },
    { subject: 'b', payload: '2' },
  ]);
  await group.run();
  const reply =
    '{"error":{"code":400,"err_code":10060,"description":"expected stream does not match"},"stream":"S","seq":0}';
  assert.deepEqual(result.outcome, {
    kind: 'applied',
    firstSeq: 1,
    exceptions: [{ ordinal: 1, stored: false, reply }],
  });
  assert.deepEqual(readAll(stream), ['1 a 1', '2 b 2']);
});

test("a message with a repeated id gets the first one's sequence, formatted as by the reference server", async () => {
  const { submit, group } = await openFixture();
  const headers = { 'Nats-Msg-Id': 'x' };
  const result = submit([
    { subject: 'a', headers },
    { subject: 'b', headers },
  ]);
  await group.run();
  assert.deepEqual(result.outcome, {
    kind: 'applied',
    firstSeq: 1,
    exceptions: [{ ordinal: 1, stored: false, reply: '{"stream":"S","seq":1,"duplicate": true}' }],
  });
});

test('the reply to a duplicate contains the domain, but an error does not', async () => {
  const { submit, group } = await openFixture({}, { domain: 'hub' });
  const headers = { 'Nats-Msg-Id': 'x' };
  const result = submit([
    { subject: 'a', headers },
    { subject: 'a', headers },
    { subject: 'a', headers: { 'Nats-Expected-Stream': 'T' } },
  ]);
  await group.run();
  const outcome = result.outcome;
  assert.equal(outcome?.kind, 'applied');
  const replies = outcome.exceptions.map(({ reply }) => reply);
  assert.equal(replies[0], '{"stream":"S","domain":"hub","seq":1,"duplicate": true}');
  assert.ok(!replies[1]!.includes('hub'));
});

test('repeating a publish with its id is a duplicate, even if its expected sequence no longer matches', async () => {
  const { publish } = await openFixture({ discard: 'new', maxMsgsPerSubject: 1, discardNewPerSubject: true });
  const expectations = [
    { 'Nats-Expected-Last-Sequence': '0' },
    { 'Nats-Expected-Last-Subject-Sequence': '0' },
    { 'Nats-Expected-Last-Subject-Sequence': '2', 'Nats-Expected-Last-Subject-Sequence-Subject': '>' },
    { 'Nats-Expected-Last-Msg-Id': 'id-2' },
  ];
  for (const [index, expected] of expectations.entries()) {
    const headers = { 'Nats-Msg-Id': `id-${index}`, ...expected };
    assert.deepEqual(await publish(`s.${index}`, headers), stored(index + 1));
    assert.deepEqual(await publish(`s.${index}`, headers), { stream: 'S', seq: index + 1, duplicate: true });
  }
  const late = { 'Nats-Msg-Id': 'late', 'Nats-Expected-Last-Subject-Sequence': '0' };
  assert.deepEqual(await publish('s.1', late), refusal(400, 10071, 'wrong last sequence: 2'), 'a conflict stays one');
});

test('after a purge, the ids of the purged messages can be used again, but no others', async () => {
  const { publish, stream, group } = await openFixture();
  const purge = async (filter: string | undefined): Promise<void> => {
    const purged = stream.execute({ op: 'purge', filter, seq: undefined, keep: undefined });
    await group.run();
    await purged;
  };
  const put = (subject: string, id: string): Promise<unknown> => publish(subject, { 'Nats-Msg-Id': id });
  const repeated = (seq: number): unknown => ({ stream: 'S', seq, duplicate: true });
  for (const [at, subject] of ['a', 'b', 'a'].entries())
    assert.deepEqual(await put(subject, `${at + 1}`), stored(at + 1));
  await purge('a');
  assert.deepEqual(
    [await put('a', '1'), await put('b', '2'), await put('a', '3')],
    [stored(4), repeated(2), stored(5)],
  );
  await purge(undefined);
  assert.deepEqual(
    [await put('b', '2'), await put('a', '1'), await put('a', '1')],
    [stored(6), stored(7), repeated(7)],
  );
});

test('a message id is forgotten when the duplicate window has passed since its first use, not since a repetition', async () => {
  const { publish, runtime } = await openFixture({ duplicateWindowMs: 1_000 });
  const headers = { 'Nats-Msg-Id': 'x' };
  assert.deepEqual(await publish('a', headers), stored(1));
  runtime.advance(999);
  assert.deepEqual(await publish('a', headers), { stream: 'S', seq: 1, duplicate: true });
  runtime.advance(1);
  assert.deepEqual(await publish('a', headers), stored(2));
});

test('the id of a deleted message still counts as a duplicate', async () => {
  const { publish, stream, group } = await openFixture();
  await publish('a', { 'Nats-Msg-Id': 'x' });
  const deleted = stream.execute({ op: 'deleteMessage', seq: 1, erase: false });
  await group.run();
  assert.deepEqual(await deleted, { kind: 'done', purged: 1 });
  assert.deepEqual(await publish('a', { 'Nats-Msg-Id': 'x' }), { stream: 'S', seq: 1, duplicate: true });
});

test('setting the clock back does not set back the time of the stream', async () => {
  const { publish, runtime, stream } = await openFixture({ duplicateWindowMs: 1_000 });
  await publish('a', { 'Nats-Msg-Id': 'x' });
  const before = stream.state().lastTimestampUs;
  runtime.turnBack(60_000);
  await publish('a');
  assert.equal(stream.state().lastTimestampUs, before + 1);
});

test('header names are case-sensitive, leading spaces in values are ignored, and empty values count as absent', async () => {
  const { publish } = await openFixture();
  assert.deepEqual(await publish('a', { 'nats-expected-stream': 'T' }), stored(1));
  assert.deepEqual(await publish('a', { 'Nats-Expected-Stream': '   S' }), stored(2));
  assert.deepEqual(
    await publish('a', { 'Nats-Expected-Stream': 'S ' }),
    refusal(400, 10060, 'expected stream does not match'),
  );
  assert.deepEqual(await publish('a', { 'Nats-Expected-Stream': '' }), stored(3));
});

test('a message is refused if its expected sequence is wrong or not a number', async () => {
  const { publish } = await openFixture();
  assert.deepEqual(await publish('a', { 'Nats-Expected-Last-Sequence': '0' }), stored(1));
  assert.deepEqual(
    await publish('a', { 'Nats-Expected-Last-Sequence': '0' }),
    refusal(400, 10071, 'wrong last sequence: 1'),
  );
  assert.deepEqual(
    await publish('a', { 'Nats-Expected-Last-Sequence': '1x' }),
    refusal(400, 10071, 'wrong last sequence: 1'),
  );
  assert.deepEqual(await publish('b', { 'Nats-Expected-Last-Subject-Sequence': '1' }), WRONG_LAST_0);
  assert.deepEqual(await publish('a', { 'Nats-Expected-Last-Subject-Sequence': '1' }), stored(2));
});

test('the expected last subject sequence can refer to another subject or to a wildcard', async () => {
  const { publish } = await openFixture();
  await publish('k.1');
  await publish('k.2');
  const subject = { 'Nats-Expected-Last-Subject-Sequence-Subject': 'k.*' };
  assert.deepEqual(
    await publish('k.1', { 'Nats-Expected-Last-Subject-Sequence': '1', ...subject }),
    refusal(400, 10071, 'wrong last sequence: 2'),
  );
  assert.deepEqual(await publish('k.1', { 'Nats-Expected-Last-Subject-Sequence': '2', ...subject }), stored(3));
  assert.deepEqual(
    await publish('k.1', subject),
    refusal(400, 10193, 'missing sequence for expected last sequence per subject'),
  );
});

test('the expected last message id must be that of the last stored message', async () => {
  const { publish } = await openFixture();
  await publish('a', { 'Nats-Msg-Id': 'one' });
  assert.deepEqual(
    await publish('a', { 'Nats-Expected-Last-Msg-Id': 'zero' }),
    refusal(400, 10070, 'wrong last msg ID: one'),
  );
  assert.deepEqual(await publish('a', { 'Nats-Expected-Last-Msg-Id': 'one' }), stored(2));
  assert.deepEqual(
    await publish('a', { 'Nats-Expected-Last-Msg-Id': 'one' }),
    refusal(400, 10070, 'wrong last msg ID: '),
  );
});

test('checks run in a fixed order, so a message with several faults always gets the same error', async () => {
  const { publish } = await openFixture({ maxMsgSize: 500, maxMsgs: 1, discard: 'new', allowMsgTtl: true });
  await publish('a', { 'Nats-Msg-Id': 'x' });
  const reasons: readonly (readonly [name: string, value: string, errCode: number | undefined])[] = [
    ['Nats-Batch-Id', 'b', 10174],
    ['Nats-Incr', '1', 10168],
    ['Nats-Expected-Stream', 'T', 10060],
    ['Nats-Msg-Id', 'x', undefined],
    ['Nats-Expected-Last-Subject-Sequence', '7', 10071],
    ['Nats-Expected-Last-Sequence', '9', 10071],
    ['Nats-Schedule', '@daily', 10188],
    ['Nats-Scheduler', 'x', 10212],
    ['Nats-Stream-Source', 'O 1', 10227],
    ['Nats-Expected-Last-Msg-Id', 'y', 10070],
    ['Nats-Rollup', 'sub', 10111],
    ['Nats-TTL', 'z', 10165],
    ['Other', 'o', 10077],
  ];
  for (const [index, [name, , errCode]] of reasons.entries()) {
    const headers = Object.fromEntries(reasons.slice(index).map(([each, value]) => [each, value]));
    const reply = (await publish('a', headers)) as { error?: { err_code: number } };
    assert.equal(reply.error?.err_code, errCode, name);
    const large = await publish('a', headers, 'p'.repeat(500));
    assert.deepEqual(large, refusal(400, 10054, 'message size exceeds maximum allowed'));
  }
});

test('headers above 64 KiB are refused, and so are headers of features that the stream has not enabled', async () => {
  const { publish } = await openFixture();
  const huge = await publish('a', { X: 'x'.repeat(65_536) });
  assert.deepEqual(huge, refusal(400, 10097, 'header size exceeds maximum allowed of 64k'));
  assert.deepEqual(await publish('a', { 'Nats-TTL': '1s' }), refusal(400, 10166, 'per-message TTL is disabled'));
  assert.deepEqual(await publish('a', { 'Nats-Incr': '1' }), refusal(400, 10168, 'message counters is disabled'));
  assert.deepEqual(await publish('a', { 'Nats-Batch-Id': 'b' }), refusal(400, 10174, 'atomic publish is disabled'));
  assert.deepEqual(
    await publish('a', { 'Nats-Schedule': '@daily' }),
    refusal(400, 10188, 'message schedules is disabled'),
  );
  const source = await publish('a', { 'Nats-Stream-Source': 'O 1' });
  assert.deepEqual(source, refusal(400, 10227, 'message stream source header is not allowed'));
});

test('a sealed stream refuses messages', async () => {
  const { publish } = await openFixture({ sealed: true });
  assert.deepEqual(await publish('a'), refusal(400, 10109, 'invalid operation on sealed stream'));
});

test('a rollup removes all other messages of its subject or stream, and its value may be in upper or lower case', async () => {
  const { publish, stream } = await openFixture({ allowRollupHdrs: true });
  for (const subject of ['a', 'b', 'a']) await publish(subject);
  assert.deepEqual(await publish('a', { 'Nats-Rollup': 'SUB' }), stored(4));
  assert.deepEqual(readAll(stream), ['2 b ', '4 a ']);
  assert.deepEqual(await publish('c', { 'Nats-Rollup': 'all' }), stored(5));
  assert.deepEqual(readAll(stream), ['5 c ']);
  assert.deepEqual(await publish('c', { 'Nats-Rollup': 'foo' }), refusal(500, 10111, 'rollup value invalid: "foo"'));
});

test('discard "new" refuses messages at a limit, but replaces on a full subject unless that is disabled too', async () => {
  const full = refusal(503, 10077, 'maximum messages per subject exceeded');
  const perSubject = await openFixture({ discard: 'new', maxMsgsPerSubject: 1 });
  await perSubject.publish('a');
  assert.deepEqual(await perSubject.publish('a'), stored(2));
  const refusing = await openFixture({
    discard: 'new',
    maxMsgsPerSubject: 1,
    discardNewPerSubject: true,
    allowRollupHdrs: true,
  });
  await refusing.publish('a');
  assert.deepEqual(await refusing.publish('a'), full);
  assert.deepEqual(await refusing.publish('a', { 'Nats-Rollup': 'sub' }), stored(2));
  const bytes = await openFixture({ discard: 'new', maxBytes: 100 });
  assert.deepEqual(await bytes.publish('a', {}, 'p'.repeat(69)), stored(1));
  assert.deepEqual(await bytes.publish('a'), refusal(503, 10077, 'maximum bytes exceeded'));
});

test('a full stream accepts a message that replaces one of at least the same size', async () => {
  const limits = { discard: 'new', maxMsgsPerSubject: 1, allowRollupHdrs: true } as const;
  const count = await openFixture({ ...limits, maxMsgs: 2 });
  for (const subject of ['a', 'b']) await count.publish(subject);
  assert.deepEqual(await count.publish('c'), refusal(503, 10077, 'maximum messages exceeded'));
  assert.deepEqual(await count.publish('a'), stored(3));
  assert.deepEqual(await count.publish('c', { 'Nats-Rollup': 'all' }), stored(4));
  const bytes = await openFixture({ ...limits, maxBytes: 75 });
  for (const subject of ['a', 'b']) await bytes.publish(subject, {}, 'pppp');
  assert.deepEqual(await bytes.publish('a', {}, 'pppp'), stored(3));
  assert.deepEqual(await bytes.publish('a', {}, 'ppppp'), refusal(503, 10077, 'maximum bytes exceeded'));
});

test('a message counts as many bytes as in the reference server, which depends on the kind of storage', async () => {
  const bytes = async ({ publish, stream }: Fixture): Promise<number[]> => {
    await publish('abc', {}, '12345');
    const plain = stream.state().bytes;
    await publish('abc', { H: 'v' }, '12345');
    return [plain, stream.state().bytes - plain];
  };
  const headers = 'NATS/1.0\r\nH: v\r\n\r\n'.length;
  assert.deepEqual(await bytes(await openFixture({ storage: 'file' })), [30 + 3 + 5, 34 + 3 + headers + 5]);
  assert.deepEqual(await bytes(await openFixture({ storage: 'memory' })), [16 + 3 + 5, 16 + 3 + headers + 5]);
});

test('discard "old" first applies the limit per subject, then removes the oldest messages', async () => {
  const { publish, stream } = await openFixture({ maxMsgs: 3, maxMsgsPerSubject: 2 });
  for (const subject of ['a', 'b', 'a', 'a', 'c']) await publish(subject);
  assert.deepEqual(readAll(stream), ['3 a ', '4 a ', '5 c ']);
});

test('on an interest stream, a message that no consumer needs gets a sequence but is not stored', async () => {
  const { publish, stream, consumerMachine } = await openFixture({ retention: 'interest' });
  consumerMachine.interest = (subject) => subject === 'wanted';
  assert.deepEqual(await publish('unwanted', { 'Nats-Msg-Id': 'x' }), stored(1));
  assert.deepEqual(await publish('wanted'), stored(2));
  assert.deepEqual(await publish('unwanted', { 'Nats-Msg-Id': 'x' }), { stream: 'S', seq: 1, duplicate: true });
  assert.deepEqual(readAll(stream), ['2 wanted ']);
});
