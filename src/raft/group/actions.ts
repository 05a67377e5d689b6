/**
 * The actions that the parts of a Raft group can ask the group to carry out. Elections, repair and checkpoint transfers
 * get values and return actions. The group carries them out in order, because only it knows the core, the disk and the
 * host.
 */
import type { NodeId } from '../../base/brand.ts';
import type { RaftInput } from '../core/input.ts';
import type { SnapshotPoint } from '../../storage/format/index.ts';
import type { BatchChange } from './group-disk.ts';
import type { PeerMessage } from '../messages.ts';
import type { LogIndex } from '../types.ts';
import type { NodeFrame } from '../frames.ts';

export type Action =
  | { readonly kind: 'step'; readonly input: RaftInput }
  /** Schedules a turn, in which the group can apply or write more. */
  | { readonly kind: 'turn' }
  /** Sends a message with this turn's frame. */
  | { readonly kind: 'send'; readonly message: PeerMessage }
  | { readonly kind: 'sendFrame'; readonly to: NodeId; readonly frame: NodeFrame; readonly link: 'control' | 'bulk' }
  /** Adds a change to the next disk batch. `durable` returns what follows when the batch is on disk. */
  | {
      readonly kind: 'write';
      readonly change: BatchChange;
      readonly durable?: () => Actions;
    }
  /** Carries out actions as they come. Each is done before the next is requested. */
  | { readonly kind: 'run'; readonly actions: AsyncIterable<Action> }
  /** Continues after `delayMs`, when the messages that wait in the sockets have been read. */
  | { readonly kind: 'later'; readonly delayMs: number; readonly then: () => Actions }
  /** A checkpoint has been received completely: the core decides whether it takes effect. */
  | { readonly kind: 'snapshotReceived'; readonly from: NodeId; readonly snapshot: SnapshotPoint }
  /** Takes a checkpoint of everything applied so far. */
  | { readonly kind: 'checkpoint' }
  /** Takes a memory group's changed persistent pages and queues them in one step, so no later change overtakes them. */
  | { readonly kind: 'keepPages' }
  /** Fetches an entry from a peer that has an intact copy. */
  | { readonly kind: 'fetchRecord'; readonly index: LogIndex }
  /** Like `fetchRecord`, for entries that the compaction of records has found missing or damaged. */
  | { readonly kind: 'fetchRecords'; readonly indexes: readonly LogIndex[] }
  /** Reports a read that failed for another reason than damaged data. */
  | { readonly kind: 'reportRead'; readonly error: unknown }
  /** This replica's state differs from the majority's since the entry at `index`. */
  | { readonly kind: 'quarantine'; readonly index: LogIndex }
  /** Leaves the quorum durably, then reloads the state. Does nothing if the state is being replaced already. */
  | { readonly kind: 'rebuild' }
  /** A received checkpoint has turned out to be damaged when it was restored. */
  | { readonly kind: 'restoreFailed'; readonly error: unknown }
  /**
   * Rebuilds the state from the valid part of the log and, if necessary, from a leader's checkpoint. `withPages`: a
   * memory group that no member remembers starts again, with its persistent pages if it has any.
   */
  | { readonly kind: 'reloadState'; readonly withPages: boolean }
  | { readonly kind: 'transferLeadership' }
  /** Stops the group on this node. */
  | { readonly kind: 'fail'; readonly error: unknown };

export type Actions = readonly Action[];

export const NO_ACTIONS: Actions = [];
