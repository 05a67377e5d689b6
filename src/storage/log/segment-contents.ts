/**
 * Tracks which entries each segment of the batch log may have copies of, so that an erasure need not read every
 * segment. For each group it keeps one range of indexes. The ranges of a closed segment are stored in the index, as
 * `u32 group | u64 first | u64 last`. A segment that this process has not written from its start, and that has none, is
 * read once. If a part of it is unreadable, that part may hold any entry, which is stored as a range of group 0.
 */
import { readSafeInteger, writeSafeInteger } from '../../base/bytes/safe-integer.ts';
import { unlessReadFails } from '../../base/errors.ts';
import type { GroupId } from '../format/entry.ts';
import type { BatchLog, LoggedBatch } from './batch-log.ts';
import type { EntrySpan } from '../key-value-disk.ts';
import { entriesOfKey } from '../keys.ts';
import type { ValueIndex } from './value-index.ts';

const SPAN_BYTES = 20;
/** No group has this number. */
const ANY_GROUP = 0 as GroupId;

type Spans = Map<GroupId, { first: number; last: number }>;

export class SegmentContents {
  readonly #log: BatchLog;
  readonly #index: ValueIndex;
  /** Of the segments that this process has written, until they are stored. */
  readonly #unstored = new Map<number, Spans>();

  constructor(log: BatchLog, index: ValueIndex) {
    this.#log = log;
    this.#index = index;
  }

  /** Call it for every batch that this process writes, in order. */
  written(batch: LoggedBatch): void {
    if (batch.offset === 0) this.#unstored.set(batch.segment, new Map());
    note(this.#unstored.get(batch.segment)!, batch);
  }

  /** Stores the ranges of the segments before `segment`, which are closed. */
  async storeBefore(segment: number): Promise<void> {
    for (const [closed, spans] of this.#unstored) {
      if (closed >= segment) return;
      await this.#index.putContents(closed, encodeSpans(spans));
      this.#unstored.delete(closed);
    }
  }

  /** False if the segment certainly has no copy of an entry in a range that `matches`. */
  async mayHave(segment: number, matches: (span: EntrySpan) => boolean): Promise<boolean> {
    const unstored = this.#unstored.get(segment);
    const encoded = unstored === undefined ? await this.#index.contents(segment) : encodeSpans(unstored);
    const known = encoded ?? (await unlessReadFails<Buffer | undefined>(this.#read(segment), undefined));
    if (known === undefined) return true;
    return decodeSpans(known).some((span) => span.group === ANY_GROUP || matches(span));
  }

  async #read(segment: number): Promise<Buffer> {
    const spans: Spans = new Map();
    for await (const batch of this.#log.batches(segment, 0, true)) note(spans, batch);
    if (await this.#log.hasUnreadablePart(segment)) spans.set(ANY_GROUP, { first: 0, last: 0 });
    const encoded = encodeSpans(spans);
    await this.#index.putContents(segment, encoded);
    return encoded;
  }
}

function note(spans: Spans, { changes }: LoggedBatch): void {
  for (const { kind, key } of changes) {
    const entries = kind === 'delete' ? undefined : entriesOfKey(key);
    if (entries === undefined) continue;
    const span = spans.get(entries.group);
    if (span === undefined) {
      spans.set(entries.group, { first: entries.first, last: entries.last });
    } else {
      span.first = Math.min(span.first, entries.first);
      span.last = Math.max(span.last, entries.last);
    }
  }
}

function encodeSpans(spans: Spans): Buffer {
  const encoded = Buffer.allocUnsafe(spans.size * SPAN_BYTES);
  let at = 0;
  for (const [group, { first, last }] of spans) {
    encoded.writeUInt32BE(group, at);
    writeSafeInteger(encoded, first, at + 4);
    writeSafeInteger(encoded, last, at + 12);
    at += SPAN_BYTES;
  }
  return encoded;
}

function decodeSpans(encoded: Buffer): EntrySpan[] {
  const spans: EntrySpan[] = [];
  for (let at = 0; at < encoded.length; at += SPAN_BYTES) {
    const group = encoded.readUInt32BE(at) as GroupId;
    spans.push({ group, first: readSafeInteger(encoded, at + 4), last: readSafeInteger(encoded, at + 12) });
  }
  return spans;
}
