/**
 * Presents a WebSocket as one stream of bytes for the client protocol, in which frame boundaries have no meaning.
 * Neither side is read faster than the other accepts data.
 */
import { Duplex } from 'node:stream';
import type { Runtime } from '../../base/runtime.ts';
import { translateSocket } from '../../base/bytes/translating-stream.ts';
import type { Identity } from '../rights/connection-auth.ts';
import type { CloseReason } from '../../protocol/index.ts';
import { LINGER_MS } from '../time-limits.ts';
import { deflateMessage, type InflateFailure, inflateSmall, Inflation, PIECE_BYTES } from './compression.ts';
import { FrameDecoder, type FrameEvents, type FrameFailure } from './frame-decoder.ts';
import { CLOSE_STATUS, closeFrame, closeFrameFor, frameHeader, OPCODE, withEmptyMask } from './frames.ts';

/** Compression does not make smaller messages shorter. */
const MIN_COMPRESSED_BYTES = 64;
/** Up to this size, copying a payload to the end of its header costs less than two writes. */
const MAX_JOINED_BYTES = 4096;

const INFLATE_FAILURES: Record<InflateFailure, FrameFailure> = {
  tooLarge: { status: CLOSE_STATUS.tooBig, reason: 'message unfolds to more than allowed' },
  malformed: { status: CLOSE_STATUS.protocolError, reason: 'malformed compressed message' },
};

/** The WebSocket stream's view of the connection that uses it. */
export interface StreamUser {
  /** Undefined until the client has logged in. */
  readonly identity: Identity | undefined;
  /** Why the connection ended. Undefined while it is open. */
  readonly closeReason: CloseReason | undefined;
}

export interface WebSocketSettings {
  readonly runtime: Runtime;
  readonly compression: boolean;
  readonly unmasked: boolean;
  /** This side opened the connection, so the frames that it sends must be masked. */
  readonly isClient?: boolean;
  /** A Close frame ends only the input, and is answered after the pending output. */
  readonly allowHalfOpen?: boolean;
  /** Returns the current limit for a compressed message, before and after decompression. */
  readonly maxCompressedBytes: () => number;
}

export class WebSocketStream extends Duplex implements FrameEvents {
  /** The connection that uses the stream, once there is one. */
  user: StreamUser | undefined;
  readonly #socket: Duplex;
  readonly #settings: WebSocketSettings;
  readonly #decoder: FrameDecoder;
  /** The large message that is being decompressed, and the piece of it that is in progress. */
  #inflation: Inflation | undefined;
  #inflating: 'piece' | 'lastPiece' | undefined;
  /** True while the reader has enough unread bytes. */
  #isBackedUp = false;
  #closeSent = false;
  #failed = false;
  /** The latest unanswered ping, while the answer to an earlier one is being written. */
  #nextPing: Buffer | undefined;
  #ponging = false;

  /** `head`: bytes that were received together with the handshake. */
  constructor(socket: Duplex, head: Buffer, settings: WebSocketSettings) {
    super();
    this.#socket = socket;
    this.#settings = settings;
    this.#decoder = new FrameDecoder(this, settings);
    translateSocket(socket, this, (chunk) => {
      this.#decoder.feed(chunk);
    });
    if (head.length > 0) socket.unshift(head);
  }

  onData(bytes: Buffer): void {
    if (this.push(bytes)) return;
    this.#isBackedUp = true;
    this.#socket.pause();
  }

  onCompressed(piece: Buffer, isLast: boolean): boolean {
    const maxBytes = this.#settings.maxCompressedBytes();
    const whole = isLast && this.#inflation === undefined ? inflateSmall(piece, maxBytes) : undefined;
    if (typeof whole === 'string') {
      this.#inflateFailed(whole);
      return false;
    }
    if (whole !== undefined) {
      if (whole.length > 0) this.onData(whole);
      return !this.#isBackedUp;
    }
    this.#inflating = isLast ? 'lastPiece' : 'piece';
    this.#socket.pause();
    (this.#inflation ??= this.#beginInflation(maxBytes)).add(piece, isLast);
    return false;
  }

  #beginInflation(maxBytes: number): Inflation {
    return new Inflation(maxBytes, {
      unfolded: (bytes) => {
        this.onData(bytes);
        return !this.#isBackedUp;
      },
      pieceDone: () => {
        if (this.#inflating === 'lastPiece') this.#endInflation();
        this.#inflating = undefined;
        this.#readOn();
      },
      failed: (failure) => {
        this.#inflateFailed(failure);
      },
    });
  }

  #endInflation(): void {
    this.#inflation?.close();
    this.#inflation = undefined;
  }

  #inflateFailed(failure: InflateFailure): void {
    if (!this.destroyed) this.onFailure(INFLATE_FAILURES[failure]);
  }

  /** Decodes the frames that had to wait, and then reads the socket again. */
  #readOn(): void {
    if (this.#mayRead()) this.#decoder.resume();
    if (this.#mayRead()) this.#socket.resume();
  }

  #mayRead(): boolean {
    return this.#inflating === undefined && !this.#isBackedUp && !this.destroyed;
  }

  /**
   * Answers a ping. If several arrive at once, only the latest needs an answer, so output can't pile up for a client
   * that reads nothing.
   */
  onPing(payload: Buffer): void {
    if (this.#closeSent) return;
    if (this.#ponging) {
      this.#nextPing = payload;
      return;
    }
    this.#ponging = true;
    this.#socket.write(this.#sent(Buffer.concat([frameHeader(OPCODE.pong, payload.length), payload])), () => {
      this.#ponging = false;
      const next = this.#nextPing;
      this.#nextPing = undefined;
      if (next !== undefined && this.#socket.writable) this.onPing(next);
    });
  }

  onClose(payload: Buffer): void {
    if (this.#settings.allowHalfOpen !== true)
      this.#sendClose(Buffer.concat([frameHeader(OPCODE.close, payload.length), payload]));
    this.push(null);
  }

  onFailure({ status, reason }: FrameFailure): void {
    this.#failed = true;
    this.#sendClose(closeFrame(status, reason));
    this.destroy(new Error(`WebSocket: ${reason}`));
  }

  override _read(): void {
    this.#isBackedUp = false;
    this.#inflation?.resume();
    this.#readOn();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: (error?: Error | null) => void): void {
    this.#send([chunk], chunk.length, callback);
  }

  override _writev(writes: { readonly chunk: Buffer }[], callback: (error?: Error | null) => void): void {
    const chunks = writes.map(({ chunk }) => chunk);
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
    this.#send(chunks, bytes, callback);
  }

  override _final(callback: (error?: Error | null) => void): void {
    this.#sendClose(closeFrameFor(this.user?.closeReason ?? 'Client Closed'));
    this.#socket.end(() => {
      callback();
    });
  }

  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    this.#endInflation();
    if (this.#failed) this.#linger();
    else this.#socket.destroy();
    callback(error);
  }

  /**
   * Closes the socket slowly, so that the client can read the reason. Closing with unread input would reset the
   * connection.
   */
  #linger(): void {
    const socket = this.#socket;
    socket.removeAllListeners('data');
    socket.resume();
    socket.end();
    const timer = this.#settings.runtime.after(LINGER_MS, () => socket.destroy());
    socket.once('close', () => {
      timer.cancel();
    });
  }

  #sendClose(frame: Buffer): void {
    if (this.#closeSent) return;
    this.#closeSent = true;
    this.#socket.write(this.#sent(frame));
  }

  #send(chunks: readonly Buffer[], bytes: number, callback: (error?: Error | null) => void): void {
    if (this.#closeSent) {
      // The protocol allows no data after a Close frame.
      callback();
      return;
    }
    if (!this.#settings.compression || bytes <= MIN_COMPRESSED_BYTES) {
      this.#sendFrame(frameHeader(OPCODE.binary, bytes), chunks, bytes, callback);
      return;
    }
    this.#sendCompressed([...chunks], callback);
  }

  /**
   * Sends `chunks` as messages of one piece each. The next piece is compressed when the socket has taken the previous
   * one, so a client that reads slowly keeps no second copy of its output.
   */
  #sendCompressed(chunks: Buffer[], callback: (error?: Error | null) => void): void {
    const message = deflateMessage(takePiece(chunks));
    this.#sendFrame(frameHeader(OPCODE.binary, message.length, true), [message], message.length, (error) => {
      if (error != null || chunks.length === 0) {
        callback(error);
        return;
      }
      this.#settings.runtime.defer(() => {
        if (this.#closeSent || this.destroyed) callback();
        else this.#sendCompressed(chunks, callback);
      });
    });
  }

  /** Returns a frame, or its header, in the form that this side must send. */
  #sent(frame: Buffer): Buffer {
    return this.#settings.isClient === true ? withEmptyMask(frame) : frame;
  }

  #sendFrame(
    plainHeader: Buffer,
    chunks: readonly Buffer[],
    bytes: number,
    callback: (error?: Error | null) => void,
  ): void {
    const socket = this.#socket;
    const header = this.#sent(plainHeader);
    if (bytes <= MAX_JOINED_BYTES) {
      socket.write(Buffer.concat([header, ...chunks], header.length + bytes), callback);
      return;
    }
    socket.cork();
    socket.write(header);
    chunks.forEach((chunk, i) => {
      if (i < chunks.length - 1) socket.write(chunk);
      else socket.write(chunk, callback);
    });
    socket.uncork();
  }
}

/** Removes up to `PIECE_BYTES` from the start of `chunks`, and returns them. */
function takePiece(chunks: Buffer[]): Buffer {
  const parts: Buffer[] = [];
  for (let leftBytes = PIECE_BYTES; leftBytes > 0 && chunks.length > 0; leftBytes -= parts.at(-1)!.length) {
    const chunk = chunks.shift()!;
    parts.push(chunk.subarray(0, leftBytes));
    if (chunk.length > leftBytes) chunks.unshift(chunk.subarray(leftBytes));
  }
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
}
