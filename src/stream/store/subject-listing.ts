/**
 * Lists a stream's subjects in order with their message counts, a page at a time. Only their ids and counts are
 * copied, as they are in the first slice, and only the page is sorted. A subject that is removed meanwhile loses its name,
 * and is left out.
 */
import type { Sliced } from '../../base/concurrency/slices.ts';
import type { SubjectCounts, SubjectFilter } from '../types.ts';
import { sortPart, type Order } from './sliced-sort.ts';
import type { SubjectIndex } from './subject-index.ts';

export function* subjectCounts(
  subjects: SubjectIndex,
  filter: SubjectFilter,
  { offset, limit }: { readonly offset: number; readonly limit: number },
): Sliced<SubjectCounts> {
  const most = subjects.maxMatching(filter);
  const [ids, counts, rows] = [new Uint32Array(most), new Uint32Array(most), new Uint32Array(most)];
  let total = 0;
  let latestGeneration = 0;
  yield* subjects.visit(filter, (id) => {
    latestGeneration = Math.max(latestGeneration, subjects.generationOf(id));
    ids[total] = id;
    counts[total] = subjects.countOf(id);
    rows[total] = total++;
  });
  yield* sortPart(rows.subarray(0, total), { from: offset, to: offset + limit }, orderOfBytes(subjects, ids));
  function* page(): Iterator<[string, number]> {
    for (const row of rows.subarray(offset, Math.min(total, offset + limit))) {
      const id = ids[row]!;
      // The id of a removed subject may have been given to another one.
      if (subjects.isLive(id) && subjects.generationOf(id) <= latestGeneration)
        yield [subjects.toString(id), counts[row]!];
    }
  }
  return { total, page: { [Symbol.iterator]: page } };
}

/** Compares positions in `ids`. */
function orderOfBytes(subjects: SubjectIndex, ids: Uint32Array): Order {
  const compareWith = (row: number, other: Buffer, otherStart: number, otherLength: number): number => {
    const id = ids[row]!;
    const bytes = subjects.segment(id);
    const start = subjects.startOf(id);
    const length = subjects.lengthOf(id);
    for (let i = 0, common = Math.min(length, otherLength); i < common; i++) {
      const difference = bytes[start + i]! - other[otherStart + i]!;
      if (difference !== 0) return difference;
    }
    return length - otherLength;
  };
  return {
    compare: (a, b) => compareWith(a, subjects.segment(ids[b]!), subjects.startOf(ids[b]!), subjects.lengthOf(ids[b]!)),
    against: (pivot) => {
      const copy = Buffer.from(subjects.bytesOf(ids[pivot]!));
      return (row) => compareWith(row, copy, 0, copy.length);
    },
  };
}
