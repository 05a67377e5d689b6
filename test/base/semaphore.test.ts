/** Tests the limit on the tasks that run at once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Semaphore } from '../../src/base/concurrency/semaphore.ts';

test('tasks start in order, and their number follows a limit that changes', async () => {
  const semaphore = new Semaphore(3);
  const running = new Map<number, () => void>();
  for (let task = 1; task <= 9; task++) void semaphore.run(() => new Promise<void>((end) => running.set(task, end)));
  const afterEnding = async (...tasks: number[]): Promise<number[]> => {
    for (const task of tasks) {
      running.get(task)!();
      running.delete(task);
    }
    await nextTurn();
    return [...running.keys()];
  };
  assert.deepEqual(await afterEnding(2), [1, 3, 4]);
  semaphore.atOnce = 1;
  assert.deepEqual(await afterEnding(1, 3), [4]);
  assert.deepEqual(await afterEnding(4), [5]);
  semaphore.atOnce = 3;
  assert.deepEqual(await afterEnding(5), [6, 7, 8]);
});

test('a task counts with its weight, runs alone if it is too heavy, and is not overtaken', async () => {
  const semaphore = new Semaphore(10);
  const running = new Map<number, () => void>();
  for (const weight of [4, 5, 30, 1, 2])
    void semaphore.run(() => new Promise<void>((end) => running.set(weight, end)), weight);
  const seen: number[][] = [];
  while (running.size > 0) {
    seen.push([...running.keys()]);
    for (const end of running.values()) end();
    running.clear();
    await nextTurn();
  }
  assert.deepEqual(seen, [[4, 5], [30], [1, 2]]);
});
