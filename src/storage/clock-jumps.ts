/**
 * Stores the jumps of the node's clock. The node may restart before the log of each stream has them, and the next
 * process would take them for the time that it was down.
 */
import type { Runtime } from '../base/runtime.ts';
import { type Jump, NO_JUMPS, NodeClock } from '../base/time/node-clock.ts';
import type { KeyValueDisk } from './key-value-disk.ts';
import { CLOCK_JUMPS_KEY } from './keys.ts';
import { openJson, sealJson } from './sealed-value.ts';
import type { WriteBatch } from './write-batch.ts';

export class ClockJumps {
  readonly #clock: NodeClock;
  #stored = NO_JUMPS;

  private constructor(clock: NodeClock) {
    this.#clock = clock;
  }

  static async read(disk: KeyValueDisk, runtime: Runtime): Promise<ClockJumps> {
    const value = await disk.get(CLOCK_JUMPS_KEY);
    const clock = NodeClock.of(runtime);
    const stored = (value && (openJson(CLOCK_JUMPS_KEY, value) as Jump[])) ?? [];
    // A jump into the future has been corrected while the node was down.
    if (stored.length > 0) clock.restore(stored.filter(({ toUs }) => toUs <= clock.wallUs()));
    return new ClockJumps(clock);
  }

  /** Looks at the clock. Returns true if `put` has something to write. */
  look(): boolean {
    return this.#clock.jumps !== this.#stored;
  }

  /** Adds the jumps to `batch` if they have changed. */
  put(batch: WriteBatch): void {
    if (!this.look()) return;
    this.#stored = this.#clock.jumps;
    batch.put(CLOCK_JUMPS_KEY, sealJson(CLOCK_JUMPS_KEY, this.#stored));
  }
}
