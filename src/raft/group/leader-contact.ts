/**
 * Decides whether a replica is close enough to its leader to answer reads, and to let the next node be restarted. After
 * a start it has the state of its last checkpoint, and after a network failure it lacks what was committed meanwhile. It
 * becomes *current* when it has applied all that, and has come within a second of the leader. It stays so until it is
 * far behind, so that a flood doesn't switch it on and off.
 */
import type { CoreView } from '../core/core.ts';
import type { AppendEntries } from '../messages.ts';
import { CLOSE_BEHIND_MS, COMMIT_MARK_MS, CONTACT_BREAK_MS, FAR_BEHIND_MS } from '../time-limits.ts';
import type { LogIndex, Term } from '../types.ts';

const NEVER = Number.NEGATIVE_INFINITY;
const NO_TERM = 0 as Term;

export interface Follower {
  readonly core: Pick<CoreView, 'role' | 'commitIndex' | 'currentTerm' | 'lastIndex' | 'termAt'>;
  readonly lastApplied: LogIndex;
}

/** A commit index that the leader has reported. */
interface Mark {
  index: LogIndex;
  readonly heardMs: number;
}

export class LeaderContact {
  #heardMs = NEVER;
  /** The commit index in the leader's last message. */
  leaderCommit = 0 as LogIndex;
  /** Commit index and term in the leader's first message, after this replica started or after a long silence. */
  #reported: { readonly commitIndex: LogIndex; readonly term: Term } | undefined;
  /** Index that this replica must have applied to be current; undefined if not known yet. */
  #through: LogIndex | undefined;
  /** The reports that this replica has not applied yet, oldest first. The age of the first is how far it is behind. */
  readonly #marks: Mark[] = [];
  /** Until then, the leader's messages may be old ones that have waited in a socket. */
  #doubtsUntilMs = NEVER;
  #isCurrent = false;

  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  /**
   * The core has taken a message of the leader. Returns true if it shows that the replica is no longer current.
   * `hasRested`: a silence before it only means that the group was idle.
   */
  heard({ leaderCommit, term }: AppendEntries, follower: Follower, nowMs: number, hasRested: boolean): boolean {
    const isBreak = nowMs - this.#heardMs > CONTACT_BREAK_MS;
    const isFirst = this.#reported === undefined;
    if (isBreak && !isFirst && !hasRested) this.#doubtsUntilMs = nowMs + CLOSE_BEHIND_MS;
    this.#heardMs = nowMs;
    this.#mark(leaderCommit, follower.lastApplied, nowMs);
    const hasMissedEntries = nowMs < this.#doubtsUntilMs && leaderCommit > follower.core.lastIndex;
    if (!isFirst && !isBreak && !hasMissedEntries) return false;
    // A leader that has not committed an entry in its term may not know yet how much is committed. That matters after a
    // start, because all members may have started at the same time and forgotten it together.
    this.#reported = { commitIndex: leaderCommit, term: this.#isCurrent ? NO_TERM : term };
    this.#through = undefined;
    if (!this.#isCurrent || leaderCommit <= follower.lastApplied) return false;
    this.#isCurrent = false;
    return true;
  }

  #mark(leaderCommit: LogIndex, lastApplied: LogIndex, nowMs: number): void {
    const marks = this.#marks;
    // After a rescue, the new leader's log may never reach an index that the old one has reported.
    if (leaderCommit < this.leaderCommit)
      for (const mark of marks) if (mark.index > leaderCommit) mark.index = leaderCommit;
    this.leaderCommit = leaderCommit;
    if (leaderCommit <= lastApplied || nowMs - (marks.at(-1)?.heardMs ?? NEVER) < COMMIT_MARK_MS) return;
    marks.push({ index: leaderCommit, heardMs: nowMs });
    if (nowMs - (marks[1]?.heardMs ?? nowMs) > FAR_BEHIND_MS) marks.shift();
  }

  /** Returns true if `isCurrent` has changed. Call it when something was committed, applied or received. */
  review(follower: Follower, nowMs: number): boolean {
    const { core, lastApplied } = follower;
    const marks = this.#marks;
    while (marks.length > 0 && (marks[0]!.index <= lastApplied || core.role === 'leader')) marks.shift();
    const behindMs = marks.length === 0 ? 0 : nowMs - marks[0]!.heardMs;
    if (this.#isCurrent) {
      this.#isCurrent = behindMs <= FAR_BEHIND_MS;
      return !this.#isCurrent;
    }
    this.#through ??= this.#find(core);
    this.#isCurrent = this.#through !== undefined && lastApplied >= this.#through && behindMs <= CLOSE_BEHIND_MS;
    return this.#isCurrent;
  }

  #find(core: Follower['core']): LogIndex | undefined {
    const { commitIndex } = core;
    const reported = core.role === 'leader' ? { commitIndex: 0, term: core.currentTerm } : this.#reported;
    if (reported === undefined || commitIndex < reported.commitIndex) return undefined;
    return (core.termAt(commitIndex) ?? NO_TERM) >= reported.term ? commitIndex : undefined;
  }

  /** The state is being rebuilt from the beginning. */
  forget(): void {
    this.#reported = undefined;
    this.#through = undefined;
    this.#marks.length = 0;
    this.leaderCommit = 0 as LogIndex;
    this.#isCurrent = false;
  }
}
