/** Tests the decision about memory pressure, with a meter whose live bytes and garbage the test sets. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBudget } from '../../src/base/memory/memory-budget.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { MemoryGuard } from '../../src/node/memory/memory-guard.ts';
import { FakeRuntime } from '../stream/stream-fixture.ts';

const MIB = 2 ** 20;

/** By default a node with 256 MiB, so its reserve begins at 192, and with a heap of 100. All amounts are in MiB. */
class Node {
  live = { process: 50, heap: 20 };
  garbage = { process: 0, heap: 0 };
  /** Freed memory that the allocator keeps resident. */
  retained = 0;
  /** Free room in the heap's pages. */
  gaps = 0;
  collections = 0;
  stops = 0;
  allowsGarbage = false;
  readonly changes: string[] = [];
  readonly budget = new MemoryBudget(256 * MIB);
  readonly guard: MemoryGuard;
  readonly #runtime = new FakeRuntime();

  /** `canStop`: the meter can collect at once. */
  constructor({ canStop = false, collectsInSteps = true, limit = 256 } = {}) {
    const collectNow = (): void => {
      this.stops++;
      this.garbage = { process: 0, heap: 0 };
    };
    const collect = (): Promise<void> => {
      if (!collectsInSteps) return new Promise(() => undefined);
      this.collections++;
      this.garbage = { process: 0, heap: 0 };
      return Promise.resolve();
    };
    const amount = (kind: 'process' | 'heap'): number => (this.live[kind] + this.garbage[kind]) * MIB;
    this.guard = new MemoryGuard({
      runtime: this.#runtime,
      logger: silentLogger,
      budget: this.budget,
      allowGarbage: (hasRoom) => (this.allowsGarbage = hasRoom),
      meter: {
        limits: { process: limit * MIB, heap: 100 * MIB },
        read: () => ({
          process: amount('process') + this.gaps * MIB,
          heap: amount('heap'),
          resident: amount('process') + (this.gaps + this.retained) * MIB,
        }),
        ...(canStop && { collectNow }),
        collect,
        compact: () => {
          this.gaps = 0;
          return collect();
        },
      },
    });
    this.guard.onChange(() => this.changes.push(this.guard.pressure));
    this.guard.start();
  }

  /** Returns the pressure after `ms`. */
  async after(ms: number): Promise<string> {
    for (let passed = 0; passed < ms; passed += 10) {
      this.#runtime.advance(10);
      await Promise.resolve();
    }
    return this.guard.pressure;
  }
}

test('garbage is collected instead of raising the pressure, and a node far from its limit collects nothing', async () => {
  const node = new Node();
  assert.deepEqual([await node.after(5000), node.collections], ['normal', 0]);
  node.garbage = { process: 170, heap: 75 };
  assert.deepEqual([await node.after(5000), node.collections, node.changes], ['normal', 1, []]);
});

test('garbage may pile up only on a node of at least 1 GiB, and only in the first third of its limit', async () => {
  assert.equal(new Node({ limit: 1023 }).allowsGarbage, false);
  const node = new Node({ limit: 1024 });
  const allowed: boolean[] = [];
  for (const [live, garbage] of [
    [50, 280],
    [50, 300],
    [50, 0],
    [350, 0],
  ] as const) {
    node.live.process = live;
    node.garbage.process = garbage;
    node.budget.allocated(8 * MIB);
    await node.after(10);
    allowed.push(node.allowsGarbage);
  }
  assert.deepEqual(allowed, [true, false, true, false]);
});

test('the pressure follows live memory up, and falls only well below where it rose', async () => {
  const node = new Node();
  const pressures: string[] = [];
  for (const process of [191, 193, 225, 220, 215, 188, 185]) {
    node.live.process = process;
    pressures.push(await node.after(1000));
  }
  assert.deepEqual(pressures, ['normal', 'high', 'critical', 'critical', 'high', 'high', 'normal']);
  assert.deepEqual(node.changes, ['high', 'critical', 'high', 'normal']);
});

test('gaps that a flood has left in the heap are closed once it is over, and the pressure falls', async () => {
  const node = new Node();
  node.live.process = 200;
  assert.equal(await node.after(1500), 'high');
  [node.live.process, node.gaps] = [170, 25];
  node.budget.allocated(8 * MIB);
  assert.deepEqual([await node.after(2000), await node.after(2500)], ['high', 'normal']);
});

test('a full heap counts by itself, and an idle node notices when its content has become garbage', async () => {
  const node = new Node();
  node.live.heap = 75;
  assert.equal(await node.after(1500), 'high');
  node.live.heap = 20;
  node.garbage.heap = 55;
  assert.equal(await node.after(2500), 'normal');
});

test('a process close to being killed is critical until a collection has freed its garbage', async () => {
  const node = new Node();
  node.garbage.process = 190;
  await node.after(1500);
  assert.deepEqual(node.changes, ['critical', 'normal']);
});

test('large requests get memory only while all of them together fit, and small ones always do', async () => {
  const node = new Node();
  const ask = (mebibytes: number): Promise<string> | undefined =>
    node.guard.lend(mebibytes * MIB, () => Promise.resolve('ran'));
  const together = [ask(80), ask(80), ask(80), ask(0.5)];
  assert.deepEqual(
    together.map((answer) => answer !== undefined),
    [true, true, false, true],
  );
  await together[0];
  assert.equal(await ask(80), 'ran');
  node.live.process = 195;
  await node.after(1000);
  assert.deepEqual([await ask(2), await ask(0.5)], [undefined, 'ran']);
});

test('a burst of allocations is measured without waiting for the timer, and its garbage is collected at once', async () => {
  const node = new Node({ canStop: true });
  node.garbage.process = 180;
  node.budget.allocated(2 * MIB);
  await node.after(1);
  assert.deepEqual([node.stops, node.guard.pressure], [1, 'normal']);
  node.live.process = 240;
  assert.deepEqual([await node.after(5000), node.budget.pressure, node.stops], ['critical', 'critical', 2]);
});

test('a heap that fills while a collection in steps drags on raises the pressure all the same', async () => {
  const node = new Node({ canStop: true, collectsInSteps: false });
  const pressures: string[] = [];
  for (const heap of [72, 78, 86]) {
    node.live.heap = heap;
    pressures.push(await node.after(1000));
  }
  assert.deepEqual([pressures, node.stops], [['normal', 'high', 'critical'], 2]);
});

test('memory streams that fill their part of the budget raise the pressure without a measurement', () => {
  const node = new Node();
  node.budget.kept.charge(80 * MIB);
  assert.equal(node.guard.pressure, 'normal');
  node.budget.kept.charge(MIB);
  assert.equal(node.guard.pressure, 'high');
});

test('memory that the allocator retains brings a stop for garbage forward, and raises no pressure', async () => {
  const node = new Node({ canStop: true, collectsInSteps: false });
  node.retained = 80;
  node.garbage.process = 100;
  assert.deepEqual([await node.after(2000), node.stops], ['normal', 1]);
  node.retained = 170;
  assert.deepEqual([await node.after(10_000), node.stops], ['normal', 2]);
});

test('near its limit, a node collects garbage that nothing reports before it has filled half of the reserve', async () => {
  const node = new Node({ canStop: true, collectsInSteps: false });
  node.live.process = 200;
  await node.after(2000);
  for (let step = 0; step < 100; step++) {
    node.garbage.process += 4;
    assert.ok(node.live.process + node.garbage.process < 224, `step ${step}`);
    await node.after(10);
  }
});
