/**
 * Encodes and decodes a column of integers as runs with equal steps. Sequences, times and sizes mostly change by little
 * or by the same amount, so a run of any length takes one to four bytes.
 *
 * The first byte of a run is `more (1 bit) | lowest 5 bits of the step | step is negative (1) | run repeats (1)`. With
 * `more`, the other bits of the step follow as a varint. If the run repeats, its length follows as a varint.
 */
import { writeVarint } from '../../base/bytes/byte-writing.ts';
import { ByteReader } from '../../base/bytes/byte-cursors.ts';

export type Numbers = Uint32Array | Float64Array;

/** No number takes more bytes than this. */
export const MAX_BYTES_PER_NUMBER = 8;

const REPEATS = 1;
const NEGATIVE = 2;
const MORE = 0x80;
const LOW_STEP_BITS = 5;
const LOW_STEPS = 1 << LOW_STEP_BITS;

/** Writes `values[0, count)`, which must be safe integers that are not negative. Returns where they end. */
export function writeRuns(target: Buffer, start: number, values: Numbers, count: number): number {
  let at = start;
  for (let from = 0; from < count;) {
    const step = values[from]! - (from === 0 ? 0 : values[from - 1]!);
    let to = from + 1;
    while (to < count && values[to]! - values[to - 1]! === step) to++;
    const size = Math.abs(step);
    const flags = (to - from > 1 ? REPEATS : 0) | (step < 0 ? NEGATIVE : 0);
    target[at++] = (size >= LOW_STEPS ? MORE : 0) | ((size & (LOW_STEPS - 1)) << 2) | flags;
    if (size >= LOW_STEPS) at = writeVarint(target, at, Math.floor(size / LOW_STEPS));
    if (to - from > 1) at = writeVarint(target, at, to - from);
    from = to;
  }
  return at;
}

/** Fills `values[0, count)` from the runs that begin at `start`. */
export function readRuns(source: Buffer, start: number, values: Numbers, count: number): void {
  if (values instanceof Uint32Array) readWords(source, start, values, count);
  else readFloats(source, start, values, count);
}

/**
 * Subject ids come in no order, so each is a run of its own, and decoding them is most of a search. Arithmetic modulo 2^32
 * gives the same words several times faster, and needs no branch for the sign, which a processor can't predict.
 */
function readWords(source: Buffer, start: number, values: Uint32Array, count: number): void {
  let value = 0;
  for (let at = 0, from = start; at < count;) {
    const first = source[from++]!;
    let step = (first >>> 2) & (LOW_STEPS - 1);
    for (let byte = first, shift = LOW_STEP_BITS; byte >= MORE; shift += 7) {
      byte = source[from++]!;
      step |= (byte & 0x7f) << shift;
    }
    const sign = -((first & NEGATIVE) >>> 1) | 0;
    step = ((step ^ sign) - sign) | 0;
    values[at++] = value = (value + step) | 0;
    if ((first & REPEATS) === 0) continue;
    const reader = new ByteReader(source, from);
    const end = Math.min(count, at - 1 + reader.varint());
    from = reader.at;
    while (at < end) values[at++] = value = (value + step) | 0;
  }
}

function readFloats(source: Buffer, start: number, values: Float64Array, count: number): void {
  const reader = new ByteReader(source, start);
  let value = 0;
  for (let at = 0; at < count;) {
    const first = reader.u8();
    let step = (first >>> 2) & (LOW_STEPS - 1);
    if (first >= MORE) step += reader.varint() * LOW_STEPS;
    if ((first & NEGATIVE) !== 0) step = -step;
    const end = (first & REPEATS) === 0 ? at + 1 : Math.min(count, at + reader.varint());
    while (at < end) values[at++] = value += step;
  }
}
