/**
 * Parses and answers the two most frequent forms of a direct get: the last message of a subject without wildcards, and
 * a single sequence. They are parsed without copying, and answered without waiting if the replica has the message in
 * memory.
 */
import type { Seq } from '../base/brand.ts';
import { startsWith } from '../base/bytes/starts-with.ts';
import { emptyStoredMessage, type StreamReader } from '../stream/index.ts';
import { NOT_FOUND } from './direct-get.ts';
import { ReplyWriter } from './direct-reply.ts';

const PREFIX = Buffer.from('$JS.API.DIRECT.GET.');
const SEQ_BODY = Buffer.from('{"seq":');
const DOT = 0x2e;
const STAR = 0x2a;
const GREATER = 0x3e;
const ZERO = 0x30;
const NINE = 0x39;
const CLOSING_BRACE = 0x7d;
const MAX_SEQ_DIGITS = 15;
const NO_BYTES = Buffer.alloc(0);

/** A client's message, in the buffer of its connection. */
export interface GetRequest {
  readonly buffer: Buffer;
  readonly subjectStart: number;
  readonly subjectEnd: number;
  readonly payloadStart: number;
  readonly payloadEnd: number;
}

export class SimpleAnswer {
  /** The latest answer is in run[0, bytes), as a run of one reply. */
  run: Buffer = NOT_FOUND;
  bytes = 0;
  readonly #message = emptyStoredMessage();
  readonly #ignore = (): void => undefined;
  /** The writer for the last answering stream. */
  #writer = new ReplyWriter('');
  #writerFor = '';

  /** Answers a request for which `isSimple` holds. Returns false if it has to wait, or the message was deleted. */
  write(stream: StreamReader, request: GetRequest, nameEnd: number): boolean {
    const { buffer, subjectEnd } = request;
    if (nameEnd < subjectEnd && stream.awaitsDisk && !stream.isLastKnown(buffer, nameEnd + 1, subjectEnd)) return false;
    const seq =
      nameEnd === subjectEnd ? sequenceIn(request) : stream.index?.lastSeqOfSubject(buffer, nameEnd + 1, subjectEnd);
    if (seq === undefined) return false;
    if (seq !== 0 && !this.#read(stream, seq as Seq)) return false;
    this.run = seq === 0 ? NOT_FOUND : this.#writer.buffer;
    this.bytes = seq === 0 ? NOT_FOUND.length : this.#writer.end;
    return true;
  }

  #read(stream: StreamReader, seq: Seq): boolean {
    if (stream.read(seq, this.#message, this.#ignore) !== 'message') return false;
    if (stream.index?.isBeingPurged(seq) === true) return false;
    const answering = stream.config.name;
    if (this.#writerFor !== answering) {
      this.#writer = new ReplyWriter(answering);
      this.#writerFor = answering;
    }
    this.#writer.overwrite(this.#message);
    this.#message.buffer = NO_BYTES;
    return true;
  }
}

export function isDirectGet({ buffer, subjectStart, subjectEnd }: GetRequest): boolean {
  return startsWith(buffer, subjectStart, subjectEnd, PREFIX);
}

/** Returns the end of the stream's name in the subject. */
export function endOfName({ buffer, subjectStart, subjectEnd }: GetRequest): number {
  let end = subjectStart + PREFIX.length;
  while (end < subjectEnd && buffer[end] !== DOT) end++;
  return end;
}

export function nameOf(request: GetRequest, nameEnd: number): string {
  return request.buffer.toString('utf8', request.subjectStart + PREFIX.length, nameEnd);
}

/** True if the request asks for a single sequence, or for the last message of a subject without wildcards. */
export function isSimple(request: GetRequest, nameEnd: number): boolean {
  return nameEnd === request.subjectEnd ? sequenceIn(request) > 0 : namesOneSubject(request, nameEnd + 1);
}

/** Returns the sequence if the body is exactly `{"seq":<digits>}` and not 0, otherwise -1. */
function sequenceIn({ buffer, payloadStart, payloadEnd }: GetRequest): number {
  if (!startsWith(buffer, payloadStart, payloadEnd, SEQ_BODY) || buffer[payloadEnd - 1] !== CLOSING_BRACE) return -1;
  const first = payloadStart + SEQ_BODY.length;
  const end = payloadEnd - 1;
  if (end === first || end - first > MAX_SEQ_DIGITS || buffer[first] === ZERO) return -1;
  let seq = 0;
  for (let at = first; at < end; at++) {
    const digit = buffer[at]!;
    if (digit < ZERO || digit > NINE) return -1;
    seq = seq * 10 + digit - ZERO;
  }
  return seq;
}

/** True if the subject that begins at `start` is valid and has no wildcards, and the request has no body. */
function namesOneSubject({ buffer, subjectEnd, payloadStart, payloadEnd }: GetRequest, start: number): boolean {
  if (payloadEnd > payloadStart) return false;
  let before = DOT;
  for (let at = start; at < subjectEnd; at++) {
    const byte = buffer[at]!;
    if (byte === STAR || byte === GREATER || (byte === DOT && before === DOT)) return false;
    before = byte;
  }
  return before !== DOT;
}
