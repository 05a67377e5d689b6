/**
 * Lets the tests of one stream drive its Raft group: commit entries, depose the leader, and elect it again. The stream
 * under test is the first member's.
 */
import type { Entry, GroupHandle, GroupStatus, StateMachine } from '../../src/raft/index.ts';
import type { ScriptedGroup } from '../raft/scripted-group.ts';
import { GroupTap } from './group-tap.ts';

export class StreamGroup extends GroupTap {
  readonly #raft: ScriptedGroup;
  #machine!: StateMachine;

  constructor(handle: GroupHandle, raft: ScriptedGroup) {
    super(handle);
    this.#raft = raft;
  }

  override watch(machine: StateMachine): void {
    super.watch(machine);
    this.#machine = machine;
  }

  get status(): GroupStatus {
    return this.handle.status;
  }

  /** Commits and applies all pending entries, and those that are proposed as a result. */
  run(): Promise<void> {
    return this.#raft.commit();
  }

  /** Commits the entries of the oldest write, and none that are proposed as a result. */
  async step(): Promise<void> {
    const before = this.status.lastApplied;
    while (this.pending.length > 0 && this.status.lastApplied === before) await this.#raft.step(1);
  }

  /** Lets another member win an election. Needs three members. */
  depose(uncommitted?: 'lost' | 'inherited'): Promise<void> {
    return this.#raft.elect(1, uncommitted);
  }

  /** Makes this member the leader again. It is `ready` only after the next commit. */
  campaign(): Promise<void> {
    return this.#raft.campaign(0);
  }

  /** Like `campaign`, but the pending entries survive, and the leader in between commits nothing. */
  async campaignWithPending(): Promise<void> {
    await this.#raft.campaign(1, 'inherited');
    await this.#raft.campaign(0);
  }

  /** Commits the first entry of this member's term, and none that the stream proposes as a result. */
  async untilReady(): Promise<void> {
    while (!this.status.ready) await this.#raft.step(1);
  }

  reelect(): Promise<void> {
    return this.#raft.elect(0);
  }

  /** Commits the entries of another stream, which this one applies as a follower would. */
  replay(entries: Iterable<Entry>): Promise<void> {
    for (const { body } of entries) this.proposeForeign(body);
    return this.run();
  }

  /** Continues the log of another group after its end. The stream must get its state from a checkpoint. */
  continueLog(source: StreamGroup): Promise<void> {
    this.adopt(source);
    return this.run();
  }

  /** Lets a single member take a checkpoint and compact its records. `entries` then shows what is left of them. */
  async compact(): Promise<void> {
    await this.#raft.compact();
    await this.readBack(this.#machine);
  }
}
