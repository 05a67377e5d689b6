/**
 * Keeps the leader's own count of a consumer's dropped messages, and corrects that of the replicas: they also count
 * messages whose acks had reached the leader, but not yet the log.
 */
import type { DropCorrection, ProgressLog } from '../state/progress-log.ts';
import type { ReplicatedConsumer } from '../state/replicated-state.ts';
import type { DroppedMessages } from '../types.ts';
import { withDrop } from './open-count.ts';

/** Messages of one consumer that were dropped together, as the replicas have counted them. */
export interface Drop extends DroppedMessages {
  /** The time of the drop before this one; 0 if there was none. */
  readonly previousUs: number;
  /** Counts them again for the leader's copy of the state. */
  countFor(state: ReplicatedConsumer): number;
}

export class DropCorrections {
  /** The leader's copy. */
  readonly #state: ReplicatedConsumer;
  #excess = 0;

  constructor(state: ReplicatedConsumer) {
    this.#state = state;
  }

  /** Returns true if a correction waits for its record. */
  follow(drop: Drop): boolean {
    const state = this.#state;
    const count = Math.min(drop.count, drop.countFor(state));
    if (count > 0) state.dropped = withDrop(state.dropped, { ...drop, count });
    this.#excess += drop.count - count;
    return this.#excess > 0;
  }

  beforeRecord(log: ProgressLog): void {
    if (this.#excess === 0) return;
    log.correctDrops({ excess: this.#excess, dropped: this.#state.dropped });
    this.#excess = 0;
  }
}

export function applyCorrection(state: ReplicatedConsumer, { excess, dropped: leaders }: DropCorrection): void {
  const { dropped } = state;
  if (dropped === undefined) return;
  const count = dropped.count - excess;
  // A higher count means that further messages were dropped after the leader had proposed this.
  state.dropped = count > (leaders?.count ?? 0) ? { ...dropped, count } : leaders;
}
