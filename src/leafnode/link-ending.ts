/**
 * Tracks a leaf link that this server ends on purpose. It sends a PING and keeps reading: the PONG proves that each side
 * has handled all that the other had accepted before. Every server answers, so the other side needs no extension.
 */
import { LINK_END_MS, LINK_END_SILENCE_MS, LINK_TICK_MS } from './time-limits.ts';

export class LinkEnding {
  readonly reason: string;
  /** Number of the PONG that answers the ending's PING. */
  readonly awaitedPong: number;
  readonly #untilMs: number;
  #progressMs: number;
  /** Ticks are counted, not time, so that a stall of this process doesn't look like silence. */
  #silentTicks = 0;

  constructor(reason: string, { awaitedPong, nowMs }: { readonly awaitedPong: number; readonly nowMs: number }) {
    this.reason = reason;
    this.awaitedPong = awaitedPong;
    this.#untilMs = nowMs + LINK_END_MS;
    this.#progressMs = nowMs;
  }

  /** Call this at each tick. `progressMs`: when either side was last seen to read. */
  isOverdue(nowMs: number, progressMs: number): boolean {
    this.#silentTicks = progressMs > this.#progressMs ? 0 : this.#silentTicks + 1;
    this.#progressMs = Math.max(this.#progressMs, progressMs);
    return nowMs >= this.#untilMs || this.#silentTicks * LINK_TICK_MS >= LINK_END_SILENCE_MS;
  }
}
