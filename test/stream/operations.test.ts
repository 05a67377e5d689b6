/** Tests purges, deletions, configuration changes and expiry, and which events the consumer machine receives. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INSUFFICIENT_RESOURCES } from '../../src/base/api/api-errors.ts';
import { setImmediate as immediate } from 'node:timers/promises';
import { UnavailableError } from '../../src/base/errors.ts';
import type { Seq, TimestampUs } from '../../src/base/brand.ts';
import { APPLY_LEVEL, LEVEL_OF } from '../../src/stream/apply-level.ts';
import type { OperationResult, PurgeProgress, StreamOperation } from '../../src/stream/index.ts';
import {
  baseConfig,
  checkpoint,
  openFixture,
  readAll,
  sortedPages,
  START_US,
  type Fixture,
  THREE,
  nthEntry,
} from './stream-fixture.ts';
import { pass } from './timed.ts';

async function run({ stream, group }: Fixture, operation: StreamOperation): Promise<OperationResult> {
  const result = stream.execute(operation);
  await group.run();
  // A purge with `keep` first searches the messages to keep, and proposes its first entry later.
  await immediate();
  await group.run();
  return result;
}

async function nextTurn({ runtime }: Fixture): Promise<void> {
  await immediate();
  runtime.advance(0);
  await immediate();
}

function purge(fixture: Fixture, options: { filter?: string; seq?: number; keep?: number }): Promise<OperationResult> {
  return run(fixture, { op: 'purge', filter: options.filter, seq: options.seq, keep: options.keep });
}

/** A stream with messages 1 to 6 on the subjects a, b, a, b, a, b. */
async function six(...settings: Parameters<typeof openFixture>): Promise<Fixture> {
  const fixture = await openFixture(...settings);
  for (let i = 0; i < 6; i++) await fixture.publish(i % 2 === 0 ? 'a' : 'b');
  return fixture;
}

const seqs = ({ stream }: Fixture): number[] => readAll(stream).map((message) => Number(message.split(' ')[0]));

const PURGES = [
  { name: 'nothing given', options: {}, left: [], purged: 6 },
  { name: 'seq', options: { seq: 3 }, left: [3, 4, 5, 6], purged: 2 },
  { name: 'seq 1', options: { seq: 1 }, left: [1, 2, 3, 4, 5, 6], purged: 0 },
  { name: 'keep', options: { keep: 2 }, left: [5, 6], purged: 4 },
  { name: 'keep more than there are', options: { keep: 9 }, left: [1, 2, 3, 4, 5, 6], purged: 0 },
  { name: 'filter', options: { filter: 'a' }, left: [2, 4, 6], purged: 3 },
  { name: 'filter >', options: { filter: '>' }, left: [], purged: 6 },
  { name: 'filter and seq', options: { filter: 'a', seq: 5 }, left: [2, 4, 5, 6], purged: 2 },
  { name: 'filter and seq 1', options: { filter: 'a', seq: 1 }, left: [1, 2, 3, 4, 5, 6], purged: 0 },
  { name: 'filter > and seq 1', options: { filter: '>', seq: 1 }, left: [1, 2, 3, 4, 5, 6], purged: 0 },
  { name: 'filter > and keep', options: { filter: '>', keep: 2 }, left: [5, 6], purged: 4 },
  { name: 'a filter with > before its end', options: { filter: '>.a' }, left: [1, 2, 3, 4, 5, 6], purged: 0 },
  { name: 'such a filter and keep', options: { filter: '>.a', keep: 1 }, left: [1, 2, 3, 4, 5, 6], purged: 0 },
  { name: 'filter and keep', options: { filter: '*', keep: 2 }, left: [5, 6], purged: 4 },
];
for (const { name, options, left, purged } of PURGES) {
  test(`purge by ${name} leaves ${left.length} of six messages`, async () => {
    const fixture = await six();
    assert.deepEqual(await purge(fixture, options), { kind: 'done', purged });
    assert.deepEqual(seqs(fixture), left);
    assert.equal(fixture.stream.state().lastSeq, 6);
    assert.equal(fixture.stream.state().firstSeq, left[0] ?? 7);
  });
}

test('a large purge takes several log entries, and keeps messages published in between', async () => {
  const fixture = await six({}, { purgeStep: 2 });
  const { stream, group } = fixture;
  let purged: OperationResult | undefined;
  void stream.execute({ op: 'purge', filter: 'a', seq: undefined, keep: undefined }).then((result) => {
    purged = result;
  });
  let entries = 0;
  while (purged === undefined) {
    entries += group.pending.length;
    await group.run();
    await fixture.publish('a');
    await immediate();
    assert.equal(group.pending.length, 0, 'the next step waits for another turn of the event loop');
    await nextTurn(fixture);
  }
  assert.deepEqual(purged, { kind: 'done', purged: 3 });
  assert.equal(entries, 3);
  assert.deepEqual(seqs(fixture), [2, 4, 6, 7, 8, 9]);
});

/** Stores `kept`, then four messages on `old.*` with the ids 2 to 5, and applies one step of a purge of the first four. */
async function duringPurge(filter: string | undefined, level: number): Promise<Fixture> {
  const fixture = await openFixture({ maxMsgsPerSubject: 1 }, { purgeStep: 1, stampedRules: level });
  for (const [at, subject] of ['kept', 'old.2', 'old.3', 'old.4', 'old.5'].entries())
    await fixture.publish(subject, { 'Nats-Msg-Id': `${at + 1}` });
  fixture.stream.execute({ op: 'purge', filter, seq: 5, keep: undefined }).catch(() => undefined);
  await fixture.group.run();
  assert.ok(seqs(fixture).includes(3));
  return fixture;
}

for (const filter of ['old.*', undefined]) {
  test(`once a purge of ${filter ?? 'all subjects'} has begun, the ids of its messages are free`, async () => {
    const fixture = await duringPurge(filter, APPLY_LEVEL);
    const repeat = (id: number): Promise<unknown> => fixture.publish(`new.${id}`, { 'Nats-Msg-Id': `${id}` });
    assert.deepEqual(await repeat(3), { stream: 'S', seq: 6 });
    // A limit removes this message before the purge reaches it.
    await fixture.publish('old.4');
    assert.deepEqual(await repeat(4), { stream: 'S', seq: 8 });
    assert.deepEqual(await repeat(5), { stream: 'S', seq: 5, duplicate: true });
    for (let turn = 0; turn < 5; turn++) {
      await nextTurn(fixture);
      await fixture.group.run();
    }
    assert.ok(!seqs(fixture).includes(3));
    assert.deepEqual(await repeat(3), { stream: 'S', seq: 6, duplicate: true });
  });
}

const expecting = (seq: number, subject?: string): Record<string, string> => ({
  'Nats-Expected-Last-Subject-Sequence': `${seq}`,
  ...(subject !== undefined && { 'Nats-Expected-Last-Subject-Sequence-Subject': subject }),
});

test('once a purge has begun, no expected sequence refers to its messages', async () => {
  const fixture = await duringPurge('old.*', APPLY_LEVEL);
  await run(fixture, { op: 'deleteMessage', seq: 5, erase: false });
  assert.ok(seqs(fixture).includes(4));
  assert.match(JSON.stringify(await fixture.publish('old.4', expecting(4))), /wrong last sequence: 0/);
  assert.deepEqual(await fixture.publish('new', expecting(1, '>')), { stream: 'S', seq: 6 });
  assert.deepEqual(await fixture.publish('old.4', expecting(0)), { stream: 'S', seq: 7 });
  assert.deepEqual(await fixture.publish('new', expecting(7, 'old.*')), { stream: 'S', seq: 8 });
});

test('under the rules of the previous release, a message counts until the purge has reached it', async () => {
  const { publish } = await duringPurge('old.*', LEVEL_OF.purgeCountsAtOnce - 1);
  assert.deepEqual(await publish('new', { 'Nats-Msg-Id': '4' }), { stream: 'S', seq: 4, duplicate: true });
  assert.deepEqual(await publish('old.4', expecting(4)), { stream: 'S', seq: 6 });
});

test('a purge of one subject takes no steps before its first message, and one after its last', async () => {
  const fixture = await openFixture({}, { purgeStep: 2 });
  const { stream, group } = fixture;
  for (const subject of 'bbbbbbabbabbbbbb') await fixture.publish(subject);
  let purged: OperationResult | undefined;
  void stream.execute({ op: 'purge', filter: 'a', seq: undefined, keep: undefined }).then((result) => {
    purged = result;
  });
  let entries = 0;
  while (purged === undefined) {
    entries += group.pending.length;
    await group.run();
    await nextTurn(fixture);
  }
  assert.deepEqual([purged, entries, seqs(fixture).length], [{ kind: 'done', purged: 2 }, 3, 14]);
});

test('a purge up to a sequence after the last message moves the stream to that sequence', async () => {
  const fixture = await six();
  await purge(fixture, { seq: 100 });
  assert.deepEqual([fixture.stream.state().firstSeq, fixture.stream.state().lastSeq], [100, 99]);
  assert.deepEqual(await fixture.publish('a'), { stream: 'S', seq: 100 });
});

test('a purge is refused if it has both seq and keep, if the stream is sealed, or if deny_purge is set', async () => {
  const code = async (fixture: Fixture, options = {}): Promise<unknown> => {
    const result = await purge(fixture, options);
    return result.kind === 'error' && [result.error.code, result.error.errCode, result.error.description];
  };
  assert.deepEqual(await code(await six(), { seq: 2, keep: 2 }), [400, 10003, 'bad request']);
  assert.deepEqual(await code(await openFixture({ sealed: true })), [400, 10109, 'invalid operation on sealed stream']);
  assert.deepEqual(await code(await six({ denyPurge: true })), [500, 10110, 'stream purge not permitted']);
});

test("deleting a message gives the reference server's errors, and does not change the last sequence", async () => {
  const remove = async (fixture: Fixture, seq: number): Promise<unknown> => {
    const result = await run(fixture, { op: 'deleteMessage', seq, erase: false });
    return result.kind === 'error' ? [result.error.errCode, result.error.description] : result.purged;
  };
  const fixture = await six();
  assert.equal(await remove(fixture, 3), 1);
  assert.equal(await remove(fixture, 6), 1);
  assert.equal(fixture.stream.state().lastSeq, 6);
  assert.equal(fixture.stream.state().numDeleted, 2);
  assert.deepEqual(await remove(fixture, 3), [10043, 'sequence 3 not found']);
  assert.deepEqual(await remove(fixture, 7), [10057, 'stream store EOF']);
  assert.deepEqual(await remove(fixture, 0), [10057, 'no message found']);
  assert.deepEqual(await remove(await six({ storage: 'memory' }), 7), [10043, 'sequence 7 not found']);
  assert.deepEqual(await remove(await six({ denyDelete: true }), 3), [10057, 'message delete not permitted']);
});

test('a secure delete removes the payload from the record, and the messages next to it stay readable', async () => {
  const fixture = await openFixture();
  fixture.submit([
    { subject: 'a', payload: 'keep-me' },
    { subject: 'a', payload: 'secret' },
    { subject: 'a', payload: 'too' },
  ]);
  await fixture.group.run();
  await run(fixture, { op: 'deleteMessage', seq: 2, erase: true });
  assert.deepEqual(fixture.machine.records!.erasures, [{ at: nthEntry(2), first: nthEntry(1), last: nthEntry(1) }]);
  await fixture.group.compact();
  const [entry] = fixture.group.entries.values();
  assert.equal(entry!.record.includes('secret'), false);
  assert.deepEqual(readAll(fixture.stream), ['1 a keep-me', '3 a too']);
});

test("a secure delete rewrites the record only after a checkpoint, when the record can't be applied again", async () => {
  const fixture = await openFixture();
  fixture.submit([
    { subject: 'a', payload: 'keep-me' },
    { subject: 'a', payload: 'secret' },
  ]);
  await fixture.group.run();
  await checkpoint(fixture.machine, new Map());
  await run(fixture, { op: 'deleteMessage', seq: 2, erase: true });
  await checkpoint(fixture.machine, new Map(), { durable: false });
  const [stored] = fixture.group.entries.values();
  assert.ok(fixture.machine.records!.needed(stored!.index).trim(stored!).includes('secret'));
  await fixture.group.compact();
  const [entry] = fixture.group.entries.values();
  assert.equal(entry!.record.includes('secret'), false);
  assert.deepEqual(readAll(fixture.stream), ['1 a keep-me']);
});

test('a record with mostly removed messages is rewritten without them, and without rejected ones', async () => {
  const fixture = await openFixture({ maxMsgsPerSubject: 1 });
  const payload = 'p'.repeat(1_000);
  const wrong = { 'Nats-Expected-Stream': 'T' };
  const batch = Array.from({ length: 20 }, (_, i) => ({
    subject: `s.${i}`,
    payload,
    ...(i === 3 && { headers: wrong }),
  }));
  fixture.submit(batch);
  await fixture.group.run();
  for (let i = 0; i < 18; i++) await fixture.publish(`s.${i}`, {}, 'new');
  await fixture.group.compact();
  const [entry] = fixture.group.entries.values();
  assert.ok(entry!.record.length < 10_000);
  assert.deepEqual(readAll(fixture.stream).slice(0, 2), [`18 s.18 ${payload}`, `19 s.19 ${payload}`]);
});

test('a lowered limit removes messages in the order of their sequences', async () => {
  const fixture = await six();
  fixture.consumerMachine.events.length = 0;
  await run(fixture, { op: 'configure', config: { ...baseConfig, maxMsgsPerSubject: 1 }, revision: 2 });
  assert.deepEqual(
    fixture.consumerMachine.events.filter((event) => event.startsWith('removed')),
    ['removed 1 a', 'removed 2 b', 'removed 3 a', 'removed 4 b'],
  );
});

test('a lowered limit applies at once', async () => {
  const fixture = await six();
  await run(fixture, { op: 'configure', config: { ...baseConfig, maxMsgsPerSubject: 2 }, revision: 2 });
  assert.deepEqual(seqs(fixture), [3, 4, 5, 6]);
  await run(fixture, { op: 'configure', config: { ...baseConfig, maxMsgs: 1 }, revision: 3 });
  assert.deepEqual(seqs(fixture), [6]);
  assert.equal(fixture.stream.configRevision, 3);
  assert.equal(fixture.stream.config.maxMsgs, 1);
});

test('a configuration with an old revision is ignored', async () => {
  const fixture = await six();
  await run(fixture, { op: 'configure', config: { ...baseConfig, maxMsgs: 1 }, revision: 1 });
  assert.equal(seqs(fixture).length, 6);
});

test('after a change to retention "interest", messages that no consumer needs are removed', async () => {
  const fixture = await six();
  fixture.consumerMachine.interest = (subject) => subject === 'b';
  await run(fixture, { op: 'configure', config: { ...baseConfig, retention: 'interest' }, revision: 2 });
  assert.deepEqual(seqs(fixture), [2, 4, 6]);
});

test('a message expires exactly at max_age, by a log entry that the leader proposes', async () => {
  const fixture = await openFixture({ maxAgeMs: 1_000 });
  await fixture.publish('a');
  fixture.runtime.advance(600);
  await fixture.publish('b');
  await fixture.group.run();
  fixture.runtime.advance(399);
  assert.equal(fixture.group.pending.length, 0);
  fixture.runtime.advance(1);
  assert.equal(fixture.group.pending.length, 1);
  await fixture.group.run();
  assert.deepEqual(seqs(fixture), [2]);
});

test('a follower proposes no expiry, but does so when it becomes leader', async () => {
  const fixture = await openFixture({ maxAgeMs: 1_000 }, THREE);
  await fixture.publish('a');
  await fixture.group.depose();
  fixture.runtime.advance(5_000);
  assert.equal(fixture.group.pending.length, 0);
  await fixture.group.reelect();
  fixture.runtime.advance(250);
  await fixture.group.run();
  assert.deepEqual(seqs(fixture), []);
});

test('the consumer machine is told of stored messages, of single removals with their subject, and of purges as a whole', async () => {
  const fixture = await openFixture({ maxMsgsPerSubject: 2 });
  fixture.submit([{ subject: 'a' }, { subject: 'b' }, { subject: 'a' }, { subject: 'a' }]);
  await fixture.group.run();
  assert.deepEqual(fixture.consumerMachine.events.splice(0), ['stored 2-4']);
  await fixture.publish('a');
  assert.deepEqual(fixture.consumerMachine.events.splice(0), ['removed 3 a', 'stored 5-5']);
  await purge(fixture, { seq: 5 });
  assert.deepEqual(fixture.consumerMachine.events.splice(0), ['below 5']);
});

test('an operation of the consumer machine may remove messages, and returns its result', async () => {
  const fixture = await six();
  const { host } = fixture;
  fixture.consumerMachine.onOperation = (body) => {
    host.removeMessage(2 as Seq);
    return `did ${body.toString()}`;
  };
  const result = host.proposeOperation(Buffer.from('it'));
  await fixture.group.run();
  assert.equal(await result, 'did it');
  assert.deepEqual(seqs(fixture), [1, 3, 4, 5, 6]);
});

test('a node that does not lead refuses operations', async () => {
  const fixture = await six({}, THREE);
  await fixture.group.depose();
  await assert.rejects(
    fixture.stream.execute({ op: 'deleteMessage', seq: 1, erase: false }),
    (error) => error instanceof UnavailableError && error.safeToRetry,
  );
});

test('log entries without live messages are released once, and only after a durable checkpoint', async () => {
  const fixture = await six();
  const records = fixture.machine.records!;
  const needed = (): number[] => Array.from(records.needed(nthEntry(1)).entries, ({ index }) => index);
  await checkpoint(fixture.machine, new Map());
  await purge(fixture, { seq: 3 });
  assert.ok(records.releasedBytes > 0);
  await checkpoint(fixture.machine, new Map(), { durable: false });
  assert.deepEqual([records.takeReleased().ranges(), needed()], [[], [1, 2, 3, 4, 5, 6].map(nthEntry)]);
  await checkpoint(fixture.machine, new Map());
  assert.deepEqual(
    [records.takeReleased().ranges(), needed()],
    [[[nthEntry(1), Infinity]], [3, 4, 5, 6].map(nthEntry)],
  );
  assert.deepEqual([records.takeReleased().ranges(), records.releasedBytes], [[], 0]);
});

test('a time is mapped to the first message at or after it, and a new stream reports its first and last sequence', async () => {
  const fixture = await openFixture();
  assert.deepEqual([fixture.stream.state().firstSeq, fixture.stream.state().lastSeq], [0, 0]);
  await fixture.publish('a');
  fixture.runtime.advance(1_000);
  await fixture.publish('b');
  const at = (ms: number): number => fixture.stream.seqAtTime((START_US + ms * 1000) as TimestampUs);
  assert.deepEqual([at(-5), at(0), at(1), at(1_000), at(1_001)], [1, 1, 2, 2, 3]);
  const later = (await openFixture({ firstSeq: 50 })).stream.state();
  assert.deepEqual([later.firstSeq, later.lastSeq], [50, 49]);
});

test('on a full disk, publishes are refused, but deletes and purges still work', async () => {
  let room = true;
  const { stream, group, publish, submit } = await openFixture(
    {},
    {
      gate: {
        isShortOfMemory: () => false,
        shortage: () => (room ? undefined : { kind: 'refused', error: INSUFFICIENT_RESOURCES, availableBytes: 0 }),
        holds: () => undefined,
      },
    },
  );
  await publish('a');
  await publish('b');
  room = false;
  const refused = { error: { code: 503, err_code: 10023, description: 'insufficient resources' }, stream: 'S', seq: 0 };
  assert.deepEqual(await publish('a'), refused);
  const { outcome } = submit([{ subject: 'a' }, { subject: 'b' }]);
  assert.equal(outcome?.kind === 'applied' && outcome.exceptions.length, 2);

  const deleted = stream.execute({ op: 'deleteMessage', seq: 1, erase: false });
  const purged = stream.execute({ op: 'purge', filter: undefined, seq: undefined, keep: undefined });
  await group.run();
  assert.equal((await deleted).kind, 'done');
  assert.deepEqual(await purged, { kind: 'done', purged: 1 });

  room = true;
  assert.deepEqual(await publish('a'), { stream: 'S', seq: 3 });
});

test('a purge is completed by the next leader if its leader is deposed, also after a restore from a checkpoint', async () => {
  for (const isRestored of [false, true]) {
    const fixture = await six({}, { ...THREE, purgeStep: 2 });
    const { stream, group } = fixture;
    let progress: PurgeProgress | undefined;
    const onUnderWay = (_end: number, tally: PurgeProgress | undefined): void => void (progress = tally);
    const answer = stream.execute({ op: 'purge', filter: 'a', seq: undefined, keep: undefined, onUnderWay });
    const refused = assert.rejects(answer, UnavailableError);
    await group.run();
    await nextTurn(fixture);
    await group.depose();
    await refused;
    assert.deepEqual(seqs(fixture), [2, 3, 4, 5, 6]);
    if (isRestored) await restoreFromCheckpoint(fixture);
    await group.reelect();
    for (let turn = 0; turn < 5; turn++) {
      await group.run();
      await nextTurn(fixture);
    }
    assert.deepEqual(seqs(fixture), [2, 4, 6]);
    if (!isRestored) await progress!.ended;
    assert.equal(progress!.purged, isRestored ? 1 : 3);
  }
});

async function restoreFromCheckpoint(fixture: Fixture): Promise<void> {
  const { machine, group } = fixture;
  const pages = new Map<string, Buffer>();
  await checkpoint(machine, pages);
  const restored = machine.restore({ appliedIndex: group.status.lastApplied, pages: sortedPages(pages) });
  await pass(fixture, 50, 1);
  await restored;
}
