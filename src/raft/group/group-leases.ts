/**
 * Grants a group's read leases as its leader, and holds one as a follower. The rules are in the core
 * (../core/lease-grants.ts). This adds the clock, the time to renew, and the wait before a handover.
 */
import type { NodeId } from '../../base/brand.ts';
import { pause, type Runtime } from '../../base/runtime.ts';
import type { RaftInput } from '../core/input.ts';
import type { Entry, LogIndex, ReadLease, ReadLeases } from '../types.ts';
import type { GroupView } from './group-view.ts';

export interface LeasedGroup extends Pick<GroupView, 'core' | 'isReplacing'> {
  step(input: RaftInput): void;
}

export class GroupLeases implements ReadLeases {
  readonly #runtime: Runtime;
  readonly #group: LeasedGroup;
  /** Calls of `suspendFor` in progress. */
  #suspensions = 0;
  #renewAtMs = Infinity;

  constructor(runtime: Runtime, group: LeasedGroup) {
    this.#runtime = runtime;
    this.#group = group;
  }

  // --- The leader ---

  answer(node: NodeId, wantsLease: boolean): ReadLease | undefined {
    const grants = wantsLease && this.#suspensions === 0 && !this.#group.isReplacing;
    this.#group.step({ kind: 'followerReads', node, wantsLease: grants });
    return grants ? this.#group.core.leaseOf(node, this.#runtime.monotonicMs()) : undefined;
  }

  async suspendFor<T>(work: () => Promise<T>): Promise<T> {
    this.#suspensions++;
    try {
      while (this.#grantedMs > 0) await pause(this.#runtime, Math.ceil(this.#grantedMs));
      return await work();
    } finally {
      this.#suspensions--;
    }
  }

  get #grantedMs(): number {
    return this.#group.core.grantedUntil - this.#runtime.monotonicMs();
  }

  // --- A follower ---

  ask(): (lease: ReadLease) => void {
    const { core } = this.#group;
    const askedAt = this.#runtime.monotonicMs();
    return (lease) => {
      // A new core may have less of the log than the leader knew when it answered.
      if (this.#group.core !== core) return;
      this.#group.step({ kind: 'leaseGranted', lease, askedAt });
      this.#renewAtMs = askedAt + lease.durationMs / 2;
    };
  }

  get index(): LogIndex | undefined {
    return this.#group.isReplacing ? undefined : this.#group.core.leasedIndex(this.#runtime.monotonicMs());
  }

  entryAt(index: LogIndex): Entry | undefined {
    const { core } = this.#group;
    const entry = core.cachedEntry(index);
    // The leader may have another entry in the place of one from an earlier term.
    return entry?.term === core.currentTerm ? entry : undefined;
  }

  takeRenewal(): boolean {
    if (this.#runtime.monotonicMs() < this.#renewAtMs) return false;
    this.#renewAtMs = Infinity;
    return true;
  }
}
