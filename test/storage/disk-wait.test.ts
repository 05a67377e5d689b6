/** Tests the measurement of how long a disk keeps its node waiting. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ClassicLevel } from 'classic-level';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { DiskWait } from '../../src/storage/disk-wait.ts';
import { LevelDisk } from '../../src/storage/log/level-disk.ts';
import { DISK_PAUSE_MS } from '../../src/base/time-limits.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

class SetClock extends SystemRuntime {
  nowMs = 0;

  override monotonicMs(): number {
    return this.nowMs;
  }
}

const hang = (): Promise<never> => new Promise(() => undefined);

test('the oldest unanswered write counts, whatever else the disk answers', async () => {
  const clock = new SetClock();
  const wait = new DiskWait(clock);
  const first = wait.beginWrite();
  clock.nowMs = 100;
  wait.endWrite(wait.beginWrite());
  const last = wait.beginWrite();
  await wait.read(() => Promise.resolve());
  clock.nowMs = DISK_PAUSE_MS;
  assert.deepEqual([wait.ms, wait.isPaused], [DISK_PAUSE_MS, true]);
  wait.endWrite(first);
  assert.deepEqual([wait.ms, wait.isPaused], [DISK_PAUSE_MS - 100, false]);
  wait.endWrite(last);
  assert.equal(wait.ms, 0);
});

test('a read that hangs counts only until the disk answers another request', () => {
  const clock = new SetClock();
  const wait = new DiskWait(clock);
  void wait.read(hang);
  clock.nowMs = 700;
  void wait.read(hang);
  assert.equal(wait.ms, 700);
  wait.endWrite(wait.beginWrite());
  clock.nowMs = 5000;
  assert.equal(wait.ms, 0);
});

test('the gate opens for a while with each late sync, but not with a write into the cache', async () => {
  const clock = new SetClock();
  const wait = new DiskWait(clock);
  const first = wait.beginWrite();
  wait.beginWrite();
  assert.equal(wait.whenOpen(), undefined);
  clock.nowMs = DISK_PAUSE_MS;
  const opened = wait.whenOpen();
  wait.endWrite(wait.beginWrite(), false);
  assert.ok(wait.isClosed);
  wait.endWrite(first);
  await opened;
  assert.deepEqual([wait.isPaused, wait.isClosed], [true, false]);
  clock.nowMs += DISK_PAUSE_MS;
  assert.ok(wait.isClosed);
});

test('reads that hang take only their share of the threads, until a write shows that the disk works', async () => {
  const clock = new SetClock();
  const wait = new DiskWait(clock, 2);
  let begun = 0;
  for (let count = 0; count < 5; count++) {
    void wait.read(() => {
      begun++;
      return hang();
    });
  }
  clock.nowMs = DISK_PAUSE_MS;
  await setImmediate();
  assert.deepEqual([begun, wait.needsProbe, wait.isClosed], [2, true, false]);
  const probe = wait.beginWrite();
  assert.deepEqual([wait.needsProbe, wait.isClosed], [false, true]);
  wait.endWrite(probe);
  await setImmediate();
  assert.deepEqual([begun, wait.isPaused], [4, false]);
});

test("no call that takes LevelDB's mutex begins during a stall, and all end after it", async ({ mock }) => {
  const clock = new SetClock();
  const wait = new DiskWait(clock);
  const directory = temporaryDirectory('stalled-index');
  const index = await LevelDisk.open(`${directory}/index`, { create: true, wait });
  const methods = ['getMany', 'getProperty', 'compactRange', 'keys'] as const;
  const spies = methods.map((name) => mock.method(ClassicLevel.prototype, name));
  const called = (): string[] => methods.filter((_, at) => spies[at]!.mock.callCount() > 0);
  const write = wait.beginWrite();
  clock.nowMs = DISK_PAUSE_MS;
  const keys = index.keys({ from: Buffer.of(1), to: Buffer.of(2) });
  const work = Promise.all([
    index.getMany([Buffer.of(1)]),
    index.flush(),
    index.verify(`${directory}/copy`)[Symbol.asyncIterator]().next(),
    keys[Symbol.asyncIterator]().next(),
  ]);
  await setImmediate();
  assert.deepEqual(called(), []);
  wait.endWrite(write);
  await work;
  assert.deepEqual(called(), methods);
  await index.close();
});
