/**
 * The latest drops of a consumer that has nothing open, and so loses every matching message beyond its position. Adding
 * to this count is far cheaper than counting in the replicated state and in the leader's copy, and gives the same result.
 * The count is closed, and moves into those states, as soon as one of them is read, saved or moves on.
 */
import type { TimestampUs } from '../../base/brand.ts';
import { DROP_EPISODE_US } from '../../base/time-limits.ts';
import type { DropCause } from '../../stream/index.ts';
import type { DroppedMessages } from '../types.ts';

interface CountingState {
  openCount: OpenCount | undefined;
  dropped: DroppedMessages | undefined;
}

export function withDrop(
  before: DroppedMessages | undefined,
  { count, cause, lastUs }: DroppedMessages,
): DroppedMessages {
  return { count: (before?.count ?? 0) + count, cause, lastUs };
}

export class OpenCount implements DroppedMessages {
  count = 0;
  cause: DropCause = 'age';
  lastUs: TimestampUs;
  readonly #states: readonly CountingState[];
  /** Each of the states has yet to reach all messages after this one. */
  readonly #after: number;

  /** `lastUs`: the time of the last drop that `states` have counted themselves. */
  constructor(states: readonly CountingState[], after: number, lastUs: TimestampUs) {
    this.#states = states;
    this.#after = after;
    this.lastUs = lastUs;
  }

  /** Returns false if the states must count `seqs` themselves, such as the first of an episode, which are logged. */
  add(seqs: readonly number[], cause: DropCause, atUs: TimestampUs): boolean {
    if (seqs[0]! <= this.#after || atUs - this.lastUs >= DROP_EPISODE_US) {
      this.close();
      return false;
    }
    this.count += seqs.length;
    this.cause = cause;
    this.lastUs = atUs;
    return true;
  }

  close(): void {
    for (const state of this.#states) {
      state.openCount = undefined;
      if (this.count > 0) state.dropped = withDrop(state.dropped, this);
    }
  }
}
