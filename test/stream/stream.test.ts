import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LogIndex } from '../../src/raft/index.ts';
import { checkpoint, openFixture, readAll, readOne, sortedPages } from './stream-fixture.ts';

test('published messages get consecutive sequences, and can be read in order or by sequence', async () => {
  const { stream, submit, group } = await openFixture();
  const first = submit([
    { subject: 'a', payload: 'one' },
    { subject: 'b', payload: 'two' },
  ]);
  const second = submit([{ subject: 'a', payload: 'three' }]);
  await group.run();
  assert.deepEqual(first.outcome, { kind: 'applied', firstSeq: 1, exceptions: [] });
  assert.deepEqual(second.outcome, { kind: 'applied', firstSeq: 3, exceptions: [] });
  assert.deepEqual(readAll(stream), ['1 a one', '2 b two', '3 a three']);
  assert.equal(readOne(stream, 2), '2 b two');
  assert.equal(readOne(stream, 4), 'gone');
});

test('a stream restored from a checkpoint equals the original, and still does after further entries', async () => {
  const live = await openFixture({ maxMsgsPerSubject: 3 });
  for (let i = 0; i < 40; i++)
    live.submit([
      { subject: `s.${i % 7}`, payload: `p${i}` },
      { subject: 't', payload: 'x' },
    ]);
  await live.group.run();
  const deleted = live.stream.execute({ op: 'deleteMessage', seq: 70, erase: false });
  await live.group.run();
  await deleted;
  const pages = new Map<string, Buffer>();
  await checkpoint(live.machine, pages);
  const restored = await openFixture({ maxMsgsPerSubject: 3 });
  await restored.group.continueLog(live.group);
  const appliedIndex = live.group.status.lastApplied;
  await restored.machine.restore({ appliedIndex, pages: sortedPages(pages) });
  assert.deepEqual(restored.stream.state(), live.stream.state());
  assert.deepEqual(readAll(restored.stream), readAll(live.stream));
  assert.equal(restored.machine.digest(), live.machine.digest());
  live.submit([{ subject: 's.1', payload: 'after' }]);
  await live.group.run();
  await restored.group.replay([...live.group.entries.values()].slice(-1));
  assert.equal(restored.machine.digest(), live.machine.digest());
  assert.deepEqual(readAll(restored.stream), readAll(live.stream));
});

test("waiting for one of Raft's own entries ends when the group has passed it", async () => {
  const { stream, machine, submit, group } = await openFixture();
  submit([{ subject: 'a' }]);
  await group.run();
  const own = (stream.appliedIndex + 1) as LogIndex;
  const waiting = stream.whenApplied(own, 1000);
  assert.equal(stream.hasApplied(own), false);
  machine.passed!(own);
  assert.deepEqual([await waiting, stream.hasApplied(own)], [true, true]);
});

test('waiting for a log entry ends when it is applied or restored, or after a timeout', async () => {
  const { stream, machine, submit, group, runtime } = await openFixture();
  const wait = async (index: number): Promise<string> => {
    const applied = await stream.whenApplied(index as LogIndex, 1000);
    return `${index} at ${stream.appliedIndex}: ${applied}`;
  };
  const [none, second, ninth] = [wait(0), wait(3), wait(9)];
  for (let i = 1; i <= 2; i++) submit([{ subject: 'a' }]);
  await group.run();
  assert.deepEqual(await Promise.all([none, second]), ['0 at 0: true', '3 at 3: true']);
  await machine.restore({ appliedIndex: 9 as LogIndex, pages: sortedPages(new Map()) });
  assert.equal(await ninth, '9 at 9: true');
  const late = wait(11);
  runtime.advance(1000);
  assert.equal(await late, '11 at 9: false');
  const closed = wait(11);
  machine.close();
  assert.equal(await closed, '11 at 9: false');
  assert.equal(await wait(11), '11 at 9: false');
});
