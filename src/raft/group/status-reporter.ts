/** Builds the status of a Raft group, and notifies the group's state machine when it changes. */
import type { NodeId } from '../../base/brand.ts';
import type { Logger } from '../../base/logger.ts';
import type { RaftCore } from '../core/core.ts';
import { COMMIT_MOMENT_MS } from '../time-limits.ts';
import type { LeaderContact } from './leader-contact.ts';
import type { NodeView } from './node-view.ts';
import type { SnapshotReceiver } from './checkpoints/snapshot-receiver.ts';
import type { SnapshotSender } from './checkpoints/snapshot-sender.ts';
import type { GroupStatus, LogIndex, PeerStatus, StateMachine } from '../types.ts';

const NO_PEERS: readonly PeerStatus[] = [];

export class StatusReporter {
  readonly #node: NodeView;
  readonly #machine: StateMachine;
  readonly #sender: SnapshotSender;
  readonly #receiver: SnapshotReceiver;
  readonly #logger: Logger;
  readonly #contact: LeaderContact;
  readonly #commits = new CommitHistory();
  #leaderSeen: NodeId | undefined;
  /**
   * Leader: commit index when the first entry of its term was committed. The leader is ready once that index is
   * applied.
   */
  #readyAt: LogIndex | undefined;
  #readyApplied = false;

  constructor(
    node: NodeView,
    parts: {
      readonly machine: StateMachine;
      readonly sender: SnapshotSender;
      readonly receiver: SnapshotReceiver;
      readonly logger: Logger;
      readonly contact: LeaderContact;
    },
  ) {
    this.#node = node;
    this.#machine = parts.machine;
    this.#sender = parts.sender;
    this.#receiver = parts.receiver;
    this.#logger = parts.logger;
    this.#contact = parts.contact;
  }

  status(core: RaftCore, lastApplied: LogIndex): GroupStatus {
    const { membership } = core;
    const caughtUp = this.#contact.isCurrent && !core.repairing;
    return {
      role: core.role,
      term: core.currentTerm,
      leader: core.leader,
      ready: core.ready && this.#readyApplied,
      commitIndex: core.commitIndex,
      lastApplied,
      voters: membership.voters,
      learners: membership.learners,
      caughtUp,
      leaderCommit: this.#contact.leaderCommit,
      copy: this.#receiver.progress,
      current: caughtUp && core.role !== 'learner',
      repairing: core.repairing,
      peers: this.#peers(core),
    };
  }

  #peers(core: RaftCore): readonly PeerStatus[] {
    if (core.peers.size === 0) return NO_PEERS;
    const peers: PeerStatus[] = [];
    const now = this.#node.runtime.monotonicMs();
    // A memory group that begins again has a shorter log, and may hibernate before the history has noted that.
    const settledIndex = Math.min(this.#commits.settledIndex, core.commitIndex);
    for (const [node, progress] of core.peers) {
      const heardAtMs = this.#node.heardAtMs(node);
      const catchingUp = this.#sender.isSendingTo(node) || progress.repair !== undefined;
      peers.push({
        node,
        matchIndex: progress.matchIndex,
        lag: Math.max(0, core.commitIndex - progress.matchIndex),
        keepsUp: !catchingUp && progress.matchIndex >= settledIndex,
        silentForMs: heardAtMs === undefined ? undefined : now - heardAtMs,
        catchingUp,
        copy: this.#sender.progressOf(node),
      });
    }
    return peers;
  }

  /** A member whose log doesn't reach this index is behind. */
  get settledIndex(): LogIndex {
    return this.#commits.settledIndex;
  }

  /** Notes the commit index. Call it with every heartbeat. */
  beat(core: RaftCore): void {
    this.#commits.note(core.commitIndex, this.#node.runtime.monotonicMs());
  }

  /** The role, leader, membership or another part of the status changed. */
  changed(core: RaftCore, lastApplied: LogIndex): void {
    const { leader } = core;
    if (leader !== this.#leaderSeen) {
      this.#leaderSeen = leader;
      this.#node.metrics.leaderChanged();
      this.#logger.info({ leader, term: core.currentTerm, role: core.role }, 'group.leader');
    }
    this.#announce(core, lastApplied);
  }

  /** More entries were applied, so a leader may have become ready. */
  applied(core: RaftCore, lastApplied: LogIndex): void {
    if (!this.#readyApplied && this.#isReady(lastApplied)) this.#announce(core, lastApplied);
  }

  #announce(core: RaftCore, lastApplied: LogIndex): void {
    if (!core.ready) this.#readyAt = undefined;
    else this.#readyAt ??= core.commitIndex;
    this.#readyApplied = this.#isReady(lastApplied);
    this.#machine.statusChanged(this.status(core, lastApplied));
  }

  #isReady(lastApplied: LogIndex): boolean {
    return this.#readyAt !== undefined && lastApplied >= this.#readyAt;
  }
}

/**
 * The commit index of a leader half a second to a second ago. A member whose log reaches that index is up to date: while
 * messages are stored, some entries are always on their way to it.
 */
class CommitHistory {
  #older = 0 as LogIndex;
  #newer = 0 as LogIndex;
  #newerMs = Number.NEGATIVE_INFINITY;

  /** Call it with every heartbeat. */
  note(commitIndex: LogIndex, nowMs: number): void {
    if (nowMs - this.#newerMs < COMMIT_MOMENT_MS) return;
    this.#older = this.#newer;
    this.#newer = commitIndex;
    this.#newerMs = nowMs;
  }

  /** The commit index one to two moments (`COMMIT_MOMENT_MS`) ago. */
  get settledIndex(): LogIndex {
    return this.#older;
  }
}
