/**
 * Tracks the requests to a Raft group that still wait for their result: reads, leadership transfers and membership
 * changes.
 */
import { clearArray } from '../../base/collections/collections.ts';
import { UnavailableError, type UnavailableReason } from '../../base/errors.ts';
import type { Applier } from './applier.ts';
import type { Effects } from '../core/effects.ts';
import type { GroupId } from '../types.ts';

interface Deferred {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

export class OpenRequests {
  readonly #group: GroupId;
  readonly #reads = new Map<number, Deferred>();
  #lastContext = 0;
  #transfers: ((taken: boolean) => void)[] = [];
  #membershipChange: Deferred | undefined;

  constructor(group: GroupId) {
    this.#group = group;
  }

  /** Calls `ask` with a number under which the answer will arrive. */
  read(ask: (context: number) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const context = ++this.#lastContext;
      this.#reads.set(context, { resolve, reject });
      ask(context);
    });
  }

  /** Resolves reads whose index is applied, and rejects those that this node can no longer answer. */
  settleReads(effects: Effects, applier: Applier): void {
    if (effects.reads.length === 0 && effects.abortedReads.length === 0) return;
    for (const { context, index } of effects.reads) {
      const read = this.#reads.get(context);
      this.#reads.delete(context);
      if (read !== undefined) applier.whenApplied(index, read.resolve);
    }
    for (const context of effects.abortedReads) {
      this.#reads.get(context)?.reject(this.#error('notLeader', 'not the leader any more'));
      this.#reads.delete(context);
    }
    clearArray(effects.reads);
    clearArray(effects.abortedReads);
  }

  transfer(): Promise<boolean> {
    return new Promise((resolve) => {
      this.#transfers.push(resolve);
    });
  }

  settleTransfers(taken: boolean): void {
    const transfers = this.#transfers;
    this.#transfers = [];
    for (const settle of transfers) settle(taken);
  }

  changeMembership(ask: () => void): Promise<void> {
    this.#membershipChange?.reject(this.#error('replaced', 'another change has taken its place'));
    return new Promise((resolve, reject) => {
      this.#membershipChange = { resolve, reject };
      ask();
    });
  }

  settleMembershipChange(effects: Effects, isLeader: boolean): void {
    const change = this.#membershipChange;
    const outcome = effects.membershipOutcome;
    effects.membershipOutcome = undefined;
    if (change === undefined || (outcome === undefined && isLeader)) return;
    this.#membershipChange = undefined;
    if (outcome === 'completed') change.resolve();
    else change.reject(this.#error(outcome ?? 'leadershipLost', 'the membership was not changed'));
  }

  close(taken: boolean): void {
    const gone = this.#error('closed', 'the group was closed');
    for (const read of this.#reads.values()) read.reject(gone);
    this.#reads.clear();
    this.#membershipChange?.reject(gone);
    this.#membershipChange = undefined;
    this.settleTransfers(taken);
  }

  #error(reason: UnavailableReason, problem: string): UnavailableError {
    return new UnavailableError(reason, `group ${this.#group}: ${problem}`);
  }
}
