/**
 * Decides when a group's state machine is written to a checkpoint, and when a checkpoint replaces its state.
 * checkpointer.ts, snapshot-sender.ts and snapshot-receiver.ts do the writing, sending and receiving.
 */
import { isCorruption } from '../../../base/errors.ts';
import { NO_ACTIONS, type Action, type Actions } from '../actions.ts';
import { type Applier, ENTRY_MEMORY_BYTES } from '../applier.ts';
import type { Effects } from '../../core/effects.ts';
import type { Membership } from '../../../storage/format/index.ts';
import type { GroupView } from '../group-view.ts';
import type { InstallSnapshot, InstallSnapshotReply } from '../../messages.ts';
import type { NodeView } from '../node-view.ts';
import type { GroupStorage, WriteBatch } from '../../../storage/index.ts';
import type { LogIndex, StateMachine } from '../../types.ts';
import { SMALL_LOG_BYTES } from '../upkeep/log-budget.ts';
import { Checkpointer, isCheckpointDue } from './checkpointer.ts';
import { PersistentKeeper } from './persistent-keeper.ts';
import { replayMs, type Replayed } from './replay-bound.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';
import type { ReplicaCondition } from '../replica-condition.ts';
import { type SenderParts, SnapshotSender } from './snapshot-sender.ts';

/** A byte of memory counts as this many on disk, so a memory group takes checkpoints more often. */
const MEMORY_WEIGHT = 4;

export interface CheckpointedGroup {
  readonly name: string;
  readonly storage: GroupStorage;
  readonly machine: StateMachine;
  readonly applier: Applier;
  readonly condition: ReplicaCondition;
  /** The membership at start. */
  readonly membership: Membership;
  readonly handle: SenderParts['handle'];
  readonly members: SenderParts['members'];
}

export class GroupCheckpoints implements Replayed {
  readonly checkpointer: Checkpointer;
  readonly sender: SnapshotSender;
  readonly receiver: SnapshotReceiver;
  /** Undefined for a file group. */
  readonly persistent: PersistentKeeper | undefined;
  readonly #node: NodeView;
  readonly #group: CheckpointedGroup;

  constructor(node: NodeView, group: CheckpointedGroup) {
    const { storage, machine, handle, members } = group;
    this.#node = node;
    this.#group = group;
    this.checkpointer = new Checkpointer(storage, machine, node.runtime, group.condition, storage.gate);
    this.sender = new SnapshotSender(node, {
      runtime: node.runtime,
      storage,
      machine,
      checkpointer: this.checkpointer,
      handle,
      members,
    });
    this.receiver = new SnapshotReceiver(node, storage, this.checkpointer);
    this.persistent = storage.storage === 'memory' ? new PersistentKeeper(group) : undefined;
  }

  /** Handles a message about the transfer of a checkpoint. */
  received(message: InstallSnapshot | InstallSnapshotReply, group: GroupView): Actions {
    if (message.term !== group.core.currentTerm) return NO_ACTIONS;
    if (message.kind === 'installSnapshot') return this.receiver.offered(message, group);
    return group.isLeader ? this.sender.reply(message, this.#group.applier.lastApplied) : NO_ACTIONS;
  }

  /** Begins a checkpoint if enough was applied since the last one. */
  beginIfDue(group: GroupView): Actions {
    if (!this.canCheckpoint) return NO_ACTIONS;
    const { applier, machine, storage } = this.#group;
    const { bytesSinceCheckpoint, entriesSinceCheckpoint: entries } = applier;
    const { checkpointPolicy, groupCount: groups } = this.#node;
    let bytes = Math.max(bytesSinceCheckpoint, machine.records?.releasedBytes ?? 0);
    if (storage.storage === 'memory') {
      bytes += entries * ENTRY_MEMORY_BYTES;
      if (bytes > Math.max(SMALL_LOG_BYTES, this.#node.logMemoryBytes)) return this.begin(group);
      bytes *= MEMORY_WEIGHT;
    }
    return isCheckpointDue(checkpointPolicy, { bytes, entries, groups }) ? this.begin(group) : NO_ACTIONS;
  }

  /** Begins a checkpoint of everything applied so far, if there is anything. The next disk batches contain it. */
  begin(group: GroupView): Actions {
    const { applier } = this.#group;
    const point = group.core.snapshotPoint(applier.lastApplied);
    if (point === undefined || point.index === 0) return NO_ACTIONS;
    applier.checkpointed();
    this.checkpointer.begin(point);
    return [{ kind: 'turn' }];
  }

  get replayMs(): number {
    // The log of a memory group is lost at a restart, so there is nothing to replay.
    if (this.#group.storage.storage === 'memory') return 0;
    const { entriesSinceCheckpoint: entries, bytesSinceCheckpoint: bytes, msSinceCheckpoint: ms } = this.#group.applier;
    return replayMs({ entries, bytes, ms });
  }

  /** True if a checkpoint would differ from the last one. */
  get isOutdated(): boolean {
    return this.#group.applier.entriesSinceCheckpoint > 0 || this.isWanted;
  }

  /** True if a checkpoint is worth taking even without new entries. */
  get isWanted(): boolean {
    return this.#group.storage.checkpoints.hasRetiredPages || this.#group.machine.wantsCheckpoint === true;
  }

  get checkpointMs(): number {
    return this.checkpointer.costMs;
  }

  get canCheckpoint(): boolean {
    const { condition, applier } = this.#group;
    const isBusy = this.checkpointer.isRunning || this.receiver.isReceiving || applier.isUnfinished;
    return !isBusy && condition.state === 'sound';
  }

  /** Adds the received checkpoint to `batch`, which makes it valid. */
  install(batch: WriteBatch, { snapshot, keepLog }: NonNullable<Effects['install']>): void {
    this.receiver.install(batch, snapshot, keepLog);
    this.checkpointer.replaced(snapshot.index);
  }

  /** Restores the state from this node's own checkpoint. @throws {StorageError} STORAGE_CORRUPT if it is damaged */
  async restoreOwn(appliedIndex: LogIndex): Promise<void> {
    await this.#restore(appliedIndex);
    this.persistent?.restored();
  }

  /** The memory of a memory group was lost: restores the state from the pages that outlive it. */
  async restorePersistent(appliedIndex: LogIndex): Promise<void> {
    await this.restoreOwn(appliedIndex);
    this.checkpointer.replaced(appliedIndex);
  }

  /** The received checkpoint is on disk: restores the state from it. */
  async *restoreReceived(appliedIndex: LogIndex): AsyncGenerator<Action> {
    try {
      await this.#restore(appliedIndex);
    } catch (error) {
      yield { kind: isCorruption(error) ? 'restoreFailed' : 'fail', error };
      return;
    }
    this.#group.condition.note('restored');
    yield { kind: 'turn' };
    yield { kind: 'keepPages' };
  }

  async #restore(appliedIndex: LogIndex): Promise<void> {
    const { storage, machine, applier } = this.#group;
    await machine.restore({ appliedIndex, pages: storage.checkpoints.load(machine.retiredPages) });
    // Only now: until the restore was complete, readers saw the old state, and `lastApplied` must match it.
    applier.reset(appliedIndex);
  }

  /** Restores the initial state, before the first entry. All valid entries are then applied again. */
  async restoreNothing(): Promise<void> {
    const { machine, applier } = this.#group;
    await machine.restore({ appliedIndex: 0 as LogIndex, pages: noPages() });
    applier.restart();
  }
}

async function* noPages(): AsyncIterable<readonly [Buffer, Buffer]> {
  // The initial state has no pages.
}
