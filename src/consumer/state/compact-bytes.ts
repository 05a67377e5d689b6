/**
 * Writes and reads the compact binary form of values in progress entries and checkpoint pages. Numbers take seven bits
 * per byte, low bits first, so that small differences between sequences cost one byte.
 */
import { enlarged, writeVarint } from '../../base/bytes/byte-writing.ts';
import { invariant, InvariantError } from '../../base/errors.ts';

const INITIAL_BYTES = 64;
const MAX_VARINT_BYTES = 8;
/** The first byte of a signed number has six bits for its magnitude. */
const FIRST_BYTE_VALUES = 64;
const NO_BYTES = Buffer.alloc(0);

/** Appends values to a buffer that doubles its size when full. */
export class CompactWriter {
  #buffer: Buffer;
  #length = 0;

  /** `isKept`: the writer lives long, so it takes nothing from Node's pool, where 64 bytes keep 8 KiB alive. */
  constructor({ isKept = false } = {}) {
    this.#buffer = isKept ? NO_BYTES : Buffer.allocUnsafe(INITIAL_BYTES);
  }

  get length(): number {
    return this.#length;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#length++] = value;
  }

  /** Writes a non-negative safe integer. */
  number(value: number): void {
    this.#reserve(MAX_VARINT_BYTES);
    this.#length = writeVarint(this.#buffer, this.#length, value);
  }

  /**
   * Writes a safe integer of either sign. The lowest bit holds the sign. The first byte is written on its own, because
   * the doubled value may not be a safe integer.
   */
  signed(value: number): void {
    const magnitude = value < 0 ? -value - 1 : value;
    const rest = Math.floor(magnitude / FIRST_BYTE_VALUES);
    this.byte((magnitude - rest * FIRST_BYTE_VALUES) * 2 + (value < 0 ? 1 : 0) + (rest > 0 ? 0x80 : 0));
    if (rest > 0) this.number(rest);
  }

  text(value: string): void {
    const bytes = Buffer.byteLength(value);
    this.number(bytes);
    this.#reserve(bytes);
    this.#length += this.#buffer.write(value, this.#length);
  }

  bytes(value: Uint8Array): void {
    this.number(value.length);
    this.#reserve(value.length);
    this.#buffer.set(value, this.#length);
    this.#length += value.length;
  }

  /** Empties the writer. Later writes overwrite the buffers that `view` returned. */
  clear(): void {
    this.#length = 0;
  }

  /** The bytes written so far, without a copy. */
  view(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  copy(): Buffer {
    return Buffer.from(this.view());
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed > this.#buffer.length) this.#buffer = enlarged(this.#buffer, this.#length, needed);
  }
}

/**
 * Reads what a `CompactWriter` wrote. If the bytes end early, they are damaged or this code has a bug: an assertion then
 * stops the group.
 */
export class CompactReader {
  readonly #buffer: Buffer;
  #offset: number;
  readonly #end: number;

  constructor(buffer: Buffer, start = 0, end = buffer.length) {
    this.#buffer = buffer;
    this.#offset = start;
    this.#end = end;
  }

  get atEnd(): boolean {
    return this.#offset >= this.#end;
  }

  byte(): number {
    if (this.#offset >= this.#end) throw new InvariantError('compact value ends early');
    return this.#buffer[this.#offset++]!;
  }

  number(): number {
    let value = 0;
    let scale = 1;
    for (let count = 0; count < MAX_VARINT_BYTES; count++) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
      scale *= 128;
    }
    invariant(false, 'compact number is too long');
  }

  signed(): number {
    const first = this.byte();
    const magnitude = ((first & 0x7f) >> 1) + (first < 0x80 ? 0 : this.number() * FIRST_BYTE_VALUES);
    return (first & 1) === 0 ? magnitude : -magnitude - 1;
  }

  text(): string {
    const bytes = this.bytes();
    return bytes.toString('utf8');
  }

  /** Reads length-prefixed bytes and returns a view of them. */
  bytes(): Buffer {
    const length = this.number();
    invariant(length <= this.#end - this.#offset, 'compact bytes end early');
    const start = this.#offset;
    this.#offset += length;
    return this.#buffer.subarray(start, this.#offset);
  }
}
