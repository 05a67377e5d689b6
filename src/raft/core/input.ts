/** The inputs that the Raft core reacts to, and the options that it is created with. */
import type { NodeId } from '../../base/brand.ts';
import type { AppendEntries, PeerMessage } from '../messages.ts';
import type { HardState, Membership, RecoveredState, SnapshotPoint } from '../../storage/format/index.ts';
import type { Entry, GroupId, LogIndex, ReadLease, Term } from '../types.ts';
import type { MembershipChange } from './membership.ts';

/** When a node was last heard from, in milliseconds on the core's clock; undefined if never. */
export type NodeContact = (node: NodeId) => number | undefined;

export type RaftInput =
  /** The random delay since the last restart of the election timer has passed. */
  | { readonly kind: 'electionTimeout' }
  /** Replaces `electionTimeout` while the log names no member. `holders`: the other nodes that may have the group. */
  | { readonly kind: 'joinTimeout'; readonly holders: readonly NodeId[] }
  /**
   * Comes at every heartbeat interval. `nodeContact`, for a leader: when the host last received any message from a
   * voter's node, on the clock of `now`. A node whose slow disk delays its Raft answers has not failed.
   * `failureTimeoutMs`: how long a leader must be silent to be considered failed, if longer than the shortest election
   * timeout. It only delays elections; votes and leases don't depend on it.
   */
  | { readonly kind: 'heartbeatTimeout'; readonly nodeContact?: NodeContact; readonly failureTimeoutMs?: number }
  | { readonly kind: 'peer'; readonly message: PeerMessage }
  /**
   * Records from `allocateRecord` with their bodies filled in. Ignored unless `canPropose`. `mayHold`: the entries may
   * reach spare members later (see replicator.ts).
   */
  | { readonly kind: 'propose'; readonly records: readonly Buffer[]; readonly mayHold?: boolean }
  /** A commit is outstanding between two heartbeats, and may need the spare members, or the end of a read lease. */
  | { readonly kind: 'holdTimeout' }
  /**
   * A batch is durable. `index` and `term`: the last entry written, or else the snapshot installed; 0 for neither.
   * `hardState`: the one that the batch contained, if any.
   */
  | {
      readonly kind: 'persisted';
      readonly index: LogIndex;
      readonly term: Term;
      readonly hardState: HardState | undefined;
    }
  /** Answers a `load`. It may contain fewer entries than requested; none means that they can't be read now. */
  | { readonly kind: 'loaded'; readonly to: NodeId; readonly entries: readonly Entry[] }
  /** `CoreLimits.canApply` is true again. */
  | { readonly kind: 'canApply' }
  /** A durable checkpoint covers the log up to `index`: entries up to there can no longer be loaded. */
  | { readonly kind: 'compact'; readonly index: LogIndex }
  /** The entries up to `index` were applied a while ago, and need not stay in memory. */
  | { readonly kind: 'evict'; readonly index: LogIndex }
  /** Asks when reads at the current commit index are linearizable. Leader only; answered by a `read`. */
  | { readonly kind: 'readIndex'; readonly context: number }
  /** Leader: a follower has reads to answer. It needs entries and commits at once, and may get a read lease. */
  | { readonly kind: 'followerReads'; readonly node: NodeId; readonly wantsLease: boolean }
  /** Follower: the leader has granted this lease, for a question that was asked no earlier than `askedAt`. */
  | { readonly kind: 'leaseGranted'; readonly lease: ReadLease; readonly askedAt: number }
  | { readonly kind: 'changeMembership'; readonly change: MembershipChange }
  /** `to` undefined: the voter with the longest log. Ignored until `grantedUntil`. */
  | { readonly kind: 'transferLeadership'; readonly to: NodeId | undefined }
  /** The leader steps down at once, and asks a voter to campaign, if possible `to`. It writes nothing. */
  | { readonly kind: 'resign'; readonly to?: NodeId | undefined }
  /** Leader: the checkpoint transfer that a `snapshots` effect asked for has ended. */
  | { readonly kind: 'snapshotSent'; readonly to: NodeId; readonly index: LogIndex; readonly success: boolean }
  /**
   * Follower: a checkpoint was received completely, but is not in effect yet. Answered by `install` unless it is
   * outdated.
   */
  | { readonly kind: 'snapshotReceived'; readonly from: NodeId; readonly snapshot: SnapshotPoint }
  /** The process of another member was restarted, and may have lost data. */
  | { readonly kind: 'peerRestarted'; readonly node: NodeId }
  /** This node found that it lost data it had promised to keep. The mark that says so is already durable. */
  | { readonly kind: 'repairNeeded' }
  /** Tells the leader that this repairing member doesn't count, and takes neither its entries nor its commit index. */
  | { readonly kind: 'decline'; readonly message: AppendEntries }
  /** The state machine's digest after `index`, which followers compare with their own. */
  | { readonly kind: 'digest'; readonly index: LogIndex; readonly digest: number }
  /**
   * The group can't elect a leader, and this member has the best log that is left: it leads these members without an
   * election, in a term later than `afterTerm`.
   */
  | { readonly kind: 'appoint'; readonly membership: Membership; readonly afterTerm: Term }
  | { readonly kind: 'hibernate' }
  | { readonly kind: 'wake' };

export interface CoreOptions {
  readonly node: NodeId;
  readonly group: GroupId;
  readonly state:
    | {
        readonly kind: 'created';
        /** The group's initial members. Every member must start with the same list. */
        readonly membership: Membership;
        /** All members vote for this node in term 1 in advance, so that no election is needed. */
        readonly firstLeader: NodeId | undefined;
      }
    | {
        readonly kind: 'recovered';
        readonly state: RecoveredState;
        readonly repairing: boolean;
        /** True if the term comes from memory. Answers then wait until it is reported as persisted. */
        readonly isTermUnwritten?: boolean;
      };
  /**
   * Returns a positive number for a new repair, unique among all repairs of this node, including those of earlier
   * processes.
   */
  readonly repairNumber: () => number;
  /** Returns the record with which a new leader opens its term. Default, and if it returns none: an empty entry. */
  readonly firstRecord?: () => Buffer | undefined;
  /** True if the log may lack acknowledged entries although no loss was found. Default: never. */
  readonly doubtsLog?: () => boolean;
  /** False if an empty log must not count as emptied in this candidate's election. Default: it always does. */
  readonly admitsEmptiedTo?: (candidate: NodeId) => boolean;
  /**
   * Shortest silence of a leader after which a member may campaign. Members refuse votes for as long after each message
   * from a leader.
   */
  readonly electionTimeoutMinMs: number;
  /**
   * How long a leader may answer reads alone after the start of a round that a quorum acknowledged; default 0.8 of
   * `electionTimeoutMinMs`.
   */
  readonly leaseMs?: number;
  readonly limits?: Partial<CoreLimits>;
  /** Decides which terms' entries count towards commit. Only the default is safe (§5.4.2). */
  readonly commitRule?: CommitRule;
}

export type CommitRule = (entryTerm: Term, currentTerm: Term) => boolean;

export interface CoreLimits {
  /** Maximum bytes of entries in one AppendEntries. A single larger entry is sent alone. */
  readonly maxAppendBytes: number;
  /** Limits per follower of what was sent and is not yet acknowledged. */
  readonly maxInflightBytes: number;
  readonly maxInflightMessages: number;
  /** True: a new leader sends to members without waiting for their first answer, as if their logs matched its own. */
  readonly assumesMatch: boolean;
  /** False while the node has too much in flight from all groups together. Heartbeats then carry no entries. */
  readonly hasCapacity: (node: NodeId) => boolean;
  /** False while too many entries wait for the state machine. Later ones then wait in the log, where they take no memory. */
  readonly canApply: () => boolean;
  /** Bytes of entries kept in memory after they were stored. */
  readonly windowBytes: number;
  /** A learner that lacks at most this many entries may become a voter. */
  readonly catchUpEntries: number;
  /** Entries for a spare member are held up to this many bytes. */
  readonly maxHeldBytes: number;
}

export const DEFAULT_LIMITS: CoreLimits = {
  maxAppendBytes: 1024 * 1024,
  maxInflightBytes: 8 * 1024 * 1024,
  maxInflightMessages: 64,
  assumesMatch: false,
  hasCapacity: () => true,
  canApply: () => true,
  windowBytes: 8 * 1024 * 1024,
  catchUpEntries: 64,
  maxHeldBytes: 512 * 1024,
};
