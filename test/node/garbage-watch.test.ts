/** Tests when a node asks for a garbage collection. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { UpkeepSchedule } from '../../src/base/time/upkeep-schedule.ts';
import { GarbageWatch } from '../../src/node/memory/garbage-watch.ts';
import { FakeRuntime } from '../stream/stream-fixture.ts';

const MIB = 2 ** 20;

/** Returns a function that lets time pass under a load, and resolves with the number of collections so far. */
function watchedNode(
  liveMib: number,
  name = 'a',
  nodes = [name],
  trim: () => void = () => undefined,
): (seconds: number, cores: number, garbageMib?: number) => Promise<number> {
  const runtime = new FakeRuntime();
  let [usedMs, heldMib, collections] = [0, liveMib, 0];
  const collect = (): Promise<number> => {
    heldMib = liveMib;
    return Promise.resolve(collections++);
  };
  const upkeepSchedule = new UpkeepSchedule(runtime);
  upkeepSchedule.share(name, nodes);
  new GarbageWatch({
    runtime,
    upkeepSchedule,
    usedMs: () => usedMs,
    heldBytes: () => heldMib * MIB,
    collect,
    trim,
  }).start();
  return async (seconds, cores, garbageMib = 0) => {
    for (let second = 0; second < seconds; second++) {
      usedMs += cores * 1000;
      heldMib += garbageMib;
      runtime.advance(1000);
      await nextTurn();
    }
    return collections;
  };
}

test('a node collects its garbage once after each period of work', async () => {
  const after = watchedNode(20);
  assert.deepEqual(
    [await after(300, 0.01), await after(20, 0.8), await after(300, 0.01), await after(5, 0.5), await after(10, 0)],
    [0, 0, 1, 1, 2],
  );
});

test('a node that works collects when garbage has piled up, but at most every five seconds', async () => {
  assert.equal(await watchedNode(20)(160, 0.5, 0.5), 3);
  assert.equal(await watchedNode(20)(60, 1, 100), 12);
});

test('three nodes with the same load collect as often as one, but never in the same second', async () => {
  const nodes = ['a', 'b', 'c'].map((name, _, all) => watchedNode(20, name, all));
  let total = 0;
  for (let second = 0; second < 62; second++) {
    const before = total;
    total = 0;
    for (const after of nodes) total += await after(1, 1, 100);
    assert.ok(total <= before + 1, `second ${second}`);
  }
  assert.ok(total >= 35 && total <= 36, `${total} collections`);
});

test('a large node that works leaves its collections to V8', async () => {
  assert.equal(await watchedNode(400)(60, 1, 100), 0);
});

test('a large node that is idle collects once what a brief burst has left', async () => {
  const after = watchedNode(400);
  assert.deepEqual(
    [await after(1, 0.2, 50), await after(60, 0), await after(1, 0.2, 200), await after(60, 0)],
    [0, 0, 0, 1],
  );
});

test('a node returns freed memory to the system in the next idle round after it fell idle, and never while it works', async () => {
  let trims = 0;
  const after = watchedNode(20, 'a', ['a'], () => trims++);
  const counts: number[] = [];
  for (const [seconds, cores] of [
    [20, 1],
    [5, 0],
    [20, 1],
    [5, 0],
    [5, 0],
    [300, 0],
  ] as const) {
    await after(seconds, cores, 100 * cores);
    counts.push(trims);
  }
  assert.deepEqual(counts, [0, 0, 0, 1, 2, 2]);
});
