/** Tests how publishes are combined into log entries, and what outcome each submission gets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId, TimestampUs } from '../../src/base/brand.ts';
import { UnavailableError } from '../../src/base/errors.ts';
import type { Term } from '../../src/raft/index.ts';
import { allocateBatch } from '../../src/stream/entries/entry-format.ts';
import { openFixture, readAll, START_US } from './stream-fixture.ts';

test('a publish on an idle stream is proposed at once; those that arrive meanwhile share the next entry', () => {
  const { submit, group } = openFixture();
  group.maxInFlight = 1;
  submit([{ subject: 'a' }]);
  assert.equal(group.pending.length, 1);
  for (let i = 0; i < 5; i++) submit([{ subject: 'a' }, { subject: 'b' }]);
  assert.equal(group.pending.length, 1);
  group.commit(group.pending.splice(0));
  assert.equal(group.pending.length, 1);
  group.run();
  assert.equal(group.entries.size, 2);
});

test('operations that waited for the disk share the next write with waiting progress and messages', async () => {
  const { submit, group, host, consumerMachine } = openFixture();
  group.maxInFlight = 1;
  submit([{ subject: 'a' }]);
  submit([{ subject: 'b' }]);
  const results = ['x', 'y', 'z'].map((name) => host.proposeOperation(Buffer.from(name)));
  consumerMachine.onProposal = () => host.proposeProgress(Buffer.from('acks'));
  group.commit(group.pending.splice(0));
  assert.equal(group.pending.length, 5);
  group.commit(group.pending.splice(0));
  assert.deepEqual(await Promise.all(results), ['x', 'y', 'z']);
  assert.deepEqual(consumerMachine.events, ['stored 1-1', 'progress acks', 'stored 2-2']);
});

test('a write holds a limited number and size of operations', () => {
  const { submit, group, host } = openFixture();
  const writesFor = (count: number, bytes: number): number[] => {
    const writes: number[] = [];
    submit([{ subject: 'a' }]);
    for (let i = 0; i < count; i++) void host.proposeOperation(Buffer.alloc(bytes));
    while (group.pending.length > 0) {
      writes.push(group.pending.length);
      group.commit(group.pending.splice(0));
    }
    return writes;
  };
  group.maxInFlight = 1;
  assert.deepEqual(writesFor(150, 1), [1, 64, 64, 22]);
  assert.deepEqual(writesFor(3, 300_000), [1, 2, 1]);
});

test('a large backlog is proposed beside the entry in flight, but only once until the disk pauses', () => {
  const { submit, group } = openFixture();
  Object.assign(group, { maxInFlight: 1, overlapBytes: 1000 });
  const pendingAfter = (bytes: number): number => {
    submit([{ subject: 'a', payload: 'p'.repeat(bytes) }]);
    return group.pending.length;
  };
  assert.deepEqual([600, 600, 600, 2000].map(pendingAfter), [1, 1, 2, 2]);
  group.commit(group.pending.splice(0, 1));
  assert.equal(pendingAfter(2000), 1);
  group.commit(group.pending.splice(0, 1));
  assert.equal(pendingAfter(2000), 2);
});

test('submissions that share a log entry each get the outcome of their own messages', () => {
  const { submit, group } = openFixture();
  group.maxInFlight = 1;
  submit([{ subject: 'a' }]);
  const wrong = { subject: 'a', headers: { 'Nats-Expected-Stream': 'T' } };
  const results = [
    submit([{ subject: 'a' }, wrong]),
    submit([{ subject: 'a' }]),
    submit([wrong, wrong]),
    submit([wrong, { subject: 'a' }, { subject: 'a' }]),
  ];
  group.run();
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

test('a log entry has a maximum size, and a submission above it gets an entry of its own', () => {
  const { submit, group } = openFixture();
  group.maxInFlight = 1;
  submit([{ subject: 'a' }]);
  const payload = 'p'.repeat(300_000);
  for (let i = 0; i < 3; i++) submit([{ subject: 'a', payload }]);
  submit([{ subject: 'a', payload: payload.repeat(3) }]);
  group.run();
  assert.equal(group.entries.size, 5);
});

test("the stream no longer uses a submission's buffer once its outcome is reported", () => {
  const { stream, machine, group } = openFixture();
  group.maxInFlight = 0;
  const messages = Buffer.from([0, 0, 0, 14, 0, 0, 0, 0, 0, 1, 0, 0, 0x61, 0x62]);
  stream.submit({ messages, count: 1, settle: () => messages.fill(0xff) });
  group.maxInFlight = 1;
  machine.canProposeAgain();
  group.run();
  assert.deepEqual(readAll(stream), ['1 a b']);
});

test('when a leader is deposed, proposed publishes have an unknown outcome, and waiting ones are refused', () => {
  const { submit, group } = openFixture();
  group.maxInFlight = 1;
  const proposed = submit([{ subject: 'a' }]);
  const queued = submit([{ subject: 'b' }]);
  group.changeStatus({ role: 'follower', term: 2 as Term, leader: 'n2' as NodeId });
  assert.deepEqual(proposed.outcome, { kind: 'unknown' });
  assert.deepEqual(queued.outcome, { kind: 'refused', reason: 'notLeader' });
  assert.deepEqual(submit([{ subject: 'c' }]).outcome, { kind: 'refused', reason: 'notLeader' });
});

test('when a leader is deposed, its operations fail with an error that says whether they were proposed', async () => {
  const { stream, group } = openFixture();
  group.maxInFlight = 1;
  const proposed = stream.execute({ op: 'deleteMessage', seq: 1, erase: false });
  const queued = stream.execute({ op: 'deleteMessage', seq: 1, erase: false });
  group.changeStatus({ role: 'follower', term: 2 as Term });
  await assert.rejects(proposed, (error) => error instanceof UnavailableError && !error.safeToRetry);
  await assert.rejects(queued, (error) => error instanceof UnavailableError && error.safeToRetry);
});

test("if another leader's entry replaces a proposed one, the outcome of the publish is unknown", () => {
  const { submit, group } = openFixture();
  const lost = submit([{ subject: 'a' }, { subject: 'a' }]);
  const record = allocateBatch(START_US as TimestampUs, 0, 0);
  group.commit([group.replacePending(record)]);
  assert.deepEqual(lost.outcome, { kind: 'unknown' });
});

test('a publish of an earlier term has an unknown outcome, even if the same node leads again', () => {
  const { submit, group } = openFixture();
  const lost = submit([{ subject: 'a' }]);
  group.changeStatus({ term: 3 as Term });
  assert.deepEqual(lost.outcome, { kind: 'unknown' });
});

test('publishes beyond the limit of the queue are refused, and so are malformed messages', () => {
  const { submit, stream, group } = openFixture();
  group.maxInFlight = 0;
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

test('closing a stream gives every waiting publish an outcome', () => {
  const { submit, machine, group } = openFixture();
  group.maxInFlight = 1;
  const results = [submit([{ subject: 'a' }]), submit([{ subject: 'a' }])];
  machine.close();
  assert.deepEqual(
    results.map(({ outcome }) => outcome?.kind),
    ['unknown', 'refused'],
  );
});
