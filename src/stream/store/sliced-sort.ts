/** Sorts a long list of numbers, or one part of it, in place and in short steps that don't block the event loop. */
import type { Sliced } from '../../base/concurrency/slices.ts';

/** A range of at most this many values is sorted in one slice. */
const SORTED_PER_SLICE = 2048;
const COMPARED_PER_SLICE = 16_384;
/** The pivot is the median of this many values. */
const SAMPLES = 15;

type Values = Float64Array | Uint32Array;

/** The positions [from, to). */
interface Range {
  readonly from: number;
  readonly to: number;
}

export interface Order {
  readonly compare: (a: number, b: number) => number;
  /** Returns a function that compares a value with `pivot` as it is now, even if `pivot` changes between slices. */
  readonly against: (pivot: number) => (value: number) => number;
}

export const ASCENDING: Order = { compare: (a, b) => a - b, against: (pivot) => (value) => value - pivot };

/**
 * Gives the positions of `part` the values that a full sort would give them. This is a quicksort that skips the ranges
 * outside the part, so a small part takes about two comparisons for each value of the list.
 */
export function* sortPart(values: Values, part: Range, order: Order): Sliced<void> {
  const open: Range[] = [{ from: 0, to: values.length }];
  for (let range = open.pop(); range !== undefined; range = open.pop()) {
    if (range.to <= part.from || range.from >= part.to) continue;
    if (range.to - range.from <= SORTED_PER_SLICE) values.subarray(range.from, range.to).sort(order.compare);
    else open.push(...(yield* partition(values, range, order)));
    if (open.length > 0) yield;
  }
}

/** Moves values below a pivot to the front and those above it to the end. Returns these two ranges. */
function* partition(values: Values, range: Range, order: Order): Sliced<[Range, Range]> {
  const compare = order.against(pivotOf(values, range, order));
  const ends = { below: range.from, at: range.from, above: range.to };
  while (!partitionSome(values, ends, compare)) yield;
  return [
    { from: ends.above, to: range.to },
    { from: range.from, to: ends.below },
  ];
}

/** The values in [at, above) are not compared yet. Returns true if none is left. */
function partitionSome(
  values: Values,
  ends: { below: number; at: number; above: number },
  compare: (value: number) => number,
): boolean {
  let { below, at, above } = ends;
  for (let left = COMPARED_PER_SLICE; left > 0 && at < above; left--) {
    const value = values[at]!;
    const side = compare(value);
    if (side < 0) {
      values[at++] = values[below]!;
      values[below++] = value;
    } else if (side > 0) {
      values[at] = values[--above]!;
      values[above] = value;
    } else {
      at++;
    }
  }
  Object.assign(ends, { below, at, above });
  return at === above;
}

function pivotOf(values: Values, { from, to }: Range, order: Order): number {
  const distance = Math.floor((to - from) / SAMPLES);
  return Array.from({ length: SAMPLES }, (_, i) => values[from + i * distance]!).sort(order.compare)[SAMPLES >> 1]!;
}
