/**
 * Compares a store of many small blocks with a plain list, while its spans are built, its marks move and its checkpoints
 * are written, all in slices with changes in between. It often continues from a checkpoint, with or without local pages.
 */
import assert from 'node:assert/strict';
import type { TimestampUs } from '../../src/base/brand.ts';
import { runAtOnce, spend, type Sliced } from '../../src/base/concurrency/slices.ts';
import { SubjectMatcher } from '../../src/base/matching/subjects.ts';
import { isLocalPage, type LogIndex, type PageSink } from '../../src/raft/index.ts';
import { BlockCache } from '../../src/stream/store/block-cache.ts';
import type { CountUser } from '../../src/stream/store/counts/count-user.ts';
import { MessageStore } from '../../src/stream/store/message-store.ts';
import { BLOCK_PAGES, DERIVED_HEAD_PAGE, SPAN_PAGES } from '../../src/stream/store/page-prefixes.ts';
import { pageKey, pageNumber } from '../../src/stream/store/page-tracker.ts';
import { StoreRestore } from '../../src/stream/store/store-restore.ts';
import { StoreUpkeep } from '../../src/stream/store/store-upkeep.ts';
import { linkMessages } from '../../src/stream/store/subject-links.ts';
import { test } from '../harness/computing-test.ts';
import { seedsUpTo } from '../harness/seeds.ts';
import { quiet } from '../raft/scripted-group.ts';
import { Random } from '../sim/random.ts';
import { matchingSeqs } from './matching-seqs.ts';
import { FakeRuntime } from './stream-fixture.ts';

/** Reading a page spends this much more, so that work on a few hundred messages takes many slices. */
const PAGE_EFFORT = 12_000;

type Held = Map<number, string>;

class LongStore {
  /** The last durable checkpoint, by key as hex. */
  readonly pages = new Map<string, Buffer>();
  held: Held = new Map();
  store: MessageStore;
  /** Pages that were read, by the first byte of their keys. */
  readonly reads = new Map<number, number>();
  losesSpanPages = false;
  readonly #blockSlots: number;
  readonly #hasLinks: boolean;
  #index = 0;
  #saved = { held: new Map() as Held, lastSeq: 0 };

  constructor(blockSlots: number, hasLinks = false) {
    this.#blockSlots = blockSlots;
    this.#hasLinks = hasLinks;
    this.store = this.#newStore();
  }

  add(subjects: readonly string[]): void {
    const { store } = this;
    store.beginBatch(++this.#index as LogIndex, this.#index as TimestampUs, subjects.length);
    for (const subject of subjects) this.held.set(store.add(Buffer.from(subject), 0, subject.length, 10), subject);
    store.endBatch();
    store.table.compact();
  }

  remove(shouldGo: (seq: number, subject: string) => boolean): void {
    for (const [seq, subject] of this.held) {
      if (shouldGo(seq, subject)) assert.equal(this.store.remove(seq, true), this.held.delete(seq));
    }
    this.store.table.compact();
  }

  removeBelow(below: number): void {
    runAtOnce(this.store.removeBelow(below));
    for (const seq of this.held.keys()) if (seq < below) this.held.delete(seq);
  }

  /** Writes a checkpoint, a page or so in each slice. */
  *checkpoint(durable = true): Sliced<void> {
    const { table, subjects, derived, lastSeq } = this.store;
    const trackers = [subjects.pages, table.blockPages, table.removalPages];
    const frozen = { held: new Map(this.held), lastSeq };
    const written = new Map<string, Buffer | undefined>();
    const note = (key: Buffer, value?: Buffer): unknown => written.set(key.toString('hex'), value);
    const sink: PageSink = { put: note, delete: note };
    for (const tracker of trackers) tracker.freeze();
    derived.begin(true);
    yield;
    for (const part of [...trackers, derived]) while (!part.write(sink, { left: 400 })) yield;
    for (const [key, value] of durable ? written : []) {
      if (value === undefined) this.pages.delete(key);
      else this.pages.set(key, value);
    }
    if (durable) table.checkpointed();
    for (const part of [...trackers, derived]) part.end(durable);
    if (durable) this.#saved = frozen;
  }

  /** Returns to the last checkpoint. */
  async restart(): Promise<void> {
    const { held, lastSeq } = this.#saved;
    this.held = new Map(held);
    this.store = this.#newStore();
    this.store.restoreEnd({ lastSeq, lastTimestampUs: 0 as TimestampUs, removalHash: 0 });
    const restore = new StoreRestore(this.store, () => Promise.resolve());
    for (const hex of [...this.pages.keys()].sort()) {
      const key = Buffer.from(hex, 'hex');
      assert.ok(restore.take(key[0]!, pageNumber(key)!, this.pages.get(hex)!));
    }
    assert.ok(await restore.finish());
  }

  /** Does all background work, and saves it. */
  settle(): void {
    const { spans, counts } = this.store;
    while (counts.hasWork) runAtOnce(counts.work());
    for (let round = 0; round < 2 || spans.awaitsCheckpoint; round++) {
      runAtOnce(this.checkpoint());
      while (spans.hasWork) runAtOnce(spans.work());
    }
    runAtOnce(this.checkpoint());
  }

  keysWith(test: (prefix: number) => boolean): string[] {
    return [...this.pages.keys()].filter((hex) => test(Number.parseInt(hex.slice(0, 2), 16)));
  }

  matching(filter: SubjectMatcher, from = 0): number[] {
    const matches = (subject: string): boolean => filter.matches(Buffer.from(subject), 0, subject.length);
    return [...this.held].filter(([seq, subject]) => seq >= from && matches(subject)).map(([seq]) => seq);
  }

  #newStore(): MessageStore {
    const readPage = (prefix: number, page: number): Buffer | undefined => {
      this.reads.set(prefix, (this.reads.get(prefix) ?? 0) + 1);
      spend(PAGE_EFFORT);
      return prefix === SPAN_PAGES && this.losesSpanPages
        ? undefined
        : this.pages.get(pageKey(prefix, page).toString('hex'));
    };
    const store = new MessageStore(
      { removed: () => undefined },
      { cache: new BlockCache(0, this.#blockSlots), readPage },
    );
    store.linkSubjects(this.#hasLinks);
    return store;
  }
}

class RandomRun {
  readonly #random: Random;
  readonly #long: LongStore;
  readonly #users: number;
  #readers: { readonly filter: SubjectMatcher; readonly user: CountUser }[] = [];
  /** The unfinished work, by its kind. */
  readonly #work = new Map<string, Sliced<void>>();

  constructor(seed: number) {
    const random = (this.#random = new Random(seed));
    this.#long = new LongStore(random.pick([8, 16, 64, 160]), random.chance(0.5));
    this.#users = random.pick([3, 40, 3000]);
  }

  async step(): Promise<void> {
    const random = this.#random;
    if (random.chance(0.01)) await this.#restart();
    this.#change();
    this.#moveReaders();
    this.#startWork();
    for (const [kind, work] of this.#work) {
      for (let left = random.integer(0, 6); left > 0 && this.#work.has(kind); left--) {
        if (work.next().done === true) this.#work.delete(kind);
      }
    }
    this.#long.losesSpanPages = random.chance(0.02);
    this.#check();
  }

  #change(): void {
    const [random, long] = [this.#random, this.#long];
    const { firstSeq, lastSeq } = long.store;
    const action = random.next();
    if (action < 0.85) {
      for (let left = random.integer(1, 5); left > 0; left--)
        long.add(Array.from({ length: random.integer(1, 8) }, () => this.#subject()));
    } else if (action < 0.92) {
      const [share, from] = [random.pick([0.02, 0.3, 0.9]), random.integer(firstSeq, lastSeq + 1)];
      long.remove((seq) => seq >= from && seq < from + 500 && random.chance(share));
    } else if (action < 0.96) {
      const gone = this.#subject();
      long.remove((_, subject) => subject === gone);
    } else {
      long.removeBelow(random.chance(0.1) ? lastSeq + 1 : firstSeq + random.integer(0, 150));
    }
  }

  #moveReaders(): void {
    const random = this.#random;
    const { counts, lastSeq } = this.#long.store;
    if (this.#readers.length < 5) {
      const filter = random.chance(0.3) ? (this.#readers[0]?.filter ?? this.#filter()) : this.#filter();
      this.#readers.push({ filter, user: counts.keep(filter) });
    }
    random.pick(this.#readers).user.follow(random.chance(0.2) ? lastSeq : random.integer(0, lastSeq + 20));
    if (random.chance(0.05)) this.#readers.splice(random.below(this.#readers.length), 1)[0]!.user.close();
  }

  #startWork(): void {
    const [random, long] = [this.#random, this.#long];
    const { spans, counts, lastSeq } = long.store;
    const start = (kind: string, isDue: boolean, work: () => Sliced<void>): void => {
      if (isDue && !this.#work.has(kind)) this.#work.set(kind, work());
    };
    start('span', spans.hasWork, () => spans.work());
    start('mark', counts.hasWork, () => counts.work());
    start('links', long.store.missingLinks === 'wanted', () => linkMessages(long.store));
    start('checkpoint', random.chance(0.3), () => long.checkpoint(random.chance(0.9)));
    const reader = this.#readers.at(-1);
    start('request', reader !== undefined, () => reader!.user.moveTo(random.integer(0, lastSeq)));
  }

  async #restart(): Promise<void> {
    const long = this.#long;
    const lost = this.#random.pick([
      () => false,
      () => false,
      isLocalPage,
      (prefix: number) => prefix === DERIVED_HEAD_PAGE,
    ]);
    for (const key of long.keysWith(lost)) long.pages.delete(key);
    this.#work.clear();
    await long.restart();
    this.#readers = this.#readers.map(({ filter }) => ({ filter, user: long.store.counts.keep(filter) }));
    for (const subject of new Set(long.held.values())) this.#checkSubject(subject);
  }

  #check(): void {
    const [random, long] = [this.#random, this.#long];
    const { store } = long;
    const from = random.integer(0, store.lastSeq + 2);
    const filter = this.#readers.length > 0 && random.chance(0.8) ? random.pick(this.#readers).filter : this.#filter();
    const expected = long.matching(filter, from);
    assert.equal(store.counts.atOnce(filter, from), expected.length, `${filter.subjects.join(' ')} from ${from}`);
    if (random.chance(0.3)) assert.deepEqual(matchingSeqs(store, filter, from), expected);
    if (random.chance(0.3)) this.#checkSubject(this.#subject());
  }

  #checkSubject(subject: string): void {
    const { subjects, positions } = this.#long.store;
    const seqs = [...this.#long.held].filter(([, each]) => each === subject).map(([seq]) => seq);
    const id = subjects.find(Buffer.from(subject), 0, subject.length);
    const found = id < 0 ? [0, undefined, undefined] : [subjects.countOf(id), positions.first(id), positions.last(id)];
    assert.deepEqual(found, [seqs.length, seqs[0], seqs.at(-1)], subject);
  }

  #subject(): string {
    const random = this.#random;
    return `${random.pick(['eu', 'eu', 'us', 'asia'])}.${random.below(this.#users)}.${random.chance(0.02) ? '.odd' : 'log'}`;
  }

  #filter(): SubjectMatcher {
    const random = this.#random;
    const one = (): string =>
      random.pick(['eu.>', 'us.*.log', `*.${random.below(this.#users)}.>`, this.#subject(), '*.*.>']);
    return new SubjectMatcher(random.chance(0.8) ? [one()] : [one(), one()]);
  }
}

for (const seed of seedsUpTo(36)) {
  test(`a long store agrees with a plain list through background work and restarts (SIM_SEED=${seed})`, async () => {
    const run = new RandomRun(seed);
    for (let step = 0; step < 400; step++) await run.step();
  });
}

/** 6,400 messages in 100 blocks and 12 spans. Every 1,600th has the subject `rare.0`. */
function filled(): LongStore {
  const long = new LongStore(64);
  for (let seq = 0; seq < 6400; seq += 8) {
    long.add(
      Array.from({ length: 8 }, (_, at) =>
        (seq + at) % 1600 === 800 ? 'rare.0' : `r${at % 4}.${((seq + at) * 7919) % 997}`,
      ),
    );
  }
  return long;
}

test("one subject's history reads the blocks of its messages, and a page of each span", async () => {
  const long = filled();
  long.settle();
  for (const subject of ['rare.0', 'rare.*']) {
    await long.restart();
    long.reads.clear();
    assert.deepEqual(matchingSeqs(long.store, new SubjectMatcher([subject])), [801, 2401, 4001, 5601]);
    assert.ok(long.reads.get(BLOCK_PAGES)! <= 5, `${long.reads.get(BLOCK_PAGES)} blocks`);
    assert.ok(long.reads.get(SPAN_PAGES)! <= 14, `${long.reads.get(SPAN_PAGES)} pages of spans`);
  }
});

test('after a restart, the count at a mark reads no block', async () => {
  const long = filled();
  const filter = new SubjectMatcher(['r1.>']);
  assert.equal(long.store.counts.quickly(filter, 3001), undefined);
  long.store.counts.keep(filter).follow(3001);
  long.settle();
  await long.restart();
  long.reads.clear();
  assert.equal(long.store.counts.quickly(filter, 3001), long.matching(filter, 3001).length);
  assert.equal(long.reads.size, 0);
});

test("after a restart, the first removal has the links made, and later ones know a subject's next message", async () => {
  const long = new LongStore(64, true);
  for (let round = 0; round < 20; round++) long.add(Array.from({ length: 64 }, (_, key) => `key.${key}`));
  long.settle();
  await long.restart();
  const { store } = long;
  const runtime = new FakeRuntime();
  const upkeep = new StoreUpkeep(store, new BlockCache(0), runtime);
  store.remove(1, true);
  upkeep.schedule();
  for (let turn = 0; turn < 40; turn++) {
    await quiet();
    runtime.advance(0);
  }
  const id = store.subjectOf(2);
  for (let seq = 2; seq + 64 <= store.lastSeq; seq += 64) {
    store.remove(seq, true);
    assert.equal(store.subjects.firstBound(id), seq + 64);
  }
});

test('the local pages shrink with the stream, and go with its last message', () => {
  const long = filled();
  const localBytes = (): number =>
    long.keysWith(isLocalPage).reduce((sum, key) => sum + long.pages.get(key)!.length, 0);
  long.settle();
  const whole = localBytes();
  for (let round = 0; round < 30; round++) {
    long.add(Array.from({ length: 64 }, (_, at) => `r${at % 4}.${(round * 64 + at) % 997}`));
    long.removeBelow(long.store.firstSeq + 64);
    long.settle();
  }
  assert.ok(localBytes() < whole * 1.6, `${localBytes()} bytes after ${whole}`);
  long.remove((seq) => seq % 10 !== 0);
  for (let entry = 0; entry < 60; entry++) long.store.table.compact();
  long.settle();
  assert.ok(localBytes() < whole / 4, `${localBytes()} bytes after ${whole}`);
  long.remove(() => true);
  long.settle();
  assert.deepEqual([...long.pages.keys()], []);
});

test('a span whose page is lost is built again', () => {
  const long = filled();
  long.settle();
  const lost = long.keysWith((prefix) => prefix === SPAN_PAGES).filter((key) => !key.endsWith('000'));
  for (const key of lost) long.pages.delete(key);
  const filter = new SubjectMatcher(['rare.0']);
  assert.deepEqual(matchingSeqs(long.store, filter), long.matching(filter));
  long.settle();
  long.reads.clear();
  assert.deepEqual(matchingSeqs(long.store, filter), long.matching(filter));
  assert.ok(long.reads.get(BLOCK_PAGES)! <= 5);
});
