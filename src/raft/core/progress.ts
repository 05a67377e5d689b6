/**
 * A leader's record of one follower: how far the follower's log is known to match, what is in flight to it, and how
 * fast to send.
 *
 * - `probe`: the leader guesses where the logs match, and sends one message at a time to find out. Its entries are sent
 *   once: heartbeats ask the same question, and on a slow link repeated entries would only delay the answer.
 * - `assume`: replaces the first probe if `CoreLimits.assumesMatch`. The leader sends as if its guess were right.
 * - `replicate`: the logs match; messages are sent ahead of their acknowledgements, within limits (thesis §10.2.1).
 * - `snapshot`: the member needs entries that the log no longer holds; nothing is sent until it has received a
 *   checkpoint.
 */
import type { NodeId } from '../../base/brand.ts';
import { dropFirst } from '../../base/collections/collections.ts';
import { invariant } from '../../base/errors.ts';
import type { LogIndex } from '../types.ts';
import type { CoreLimits } from './input.ts';

export type ProgressState =
  | { readonly kind: 'probe'; paused: boolean }
  | { readonly kind: 'assume' }
  | { readonly kind: 'replicate' }
  | { readonly kind: 'snapshot'; readonly index: LogIndex };

/**
 * A member that lost data doesn't count towards any quorum until the leader vouches for it. For that, a quorum without
 * this member must have confirmed the leader in a round begun after the leader learned of the loss: then no lost vote
 * can have elected another leader. And the member must hold everything committed at that time (`throughIndex`): then no
 * lost acknowledgement matters any more.
 */
export interface Repair {
  /** Number of the repair, chosen by the member. */
  readonly number: number;
  readonly sinceRound: number;
  throughIndex: LogIndex | undefined;
}

export class Progress {
  readonly node: NodeId;
  readonly #limits: CoreLimits;
  /** The entries in flight lie between this and `#nextIndex`. */
  #matchIndex = 0 as LogIndex;
  #nextIndex: LogIndex;
  #state: ProgressState;
  /** The messages in flight, oldest first: the last index of each, and its bytes. */
  readonly #inflightEnds: number[] = [];
  readonly #inflightBytes: number[] = [];
  #bytesInFlight = 0;

  /**
   * When the member was last heard from. Starts with the time at which the leader began to listen, so that the first
   * check finds no silence.
   */
  lastContact: number;
  /** The latest of the leader's rounds that the member has answered. */
  ackedRound = 0;
  /** Commit index that the member reported. */
  commitIndex = 0 as LogIndex;
  /** Commit index that the member knows from the messages sent to it. */
  sentCommitIndex = 0 as LogIndex;
  /** True while entries for this member are loaded from disk. */
  loading = false;
  repair: Repair | undefined;
  /** Replies to earlier rounds describe the log before a loss, and are ignored. */
  ignoreRoundsBefore = 0;
  /** True if the latest commit was made without this member. */
  isSpare = false;
  /** Until then, reads may wait at the member for its entries and their commit. */
  readsUntil = Number.NEGATIVE_INFINITY;
  /** Bytes of new entries that the leader holds back, to send them together. */
  heldBytes = 0;
  /** True if the entries of a probe count as in flight, and no later message has tested whether they were lost. */
  assumesProbe = false;

  constructor(node: NodeId, limits: CoreLimits, nextIndex: LogIndex, now: number) {
    this.node = node;
    this.#limits = limits;
    this.#nextIndex = nextIndex;
    this.#state = limits.assumesMatch ? { kind: 'assume' } : { kind: 'probe', paused: false };
    this.lastContact = now;
  }

  get matchIndex(): LogIndex {
    return this.#matchIndex;
  }

  get nextIndex(): LogIndex {
    return this.#nextIndex;
  }

  get state(): ProgressState {
    return this.#state;
  }

  get bytesInFlight(): number {
    return this.#bytesInFlight;
  }

  /** The last entry in flight; `matchIndex` if there is none. */
  get sentThrough(): LogIndex {
    return (this.#inflightEnds.at(-1) ?? this.#matchIndex) as LogIndex;
  }

  /** True if only heartbeats may be sent. */
  get paused(): boolean {
    switch (this.#state.kind) {
      case 'probe':
        return this.#state.paused;
      case 'assume':
      case 'replicate':
        return (
          this.#inflightEnds.length >= this.#limits.maxInflightMessages ||
          this.#bytesInFlight >= this.#limits.maxInflightBytes
        );
      case 'snapshot':
        return true;
    }
  }

  /**
   * Allows another probe, unless entries of the last one are in flight. If the log was cut beyond them, heartbeats can
   * no longer ask the probe's question.
   */
  resume(snapshotIndex: LogIndex): void {
    const awaitsAnswer = this.#inflightEnds.length > 0 && this.#nextIndex > snapshotIndex;
    if (this.#state.kind === 'probe' && !awaitsAnswer) this.#state.paused = false;
  }

  sent(lastIndex: LogIndex, bytes: number): void {
    invariant(!this.paused, 'entries must stay within the limits in flight, and wait for a snapshot');
    invariant(lastIndex > this.#matchIndex, 'acknowledged entries must not be sent again');
    this.#inflightEnds.push(lastIndex);
    this.#inflightBytes.push(bytes);
    this.#bytesInFlight += bytes;
    if (this.#state.kind === 'probe') this.#state.paused = true;
    else this.#nextIndex = (lastIndex + 1) as LogIndex;
  }

  /** The member's log matches up to `index`, and is on disk there. */
  acknowledged(index: LogIndex): void {
    if (index > this.#matchIndex) this.#matchIndex = index;
    if (this.#nextIndex <= this.#matchIndex) this.#nextIndex = (this.#matchIndex + 1) as LogIndex;
    this.#landed(index);
    if (this.#state.kind === 'snapshot' && this.#matchIndex < this.#state.index) return;
    if (this.#state.kind === 'assume' && this.#inflightEnds.length > 0) this.#state = { kind: 'replicate' };
    if (this.#state.kind === 'replicate') return;
    if (this.#inflightEnds.length > 0 && this.#nextIndex === this.#matchIndex + 1) {
      // The probe's entries follow the match, so the member will accept them. If they were lost, it refuses the next message.
      this.#state = { kind: 'replicate' };
      this.assumesProbe = true;
      this.#nextIndex = (this.sentThrough + 1) as LogIndex;
      return;
    }
    this.#become({ kind: 'replicate' }, (this.#matchIndex + 1) as LogIndex);
  }

  #landed(index: LogIndex): void {
    let count = 0;
    while (count < this.#inflightEnds.length && this.#inflightEnds[count]! <= index) {
      this.#bytesInFlight -= this.#inflightBytes[count]!;
      count++;
    }
    if (count === 0) return;
    dropFirst(this.#inflightEnds, count);
    dropFirst(this.#inflightBytes, count);
    invariant(this.#inflightEnds.length > 0 || this.#bytesInFlight === 0, 'bytes in flight must belong to a message');
  }

  /**
   * The member refused entries after `prevLogIndex`; its log may match at `hint`. Returns false for an outdated
   * refusal.
   */
  refused(prevLogIndex: LogIndex, hint: LogIndex): boolean {
    if (this.#state.kind === 'snapshot' || prevLogIndex <= this.#matchIndex) return false;
    if (this.#state.kind === 'probe' && prevLogIndex !== this.#nextIndex - 1) return false;
    const next = Math.max(this.#matchIndex, Math.min(hint, prevLogIndex - 1)) + 1;
    this.#become({ kind: 'probe', paused: false }, next as LogIndex);
    return true;
  }

  /** The log no longer holds the member's next entry. */
  needsSnapshot(index: LogIndex): void {
    this.#become({ kind: 'snapshot', index }, (index + 1) as LogIndex);
  }

  /** The checkpoint transfer has ended. A failed one is repeated after the next heartbeat. */
  snapshotEnded(index: LogIndex, success: boolean): void {
    if (this.#state.kind !== 'snapshot') return;
    const next = success ? Math.max(index, this.#matchIndex) + 1 : this.#matchIndex + 1;
    this.#become({ kind: 'probe', paused: !success }, next as LogIndex);
  }

  /** The member reported a loss of data: everything known about its log is invalid. */
  beginRepair(number: number, sinceRound: number, nextIndex: LogIndex): void {
    this.repair = { number, sinceRound, throughIndex: undefined };
    this.#forgetLog(sinceRound);
    this.#become({ kind: 'probe', paused: false }, nextIndex);
  }

  /** The member may have lost data. Its replies to `sinceRound` or later rounds will tell. */
  forget(sinceRound: number, nextIndex: LogIndex): void {
    this.#forgetLog(sinceRound);
    // A checkpoint transfer detects by itself that its receiver was restarted.
    if (this.#state.kind !== 'snapshot') this.#become({ kind: 'probe', paused: false }, nextIndex);
  }

  #forgetLog(sinceRound: number): void {
    this.ignoreRoundsBefore = sinceRound;
    this.ackedRound = 0;
    this.commitIndex = 0 as LogIndex;
    this.#matchIndex = 0 as LogIndex;
  }

  #become(state: ProgressState, nextIndex: LogIndex): void {
    invariant(nextIndex > this.#matchIndex, 'nextIndex must exceed matchIndex');
    this.#state = state;
    this.#nextIndex = nextIndex;
    this.#inflightEnds.length = 0;
    this.#inflightBytes.length = 0;
    this.#bytesInFlight = 0;
    this.heldBytes = 0;
  }
}
