/**
 * Works out which stored log entries still hold live messages, for one block of a stream's index, and trims the removed
 * messages out of them. A stub, which is a prefix without content, replaces each of those, so that every live message
 * keeps its position.
 */
import { spend } from '../../base/concurrency/slices.ts';
import type { Entry, LogIndex, NeededEntries, NeededEntry } from '../../raft/index.ts';
import { BATCH_HEADER_BYTES, batchCount, ENTRY_HEADER_BYTES } from '../entries/entry-format.ts';
import { MESSAGE_PREFIX_BYTES } from '../messages/message-format.ts';
import { firstAtLeast } from '../store/block.ts';
import { BlockColumns } from '../store/block-columns.ts';
import { hasBit } from '../store/block-subjects.ts';

/** A record is compressed in any stream if it has many stubs, which are mostly zeros, and they are this share of it. */
const MAX_STUB_SHARE = 1 / 4;
const MANY_STUBS = 64;
const PAGE_EFFORT = 512;

export interface CheckpointedBlock {
  readonly page: Buffer;
  readonly removals: Buffer | undefined;
  readonly through: number;
  /** Fewest bytes that the stream counts for a message beyond subject, headers and payload. */
  readonly countedExtraBytes: number;
  readonly compresses: boolean;
}

export class NeededRecords implements NeededEntries {
  readonly through: number;
  readonly entries: Iterable<NeededEntry>;
  readonly #block: CheckpointedBlock;
  readonly #columns: BlockColumns;

  constructor(block: CheckpointedBlock, from: LogIndex) {
    this.through = block.through;
    this.#block = block;
    this.#columns = new BlockColumns(block.page);
    this.entries = this.#entriesFrom(from);
  }

  /** A step of compaction often asks for only a tenth of a block. */
  *#entriesFrom(from: LogIndex): Iterable<NeededEntry> {
    const { entries } = this.#columns;
    spend(PAGE_EFFORT + entries.length);
    for (let first = firstAtLeast(entries, entries.length, from); first < entries.length;) {
      const end = firstAtLeast(entries, entries.length, entries[first]! + 1);
      const needed = this.#measure(first, end);
      if (needed !== undefined) yield needed;
      first = end;
    }
  }

  trim({ index, body }: Entry): Buffer {
    const { entries, positions } = this.#columns;
    const kept: number[] = [];
    for (let slot = firstAtLeast(entries, entries.length, index); entries[slot] === index; slot++) {
      if (this.#isLive(slot)) kept.push(positions[slot]!);
    }
    if (kept.length === batchCount(body)) return body;
    const trimmed = Buffer.allocUnsafe(body.length);
    let from = body.copy(trimmed, 0, 0, BATCH_HEADER_BYTES);
    let to = from;
    let position = 0;
    for (let next = 0; next < kept.length; position++) {
      const length = body.readUInt32BE(from);
      if (position === kept[next]) {
        to += body.copy(trimmed, to, from, from + length);
        next++;
      } else {
        trimmed.fill(0, to, to + MESSAGE_PREFIX_BYTES).writeUInt32BE(MESSAGE_PREFIX_BYTES, to);
        to += MESSAGE_PREFIX_BYTES;
      }
      from += length;
    }
    trimmed.writeUInt32BE(position, ENTRY_HEADER_BYTES);
    // A record that was trimmed before may have nothing more to lose.
    return to === body.length && trimmed.equals(body) ? body : trimmed.subarray(0, to);
  }

  /** Measures the entry with the slots [first, end). Undefined if it has no live message. */
  #measure(first: number, end: number): NeededEntry | undefined {
    const { entries, sizes, positions } = this.#columns;
    let live = 0;
    let kept = 0;
    let bytes = BATCH_HEADER_BYTES;
    for (let slot = first; slot < end; slot++) {
      if (!this.#isLive(slot)) continue;
      live++;
      kept = positions[slot]! + 1;
      bytes += sizes[slot]! - this.#block.countedExtraBytes;
    }
    if (live === 0) return undefined;
    bytes += kept * MESSAGE_PREFIX_BYTES;
    const stubs = kept - live;
    const isMostlyStubs = stubs >= MANY_STUBS && stubs * MESSAGE_PREFIX_BYTES > bytes * MAX_STUB_SHARE;
    return { index: entries[first] as LogIndex, bytes, shouldCompress: this.#block.compresses || isMostlyStubs };
  }

  #isLive(slot: number): boolean {
    const { removals } = this.#block;
    return removals === undefined || slot >= removals.length * 8 || !hasBit(removals, slot);
  }
}
