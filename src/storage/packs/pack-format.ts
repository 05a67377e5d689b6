/**
 * Encodes and decodes a pack: several records of one group that have left the Raft log, stored as one value. Its
 * content is a byte for the codec (0 none, 1 Brotli), then for each record, in order and with numbers as varints:
 *
 *     step of the index | term * 2, plus 1 if compacted | length of the body | u32 previous checksum
 *     | if compacted: u32 original checksum | body
 *
 * The rest of a record's header follows from these, so a record comes out of its pack as it went in.
 */
import { promisify } from 'node:util';
import { writeVarint } from '../../base/bytes/byte-writing.ts';
import { lowerBound } from '../../base/collections/lower-bound.ts';
import { ByteReader } from '../../base/bytes/byte-cursors.ts';
import {
  allocateRecord,
  chainChecksum,
  isCompacted,
  previousChecksum,
  RECORD_HEADER_BYTES,
  sealRecord,
} from '../format/record.ts';
import type { BodySpan, Entry, GroupId, LogIndex, Term } from '../format/entry.ts';

const PLAIN = 0;
const BROTLI = 1;
/** Faster than deflate at its default level, with smaller results. Higher levels are several times slower. */
const BROTLI_QUALITY = 4;
/** Up to this size a codec takes less time than the way to another thread and back. */
const AT_ONCE_BYTES = 16 * 1024;
const MAX_HEADER_BYTES = 32;
/** Memory of a record's location in an open pack. */
const LOCATION_BYTES = 32;

/** An entry for a pack, with its own body or a trimmed one. */
export interface PackedEntry {
  readonly entry: Entry;
  readonly body: Buffer;
}

/** `entries`: ascending, all of the kind `normal`. Data that a codec doesn't shorten is stored plain. */
export async function encodePack(entries: readonly PackedEntry[], shouldCompress: boolean): Promise<Buffer> {
  const content = Buffer.allocUnsafe(entries.reduce((sum, { body }) => sum + MAX_HEADER_BYTES + body.length, 1));
  let at = content.writeUInt8(PLAIN);
  let index = 0;
  for (const { entry, body } of entries) {
    const isTrimmed = body !== entry.body || isCompacted(entry.record);
    at = writeVarint(content, at, entry.index - index);
    at = writeVarint(content, at, entry.term * 2 + Number(isTrimmed));
    at = writeVarint(content, at, body.length);
    at = content.writeUInt32BE(previousChecksum(entry.record), at);
    if (isTrimmed) at = content.writeUInt32BE(chainChecksum(entry.record), at);
    at += body.copy(content, at);
    index = entry.index;
  }
  const compressed = shouldCompress ? await compress(content.subarray(1, at)) : undefined;
  const isShorter = compressed !== undefined && compressed.length < at - 1;
  return isShorter ? Buffer.concat([Buffer.of(BROTLI), compressed]) : content.subarray(0, at);
}

/** `content` must have passed its checksum. `bodyBytes`: about the size of its bodies. */
export async function decodePack(group: GroupId, content: Buffer, bodyBytes: number): Promise<OpenPack> {
  const records = content.subarray(1);
  return new OpenPack(group, content[0] === BROTLI ? await decompress(records, bodyBytes) : records);
}

export class OpenPack {
  readonly indexes: LogIndex[] = [];
  readonly #group: GroupId;
  readonly #records: Buffer;
  /** Where each record continues after the step of its index. */
  readonly #starts: number[] = [];
  /** Where the body of each record begins and ends. */
  readonly #bodies: number[] = [];
  #lastPosition = 0;

  constructor(group: GroupId, records: Buffer) {
    this.#group = group;
    this.#records = records;
    let index = 0;
    for (const reader = new ByteReader(records); reader.at < records.length;) {
      index += reader.varint();
      this.indexes.push(index as LogIndex);
      this.#starts.push(reader.at);
      const checksumBytes = reader.varint() % 2 === 1 ? 8 : 4;
      const bodyBytes = reader.varint();
      reader.at += checksumBytes + bodyBytes;
      this.#bodies.push(reader.at - bodyBytes, reader.at);
    }
  }

  /** Memory that the pack takes. */
  get bytes(): number {
    return this.#records.length + this.indexes.length * LOCATION_BYTES;
  }

  has(index: LogIndex): boolean {
    return this.#positionOf(index) >= 0;
  }

  /** Undefined if the pack has no such entry. */
  entry(index: LogIndex): Entry | undefined {
    const position = this.#positionOf(index);
    return position < 0 ? undefined : this.#build(index, this.#starts[position]!);
  }

  /** Like `entry`, without a copy. */
  findBody(index: LogIndex, into: BodySpan): boolean {
    const position = this.#positionOf(index);
    if (position < 0) return false;
    into.buffer = this.#records;
    into.start = this.#bodies[2 * position]!;
    into.end = this.#bodies[2 * position + 1]!;
    return true;
  }

  /** -1 if the pack has no such entry. Readers mostly want the entry after the last one. */
  #positionOf(index: LogIndex): number {
    const { indexes } = this;
    const next = this.#lastPosition + 1;
    const position = indexes[next] === index ? next : this.#search(index);
    if (indexes[position] !== index) return -1;
    return (this.#lastPosition = position);
  }

  #search(index: LogIndex): number {
    const { indexes } = this;
    return lowerBound(indexes.length, (at) => indexes[at]! < index);
  }

  #build(index: LogIndex, start: number): Entry {
    const records = this.#records;
    const reader = new ByteReader(records, start);
    const termAndMark = reader.varint();
    const bodyBytes = reader.varint();
    const isTrimmed = termAndMark % 2 === 1;
    const bodyStart = reader.at + (isTrimmed ? 8 : 4);
    const record = allocateRecord(bodyBytes, 'pooled');
    records.copy(record, RECORD_HEADER_BYTES, bodyStart, bodyStart + bodyBytes);
    return sealRecord(record, {
      kind: 'normal',
      group: this.#group,
      index,
      term: Math.floor(termAndMark / 2) as Term,
      previousChecksum: records.readUInt32BE(reader.at),
      originalChecksum: isTrimmed ? records.readUInt32BE(reader.at + 4) : undefined,
    });
  }
}

/** Loaded when it is first needed, so that it doesn't lengthen every start. */
function zlib() {
  return process.getBuiltinModule('node:zlib');
}

function compress(data: Buffer): Buffer | Promise<Buffer> {
  const { brotliCompress, brotliCompressSync, constants } = zlib();
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: BROTLI_QUALITY,
    [constants.BROTLI_PARAM_SIZE_HINT]: data.length,
    [constants.BROTLI_PARAM_LGWIN]: 18,
  };
  if (data.length <= AT_ONCE_BYTES) return brotliCompressSync(data, { params });
  return promisify(brotliCompress)(data, { params, chunkSize: data.length >>> 1 });
}

function decompress(data: Buffer, aboutBytes: number): Buffer | Promise<Buffer> {
  const { brotliDecompress, brotliDecompressSync } = zlib();
  if (aboutBytes <= AT_ONCE_BYTES) return brotliDecompressSync(data);
  // One chunk for everything takes one call of the thread pool.
  return promisify(brotliDecompress)(data, { chunkSize: aboutBytes + (aboutBytes >>> 2) });
}
