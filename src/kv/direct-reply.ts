/** Builds the replies to direct gets: stored messages with the stream's own headers added, and statuses. */
import { copyBytes, writeDecimal } from '../base/bytes/byte-writing.ts';
import { AddedHeaders } from '../base/headers/added-headers.ts';
import { replyRun, REPLY_PREFIX_BYTES, writeReplyPrefix } from '../base/api/reply-run.ts';
import { MAX_RFC3339_BYTES, writeRfc3339 } from '../base/time/rfc3339.ts';
import type { StoredMessage } from '../stream/index.ts';

const VERSION_LINE = Buffer.from('NATS/1.0\r\n');
const SUBJECT_LINE = '\r\nNats-Subject: ';
const SEQUENCE_LINE = Buffer.from('\r\nNats-Sequence: ');
const TIME_LINE = Buffer.from('\r\nNats-Time-Stamp: ');
const PENDING_LINE = Buffer.from('\r\nNats-Num-Pending: ');
const LAST_LINE = Buffer.from('\r\nNats-Last-Sequence: ');
const END_OF_HEADERS = Buffer.from('\r\n\r\n');
const LINE_END_BYTES = 2;
const MAX_NUMBER_BYTES = 16;
/** Maximum bytes that are added to a message, without the names of stream and subject. */
const ADDED_BYTES =
  [SEQUENCE_LINE, TIME_LINE, PENDING_LINE, LAST_LINE, END_OF_HEADERS].reduce((sum, { length }) => sum + length, 0) +
  REPLY_PREFIX_BYTES +
  3 * MAX_NUMBER_BYTES +
  MAX_RFC3339_BYTES;
const CHUNK_BYTES = 64 * 1024;
const OF_MESSAGE = ['Nats-Stream', 'Nats-Subject', 'Nats-Sequence', 'Nats-Time-Stamp'];
const ADDED = new AddedHeaders(OF_MESSAGE);
const ADDED_IN_BATCH = new AddedHeaders([...OF_MESSAGE, 'Nats-Num-Pending', 'Nats-Last-Sequence']);

/** Position within a response of several messages. */
export interface BatchProgress {
  /** Number of matching messages that remain after this one. */
  readonly numPending: number;
  /** Sequence of the previous message in the same response; 0 for the first. */
  readonly lastSeq: number;
}

/** A single reply with a status only. */
export function statusReply(status: string): Buffer {
  return replyRun(Buffer.from(`NATS/1.0 ${status}\r\n\r\n`), Buffer.alloc(0));
}

/** Ends a response of several messages. `upToSeq`: the highest sequence that the request allowed. */
export function endOfBatchReply(progress: BatchProgress, upToSeq?: number): Buffer {
  const upTo = upToSeq === undefined ? '' : `\r\nNats-UpTo-Sequence: ${upToSeq}`;
  return statusReply(
    `204 EOB\r\nNats-Num-Pending: ${progress.numPending}\r\nNats-Last-Sequence: ${progress.lastSeq}${upTo}`,
  );
}

/** Writes the replies for one stream into a buffer, and copies the stored messages into it. */
export class ReplyWriter {
  /** Start of a reply to a message without headers, up to and including `Nats-Subject: `. */
  readonly #head: Buffer;
  /** The replies are in `buffer[0, end)`. */
  buffer = Buffer.alloc(0);
  end = 0;

  constructor(stream: string) {
    this.#head = Buffer.concat([VERSION_LINE, Buffer.from(`Nats-Stream: ${stream}${SUBJECT_LINE}`)]);
  }

  /** Adds only the payload, for clients that want no headers. Like `add`, it needs enough room in the buffer. */
  addPayload({ buffer, payloadStart, end }: StoredMessage): void {
    const start = this.end;
    this.end = copyBytes(this.buffer, start + REPLY_PREFIX_BYTES, buffer, payloadStart, end);
    writeReplyPrefix(this.buffer, start, 0, end - payloadStart);
  }

  /** Starts again with a reply for this message only, and overwrites earlier ones. */
  overwrite(message: StoredMessage): void {
    this.end = 0;
    if (!this.hasCapacityFor(message)) this.renew(message);
    this.add(message, undefined);
  }

  hasCapacityFor(message: StoredMessage): boolean {
    return this.end + this.#needed(message) <= this.buffer.length;
  }

  /** Starts a new buffer with enough room for the message. The previous one is not changed any more. */
  renew(message: StoredMessage): void {
    this.buffer = Buffer.allocUnsafeSlow(Math.max(CHUNK_BYTES, this.#needed(message)));
    this.end = 0;
  }

  #needed(message: StoredMessage): number {
    return ADDED_BYTES + this.#head.length + message.end - message.subjectStart;
  }

  /**
   * Adds the message to the buffer, which must have room for it. The message's own headers come first, without those
   * that the server adds: a republished or copied message has them from another stream. The blank line that ends the
   * headers moves to the end.
   */
  add(message: StoredMessage, progress: BatchProgress | undefined): void {
    const { buffer: source, subjectStart, headersStart, payloadStart, end } = message;
    const target = this.buffer;
    const bodyStart = this.end + REPLY_PREFIX_BYTES;
    let at = bodyStart;
    if (payloadStart > headersStart) {
      const added = progress === undefined ? ADDED : ADDED_IN_BATCH;
      if (added.mustChange(source, headersStart, payloadStart)) {
        const headers = added.changed(source, headersStart, payloadStart);
        at = copyBytes(target, at, headers, 0, headers.length - LINE_END_BYTES);
      } else {
        at = copyBytes(target, at, source, headersStart, payloadStart - LINE_END_BYTES);
      }
      at = copyBytes(target, at, this.#head, VERSION_LINE.length, this.#head.length);
    } else {
      target.set(this.#head, at);
      at += this.#head.length;
    }
    at = copyBytes(target, at, source, subjectStart, headersStart);
    at = copyBytes(target, at, SEQUENCE_LINE, 0, SEQUENCE_LINE.length);
    at = writeDecimal(target, at, message.seq);
    // For whole buffers `set` is faster than `copy`, which creates a view first.
    target.set(TIME_LINE, at);
    at = writeRfc3339(target, at + TIME_LINE.length, message.timestampUs);
    if (progress !== undefined) {
      target.set(PENDING_LINE, at);
      at = writeDecimal(target, at + PENDING_LINE.length, progress.numPending);
      at = copyBytes(target, at, LAST_LINE, 0, LAST_LINE.length);
      at = writeDecimal(target, at, progress.lastSeq);
    }
    at = copyBytes(target, at, END_OF_HEADERS, 0, END_OF_HEADERS.length);
    const headersBytes = at - bodyStart;
    at = copyBytes(target, at, source, payloadStart, end);
    writeReplyPrefix(target, this.end, headersBytes, at - bodyStart);
    this.end = at;
  }
}
