/** The effects that the Raft core asks its host to carry out, such as sending messages and writing entries. */
import type { NodeId } from '../../base/brand.ts';
import { invariant } from '../../base/errors.ts';
import type { PeerMessage } from '../messages.ts';
import type { Entry, LogIndex } from '../types.ts';
import type { HardState, SnapshotPoint } from '../../storage/format/index.ts';

export interface LoadRequest {
  /** The follower that needs the entries; or this node itself, which will apply them. */
  readonly to: NodeId;
  readonly from: LogIndex;
  /** Last index to load. */
  readonly through: LogIndex;
  readonly maxBytes: number;
}

/**
 * Actions that the core requests. Steps add to them, then the host carries them out in this order:
 * 1. `send` at once;
 * 2. `install`, `hardState`, `append` and `repaired` in one durable batch, then step `persisted`. Entries stored at or
 *    after `append[0]` are replaced;
 * 3. `sendOncePersisted` when that batch *and all batches before it* are durable, even if this batch was empty;
 * 4. `apply` in order, at any time; an `install` comes before all of it.
 */
export class Effects {
  hardState: HardState | undefined;
  /**
   * The received checkpoint takes effect: restore the state machine from it, and drop everything stored at or before
   * its index. Unless `keepLog`, entries after it are invalid and must be deleted in the same batch.
   */
  install: { readonly snapshot: SnapshotPoint; readonly keepLog: boolean } | undefined;
  readonly append: Entry[] = [];
  /** Messages that may leave at once: a leader's appends (thesis §10.2.1), and messages that promise nothing. */
  readonly send: PeerMessage[] = [];
  readonly sendOncePersisted: PeerMessage[] = [];
  readonly load: LoadRequest[] = [];
  /** Committed entries in order, each once per process, including Raft's own kinds. */
  readonly apply: Entry[] = [];
  /** Reads that are linearizable once `index` is applied. */
  readonly reads: { readonly context: number; readonly index: LogIndex }[] = [];
  /** Reads that this node can no longer answer. */
  readonly abortedReads: number[] = [];
  /** Followers that need a checkpoint at `index` or later. Answer with `snapshotSent`. */
  readonly snapshots: { readonly to: NodeId; readonly index: LogIndex }[] = [];
  /** How a `changeMembership` ended. `refused`: the membership did not change. */
  membershipOutcome: 'completed' | 'refused' | undefined;
  /** Two logs differ in an entry with the same index and term: that entry is damaged on this node or on `peer`. */
  brokenChain: { readonly peer: NodeId; readonly index: LogIndex } | undefined;
  /** Remove the stored mark that this replica is repairing. */
  repaired = false;
  restartElectionTimer = false;
  /** Role, leader, membership, readiness, repairing or hibernation changed. */
  statusChanged = false;

  /** Adds entries to store. They replace entries of earlier steps at or after the first new index. */
  appendEntries(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    while (this.append.length > 0 && this.append[this.append.length - 1]!.index >= first.index) this.append.pop();
    const before = this.append[this.append.length - 1];
    invariant(before === undefined || before.index === first.index - 1, 'the entries of one write must have no gap');
    for (const entry of entries) this.append.push(entry);
  }

  installSnapshot(snapshot: SnapshotPoint, keepLog: boolean): void {
    this.install = { snapshot, keepLog };
    this.apply.length = 0;
    if (!keepLog) this.append.length = 0;
  }

  /** Keeps the latest waiting message of each sort for each peer. To Raft, the network has lost the others. */
  dropRepeatedPromises(): void {
    const messages = this.sendOncePersisted.splice(0);
    const latest = new Map(messages.map((message) => [sortOf(message), message]));
    for (const message of messages) if (latest.get(sortOf(message)) === message) this.sendOncePersisted.push(message);
  }

  get needsDisk(): boolean {
    return this.hardState !== undefined || this.install !== undefined || this.append.length > 0 || this.repaired;
  }

  /** Empties this instance for the next steps. The same arrays are used again: copy one to keep it. */
  clear(): void {
    this.hardState = undefined;
    this.install = undefined;
    this.append.length = 0;
    this.send.length = 0;
    this.sendOncePersisted.length = 0;
    this.load.length = 0;
    this.apply.length = 0;
    this.reads.length = 0;
    this.abortedReads.length = 0;
    this.snapshots.length = 0;
    this.membershipOutcome = undefined;
    this.brokenChain = undefined;
    this.repaired = false;
    this.restartElectionTimer = false;
    this.statusChanged = false;
  }
}

function sortOf(message: PeerMessage): string {
  const agrees = 'success' in message ? message.success : 'voteGranted' in message && message.voteGranted;
  return `${message.kind} ${String(agrees)} ${message.to}`;
}
