/** Writes bytes and numbers into buffers, and enlarges a buffer when its space is used up. */

const ZERO = 0x30;
const MAX_INT32 = 0x7fffffff;
/** Larger numbers are written in two parts, each of which is a 32-bit integer. */
const BILLION = 1e9;

/** Up to this length a loop over eight bytes at a time is faster than a call into native code. */
const LOOP_BYTES = 64;

/** Copies `source[start, end)` to `target` at `at`. Returns where the copy ends. */
export function copyBytes(target: Buffer, at: number, source: Buffer, start: number, end: number): number {
  if (end - start > LOOP_BYTES) {
    source.copy(target, at, start, end);
    return at + end - start;
  }
  let to = at;
  let from = start;
  for (; from + 8 <= end; from += 8, to += 8) {
    target[to] = source[from]!;
    target[to + 1] = source[from + 1]!;
    target[to + 2] = source[from + 2]!;
    target[to + 3] = source[from + 3]!;
    target[to + 4] = source[from + 4]!;
    target[to + 5] = source[from + 5]!;
    target[to + 6] = source[from + 6]!;
    target[to + 7] = source[from + 7]!;
  }
  while (from < end) target[to++] = source[from++]!;
  return to;
}

/** Outside these lengths, copying without a DataView is faster. */
const MIN_WORDS_BYTES = 16;
const MAX_WORDS_BYTES = 128;

/**
 * Copies from buffers that often stay the same between two calls, like the record that a consumer reads. It copies
 * 32-bit words through DataViews, which it creates when a source is used for the second time. That is faster than a
 * call into native code, and than a loop over bytes.
 */
export class WordCopier {
  #source: Buffer | undefined;
  #sourceView: DataView | undefined;
  #target: Buffer | undefined;
  #targetView: DataView | undefined;

  /** Copies `source[start, end)` to `target` at `at`. Returns where the copy ends. */
  copy(target: Buffer, at: number, source: Buffer, start: number, end: number): number {
    const length = end - start;
    if (length < MIN_WORDS_BYTES || length > MAX_WORDS_BYTES) return copyBytes(target, at, source, start, end);
    if (source !== this.#source) {
      this.#source = source;
      this.#sourceView = undefined;
      return copyBytes(target, at, source, start, end);
    }
    if (target !== this.#target) {
      this.#target = target;
      this.#targetView = viewOf(target);
    }
    this.#sourceView ??= viewOf(source);
    return copyWords(this.#targetView!, at, this.#sourceView, start, end);
  }

  /** Releases the last buffers. */
  clear(): void {
    this.#source = this.#sourceView = this.#target = this.#targetView = undefined;
  }
}

function viewOf(buffer: Buffer): DataView {
  return new DataView(buffer.buffer, buffer.byteOffset, buffer.length);
}

function copyWords(target: DataView, at: number, source: DataView, start: number, end: number): number {
  let to = at;
  let from = start;
  for (; from + 16 <= end; from += 16, to += 16) {
    target.setInt32(to, source.getInt32(from, true), true);
    target.setInt32(to + 4, source.getInt32(from + 4, true), true);
    target.setInt32(to + 8, source.getInt32(from + 8, true), true);
    target.setInt32(to + 12, source.getInt32(from + 12, true), true);
  }
  for (; from + 4 <= end; from += 4, to += 4) target.setInt32(to, source.getInt32(from, true), true);
  for (; from < end; from++, to++) target.setUint8(to, source.getUint8(from));
  return to;
}

/** Writes `value` in decimal. Returns where it ends. */
export function writeDecimal(target: Buffer, at: number, value: number): number {
  if (value < BILLION) return writePaddedDecimal(target, at, value, decimalBytes(value));
  const high = Math.floor(value / BILLION);
  return writePaddedDecimal(target, writeDecimal(target, at, high), value - high * BILLION, 9);
}

/** The bytes that `writeDecimal` needs for `value`. */
export function decimalBytes(value: number): number {
  let digits = 1;
  let bound = 10;
  for (; value >= bound * 1000; bound *= 10_000) digits += 4;
  for (; value >= bound; bound *= 10) digits++;
  return digits;
}

/** Writes a value below a billion with exactly `digits` digits, with leading zeros. Returns where it ends. */
export function writePaddedDecimal(target: Buffer, at: number, value: number, digits: number): number {
  const end = at + digits;
  let rest = value;
  for (let to = end - 1; to >= at; to--) {
    // V8 compiles a division of 32-bit integers to a multiplication.
    const tenth = ((rest | 0) / 10) | 0;
    target[to] = ZERO + (rest - tenth * 10);
    rest = tenth;
  }
  return end;
}

/**
 * Returns a buffer of at least `bytes`, and at least twice the size of `buffer`, that starts with its first `used`
 * bytes.
 */
export function enlarged(buffer: Buffer, used: number, bytes: number): Buffer {
  const larger = Buffer.allocUnsafeSlow(Math.max(bytes, buffer.length * 2));
  buffer.copy(larger, 0, 0, used);
  return larger;
}

/** Writes a number that is not negative with seven bits per byte, lowest first. Returns where it ends. */
export function writeVarint(target: Buffer, at: number, value: number): number {
  let rest = value;
  let to = at;
  for (; rest > MAX_INT32; rest = Math.floor(rest / 0x80)) target[to++] = (rest % 0x80) | 0x80;
  // Bitwise operations are faster, but only hold 32 bits.
  for (; rest >= 0x80; rest >>>= 7) target[to++] = (rest & 0x7f) | 0x80;
  target[to] = rest;
  return to + 1;
}

/** The bytes that `writeVarint` needs for `value`. */
export function varintBytes(value: number): number {
  let bytes = 1;
  for (let bound = 0x80; value >= bound; bound *= 0x80) bytes++;
  return bytes;
}

/** A copy of `source[start, end)` that may be kept for long. One from Node's pool would keep 8 KiB alive. */
export function unpooledCopy(source: Buffer, start = 0, end = source.length): Buffer {
  const copy = Buffer.alloc(end - start);
  copyBytes(copy, 0, source, start, end);
  return copy;
}
