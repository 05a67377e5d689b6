/**
 * Repairs a faulty replica. The replica first leaves the quorum, and stores that it did. It rejoins when its state is
 * rebuilt, or when a leader has confirmed that its log is complete.
 */
import type { NodeId } from '../../../base/brand.ts';
import { unlessReadFails } from '../../../base/errors.ts';
import type { Logger } from '../../../base/logger.ts';
import { NO_ACTIONS, type Action, type Actions } from '../actions.ts';
import type { Applier } from '../applier.ts';
import type { GroupCheckpoints } from '../checkpoints/group-checkpoints.ts';
import type { GroupView } from '../group-view.ts';
import type { NodeView } from '../node-view.ts';
import type { GroupStorage, WriteBatch } from '../../../storage/index.ts';
import type { LogIndex } from '../../types.ts';
import type { DigestNotice, PersistentNotice, NothingLeft } from '../../frames.ts';
import { DigestVote } from './digest-vote.ts';
import type { ReplicaCondition } from '../replica-condition.ts';
import { MemoryLoss } from './memory-loss.ts';

export interface RepairedGroup {
  readonly storage: GroupStorage;
  readonly applier: Applier;
  readonly checkpoints: GroupCheckpoints;
  readonly condition: ReplicaCondition;
  readonly logger: Logger;
}

const REPAIR_NEEDED: Action = { kind: 'step', input: { kind: 'repairNeeded' } };

export class GroupRepair {
  readonly memoryLoss: MemoryLoss;
  readonly #node: NodeView;
  readonly #group: RepairedGroup;
  readonly #digestVote: DigestVote;

  constructor(node: NodeView, group: RepairedGroup) {
    const { storage, logger } = group;
    this.#node = node;
    this.#group = group;
    this.#digestVote = new DigestVote(node, storage.group, logger);
    this.memoryLoss = new MemoryLoss(node, storage, logger);
  }

  received(from: NodeId, frame: DigestNotice | PersistentNotice | NothingLeft, group: GroupView): Actions {
    switch (frame.kind) {
      case 'digest':
        return this.#digestVote.received(from, frame, this.#group.applier.digestAt(frame.index), group);
      case 'persistentPages':
        return this.memoryLoss.persistentAt(from, frame, group);
      case 'nothingLeft':
        return this.memoryLoss.nothingLeftAt(from, group);
    }
  }

  /** This replica's digest at `index` differs from the leader's. */
  reportMismatch(index: LogIndex, leader: NodeId | undefined): Actions {
    return this.#digestVote.reportMismatch(index, this.#group.applier.digestAt(index), leader);
  }

  /**
   * This replica's state differs from the majority's: it leaves the quorum and rebuilds its state. A leader transfers
   * its leadership first.
   */
  quarantine(index: LogIndex, group: GroupView): Actions {
    // The state is being replaced already.
    if (group.core.repairing || group.isReplacing) return NO_ACTIONS;
    this.#node.metrics.digestMismatch();
    this.#group.logger.error({ index }, 'group.digestMismatch');
    const rebuild = this.rebuildState();
    return group.isLeader ? [{ kind: 'transferLeadership' }, ...rebuild] : rebuild;
  }

  /** The checkpoint of a replicated group is damaged: the leader will send another one. */
  restoreFailed(error: unknown): Actions {
    this.#group.logger.error({ error }, 'group.checkpointDamaged');
    this.#group.condition.note('restoreFailed');
    return [this.#discard('keepLog')];
  }

  /** Gives up a sound state. One that is being replaced needs no repair. */
  rebuildState(log: 'keepLog' | 'voidLog' = 'keepLog'): Actions {
    const { condition } = this.#group;
    if (condition.state !== 'sound') return NO_ACTIONS;
    condition.note('distrust');
    return [this.#discard(log)];
  }

  /** Durably removes this replica from the quorum, then rebuilds its state from the beginning. */
  #discard(log: 'keepLog' | 'voidLog'): Action {
    const { storage, checkpoints, condition } = this.#group;
    checkpoints.receiver.giveUp();
    if (storage.storage === 'file') condition.noteOfLog(log === 'keepLog' ? 'damage' : 'voided');
    return {
      kind: 'write',
      change: (batch) => {
        storage.setRepairing(batch, true);
        checkpoints.checkpointer.forget(batch);
        if (log === 'keepLog') return;
        storage.setRepairing(batch, true, false);
        storage.voidLog(batch);
      },
      durable: () => [{ kind: 'reloadState', withPages: false }],
    };
  }

  /**
   * The log and state of a memory group were dropped. Its log may start again with other entries at the same indexes.
   */
  memoryDropped(group: GroupView): void {
    this.#group.storage.clearMemory();
    this.memoryLoss.found(group);
  }

  /** The host has marked all groups as repairing on disk: tells the core. */
  marked(isForked: boolean): Actions {
    const { storage } = this.#group;
    storage.repairingMarked(isForked);
    if (!isForked) return [REPAIR_NEEDED];
    const change = (batch: WriteBatch): void => {
      if (storage.repairing) storage.setRepairing(batch, true, true);
    };
    return [REPAIR_NEEDED, { kind: 'write', change }];
  }

  /**
   * The log of a peer contradicts this one: one of them is damaged, or a memory group began again without this replica.
   */
  async *brokenChain(
    broken: { readonly peer: NodeId; readonly index: LogIndex },
    group: GroupView,
  ): AsyncGenerator<Action> {
    const { storage, logger } = this.#group;
    logger.error(broken, 'group.brokenChain');
    const { index } = broken;
    const isBad =
      storage.cachedRecord(index) === undefined && (await unlessReadFails(storage.cold.isProvenBad(index), false));
    if (group.members.isAlone || group.isLeader) return;
    if (isBad) yield this.mark();
    // A new start needs only the voters. A learner may still have the data from before.
    else if (storage.storage === 'memory' && index <= group.core.commitIndex && !group.isReplacing) {
      yield* this.memoryLoss.drop(group);
    }
  }

  /** Promises may be lost: marks this replica as repairing, first on disk, then in the core. */
  mark(): Action {
    return {
      kind: 'write',
      change: (batch) => {
        this.#group.storage.setRepairing(batch, true);
      },
      durable: () => [REPAIR_NEEDED],
    };
  }
}
