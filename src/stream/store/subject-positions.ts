/** Finds the first, last and next message of a subject. Results are kept in the subject index. */
import { invariant, InvariantError } from '../../base/errors.ts';
import { spend } from '../../base/concurrency/slices.ts';
import type { Block } from './block.ts';
import { BlockSieve } from './block-sieve.ts';
import type { BlockTable } from './block-table.ts';
import type { SpanIndex } from './spans/span-index.ts';
import type { SubjectIndex } from './subject-index.ts';

/** Comparing this many ids of a block is one unit of effort. */
const IDS_PER_EFFORT = 32;

export class SubjectPositions {
  readonly #table: BlockTable;
  readonly #subjects: SubjectIndex;
  readonly #spans: SpanIndex;

  constructor(table: BlockTable, subjects: SubjectIndex, spans: SpanIndex) {
    this.#table = table;
    this.#subjects = subjects;
    this.#spans = spans;
  }

  /** Last live sequence of the subject in `buffer[start, end)`; 0 if it has no messages. */
  lastOfSubject(buffer: Buffer, start: number, end: number): number {
    const id = this.#subjects.find(buffer, start, end);
    return id < 0 ? 0 : this.last(id);
  }

  /** First live sequence of a subject that has live messages. */
  first(id: number): number {
    const subjects = this.#subjects;
    const found = this.next(id, 0);
    if (found === 0) throw new InvariantError(`subject ${subjects.toString(id)} counts messages but has none`);
    subjects.setFirst(id, found);
    return found;
  }

  /** Last live sequence of a subject that has live messages. */
  last(id: number): number {
    const subjects = this.#subjects;
    const known = subjects.exactLast(id);
    if (known !== 0) return known;
    const bound = subjects.lastBound(id);
    const { blocks } = this.#table;
    const sieve = this.#sieve(id);
    for (let at = this.#table.positionUpTo(bound); at >= 0; at--) {
      const block = blocks[at]!;
      if (!sieve.admits(block)) continue;
      const ids = block.columns.subjects;
      spend(block.slots / IDS_PER_EFFORT);
      for (let slot = block.slotFrom(bound + 1) - 1; slot >= 0; slot--) {
        if (ids[slot] !== id || !block.isLive(slot)) continue;
        subjects.setLast(id, block.seqAt(slot));
        return block.seqAt(slot);
      }
    }
    invariant(false, `subject ${subjects.toString(id)} counts messages but has none at or before ${bound}`);
  }

  /** Lowest live sequence of the subject at or after `from`; 0 if there is none. */
  next(id: number, from: number): number {
    const subjects = this.#subjects;
    const bound = subjects.lastBound(id);
    if (from > bound) return 0;
    if (subjects.countOf(id) === 1 && subjects.exactLast(id) !== 0) return bound;
    const start = Math.max(from, subjects.firstBound(id));
    const first = this.#table.from(start);
    if (first === undefined || first.firstSeq > bound) return 0;
    // A reader of a frequent subject finds its next message here, and needs no sieve.
    let found = nextInBlock(first, id, start);
    if (found !== 0) return found;
    const { blocks } = this.#table;
    const sieve = this.#sieve(id);
    for (let at = this.#table.positionFrom(first.lastSeq + 1); found === 0 && at < blocks.length; at++) {
      const block = blocks[at]!;
      if (block.firstSeq > bound) break;
      if (sieve.admits(block)) found = nextInBlock(block, id, start);
    }
    return found;
  }

  #sieve(id: number): BlockSieve {
    return new BlockSieve({ spans: this.#spans, subjects: this.#subjects }, [id]);
  }
}

function nextInBlock(block: Block, id: number, from: number): number {
  const ids = block.columns.subjects;
  for (let slot = block.slotFrom(from); slot < block.slots; slot++) {
    if (ids[slot] === id && block.isLive(slot)) return block.seqAt(slot);
  }
  spend(block.slots / IDS_PER_EFFORT);
  return 0;
}
