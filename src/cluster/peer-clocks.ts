/**
 * Compares this node's clock with those of its peers, so that a start with a wrong clock doesn't pass for a long outage.
 * Each peer sends its time whenever it calls, which a connected peer does every few seconds. A reading that was delayed
 * makes this node seem ahead, and that can only make messages expire later.
 */
import type { NodeId } from '../base/brand.ts';
import { majorityOf } from '../base/majority.ts';
import { MIN_CLOCK_JUMP_US } from '../base/time-limits.ts';
import type { NodeClock } from '../base/time/node-clock.ts';
import { US_PER_MS } from '../base/time/units.ts';

export class PeerClocks {
  readonly #clock: NodeClock;
  readonly #isKnown: (peer: NodeId) => boolean;
  /** By how much this process started ahead of each peer's clock. Undefined: the peer, of 0.12.0, sends no time. */
  readonly #aheadUs = new Map<NodeId, number | undefined>();
  #changed: (() => void) | undefined;

  constructor(clock: NodeClock, isKnown: (peer: NodeId) => boolean) {
    this.#clock = clock;
    this.#isKnown = isKnown;
  }

  /** The peer's system clock has just shown `peerMs`. */
  heard(peer: NodeId, peerMs: number | undefined): void {
    const { movedUs, real } = this.#clock;
    for (const other of this.#aheadUs.keys()) if (!this.#isKnown(other)) this.#aheadUs.delete(other);
    this.#aheadUs.set(peer, peerMs === undefined ? undefined : real.wallUs() - movedUs - peerMs * US_PER_MS);
    this.#clock.compare([...this.#aheadUs.values()].filter((us) => us !== undefined));
    this.#changed?.();
  }

  /** Resolves when a majority of `nodes`, this one included, doesn't contradict its clock, or when all have called. */
  compared(nodes: number): Promise<void> {
    return new Promise((resolve) => {
      this.#changed = () => {
        const agreeing = [...this.#aheadUs.values()].filter((us = 0) => us < MIN_CLOCK_JUMP_US).length;
        if (agreeing + 1 >= majorityOf(nodes) || this.#aheadUs.size + 1 >= nodes) resolve();
      };
      this.#changed();
    });
  }
}
