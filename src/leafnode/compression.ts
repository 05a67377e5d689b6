/**
 * Negotiates the compression of a leaf connection, and compresses its bytes. The two sides may use different modes,
 * because each can read all of them.
 */
import { Duplex } from 'node:stream';
import { S2Decoder, S2Encoder } from '../archive/index.ts';
import { translateSocket } from '../base/bytes/translating-stream.ts';
import type { LeafCompression } from '../config/index.ts';
import { FAST_LINK_MS } from './time-limits.ts';

/** Modes in which a side can offer to write. */
const MODES: ReadonlySet<string> = new Set(['s2_auto', 's2_uncompressed', 's2_fast', 's2_better', 's2_best']);
const WITHOUT: ReadonlySet<string> = new Set(['', 'off', 'not supported']);

export type Agreement =
  | { readonly kind: 'none' }
  /** `mode`: how this side compresses. */
  | { readonly kind: 'compressed'; readonly mode: string }
  /** The other side names a mode that this server does not know. */
  | { readonly kind: 'unknown' };

const NONE: Agreement = { kind: 'none' };

export function agree(own: LeafCompression, other: string): Agreement {
  if (own === 'off' || WITHOUT.has(other) || (own === 'accept' && other === 'accept')) return NONE;
  if (other !== 'accept' && !MODES.has(other)) return { kind: 'unknown' };
  const chosen = own === 'accept' ? other : own;
  return { kind: 'compressed', mode: own === 'accept' && chosen === 's2_auto' ? 's2_fast' : chosen };
}

export type Compress = (data: Buffer) => Buffer;

export class CompressedStream extends Duplex {
  readonly mode: string;
  /** Bytes from the socket, including those of a block that is not complete yet. */
  receivedBytes = 0;
  readonly #socket: Duplex;
  readonly #compress: Compress;
  readonly #encoder = new S2Encoder();
  readonly #decoder = new S2Decoder();
  /** The blocks of the last read that are still packed. A single read can unpack to many megabytes. */
  #packed: Iterator<Buffer, unknown> | undefined;
  #compresses: boolean;

  constructor(socket: Duplex, mode: string, compress: Compress) {
    super();
    this.mode = mode;
    this.#socket = socket;
    this.#compress = compress;
    this.#compresses = mode !== 's2_auto' && mode !== 's2_uncompressed';
    const received = (chunk: Buffer): void => {
      this.receivedBytes += chunk.length;
      this.#packed = this.#decoder.blocks(chunk);
      if (!this.#unpack()) socket.pause();
    };
    // A paused socket reports its end too, which must follow all blocks.
    translateSocket(socket, this, received, () => {
      if (this.#packed === undefined) this.push(null);
    });
  }

  /** Like `mode`, but says what `s2_auto` has chosen. */
  get modeInUse(): string {
    if (this.mode !== 's2_auto') return this.mode;
    return this.#compresses ? 's2_fast' : 's2_uncompressed';
  }

  roundTripMeasured(milliseconds: number): void {
    if (this.mode === 's2_auto') this.#compresses = milliseconds > FAST_LINK_MS;
  }

  /** Passes on blocks until the reader has enough. Returns true if it wants more than the last read had. */
  #unpack(): boolean {
    try {
      while (this.#packed !== undefined) {
        const block = this.#packed.next();
        if (block.done === true) this.#packed = undefined;
        else if (!this.push(block.value)) return false;
      }
      return true;
    } catch (error) {
      this.#packed = undefined;
      this.destroy(error as Error);
      return false;
    }
  }

  override _read(): void {
    if (!this.#unpack()) return;
    if (this.#socket.readableEnded) this.push(null);
    else this.#socket.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, callback: (error?: Error | null) => void): void {
    this.#socket.write(this.#encode(chunk), callback);
  }

  override _writev(writes: { readonly chunk: Buffer }[], callback: (error?: Error | null) => void): void {
    this.#socket.write(Buffer.concat(writes.map(({ chunk }) => this.#encode(chunk))), callback);
  }

  override _final(callback: (error?: Error | null) => void): void {
    this.#socket.end(() => {
      callback();
    });
  }

  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    this.#socket.destroy();
    callback(error);
  }

  #encode(data: Buffer): Buffer {
    const pieces: Buffer[] = [];
    for (let at = 0; at < data.length; at += MAX_PIECE_BYTES) {
      const piece = data.subarray(at, at + MAX_PIECE_BYTES);
      pieces.push(this.#encoder.encodeNow(piece, this.#compresses ? this.#compress : undefined));
    }
    return pieces.length === 1 ? pieces[0]! : Buffer.concat(pieces);
  }
}

/** Small enough that compressing one piece delays the event loop only briefly. */
const MAX_PIECE_BYTES = 64 * 1024;
