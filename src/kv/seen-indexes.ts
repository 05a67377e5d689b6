/**
 * Remembers, for each stream, the latest log entry whose effects this node's clients have seen in answers from a leader
 * on another node. Reads on this node must not return anything older.
 *
 * A log can start again or go back, as when a memory stream loses its replicas, and reads would then wait for an entry
 * that is gone. That always takes a new leader. So after each change of leader, the index is lowered to that leader's
 * own, if it is higher. An ordinary change lowers nothing.
 */
import type { GroupId, LogIndex } from '../raft/index.ts';

/** The state of an index that may stem from a log that is gone. */
interface Doubt {
  /** The latest index that was noted since the change of leader. */
  notedSince: LogIndex;
  isAsking: boolean;
}

export class SeenIndexes {
  readonly #indexes = new Map<GroupId, LogIndex>();
  readonly #doubts = new Map<GroupId, Doubt>();
  readonly #isGone: (group: GroupId) => boolean;

  /** `isGone`: see `WatchedCatalogue.isGone`. */
  constructor(isGone: (group: GroupId) => boolean) {
    this.#isGone = isGone;
  }

  /** An answer shows clients the state after log entry `index`. */
  note(group: GroupId, index: LogIndex): void {
    const before = this.#indexes.get(group);
    if (before === undefined ? !this.#isGone(group) : before < index) this.#indexes.set(group, index);
    const doubt = this.#doubts.get(group);
    if (doubt !== undefined && doubt.notedSince < index) doubt.notedSince = index;
  }

  /** Returns 0 if clients have seen nothing of the stream. */
  of(group: GroupId): LogIndex {
    return this.#indexes.get(group) ?? (0 as LogIndex);
  }

  /** The index is in doubt from now on, until `verify` has succeeded. */
  leaderChanged(group: GroupId): void {
    if (this.#indexes.has(group)) this.#doubts.set(group, { notedSince: 0 as LogIndex, isAsking: false });
  }

  /** If the index is in doubt, compares it with the leader's. `ask` resolves with that, or with undefined. */
  verify(group: GroupId, ask: (group: GroupId) => Promise<LogIndex | undefined>): void {
    const doubt = this.#doubts.get(group);
    if (doubt === undefined || doubt.isAsking) return;
    doubt.isAsking = true;
    void ask(group).then((leaderIndex) => {
      doubt.isAsking = false;
      if (leaderIndex === undefined || this.#doubts.get(group) !== doubt) return;
      this.#doubts.delete(group);
      this.#indexes.set(group, Math.max(doubt.notedSince, Math.min(leaderIndex, this.of(group))) as LogIndex);
    });
  }

  /** The group was deleted, or its log may have gone back. */
  forget(group: GroupId): void {
    this.#indexes.delete(group);
    this.#doubts.delete(group);
  }
}
