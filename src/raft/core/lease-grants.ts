/**
 * The read leases that a leader grants to its followers, after Chandra, Hadzilacos and Toueg, "An algorithm for
 * replicated objects with efficient reads" (PODC 2016). While a follower holds one, no entry is committed that its log
 * lacks. So it can answer a read alone, once it has applied the entries of its log that concern the read.
 *
 * Two rules keep that promise:
 * 1. Until a grant ends, its leader commits only what the holder has acknowledged (`limit`). That lowers the index that
 *    a majority has stored and never raises it, so a lease can only delay a commit.
 * 2. No other leader is elected before the lease ends. In the paper a new leader waits out the leases of the old one.
 *    Here a lease lies within the leader's own (rounds.ts), so a successor need not know of leases at all. The leader
 *    is one of the majority that protects its own lease. So until its last grant ends, it helps no election, hands over
 *    to no member, and changes no membership, even after it has stepped down (`MemberState.hasGrants`).
 *
 * The holder counts its lease from before its question, and the lease is shorter than the grant, to allow for clocks
 * that run at different rates. It therefore ends first, however long the question and the answer have taken.
 *
 * A holder that fails delays commits until its grant ends. One that is only slow would delay all of them, so it is
 * barred from leases for a while.
 */
import type { NodeId } from '../../base/brand.ts';
import { invariant } from '../../base/errors.ts';
import {
  FIRST_LEASE_BAR_MS,
  FREE_COMMIT_DELAY_MS,
  LEASE_GRANT_MS,
  LONGEST_LEASE_BAR_MS,
  MAX_DELAY_DEBT_MS,
} from '../time-limits.ts';
import type { LogIndex } from '../types.ts';

/** The part of all time for which a holder may delay commits, beyond the delay that is free for each. */
const DELAY_SHARE = 0.2;

/** The leader's promise to one follower, and what that has cost. */
class Grant {
  until = Number.NEGATIVE_INFINITY;
  /** The entry that has waited for the holder since `delayedSince`; 0 if none waits. */
  delayedIndex = 0;
  delayedSince = 0;
  /** The delays that the holder has caused, less its share of the time, as of `#debtAt`. */
  #debtMs = 0;
  #debtAt = 0;
  #barredUntil = Number.NEGATIVE_INFINITY;
  #barMs = 0;

  /** Leaves the grant as it is while the holder is barred. */
  extend(now: number): void {
    if (now < this.#barredUntil) return;
    // A holder whose disk has stalled keeps asking, and must not make the same entry wait for ever.
    const from = this.delayedIndex === 0 ? now : this.delayedSince;
    this.until = Math.max(this.until, from + LEASE_GRANT_MS);
  }

  /** The entry that waited for the holder does so no longer. */
  endDelay(now: number, freeMs: number): void {
    const chargedMs = Math.max(0, now - this.delayedSince - freeMs);
    this.#debtMs = Math.max(0, this.#debtMs + chargedMs - (now - this.#debtAt) * DELAY_SHARE, chargedMs);
    this.#debtAt = now;
    this.delayedIndex = 0;
    if (this.#debtMs <= MAX_DELAY_DEBT_MS || now < this.#barredUntil) return;
    const isRelapse = now - this.#barredUntil < this.#barMs;
    this.#barMs = isRelapse ? Math.min(2 * this.#barMs, LONGEST_LEASE_BAR_MS) : FIRST_LEASE_BAR_MS;
    this.#barredUntil = now + this.#barMs;
  }
}

export class LeaseGrants {
  readonly #grants = new Map<NodeId, Grant>();
  readonly #storedBy: (node: NodeId) => number;
  /** How long a majority took to store the latest entry that was timed. */
  #majorityMs = 0;
  /** The entry that is being timed; 0 for none. */
  #timedIndex = 0;
  #timedSince = 0;

  /** `storedBy` returns the last entry that a follower has acknowledged. */
  constructor(storedBy: (node: NodeId) => number) {
    this.#storedBy = storedBy;
  }

  /** When the grant to `node` ends. */
  endOf(node: NodeId): number {
    return this.#grants.get(node)?.until ?? Number.NEGATIVE_INFINITY;
  }

  /** Grants a lease to `node` or renews it, unless that has been too slow. */
  grant(node: NodeId, now: number): void {
    let grant = this.#grants.get(node);
    if (grant === undefined) this.#grants.set(node, (grant = new Grant()));
    grant.extend(now);
    invariant(grant.until <= now + LEASE_GRANT_MS, 'a grant must delay commits for a limited time');
  }

  /** The leader has appended entries up to `index`. */
  proposed(index: LogIndex, now: number): void {
    if (this.#timedIndex !== 0 || this.#grants.size === 0) return;
    this.#timedIndex = index;
    this.#timedSince = now;
  }

  /** Lowers `stored`, the last entry that a majority has, to the last one that all holders have as well. */
  limit(stored: LogIndex, now: number): LogIndex {
    if (this.#grants.size === 0) return stored;
    if (this.#timedIndex !== 0 && stored >= this.#timedIndex) {
      this.#majorityMs = now - this.#timedSince;
      this.#timedIndex = 0;
    }
    let limit: number = stored;
    for (const [node, grant] of this.#grants) {
      const allowed = now < grant.until ? this.#storedBy(node) : stored;
      limit = Math.min(limit, allowed);
      // One follower is always the slower one. It may take as long again as the majority did.
      const isOver = grant.delayedIndex !== 0 && (allowed >= grant.delayedIndex || now >= grant.until);
      if (isOver) grant.endDelay(now, Math.max(FREE_COMMIT_DELAY_MS, this.#majorityMs));
      if (grant.delayedIndex !== 0 || allowed >= stored) continue;
      grant.delayedIndex = stored;
      grant.delayedSince = now;
    }
    return limit as LogIndex;
  }
}
