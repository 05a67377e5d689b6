/** Keeps readers away from a stream between the slices of an entry, so that they see all of its changes or none. */
import type { Sliced } from '../base/slices.ts';

export class EntryGate {
  isClosed = false;
  /** A set, because a reader may ask many times while it waits. */
  #waiting: Set<() => void> | undefined;

  /** Returns true if the gate is closed, and then calls `onOpen` when it opens. */
  turnsAway(onOpen: () => void): boolean {
    if (this.isClosed) (this.#waiting ??= new Set()).add(onOpen);
    return this.isClosed;
  }

  /** Undefined if the gate is open. */
  whenOpen(): Promise<void> | undefined {
    return this.isClosed ? new Promise((resolve) => this.turnsAway(resolve)) : undefined;
  }

  /** Runs the rest of an entry whose first slice is done. The gate is open within each slice, for the entry's own reads. */
  *closedDuring<T>(work: Sliced<T>): Sliced<T> {
    for (;;) {
      this.isClosed = true;
      yield;
      this.isClosed = false;
      const step = work.next();
      if (step.done !== true) continue;
      // The readers get a turn before the next entry can close the gate again.
      if (this.open()) yield;
      return step.value;
    }
  }

  /** Also for an entry that will never be finished. Returns true if a reader was waiting. */
  open(): boolean {
    const waiting = this.#waiting;
    this.isClosed = false;
    this.#waiting = undefined;
    for (const onOpen of waiting ?? []) onOpen();
    return waiting !== undefined;
  }
}
