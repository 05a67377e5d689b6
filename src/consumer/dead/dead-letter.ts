/** Builds a dead letter: the copy of a dead message, with its subject, its headers and its message id. */
import {
  DEAD_CONSUMER,
  DEAD_DELIVERIES,
  DEAD_DETAIL,
  DEAD_DROPPED_HEADERS,
  DEAD_REASON,
  DEAD_SEQUENCE,
  DEAD_STREAM,
  DEAD_SUBJECT,
  DEAD_TIME,
  isDeadLetterHeader,
  ORIGINAL_PREFIX,
} from '../../base/delivery/dead-letter-headers.ts';
import { byteString } from '../../base/text/byte-string.ts';
import { withReadableSource } from '../../base/headers/added-headers.ts';
import { type Header, headersIn } from '../../base/headers/header-block.ts';
import { formatRfc3339 } from '../../base/time/rfc3339.ts';
import { encodeMessage, type MessageView, type StoredMessage } from '../../stream/index.ts';
import { wholeMessage } from '../delivery/message-parts.ts';
import type { DeadMessage } from '../types.ts';

/** A message is copied at most so often from stream to stream. This ends cycles through several consumers. */
const MAX_HOPS = 4;
const MAX_SUBJECT_BYTES = 65_535;
/** A stream refuses a header block above 64 KiB. The rest is room for the count of dropped headers, and for a redrive. */
const MAX_HEADER_BYTES = 64_000;
/** Headers with this prefix steer a stream, or describe the message's position in one. */
const STEERING_PREFIX = 'Nats-';
const CRLF = '\r\n';
/** The message id is the first header, so that a search compares only the start of each message. */
const BLOCK_START = `NATS/1.0${CRLF}Nats-Msg-Id: `;

/** The consumer whose messages are copied. */
export interface DeadLetterSource {
  readonly stream: string;
  readonly consumer: string;
  /** See `DeadLetterBatch.idPrefix`. */
  readonly idPrefix: string;
  /** True if the consumer's stream accepts dead letters. Elsewhere, only a publisher can have set their headers. */
  readonly holdsDeadLetters: boolean;
}

/** Returns the dead letter in stored form, or the reason why `message` can't have one. */
export function deadLetterOf(
  message: StoredMessage,
  dead: DeadMessage,
  source: DeadLetterSource,
  prefix: string,
): Buffer | string {
  const original = wholeMessage(message);
  const headers = headersIn(withReadableSource(original.headers));
  const hops = headers.filter(([name]) => isDeadLetterHeader(name) && name.endsWith(DEAD_STREAM)).length;
  if (hops >= MAX_HOPS && source.holdsDeadLetters)
    return `the message has been a dead letter ${hops} times, so its consumers may form a cycle`;
  const subject = Buffer.concat([Buffer.from(`${prefix}.`), original.subject]);
  if (subject.length > MAX_SUBJECT_BYTES) return 'the subject of the dead letter is too long';
  const own = [
    `${blockStartOf(source.idPrefix)}${dead.seq}`,
    `${DEAD_STREAM}: ${byteString(source.stream)}`,
    `${DEAD_CONSUMER}: ${byteString(source.consumer)}`,
    `${DEAD_SEQUENCE}: ${dead.seq}`,
    `${DEAD_SUBJECT}: ${original.subject.toString('latin1')}`,
    `${DEAD_TIME}: ${formatRfc3339(message.timestampUs)}`,
    `${DEAD_DELIVERIES}: ${dead.deliveries}`,
    `${DEAD_REASON}: ${dead.reason}`,
    ...(dead.detail === undefined ? [] : [`${DEAD_DETAIL}: ${byteString(dead.detail)}`]),
  ];
  const block = [...own, ...fitting(withoutEffect(headers), MAX_HEADER_BYTES - bytesOf(own)), CRLF];
  return encodeMessage({ subject, headers: Buffer.from(block.join(CRLF), 'latin1'), payload: original.payload });
}

/** Renames the header lines that would steer the target stream, or contradict the dead letter's own. */
function withoutEffect(headers: readonly Header[]): string[] {
  const names = new Set(headers.map(([name]) => name));
  return headers.flatMap(([name, value]) => {
    const line = `${name}: ${value}`;
    if (isDeadLetterHeader(name)) return [ORIGINAL_PREFIX + line];
    if (!name.startsWith(STEERING_PREFIX)) return [line];
    // A message that was redriven has the publisher's header already, so the block doesn't grow with each round.
    return names.has(ORIGINAL_PREFIX + name) ? [] : [ORIGINAL_PREFIX + line];
  });
}

/** Drops the longest lines until the others fit into `availableBytes`, and adds a header with their number. */
function fitting(lines: readonly string[], availableBytes: number): readonly string[] {
  let excessBytes = bytesOf(lines) - availableBytes;
  if (excessBytes <= 0) return lines;
  const dropped = new Set<number>();
  for (const [at, line] of [...lines.entries()].sort(([, a], [, b]) => b.length - a.length)) {
    if (excessBytes <= 0) break;
    dropped.add(at);
    excessBytes -= line.length + CRLF.length;
  }
  return [`${DEAD_DROPPED_HEADERS}: ${dropped.size}`, ...lines.filter((_, at) => !dropped.has(at))];
}

function bytesOf(lines: readonly string[]): number {
  return lines.reduce((sum, line) => sum + line.length + CRLF.length, 0);
}

function blockStartOf(idPrefix: string): string {
  return `${BLOCK_START}${byteString(idPrefix)}.`;
}

/** Recognises the dead letters of one consumer among the messages of a stream. */
export class DeadLetterMatcher {
  readonly #start: Buffer;

  constructor(idPrefix: string) {
    this.#start = Buffer.from(blockStartOf(idPrefix), 'latin1');
  }

  /** Sequence of the dead message that this is the copy of; 0 for any other message. */
  deadSeqOf({ buffer, headersStart, payloadStart }: MessageView): number {
    const seqStart = headersStart + this.#start.length;
    if (seqStart >= payloadStart || this.#start.compare(buffer, headersStart, seqStart) !== 0) return 0;
    return Number(buffer.toString('latin1', seqStart, buffer.indexOf(CRLF, seqStart)));
  }
}
