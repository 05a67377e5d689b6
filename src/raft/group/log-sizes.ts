/**
 * Tracks how many bytes the applied entries of a Raft log take, to within a few kilobytes or one applied slice, and
 * finds where to truncate the log so that it keeps a given size.
 */
import { invariant } from '../../base/errors.ts';
import { lowerBound } from '../../base/collections/lower-bound.ts';
import type { LogIndex } from '../types.ts';

const BYTES_PER_MARK = 8 * 1024;

interface Mark {
  readonly index: LogIndex;
  /** Size of all entries up to `index`. */
  readonly bytes: number;
}

export class LogSizes {
  /** Ascending. The first one is at or before the start of the log. */
  #marks: Mark[];
  #bytes = 0;

  constructor(start: LogIndex) {
    this.#marks = [{ index: start, bytes: 0 }];
  }

  /** Entries of `bytes` up to `index` were applied. With 0 bytes, the size up to there becomes known exactly. */
  applied(index: LogIndex, bytes: number): void {
    this.#bytes += bytes;
    const last = this.#marks.at(-1)!;
    AUDIT: invariant(index >= last.index, 'the applied index must not fall');
    if (index > last.index && (bytes === 0 || this.#bytes - last.bytes >= BYTES_PER_MARK)) {
      this.#marks.push({ index, bytes: this.#bytes });
    }
  }

  /** Size of the applied entries in the log. */
  get bytes(): number {
    return this.#bytes - this.#marks[0]!.bytes;
  }

  /** The lowest index after which at most `maxBytes` follow up to `through`. */
  startKeeping(through: LogIndex, maxBytes: number): LogIndex {
    const marks = this.#marks;
    const end = marks[this.#positionAtOrBefore(through)]!;
    return marks[lowerBound(marks.length, (at) => marks[at]!.bytes < end.bytes - maxBytes)]!.index;
  }

  /** The log now starts after `index`. */
  cut(index: LogIndex): void {
    this.#marks = this.#marks.slice(this.#positionAtOrBefore(index));
  }

  #positionAtOrBefore(index: LogIndex): number {
    const marks = this.#marks;
    return Math.max(0, lowerBound(marks.length, (at) => marks[at]!.index <= index) - 1);
  }
}
