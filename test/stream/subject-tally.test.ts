/** Compares a subject index that a tally has filled with one that has counted the same messages one by one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IDS_PER_PAGE, SubjectIndex } from '../../src/stream/store/subject-index.ts';
import { SubjectTally } from '../../src/stream/store/subject-tally.ts';
import { Random } from '../sim/random.ts';

/** An index as a restore has it after the pages of its subjects. */
function indexWith(subjects: number): SubjectIndex {
  const index = new SubjectIndex();
  for (let id = 0; id < subjects; id++) {
    const subject = Buffer.from(`s.${id}`);
    const row = Buffer.concat([Buffer.of(0, id % IDS_PER_PAGE, 0, subject.length), subject]);
    assert.ok(index.restorePage(Math.floor(id / IDS_PER_PAGE), row));
  }
  return index;
}

function figuresOf(index: SubjectIndex): object {
  const ids = Array.from({ length: index.idLimit }, (_, id) => id).filter((id) => index.isLive(id));
  return {
    size: index.size,
    subjects: ids.map((id) => [id, index.countOf(id), index.firstBound(id), index.exactLast(id)]),
  };
}

for (const subjects of [1, 200, 10_000]) {
  test(`a tally of ${subjects} subjects gives the counts and bounds of single messages`, () => {
    const random = new Random(subjects);
    const [expected, restored] = [indexWith(subjects), indexWith(subjects)];
    const tally = new SubjectTally(restored);
    for (let seq = 2 ** 32 - 10_000; seq < 2 ** 32 + 20_000; seq += random.integer(1, 3)) {
      const id = random.below(subjects);
      if (expected.isLive(id)) assert.equal(tally.lastOf(id), expected.lastBound(id));
      expected.added(id, seq);
      assert.ok(tally.add(id, seq));
    }
    tally.flush();
    assert.deepEqual(figuresOf(restored), figuresOf(expected));
  });
}

test('a tally refuses an unknown subject, also one whose row is in use', () => {
  const index = indexWith(2);
  const tally = new SubjectTally(index);
  assert.ok(tally.add(0, 1));
  assert.equal(tally.add(2, 2), false);
  tally.flush();
  assert.equal(index.countOf(0), 1);
});
