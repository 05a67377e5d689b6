/** Several writes of the batch log in flight: every order in which they end, and every loss at a power cut. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { GroupId, LogIndex } from '../../src/raft/index.ts';
import { BLOCK_BYTES } from '../../src/storage/log/batch-record.ts';
import { entryKey, GROUPS_RANGE, indexOfEntryKey, holdsRecords } from '../../src/storage/keys.ts';
import { LoggedDisk } from '../../src/storage/log/logged-disk.ts';
import { seedsUpTo } from '../harness/seeds.ts';
import { Random } from '../sim/random.ts';
import { FaultyDatabase, FaultyFiles } from './faulty-files.ts';

const SEEDS = 60;
/** A batch with a value of this size takes two pages. */
const VALUE_BYTES = 6000;
const BATCH_BYTES = 2 * BLOCK_BYTES;
const KEEP = (): number => 0;
const LOSE = (): number => 1;

const valueOf = (number: number, bytes: number): Buffer => Buffer.alloc(bytes, `value ${number};`);

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await setImmediate();
}

/** A disk on which each batch stores one numbered value. */
class Store {
  readonly files = new FaultyFiles();
  readonly database = new FaultyDatabase();
  /** Numbers of the writes that were reported as done, in that order. */
  readonly done: number[] = [];
  readonly #segmentBytes: number;
  #disk!: LoggedDisk;

  constructor(segmentBytes = 400 * 1024) {
    this.#segmentBytes = segmentBytes;
  }

  /** Starts a process, and returns the numbers that it finds. */
  async start(): Promise<number[]> {
    const parts = { files: this.files.mount(), database: this.database.mount(), segmentBytes: this.#segmentBytes };
    this.#disk = await LoggedDisk.open({ ...parts, databaseMark: 77, mayBeLarge: holdsRecords });
    return this.numbers();
  }

  async numbers(): Promise<number[]> {
    const numbers: number[] = [];
    for await (const [key, value] of this.#disk.entries(GROUPS_RANGE)) {
      const number = indexOfEntryKey(key)!;
      assert.ok(value.length > 1 && value.equals(valueOf(number, value.length)), `value ${number}`);
      numbers.push(number);
    }
    return numbers;
  }

  async write(number: number, { bytes = VALUE_BYTES, sync = true } = {}): Promise<void> {
    const batch = this.#disk.batch();
    batch.put(entryKey(3 as GroupId, number as LogIndex), valueOf(number, bytes));
    await this.#disk.write(batch, sync);
    this.done.push(number);
  }

  cutPower(ofFiles: () => number, ofIndex = LOSE): void {
    this.files.crash(ofFiles);
    this.database.crash(ofIndex);
  }

  /** Flips a bit in the header of a batch of the first segment. */
  damage(number: number): void {
    this.files.platters.get(1)!.seen[(number - 1) * BATCH_BYTES]! ^= 1;
  }
}

/** All ways in which batches 2 and 3 take none, some or all of their two steps: into the cache, and onto the disk. */
function* schedules(taken: readonly number[] = []): Iterable<readonly number[]> {
  yield taken;
  for (const number of [2, 3]) if (stepsOf(number, taken) < 2) yield* schedules([...taken, number]);
}

function stepsOf(number: number, schedule: readonly number[]): number {
  return schedule.filter((each) => each === number).length;
}

async function storeAfter(schedule: readonly number[]): Promise<Store> {
  const store = new Store();
  await store.start();
  await store.write(1);
  const steps = new Map<number, () => void>();
  store.files.delay = ({ offset }) => new Promise((step) => steps.set(offset / BATCH_BYTES + 1, step));
  void store.write(2);
  void store.write(3);
  assert.deepEqual([...steps.keys()], [2, 3], 'both writes are in flight');
  for (const number of schedule) {
    steps.get(number)!();
    await turns(3);
  }
  store.files.delay = () => undefined;
  return store;
}

/** Batch 1, and the later ones up to the first for which `holds` is false. */
function asLongAs(holds: (number: number) => boolean): number[] {
  return [1, 2, 3].slice(0, !holds(2) ? 1 : holds(3) ? 3 : 2);
}

for (const schedule of schedules()) {
  test(`a power cut leaves the batches before the first incomplete one (steps: [${schedule.join()}])`, async () => {
    for (let mask = 0; mask < 16; mask++) {
      const store = await storeAfter(schedule);
      const isSynced = (number: number): boolean => stepsOf(number, schedule) === 2;
      assert.deepEqual(store.done, asLongAs(isSynced));
      // The file keeps its length and batch 1. Each bit of the mask loses one of the other four pages.
      const losses = [0, 0, 0, mask & 1, mask & 2, mask & 4, mask & 8];
      store.cutPower(() => losses.shift()!);
      const isKept = (number: number): boolean =>
        stepsOf(number, schedule) > 0 && (mask & (number === 2 ? 3 : 12)) === 0;
      const expected = asLongAs((number) => isSynced(number) || isKept(number));
      assert.deepEqual(await store.start(), expected, `mask ${mask}`);
      await store.write(9);
      store.cutPower(LOSE);
      assert.deepEqual(await store.start(), [...expected, 9], `mask ${mask}, second start`);
    }
  });
}

test('a dropped batch does not come back when the next batches have taken its number', async () => {
  const store = await storeAfter([3, 3]);
  store.cutPower(KEEP);
  assert.deepEqual(await store.start(), [1]);
  assert.equal(store.files.platters.get(1)!.durable.includes('value 3;'), false);
});

test('a batch is damaged, and its successors stay, if a later batch says that it was durable', async () => {
  const store = await storeAfter([3, 3, 2, 2]);
  await store.write(4);
  store.cutPower(KEEP);
  store.damage(2);
  assert.deepEqual((await store.start()).slice(-2), [3, 4]);
});

test('a batch is damaged, and its successor stays, if the index has it', async () => {
  const store = await storeAfter([3, 3, 2, 2]);
  await store.numbers();
  store.cutPower(KEEP, KEEP);
  store.damage(2);
  assert.deepEqual(await store.start(), [1, 2, 3]);
});

test('a batch is damaged, and its successor stays, if that begins the next segment', async () => {
  const store = new Store(2 * BATCH_BYTES);
  await store.start();
  await Promise.all([store.write(1), store.write(2), store.write(3)]);
  store.cutPower(KEEP);
  store.damage(2);
  assert.equal((await store.start()).at(-1), 3);
});

test('a write fails if the write beside it fails before it, although its own batch is on disk', async () => {
  const store = await storeAfter([]);
  store.cutPower(KEEP);
  await store.start();
  await store.write(2);
  store.files.delay = async ({ bytes }) => {
    if (!bytes.includes('value 3;')) return;
    await turns(10);
    throw new Error('EIO');
  };
  await Promise.all([3, 4].map((number) => assert.rejects(store.write(number), { code: 'STORAGE_WRITE' })));
  store.cutPower(KEEP);
  assert.deepEqual(await store.start(), [1, 2]);
});

test('batches that a start found in the cache of a killed process survive a power cut', async () => {
  const store = await storeAfter([2, 3]);
  store.files.kill();
  store.database.crash(KEEP);
  assert.deepEqual(await store.start(), [1, 2, 3]);
  store.cutPower(LOSE);
  assert.deepEqual(await store.start(), [1, 2, 3]);
});

test('writes of any size, speed and sync end in order, and a power cut leaves no gap between them', async () => {
  for (const seed of seedsUpTo(SEEDS)) {
    const random = new Random(seed);
    const chance = (): number => random.next() * 0.6;
    const store = new Store();
    store.files.delay = () => turns(random.below(random.chance(0.1) ? 30 : 3));
    let durable = 0;
    for (let round = 0; round < 4; round++) {
      const found = await store.start();
      assert.ok(found.length >= durable, `seed ${seed}: ${found.length} of ${durable} batches`);
      assert.equal(found.at(-1) ?? 0, found.length, `seed ${seed}: a gap`);
      let last = (durable = found.length);
      let ended = last;
      for (let turn = random.below(300); turn > 0; turn--) {
        await setImmediate();
        if (last - ended === 3) continue;
        const number = ++last;
        const sync = seed % 3 !== 0 || random.chance(0.3);
        void store.write(number, { sync, bytes: 20 + random.below(random.chance(0.1) ? 90_000 : 9000) }).then(() => {
          assert.equal(number, ++ended);
          if (sync) durable = number;
        });
      }
      store.cutPower(chance, chance);
    }
  }
});
