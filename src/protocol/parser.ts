/**
 * Owns parsing a client's bytes into operations: incrementally, in place, and with limits.
 *
 * Operations are parsed directly in the received chunk. Only an operation that continues in the next chunk is copied,
 * to the carry buffer. That grows in proportion to the bytes that arrived, whatever size was announced. If a PUB
 * repeats the previous control line or its subject, a comparison of bytes shows that, and earlier look-ups can be
 * reused.
 */
import { ArgumentList, argumentsStart, mayBecomeVerb, readVerb, type Verb } from './control-line.ts';
import { copyBytes } from '../base/bytes/byte-writing.ts';
import { CR, LF, NO_BYTES } from './bytes.ts';
import { Message } from './message.ts';

export type ParseFailure =
  | 'unknownOperation'
  /** A known verb with wrong arguments: the connection is closed without an error text. */
  | 'malformed'
  | 'controlLineTooLong'
  | 'payloadTooLarge'
  /** The first operation was not CONNECT, although it had to be. */
  | 'connectRequired'
  | 'clientError';

/** Handles the operations of one connection, in order. It may call the parser's `pause` and `stop` at any time. */
export interface OperationHandler {
  /**
   * Handles a message, which is valid only during the call. `sameSubject`: it has the same subject as the previous
   * message, so earlier look-ups are still valid.
   */
  onPublish(message: Message, sameSubject: boolean): void;
  /** Arguments are byte strings. */
  onSubscribe(subject: string, queue: string | undefined, sid: string): void;
  /** `max` 0: remove the subscription immediately. */
  onUnsubscribe(sid: string, max: number): void;
  onPing(): void;
  onPong(): void;
  /** Returns false if the options are not acceptable JSON. The parser then treats the line as malformed. */
  onConnect(json: Buffer): boolean;
  /**
   * Another operation came where CONNECT is required. It is refused, unless the handler changes the parser's terms, or
   * pauses it while it decides.
   */
  onMissingConnect?(): void;
  /** Called at most once, as the last call: parsing ends after a failure. */
  onFailure(failure: ParseFailure): void;
}

/** Rules that may change with CONNECT and with the user who logs in. */
export interface ParserTerms {
  readonly maxPayload: number;
  /** Whether HPUB is allowed. */
  readonly headersAllowed: boolean;
  /** Whether every operation except CONNECT is refused. */
  readonly connectRequired: boolean;
}

/** Grants the memory for a large operation, one at a time. */
export interface InputRoom {
  /** Returns false if there is no room for `bytes` now. No further input must then be fed until there is. */
  reserve(bytes: number): boolean;
  /** The operation is complete, or will never be. */
  release(): void;
}

export interface ParserOptions {
  readonly maxControlLine: number;
  readonly terms: ParserTerms;
  /** Undefined: there is always room. */
  readonly room?: InputRoom;
}

const INITIAL_CARRY_BYTES = 512;
/** If the carry buffer is larger than this, it is released after use. */
const KEPT_CARRY_BYTES = 16 * 1024;
/**
 * The carry buffer has room for at most this many times the bytes that arrived. So one full read reserves a message of
 * the usual `max_payload`, whose bytes are then copied only once.
 */
const CARRY_GROWTH = 32;
/** Longer control lines are not compared with the next one. */
const REMEMBERED_LINE_BYTES = 512;
const INCOMPLETE = -1;
const FAILED = -2;
const LOWER_C = 0x63;
const LOWER_CASE = 0x20;
/** Most control lines end within this length. A loop finds that end faster than a call of native code. */
const LOOKED_AT_BYTES = 96;

export class ProtocolParser {
  #terms: ParserTerms;
  readonly #maxControlLine: number;
  readonly #room: InputRoom | undefined;
  #handler: OperationHandler;
  readonly #message = new Message();
  readonly #arguments = new ArgumentList();

  #paused = false;
  #stopped = false;
  /** Input that waits for `resume`, oldest first. */
  readonly #backlog: Buffer[] = [];

  #carry: Buffer = NO_BYTES;
  #carried = 0;
  /** Length of the operation in the carry buffer. 0 until its control line is complete. */
  #needed = 0;

  /** The control line of the last PUB or HPUB, including its LF, and the offsets of its parts. */
  readonly #line = Buffer.allocUnsafeSlow(REMEMBERED_LINE_BYTES);
  #lineBytes = 0;
  readonly #lineParts = { subjectStart: 0, subjectEnd: 0, replyStart: 0, replyEnd: 0, headers: 0, total: 0 };

  constructor(handler: OperationHandler, options: ParserOptions) {
    this.#room = options.room;
    this.#handler = handler;
    this.#maxControlLine = options.maxControlLine;
    this.#terms = options.terms;
  }

  /** Memory of the input that was fed but not handled yet. */
  get heldBytes(): number {
    let bytes = this.#carried > 0 ? this.#carry.length : 0;
    for (const chunk of this.#backlog) bytes += chunk.length;
    return bytes;
  }

  /** True if input waits for `resume`. */
  get hasBacklog(): boolean {
    return this.#backlog.length > 0;
  }

  /** `handler` gets the next operation and all later ones. */
  setHandler(handler: OperationHandler): void {
    this.#handler = handler;
  }

  /** The new rules apply from the next operation. */
  setTerms(terms: ParserTerms): void {
    this.#terms = terms;
    // A repeated line is not checked again, so it must be forgotten when the rules change.
    this.#lineBytes = 0;
  }

  /** Parses `chunk`. The caller may reuse its memory afterwards: a paused parser copies the input that it keeps. */
  feed(chunk: Buffer): void {
    if (this.#stopped) return;
    if (this.#paused || this.#backlog.length > 0) this.#backlog.push(Buffer.from(chunk));
    else this.#consume(chunk, false);
  }

  /** Stops after the current operation. Input that was fed but not parsed is kept. */
  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    while (this.#backlog.length > 0 && !this.#halted()) this.#consume(this.#backlog.shift()!, true);
  }

  /** Stops parsing permanently, because the connection closes. */
  stop(): void {
    this.#stopped = true;
    this.#backlog.length = 0;
    this.#room?.release();
    this.#carry = NO_BYTES;
    this.#carried = 0;
  }

  #halted(): boolean {
    return this.#paused || this.#stopped;
  }

  #consume(chunk: Buffer, isOwned: boolean): void {
    const end = chunk.length;
    let at = this.#carried > 0 ? this.#continueCarried(chunk) : 0;
    while (at >= 0 && at < end && !this.#halted()) {
      const next = this.#operation(chunk, at, end);
      if (next === INCOMPLETE) this.#append(chunk, at, end);
      at = next === INCOMPLETE ? end : next;
    }
    // Otherwise the reused message object would keep the buffers in memory. A chunk is much larger than everything else
    // that an idle connection needs.
    this.#message.setBuffer(NO_BYTES);
    this.#message.immutableBuffer = undefined;
    if (at < 0 || at >= end || this.#stopped) return;
    this.#backlog.unshift(isOwned ? chunk.subarray(at) : Buffer.from(chunk.subarray(at)));
  }

  /** Completes the operation in the carry buffer. Returns the offset in `chunk` where the next operation begins. */
  #continueCarried(chunk: Buffer): number {
    if (this.#needed > 0) return this.#continuePayload(chunk, 0);
    const lineFeed = chunk.indexOf(LF);
    const at = lineFeed < 0 ? chunk.length : lineFeed + 1;
    this.#append(chunk, 0, at);
    const next = this.#operation(this.#carry, 0, this.#carried);
    if (next === INCOMPLETE) return this.#continuePayload(chunk, at);
    if (next === FAILED) return FAILED;
    this.#releaseCarry();
    return at;
  }

  #continuePayload(chunk: Buffer, at: number): number {
    // The control line is still incomplete.
    if (this.#needed === 0) return at;
    const taken = Math.min(this.#needed - this.#carried, chunk.length - at);
    this.#append(chunk, at, at + taken);
    if (this.#carried < this.#needed) return chunk.length;
    if (this.#carry.length > KEPT_CARRY_BYTES) this.#message.immutableBuffer = this.#carry;
    if (this.#operation(this.#carry, 0, this.#carried) === FAILED) return FAILED;
    this.#releaseCarry();
    return at + taken;
  }

  #append(chunk: Buffer, start: number, end: number): void {
    const size = this.#carried + end - start;
    if (size > this.#carry.length) {
      const larger = Buffer.allocUnsafeSlow(Math.max(this.#carryBytesFor(size), size, INITIAL_CARRY_BYTES));
      this.#carry.copy(larger, 0, 0, this.#carried);
      this.#carry = larger;
    }
    copyBytes(this.#carry, this.#carried, chunk, start, end);
    this.#carried = size;
  }

  #carryBytesFor(size: number): number {
    if (this.#needed === 0) return size * 2;
    const wanted = Math.min(size * CARRY_GROWTH, this.#needed);
    return wanted <= KEPT_CARRY_BYTES || (this.#room?.reserve(this.#needed) ?? true) ? wanted : size;
  }

  #releaseCarry(): void {
    if (this.#needed > KEPT_CARRY_BYTES) this.#room?.release();
    this.#carried = 0;
    this.#needed = 0;
    if (this.#carry.length > KEPT_CARRY_BYTES) this.#carry = NO_BYTES;
  }

  /** Handles the operation at `at` in `buffer[0, end)`. Returns the offset of its end, or INCOMPLETE or FAILED. */
  #operation(buffer: Buffer, at: number, end: number): number {
    const lineBytes = this.#lineBytes;
    let common = 0;
    if (lineBytes > 0 && at + lineBytes <= end) {
      const line = this.#line;
      while (common < lineBytes && buffer[at + common] === line[common]) common++;
      if (common === lineBytes) return this.#publish(buffer, at, end, true);
    }
    return this.#otherOperation(buffer, at, end, common);
  }

  /**
   * Handles an operation that does not repeat the previous control line. `common`: number of bytes that are the same.
   */
  #otherOperation(buffer: Buffer, at: number, end: number, common: number): number {
    if (this.#terms.connectRequired && (buffer[at]! | LOWER_CASE) !== LOWER_C) return this.#missingConnect(at);
    const lineFeed = findLineFeed(buffer, at + common, end);
    if (lineFeed < 0) return this.#unfinishedLine(buffer, at, end);
    const verb = readVerb(buffer, at, lineFeed);
    if (verb === undefined) return this.#fail('unknownOperation');
    const start = argumentsStart(buffer, at, lineFeed, verb);
    const lineEnd = buffer[lineFeed - 1] === CR ? lineFeed - 1 : lineFeed;
    if (this.#lineTooLong(at, start, lineEnd)) return this.#fail('controlLineTooLong');
    if (verb === 'PUB' || verb === 'HPUB') {
      const sameSubject = this.#lineBytes > 0 && common > this.#lineParts.subjectEnd;
      if (!this.#readPublish(buffer, at, { start, lineFeed, withHeaders: verb === 'HPUB' })) return FAILED;
      return this.#publish(buffer, at, end, sameSubject, lineFeed + 1 - at, common);
    }
    return this.#control(verb, buffer, start, lineEnd) ? lineFeed + 1 : FAILED;
  }

  /** Returns `at` if the operation is to be read again. */
  #missingConnect(at: number): number {
    this.#handler.onMissingConnect?.();
    return this.#terms.connectRequired && !this.#halted() ? this.#fail('connectRequired') : at;
  }

  #unfinishedLine(buffer: Buffer, at: number, end: number): number {
    if (!mayBecomeVerb(buffer, at, end)) return this.#fail('unknownOperation');
    const verb = readVerb(buffer, at, end);
    const start = verb === undefined ? at : argumentsStart(buffer, at, end, verb);
    const lineEnd = buffer[end - 1] === CR ? end - 1 : end;
    return this.#lineTooLong(at, start, lineEnd) ? this.#fail('controlLineTooLong') : INCOMPLETE;
  }

  /** Whether the arguments exceed the limit. Blanks before them do not count, but are limited as well. */
  #lineTooLong(at: number, start: number, lineEnd: number): boolean {
    return lineEnd - start > this.#maxControlLine || start - at > this.#maxControlLine;
  }

  /** Reads the arguments of PUB or HPUB into `#lineParts`, as offsets relative to `at`. */
  #readPublish(
    buffer: Buffer,
    at: number,
    line: { readonly start: number; readonly lineFeed: number; readonly withHeaders: boolean },
  ): boolean {
    const args = this.#arguments;
    const parts = this.#lineParts;
    args.split(buffer, line.start, line.lineFeed);
    const sizes = line.withHeaders ? 2 : 1;
    const hasReply = args.count === sizes + 2;
    this.#lineBytes = 0;
    if (args.count !== sizes + 1 && !hasReply) return this.#malformed();
    const total = args.size(buffer, args.count - 1);
    const headers = line.withHeaders ? args.size(buffer, args.count - 2) : 0;
    if (total < 0 || headers < 0 || headers > total) return this.#malformed();
    if (line.withHeaders && !this.#terms.headersAllowed) return this.#malformed();
    if (total > this.#terms.maxPayload) {
      this.#fail('payloadTooLarge');
      return false;
    }
    parts.subjectStart = args.start(0) - at;
    parts.subjectEnd = args.end(0) - at;
    parts.replyStart = hasReply ? args.start(1) - at : 0;
    parts.replyEnd = hasReply ? args.end(1) - at : 0;
    parts.headers = headers;
    parts.total = total;
    return true;
  }

  /**
   * Publishes the message whose control line is described by `#lineParts` and has `lineBytes` bytes. The first `common`
   * of them are already in `#line`.
   */
  #publish(
    buffer: Buffer,
    at: number,
    end: number,
    sameSubject: boolean,
    lineBytes = this.#lineBytes,
    common = 0,
  ): number {
    const parts = this.#lineParts;
    const bodyStart = at + lineBytes;
    const bodyEnd = bodyStart + parts.total;
    if (bodyEnd + 2 > end) {
      this.#needed = lineBytes + parts.total + 2;
      return INCOMPLETE;
    }
    if (buffer[bodyEnd] !== CR || buffer[bodyEnd + 1] !== LF) return this.#fail('unknownOperation');
    if (this.#lineBytes === 0 && lineBytes <= REMEMBERED_LINE_BYTES) {
      copyBytes(this.#line, common, buffer, at + common, bodyStart);
      this.#lineBytes = lineBytes;
    }
    const message = this.#message;
    if (message.buffer !== buffer) message.setBuffer(buffer);
    message.subjectStart = at + parts.subjectStart;
    message.subjectEnd = at + parts.subjectEnd;
    message.replyStart = at + parts.replyStart;
    message.replyEnd = at + parts.replyEnd;
    message.headersStart = bodyStart;
    message.headersEnd = bodyStart + parts.headers;
    message.payloadStart = message.headersEnd;
    message.payloadEnd = bodyEnd;
    this.#handler.onPublish(message, sameSubject);
    return bodyEnd + 2;
  }

  /** Handles an operation without a payload. */
  #control(verb: Exclude<Verb, 'PUB' | 'HPUB'>, buffer: Buffer, start: number, end: number): boolean {
    switch (verb) {
      case 'PING':
        this.#handler.onPing();
        return true;
      case 'PONG':
        this.#handler.onPong();
        return true;
      case 'SUB':
        return this.#subscribe(buffer, start, end);
      case 'UNSUB':
        return this.#unsubscribe(buffer, start, end);
      case 'CONNECT':
        return this.#handler.onConnect(buffer.subarray(start, end)) || this.#malformed();
      case '-ERR':
        this.#fail('clientError');
        return false;
      case 'INFO':
      case '+OK':
        return true;
    }
  }

  #subscribe(buffer: Buffer, start: number, end: number): boolean {
    const args = this.#arguments;
    args.split(buffer, start, end);
    if (args.count !== 2 && args.count !== 3) return this.#malformed();
    const queue = args.count === 3 ? args.text(buffer, 1) : undefined;
    this.#handler.onSubscribe(args.text(buffer, 0), queue, args.text(buffer, args.count - 1));
    return true;
  }

  #unsubscribe(buffer: Buffer, start: number, end: number): boolean {
    const args = this.#arguments;
    args.split(buffer, start, end);
    if (args.count !== 1 && args.count !== 2) return this.#malformed();
    const max = args.count === 2 ? Math.max(args.size(buffer, 1), 0) : 0;
    this.#handler.onUnsubscribe(args.text(buffer, 0), max);
    return true;
  }

  #malformed(): false {
    this.#fail('malformed');
    return false;
  }

  #fail(failure: ParseFailure): typeof FAILED {
    this.stop();
    this.#handler.onFailure(failure);
    return FAILED;
  }
}

function findLineFeed(buffer: Buffer, start: number, end: number): number {
  const near = Math.min(end, start + LOOKED_AT_BYTES);
  for (let at = start; at < near; at++) if (buffer[at] === LF) return at;
  const found = near === end ? -1 : buffer.indexOf(LF, near);
  return found < end ? found : -1;
}
