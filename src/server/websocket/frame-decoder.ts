/**
 * Decodes a client's WebSocket frames, however the bytes are split. The payloads in one chunk are joined and passed on
 * as they arrive, so frames may have any size. Only compressed messages are collected, into pieces.
 *
 * A client may send all that it buffered while offline as one frame, and a library would collect that before the parser
 * sees a byte. Compressed input is inflated no faster than the parser takes it, so a small frame can't fill the memory.
 */
import { PIECE_BYTES } from './compression.ts';
import {
  CLOSE_STATUS,
  COMPRESSED_BIT,
  FINAL_BIT,
  headerBytes,
  isClosePayload,
  MASK_BIT,
  MAX_CONTROL_BYTES,
  OPCODE,
  payloadLength,
} from './frames.ts';
import { MAX_CHUNK_BYTES, PayloadJoiner, rotateMask } from './unmask.ts';

const MAX_HEADER_BYTES = 14;
/** No working client sends a larger frame. */
const MAX_FRAME_BYTES = 2 ** 31 - 1;
const RESERVED_BITS = 0x70;
const NOTHING = Buffer.alloc(0);
const MASK_BYTES = 4;

/** The close status and reason to send to the client. */
export interface FrameFailure {
  readonly status: number;
  readonly reason: string;
}

export interface FrameEvents {
  /** Payload bytes as they arrive. The receiver may keep them. */
  onData(bytes: Buffer): void;
  /**
   * A compressed message, or the next piece of a large one. If this returns false, decoding stops until `resume` is
   * called.
   */
  onCompressed(piece: Buffer, isLast: boolean): boolean;
  onPing(payload: Buffer): void;
  /** The client sends no more frames. */
  onClose(payload: Buffer): void;
  /** The client broke the protocol. No more frames are decoded. */
  onFailure(failure: FrameFailure): void;
}

export interface DecoderOptions {
  /** True if client and server agreed that frames are not masked. Otherwise all of a client's frames must be masked. */
  readonly unmasked: boolean;
  readonly compression: boolean;
  /** The current limit for one compressed message. */
  readonly maxCompressedBytes: () => number;
}

export class FrameDecoder {
  readonly #events: FrameEvents;
  readonly #options: DecoderOptions;
  readonly #header = Buffer.alloc(MAX_HEADER_BYTES);
  #headerUsed = 0;
  #state: 'reading' | 'waiting' | 'ended' = 'reading';
  /**
   * The frame being decoded: whether its payload has begun, its opcode, its final flag, and the bytes still missing.
   */
  #inPayload = false;
  #opcode = 0;
  #isFinal = true;
  #remaining = 0;
  /** The mask of the next four payload bytes, the first one lowest. 0 if the frame is not masked. */
  #mask = 0;
  /** State of the message to which the current data frames belong. */
  #inMessage = false;
  #isCompressed = false;
  readonly #payloads = new PayloadJoiner();
  readonly #message = new GatheredBytes();
  /** Size of the compressed message so far, with the pieces that were passed on. */
  #compressedBytes = 0;
  readonly #control = new GatheredBytes();
  /** Bytes that arrived while a compressed message is still being decompressed. */
  #held: Buffer = NOTHING;

  constructor(events: FrameEvents, options: DecoderOptions) {
    this.#events = events;
    this.#options = options;
  }

  /** Changes `chunk`, and keeps references to parts of it. */
  feed(chunk: Buffer): void {
    let at = 0;
    while (at < chunk.length && this.#state === 'reading') {
      const isWhole = at === 0 && chunk.length <= MAX_CHUNK_BYTES;
      at += this.#decode(isWhole ? chunk : chunk.subarray(at, at + MAX_CHUNK_BYTES));
    }
    if (this.#state === 'waiting' && at < chunk.length) this.#held = Buffer.concat([this.#held, chunk.subarray(at)]);
  }

  /** The compressed message has been handled: continues decoding. */
  resume(): void {
    if (this.#state !== 'waiting') return;
    this.#state = 'reading';
    const held = this.#held;
    this.#held = NOTHING;
    this.feed(held);
  }

  /** Returns how many bytes of `chunk` were decoded: all of them, unless decoding stopped. */
  #decode(chunk: Buffer): number {
    let at = 0;
    this.#payloads.begin(chunk);
    while (at < chunk.length && this.#state === 'reading') {
      if (this.#inPayload) {
        const end = Math.min(chunk.length, at + this.#remaining);
        this.#takePayload(at, end);
        at = end;
      } else {
        at = this.#readHeader(chunk, at);
      }
      if (this.#inPayload && this.#remaining === 0) this.#endFrame();
    }
    this.#passOn();
    this.#payloads.end();
    return at;
  }

  /** Begins a frame if its header is complete. Returns the offset in `chunk` up to which it was read. */
  #readHeader(chunk: Buffer, start: number): number {
    const header = this.#header;
    let used = this.#headerUsed;
    let needed = used < 2 ? 2 : headerBytes(header[1]!);
    let at = start;
    while (at < chunk.length) {
      header[used++] = chunk[at++]!;
      if (used === 2) needed = headerBytes(header[1]!);
      if (used < needed) continue;
      this.#headerUsed = 0;
      this.#beginFrame(needed);
      return at;
    }
    this.#headerUsed = used;
    return at;
  }

  /** Passes on the data that was joined so far. This must happen before every other event. */
  #passOn(): void {
    if (!this.#payloads.isEmpty) this.#events.onData(this.#payloads.take());
  }

  #beginFrame(length: number): void {
    const first = this.#header[0]!;
    this.#opcode = first & ~(FINAL_BIT | RESERVED_BITS);
    this.#isFinal = (first & FINAL_BIT) !== 0;
    this.#remaining = payloadLength(this.#header);
    const isControl = this.#opcode >= OPCODE.close;
    const problem = this.#maskProblem() ?? (isControl ? this.#controlProblem(first) : this.#dataProblem(first));
    if (problem !== undefined) {
      this.#fail(CLOSE_STATUS.protocolError, problem);
      return;
    }
    if (this.#remaining > MAX_FRAME_BYTES) {
      this.#fail(CLOSE_STATUS.tooBig, 'frame too large');
      return;
    }
    if (!isControl) {
      if (!this.#inMessage) this.#isCompressed = (first & COMPRESSED_BIT) !== 0;
      this.#inMessage = !this.#isFinal;
    }
    this.#inPayload = true;
    // Clients may mask frames even if they agreed not to.
    const isMasked = (this.#header[1]! & MASK_BIT) !== 0;
    this.#mask = isMasked ? this.#header.readInt32LE(length - MASK_BYTES) : 0;
    if (isControl || this.#isCompressed) this.#passOn();
  }

  #maskProblem(): string | undefined {
    if (this.#options.unmasked || (this.#header[1]! & MASK_BIT) !== 0) return undefined;
    return 'mask bit missing';
  }

  #controlProblem(first: number): string | undefined {
    if (this.#opcode > OPCODE.pong) return `unknown opcode ${this.#opcode}`;
    if (!this.#isFinal) return 'control frame in fragments';
    if (this.#remaining > MAX_CONTROL_BYTES) return 'control frame too large';
    return (first & RESERVED_BITS) === 0 ? undefined : 'reserved bits in a control frame';
  }

  #dataProblem(first: number): string | undefined {
    if (this.#opcode > OPCODE.binary) return `unknown opcode ${this.#opcode}`;
    if (this.#opcode === OPCODE.continuation && !this.#inMessage) return 'continuation without a message';
    if (this.#opcode !== OPCODE.continuation && this.#inMessage) return 'new message before the end of the last one';
    const isFirst = this.#opcode !== OPCODE.continuation;
    const allowed = isFirst && this.#options.compression ? COMPRESSED_BIT : 0;
    return (first & RESERVED_BITS & ~allowed) === 0 ? undefined : 'reserved bits';
  }

  #takePayload(from: number, end: number): void {
    const payloads = this.#payloads;
    const length = end - from;
    payloads.add(from, end, this.#mask);
    this.#mask = rotateMask(this.#mask, length);
    this.#remaining -= length;
    const isControl = this.#opcode >= OPCODE.close;
    if (!isControl && !this.#isCompressed) return;
    const bytes = payloads.take();
    if (isControl) this.#control.add(bytes);
    else this.#takeCompressed(bytes);
  }

  #takeCompressed(bytes: Buffer): void {
    this.#compressedBytes += bytes.length;
    if (this.#compressedBytes > this.#options.maxCompressedBytes()) {
      this.#fail(CLOSE_STATUS.tooBig, 'compressed message too large');
      return;
    }
    this.#message.add(bytes);
    const isComplete = this.#isFinal && this.#remaining === 0;
    if (this.#message.length >= PIECE_BYTES && !isComplete) this.#passPiece(false);
  }

  #passPiece(isLast: boolean): void {
    if (isLast) this.#compressedBytes = 0;
    if (!this.#events.onCompressed(this.#message.take(), isLast)) this.#state = 'waiting';
  }

  #endFrame(): void {
    this.#inPayload = false;
    if (this.#opcode >= OPCODE.close) {
      this.#endControl(this.#control.take());
    } else if (this.#isCompressed && this.#isFinal) {
      this.#passPiece(true);
    }
  }

  #endControl(payload: Buffer): void {
    if (this.#opcode === OPCODE.ping) this.#events.onPing(payload);
    if (this.#opcode !== OPCODE.close) return;
    if (!isClosePayload(payload)) {
      this.#fail(CLOSE_STATUS.protocolError, 'invalid close status');
      return;
    }
    this.#state = 'ended';
    this.#events.onClose(payload);
  }

  #fail(status: number, reason: string): void {
    this.#passOn();
    this.#state = 'ended';
    this.#inPayload = false;
    this.#message.take();
    this.#events.onFailure({ status, reason });
  }
}

/** Collects bytes in one buffer, so that even pieces of one byte need little memory. */
class GatheredBytes {
  #buffer: Buffer = NOTHING;
  length = 0;

  add(bytes: Buffer): void {
    const needed = this.length + bytes.length;
    if (needed > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(needed, 2 * this.#buffer.length));
      this.#buffer.copy(larger, 0, 0, this.length);
      this.#buffer = larger;
    }
    bytes.copy(this.#buffer, this.length);
    this.length = needed;
  }

  /** Returns all collected bytes, and starts with an empty buffer again. */
  take(): Buffer {
    const taken = this.#buffer.subarray(0, this.length);
    this.#buffer = NOTHING;
    this.length = 0;
    return taken;
  }
}
