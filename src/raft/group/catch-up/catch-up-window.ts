/**
 * Limits how much catch-up data all groups of this node have in flight to one peer: entries that were loaded from disk
 * for it, and chunks of checkpoints. Without this bound, a hundred groups would each fill a thin link for a minute, and
 * heartbeats and acknowledgements would wait behind them.
 *
 * Each piece first gets a permit. The window grows while pieces are acknowledged promptly, and shrinks when they queue
 * up on the way, so it settles at what the link and the peer's disk take in a fraction of a second.
 */
import type { Runtime } from '../../../base/runtime.ts';
import { CATCH_UP_IDLE_MS, MAX_ASSUMED_DELAY_MS, PIECE_QUEUE_MS } from '../../time-limits.ts';

const KIB = 1024;
const MIN_WINDOW_BYTES = 128 * KIB;
const FIRST_WINDOW_BYTES = 256 * KIB;
const PIECES_PER_WINDOW = 8;
const MIN_PIECE_BYTES = 32 * KIB;

/** Capacity that is reserved for one piece. It ends with the first call of `acknowledged` or `cancel`. */
export interface Permit {
  /** Size that the piece should have. A single larger entry is still sent. */
  readonly maxBytes: number;
  sent(bytes: number): void;
  acknowledged(): void;
  cancel(): void;
}

/** Pieces of a transfer that has begun go first, because its receiver doesn't wait for ever. */
export type Urgency = 'continuing' | 'new';

interface Piece {
  bytes: number;
  /** Undefined until the piece is sent, and always for a piece without data. */
  sent: Departure | undefined;
}

interface Departure {
  readonly atMs: number;
  readonly acknowledgedBytes: number;
  /** True if the piece had about its full size, and few others were in flight. */
  readonly isAlone: boolean;
}

export class CatchUpWindow {
  /** Bytes that the peer has acknowledged since this node started. */
  acknowledgedBytes = 0;
  readonly #runtime: Runtime;
  readonly #maxBytes: number;
  readonly #pieces = new Set<Piece>();
  readonly #waiting: Record<Urgency, ((permit: Permit) => void)[]> = { continuing: [], new: [] };
  #windowBytes = FIRST_WINDOW_BYTES;
  #usedBytes = 0;
  /** The part of `#usedBytes` that is on its way. The rest is still being read. */
  #sentBytes = 0;
  #fastestMs = Infinity;
  #latestMs = 0;
  /** Delay that is assumed since a piece has timed out; 0 once another one is acknowledged. */
  #assumedMs = 0;
  #lastUseMs = -Infinity;

  constructor(runtime: Runtime, maxBytes: number) {
    this.#runtime = runtime;
    this.#maxBytes = Math.max(FIRST_WINDOW_BYTES, maxBytes);
  }

  /** Number of pieces that wait for a permit. Each group has one at most. */
  get waiting(): number {
    return this.#waiting.continuing.length + this.#waiting.new.length;
  }

  /** True while pieces wait, are in flight, or follow each other closely. */
  get isInUse(): boolean {
    return this.#pieces.size > 0 || this.#runtime.monotonicMs() - this.#lastUseMs < CATCH_UP_IDLE_MS / 2;
  }

  /** True if the peer has acknowledged most of what it was sent, so that this node is what it waits for. */
  get isPeerWaiting(): boolean {
    return this.#sentBytes * 3 < this.#windowBytes;
  }

  /** How long the latest piece took until it was acknowledged. */
  get delayMs(): number {
    return this.#latestMs;
  }

  /** How long a piece that is sent now may take. */
  get expectedDelayMs(): number {
    return Math.max(this.#latestMs, this.#assumedMs);
  }

  permit(urgency: Urgency): Promise<Permit> {
    if (this.#pieces.size === 0 && this.#runtime.monotonicMs() - this.#lastUseMs > CATCH_UP_IDLE_MS) this.#startSmall();
    return new Promise((resolve) => {
      this.#waiting[urgency].push(resolve);
      this.#grant();
    });
  }

  /** A piece was not acknowledged within `waitedMs`, although the peer is alive. The next ones get more time. */
  timedOut(waitedMs: number): void {
    this.#assumedMs = Math.max(this.#assumedMs, Math.min(MAX_ASSUMED_DELAY_MS, waitedMs / 2));
    this.#windowBytes = MIN_WINDOW_BYTES;
  }

  /** The link went down or came up: the pieces in flight are lost. */
  linkChanged(): void {
    this.#pieces.clear();
    this.#usedBytes = this.#sentBytes = 0;
    this.#latestMs = this.#assumedMs = 0;
    this.#startSmall();
    this.#grant();
  }

  get #isWellUsed(): boolean {
    return this.#usedBytes * 3 > this.#windowBytes;
  }

  #startSmall(): void {
    this.#windowBytes = FIRST_WINDOW_BYTES;
    this.#fastestMs = Infinity;
  }

  #grant(): void {
    while (this.waiting > 0 && this.#usedBytes < this.#windowBytes) {
      const resolve = this.#waiting.continuing.shift() ?? this.#waiting.new.shift()!;
      resolve(this.#newPermit());
    }
  }

  #newPermit(): Permit {
    const maxBytes = Math.max(MIN_PIECE_BYTES, Math.floor(this.#windowBytes / PIECES_PER_WINDOW));
    const piece: Piece = { bytes: maxBytes, sent: undefined };
    this.#pieces.add(piece);
    this.#usedBytes += maxBytes;
    return {
      maxBytes,
      sent: (bytes) => {
        if (!this.#pieces.has(piece)) return;
        this.#usedBytes += bytes - piece.bytes;
        piece.bytes = bytes;
        const isAlone = !this.#isWellUsed && 2 * bytes >= maxBytes;
        piece.sent = { atMs: this.#runtime.monotonicMs(), acknowledgedBytes: this.acknowledgedBytes, isAlone };
        this.#sentBytes += bytes;
        this.#grant();
      },
      acknowledged: () => {
        if (this.#pieces.has(piece)) this.#adapt(piece);
        this.#end(piece);
      },
      cancel: () => {
        this.#end(piece);
      },
    };
  }

  /** Moves the window by a step towards the bytes that are acknowledged within the accepted delay. */
  #adapt({ bytes, sent }: Piece): void {
    let aimBytes = Infinity;
    if (sent !== undefined) {
      this.acknowledgedBytes += bytes;
      this.#latestMs = this.#runtime.monotonicMs() - sent.atMs;
      this.#assumedMs = 0;
      this.#fastestMs = Math.min(this.#fastestMs, this.#latestMs);
      const bytesPerMs = (this.acknowledgedBytes - sent.acknowledgedBytes) / Math.max(1, this.#latestMs);
      const acceptedMs = 2 * this.#fastestMs + PIECE_QUEUE_MS;
      aimBytes = bytesPerMs * acceptedMs;
      // A busy leader reads one piece while the last one is acknowledged, so the rate says nothing about the link. It
      // gains from larger pieces, as long as these are prompt.
      if (sent.isAlone) aimBytes = Math.max(aimBytes, this.#windowBytes * (acceptedMs / Math.max(1, this.#latestMs)));
    }
    // A window that is hardly used has not proved itself.
    const ceilingBytes = this.#windowBytes + (this.#isWellUsed || sent?.isAlone === true ? bytes : 0);
    const leastBytes = Math.max(MIN_WINDOW_BYTES, this.#windowBytes - bytes / 2);
    this.#windowBytes = Math.min(this.#maxBytes, ceilingBytes, Math.max(leastBytes, aimBytes));
  }

  #end(piece: Piece): void {
    if (!this.#pieces.delete(piece)) return;
    this.#usedBytes -= piece.bytes;
    if (piece.sent !== undefined) this.#sentBytes -= piece.bytes;
    this.#lastUseMs = this.#runtime.monotonicMs();
    this.#grant();
  }
}
