/**
 * Holds messages that arrive shortly before their group is open, since nodes open their groups at different speeds. To
 * Raft that is a delay of the network. After a start, a vote request that waits here saves the candidate an election
 * timeout. In a new group, the leader's first entry saves it a heartbeat.
 */
import type { GroupMessage, PeerMessage } from '../messages.ts';
import type { GroupId } from '../types.ts';

export class UnopenedGroups {
  /** The stored groups that this node has not opened since its start, each with its latest pre-vote request. */
  readonly #requests: Map<GroupId, GroupMessage | undefined>;
  readonly #firstEntries = new Map<GroupId, { readonly request: GroupMessage; wasReviewed: boolean }>();
  /** For the stored groups that are being read: a listener for the messages of their leaders. */
  readonly #leaderWatches = new Map<GroupId, () => void>();
  readonly #startMs: number;

  /** `startMs`: a time at which this process already had the store for itself. */
  constructor(stored: readonly GroupId[], startMs: number) {
    this.#requests = new Map(stored.map((group) => [group, undefined]));
    this.#startMs = startMs;
  }

  /** A message arrived for a group that is not open. */
  received(request: GroupMessage): void {
    const { group, message } = request;
    if (this.#requests.has(group)) {
      if (message.kind === 'requestVote' && message.preVote) this.#requests.set(group, request);
      if (message.kind === 'appendEntries') this.#leaderWatches.get(group)?.();
    } else if (bringsFirstEntry(message)) {
      this.#firstEntries.set(group, { request, wasReviewed: false });
    }
  }

  /** Resolves when a leader of the stored group is heard at a moment at which `isTime` holds. Undefined for any other group. */
  whenLed(group: GroupId, isTime: () => boolean): Promise<void> | undefined {
    if (!this.#requests.has(group)) return undefined;
    return new Promise((resolve) => {
      this.#leaderWatches.set(group, () => {
        if (isTime()) resolve();
      });
    });
  }

  /** Drops the first entries that have waited since the last review, because their group may never be opened. */
  review(): void {
    for (const [group, held] of this.#firstEntries) {
      if (held.wasReviewed) this.#firstEntries.delete(group);
      else held.wasReviewed = true;
    }
  }

  /**
   * Since when the group has sent nothing, so that any lease it granted is older. Undefined if the group is new, or was
   * open in this process before.
   */
  silentSinceMs(group: GroupId): number | undefined {
    return this.#requests.has(group) ? this.#startMs : undefined;
  }

  /** The group was opened. Returns the message that waits for it. */
  opened(group: GroupId): GroupMessage | undefined {
    const request = this.#requests.get(group) ?? this.#firstEntries.get(group)?.request;
    this.forget(group);
    this.#firstEntries.delete(group);
    return request;
  }

  /** The stored group is no longer waiting to be opened. */
  forget(group: GroupId): void {
    this.#requests.delete(group);
    this.#leaderWatches.delete(group);
  }
}

/** True if the first leader sends the empty entry that begins its term, and still needs this member to commit it. */
function bringsFirstEntry(message: PeerMessage): boolean {
  if (message.kind !== 'appendEntries') return false;
  const { term, prevLogIndex, entries, leaderCommit } = message;
  return term === 1 && prevLogIndex === 0 && entries.length === 1 && leaderCommit === 0;
}
