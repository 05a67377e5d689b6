/**
 * Owns the read-ahead of one reader that reads a stream in order: while it processes a record, the next ones that match
 * its filter are loaded from disk. Read-ahead starts when the reader has waited repeatedly, and doubles each time it
 * has to wait again. A reader that jumps or changes its filter needs a new instance.
 */
import type { Runtime } from '../../base/runtime.ts';
import type { LogIndex } from '../../raft/index.ts';
import type { BlockRef } from '../store/block-table.ts';
import type { MessageStore } from '../store/message-store.ts';
import type { SubjectFilter } from '../types.ts';
import { MatchScan, MAX_SCAN } from './match-scan.ts';
import type { AheadReader } from './read-budget.ts';
import type { RecordLoader } from './record-loader.ts';

const FIRST_BYTES = 128 * 1024;
const MAX_BYTES = 2 * 1024 * 1024;
/** Most records loaded ahead. Small records cost more to read than they contain. */
const MAX_RECORDS = 256;
/** Number of records that a reader without filter loads singly before it is expected to continue. */
const WAITS_OF_ALL = 1;
/** The same for a reader with a filter. It is higher, because many of these look for only a few messages. */
const WAITS_OF_SOME = 4;

interface Asked {
  readonly index: LogIndex;
  readonly bytes: number;
}

export class ReadAhead implements AheadReader {
  readonly #loader: RecordLoader;
  readonly #runtime: Runtime;
  readonly #store: MessageStore;
  readonly #filter: SubjectFilter | undefined;
  /** Records loaded ahead that the reader has not reached, in order. */
  #asked: Asked[] = [];
  #askedBytes = 0;
  /** Stands after the last block that was loaded ahead. */
  #scan: MatchScan | undefined;
  /** Bytes to load ahead; 0 while read-ahead is off. */
  #window = 0;
  /** Number of records that the reader waited for. */
  #waits = 0;
  /** End of the block that the reader last waited for. */
  #waitedFor = 0;

  constructor(
    source: { readonly store: MessageStore; readonly loader: RecordLoader; readonly runtime: Runtime },
    filter: SubjectFilter | undefined,
  ) {
    this.#store = source.store;
    this.#loader = source.loader;
    this.#runtime = source.runtime;
    this.#filter = filter;
  }

  /** The reader has the record of the block at `at`. */
  entered({ chunk, row }: BlockRef): void {
    if (this.#window === 0) return;
    const index = chunk.entryIndex[row]!;
    // The reader skips a record if its messages were removed after it was loaded.
    while (this.#asked.length > 0 && this.#asked[0]!.index <= index) this.#drop(this.#asked.shift()!);
    this.#loader.budget.moved(this, this.#runtime.monotonicMs());
    if (this.#askedBytes * 2 <= this.#window && this.#asked.length * 2 <= MAX_RECORDS) this.#ask(chunk.endSeq(row));
  }

  /** The reader has to wait for the record of the block at `at`. */
  waits({ chunk, row }: BlockRef): void {
    const end = chunk.endSeq(row);
    if (end === this.#waitedFor) return;
    this.#waitedFor = end;
    if (++this.#waits <= (this.#filter === undefined ? WAITS_OF_ALL : WAITS_OF_SOME)) return;
    this.#window = this.#window === 0 ? FIRST_BYTES : Math.min(MAX_BYTES, this.#window * 2);
    this.#loader.budget.moved(this, this.#runtime.monotonicMs());
    this.#ask(end);
  }

  /** Stops read-ahead and releases its records. */
  stop(): void {
    this.#waits = 0;
    if (this.#window === 0) return;
    this.#window = 0;
    this.#scan = undefined;
    this.#loader.budget.left(this);
    const asked = this.#asked;
    this.#asked = [];
    for (const each of asked) this.#drop(each);
  }

  /** Loads matching records until the window is full. `from`: the end of the reader's block. */
  #ask(from: number): void {
    const { budget } = this.#loader;
    const nowMs = this.#runtime.monotonicMs();
    const scan = (this.#scan ??= new MatchScan(this.#store, this.#filter, from));
    scan.position = Math.max(scan.position, from);
    while (this.#askedBytes < this.#window && this.#asked.length < MAX_RECORDS) {
      // The scan stays near the reader, so that it takes no more of a turn than the reader's own.
      if (scan.position - from >= MAX_SCAN || scan.find() !== 'match') return;
      const { chunk, row } = scan.ref;
      const index = chunk.entryIndex[row]! as LogIndex;
      const bytes = chunk.bytesOf(row);
      // If this record is still in memory, later ones probably are, too.
      if (this.#loader.isCached(index) || this.#askedBytes + bytes > MAX_BYTES) return;
      if (!budget.takeAhead(bytes, nowMs)) return;
      this.#loader.readAhead(index);
      this.#asked.push({ index, bytes });
      this.#askedBytes += bytes;
      scan.position = chunk.endSeq(row);
    }
  }

  #drop({ index, bytes }: Asked): void {
    this.#askedBytes -= bytes;
    this.#loader.budget.giveBackAhead(bytes);
    // Readers with other filters probably need the record's other messages.
    this.#loader.release(index, this.#filter !== undefined);
  }
}
