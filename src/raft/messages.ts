/**
 * The Raft messages between members of a group, named as in the paper. On the wire they are those of proto/raft.proto.
 *
 * `from` and `to` are not transmitted: each link connects two nodes that have authenticated each other.
 */
import type { NodeId } from '../base/brand.ts';
import type { Entry, GroupId, LogIndex, Membership, Term } from '../storage/format/index.ts';

interface Addressed {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sender's `currentTerm`; in a pre-vote, the term in which it would campaign. */
  readonly term: Term;
}

export interface RequestVote extends Addressed {
  readonly kind: 'requestVote';
  readonly lastLogIndex: LogIndex;
  readonly lastLogTerm: Term;
  /** Asks whether a campaign could be won, without starting one (thesis §9.6). */
  readonly preVote: boolean;
  /** The leader itself asked for this election, so voters need not wait for its lease to expire (thesis §3.10). */
  readonly leadershipTransfer: boolean;
  /** Term and round of the `timeoutNow` that asked for it; otherwise 0. */
  readonly transferTerm: Term;
  readonly transferRound: number;
}

export interface RequestVoteReply extends Addressed {
  readonly kind: 'requestVoteReply';
  readonly preVote: boolean;
  readonly voteGranted: boolean;
  /** True if the sender is sure to have every entry that it has acknowledged. */
  readonly hasWholeLog: boolean;
  /** True if the sender has lost its whole log, and has no entry that the candidate lacks. */
  readonly isEmptied?: boolean;
  /** Counter of the sender's last durable batch when the message is sent. Set by the host. */
  journal: number;
}

/** New entries for a follower; without entries, a heartbeat. */
export interface AppendEntries extends Addressed {
  readonly kind: 'appendEntries';
  readonly prevLogIndex: LogIndex;
  readonly prevLogTerm: Term;
  readonly leaderCommit: LogIndex;
  readonly entries: readonly Entry[];
  /** Number of the leader's latest round, which the reply repeats. See core/rounds.ts. */
  readonly readContext: number;
  /** The state machine's digest after `digestIndex`; index 0 if there is none. Compared by the follower's host. */
  readonly digestIndex: LogIndex;
  readonly digest: number;
  /** The leader stops its heartbeats after this one. A follower without open work may stop its election timer. */
  readonly hibernate: boolean;
  /**
   * The leader confirms that the follower, in the repair with this number, has everything that it may have promised. 0:
   * no confirmation.
   */
  readonly repaired: number;
  /**
   * No leadership transfer is in progress: a member that was asked to campaign in this term, before this round, must
   * not do so any more.
   */
  readonly transfersOver: boolean;
}

export interface AppendEntriesReply extends Addressed {
  readonly kind: 'appendEntriesReply';
  readonly success: boolean;
  /** `prevLogIndex` of the message replied to. */
  readonly prevLogIndex: LogIndex;
  /** Success: the last index at which this log, on disk, is known to equal the leader's. Otherwise 0. */
  readonly matchIndex: LogIndex;
  /** Refusal: the last index at which the logs may match, and the term there (0 if unknown). */
  readonly conflictIndex: LogIndex;
  readonly conflictTerm: Term;
  readonly commitIndex: LogIndex;
  readonly readContext: number;
  /** Number of the sender's current repair, or 0. A repairing member has lost promises, and must not be counted. */
  readonly repairing: number;
  /** As in `RequestVoteReply`. */
  journal: number;
}

/** Tells the target of a leadership transfer to campaign at once. */
export interface TimeoutNow extends Addressed {
  readonly kind: 'timeoutNow';
  /** The leader's round that started with this message. */
  readonly round: number;
}

/**
 * Offers a checkpoint to a follower that needs entries which the log no longer holds. Its data is sent on the bulk
 * link.
 */
export interface InstallSnapshot extends Addressed {
  readonly kind: 'installSnapshot';
  readonly lastIncludedIndex: LogIndex;
  readonly lastIncludedTerm: Term;
  /** Distinguishes attempts; chosen by the sender. */
  readonly transfer: number;
  /** These two complete the checkpoint's `SnapshotPoint`. */
  readonly checksum: number;
  readonly membership: Membership;
  /** The state machine's digest at the checkpoint. */
  readonly digest: number;
  /** The entries that belong to the checkpoint are among these. */
  readonly entries: readonly IndexRange[];
}

export type IndexRange = readonly [first: number, last: number];

export interface InstallSnapshotReply extends Addressed {
  readonly kind: 'installSnapshotReply';
  readonly stage: 'accepted' | 'progress' | 'done' | 'refused';
  readonly lastIncludedIndex: LogIndex;
  readonly transfer: number;
  /** Number of the last chunk that is stored. With `accepted`: the checkpoint of an interrupted transfer, or 0. */
  readonly position: number;
  /** With `accepted`, the offered entries that the receiver lacks. */
  readonly missing: readonly IndexRange[];
  /** With `accepted`: the receiver takes whole packs that begin at this index or later. 0: it takes none. */
  readonly packsFrom: number;
}

export type PeerMessage =
  | RequestVote
  | RequestVoteReply
  | AppendEntries
  | AppendEntriesReply
  | TimeoutNow
  | InstallSnapshot
  | InstallSnapshotReply;

export interface GroupMessage {
  readonly group: GroupId;
  /** See identity.ts. */
  readonly identity?: number | undefined;
  readonly message: PeerMessage;
}
