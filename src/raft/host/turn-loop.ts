/**
 * The loop in which a node's Raft groups do their work. Inputs are collected until the next turn. Each turn steps every
 * group with work, sends one frame per peer, writes one batch for all groups (batch-writer.ts), and applies entries.
 */
import type { NodeId } from '../../base/brand.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { Group } from '../group/group.ts';
import { APPLY_BUDGET_MS } from '../time-limits.ts';
import type { BatchWriter } from './batch-writer.ts';
import { GroupQueue } from './group-queue.ts';
import type { MessageOutbox } from './message-outbox.ts';

/** Maximum number of steps per group and turn: a group may propose new entries while it is being stepped. */
const MAX_PASSES = 4;
/** A leader's frames below this size take less time on the disk than on the way to a follower and back. */
const SMALL_FRAMES_BYTES = 32 * 1024;

export interface TurnLoopOptions {
  readonly runtime: Runtime;
  readonly outbox: MessageOutbox;
  readonly writer: BatchWriter;
  readonly isStopped: () => boolean;
  /** Sends this node's journal counter to a follower. */
  readonly sendCounter: (to: NodeId) => void;
  /** Called with the exception of a group's core or state machine. */
  readonly failed: (group: Group, error: unknown) => void;
}

export class TurnLoop {
  /** Groups that need ticks. Idle groups are not in this set and cost nothing. */
  readonly awake = new Set<Group>();
  readonly #options: TurnLoopOptions;
  readonly #runtime: Runtime;
  readonly #outbox: MessageOutbox;
  readonly #writer: BatchWriter;
  readonly #dirty = new GroupQueue('turn');
  readonly #appliers = new GroupQueue('apply');
  #turnScheduled = false;
  #inTurn = false;

  constructor(options: TurnLoopOptions) {
    this.#options = options;
    this.#runtime = options.runtime;
    this.#outbox = options.outbox;
    this.#writer = options.writer;
  }

  /** Adds a group that has work, for this turn or the next. */
  add(group: Group): void {
    this.#dirty.add(group);
    this.schedule();
  }

  /**
   * Schedules a turn for new input, without delay: if the disk is busy, more input is collected anyway until the next
   * write.
   */
  schedule(): void {
    if (this.#turnScheduled || this.#inTurn || this.#options.isStopped()) return;
    this.#turnScheduled = true;
    this.#runtime.soon(this.#scheduledTurn);
  }

  /** Schedules another turn for the remaining work, after sockets were served. */
  #continueLater(): void {
    if (this.#turnScheduled) return;
    this.#turnScheduled = true;
    this.#runtime.defer(this.#scheduledTurn);
  }

  readonly #scheduledTurn = (): void => {
    this.#turnScheduled = false;
    this.run();
  };

  /** Takes a turn at once, unless one is under way. */
  run(): void {
    if (this.#options.isStopped() || this.#inTurn) return;
    this.#inTurn = true;
    for (let pass = 0; pass < MAX_PASSES && this.#dirty.size > 0; pass++) this.#stepDirty();
    // The disk and the followers work on the new entries while this node applies committed ones.
    const ledBytes = this.#outbox.flush(this.#options.sendCounter);
    if (ledBytes > 0 && ledBytes < SMALL_FRAMES_BYTES) this.#writer.letFramesGoFirst();
    this.#writer.write();
    this.#applySome();
    for (let pass = 0; pass < MAX_PASSES && this.#dirty.size > 0; pass++) this.#stepDirty();
    this.#outbox.flush(this.#options.sendCounter);
    this.#inTurn = false;
    this.#writer.write();
    if (this.#dirty.size > 0 || this.#appliers.size > 0) this.#continueLater();
  }

  /** Lets every group with work carry out all effects that need no disk. */
  #stepDirty(): void {
    for (let left = this.#dirty.size; left > 0; left--) {
      const group = this.#dirty.shift();
      if (!group.isInUse) continue;
      try {
        group.process();
        group.handle.welcomeProposals();
      } catch (error) {
        this.#options.failed(group, error);
      }
      if (group.isResting) this.awake.delete(group);
      else this.awake.add(group);
      if (group.needsDisk) this.#writer.add(group);
      if (group.hasToApply) this.#appliers.add(group);
    }
  }

  #applySome(): void {
    if (this.#appliers.size === 0) return;
    const end = this.#runtime.monotonicMs() + APPLY_BUDGET_MS;
    while (this.#appliers.size > 0) {
      const group = this.#appliers.at(0);
      try {
        while (group.applySlice()) if (this.#runtime.monotonicMs() >= end) return;
      } catch (error) {
        this.#options.failed(group, error);
      }
      this.#appliers.shift();
      if (group.isInUse) this.#dirty.add(group);
      if (this.#appliers.size > 0 && this.#runtime.monotonicMs() >= end) return;
    }
  }
}
