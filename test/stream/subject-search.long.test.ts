/** Compares everything that takes a filter with a naive search, while subjects are born, die and reuse ids. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import type { Runtime } from '../../src/base/runtime.ts';
import { runAtOnce, type Sliced } from '../../src/base/concurrency/slices.ts';
import { SubjectMatcher } from '../../src/base/matching/subjects.ts';
import type { LogIndex } from '../../src/raft/index.ts';
import { BlockCache } from '../../src/stream/store/block-cache.ts';
import { MatchScan } from '../../src/stream/store/match-scan.ts';
import { MessageStore } from '../../src/stream/store/message-store.ts';
import { allLastSeqs, lastSeqOf, nextSeqOf } from '../../src/stream/store/store-queries.ts';
import { Random } from '../sim/random.ts';
import { matchingSeqs } from './matching-seqs.ts';

/** The test reads each list at once, so no slice is left for later. */
const NO_TURNS = { defer: () => undefined } as unknown as Runtime;

class Run {
  readonly store = new MessageStore(
    { removed: () => undefined },
    { cache: new BlockCache(2 ** 26), readPage: () => assert.fail('nothing is stored') },
  );
  readonly held = new Map<number, Buffer>();
  readonly #random: Random;
  readonly #users: number;
  #index = 0;

  constructor(random: Random, users: number) {
    this.#random = random;
    this.#users = users;
  }

  add(count: number): void {
    for (let left = count; left > 0; left -= 100) {
      const index = ++this.#index;
      this.store.beginBatch(index as LogIndex, index as TimestampUs, 100);
      for (let i = 0; i < 100; i++) {
        const subject = Buffer.from(this.#tokens().join('.'));
        this.held.set(this.store.add(subject, 0, subject.length, 10), subject);
      }
      this.store.endBatch();
    }
  }

  remove(share: number): void {
    for (const seq of this.held.keys()) {
      if (this.#random.chance(share)) assert.equal(this.store.remove(seq, false), this.held.delete(seq));
    }
    this.store.table.compact();
  }

  filter(): SubjectMatcher {
    const random = this.#random;
    const subjects = Array.from({ length: random.pick([1, 1, 1, 1, 2, 20]) }, () => {
      const tokens = this.#tokens().map((token, at) => (random.chance(at === 1 ? 0.1 : 0.4) ? '*' : token));
      return (random.chance(0.5) ? tokens : [...tokens.slice(0, random.integer(1, 4)), '>']).join('.');
    });
    return new SubjectMatcher(subjects);
  }

  matching(filter: SubjectMatcher): number[] {
    const seqs: number[] = [];
    for (const [seq, subject] of this.held) if (filter.matches(subject, 0, subject.length)) seqs.push(seq);
    return seqs;
  }

  #tokens(): string[] {
    const random = this.#random;
    const tokens = [random.pick(['u', 'u', 'u', 'ü']), String(random.integer(0, this.#users))];
    for (let left = random.integer(0, 3); left > 0; left--) tokens.push(random.pick(['a', 'b', 'c', 'd', '']));
    return tokens;
  }
}

async function checkQueries(run: Run, random: Random): Promise<void> {
  const { store } = run;
  const filter = run.filter();
  const seqs = run.matching(filter);
  const from = random.integer(0, store.lastSeq + 2);
  const below = random.integer(from, store.lastSeq + 3);
  const later = seqs.filter((seq) => seq >= from);
  const lasts = [...new Map(seqs.map((seq) => [run.held.get(seq)!.toString(), seq])).values()].sort((a, b) => a - b);
  const listed = (): string => {
    const list = runAtOnce(allLastSeqs(store, filter, NO_TURNS));
    return `${list.first} ${list.seqs.join()}`;
  };
  const queries: [() => unknown, unknown][] = [
    [() => runAtOnce(lastSeqOf(store, filter)), seqs.at(-1) ?? 0],
    [() => runAtOnce(nextSeqOf(() => store, filter, from)), later[0] ?? 0],
    [() => store.counts.atOnce(filter, from), later.length],
    [() => store.counts.atOnce(filter, 0), seqs.length],
    [listed, `${lasts[0] ?? 0} ${lasts.join()}`],
    [() => matchingSeqs(store, filter, from, below).join(), later.filter((seq) => seq < below).join()],
  ];
  // Any of them may be the first to meet the filter.
  queries.push(...queries.splice(0, random.integer(0, queries.length)));
  for (const [query, expected] of queries) {
    assert.equal(await query(), expected, `${filter.subjects.join(' ')}: ${String(query)}`);
  }
}

const SIZES = [
  { users: 10, messages: 1000, rounds: 8, filters: 20 },
  { users: 300, messages: 3000, rounds: 8, filters: 20 },
  { users: 20_000, messages: 25_000, rounds: 4, filters: 6 },
];
const SEEDS = Number(process.env.SEEDS ?? 1);

for (let seed = 1; seed <= SEEDS; seed++) {
  for (const { users, messages, rounds, filters } of SIZES) {
    test(`queries by filter agree with a naive search among ${users} users (seed ${seed})`, async () => {
      const random = new Random(seed);
      const run = new Run(random, users);
      const readers = Array.from({ length: 4 }, () => run.filter()).map((filter) => ({
        filter,
        scan: new MatchScan(run.store, filter, 1),
      }));
      let building: Sliced<unknown> | undefined;
      for (let round = 0; round < rounds; round++) {
        run.add(messages);
        // This lookup stays half built while the subjects change.
        if (building?.next().done !== false) (building = run.store.subjects.prepare(run.filter())).next();
        run.remove(random.pick([0, 0.1, 0.1, 0.5, 0.99]));
        for (let i = 0; i < filters; i++) await checkQueries(run, random);
        for (const { filter, scan } of readers) {
          const expected = run.matching(filter).filter((seq) => seq >= scan.position);
          for (const seq of expected.slice(0, random.integer(0, expected.length + 1))) {
            while (scan.find() === 'paused');
            assert.equal(scan.position++, seq, filter.subjects.join(' '));
          }
        }
      }
    });
  }
}

test('a scan for a few subjects reads only the blocks that have them', () => {
  const run = new Run(new Random(1), 1_000_000);
  run.add(40_000);
  const filter = new SubjectMatcher([`*.${run.held.get(30_000)!.toString().split('.')[1]}`, '*.none.>']);
  run.store.subjects.select(filter);
  let read = 0;
  for (const block of run.store.table.blocks) {
    const { columns } = block;
    Object.defineProperty(block, 'columns', { get: () => (read++, columns) });
  }
  assert.deepEqual(matchingSeqs(run.store, filter), run.matching(filter));
  assert.ok(read <= 4, `${read} of ${run.store.table.blocks.length} blocks`);
});
