/**
 * Owns simulating a lack of processor time. As under a CPU quota, a process runs for short times with pauses in
 * between, in which its clocks continue.
 */
import type { NetworkFaults } from '../../storage/simulated-network.ts';
import type { Random } from '../random.ts';
import type { SimulatedNode } from './simulated-node.ts';
import type { VirtualTime } from '../virtual-time.ts';

/** Running time between two pauses. */
const RUNNING_MS = 2;
const SLOWER_MS = 100;
const SLOWER_EVERY_MS = 500;

export class ScarceTime {
  readonly #time: VirtualTime;
  readonly #random: Random;
  readonly #untilMs = new Map<SimulatedNode, number>();

  constructor(time: VirtualTime, random: Random) {
    this.#time = time;
    this.#random = random;
  }

  /** Pauses these nodes repeatedly for up to `longestPauseMs`, during the next `forMs`. */
  begin(nodes: readonly SimulatedNode[], longestPauseMs: number, forMs: number): void {
    for (const node of nodes) {
      const isStarved = this.#untilMs.has(node);
      this.#untilMs.set(node, this.#time.nowMs + forMs);
      if (!isStarved) this.#pause(node, longestPauseMs);
    }
  }

  /** Nodes read their sockets more and more slowly, until only every `longestMs`. Timers are not affected. */
  slowDown(faults: NetworkFaults, longestMs: number, burstMs = SLOWER_MS): void {
    faults.burstMs = burstMs;
    if (burstMs >= longestMs) return;
    this.#time.schedule(SLOWER_EVERY_MS, () => {
      // Continue only if the network was not repaired in the meantime.
      if (faults.burstMs === burstMs) this.slowDown(faults, longestMs, burstMs + SLOWER_MS);
    });
  }

  end(): void {
    this.#untilMs.clear();
  }

  #pause(node: SimulatedNode, longestPauseMs: number): void {
    const untilMs = this.#untilMs.get(node);
    if (untilMs === undefined || this.#time.nowMs >= untilMs) {
      this.#untilMs.delete(node);
      return;
    }
    // Most pauses are short, and a few are much longer.
    const pauseMs = this.#random.next() ** 3 * longestPauseMs;
    node.runtime?.stall(pauseMs);
    this.#time.schedule(pauseMs + RUNNING_MS, () => {
      this.#pause(node, longestPauseMs);
    });
  }
}
