/**
 * Writes the archive that `nats-server` restores before version 2.15, before compression: a tar file of the stream's
 * directory in its store. That has `meta.inf` with the configuration, `msgs/<n>.blk` with the messages, and
 * `obs/<name>/` for each consumer. The server builds its indexes from these.
 *
 * A message is `u32 length | u64 sequence | u64 time (ns) | u16 subject length | subject | [u32 headers length |
 * headers] | payload | checksum`, little-endian.
 */
import { hash } from 'node:crypto';
import { writeVarint } from '../base/bytes/byte-writing.ts';
import type { ArchivedMessage } from './archive-reader.ts';
import { highwayHash } from './highway-hash.ts';

const BLOCK_BYTES = 2 * 1024 * 1024;
/** A block needs a record for each of its sequences. After a wider gap, a new block begins instead. */
const WIDEST_GAP = 4096;
const RECORD_HEAD_BYTES = 22;
const CHECKSUM_BYTES = 8;
/** Flags in the length and in the sequence of a record. */
const HAS_HEADERS = 2 ** 31;
const IS_ERASED = 2n ** 63n;
/** The first byte of the server's binary files, which a version follows. */
const MAGIC = 22;
const TAR_BLOCK_BYTES = 512;
const TAR_NAME_BYTES = 100;
const NONE = Buffer.alloc(0);

/** A consumer that has an ack for everything that it has delivered. */
export interface StoredConsumer {
  readonly name: string;
  readonly config: object;
  readonly consumerSeq: number;
  readonly streamSeq: number;
}

/** Each method returns the next bytes of the archive. */
export class FileStoreWriter {
  readonly #stream: string;
  readonly #created: string;
  #records: Buffer[] = [];
  #bytes = 0;
  #block = 1;
  #key: Buffer;
  #lastSeq = 0;

  constructor(stream: string, created: string) {
    this.#stream = stream;
    this.#created = created;
    this.#key = keyOf(`${stream}-${this.#block}`);
  }

  begin(config: object): Buffer {
    return metaFiles('', this.#stream, { Created: this.#created, ...config });
  }

  consumer({ name, config, consumerSeq, streamSeq }: StoredConsumer): Buffer {
    const meta = metaFiles(`obs/${name}/`, `${this.#stream}/${name}`, {
      Created: this.#created,
      Name: name,
      ...config,
    });
    // The ack floor, the last delivery, and the numbers of pending and of redelivered messages.
    const state = binaryFile(2, [consumerSeq, streamSeq, consumerSeq, streamSeq, 0, 0]);
    return Buffer.concat([meta, tarFile(`obs/${name}/o.dat`, state)]);
  }

  message({ seq, timestampUs, ...parts }: ArchivedMessage): Buffer {
    const full = this.#bytes >= BLOCK_BYTES || seq - this.#lastSeq > WIDEST_GAP ? this.#closeBlock() : NONE;
    const erased = { subject: NONE, headers: NONE, payload: NONE };
    if (this.#bytes > 0)
      for (let gap = this.#lastSeq + 1; gap < seq; gap++) this.#add(BigInt(gap) | IS_ERASED, 0n, erased);
    this.#add(BigInt(seq), BigInt(timestampUs) * 1000n, parts);
    this.#lastSeq = seq;
    return full;
  }

  /** `lastSeq`: that of the stream. If its message is gone, an empty block remembers it. */
  end(lastSeq: number): Buffer {
    const files = [this.#closeBlock()];
    if (lastSeq > this.#lastSeq) {
      // Messages, bytes, first sequence and time, last sequence and time, gaps, and the last record's checksum.
      const index = Buffer.concat([binaryFile(1, [0, 0, lastSeq + 1, 0, lastSeq, 0, 0]), Buffer.alloc(CHECKSUM_BYTES)]);
      files.push(tarFile(`msgs/${this.#block}.blk`, NONE), tarFile(`msgs/${this.#block}.idx`, index));
    }
    return Buffer.concat([...files, Buffer.alloc(2 * TAR_BLOCK_BYTES)]);
  }

  #add(seq: bigint, timeNs: bigint, { subject, headers, payload }: Omit<ArchivedMessage, 'seq' | 'timestampUs'>): void {
    const headersLength = Buffer.alloc(headers.length > 0 ? 4 : 0);
    if (headers.length > 0) headersLength.writeUInt32LE(headers.length);
    const head = Buffer.alloc(RECORD_HEAD_BYTES);
    head.writeBigUInt64LE(seq, 4);
    head.writeBigUInt64LE(timeNs, 12);
    head.writeUInt16LE(subject.length, 20);
    const checksum = highwayHash(this.#key, Buffer.concat([head.subarray(4, 20), subject, headers, payload]));
    const record = Buffer.concat([head, subject, headersLength, headers, payload, checksum]);
    record.writeUInt32LE(record.length + (headers.length > 0 ? HAS_HEADERS : 0));
    this.#records.push(record);
    this.#bytes += record.length;
  }

  #closeBlock(): Buffer {
    if (this.#bytes === 0) return NONE;
    const file = tarFile(`msgs/${this.#block}.blk`, Buffer.concat(this.#records));
    this.#records = [];
    this.#bytes = 0;
    this.#key = keyOf(`${this.#stream}-${++this.#block}`);
    return file;
  }
}

function keyOf(text: string): Buffer {
  return hash('sha256', text, 'buffer');
}

function metaFiles(directory: string, key: string, json: object): Buffer {
  const content = Buffer.from(JSON.stringify(json));
  const sum = Buffer.from(highwayHash(keyOf(key), content).toString('hex'));
  return Buffer.concat([tarFile(`${directory}meta.inf`, content), tarFile(`${directory}meta.sum`, sum)]);
}

function binaryFile(version: number, numbers: readonly number[]): Buffer {
  const file = Buffer.alloc(2 + 10 * numbers.length);
  file.set([MAGIC, version]);
  return file.subarray(
    0,
    numbers.reduce((at, number) => writeVarint(file, at, number), 2),
  );
}

/** An entry in GNU tar's format, where a long name is the content of an entry of the type `L` before it. */
function tarFile(path: string, content: Buffer, type = '0'): Buffer {
  const name = Buffer.from(path);
  const head = Buffer.alloc(TAR_BLOCK_BYTES);
  name.copy(head, 0, 0, TAR_NAME_BYTES);
  head.write('0000600', 100);
  head.write(content.length.toString(8).padStart(11, '0'), 124);
  // The checksum counts its own field as blanks.
  head.write(`${' '.repeat(8)}${type}`, 148);
  head.write('ustar  ', 257);
  const sum = head.reduce((total, byte) => total + byte, 0);
  head.write(`${sum.toString(8).padStart(6, '0')}\0`, 148);
  const longName = name.length > TAR_NAME_BYTES ? tarFile('././@LongLink', name, 'L') : NONE;
  const padding = Buffer.alloc((TAR_BLOCK_BYTES - (content.length % TAR_BLOCK_BYTES)) % TAR_BLOCK_BYTES);
  return Buffer.concat([longName, head, content, padding]);
}
