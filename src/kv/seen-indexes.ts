/**
 * Remembers, for each stream, the latest log entry whose effects this node's clients have seen in answers from a leader
 * on another node. Reads on this node must not return anything older.
 */
import type { GroupId, LogIndex } from '../raft/index.ts';

export class SeenIndexes {
  readonly #indexes = new Map<GroupId, LogIndex>();
  readonly #isGone: (group: GroupId) => boolean;

  /** `isGone`: see `WatchedCatalogue.isGone`. */
  constructor(isGone: (group: GroupId) => boolean) {
    this.#isGone = isGone;
  }

  /** An answer shows clients the state after log entry `index`. */
  note(group: GroupId, index: LogIndex): void {
    const before = this.#indexes.get(group);
    if (before === undefined ? !this.#isGone(group) : before < index) this.#indexes.set(group, index);
  }

  /** Returns 0 if clients have seen nothing of the stream. */
  of(group: GroupId): LogIndex {
    return this.#indexes.get(group) ?? (0 as LogIndex);
  }

  /** A rescue may have taken any log back. */
  clear(): void {
    this.#indexes.clear();
  }

  /** The group was deleted, or its log may have gone back. */
  forget(group: GroupId): void {
    this.#indexes.delete(group);
  }
}
