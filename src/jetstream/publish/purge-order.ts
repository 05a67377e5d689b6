/**
 * Keeps a connection's publishes to a stream behind its own unanswered purges, which would otherwise remove them. The
 * stream's lane can't do that: a purge may wait or be repeated, and must not hold up other connections meanwhile.
 */
import { Fifo } from '../../base/fifo.ts';
import type { SubjectMatcher } from '../../base/subjects.ts';
import type { Publication } from '../../router/index.ts';

/** With more open purges, each publish waits without a comparison. */
const MAX_COMPARED_FILTERS = 64;

export interface OpenPurge {
  /** Undefined: it may remove any message. */
  readonly filter: SubjectMatcher | undefined;
}

export class PurgeOrder<Submission> {
  /** The unanswered purges with their ordinals, oldest first. */
  readonly #purges = new Map<OpenPurge, number>();
  #lastOrdinal = 0;
  /** Each waits for the purges up to the ordinal `after`. Their memory stays charged to the publisher. */
  readonly #held = new Fifo<{ readonly submission: Submission; readonly after: number }>();

  get isEmpty(): boolean {
    return this.#purges.size === 0;
  }

  begin(purge: OpenPurge): void {
    this.#purges.set(purge, ++this.#lastOrdinal);
  }

  /** True if a purge could remove the message, or if an earlier message waits. */
  mustHold({ buffer, subjectStart, subjectEnd }: Publication): boolean {
    if (this.#held.first !== undefined || this.#purges.size > MAX_COMPARED_FILTERS) return true;
    for (const { filter } of this.#purges.keys()) {
      if (filter === undefined || filter.matches(buffer, subjectStart, subjectEnd)) return true;
    }
    return false;
  }

  hold(submission: Submission): void {
    this.#held.push({ submission, after: this.#lastOrdinal });
  }

  /** Returns the submissions that no longer wait, oldest first. */
  end(purge: OpenPurge): Submission[] {
    this.#purges.delete(purge);
    const [oldest = Infinity] = this.#purges.values();
    const free: Submission[] = [];
    while ((this.#held.first?.after ?? Infinity) < oldest) free.push(this.#held.shift()!.submission);
    return free;
  }
}
