/**
 * Tracks a leaf link of a server that stops. It sends a PING and keeps reading: the PONG proves that each side
 * has handled all that the other had accepted before. Every server answers, so the other side needs no extension.
 */
import { LINK_END_ROUND_MS } from './time-limits.ts';

export class LinkEnding {
  readonly reason: string;
  /** Number of the PONG that answers the ending's last PING. */
  awaitedPong = 0;
  #pingedMs = 0;
  #rounds = 0;

  constructor(reason: string) {
    this.reason = reason;
  }

  pinged(awaitedPong: number, nowMs: number): void {
    this.awaitedPong = awaitedPong;
    this.#pingedMs = nowMs;
    this.#rounds++;
  }

  /**
   * True if the first PONG took so long that a new backlog may have formed behind it. A further round would not help: the
   * line is then long, or its readers keep refilling it.
   */
  needsAnotherRound(nowMs: number): boolean {
    return this.#rounds === 1 && nowMs - this.#pingedMs > LINK_END_ROUND_MS;
  }
}
