/**
 * Tests counter streams: each stored value is the sum of all earlier increments, including those that are still being
 * committed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { addCounts, parseCount, readCounter } from '../../src/stream/counters/counter-value.ts';
import { inPause } from './entry-pauses.ts';
import { openFixture, readOne, type Fixture, type Publish, THREE, type FixtureOptions } from './stream-fixture.ts';

const increment = (subject: string, by: number | string, headers: Readonly<Record<string, string>> = {}): Publish => ({
  subject,
  headers: { 'Nats-Incr': String(by), ...headers },
});

async function openCounters(options?: FixtureOptions): Promise<Fixture> {
  return openFixture({ allowMsgCounter: true, subjects: ['>'] }, options);
}

/** The replies to a submission's messages: new values, or error codes. */
function answers(result: ReturnType<Fixture['submit']>): (string | number | undefined)[] {
  assert.equal(result.outcome?.kind, 'applied');
  return result.outcome.exceptions.map(({ reply }) => {
    const parsed = JSON.parse(reply!) as { val?: string; duplicate?: boolean; error?: { err_code: number } };
    return parsed.duplicate === true ? 'duplicate' : (parsed.val ?? parsed.error?.err_code);
  });
}

test('adding two counter values of any size gives the exact sum', async () => {
  const count = fc.oneof(fc.maxSafeInteger().map(BigInt), fc.bigInt());
  await fc.assert(
    fc.property(count, count, (a, b) => {
      const sum = addCounts(parseCount(a.toString())!, parseCount(b.toString())!);
      assert.equal(sum.toString(), (a + b).toString());
    }),
  );
});

test('reading any payload as a counter value gives a number or nothing', async () => {
  const json = fc.oneof(fc.string(), fc.json());
  await fc.assert(
    fc.property(json, fc.option(json, { nil: undefined }), (payload, sources) => {
      const counter = readCounter(Buffer.from(payload), sources);
      assert.ok(counter === undefined || ['number', 'bigint'].includes(typeof counter.total));
    }),
  );
});

test('increments of one subject that share a log entry add up in order', async () => {
  const { group, submit, stream } = await openCounters();
  const first = submit([increment('a', 1), increment('b', 5), increment('a', 2)]);
  const second = submit([increment('a', 4), increment('a', 'x')]);
  const third = submit([increment('b', -6)]);
  await group.run();
  assert.deepEqual([answers(first), answers(second), answers(third)], [['1', '5', '3'], ['7', 10171], ['-1']]);
  assert.equal(readOne(stream, 4), '4 a {"val":"7"}');
});

test('increments that arrive while an entry is being committed wait, and then share the next entry', async () => {
  const { group, submit } = await openCounters();
  submit([increment('a', 1)]);
  const waiting = [submit([increment('a', 1)]), submit([increment('a', 1)])];
  assert.equal(group.pending.length, 1);
  await group.step();
  assert.equal(group.pending.length, 1);
  await group.run();
  assert.deepEqual(waiting.map(answers), [['2'], ['3']]);
  assert.equal(group.entries.size, 2);
});

test('an increment after a purge starts from zero, even if the purge is still being committed', async () => {
  const { group, submit, stream } = await openCounters();
  submit([increment('a', 7)]);
  await group.run();
  const purged = stream.execute({ op: 'purge', filter: 'a', seq: undefined, keep: undefined });
  const behind = submit([increment('a', 1)]);
  await group.run();
  await purged;
  assert.deepEqual(answers(behind), ['1']);
});

test('an increment repeated with the same message id counts once', async () => {
  const { group, submit } = await openCounters();
  const id = { 'Nats-Msg-Id': 'm' };
  const both = submit([increment('a', 1, id), increment('a', 1, id), increment('a', 1)]);
  await group.run();
  const later = submit([increment('a', 1, id), increment('a', 1)]);
  await group.run();
  assert.deepEqual(
    [answers(both), answers(later)],
    [
      ['1', 'duplicate', '2'],
      ['duplicate', '3'],
    ],
  );
});

test('an increment with the same message id counts again after the duplicate window, even on an idle stream', async () => {
  const { group, submit, runtime } = await openCounters();
  const id = { 'Nats-Msg-Id': 'm' };
  submit([increment('a', 1, id)]);
  await group.run();
  runtime.advance(120_001);
  const later = submit([increment('a', 1, id)]);
  await group.run();
  assert.deepEqual(answers(later), ['2']);
});

test('a value that is only on disk is read before it is incremented', async () => {
  const { group, submit } = await openCounters();
  submit([increment('a', 3), increment('b', 4)]);
  await group.run();
  // Simulates a restart of the node, after which no values are in memory.
  const reopened = await openCounters();
  await reopened.group.replay(group.entries.values());
  for (const index of group.entries.keys()) reopened.group.coldRecords.add(index);
  const result = reopened.submit([increment('b', 1), increment('a', 1)]);
  assert.equal(reopened.group.pending.length, 0);
  await new Promise((resolve) => setImmediate(resolve));
  await reopened.group.run();
  assert.deepEqual(answers(result), ['5', '4']);
});

test('a damaged value makes increments fail for its own subject only', async () => {
  const { group, submit } = await openCounters();
  submit([increment('a', 3)]);
  await group.run();
  const reopened = await openCounters();
  await reopened.group.replay(group.entries.values());
  for (const index of group.entries.keys()) reopened.group.corruptRecords.add(index);
  const result = reopened.submit([increment('a', 1), increment('b', 1)]);
  await new Promise((resolve) => setImmediate(resolve));
  await reopened.group.run();
  assert.deepEqual(answers(result), [10172, '1']);
});

test('when a leader is deposed, waiting increments are refused, and those being committed get no answer', async () => {
  const { group, submit } = await openCounters(THREE);
  const inFlight = submit([increment('a', 1)]);
  const waiting = submit([increment('a', 1)]);
  await group.depose();
  assert.deepEqual(inFlight.outcome, { kind: 'unknown' });
  assert.deepEqual(waiting.outcome, { kind: 'refused', reason: 'notLeader' });
});

test('a new leader accepts no increments before it has applied all entries of earlier leaders', async () => {
  const { group, submit } = await openCounters(THREE);
  await group.campaign();
  assert.deepEqual([group.status.role, group.status.ready], ['leader', false]);
  assert.deepEqual(submit([increment('a', 1)]).outcome, { kind: 'refused', reason: 'notReady' });
  await group.run();
  const result = submit([increment('a', 1)]);
  await group.run();
  assert.deepEqual(answers(result), ['1']);
});

const PURGE_A = { op: 'purge', filter: 'a', seq: undefined, keep: undefined } as const;

test('a purge resets a counter although an increment is being committed', async () => {
  const { group, submit, stream } = await openCounters();
  submit([increment('a', 100)]);
  await group.run();
  const earlier = submit([increment('a', 1)]);
  const purged = stream.execute(PURGE_A);
  const later = submit([increment('a', 1)]);
  await group.run();
  assert.deepEqual([answers(earlier), await purged, answers(later)], [['101'], { kind: 'done', purged: 2 }, ['1']]);
});

test('an increment that arrives while a purge is being applied starts from zero', async () => {
  const { group, submit, stream } = await openCounters();
  submit([increment('a', 100), increment('a', 1), increment('a', 1)]);
  await group.run();
  const later = inPause(stream, 1, () => submit([increment('a', 1)]));
  void stream.execute(PURGE_A);
  await group.run();
  assert.deepEqual(answers(await later), ['1']);
});

test('an increment between the steps of a purge starts from zero, unless the purge spares its counter', async () => {
  const { group, submit, stream } = await openCounters({ purgeStep: 1 });
  submit([increment('a', 100), increment('b', 5), increment('a', 1)]);
  await group.run();
  void stream.execute(PURGE_A);
  const later = submit([increment('a', 1), increment('b', 1)]);
  await group.run();
  const last = submit([increment('a', 1)]);
  await group.run();
  assert.deepEqual([readOne(stream, 3), answers(later), answers(last)], ['3 a {"val":"101"}', ['1', '6'], ['2']]);
});
