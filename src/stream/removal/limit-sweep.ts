/**
 * Removes the messages that a changed configuration no longer allows, because limits became lower or because the stream
 * now keeps messages for consumers only. The entry with the change does the first step. On a large stream, the leader
 * proposes further steps. The position is replicated, so all replicas do the same steps.
 */
import type { Seq } from '../../base/brand.ts';
import { SliceMeter, spend, type Sliced } from '../../base/concurrency/slices.ts';
import type { ReplicatedState, Sweep } from '../replicated-state.ts';
import type { StreamConfig, ConsumerMachine } from '../types.ts';
import { Drops } from './drops.ts';

/** Maximum number of messages checked or removed per step. All replicas must agree on it. */
const SEQS_PER_STEP = 16_384;
const CHECK_EFFORT = 4;

export class LimitSweep {
  readonly #state: ReplicatedState;
  readonly #consumerMachine: () => ConsumerMachine;
  readonly #drops: Drops;

  constructor(state: ReplicatedState, consumerMachine: () => ConsumerMachine) {
    this.#state = state;
    this.#consumerMachine = consumerMachine;
    this.#drops = new Drops(state, consumerMachine);
  }

  /** Starts a sweep after the configuration changed from `before` to the current one. */
  *begin(before: StreamConfig): Sliced<void> {
    const { config, store, sweep } = this.#state;
    const perSubject = config.maxMsgsPerSubject;
    const fewer = perSubject > 0 && (before.maxMsgsPerSubject <= 0 || perSubject < before.maxMsgsPerSubject);
    const isUnwanted = config.retention === 'interest' && before.retention !== 'interest';
    const from = fewer || isUnwanted ? store.firstSeq : (sweep?.from ?? store.lastSeq + 1);
    this.#state.sweep = { from, until: store.lastSeq };
    yield* this.step();
  }

  /** Does the next step, if any. */
  *step(): Sliced<void> {
    const { sweep } = this.#state;
    if (sweep === undefined) return;
    const left = yield* this.#walk(sweep, SEQS_PER_STEP);
    const isWithin = left > 0 && (yield* this.#trimHead(left));
    if (isWithin) this.#state.sweep = undefined;
  }

  /** Checks messages in order of their sequences. Returns the unused part of the budget. */
  *#walk({ from, until }: Sweep, budget: number): Sliced<number> {
    const meter = new SliceMeter();
    const { store } = this.#state;
    const toRemove: number[] = [];
    const shouldRemove = this.#judge();
    let left = budget;
    let next = until + 1;
    for (let seq = store.nextLive(from); seq <= until && left > 0; seq = store.nextLive(next), left--) {
      if (shouldRemove(store.subjectOf(seq))) toRemove.push(seq);
      next = seq + 1;
      spend(CHECK_EFFORT);
      if (meter.isOver) yield* meter.pause();
    }
    for (const seq of toRemove) {
      this.#drops.announceExcess(seq);
      store.remove(seq, true);
      if (meter.isOver) yield* meter.pause();
    }
    this.#state.sweep = { from: left > 0 ? until + 1 : next, until };
    return left;
  }

  /**
   * Returns a function that decides whether the next message of a subject (by id) must be removed. Call it in order of
   * sequences.
   */
  #judge(): (id: number) => boolean {
    const { config, store } = this.#state;
    const counts = new Map<number, number>();
    const wanted = new Map<number, boolean>();
    return (id) => {
      if (config.retention === 'interest' && !this.#isWanted(id, wanted)) return true;
      if (config.maxMsgsPerSubject <= 0) return false;
      const count = counts.get(id) ?? store.subjects.countOf(id);
      if (count <= config.maxMsgsPerSubject) return false;
      counts.set(id, count - 1);
      return true;
    };
  }

  #isWanted(id: number, known: Map<number, boolean>): boolean {
    const { subjects } = this.#state.store;
    let isWanted = known.get(id);
    if (isWanted === undefined) {
      const start = subjects.startOf(id);
      isWanted = this.#consumerMachine().registry.needs(subjects.segment(id), start, start + subjects.lengthOf(id));
      known.set(id, isWanted);
    }
    return isWanted;
  }

  /**
   * Removes at most `budget` messages from the start of the stream. Returns true if the stream is within its limits.
   */
  *#trimHead(budget: number): Sliced<boolean> {
    const { config, store } = this.#state;
    if (config.discard !== 'old') return true;
    const before = store.messages;
    const isOver = (): boolean =>
      (config.maxMsgs > 0 && store.messages > config.maxMsgs) ||
      (config.maxBytes > 0 && store.bytes > config.maxBytes && store.messages > 0);
    const meter = new SliceMeter();
    while (before - store.messages < budget && isOver()) {
      this.#drops.removeFirst(config.maxMsgs > 0 && store.messages > config.maxMsgs ? 'max_msgs' : 'max_bytes');
      if (meter.isOver) yield* meter.pause();
    }
    this.#drops.settle();
    if (store.messages < before) this.#consumerMachine().messagesRemovedBelow(store.firstSeq as Seq);
    return !isOver();
  }
}
