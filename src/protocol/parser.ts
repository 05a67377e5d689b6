/**
 * Splits the bytes of the NATS protocol into operations, incrementally and in place. Clients and leaf links use
 * different verbs, so a subclass for each reads the control lines.
 *
 * Operations are parsed directly in the received chunk. Only an operation that continues in the next chunk is copied,
 * to the carry buffer. That grows in proportion to the bytes that arrived, whatever size was announced. If a message
 * repeats the previous control line or its subject, a comparison of bytes shows that, and earlier look-ups can be
 * reused.
 */
import { copyBytes } from '../base/bytes/byte-writing.ts';
import { giveBackBuffer, isReusedLength, takeBuffer } from '../base/bytes/spare-buffers.ts';
import { CR, LF, NO_BYTES } from './bytes.ts';
import { lineArguments } from './control-line.ts';
import { Message } from './message.ts';

/** Grants the memory for a large operation, one at a time. */
export interface InputMemory {
  /** Returns false if there is no room for `bytes` now. No further input must then be fed until there is. */
  reserve(bytes: number): boolean;
  /** The operation is complete, or will never be. */
  release(): void;
}

/** The operation continues in the next chunk. */
export const INCOMPLETE = -1;
/** The parser has stopped, and reported why. */
export const FAILED = -2;
/** The line announces a message, and `messageLine` describes it. */
export const MESSAGE = -3;

/** Larger messages are announced. One of this size from every connection takes less memory than the connections do. */
export const ANNOUNCED_BYTES = 2 * 1024;

const INITIAL_CARRY_BYTES = 512;
/** If the carry buffer is larger than this, it is released after use. Thousands of idle connections each keep theirs. */
const KEPT_CARRY_BYTES = 2 * 1024;
/** A larger carry buffer needs a reservation from `InputMemory`. */
const LARGE_CARRY_BYTES = 16 * 1024;
/**
 * The carry buffer has room for at most this many times the bytes that arrived. So one full read reserves a message of
 * the usual `max_payload`, whose bytes are then copied only once.
 */
const CARRY_GROWTH = 32;
/** Longer control lines are not compared with the next one. */
const REMEMBERED_LINE_BYTES = 512;
/** Most control lines end within this length. A loop finds that end faster than a call of native code. */
const LOOKED_AT_BYTES = 96;

/** The last released carry buffer of medium size. All parsers share it, so that such messages leave little garbage. */
let spareCarry: Buffer = NO_BYTES;

export abstract class ProtocolParser {
  /** The sizes in the last message's control line, and the offsets of its parts from the start of the line. */
  protected readonly messageLine = { subjectStart: 0, subjectEnd: 0, replyStart: 0, replyEnd: 0, headers: 0, total: 0 };
  readonly #memory: InputMemory | undefined;
  readonly #message = new Message();

  #paused = false;
  #stopped = false;
  /** Input that waits for `resume`, oldest first. */
  readonly #backlog: Buffer[] = [];
  #backlogBytes = 0;

  #carry: Buffer = NO_BYTES;
  #carried = 0;
  /** Length of the operation in the carry buffer. 0 until its control line is complete. */
  #needed = 0;
  /**
   * True once the carry buffer has a reservation from `#memory`. The message must then arrive without a further pause.
   */
  #hasReservation = false;
  /** Bytes of a skipped operation that are still to come. */
  #skipped = 0;

  /** The control line of the last message, including its LF. */
  readonly #line = Buffer.allocUnsafeSlow(REMEMBERED_LINE_BYTES);
  #lineBytes = 0;

  /** `memory` undefined: there is always room. */
  constructor(memory?: InputMemory) {
    this.#memory = memory;
  }

  /**
   * Reads the control line `buffer[at, lineFeed]`, and handles its operation unless that is a message. Returns MESSAGE,
   * FAILED, or the offset at which parsing continues. That may lie beyond the input, whose bytes are skipped up to there.
   */
  protected abstract readLine(buffer: Buffer, at: number, lineFeed: number): number;

  /** Checks the control line `buffer[at, end)`, whose end has not arrived. Returns like `readLine`, or INCOMPLETE. */
  protected abstract checkUnfinishedLine(buffer: Buffer, at: number, end: number): number;

  /** Handles a message, which is valid only during the call. `sameSubject`: the previous one had the same subject. */
  protected abstract deliver(message: Message, sameSubject: boolean): void;

  /**
   * A message of `bytes` has begun, and the parser is about to take memory for its rest. If the call pauses the parser,
   * it is repeated after the pause. `subject` is valid only during the call.
   */
  protected abstract announce(subject: Buffer, bytes: number): void;

  /** Fails because no line end follows a payload. */
  protected abstract failAfterPayload(): typeof FAILED;

  /** Memory of the input that was fed but not handled yet. */
  get heldBytes(): number {
    return this.#backlogBytes + (this.#carried > 0 ? this.#carry.length : 0);
  }

  /** True if input waits for `resume`. */
  get hasBacklog(): boolean {
    return this.#backlog.length > 0;
  }

  /** Parses `chunk`. The caller may reuse its memory afterwards: a paused parser copies the input that it keeps. */
  feed(chunk: Buffer): void {
    if (this.#stopped) return;
    if (this.#paused || this.#backlog.length > 0) {
      this.#backlog.push(Buffer.from(chunk));
      this.#backlogBytes += chunk.length;
    } else {
      this.#consume(chunk, false);
    }
  }

  /** Stops after the current operation. Input that was fed but not parsed is kept. */
  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    this.#paused = false;
    while (this.#backlog.length > 0 && !this.isHalted) {
      const chunk = this.#backlog.shift()!;
      this.#backlogBytes -= chunk.length;
      this.#consume(chunk, true);
    }
  }

  /** Stops parsing permanently, because the connection closes. */
  stop(): void {
    this.#stopped = true;
    this.#backlog.length = this.#backlogBytes = 0;
    this.#memory?.release();
    this.#carry = NO_BYTES;
    this.#carried = 0;
  }

  protected get isHalted(): boolean {
    return this.#paused || this.#stopped;
  }

  /** A repeated line is not read again, so call this when the rules change, or when `messageLine` is not delivered. */
  protected forgetLine(): void {
    this.#lineBytes = 0;
  }

  /** Reads the last one or two of `lineArguments` into `messageLine`. Returns false unless they are valid sizes. */
  protected readSizes(buffer: Buffer, withHeaders: boolean): boolean {
    const total = lineArguments.size(buffer, lineArguments.count - 1);
    const headers = withHeaders ? lineArguments.size(buffer, lineArguments.count - 2) : 0;
    this.messageLine.total = total;
    this.messageLine.headers = headers;
    return headers >= 0 && headers <= total;
  }

  /** Notes the subject and the reply of the line at `at`. `reply`: its position in `lineArguments`; 0 for none. */
  protected placeSubjects(at: number, reply: number): void {
    const parts = this.messageLine;
    parts.subjectStart = lineArguments.start(0) - at;
    parts.subjectEnd = lineArguments.end(0) - at;
    parts.replyStart = reply === 0 ? 0 : lineArguments.start(reply) - at;
    parts.replyEnd = reply === 0 ? 0 : lineArguments.end(reply) - at;
  }

  #consume(chunk: Buffer, isOwned: boolean): void {
    const end = chunk.length;
    let at = this.#carried > 0 ? this.#continueCarried(chunk) : this.#skipped;
    while (at >= 0 && at < end && !this.isHalted) {
      const next = this.#operation(chunk, at, end);
      if (next === INCOMPLETE) this.#append(chunk, at, end);
      at = next === INCOMPLETE ? end : next;
    }
    this.#skipped = Math.max(0, at - end);
    // Otherwise the reused message object would keep the buffers in memory. A chunk is much larger than everything else
    // that an idle connection needs.
    this.#message.setBuffer(NO_BYTES);
    this.#message.immutableBuffer = undefined;
    if (at < 0 || at >= end || this.#stopped) return;
    this.#backlog.unshift(isOwned ? chunk.subarray(at) : Buffer.from(chunk.subarray(at)));
    this.#backlogBytes += end - at;
  }

  /** Completes the operation in the carry buffer. Returns the offset in `chunk` where the next operation begins. */
  #continueCarried(chunk: Buffer): number {
    if (this.#needed > 0) return this.#continuePayload(chunk, 0);
    const lineFeed = chunk.indexOf(LF);
    const at = lineFeed < 0 ? chunk.length : lineFeed + 1;
    this.#append(chunk, 0, at);
    const carried = this.#carried;
    const next = this.#operation(this.#carry, 0, carried);
    if (next === INCOMPLETE) return this.#continuePayload(chunk, at);
    if (next === FAILED) return FAILED;
    this.#releaseCarry();
    return at + Math.max(0, next - carried);
  }

  #continuePayload(chunk: Buffer, at: number): number {
    // The control line is still incomplete.
    if (this.#needed === 0) return at;
    const taken = Math.min(this.#needed - this.#carried, chunk.length - at);
    this.#append(chunk, at, at + taken);
    if (this.#carried < this.#needed) return chunk.length;
    const isReused = this.#carry.length <= LARGE_CARRY_BYTES || isReusedLength(this.#carry.length);
    if (!isReused) this.#message.immutableBuffer = this.#carry;
    if (this.#operation(this.#carry, 0, this.#carried) === FAILED) return FAILED;
    this.#releaseCarry();
    return at + taken;
  }

  #append(chunk: Buffer, start: number, end: number): void {
    const size = this.#carried + end - start;
    if (size > this.#carry.length) {
      if (this.#needed > Math.max(size, ANNOUNCED_BYTES) && !this.#hasReservation) this.#announce(chunk, start);
      const larger = newCarry(Math.max(this.#carryBytesFor(size), size, INITIAL_CARRY_BYTES));
      this.#carry.copy(larger, 0, 0, this.#carried);
      giveBackBuffer(this.#carry);
      this.#carry = larger;
    }
    copyBytes(this.#carry, this.#carried, chunk, start, end);
    this.#carried = size;
  }

  #announce(chunk: Buffer, start: number): void {
    const { subjectStart, subjectEnd } = this.messageLine;
    const [line, at] = this.#carried > 0 ? [this.#carry, 0] : [chunk, start];
    this.announce(line.subarray(at + subjectStart, at + subjectEnd), this.#needed);
    // The reservation may have been granted after a wait. Other connections need it meanwhile.
    if (this.#paused) this.#memory?.release();
  }

  #carryBytesFor(size: number): number {
    if (this.#needed === 0) return size * 2;
    // Thousands of parsers may be paused at once, and for long.
    if (this.#paused) return size;
    const wanted = Math.min(size * CARRY_GROWTH, this.#needed);
    if (wanted <= LARGE_CARRY_BYTES) return wanted;
    this.#hasReservation = this.#memory?.reserve(this.#needed) ?? true;
    return this.#hasReservation ? wanted : size;
  }

  #releaseCarry(): void {
    if (this.#needed > LARGE_CARRY_BYTES) this.#memory?.release();
    this.#carried = 0;
    this.#needed = 0;
    this.#hasReservation = false;
    if (this.#carry.length <= KEPT_CARRY_BYTES) return;
    if (this.#carry.length <= LARGE_CARRY_BYTES) spareCarry = this.#carry;
    else giveBackBuffer(this.#carry);
    this.#carry = NO_BYTES;
  }

  /** Handles the operation at `at` in `buffer[0, end)`. Returns the offset of its end, or INCOMPLETE or FAILED. */
  #operation(buffer: Buffer, at: number, end: number): number {
    const lineBytes = this.#lineBytes;
    let common = 0;
    if (lineBytes > 0 && at + lineBytes <= end) {
      const line = this.#line;
      while (common < lineBytes && buffer[at + common] === line[common]) common++;
      if (common === lineBytes) return this.#completeMessage(buffer, at, end, true);
    }
    return this.#otherOperation(buffer, at, end, common);
  }

  /**
   * Handles an operation that does not repeat the previous control line. `common`: number of bytes that are the same.
   */
  #otherOperation(buffer: Buffer, at: number, end: number, common: number): number {
    const lineFeed = findLineFeed(buffer, at + common, end);
    if (lineFeed < 0) return this.checkUnfinishedLine(buffer, at, end);
    const sameSubject = common > this.messageLine.subjectEnd;
    const next = this.readLine(buffer, at, lineFeed);
    if (next !== MESSAGE) return next;
    this.#lineBytes = 0;
    return this.#completeMessage(buffer, at, end, sameSubject, lineFeed + 1 - at, common);
  }

  /**
   * Delivers the message whose control line is described by `messageLine` and has `lineBytes` bytes. The first `common`
   * of them are already in `#line`.
   */
  #completeMessage(
    buffer: Buffer,
    at: number,
    end: number,
    sameSubject: boolean,
    lineBytes = this.#lineBytes,
    common = 0,
  ): number {
    const parts = this.messageLine;
    const bodyStart = at + lineBytes;
    const bodyEnd = bodyStart + parts.total;
    if (bodyEnd + 2 > end) {
      this.#needed = lineBytes + parts.total + 2;
      return INCOMPLETE;
    }
    if (buffer[bodyEnd] !== CR || buffer[bodyEnd + 1] !== LF) return this.failAfterPayload();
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
    this.deliver(message, sameSubject);
    return bodyEnd + 2;
  }
}

function findLineFeed(buffer: Buffer, start: number, end: number): number {
  const near = Math.min(end, start + LOOKED_AT_BYTES);
  for (let at = start; at < near; at++) if (buffer[at] === LF) return at;
  const found = near === end ? -1 : buffer.indexOf(LF, near);
  return found < end ? found : -1;
}

function newCarry(bytes: number): Buffer {
  if (bytes <= KEPT_CARRY_BYTES || bytes > spareCarry.length) return takeBuffer(bytes);
  const carry = spareCarry;
  spareCarry = NO_BYTES;
  return carry;
}
