/** Sorts many distinct sequences quickly: each is marked in a bitmap, which is then read in order. */
import type { Sliced } from '../../base/concurrency/slices.ts';
import { ASCENDING, sortPart } from './sliced-sort.ts';

/** Up to this many values are sorted by comparison. */
const MAX_COMPARED = 16_384;
/** If the values are spread more thinly than this, the bitmap would take more memory than they do. */
const MAX_NUMBERS_PER_VALUE = 64;
/** Largest range of values that 32-bit operations can handle. */
const MAX_SPAN = 2 ** 31;
const VALUES_PER_SLICE = 131_072;
const WORDS_PER_SLICE = 8192;

/** Sorts `values`, which must be distinct integers, in ascending order and in place. */
export function* sortDistinct(values: Float64Array): Sliced<void> {
  if (values.length <= MAX_COMPARED) {
    values.sort();
    return;
  }
  const bounds = { least: Infinity, greatest: -Infinity };
  for (let at = 0; at < values.length; at += VALUES_PER_SLICE) {
    widen(bounds, values.subarray(at, at + VALUES_PER_SLICE));
    yield;
  }
  const span = bounds.greatest - bounds.least + 1;
  if (span > Math.min(MAX_SPAN, values.length * MAX_NUMBERS_PER_VALUE)) {
    yield* sortPart(values, { from: 0, to: values.length }, ASCENDING);
    return;
  }
  const words = new Int32Array((span >>> 5) + 1);
  for (let at = 0; at < values.length; at += VALUES_PER_SLICE) {
    mark(words, bounds.least, values.subarray(at, at + VALUES_PER_SLICE));
    yield;
  }
  for (let word = 0, at = 0; word < words.length; word += WORDS_PER_SLICE) {
    at += readMarks(words.subarray(word, word + WORDS_PER_SLICE), bounds.least + word * 32, values.subarray(at));
    yield;
  }
}

function widen(bounds: { least: number; greatest: number }, values: Float64Array): void {
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!;
    if (value < bounds.least) bounds.least = value;
    if (value > bounds.greatest) bounds.greatest = value;
  }
}

/** `least`: the value of the first bit. */
function mark(words: Int32Array, least: number, values: Float64Array): void {
  for (let i = 0; i < values.length; i++) {
    const bit = (values[i]! - least) | 0;
    words[bit >>> 5]! |= 1 << (bit & 31);
  }
}

/** Writes the marked values to `into`, and returns their number. */
function readMarks(words: Int32Array, least: number, into: Float64Array): number {
  let at = 0;
  for (let word = 0; word < words.length; word++) {
    for (let bits = words[word]!; bits !== 0; bits &= bits - 1) {
      into[at++] = least + ((word << 5) | (31 - Math.clz32(bits & -bits)));
    }
  }
  return at;
}
