/** Owns the server's access to a stream on this node: reads, the group's status, and requests for the leader. */
import type { NodeId, Seq } from '../base/brand.ts';
import type { LogIndex } from '../raft/index.ts';
import type { AppliedWaiters } from './applied-waiters.ts';
import { LEVEL_OF } from './apply-level.ts';
import type { ForkPoint, Lineage } from './lineage.ts';
import { FreeRoom } from './publish/free-room.ts';
import type { StreamRoles } from './stream-roles.ts';
import type { SourcePosition } from './source-positions.ts';
import { LiveRuns } from './store/live-runs.ts';
import { StreamReads, type ReadOptions } from './stream-reads.ts';
import type { LiveSequences, OperationResult, Room, StreamInstance, StreamOperation, Submission } from './types.ts';

export interface AccessOptions extends ReadOptions {
  readonly waiters: AppliedWaiters;
  /** Returns whether all members know the rules of an apply level. */
  readonly rulesAreKnown: (level: number) => boolean;
}

export class StreamAccess extends StreamReads implements StreamInstance {
  readonly #waiters: AppliedWaiters;
  readonly #rulesAreKnown: (level: number) => boolean;

  constructor(roles: StreamRoles, options: AccessOptions) {
    super(roles, options);
    this.#waiters = options.waiters;
    this.#rulesAreKnown = options.rulesAreKnown;
  }

  get configRevision(): number {
    return this.roles.replica.state.configRevision;
  }

  get appliedIndex(): LogIndex {
    return this.roles.replica.state.appliedIndex;
  }

  get overdueExpiry(): Promise<void> | undefined {
    return this.roles.leader?.overdueExpiry;
  }

  get originIdentity(): string {
    return this.roles.replica.state.origin;
  }

  get mayStartAgain(): boolean {
    return this.#rulesAreKnown(LEVEL_OF.mirrorRestart);
  }

  sourcePosition(index: string): SourcePosition | undefined {
    return this.roles.replica.state.sources.get(index);
  }

  lineage(): Lineage {
    const { ancestors, sources } = this.roles.replica.state;
    return { ancestors, sources: sources.entries() };
  }

  get lastFork(): ForkPoint | undefined {
    const { lastFork, ancestors } = this.roles.replica.state;
    const [, lastSeq] = ancestors.at(-1) ?? [];
    return lastFork ?? (lastSeq === undefined ? undefined : { lastSeq, lastTimestampUs: 0 });
  }

  hasApplied(index: LogIndex): boolean {
    return this.#waiters.has(index);
  }

  whenApplied(index: LogIndex, timeoutMs: number): Promise<boolean> {
    return this.#waiters.wait(index, timeoutMs);
  }

  hasReadLease(): boolean {
    return this.group.hasReadLease();
  }

  submit(submission: Submission): void {
    const { leader } = this.roles;
    if (leader === undefined) submission.settle({ kind: 'refused', reason: 'notLeader' });
    else leader.admission.submit(submission);
  }

  freeRoom(): Room {
    return new FreeRoom(this.roles.replica.state);
  }

  liveSequences(): LiveSequences {
    return new LiveRuns(() => this.store.table.blocks);
  }

  async execute(operation: StreamOperation): Promise<OperationResult> {
    return this.roles.requireLeader().execute(operation);
  }

  async place(batch: Buffer): Promise<Seq> {
    return this.roles.requireLeader().place(batch);
  }

  transferLeadership(to?: NodeId): Promise<boolean> {
    return this.group.transferLeadership(to);
  }
}
