/**
 * Writes and reads binary fields, one after another. Numbers of a fixed size are big-endian. A varint has seven bits per
 * byte, lowest first, so that a small number costs one byte.
 */
import { InvariantError } from '../errors.ts';
import { enlarged, writeVarint } from './byte-writing.ts';

/** Room for the fixed fields of any frame. */
const INITIAL_BYTES = 64;
/** The longest varints of a safe integer, and of any 64 bits. */
const SAFE_VARINT_BYTES = 8;
const MAX_VARINT_BYTES = 10;
/** The first byte of a signed number has six bits for its magnitude. */
const FIRST_BYTE_VALUES = 64;

/** Appends fields to a buffer, which grows if they don't fit. A number outside its field's range throws. */
export class ByteWriter {
  #buffer: Buffer;
  #length = 0;

  /**
   * Pass a buffer of the frame's size to avoid that a large frame is copied while it grows. Pass an empty one if the
   * writer lives long: the default comes from Node's pool, where 64 bytes keep 8 KiB alive.
   */
  constructor(buffer: Buffer = Buffer.allocUnsafe(INITIAL_BYTES)) {
    this.#buffer = buffer;
  }

  get length(): number {
    return this.#length;
  }

  u8(value: number): this {
    this.#length = this.#withCapacity(1).writeUInt8(value, this.#length);
    return this;
  }

  u16(value: number): this {
    this.#length = this.#withCapacity(2).writeUInt16BE(value, this.#length);
    return this;
  }

  u32(value: number): this {
    this.#length = this.#withCapacity(4).writeUInt32BE(value, this.#length);
    return this;
  }

  f64(value: number): this {
    this.#length = this.#withCapacity(8).writeDoubleBE(value, this.#length);
    return this;
  }

  /** Writes a safe integer that is not negative. */
  varint(value: number): this {
    this.#length = writeVarint(this.#withCapacity(SAFE_VARINT_BYTES), this.#length, value);
    return this;
  }

  /**
   * Writes a safe integer as a varint whose lowest bit holds the sign. The first byte is written on its own, because the
   * doubled value may not be a safe integer.
   */
  signed(value: number): this {
    const magnitude = value < 0 ? -value - 1 : value;
    const rest = Math.floor(magnitude / FIRST_BYTE_VALUES);
    this.u8((magnitude - rest * FIRST_BYTE_VALUES) * 2 + (value < 0 ? 1 : 0) + (rest > 0 ? 0x80 : 0));
    return rest > 0 ? this.varint(rest) : this;
  }

  /** Writes UTF-8, after a varint with its size. */
  sizedText(value: string): this {
    const bytes = Buffer.byteLength(value);
    this.varint(bytes);
    this.#length += this.#withCapacity(bytes).write(value, this.#length);
    return this;
  }

  /** Copies `value`, after a varint with its size. */
  sizedBytes(value: Buffer): this {
    return this.varint(value.length).bytes(value);
  }

  /** Copies `value`, without its length. */
  bytes(value: Buffer): this {
    this.#length += value.copy(this.#withCapacity(value.length), this.#length);
    return this;
  }

  /** Returns what was written, without copying it. */
  finish(): Buffer {
    return this.#length === this.#buffer.length ? this.#buffer : this.#buffer.subarray(0, this.#length);
  }

  /** Returns a copy of what was written. */
  copy(): Buffer {
    return Buffer.from(this.finish());
  }

  /** Empties the writer. Later writes overwrite what `finish` has returned. */
  clear(): void {
    this.#length = 0;
  }

  #withCapacity(bytes: number): Buffer {
    const needed = this.#length + bytes;
    if (needed > this.#buffer.length) this.#buffer = enlarged(this.#buffer, this.#length, needed);
    return this.#buffer;
  }
}

/**
 * Never reads outside its source: fields after the end are zero or empty, and set `isCut`. A decoder reads all fields
 * and checks once. A loop over a count from the source must also stop at `isCut`.
 */
export class ByteReader {
  readonly #source: Buffer;
  #isStrict = false;
  /** Where the next field begins. */
  at: number;

  constructor(source: Buffer, at = 0) {
    this.#source = source;
    this.at = at;
  }

  /** Returns a reader that throws instead of being cut, for bytes that only damage or a bug can have cut. */
  static strict(source: Buffer): ByteReader {
    const reader = new ByteReader(source);
    reader.#isStrict = true;
    return reader;
  }

  /** True if the source ended before a field that was read. */
  get isCut(): boolean {
    return this.at > this.#source.length;
  }

  /** True if the fields that were read fill the source exactly. */
  get isAtEnd(): boolean {
    return this.at === this.#source.length;
  }

  u8(): number {
    return this.#source[this.at++] ?? this.#cut();
  }

  u16(): number {
    return this.skip(2) ? this.#source.readUInt16BE(this.at - 2) : 0;
  }

  u32(): number {
    return this.skip(4) ? this.#source.readUInt32BE(this.at - 4) : 0;
  }

  f64(): number {
    return this.skip(8) ? this.#source.readDoubleBE(this.at - 8) : 0;
  }

  /** A number of more than `maxBytes` counts as a cut. */
  varint(maxBytes = MAX_VARINT_BYTES): number {
    let byte = this.u8();
    let value = byte & 0x7f;
    for (let bytes = 1, scale = 0x80; byte >= 0x80; bytes++, scale *= 0x80) {
      if (bytes === maxBytes) return this.#cut();
      byte = this.u8();
      value += (byte & 0x7f) * scale;
    }
    return value;
  }

  signed(): number {
    const first = this.u8();
    const magnitude = ((first & 0x7f) >> 1) + (first < 0x80 ? 0 : this.varint() * FIRST_BYTE_VALUES);
    return (first & 1) === 0 ? magnitude : -magnitude - 1;
  }

  sizedText(): string {
    return this.text(this.varint());
  }

  /** Returns a view. */
  sizedBytes(): Buffer {
    const length = this.varint();
    return this.skip(length) ? this.#source.subarray(this.at - length, this.at) : this.rest();
  }

  /** Reads `length` bytes of UTF-8. */
  text(length: number): string {
    return this.skip(length) ? this.#source.toString('utf8', this.at - length, this.at) : '';
  }

  /** Returns a view of all remaining bytes. */
  rest(): Buffer {
    const rest = this.#source.subarray(this.at);
    this.at += rest.length;
    return rest;
  }

  /** Returns false if the source ends within the next `bytes`. */
  skip(bytes: number): boolean {
    this.at += bytes;
    if (!this.isCut) return true;
    this.#cut();
    return false;
  }

  #cut(): 0 {
    if (this.#isStrict) throw new InvariantError('a binary field is cut off');
    this.at = this.#source.length + 1;
    return 0;
  }
}
