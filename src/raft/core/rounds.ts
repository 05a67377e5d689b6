/**
 * Numbers a leader's rounds of heartbeats, so that it can prove that it still leads. Each AppendEntries carries the
 * number of the latest round, and each reply repeats it. A round that a quorum has answered proves that the leader was
 * still leading when the round began.
 *
 * Both ways to read without writing depend on that. ReadIndex (thesis §6.4) waits for a round begun after the request.
 * The lease (§6.4.1) counts from the *beginning* of the last confirmed round: no member of its quorum helps to elect
 * another leader for `electionTimeoutMinMs` after it received the round's message, and the lease is shorter than that,
 * to allow for clocks that run at different rates.
 */
import { invariant } from '../../base/errors.ts';
import type { LogIndex } from '../types.ts';

export interface PendingRead {
  readonly context: number;
  readonly index: LogIndex;
}

interface WaitingRead extends PendingRead {
  readonly round: number;
}

/**
 * Maximum number of rounds kept open. Without a quorum the leader steps down long before that, and older rounds add
 * nothing.
 */
const MAX_OPEN_ROUNDS = 64;
/** The host batches reads, so it never has this many waiting unless something is wrong. */
export const MAX_WAITING_READS = 4096;

export class Rounds {
  readonly #leaseMs: number;
  #latest = 0;
  #confirmed = 0;
  #leaseUntil = Number.NEGATIVE_INFINITY;
  #leaseVoid = false;
  /** The first round that grants a lease. */
  #leaseFrom = 0;
  readonly #open: { readonly round: number; readonly at: number }[] = [];
  #waiting: WaitingRead[] = [];

  constructor(leaseMs: number) {
    this.#leaseMs = leaseMs;
  }

  get latest(): number {
    return this.#latest;
  }

  get confirmed(): number {
    return this.#confirmed;
  }

  get waitingReads(): number {
    return this.#waiting.length;
  }

  /** Starts a round. `now` must not be later than the moment at which its messages leave. */
  begin(now: number): void {
    this.#latest++;
    this.#open.push({ round: this.#latest, at: now });
    if (this.#open.length > MAX_OPEN_ROUNDS) this.#open.shift();
  }

  /** A quorum has answered `round`. */
  confirm(round: number): void {
    if (round <= this.#confirmed) return;
    invariant(round <= this.#latest, 'a round must begin before it is confirmed');
    this.#confirmed = round;
    while (this.#open.length > 0 && this.#open[0]!.round <= round) {
      const settled = this.#open.shift()!;
      if (settled.round >= this.#leaseFrom) this.#leaseUntil = settled.at + this.#leaseMs;
    }
  }

  hasLease(now: number): boolean {
    return !this.#leaseVoid && now < this.#leaseUntil;
  }

  leaseLeftMs(now: number): number {
    return this.hasLease(now) ? this.#leaseUntil - now : 0;
  }

  /** A leadership transfer lets voters elect another leader at once, so no lease is valid during it. */
  voidLease(): void {
    this.#leaseVoid = true;
  }

  /**
   * The transfer was given up, but its message may still arrive. Members that answer a round begun from now on will
   * ignore it, so these rounds grant leases again, and earlier ones don't.
   */
  restoreLease(): void {
    this.#leaseVoid = false;
    this.#leaseUntil = Number.NEGATIVE_INFINITY;
    this.#leaseFrom = this.#latest + 1;
  }

  /**
   * Lets a read wait for the next round. Reads that arrive during a round share the one after it. Returns true if no
   * round is in progress: the caller must begin one.
   */
  wait(context: number, index: LogIndex): boolean {
    this.#waiting.push({ context, index, round: this.#latest + 1 });
    return this.#confirmed === this.#latest;
  }

  /** True if a read waits for a round that has not begun, and none is in progress. */
  get needsRound(): boolean {
    return this.#confirmed === this.#latest && this.#waiting.some((read) => read.round > this.#latest);
  }

  takeConfirmed(): readonly PendingRead[] {
    const confirmed = this.#waiting.filter((read) => read.round <= this.#confirmed);
    this.#waiting = this.#waiting.filter((read) => read.round > this.#confirmed);
    return confirmed;
  }

  takeAll(): readonly PendingRead[] {
    const all = this.#waiting;
    this.#waiting = [];
    return all;
  }
}
