/**
 * Compresses and decompresses a backup archive in S2's framing: a stream identifier, then chunks `u8 type | u24 length
 * | body`, little-endian. Each body starts with a masked CRC32C of its uncompressed data. Archives are written with
 * Snappy's compression, which is a part of S2, and read with all of S2.
 */
import { maskedCrc32c } from '../base/bytes/checksum.ts';
import { ArchiveError } from './archive-error.ts';
import { decodeBlock } from './s2-block.ts';

const COMPRESSED = 0x00;
const UNCOMPRESSED = 0x01;
const INDEX = 0x99;
const PADDING = 0xfe;
const STREAM_IDENTIFIER = 0xff;
const CHUNK_HEADER_BYTES = 4;
const CHECKSUM_BYTES = 4;
const IDENTIFIERS = ['S2sTwO', 'sNaPpY'];
/** Maximum uncompressed bytes per chunk. */
const MAX_BLOCK_BYTES = 4 * 1024 * 1024;
/** Allows for a block that compression made longer. */
const MAX_CHUNK_BYTES = MAX_BLOCK_BYTES + MAX_BLOCK_BYTES / 8;
/** A chunk is stored uncompressed if compression saves less than this part. */
const LEAST_GAIN = 1 / 8;

type Compress = (data: Buffer) => Buffer;

let loading: Promise<Compress> | undefined;

/**
 * The library has native code, and is loaded only when needed. Its results are copied, and it runs on this thread: V8
 * doesn't count the library's own buffers, and on other threads they kept hundreds of megabytes.
 */
export function loadCompress(): Promise<Compress> {
  return (loading ??= import('snappy').then(
    ({ default: snappy }) =>
      (data: Buffer) =>
        snappy.compressSync(data, { copyOutputData: true }),
  ));
}

/** Returns the chunk with which an archive begins. It has no data, and may be repeated between any two chunks. */
export function s2Identifier(): Buffer {
  return Buffer.concat([chunkHeader(STREAM_IDENTIFIER, IDENTIFIERS[0]!.length), Buffer.from(IDENTIFIERS[0]!)]);
}

export class S2Encoder {
  #begun = false;

  /** Encodes `data`, at most 4 MiB, as a chunk. */
  async encode(data: Buffer): Promise<Buffer> {
    return this.encodeNow(data, await loadCompress());
  }

  /** Encodes a small piece of data synchronously. `compress` undefined: stores it uncompressed. */
  encodeNow(data: Buffer, compress: ((data: Buffer) => Buffer) | undefined): Buffer {
    return this.#frame(data, compress?.(data));
  }

  #frame(data: Buffer, block: Buffer | undefined): Buffer {
    const pays = block !== undefined && block.length <= data.length * (1 - LEAST_GAIN);
    const chunk = encodeChunk(pays ? COMPRESSED : UNCOMPRESSED, data, pays ? block : data);
    if (this.#begun) return chunk;
    this.#begun = true;
    return Buffer.concat([s2Identifier(), chunk]);
  }
}

function encodeChunk(type: number, data: Buffer, body: Buffer): Buffer {
  const checksum = Buffer.allocUnsafe(CHECKSUM_BYTES);
  checksum.writeUInt32LE(maskedCrc32c(data));
  return Buffer.concat([chunkHeader(type, CHECKSUM_BYTES + body.length), checksum, body]);
}

function chunkHeader(type: number, length: number): Buffer {
  const header = Buffer.allocUnsafe(CHUNK_HEADER_BYTES);
  header.writeUInt8(type, 0);
  header.writeUIntLE(length, 1, 3);
  return header;
}

export class S2Decoder {
  #rest: Buffer = Buffer.alloc(0);
  #begun = false;

  /** True between two chunks, where the archive may end. */
  get atBoundary(): boolean {
    return this.#begun && this.#rest.length === 0;
  }

  /**
   * Decodes the next bytes of the archive, and passes the data of each complete chunk to `take`. @throws {ArchiveError}
   */
  decode(bytes: Buffer, take: (data: Buffer) => void): void {
    for (const data of this.blocks(bytes)) take(data);
  }

  /** Like `decode`, but decompresses each chunk only when it is asked for. All must be taken before the next call. */
  *blocks(bytes: Buffer): Generator<Buffer> {
    let input = this.#rest.length === 0 ? bytes : Buffer.concat([this.#rest, bytes]);
    while (input.length >= CHUNK_HEADER_BYTES) {
      const length = input.readUIntLE(1, 3);
      if (length > MAX_CHUNK_BYTES) throw new ArchiveError('s2: corrupt input');
      const end = CHUNK_HEADER_BYTES + length;
      if (input.length < end) break;
      const data = this.#decodeChunk(input[0]!, input.subarray(CHUNK_HEADER_BYTES, end));
      if (data !== undefined) yield data;
      input = input.subarray(end);
    }
    // Copied, because a view would keep the whole input in memory.
    this.#rest = Buffer.from(input);
  }

  #decodeChunk(type: number, body: Buffer): Buffer | undefined {
    if (type === STREAM_IDENTIFIER) {
      if (!IDENTIFIERS.includes(body.toString('latin1'))) throw new ArchiveError('s2: corrupt input');
      this.#begun = true;
      return undefined;
    }
    if (!this.#begun) throw new ArchiveError('s2: corrupt input');
    if (type === COMPRESSED || type === UNCOMPRESSED) return decodeData(type, body);
    if (type === PADDING || type === INDEX) return undefined;
    // Unknown types could be skipped, but then a chunk with a damaged type would be lost without an error.
    throw new ArchiveError('s2: unsupported input');
  }
}

function decodeData(type: number, body: Buffer): Buffer {
  if (body.length < CHECKSUM_BYTES) throw new ArchiveError('s2: corrupt input');
  const content = body.subarray(CHECKSUM_BYTES);
  if (type === UNCOMPRESSED && content.length > MAX_BLOCK_BYTES) throw new ArchiveError('s2: corrupt input');
  const data = type === COMPRESSED ? decodeBlock(content, MAX_BLOCK_BYTES) : content;
  if (maskedCrc32c(data) !== body.readUInt32LE(0)) throw new ArchiveError('s2: corrupt input');
  return data;
}
