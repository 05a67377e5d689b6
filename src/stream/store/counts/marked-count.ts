/**
 * Counts the live messages that one filter matches, between *marks* in the stream's sequences. Every change of the stream
 * updates it, so the number of matches after a mark is always exact. For any other sequence, only the messages between it
 * and the nearest mark must be looked at.
 */
import { lowerBound } from '../../../base/collections/lower-bound.ts';
import type { SubjectFilter } from '../../types.ts';

/** A sequence, and the number of matches at or after it. */
export interface Anchor {
  readonly seq: number;
  readonly matches: number;
}

interface Mark {
  readonly seq: number;
  /** Matches from this mark up to the next one. */
  matches: number;
  holders: number;
}

export class MarkedCount {
  readonly filter: SubjectFilter;
  /** No match lies above this sequence. */
  lastMatchBound: number;
  /** Number of users that keep it open. */
  users = 0;
  /** Ascending. */
  readonly #marks: Mark[] = [];
  #additions = 0;
  #removals = 0;

  constructor(filter: SubjectFilter, lastMatchBound: number) {
    this.filter = filter;
    this.lastMatchBound = lastMatchBound;
  }

  /** Matches that were added minus those that were removed, since the count began. */
  get balance(): number {
    return this.#additions - this.#removals;
  }

  added(seq: number): void {
    this.#additions++;
    this.lastMatchBound = seq;
    this.#change(seq, 1);
  }

  removed(seq: number): void {
    this.#removals++;
    this.#change(seq, -1);
  }

  cleared(): void {
    this.lastMatchBound = 0;
    for (const mark of this.#marks) mark.matches = 0;
  }

  /** The last mark at or before `seq`, and the first one after it. */
  around(seq: number): readonly [Anchor | undefined, Anchor | undefined] {
    const at = this.#positionAfter(seq);
    const [before, after] = [this.#marks[at - 1], this.#marks[at]];
    const matches = this.#matchesFrom(at);
    return [before && { seq: before.seq, matches: matches + before.matches }, after && { seq: after.seq, matches }];
  }

  anchors(): Anchor[] {
    let matches = this.#matchesFrom(0);
    return this.#marks.map((mark) => {
      const anchor = { seq: mark.seq, matches };
      matches -= mark.matches;
      return anchor;
    });
  }

  /** Sets a mark, which stays until each `hold` has had its `release`. */
  hold({ seq, matches }: Anchor): void {
    const at = this.#positionAfter(seq);
    const before = this.#marks[at - 1];
    if (before?.seq === seq) {
      before.holders++;
      return;
    }
    const mark = { seq, matches: matches - this.#matchesFrom(at), holders: 1 };
    if (before !== undefined) before.matches -= mark.matches;
    this.#marks.splice(at, 0, mark);
  }

  release(seq: number): void {
    const at = this.#positionAfter(seq) - 1;
    const mark = this.#marks[at]!;
    if (--mark.holders > 0) return;
    if (at > 0) this.#marks[at - 1]!.matches += mark.matches;
    this.#marks.splice(at, 1);
  }

  #change(seq: number, by: number): void {
    const at = this.#positionAfter(seq);
    if (at > 0) this.#marks[at - 1]!.matches += by;
  }

  /** Position of the first mark after `seq`. */
  #positionAfter(seq: number): number {
    const marks = this.#marks;
    // A new message lies after all marks, and the oldest one usually before them.
    if (marks.length === 0 || seq >= marks[marks.length - 1]!.seq) return marks.length;
    return seq < marks[0]!.seq ? 0 : searchMarks(marks, seq);
  }

  #matchesFrom(position: number): number {
    let matches = 0;
    for (let at = position; at < this.#marks.length; at++) matches += this.#marks[at]!.matches;
    return matches;
  }
}

function searchMarks(marks: readonly Mark[], seq: number): number {
  return lowerBound(marks.length, (at) => marks[at]!.seq <= seq);
}
