/**
 * Owns encoding messages for a stream's consumers (acks, pull requests, flow control answers) that a node forwards to
 * the stream's leader. All messages of one turn share a frame.
 *
 * A message is `u32 length | u16 account | u16 subject | u16 reply | u32 headers | account | subject | reply | headers
 * | payload`. All numbers are big-endian. `length` counts the whole message, the others the bytes of their part.
 */
import { enlarged, lastingCopy } from '../../../base/bytes/byte-writing.ts';
import type { Publisher } from '../../router/types.ts';

const PREFIX_BYTES = 14;
/** The writer reuses a buffer up to this size. */
const MAX_KEPT_BYTES = 64 * 1024;

/** The parts of a message, as offsets into the buffer from which it was parsed. */
export interface ForwardedParts {
  readonly buffer: Buffer;
  readonly subjectStart: number;
  readonly subjectEnd: number;
  readonly replyStart: number;
  readonly replyEnd: number;
  readonly headersStart: number;
  readonly headersEnd: number;
  readonly payloadStart: number;
  readonly payloadEnd: number;
}

/** A message for a stream's consumer, on its way to the stream's leader. */
export interface ConsumerMessage {
  readonly account: string;
  readonly parts: ForwardedParts;
  /** Undefined if the message came from another node. */
  readonly publisher: Publisher | undefined;
  /** True if a former leader forwarded the message. This node may accept it, but never forwards it again. */
  readonly relayed: boolean;
}

export class ConsumerFrameWriter {
  #buffer: Buffer = Buffer.alloc(0);
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  add(account: Buffer, parts: ForwardedParts): void {
    const { buffer, subjectStart, subjectEnd, replyStart, replyEnd, headersStart, headersEnd } = parts;
    const { payloadStart, payloadEnd } = parts;
    const subject = subjectEnd - subjectStart;
    const reply = replyEnd - replyStart;
    const headers = headersEnd - headersStart;
    const length = PREFIX_BYTES + account.length + subject + reply + headers + payloadEnd - payloadStart;
    this.#reserve(length);
    const target = this.#buffer;
    let at = target.writeUInt32BE(length, this.#bytes);
    at = target.writeUInt16BE(account.length, at);
    at = target.writeUInt16BE(subject, at);
    at = target.writeUInt16BE(reply, at);
    at = target.writeUInt32BE(headers, at);
    at += account.copy(target, at);
    at += buffer.copy(target, at, subjectStart, subjectEnd);
    at += buffer.copy(target, at, replyStart, replyEnd);
    at += buffer.copy(target, at, headersStart, headersEnd);
    buffer.copy(target, at, payloadStart, payloadEnd);
    this.#bytes += length;
  }

  /** Returns the frame, and starts an empty one. */
  take(): Buffer {
    const frame = lastingCopy(this.#buffer, 0, this.#bytes);
    if (this.#buffer.length > MAX_KEPT_BYTES) this.#buffer = Buffer.alloc(0);
    this.#bytes = 0;
    return frame;
  }

  #reserve(bytes: number): void {
    const needed = this.#bytes + bytes;
    if (needed <= this.#buffer.length) return;
    this.#buffer = enlarged(this.#buffer, this.#bytes, needed);
  }
}

/**
 * Reads the messages of a frame from another node, up to the first malformed one. Each step returns the same object, so
 * it is valid only until the next one.
 */
export function* messagesOf(frame: Buffer, relayed: boolean): Generator<ConsumerMessage> {
  const parts = { buffer: frame, ...NO_PARTS };
  const message = { account: '', parts, publisher: undefined, relayed };
  for (let at = 0; at + PREFIX_BYTES <= frame.length; at = parts.payloadEnd) {
    const accountStart = at + PREFIX_BYTES;
    parts.subjectStart = accountStart + frame.readUInt16BE(at + 4);
    parts.subjectEnd = parts.replyStart = parts.subjectStart + frame.readUInt16BE(at + 6);
    parts.replyEnd = parts.headersStart = parts.replyStart + frame.readUInt16BE(at + 8);
    parts.headersEnd = parts.payloadStart = parts.headersStart + frame.readUInt32BE(at + 10);
    parts.payloadEnd = at + frame.readUInt32BE(at);
    if (parts.payloadEnd > frame.length || parts.payloadStart > parts.payloadEnd) return;
    message.account = frame.toString('utf8', accountStart, parts.subjectStart);
    yield message;
  }
}

const NO_PARTS = {
  subjectStart: 0,
  subjectEnd: 0,
  replyStart: 0,
  replyEnd: 0,
  headersStart: 0,
  headersEnd: 0,
  payloadStart: 0,
  payloadEnd: 0,
};
