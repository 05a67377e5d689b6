/** Tests how publishes are combined into log entries, and what outcome each submission gets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import { UnavailableError } from '../../src/base/errors.ts';
import type { Term } from '../../src/raft/index.ts';
import { RECORD_HEADER_BYTES } from '../../src/storage/format/index.ts';
import { allocateBatch } from '../../src/stream/entries/entry-format.ts';
import { quiet } from '../raft/scripted-group.ts';
import { openFixture, readAll, START_US, THREE, nthEntry, type Fixture } from './stream-fixture.ts';

/** The group welcomes no further proposal until the next commit. */
function keepDiskBusy(host: Fixture['host']): void {
  assert.ok(host.proposeProgress(Buffer.alloc(0)));
}

test('a publish on an idle stream is proposed at once; those that arrive meanwhile share the next entry', async () => {
  const { submit, group } = await openFixture();
  submit([{ subject: 'a' }]);
  assert.equal(group.pending.length, 1);
  for (let i = 0; i < 5; i++) submit([{ subject: 'a' }, { subject: 'b' }]);
  assert.equal(group.pending.length, 1);
  await group.step();
  assert.equal(group.pending.length, 1);
  await group.run();
  assert.equal(group.entries.size, 2);
});

test('operations that waited for the disk share the next write with waiting progress and messages', async () => {
  const { submit, group, host, consumerMachine } = await openFixture();
  submit([{ subject: 'a' }]);
  submit([{ subject: 'b' }]);
  const results = ['x', 'y', 'z'].map((name) => host.proposeOperation(Buffer.from(name)));
  consumerMachine.onProposal = () => host.proposeProgress(Buffer.from('acks'));
  await group.step();
  assert.equal(group.pending.length, 5);
  await group.step();
  assert.deepEqual(await Promise.all(results), ['x', 'y', 'z']);
  assert.deepEqual(consumerMachine.events, ['stored 1-1', 'progress acks', 'stored 2-2']);
});

test('a write holds a limited number and size of operations', async () => {
  const { submit, group, host } = await openFixture();
  const writesFor = async (count: number, bytes: number): Promise<number[]> => {
    const writes: number[] = [];
    submit([{ subject: 'a' }]);
    for (let i = 0; i < count; i++) void host.proposeOperation(Buffer.alloc(bytes));
    while (group.pending.length > 0) {
      writes.push(group.pending.length);
      await group.step();
    }
    return writes;
  };
  assert.deepEqual(await writesFor(150, 1), [1, 64, 64, 22]);
  assert.deepEqual(await writesFor(3, 300_000), [1, 2, 1]);
});

test('a large backlog is proposed beside the entry in flight, but only once until the disk pauses', async () => {
  const { submit, group } = await openFixture({}, { overlapBytes: 1000 });
  const pendingAfter = async (bytes: number): Promise<number> => {
    submit([{ subject: 'a', payload: 'p'.repeat(bytes) }]);
    await quiet();
    return group.pending.length;
  };
  const counts: number[] = [];
  for (const bytes of [600, 600, 600, 2000]) counts.push(await pendingAfter(bytes));
  assert.deepEqual(counts, [1, 1, 2, 2]);
  await group.step();
  assert.equal(await pendingAfter(2000), 1);
  await group.step();
  assert.equal(await pendingAfter(2000), 2);
});

test('submissions that share a log entry each get the outcome of their own messages', async () => {
  const { submit, group } = await openFixture();
  submit([{ subject: 'a' }]);
  const wrong = { subject: 'a', headers: { 'Nats-Expected-Stream': 'T' } };
  const results = [
    submit([{ subject: 'a' }, wrong]),
    submit([{ subject: 'a' }]),
    submit([wrong, wrong]),
    submit([wrong, { subject: 'a' }, { subject: 'a' }]),
  ];
  await group.run();
  const outcomes = results.map(({ outcome }) => {
    assert.equal(outcome?.kind, 'applied');
    return [outcome.firstSeq, outcome.exceptions.map(({ ordinal }) => ordinal)];
  });
  assert.deepEqual(outcomes, [
    [2, [1]],
    [3, []],
    [4, [0, 1]],
    [4, [0]],
  ]);
});

test('a log entry has a maximum size, and a submission above it gets an entry of its own', async () => {
  const { submit, group } = await openFixture();
  submit([{ subject: 'a' }]);
  const payload = 'p'.repeat(300_000);
  for (let i = 0; i < 3; i++) submit([{ subject: 'a', payload }]);
  submit([{ subject: 'a', payload: payload.repeat(3) }]);
  await group.run();
  assert.equal(group.entries.size, 5);
});

test("the stream no longer uses a submission's buffer once its outcome is reported", async () => {
  const { stream, host, group } = await openFixture();
  keepDiskBusy(host);
  const messages = Buffer.from([0, 0, 0, 14, 0, 0, 0, 0, 0, 1, 0, 0, 0x61, 0x62]);
  stream.submit({ messages, count: 1, settle: () => messages.fill(0xff) });
  await group.run();
  assert.deepEqual(readAll(stream), ['1 a b']);
});

test('when a leader is deposed, proposed publishes have an unknown outcome, and waiting ones are refused', async () => {
  const { submit, group } = await openFixture({}, THREE);
  const proposed = submit([{ subject: 'a' }]);
  const queued = submit([{ subject: 'b' }]);
  await group.depose();
  assert.deepEqual(proposed.outcome, { kind: 'unknown' });
  assert.deepEqual(queued.outcome, { kind: 'refused', reason: 'notLeader' });
  assert.deepEqual(submit([{ subject: 'c' }]).outcome, { kind: 'refused', reason: 'notLeader' });
});

test('when a leader is deposed, its operations fail with an error that says whether they were proposed', async () => {
  const { stream, group } = await openFixture({}, THREE);
  const proposed = stream.execute({ op: 'deleteMessage', seq: 1, erase: false });
  const queued = stream.execute({ op: 'deleteMessage', seq: 1, erase: false });
  const failures = Promise.all([
    assert.rejects(proposed, (error) => error instanceof UnavailableError && !error.safeToRetry),
    assert.rejects(queued, (error) => error instanceof UnavailableError && error.safeToRetry),
  ]);
  await group.depose();
  await failures;
});

test("if another leader's entry replaces a proposed one, the outcome of the publish is unknown", async () => {
  const { submit, group, machine } = await openFixture();
  const lost = submit([{ subject: 'a' }, { subject: 'a' }]);
  const record = allocateBatch(START_US as TimestampUs, 0, 0);
  // A group reports the new leader first. The stream must not depend on that.
  const term = (group.status.term + 1) as Term;
  machine.apply([{ kind: 'normal', index: nthEntry(1), term, record, body: record.subarray(RECORD_HEADER_BYTES) }]);
  assert.deepEqual(lost.outcome, { kind: 'unknown' });
});

test('a publish of an earlier term has an unknown outcome, even if the same node leads again', async () => {
  const { submit, group, machine } = await openFixture();
  const lost = submit([{ subject: 'a' }]);
  // The stream hears of no status between the two terms.
  machine.statusChanged({ ...group.status, term: (group.status.term + 2) as Term });
  assert.deepEqual(lost.outcome, { kind: 'unknown' });
});

test('publishes beyond the limit of the queue are refused, and so are malformed messages', async () => {
  const { submit, stream, host } = await openFixture();
  keepDiskBusy(host);
  const payload = 'p'.repeat(16 * 1024 * 1024);
  const outcomes = [1, 2, 3, 4].map(() => submit([{ subject: 'a', payload }]));
  assert.deepEqual(
    outcomes.map(({ outcome }) => outcome),
    [undefined, undefined, undefined, { kind: 'refused', reason: 'overloaded' }],
  );
  let outcome: unknown;
  const settle = (settled: unknown): void => {
    outcome = settled;
  };
  stream.submit({ messages: Buffer.from('not a message at all'), count: 1, settle });
  assert.deepEqual(outcome, { kind: 'refused', reason: 'overloaded' });
});

test('closing a stream gives every waiting publish an outcome', async () => {
  const { submit, machine } = await openFixture();
  const results = [submit([{ subject: 'a' }]), submit([{ subject: 'a' }])];
  machine.close();
  assert.deepEqual(
    results.map(({ outcome }) => outcome?.kind),
    ['unknown', 'refused'],
  );
});
