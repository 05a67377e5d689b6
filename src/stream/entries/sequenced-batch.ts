/**
 * Encodes and decodes a sequenced batch: a log entry whose messages bring their own sequences and times, from a
 * mirrored stream or an archive.
 *
 * The entry header is followed by `u32 count`, `count` messages in stored form as in any batch, `f64 firstSeq`, and
 * `count` times `f64 timestampUs`. Message number i has sequence `firstSeq + i`. A missing message is represented by a
 * stub, which has no subject. In a restore, its payload may be the message's id (saved-ids.ts).
 * A batch without messages makes the stream continue at `firstSeq`.
 */
import type { Seq, TimestampUs } from '../../base/brand.ts';
import { enlarged } from '../../base/bytes/byte-writing.ts';
import { ENTRY_HEADER_BYTES, BATCH_HEADER_BYTES } from './entry-format.ts';
import {
  MESSAGE_PREFIX_BYTES,
  storedMessageBytes,
  writeMessagePrefix,
  type MessageView,
} from '../messages/message-format.ts';

const TIME_BYTES = 8;
const FIRST_SEQ_BYTES = 8;
/** A wider gap between two sequences ends the batch: the next one starts after the gap. */
export const MAX_GAP = 64;
const MAX_BATCH_BYTES = 512 * 1024;
const MAX_BATCH_MESSAGES = 16_384;
const FIRST_BYTES = 4096;

/** Collects messages with their own sequences until there are enough for an entry. */
export class SequencedBatchWriter {
  #messages: Buffer = Buffer.allocUnsafeSlow(FIRST_BYTES);
  #bytes = 0;
  #timesUs: number[] = [];
  #firstSeq = 0;

  get isEmpty(): boolean {
    return this.#timesUs.length === 0;
  }

  /** The sequence after the last message that was added. */
  get nextSeq(): number {
    return this.#firstSeq + this.#timesUs.length;
  }

  /**
   * False if the message must go into another batch, because this one is full or the gap before the message is too
   * wide.
   */
  accepts(seq: Seq, messageBytes: number): boolean {
    if (this.isEmpty) return true;
    const gap = seq - this.nextSeq;
    return (
      gap >= 0 &&
      gap <= MAX_GAP &&
      this.#timesUs.length + gap < MAX_BATCH_MESSAGES &&
      this.#bytes + messageBytes <= MAX_BATCH_BYTES
    );
  }

  /** Adds a message that the batch accepts. All parts are copied. */
  add(
    seq: Seq,
    timestampUs: TimestampUs,
    message: { readonly subject: Buffer; readonly headers: Buffer; readonly payload: Buffer },
  ): void {
    if (this.isEmpty) this.#firstSeq = seq;
    while (this.nextSeq < seq) this.#addStub(timestampUs);
    const { subject, headers, payload } = message;
    const lengths = { subject: subject.length, headers: headers.length, payload: payload.length };
    this.#reserve(storedMessageBytes(lengths.subject, lengths.headers, lengths.payload));
    let at = writeMessagePrefix(this.#messages, this.#bytes, lengths);
    at += subject.copy(this.#messages, at);
    at += headers.copy(this.#messages, at);
    at += payload.copy(this.#messages, at);
    this.#bytes = at;
    this.#timesUs.push(timestampUs);
  }

  /** Returns the part of the entry after its header, and empties the writer. */
  take(): Buffer {
    const count = this.#timesUs.length;
    const payload = Buffer.allocUnsafeSlow(4 + this.#bytes + FIRST_SEQ_BYTES + count * TIME_BYTES);
    let at = payload.writeUInt32BE(count, 0);
    at += this.#messages.copy(payload, at, 0, this.#bytes);
    at = payload.writeDoubleBE(this.#firstSeq, at);
    for (const timeUs of this.#timesUs) at = payload.writeDoubleBE(timeUs, at);
    this.#bytes = 0;
    this.#timesUs = [];
    return payload;
  }

  #addStub(timestampUs: TimestampUs): void {
    this.#reserve(MESSAGE_PREFIX_BYTES);
    this.#bytes = writeMessagePrefix(this.#messages, this.#bytes, { subject: 0, headers: 0, payload: 0 });
    this.#timesUs.push(timestampUs);
  }

  #reserve(bytes: number): void {
    const needed = this.#bytes + bytes;
    if (needed > this.#messages.length) this.#messages = enlarged(this.#messages, this.#bytes, needed);
  }
}

/** Returns a sequenced batch without messages, which makes the stream continue at `nextSeq` or later. */
export function emptySequencedBatch(nextSeq: Seq): Buffer {
  const payload = Buffer.alloc(4 + FIRST_SEQ_BYTES);
  payload.writeDoubleBE(nextSeq, 4);
  return payload;
}

/** Positions of the parts of a sequenced batch in its entry's body. */
export interface SequencedBatchLayout {
  readonly count: number;
  readonly firstSeq: number;
  /** Offset after the last message. */
  readonly messagesEnd: number;
}

/** Undefined if the lengths are inconsistent. */
export function sequencedBatchLayout(body: Buffer): SequencedBatchLayout | undefined {
  const count = body.readUInt32BE(ENTRY_HEADER_BYTES);
  const messagesEnd = body.length - FIRST_SEQ_BYTES - count * TIME_BYTES;
  if (messagesEnd < BATCH_HEADER_BYTES + count * MESSAGE_PREFIX_BYTES) return undefined;
  return { count, firstSeq: body.readDoubleBE(messagesEnd), messagesEnd };
}

/** The messages in the part of an entry after its header, as a view. */
export function sequencedMessages(payload: Buffer): Buffer {
  return payload.subarray(4, payload.length - FIRST_SEQ_BYTES - payload.readUInt32BE(0) * TIME_BYTES);
}

export function sequencedTimeUs(body: Buffer, { messagesEnd }: SequencedBatchLayout, ordinal: number): TimestampUs {
  return body.readDoubleBE(messagesEnd + FIRST_SEQ_BYTES + ordinal * TIME_BYTES) as TimestampUs;
}

/** True for a stub, which stands for a missing message. */
export function isStub(view: MessageView): boolean {
  return view.subjectStart === view.headersStart;
}
