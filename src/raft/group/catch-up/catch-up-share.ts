/**
 * Gives a peer that is behind its share of this node, so that it gains on the publishers. While the peer waits for this
 * node to read its next piece, the groups in which it is behind propose at most half as much as it is sent.
 *
 * A peer that is slow or dead leaves its window full, so nothing is read for it, and it holds up no proposal.
 */
import type { Runtime } from '../../../base/runtime.ts';
import { CATCH_UP_IDLE_MS, MAX_PROPOSAL_HOLD_MS } from '../../time-limits.ts';
import type { CatchUpWindow } from './catch-up-window.ts';

const PUBLISHERS_SHARE = 1 / 2;

export class CatchUpShare {
  readonly #runtime: Pick<Runtime, 'monotonicMs'>;
  readonly #window: Pick<CatchUpWindow, 'isPeerWaiting'>;
  #reads = 0;
  #lastReadMs = 0;
  /** Bytes that may still be proposed during reads. Negative after a proposal that was larger. */
  #tokens = 0;
  readonly #held = new Set<() => void>();

  constructor(runtime: Pick<Runtime, 'monotonicMs'>, window: Pick<CatchUpWindow, 'isPeerWaiting'>) {
    this.#runtime = runtime;
    this.#window = window;
  }

  /** This node begins to read a piece for the peer. Call `endRead` afterwards. */
  beginRead(): void {
    const nowMs = this.#runtime.monotonicMs();
    if (nowMs - this.#lastReadMs > CATCH_UP_IDLE_MS) this.#tokens = 0;
    this.#reads++;
    this.#lastReadMs = nowMs;
  }

  endRead(bytes: number): void {
    this.#reads--;
    // Publishers save up for two pieces at most.
    this.#tokens = Math.min(Math.max(bytes, this.#tokens), this.#tokens + bytes * PUBLISHERS_SHARE);
    for (const resume of this.#held) resume();
    this.#held.clear();
  }

  proposed(bytes: number): void {
    if (this.#isPeerKeptWaiting) this.#tokens -= bytes;
  }

  /** True if proposals must wait. `resume` is then called when the next read ends. */
  holdsProposals(resume: () => void): boolean {
    if (this.#tokens >= 0 || !this.#isPeerKeptWaiting) return false;
    this.#held.add(resume);
    return true;
  }

  /** A read that takes very long waits for the disk or for a repair, and gains nothing from held proposals. */
  get #isPeerKeptWaiting(): boolean {
    if (this.#reads === 0 || !this.#window.isPeerWaiting) return false;
    return this.#runtime.monotonicMs() - this.#lastReadMs < MAX_PROPOSAL_HOLD_MS;
  }
}
