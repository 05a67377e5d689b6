/** Keeps readers away from a stream between the slices of an entry, so that they see all of its changes or none. */
import { UnavailableError } from '../base/errors.ts';
import type { Runtime } from '../base/runtime.ts';
import { nextSlice, type Sliced } from '../base/concurrency/slices.ts';
import { OPEN_GATE } from '../storage/index.ts';

export class EntryGate {
  isClosed = false;
  /** True if the stream was closed in the middle of an entry. */
  isTorn = false;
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

  /**
   * Calls `read` at once, or at the end of the present entry. A reader that awaited `whenOpen` instead could find the
   * next entry begun. @throws {UnavailableError}
   */
  pass<T>(read: () => T | Promise<T>): Promise<T> {
    const run = async (): Promise<T> => {
      if (this.isTorn) throw new UnavailableError('closed', 'the stream was closed');
      return read();
    };
    if (!this.isClosed) return run();
    return new Promise((resolve) => {
      this.turnsAway(() => {
        resolve(run());
      });
    });
  }

  /** Like `pass`, for each slice of `work`. Those after the first also wait for the `disk`. @throws {UnavailableError} */
  async passInSlices<T>(work: Sliced<T>, runtime: Runtime, disk = OPEN_GATE): Promise<T> {
    const next = (): IteratorResult<undefined, T> => work.next();
    for (let step = await this.pass(next); ; step = await this.pass(next)) {
      if (step.done === true) return step.value;
      do await (disk.whenOpen() ?? nextSlice(runtime));
      while (disk.isClosed);
    }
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

  /** The stream is closed, so no reader may wait any longer. */
  end(): void {
    this.isTorn ||= this.isClosed;
    this.open();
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
