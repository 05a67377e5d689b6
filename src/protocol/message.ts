/** A message on its way through the router, kept as offsets into the buffers that hold its parts, without copies. */
import { readUint32 } from '../base/bytes/big-endian.ts';
import { copyBytes } from '../base/bytes/byte-writing.ts';
import { NO_BYTES } from './bytes.ts';
import type { Publication } from './publication.ts';

const STREAM_PREFIX = Buffer.from('$JS.');
const STREAM_PREFIX_WORD = readUint32(STREAM_PREFIX, 0);
const STREAM_HEADER = Buffer.from('\r\nNats-Stream: ');

/**
 * A publication whose subject and reply may be in other buffers than its headers and payload, for example a stored
 * message with a newly made reply. A message from a client is in one buffer, `buffer`. The object is reused: see
 * Publication.
 */
export class Message implements Publication {
  buffer: Buffer = NO_BYTES;
  subjectBuffer: Buffer = NO_BYTES;
  subjectStart = 0;
  subjectEnd = 0;
  replyBuffer: Buffer = NO_BYTES;
  replyStart = 0;
  replyEnd = 0;
  headersStart = 0;
  headersEnd = 0;
  payloadStart = 0;
  payloadEnd = 0;
  /** Subject for routing, if that is not the message's own. Empty range: the message is routed by its own subject. */
  routeBuffer: Buffer = NO_BYTES;
  routeStart = 0;
  routeEnd = 0;
  /** A buffer that never changes again. While `buffer` is this one, a receiver may keep the body without a copy. */
  immutableBuffer: Buffer | undefined;
  /** True if a client has published it itself, so that headers which speak for the MQTT broker prove nothing. */
  isFromClient = false;

  /** Sets one buffer for all parts. */
  setBuffer(buffer: Buffer): void {
    this.buffer = buffer;
    this.subjectBuffer = buffer;
    this.replyBuffer = buffer;
  }

  setSubject(buffer: Buffer, start: number, end: number): void {
    this.subjectBuffer = buffer;
    this.subjectStart = start;
    this.subjectEnd = end;
  }

  setReply(buffer: Buffer, start: number, end: number): void {
    this.replyBuffer = buffer;
    this.replyStart = start;
    this.replyEnd = end;
  }

  setRoute(buffer: Buffer, start: number, end: number): void {
    this.routeBuffer = buffer;
    this.routeStart = start;
    this.routeEnd = end;
  }

  /** Whether the message is routed by another subject than its own. */
  get routedByOther(): boolean {
    return this.routeEnd > this.routeStart;
  }

  /** True if the reply subject begins with `$JS.`, as that of a consumer's message or of a backup's chunk does. */
  get isFromStream(): boolean {
    const { replyBuffer, replyStart, replyEnd } = this;
    return replyEnd - replyStart > STREAM_PREFIX.length && readUint32(replyBuffer, replyStart) === STREAM_PREFIX_WORD;
  }

  /** True for a republished copy, or the answer to a direct get, even from another account or beyond a leaf link. */
  get isStoredCopy(): boolean {
    const { buffer, headersStart, headersEnd } = this;
    return headersEnd > headersStart && buffer.subarray(headersStart, headersEnd).includes(STREAM_HEADER);
  }

  /** The subject by which the message is routed: the route if there is one, or else its own subject. */
  get addressBuffer(): Buffer {
    return this.routedByOther ? this.routeBuffer : this.subjectBuffer;
  }

  get addressStart(): number {
    return this.routedByOther ? this.routeStart : this.subjectStart;
  }

  get addressEnd(): number {
    return this.routedByOther ? this.routeEnd : this.subjectEnd;
  }

  /** Changes the subject by which the message is routed. A message with a route keeps its own subject. */
  setAddress(buffer: Buffer, start: number, end: number): void {
    if (this.routedByOther) this.setRoute(buffer, start, end);
    else this.setSubject(buffer, start, end);
  }

  /** Copies all ranges from `other`. Both messages then share the buffers. */
  assign(other: Message): void {
    this.setSubject(other.subjectBuffer, other.subjectStart, other.subjectEnd);
    this.setReply(other.replyBuffer, other.replyStart, other.replyEnd);
    this.setBody(other.buffer, other.headersStart, other.payloadStart, other.payloadEnd);
    this.setRoute(other.routeBuffer, other.routeStart, other.routeEnd);
    this.immutableBuffer = other.immutableBuffer;
    this.isFromClient = other.isFromClient;
  }

  /** Returns a copy in a buffer of its own, which is routed by its own subject. `headers` replace its own. */
  copy(headers?: Buffer): Message {
    const headerBytes = headers?.length ?? this.headersEnd - this.headersStart;
    const replyStart = this.subjectEnd - this.subjectStart;
    const headersStart = replyStart + this.replyEnd - this.replyStart;
    const payloadStart = headersStart + headerBytes;
    // Views of the parts would cost more than their bytes.
    const whole = Buffer.allocUnsafe(payloadStart + this.payloadEnd - this.payloadStart);
    copyBytes(whole, 0, this.subjectBuffer, this.subjectStart, this.subjectEnd);
    copyBytes(whole, replyStart, this.replyBuffer, this.replyStart, this.replyEnd);
    if (headers === undefined) copyBytes(whole, headersStart, this.buffer, this.headersStart, this.headersEnd);
    else headers.copy(whole, headersStart);
    copyBytes(whole, payloadStart, this.buffer, this.payloadStart, this.payloadEnd);
    const copy = new Message();
    copy.setSubject(whole, 0, replyStart);
    copy.setReply(whole, replyStart, headersStart);
    copy.setBody(whole, headersStart, payloadStart, whole.length);
    copy.isFromClient = this.isFromClient;
    return copy;
  }

  /** Returns the same message with its body in a buffer that never changes, so that all receivers can share it. */
  shareable(): Message {
    if (this.buffer === this.immutableBuffer) return this;
    const headers = this.buffer.subarray(this.headersStart, this.headersEnd);
    const body = Buffer.concat([headers, this.buffer.subarray(this.payloadStart, this.payloadEnd)]);
    const shared = new Message();
    shared.assign(this);
    shared.setBody(body, 0, headers.length, body.length);
    shared.immutableBuffer = body;
    return shared;
  }

  /** Sets headers and payload, which are next to each other in `buffer[headersStart, end)`. */
  setBody(buffer: Buffer, headersStart: number, payloadStart: number, end: number): void {
    this.buffer = buffer;
    this.headersStart = headersStart;
    this.headersEnd = payloadStart;
    this.payloadStart = payloadStart;
    this.payloadEnd = end;
  }

  /** Bytes of headers and payload, as monitoring counts them. */
  get bodyBytes(): number {
    return this.headersEnd - this.headersStart + this.payloadEnd - this.payloadStart;
  }
}
