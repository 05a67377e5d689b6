/** Tests the measurement of how long a disk keeps its node waiting. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { DiskWait } from '../../src/storage/disk-wait.ts';
import { DISK_STALL_MS } from '../../src/storage/time-limits.ts';

class SetClock extends SystemRuntime {
  nowMs = 0;

  override monotonicMs(): number {
    return this.nowMs;
  }
}

test('the oldest unanswered write counts, whatever else the disk answers', () => {
  const clock = new SetClock();
  const wait = new DiskWait(clock);
  const first = wait.beginWrite();
  clock.nowMs = 100;
  wait.endWrite(wait.beginWrite());
  const last = wait.beginWrite();
  wait.beginRead();
  wait.endRead();
  clock.nowMs = DISK_STALL_MS;
  assert.deepEqual([wait.ms, wait.isStalled], [DISK_STALL_MS, true]);
  wait.endWrite(first);
  assert.deepEqual([wait.ms, wait.isStalled], [DISK_STALL_MS - 100, false]);
  wait.endWrite(last);
  assert.equal(wait.ms, 0);
});

test('a read that hangs counts only until the disk answers another request', () => {
  const clock = new SetClock();
  const wait = new DiskWait(clock);
  wait.beginRead();
  clock.nowMs = 700;
  wait.beginRead();
  assert.equal(wait.ms, 700);
  wait.endWrite(wait.beginWrite());
  clock.nowMs = 5000;
  assert.equal(wait.ms, 0);
});
