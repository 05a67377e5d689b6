/** Tells which sequences and times the messages of a record had, as far as the pages of their blocks are intact. */
import type { LogIndex } from '../../raft/index.ts';
import { IndexRanges } from '../../storage/index.ts';
import type { SeqAndTime } from '../entries/batch-applier.ts';
import { BlockColumns, readBlockHeader } from '../store/block-columns.ts';
import { hasBit } from '../store/block-subjects.ts';

interface SurvivingBlock {
  readonly id: number;
  readonly page: Buffer;
  readonly removals: Buffer | undefined;
  readonly lastEntry: number;
}

/** Add all pages first. Then ask for the entries in order. */
export class SurvivingBlocks {
  /** Number of live messages in all blocks. */
  messages = 0;
  lastSeq = 0;
  lastEntry = 0;
  /** The live messages that no call of `take` has asked for. */
  readonly #missed = new IndexRanges();
  readonly #removals = new Map<number, Buffer>();
  readonly #blocks: SurvivingBlock[] = [];
  /** The block that is being read, and the position in it. */
  #at = 0;
  #columns: BlockColumns | undefined;
  #slot = 0;

  addRemovals(id: number, page: Buffer): void {
    this.#removals.set(id, page);
  }

  /** Ignores a block that overlaps the one before, which an older checkpoint has left. */
  addBlock(id: number, page: Buffer): void {
    const header = readBlockHeader(page);
    const { entries } = new BlockColumns(page);
    if (header === undefined || header.firstSeq <= this.lastSeq || entries[0]! <= this.lastEntry) return;
    const block = { id, page, removals: this.#removals.get(id), lastEntry: entries.at(-1)! };
    for (let slot = 0; slot < header.slots; slot++) if (isLive(block, slot)) this.messages++;
    this.#blocks.push(block);
    [this.lastSeq, this.lastEntry] = [header.lastSeq, block.lastEntry];
  }

  /** Sequences and times of an entry's live messages, by position. Undefined if the entry lies between two blocks. */
  take(index: LogIndex): ReadonlyMap<number, SeqAndTime> | undefined {
    const stored = new Map<number, SeqAndTime>();
    for (let block = this.#blocks[this.#at]; block !== undefined && block.id <= index; block = this.#blocks[this.#at]) {
      const { entries, positions, seqs, times } = (this.#columns ??= new BlockColumns(block.page));
      for (; this.#slot < entries.length && entries[this.#slot]! <= index; this.#slot++) {
        const [slot, seq] = [this.#slot, seqs[this.#slot]!];
        if (!isLive(block, slot)) continue;
        if (entries[slot] === index) stored.set(positions[slot]!, { seq, timeUs: times[slot]! });
        else this.#missed.addRange(seq, seq);
      }
      if (block.lastEntry >= index) return stored;
      [this.#at, this.#slot, this.#columns] = [this.#at + 1, 0, undefined];
    }
    return undefined;
  }

  /** After `take` has returned undefined: the first sequence of the next block. */
  get nextSeq(): number {
    const block = this.#blocks[this.#at];
    return block === undefined ? Infinity : readBlockHeader(block.page)!.firstSeq;
  }

  /** Ends the reading, and returns the sequences of the messages whose records were missing. */
  finish(): IndexRanges {
    this.take(Infinity as LogIndex);
    return this.#missed;
  }
}

function isLive({ removals }: SurvivingBlock, slot: number): boolean {
  return removals === undefined || slot >= removals.length * 8 || !hasBit(removals, slot);
}
