/**
 * The interface through which a Raft group sends messages and schedules work on the host that runs all groups of a
 * node. `G` is the class of the groups.
 */
import type { NodeId } from '../../base/brand.ts';
import type { PeerMessage } from '../messages.ts';
import type { NodeView } from './node-view.ts';
import type { LogIndex, RecordOutcome } from '../types.ts';
import type { NodeFrame } from '../frames.ts';

export interface GroupHost<G> extends NodeView {
  /** Schedules work for `group`, in this turn or soon after. */
  markDirty(group: G): void;
  /** Sends a message with this turn's frame, or if it `mayWait`, with the next tick at the latest. */
  send(group: G, message: PeerMessage, mayWait?: boolean): void;
  /**
   * Sends a message that makes a promise. It is withheld from peers that haven't confirmed this node's current process.
   */
  sendPromise(group: G, message: PeerMessage): void;
  sendFrame(to: NodeId, frame: NodeFrame, link: 'control' | 'bulk'): void;
  /** True if enough voters have confirmed that this node remembers everything it promised. */
  mayVote(voterSets: readonly (readonly NodeId[])[]): boolean;
  /** Fetches entries from a peer that has intact copies. */
  repairRecords(group: G, indexes: readonly LogIndex[]): void;
  /** Waits briefly for the repair of an entry, which must have begun. */
  outcomeOfRepair(group: G, index: LogIndex): Promise<RecordOutcome>;
  /** Reports damage that was not known before, in this many records or files. */
  damageFound(count: number): void;
  /** Reports a read that failed for another reason than damaged data. */
  readFailed(error: unknown): void;
  /** Stops the group on this node. Other groups continue. */
  groupFailed(group: G, error: unknown): void;
}
