/**
 * Owns parsing the bytes of a leaf link into operations, without copying and within limits. If a message repeats the
 * previous control line or its subject, a comparison of bytes shows that, and earlier look-ups can be reused.
 */
import { copyBytes } from '../base/bytes/byte-writing.ts';
import { isBlank, isSeparator, Message, NO_BYTES, readSize } from '../protocol/index.ts';

export type LinkFailure = 'unknownOperation' | 'malformed' | 'controlLineTooLong' | 'payloadTooLarge';

/** Receives the operations of one link, in order. It may call the parser's `pause` and `stop` at any time. */
export interface LinkOperations {
  /**
   * Handles a message, which is valid only during the call. `groups`: queue groups that should each get it, as byte
   * strings. `sameSubject`: it has the same subject as the previous message.
   */
  onMessage(message: Message, groups: readonly string[], sameSubject: boolean): void;
  /** Arguments are byte strings. `weight`: number of members in the queue group; 1 for interest without a group. */
  onInterest(subject: string, queue: string | undefined, weight: number): void;
  onInterestGone(subject: string, queue: string | undefined): void;
  onInfo(json: Buffer): void;
  onConnect(json: Buffer): void;
  /** Handles an error that the other side sent. */
  onError(text: string): void;
  /** Called for a message above `maxMessage`, whose bytes are skipped. `subject` is a byte string. */
  onOversized(subject: string, bytes: number): void;
  onPing(): void;
  onPong(): void;
  /** Called at most once, as the last call: parsing ends after a failure. */
  onFailure(failure: LinkFailure): void;
}

export interface LinkBounds {
  /** Larger messages, with their headers, are skipped. */
  readonly maxMessage: number;
  /** A larger payload is a failure. The headers may exceed it by `ADDED_HEADER_BYTES`. */
  readonly maxPayload: number;
  readonly maxControlLine: number;
}

/** Room for the headers that servers add to a message, for example when they read it from a stream or copy it. */
export const ADDED_HEADER_BYTES = 32 * 1024;

const LF = 0x0a;
const CR = 0x0d;
const PLUS = 0x2b;
const PIPE = 0x7c;
const UPPER_L = 0x4c;
const UPPER_H = 0x48;
const UPPER_M = 0x4d;
const UPPER_S = 0x53;
const UPPER_G = 0x47;
const LOWER_CASE = 0x20;
const VERB_BYTES = 4;
const INCOMPLETE = -1;
const FAILED = -2;
const REMEMBERED_LINE_BYTES = 512;
const MAX_WEIGHT = 1_000_000;
const NO_GROUPS: readonly string[] = [];

export class LinkParser {
  #operations: LinkOperations;
  #bounds: LinkBounds;
  readonly #message = new Message();
  #groups: readonly string[] = NO_GROUPS;

  #paused = false;
  #stopped = false;
  /** Input that is not parsed yet, oldest first. Its first operation needs at least `#needed` bytes. */
  #pending: Buffer[] = [];
  #pendingBytes = 0;
  #needed = 0;
  /** Bytes of an oversized message that are still to come. */
  #skipped = 0;

  /** Offsets of the arguments in the current line. */
  readonly #starts: number[] = [];
  readonly #ends: number[] = [];
  #count = 0;

  /** The control line of the last message, including its LF, and the offsets of its parts. */
  readonly #line = Buffer.allocUnsafe(REMEMBERED_LINE_BYTES);
  #lineBytes = 0;
  #subjectStart = 0;
  #subjectEnd = 0;
  #replyStart = 0;
  #replyEnd = 0;
  #headerBytes = 0;
  #totalBytes = 0;

  constructor(operations: LinkOperations, bounds: LinkBounds) {
    this.#operations = operations;
    this.#bounds = bounds;
  }

  /** `operations` gets the next operation and all later ones. */
  setOperations(operations: LinkOperations): void {
    this.#operations = operations;
  }

  setBounds(bounds: LinkBounds): void {
    this.#bounds = bounds;
    this.#lineBytes = 0;
  }

  /** Parses `chunk`, whose bytes must not change afterwards. */
  feed(chunk: Buffer): void {
    if (this.#stopped) return;
    this.#pending.push(chunk);
    this.#pendingBytes += chunk.length;
    this.#parse();
  }

  /** Stops after the current operation. Input that was fed but not parsed is kept. */
  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    this.#parse();
  }

  /** Stops parsing permanently, because the link closes. */
  stop(): void {
    this.#stopped = true;
    this.#pending = [];
    this.#pendingBytes = 0;
  }

  #halted(): boolean {
    return this.#paused || this.#stopped;
  }

  #parse(): void {
    if (this.#halted() || this.#pendingBytes === 0 || this.#pendingBytes < this.#needed) return;
    const input = this.#pending.length === 1 ? this.#pending[0]! : Buffer.concat(this.#pending, this.#pendingBytes);
    this.#pending = [];
    this.#pendingBytes = 0;
    this.#needed = 0;
    const at = this.#consume(input);
    // Otherwise the reused message object would keep the buffer in memory.
    this.#message.setBuffer(NO_BYTES);
    if (at >= input.length || this.#stopped) return;
    this.#pending.unshift(input.subarray(at));
    this.#pendingBytes += input.length - at;
  }

  /** Handles all complete operations and returns the offset after the last one. */
  #consume(input: Buffer): number {
    let at = 0;
    while (at < input.length && !this.#halted()) {
      const next = this.#skipped > 0 ? this.#skip(at, input.length) : this.#operation(input, at, input.length);
      if (next < 0) break;
      at = next;
    }
    return at;
  }

  #skip(at: number, end: number): number {
    const bytes = Math.min(this.#skipped, end - at);
    this.#skipped -= bytes;
    return at + bytes;
  }

  /** Handles the operation at `at` in `buffer[0, end)`. Returns the offset of its end, or INCOMPLETE or FAILED. */
  #operation(buffer: Buffer, at: number, end: number): number {
    const lineBytes = this.#lineBytes;
    let common = 0;
    if (lineBytes > 0 && at + lineBytes <= end) {
      const line = this.#line;
      while (common < lineBytes && buffer[at + common] === line[common]) common++;
      if (common === lineBytes) return this.#deliver(buffer, at, end, true);
    }
    const lineFeed = buffer.indexOf(LF, at + common);
    const lineEnd = lineFeed < 0 ? end : lineFeed;
    if (lineEnd - at > this.#bounds.maxControlLine) return this.#fail('controlLineTooLong');
    if (lineFeed < 0) {
      this.#needed = end - at + 1;
      return INCOMPLETE;
    }
    const first = upperCase(buffer[at]!);
    if (!isMessageVerb(buffer, at)) return this.#control(buffer, at, lineFeed) ? lineFeed + 1 : FAILED;
    const sameSubject = lineBytes > 0 && common > this.#subjectEnd;
    if (!this.#readMessageLine(buffer, at, lineFeed, first === UPPER_H)) return FAILED;
    if (this.#totalBytes > this.#bounds.maxMessage) {
      this.#skipped = this.#totalBytes + 2;
      const subject = buffer.toString('latin1', at + this.#subjectStart, at + this.#subjectEnd);
      this.#operations.onOversized(subject, this.#totalBytes);
      return lineFeed + 1;
    }
    const newLineBytes = lineFeed + 1 - at;
    if (newLineBytes <= REMEMBERED_LINE_BYTES) {
      copyBytes(this.#line, 0, buffer, at, lineFeed + 1);
      this.#lineBytes = newLineBytes;
    }
    return this.#deliver(buffer, at, end, sameSubject, newLineBytes);
  }

  /** Delivers the message whose control line was just read, or is the same as the previous one. */
  #deliver(buffer: Buffer, at: number, end: number, sameSubject: boolean, lineBytes = this.#lineBytes): number {
    const bodyStart = at + lineBytes;
    const bodyEnd = bodyStart + this.#totalBytes;
    if (bodyEnd + 2 > end) {
      // The line will be parsed again. If it were remembered, it would seem to repeat a message that was never
      // delivered.
      if (!sameSubject) this.#lineBytes = 0;
      this.#needed = bodyEnd + 2 - at;
      return INCOMPLETE;
    }
    if (buffer[bodyEnd] !== CR || buffer[bodyEnd + 1] !== LF) return this.#fail('malformed');
    const message = this.#message;
    if (message.buffer !== buffer) message.setBuffer(buffer);
    message.subjectStart = at + this.#subjectStart;
    message.subjectEnd = at + this.#subjectEnd;
    message.replyStart = at + this.#replyStart;
    message.replyEnd = at + this.#replyEnd;
    message.headersStart = bodyStart;
    message.headersEnd = message.payloadStart = bodyStart + this.#headerBytes;
    message.payloadEnd = bodyEnd;
    this.#operations.onMessage(message, this.#groups, sameSubject);
    return bodyEnd + 2;
  }

  /**
   * Parses the line of a message: `LMSG subject size` or `LMSG subject reply size`, and with queue groups `LMSG subject
   * + reply group… size` or `LMSG subject | group… size`. HMSG has the size of the headers before the total size.
   */
  #readMessageLine(buffer: Buffer, at: number, lineFeed: number, withHeaders: boolean): boolean {
    this.#lineBytes = 0;
    this.#split(buffer, at + VERB_BYTES, lineFeed);
    const sizes = withHeaders ? 2 : 1;
    const names = this.#count - sizes;
    if (!isBlank(buffer[at + VERB_BYTES]) || names < 1) return this.#malformed();
    const total = this.#size(buffer, this.#count - 1);
    const headers = withHeaders ? this.#size(buffer, this.#count - 2) : 0;
    if (total < 0 || headers < 0 || headers > total) return this.#malformed();
    if (total - Math.min(headers, ADDED_HEADER_BYTES) > this.#bounds.maxPayload) {
      this.#fail('payloadTooLarge');
      return false;
    }
    let reply = names === 2 ? 1 : 0;
    this.#groups = NO_GROUPS;
    if (names > 2) {
      const mark = this.#ends[1]! - this.#starts[1]! === 1 ? buffer[this.#starts[1]!] : undefined;
      if (mark !== PLUS && mark !== PIPE) return this.#malformed();
      reply = mark === PLUS ? 2 : 0;
      this.#groups = this.#texts(buffer, mark === PLUS ? 3 : 2, names);
    }
    this.#subjectStart = this.#starts[0]! - at;
    this.#subjectEnd = this.#ends[0]! - at;
    this.#replyStart = reply === 0 ? 0 : this.#starts[reply]! - at;
    this.#replyEnd = reply === 0 ? 0 : this.#ends[reply]! - at;
    this.#headerBytes = headers;
    this.#totalBytes = total;
    return true;
  }

  /** Handles an operation without a payload. */
  #control(buffer: Buffer, at: number, lineFeed: number): boolean {
    const end = buffer[lineFeed - 1] === CR ? lineFeed - 1 : lineFeed;
    let verbEnd = at;
    while (verbEnd < end && !isBlank(buffer[verbEnd])) verbEnd++;
    let start = verbEnd;
    while (start < end && isBlank(buffer[start])) start++;
    const operations = this.#operations;
    switch (buffer.toString('latin1', at, verbEnd).toUpperCase()) {
      case 'LS+':
        return this.#interest(buffer, start, end);
      case 'LS-':
        return this.#interestGone(buffer, start, end);
      case 'PING':
        operations.onPing();
        return true;
      case 'PONG':
        operations.onPong();
        return true;
      case 'INFO':
        operations.onInfo(buffer.subarray(start, end));
        return true;
      case 'CONNECT':
        operations.onConnect(buffer.subarray(start, end));
        return true;
      case '-ERR':
        operations.onError(buffer.toString('utf8', start, end).replace(/^'(.*)'$/s, '$1'));
        return true;
      case '+OK':
        return true;
      default:
        this.#fail('unknownOperation');
        return false;
    }
  }

  #interest(buffer: Buffer, start: number, end: number): boolean {
    this.#split(buffer, start, end);
    if (this.#count !== 1 && this.#count !== 3) return this.#malformed();
    const [subject = '', queue] = this.#texts(buffer, 0, this.#count);
    // Even with a malformed weight, the line says that there is interest.
    const weight = queue === undefined ? 1 : Math.min(Math.max(1, this.#size(buffer, 2)), MAX_WEIGHT);
    this.#operations.onInterest(subject, queue, weight);
    return true;
  }

  #interestGone(buffer: Buffer, start: number, end: number): boolean {
    this.#split(buffer, start, end);
    if (this.#count !== 1 && this.#count !== 2) return this.#malformed();
    const [subject = '', queue] = this.#texts(buffer, 0, this.#count);
    this.#operations.onInterestGone(subject, queue);
    return true;
  }

  #split(buffer: Buffer, start: number, end: number): void {
    let at = start;
    this.#count = 0;
    for (;;) {
      while (at < end && isSeparator(buffer[at]!)) at++;
      if (at === end) return;
      this.#starts[this.#count] = at;
      while (at < end && !isSeparator(buffer[at]!)) at++;
      this.#ends[this.#count++] = at;
    }
  }

  #texts(buffer: Buffer, from: number, to: number): string[] {
    const texts: string[] = [];
    for (let i = from; i < to; i++) texts.push(buffer.toString('latin1', this.#starts[i], this.#ends[i]));
    return texts;
  }

  /** Returns an argument as a size, or -1 if it is not a number. */
  #size(buffer: Buffer, argument: number): number {
    return readSize(buffer, this.#starts[argument]!, this.#ends[argument]!);
  }

  #malformed(): false {
    this.#fail('malformed');
    return false;
  }

  #fail(failure: LinkFailure): typeof FAILED {
    this.stop();
    this.#operations.onFailure(failure);
    return FAILED;
  }
}

function upperCase(byte: number): number {
  return byte & ~LOWER_CASE;
}

/** Whether the line begins with `LMSG` or `HMSG`. */
function isMessageVerb(buffer: Buffer, at: number): boolean {
  const first = upperCase(buffer[at]!);
  if ((first !== UPPER_L && first !== UPPER_H) || upperCase(buffer[at + 1]!) !== UPPER_M) return false;
  return upperCase(buffer[at + 2]!) === UPPER_S && upperCase(buffer[at + 3]!) === UPPER_G;
}
