/** Owns the search for the first, last and next message of a subject. Results are kept in the subject index. */
import { invariant, InvariantError } from '../../base/errors.ts';
import { BlockRef, type BlockTable } from './block-table.ts';
import type { SubjectIndex } from './subject-index.ts';

export class SubjectPositions {
  readonly #table: BlockTable;
  readonly #subjects: SubjectIndex;
  readonly #ref = new BlockRef();

  constructor(table: BlockTable, subjects: SubjectIndex) {
    this.#table = table;
    this.#subjects = subjects;
  }

  /** Last live sequence of the subject in `buffer[start, end)`; 0 if it has no messages. */
  lastOfSubject(buffer: Buffer, start: number, end: number): number {
    const id = this.#subjects.find(buffer, start, end);
    return id < 0 ? 0 : this.last(id);
  }

  /** First live sequence of a subject that has live messages. */
  first(id: number): number {
    const ref = this.#ref;
    const subjects = this.#subjects;
    let seq = subjects.firstBound(id);
    for (;;) {
      if (!this.#table.find(seq, ref)) break;
      const ordinal = seq - ref.chunk.firstSeq[ref.row]!;
      if (ref.chunk.isLive(ref.row, ordinal) && ref.chunk.subjectAt(ref.row, ordinal) === id) {
        subjects.setFirst(id, seq);
        return seq;
      }
      const distance = ref.chunk.linkAt(ref.row, ordinal);
      if (distance === 0) break;
      seq += distance;
    }
    const found = this.next(id, seq);
    if (found === 0) {
      throw new InvariantError(`subject ${subjects.toString(id)} counts messages but has none at or after ${seq}`);
    }
    subjects.setFirst(id, found);
    return found;
  }

  /** Last live sequence of a subject that has live messages. */
  last(id: number): number {
    const subjects = this.#subjects;
    const known = subjects.exactLast(id);
    if (known !== 0) return known;
    const ref = this.#ref;
    const bound = subjects.lastBound(id);
    for (let found = this.#table.seekBack(bound, ref); found; found = this.#table.previous(ref, id)) {
      const { chunk, row } = ref;
      const first = chunk.firstSeq[row]!;
      for (let ordinal = Math.min(chunk.count[row]! - 1, bound - first); ordinal >= 0; ordinal--) {
        if (chunk.subjectAt(row, ordinal) !== id || !chunk.isLive(row, ordinal)) continue;
        subjects.setLast(id, first + ordinal);
        return first + ordinal;
      }
    }
    invariant(false, `subject ${subjects.toString(id)} counts messages but has none at or before ${bound}`);
  }

  /** Lowest live sequence of the subject at or after `from`; 0 if there is none. */
  next(id: number, from: number): number {
    const ref = this.#ref;
    const bound = this.#subjects.lastBound(id);
    if (from > bound) return 0;
    for (let found = this.#table.seek(from, ref); found; found = this.#table.next(ref, id)) {
      const { chunk, row } = ref;
      const first = chunk.firstSeq[row]!;
      if (first > bound) return 0;
      const ordinal = this.#ordinalOf(ref, id, Math.max(0, from - first));
      if (ordinal >= 0) return first + ordinal;
    }
    return 0;
  }

  #ordinalOf(ref: BlockRef, id: number, from: number): number {
    const { chunk, row } = ref;
    const subjects = chunk.side[row]?.subjects;
    const value = id - chunk.subjectBase[row]!;
    const count = chunk.count[row]!;
    if (subjects === undefined && value !== 0) return -1;
    for (let ordinal = from; ordinal < count; ordinal++) {
      if (subjects !== undefined) ordinal = subjects.indexOf(value, ordinal);
      if (ordinal < 0 || ordinal >= count) return -1;
      if (chunk.isLive(row, ordinal)) return ordinal;
    }
    return -1;
  }
}
