/** Tells a stream's consumers which messages a limit is about to remove, so that they can count their unfinished ones. */
import type { Seq } from '../../base/brand.ts';
import { LEVEL_OF } from '../apply-level.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import type { ConsumerMachine, DropCause } from '../types.ts';

export class Drops {
  readonly #state: ReplicatedState;
  readonly #consumerMachine: () => ConsumerMachine;

  constructor(state: ReplicatedState, consumerMachine: () => ConsumerMachine) {
    this.#state = state;
    this.#consumerMachine = consumerMachine;
  }

  get #areCounted(): boolean {
    return this.#state.entryLevel >= LEVEL_OF.countedDrops && this.#consumerMachine().registry.size > 0;
  }

  /** Removes the first message without a notification. Call `settle` before `messagesRemovedBelow`. */
  removeFirst(cause: DropCause): void {
    const { store, clockUs } = this.#state;
    if (this.#areCounted) this.#consumerMachine().drops.add(store.firstSeq as Seq, cause, clockUs);
    store.remove(store.firstSeq, false);
  }

  settle(): void {
    this.#consumerMachine().drops.settle();
  }

  /** Call it before message `seq` is removed, if it exists. */
  announce(seq: number, cause: DropCause): void {
    if (!this.#areCounted || !this.#state.store.isLive(seq)) return;
    this.#consumerMachine().drops.add(seq as Seq, cause, this.#state.clockUs);
    this.settle();
  }

  /** Call it before the messages below `below` are removed for their age. One entry expires only a limited number. */
  announceExpired(below: number): void {
    if (!this.#areCounted) return;
    const { store, clockUs } = this.#state;
    const { drops } = this.#consumerMachine();
    const end = Math.min(below, store.lastSeq + 1);
    for (let seq = store.firstSeq; seq < end; seq = store.nextLive(seq + 1)) drops.add(seq as Seq, 'age', clockUs);
    drops.settle();
  }

  /** Like `announceExpired`, for `first, last` of runs in any order. Each consumer is asked once for all of them. */
  announceRuns(runs: readonly number[]): void {
    if (!this.#areCounted) return;
    const { store, clockUs } = this.#state;
    const live = new Set<number>();
    for (let at = 0; at + 1 < runs.length; at += 2) {
      for (let seq = runs[at]!; seq <= runs[at + 1]!; seq++) if (store.isLive(seq)) live.add(seq);
    }
    const { drops } = this.#consumerMachine();
    for (const seq of [...live].sort((a, b) => a - b)) drops.add(seq as Seq, 'age', clockUs);
    drops.settle();
  }

  /**
   * Call it before the limit of a subject removes message `seq`. That usually replaces a value, which is no loss. But a
   * work queue that keeps several messages of a subject has jobs, not values.
   */
  announceExcess(seq: number): void {
    const { retention, maxMsgsPerSubject } = this.#state.config;
    if (retention === 'workqueue' && maxMsgsPerSubject > 1) this.announce(seq, 'max_msgs_per_subject');
  }
}
