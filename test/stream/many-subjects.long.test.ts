/** Work on more subjects than one slice covers, while the stream changes between the slices. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runAtOnce, type Sliced } from '../../src/base/concurrency/slices.ts';
import { SubjectMatcher } from '../../src/base/matching/subjects.ts';
import { SubjectIndex } from '../../src/stream/store/subject-index.ts';
import { subjectCounts } from '../../src/stream/store/subject-listing.ts';
import type { SubjectFilter } from '../../src/stream/index.ts';
import { Random } from '../sim/random.ts';

const SUBJECTS = 40_000;
const subjectOf = (number: number): string => `k.${(number * 7919) % SUBJECTS}.${number % 4 === 0 ? 'b' : 'a'}`;

/** An index with one message for each subject, and its sequence in `lasts`. */
class Keys {
  readonly index = new SubjectIndex();
  readonly lasts = new Map<string, number>();
  #seq = 0;

  constructor() {
    for (let number = 0; number < SUBJECTS; number++) this.put(subjectOf(number));
  }

  put(subject: string): void {
    const id = this.index.intern(Buffer.from(subject), 0, subject.length);
    this.index.added(id, ++this.#seq);
    if (this.lasts.has(subject)) this.index.removed(id);
    this.lasts.set(subject, this.#seq);
  }

  remove(subject: string): void {
    if (this.lasts.delete(subject)) this.index.removed(this.index.find(Buffer.from(subject), 0, subject.length));
  }
}

/** Runs `work`, and `between` after each slice but the last. */
function interleaved<T>(work: Sliced<T>, between: () => void): T {
  for (let step = work.next(); ; step = work.next()) {
    if (step.done === true) return step.value;
    between();
  }
}

test('a visit sees each subject as it was at the start, whatever changes between the slices', () => {
  const keys = new Keys();
  const random = new Random(1);
  const filter = new SubjectMatcher(['k.*.a']);
  const expected = [...keys.lasts].filter(([subject]) => subject.endsWith('a'));
  const seen: [string, number][] = [];
  let pauses = 0;
  const visit = keys.index.visit(filter, (id) => seen.push([keys.index.toString(id), keys.index.exactLast(id)]));
  interleaved(visit, () => {
    pauses++;
    for (let i = 0; i < 2000; i++) {
      keys.put(subjectOf(random.integer(0, SUBJECTS)));
      keys.remove(subjectOf(random.integer(0, SUBJECTS)));
      keys.put(`k.new${pauses}-${i}.a`);
    }
  });
  assert.ok(pauses >= 2);
  assert.equal(seen.sort(([, a], [, b]) => a - b).join(), expected.join());
});

test('pages of subjects are sorted, and leave out none that stays while others come and go', () => {
  const keys = new Keys();
  const filter = new SubjectMatcher(['k.*.a']);
  const all = [...keys.lasts.keys()].filter((subject) => subject.endsWith('a')).sort();
  for (const offset of [0, 12_345, 29_000, 30_000]) {
    const { total, page } = runAtOnce(subjectCounts(keys.index, filter, { offset, limit: 3000 }));
    assert.equal(total, 30_000);
    assert.equal(
      [...page].join(),
      all
        .slice(offset, offset + 3000)
        .map((subject) => [subject, 1])
        .join(),
    );
  }
  let gone = 0;
  const { page } = interleaved(subjectCounts(keys.index, filter, { offset: 0, limit: Infinity }), () => {
    for (let i = 0; i < 100; i++) {
      keys.remove(subjectOf((gone += 7)));
      keys.put(`other.${gone}`);
    }
  });
  assert.ok(gone > 0);
  assert.equal(
    Array.from(page, ([subject]) => subject).join(),
    all.filter((subject) => keys.lasts.has(subject)).join(),
  );
});

/** A filter that counts the subjects that it is compared with. */
function countingFilter(subject: string): SubjectFilter & { compared: number } {
  const matcher = new SubjectMatcher([subject]);
  return {
    subjects: matcher.subjects,
    compared: 0,
    matches(buffer, start, end) {
      this.compared++;
      return matcher.matches(buffer, start, end);
    },
  };
}

test('a wide filter is compared with each subject once, and later only with new ones', () => {
  const keys = new Keys();
  const filter = countingFilter('*.*.b');
  runAtOnce(keys.index.prepare(filter));
  filter.compared = 0;
  keys.remove(subjectOf(5001));
  keys.put('k.takes-that-id.b');
  assert.deepEqual([keys.index.matching(filter).length, filter.compared], [10_001, 1]);
});

test('after the first filter of a shape, others are compared only with their matches, wherever the wildcards are', () => {
  const keys = new Keys();
  for (const shape of ['k.#.>', '*.#.>', '*.#.*', 'k.#.*']) {
    keys.index.select(countingFilter(shape.replace('#', '1')));
    keys.put(`k.2.${keys.lasts.size}`);
    const filter = countingFilter(shape.replace('#', '2'));
    const matches = keys.lasts.size - SUBJECTS + 1;
    assert.deepEqual([keys.index.matching(filter).length, filter.compared], [matches, matches], shape);
  }
});

test('one lookup serves the many shapes that begin with the same literal tokens', () => {
  const keys = new Keys();
  const filters = ['*', '*.*', '*.x', 'x.*', '*.*.x', '*.x.>', '>'].map((rest) => countingFilter(`k.7.${rest}`));
  keys.index.select(filters[0]);
  const bytes = keys.index.memoryBytes;
  for (const filter of filters.slice(1)) keys.index.select(filter);
  assert.deepEqual([keys.index.memoryBytes, Math.max(...filters.slice(1).map(({ compared }) => compared))], [bytes, 1]);
});

test('lookups take less memory than the subjects, and go when no filter uses them', () => {
  const keys = new Keys();
  for (let number = 0; number < 25_000; number++) keys.put(`k.more${number}.a`);
  const plain = keys.index.memoryBytes;
  keys.index.select(new SubjectMatcher(['k.>']));
  keys.index.select(new SubjectMatcher(['k.1.a', 'k.2.a']));
  assert.equal(keys.index.memoryBytes, plain);
  for (const subject of ['*.*.x', 'x.>', '*.1.>', '*.*.x.>', '*.*.*.x', '*.*.*.*']) {
    keys.index.select(new SubjectMatcher([subject]));
  }
  assert.ok(keys.index.memoryBytes > plain * 1.3 && keys.index.memoryBytes < plain * 1.5);
  for (let round = 0; round < 33_000; round++) {
    keys.put(`k.brief${round}.a`);
    keys.remove(`k.brief${round}.a`);
  }
  assert.ok(keys.index.memoryBytes < plain * 1.02);
});

test('the index gives its memory back when subjects go, wherever the remaining ones are', () => {
  const keys = new Keys();
  const full = keys.index.memoryBytes;
  assert.ok(full < SUBJECTS * 75, `${full / SUBJECTS} bytes for each subject`);
  for (let number = 0; number < SUBJECTS - 100; number++) keys.remove(subjectOf(number));
  assert.ok(keys.index.memoryBytes < full / 15, `${keys.index.memoryBytes} of ${full} bytes`);
  assert.equal(
    keys.index
      .matching(undefined)
      .map((id) => keys.index.toString(id))
      .join(),
    [...keys.lasts.keys()].join(),
  );
});
