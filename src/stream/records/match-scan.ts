/** Owns the search for the next live message that matches a filter. It uses the index only, and loads no record. */
import { hasWildcards } from '../../base/subjects.ts';
import { BlockRef } from '../store/block-table.ts';
import type { MessageStore } from '../store/message-store.ts';
import { SubjectIdMatcher } from '../store/subject-id-matcher.ts';
import type { SubjectFilter } from '../types.ts';

/** Most sequences checked in one step, so that other work gets its turn. */
export const MAX_SCAN = 50_000;

export class MatchScan {
  /** The sequence at which the search continues. */
  position: number;
  /** The block of the last match. Valid until the stream changes. */
  readonly ref = new BlockRef();
  readonly #store: MessageStore;
  readonly #matcher: SubjectIdMatcher | undefined;
  /** The filter's subject, if it is a single literal one. */
  readonly #literal: Buffer | undefined;
  #generation = -1;

  constructor(store: MessageStore, filter: SubjectFilter | undefined, position: number) {
    this.position = position;
    this.#store = store;
    this.#matcher = filter && new SubjectIdMatcher(store.subjects, filter);
    const only = filter?.subjects.length === 1 ? filter.subjects[0] : undefined;
    this.#literal = only === undefined || hasWildcards(only) ? undefined : Buffer.from(only);
  }

  /** Moves `position` to the first match at or after it. `paused`: `MAX_SCAN` sequences had none; call again. */
  find(): 'match' | 'end' | 'paused' {
    let budget = MAX_SCAN;
    while (this.#enterBlock()) {
      const end = Math.min(this.ref.chunk.endSeq(this.ref.row), this.position + budget);
      budget -= end - this.position;
      const seq = this.#nextInBlock(end);
      this.position = seq === 0 ? end : seq;
      if (seq !== 0) return 'match';
      if (budget <= 0) return 'paused';
    }
    return 'end';
  }

  /**
   * Points `ref` to the block with the next possible match, and moves `position` there. Returns false if there is
   * none.
   */
  #enterBlock(): boolean {
    const store = this.#store;
    if (this.#literal !== undefined && !this.#jumpToLiteral(this.#literal)) return false;
    if (this.position > store.lastSeq) return false;
    const { chunk, row } = this.ref;
    const inside =
      this.#generation === store.table.generation &&
      this.position >= chunk.firstSeq[row]! &&
      this.position < chunk.endSeq(row);
    if (!inside) {
      if (!store.table.seek(this.position, this.ref)) {
        this.position = store.lastSeq + 1;
        return false;
      }
      this.#generation = store.table.generation;
      this.position = Math.max(this.position, this.ref.chunk.firstSeq[this.ref.row]!);
    }
    return true;
  }

  #jumpToLiteral(subject: Buffer): boolean {
    const store = this.#store;
    const id = store.subjects.find(subject, 0, subject.length);
    const next = id < 0 ? 0 : store.positions.next(id, this.position);
    this.position = next === 0 ? Math.max(this.position, store.lastSeq + 1) : next;
    return next !== 0;
  }

  /** First match of the current block in [position, end); 0 if there is none. */
  #nextInBlock(end: number): number {
    const { chunk, row } = this.ref;
    const first = chunk.firstSeq[row]!;
    const matcher = this.#matcher;
    if (matcher !== undefined && chunk.side[row]?.subjects === undefined) {
      if (!matcher.matches(chunk.subjectBase[row]!)) return 0;
    }
    for (let seq = this.position; seq < end; seq++) {
      if (!chunk.isLive(row, seq - first)) continue;
      if (matcher === undefined || matcher.matches(chunk.subjectAt(row, seq - first))) return seq;
    }
    return 0;
  }
}
