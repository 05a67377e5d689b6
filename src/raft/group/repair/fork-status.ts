/**
 * Tracks whether a replica wrote new entries before it noticed that its log had lost its end, as on a disk that was
 * rolled back. In that case the log has forked from that of its peers, and no leader may simply overwrite it.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { Entry, Fork, LogEnd, LogIndex, StateMachine, Term } from '../../types.ts';

/** Only the mark of a fork is stored. After a restart, its beginning is unknown, and it may have writes. */
export const FORK_OF_EARLIER_PROCESS: Fork = { from: { index: 0 as LogIndex, term: 0 as Term }, hasWrites: true };

/** A loss of promises that a peer has pointed out. */
export interface Loss {
  /** True if this process had found none before. */
  readonly isNews: boolean;
  /** True if an earlier process has run after the loss, without knowing of it. */
  readonly isOld: boolean;
}

export class ForkStatus {
  #openedAt: LogEnd;
  #hasWrites = false;
  #fork = FORK_OF_EARLIER_PROCESS;
  #trusted: NodeId | 'anyLeader' | undefined;
  #ignoredLeader: NodeId | undefined;

  constructor(openedAt: LogEnd) {
    this.#openedAt = openedAt;
  }

  /** More of the stored log could be read. That is no growth. */
  reopenedAt(end: LogEnd): void {
    this.#openedAt = end;
  }

  /** Meaningful while the replica is marked as forked. */
  get fork(): Fork {
    return this.#fork;
  }

  /** See `GroupCare.ignoredLeader`. */
  get ignoredLeader(): NodeId | undefined {
    return this.#ignoredLeader;
  }

  /** A leader has sent a message while the replica is marked as forked. Returns false if it must be ignored. */
  admits(leader: NodeId): boolean {
    const isTrusted = this.#trusted === leader || this.#trusted === 'anyLeader';
    this.#ignoredLeader = isTrusted ? undefined : leader;
    return isTrusted;
  }

  trust(leader: NodeId | 'anyLeader'): void {
    this.#trusted = leader;
    this.#ignoredLeader = undefined;
  }

  appended(entries: readonly Entry[], machine: StateMachine): void {
    if (this.#hasWrites) return;
    this.#hasWrites = entries.some((entry) => entry.kind === 'normal' && machine.isBookkeeping?.(entry) !== true);
  }

  /** The node has found a loss from before its start. Returns true if the log has grown since that start. */
  lossFound({ index, term }: LogEnd): boolean {
    if (index === this.#openedAt.index && term === this.#openedAt.term) return false;
    this.#fork = { from: this.#openedAt, hasWrites: this.#hasWrites };
    return true;
  }
}
