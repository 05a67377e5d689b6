/** Tests the message store at a size at which its table has many blocks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import type { LogIndex, PageSink } from '../../src/raft/index.ts';
import { BLOCK_SLOTS, BlockCache } from '../../src/stream/store/block-cache.ts';
import { MessageStore } from '../../src/stream/store/message-store.ts';
import { REMOVAL_PAGES } from '../../src/stream/store/page-prefixes.ts';
import { StoreRestore } from '../../src/stream/store/store-restore.ts';
import { pageKey, pageNumber } from '../../src/stream/store/page-tracker.ts';
import { subjectFilter } from '../../src/stream/index.ts';
import { SECOND_TIER } from '../harness/seeds.ts';
import { Random } from '../sim/random.ts';
import { matchingSeqs } from './matching-seqs.ts';

const CACHE_BYTES = 1024 * 1024;

/** A store, and the messages that it should contain. Each log entry has one or a few messages. */
class StoreRun {
  readonly pages = new Map<string, Buffer>();
  readonly store = newStore(this.pages);
  readonly held = new Map<number, string>();
  #index = 0;

  add(subjects: readonly string[]): void {
    const { store } = this;
    const index = ++this.#index as LogIndex;
    store.beginBatch(index, index as number as TimestampUs, subjects.length);
    for (const subject of subjects) {
      const bytes = Buffer.from(subject);
      this.held.set(store.add(bytes, 0, bytes.length, 10 + bytes.length), subject);
    }
    store.endBatch();
    store.table.compact();
  }

  remove(seq: number): void {
    assert.equal(this.store.remove(seq, true), this.held.delete(seq));
    this.store.table.compact();
  }

  /** Takes a checkpoint, and runs `change` after it has begun. */
  checkpoint(change: () => void): void {
    const { table, subjects } = this.store;
    const trackers = [subjects.pages, table.blockPages, table.removalPages];
    for (const tracker of trackers) tracker.freeze();
    change();
    const sink: PageSink = {
      put: (key, value) => this.pages.set(key.toString('hex'), value),
      delete: (key) => {
        assert.ok(this.pages.delete(key.toString('hex')) || key[0] === REMOVAL_PAGES, 'only stored pages are deleted');
      },
    };
    for (const tracker of trackers) assert.ok(tracker.write(sink, { left: Infinity }));
    table.checkpointed();
    for (const tracker of trackers) tracker.end(true);
  }

  async restored(): Promise<MessageStore> {
    const store = newStore(new Map(this.pages));
    const { lastSeq, lastTimestampUs, removalHash } = this.store;
    store.restoreEnd({ lastSeq, lastTimestampUs, removalHash });
    const restore = new StoreRestore(store, () => Promise.resolve());
    for (const hex of [...this.pages.keys()].sort()) {
      const key = Buffer.from(hex, 'hex');
      assert.ok(restore.take(key[0]!, pageNumber(key)!, this.pages.get(hex)!));
    }
    assert.ok(await restore.finish());
    return store;
  }
}

/** Its cache holds a few blocks, so that others are read from `pages`. */
function newStore(pages: ReadonlyMap<string, Buffer>): MessageStore {
  const readPage = (prefix: number, page: number): Buffer | undefined =>
    pages.get(pageKey(prefix, page).toString('hex'));
  return new MessageStore({ removed: () => undefined }, { cache: new BlockCache(CACHE_BYTES), readPage });
}

/** Checks that every message is found by its subject: as the first, as the last, and as the next after any other. */
function assertFinds(store: MessageStore, held: ReadonlyMap<number, string>): void {
  const seqsOf = new Map<string, number[]>();
  for (const [seq, subject] of held) seqsOf.set(subject, [...(seqsOf.get(subject) ?? []), seq]);
  for (const [subject, seqs] of seqsOf) {
    const bytes = Buffer.from(subject);
    const id = store.subjects.find(bytes, 0, bytes.length);
    assert.equal(store.positions.first(id), seqs[0]);
    assert.equal(store.positions.last(id), seqs.at(-1));
    for (const [i, seq] of seqs.entries()) assert.equal(store.positions.next(id, seq + 1), seqs[i + 1] ?? 0);
  }
}

function assertHolds(store: MessageStore, held: ReadonlyMap<number, string>): void {
  assertFinds(store, held);
  assert.deepEqual(matchingSeqs(store, undefined), [...held.keys()]);
  assert.equal(store.messages, held.size);
  const live = store.table.blocks.reduce((sum, block) => sum + block.live, 0);
  assert.ok(store.table.blocks.every((block) => block.live > 0));
  assert.equal(live, held.size);
}

test('a store of many small blocks is restored correctly after random removals and checkpoints', async () => {
  const random = new Random(5);
  const run = new StoreRun();
  for (let round = 0; round < 12; round++) {
    for (let i = 0; i < 1_000; i++) {
      const count = random.chance(0.7) ? 1 : random.integer(2, 6);
      run.add(Array.from({ length: count }, () => `s.${random.integer(0, 1_200)}`));
    }
    const thin = (share: number): void => {
      for (const seq of [...run.held.keys()]) if (random.chance(share)) run.remove(seq);
    };
    thin(0.3);
    const frozen = new Map(run.held);
    run.checkpoint(() => {
      thin(0.4);
      run.add(['later.1', 'later.2']);
    });
    assertHolds(run.store, run.held);
    assertHolds(await run.restored(), frozen);
  }
  for (const seq of [...run.held.keys()]) run.remove(seq);
  assert.equal(run.store.table.blocks.length, 0);
  assert.equal(run.store.subjects.size, 0);
  run.checkpoint(() => undefined);
  assert.equal(run.pages.size, 0);
});

test('a rare subject is found among many large blocks, also after a restore', SECOND_TIER, async () => {
  const random = new Random(6);
  const run = new StoreRun();
  for (let block = 0; block < 1_200; block++) {
    const count = random.pick([1, 3, 70, 200]);
    run.add(Array.from({ length: count }, () => (random.chance(0.002) ? 'rare' : `s.${random.integer(0, 3_000)}`)));
  }
  for (const seq of [...run.held.keys()]) if (random.chance(0.2)) run.remove(seq);
  run.checkpoint(() => undefined);
  assertFinds(run.store, run.held);
  assertFinds(await run.restored(), run.held);
});

test('the table of blocks shrinks when blocks become empty, wherever they were', () => {
  const run = new StoreRun();
  for (let i = 0; i < 20_000; i++) run.add([`s.${i % 50}`]);
  for (let seq = 1; seq <= 20_000; seq++) if (seq % 100 !== 0) run.store.remove(seq, true);
  for (let entry = 0; entry < 3; entry++) run.store.table.compact();
  const slots = run.store.table.blocks.slice(1, -1).reduce((sum, block) => sum + block.slots, 0);
  assert.equal(run.store.messages, 200);
  assert.ok(slots <= 200, `${slots} slots for 200 messages`);
  assert.ok(run.store.table.blocks.length < 8);
});

test('a message that moved to another block is saved with that block', async () => {
  const run = new StoreRun();
  for (let i = 0; i <= 2 * BLOCK_SLOTS; i++) run.add(['a']);
  for (let seq = 1; seq <= BLOCK_SLOTS - 100; seq++) run.remove(seq);
  run.checkpoint(() => undefined);
  for (let seq = BLOCK_SLOTS + 1; seq <= 2 * BLOCK_SLOTS - 100; seq++) run.remove(seq);
  assert.equal(run.store.table.blocks.length, 2);
  run.checkpoint(() => undefined);
  assertHolds(await run.restored(), run.held);
});

test('removing one message rewrites a single small page of the checkpoint', () => {
  const run = new StoreRun();
  for (let i = 0; i < 2_000; i++) run.add(['a', 'b', 'c', 'd']);
  run.checkpoint(() => undefined);
  const before = new Map(run.pages);
  run.store.remove(2 * BLOCK_SLOTS + 1, true);
  run.checkpoint(() => undefined);
  const changed = [...run.pages].filter(([key, value]) => before.get(key) !== value);
  assert.deepEqual(
    changed.map(([, value]) => value.length),
    [1],
  );
});

test('counting the messages from a position on gives the same result as visiting them one by one', () => {
  const random = new Random(9);
  const run = new StoreRun();
  for (let i = 0; i < 4_000; i++)
    run.add(Array.from({ length: random.integer(1, 4) }, () => `k.${random.integer(0, 9)}`));
  for (const seq of [...run.held.keys()]) if (random.chance(0.3)) run.remove(seq);
  for (const filter of [undefined, subjectFilter(['k.3']), subjectFilter(['k.1', 'k.2']), subjectFilter(['*.7'])]) {
    for (let i = 0; i < 20; i++) {
      const from = random.integer(0, run.store.lastSeq + 2);
      const expected = matchingSeqs(run.store, filter, from).length;
      assert.equal(run.store.counts.atOnce(filter, from), expected);
    }
  }
});

test('a removed message is reported as removed, even if its block was found before', () => {
  const run = new StoreRun();
  const { store } = run;
  const gone = 8;
  for (let seq = 1; seq <= gone; seq++) run.add(['s']);
  // The table remembers in which block it found the message.
  assert.ok(store.isLive(gone));
  for (let seq = 1; seq <= gone; seq++) run.add(['s']);
  for (const seq of [...run.held.keys()]) run.remove(seq);
  for (let times = 0; times < 2; times++) {
    assert.equal(store.isLive(gone), false);
    assert.equal(store.remove(gone, true), false);
  }
});
