/**
 * Decides which of the messages that a limit, an age or a rollup is about to remove are lost work. Durable consumers
 * count their own unfinished messages. The stream counts its schedules, and the jobs that no consumer answers for.
 */
import type { Seq } from '../../base/brand.ts';
import { SliceMeter, spend, type Sliced } from '../../base/concurrency/slices.ts';
import { SECOND_MS } from '../../base/time/units.ts';
import { LEVEL_OF } from '../apply-level.ts';
import { NO_TTL } from '../expiry/message-ttl.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import type { ConsumerMachine, DropCause } from '../types.ts';

const ANNOUNCE_EFFORT = 4;

export class Drops {
  readonly #state: ReplicatedState;
  readonly #consumerMachine: () => ConsumerMachine;
  /** The cause of the latest message that the consumers were told of. */
  #cause: DropCause = 'age';

  constructor(state: ReplicatedState, consumerMachine: () => ConsumerMachine) {
    this.#state = state;
    this.#consumerMachine = consumerMachine;
  }

  /** Removes the first message without a notification. Call `settle` before `messagesRemovedBelow`. */
  removeFirst(cause: DropCause): void {
    const { store } = this.#state;
    this.#add(store.firstSeq, cause);
    store.remove(store.firstSeq, false);
  }

  settle(): void {
    const { dropped, clockUs } = this.#state;
    const unclaimed = this.#consumerMachine().drops.settle();
    if (unclaimed > 0) dropped.addJobs(unclaimed, this.#cause, clockUs);
  }

  /** Call it before message `seq` is removed, if it exists. */
  announce(seq: number, cause: DropCause): void {
    if (!this.#state.store.isLive(seq)) return;
    this.#add(seq, cause);
    this.settle();
  }

  /** Call it before the messages below `below` are removed. */
  *announceBelow(below: number, cause: DropCause): Sliced<void> {
    const { store, schedules } = this.#state;
    const tellsConsumers = this.#consumersCount(cause);
    if (!tellsConsumers && !this.#isQueue && schedules.size === 0) return;
    const meter = new SliceMeter();
    // A rollup may follow a limit's removals in the same entry.
    if (tellsConsumers) this.settle();
    const end = Math.min(below, store.lastSeq + 1);
    for (let seq = store.firstSeq; seq < end; seq = store.nextLive(seq + 1)) {
      this.#add(seq, cause);
      spend(ANNOUNCE_EFFORT);
      if (!meter.isOver) continue;
      if (tellsConsumers) this.settle();
      yield* meter.pause();
    }
    if (tellsConsumers) this.settle();
  }

  /** Call it before messages expire: `first, last` of runs in any order. Each consumer is asked once for all of them. */
  announceRuns(runs: readonly number[]): void {
    const { store, schedules } = this.#state;
    if (!this.#consumersCount('age') && !this.#isQueue && schedules.size === 0) return;
    const live = new Set<number>();
    for (let at = 0; at + 1 < runs.length; at += 2) {
      for (let seq = runs[at]!; seq <= runs[at + 1]!; seq++) if (store.isLive(seq)) live.add(seq);
    }
    for (const seq of [...live].sort((a, b) => a - b)) this.#add(seq, 'age');
    this.settle();
  }

  /**
   * Call it before the limit of a subject removes message `seq`. That usually replaces a value, which is no loss. But a
   * work queue that keeps several messages of a subject has jobs, not values.
   */
  announceExcess(seq: number): void {
    if (this.#isQueue && this.#state.config.maxMsgsPerSubject > 1) this.announce(seq, 'max_msgs_per_subject');
    else this.#countIfSchedule(seq, 'max_msgs_per_subject');
  }

  get #isQueue(): boolean {
    return this.#state.config.retention === 'workqueue';
  }

  /** Outside a work queue, a rollup replaces what consumers have yet to read with a summary. */
  #consumersCount(cause: DropCause): boolean {
    const { entryLevel } = this.#state;
    if (this.#consumerMachine().registry.size === 0) return false;
    if (cause !== 'rollup') return entryLevel >= LEVEL_OF.countedDrops;
    return this.#isQueue && entryLevel >= LEVEL_OF.countedRollups;
  }

  #add(seq: number, cause: DropCause): void {
    const { dropped, clockUs } = this.#state;
    const isJob = !this.#countIfSchedule(seq, cause) && this.#isQueue;
    if (this.#consumersCount(cause)) {
      this.#cause = cause;
      this.#consumerMachine().drops.add(seq as Seq, cause, clockUs, isJob);
    } else if (isJob) {
      dropped.addJobs(1, cause, clockUs);
    }
  }

  /** Returns true if message `seq` is a schedule. One that has run until the end of its own TTL is not lost. */
  #countIfSchedule(seq: number, cause: DropCause): boolean {
    const { config, store, schedules, dropped, clockUs } = this.#state;
    if (schedules.size === 0 || !schedules.has(seq)) return false;
    const ttl = store.ttlOf(seq);
    const hasOwnEnd = ttl !== NO_TTL && (config.maxAgeMs <= 0 || ttl * SECOND_MS <= config.maxAgeMs);
    if (cause !== 'age' || !hasOwnEnd || schedules.firedUs(seq) === 0) dropped.addSchedule(cause, clockUs);
    return true;
  }
}
