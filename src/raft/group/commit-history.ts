/**
 * Owns the commit index of a leader half a second to a second ago. A member whose log reaches that index is up to date:
 * while messages are stored, some entries are always on their way to it.
 */
import { COMMIT_MOMENT_MS } from '../time-limits.ts';
import type { LogIndex } from '../types.ts';

export class CommitHistory {
  #older = 0 as LogIndex;
  #newer = 0 as LogIndex;
  #newerMs = Number.NEGATIVE_INFINITY;

  /** Call it with every heartbeat. */
  note(commitIndex: LogIndex, nowMs: number): void {
    if (nowMs - this.#newerMs < COMMIT_MOMENT_MS) return;
    this.#older = this.#newer;
    this.#newer = commitIndex;
    this.#newerMs = nowMs;
  }

  /** The commit index one to two moments (`COMMIT_MOMENT_MS`) ago. */
  get settledIndex(): LogIndex {
    return this.#older;
  }
}
