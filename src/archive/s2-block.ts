/**
 * Decompresses one S2 block. S2 is Snappy's format, with the addition that a copy may use the previous distance again.
 * Blocks come from clients, so everything in them is checked.
 */
import { ByteReader } from '../base/bytes/byte-cursors.ts';
import { ArchiveError } from './archive-error.ts';

const LITERAL = 0;
const COPY_NEAR = 1;
const COPY_FAR = 2;
const MAX_LENGTH_BYTES = 5;

/** Decompresses `block` if the result has at most `maxBytes`. @throws {ArchiveError} */
export function decodeBlock(block: Buffer, maxBytes: number): Buffer {
  return new BlockDecoder(block).decode(maxBytes);
}

class BlockDecoder {
  readonly #block: Buffer;
  #at = 0;
  #output: Buffer = Buffer.alloc(0);
  #written = 0;
  /** How many bytes back in the output the previous copy instruction began to read. */
  #distance = 0;

  constructor(block: Buffer) {
    this.#block = block;
  }

  decode(maxBytes: number): Buffer {
    const header = new ByteReader(this.#block);
    const length = header.varint(MAX_LENGTH_BYTES);
    if (header.isCut || length > maxBytes) throw corrupt();
    this.#at = header.at;
    this.#output = Buffer.allocUnsafe(length);
    while (this.#at < this.#block.length) {
      const tag = this.#block[this.#at++]!;
      switch (tag & 3) {
        case LITERAL:
          this.#literal(tag >>> 2);
          break;
        case COPY_NEAR:
          this.#copyNear(tag);
          break;
        default:
          this.#copyFar(tag);
      }
    }
    if (this.#written !== length) throw corrupt();
    return this.#output;
  }

  /** Reads a little-endian number of this length. */
  #number(bytes: number): number {
    if (this.#at + bytes > this.#block.length) throw corrupt();
    const value = this.#block.readUIntLE(this.#at, bytes);
    this.#at += bytes;
    return value;
  }

  #literal(code: number): void {
    const length = (code < 60 ? code : this.#number(code - 59)) + 1;
    if (this.#at + length > this.#block.length || this.#written + length > this.#output.length) throw corrupt();
    this.#block.copy(this.#output, this.#written, this.#at, this.#at + length);
    this.#at += length;
    this.#written += length;
  }

  /** A short copy from up to 2 KiB back. A distance of 0 means S2's repeated distance. */
  #copyNear(tag: number): void {
    const code = (tag >>> 2) & 7;
    const distance = ((tag & 0xe0) << 3) | this.#number(1);
    if (distance !== 0) this.#copy(distance, code + 4);
    else this.#copy(this.#distance, this.#repeatLength(code));
  }

  #repeatLength(code: number): number {
    switch (code) {
      case 5:
        return this.#number(1) + 8;
      case 6:
        return this.#number(2) + 0x104;
      case 7:
        return this.#number(3) + 0x1_0004;
      default:
        return code + 4;
    }
  }

  #copyFar(tag: number): void {
    const distance = this.#number((tag & 3) === COPY_FAR ? 2 : 4);
    this.#copy(distance, (tag >>> 2) + 1);
  }

  #copy(distance: number, length: number): void {
    const from = this.#written - distance;
    if (distance === 0 || from < 0 || this.#written + length > this.#output.length) throw corrupt();
    const output = this.#output;
    if (distance >= length) output.copyWithin(this.#written, from, from + length);
    // The source overlaps the target, so the copied pattern repeats.
    else for (let i = 0; i < length; i++) output[this.#written + i] = output[from + i]!;
    this.#written += length;
    this.#distance = distance;
  }
}

/** The error in the reference server's words. */
function corrupt(): ArchiveError {
  return new ArchiveError('s2: corrupt input');
}
