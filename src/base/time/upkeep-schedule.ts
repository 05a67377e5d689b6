/**
 * Gives each node of a cluster its own moment for heavy upkeep. Replicas get the same messages, so their garbage
 * collections and their cleaning would otherwise fall due together, and no quorum would be free to commit.
 *
 * A round of the system clock is divided evenly among the nodes, in the order of their names. That takes no messages.
 * Nodes that disagree on the time or on the members may work at once, which only costs latency.
 */
import { realTime, type Runtime } from '../runtime.ts';
import { UPKEEP_ROUND_MS } from '../time-limits.ts';

export class UpkeepSchedule {
  readonly #runtime: Runtime;
  /** Where this node's slot begins in a round. Undefined while the node is alone. */
  #offsetMs: number | undefined;

  constructor(runtime: Runtime) {
    this.#runtime = realTime(runtime);
  }

  /** `nodes` includes `self`. */
  share(self: string, nodes: readonly string[]): void {
    const rank = nodes.filter((node) => node < self).length;
    this.#offsetMs = nodes.length > 1 ? Math.floor((UPKEEP_ROUND_MS * rank) / nodes.length) : undefined;
  }

  /** Time until this node's first slot that is at least `leastMs` away. Undefined: the node is alone. */
  untilSlotMs(leastMs = 0): number | undefined {
    if (this.#offsetMs === undefined) return undefined;
    const positionMs = (Math.floor(this.#runtime.wallUs() / 1000) + leastMs) % UPKEEP_ROUND_MS;
    return leastMs + ((this.#offsetMs - positionMs + UPKEEP_ROUND_MS) % UPKEEP_ROUND_MS);
  }
}
