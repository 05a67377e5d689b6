/**
 * Loads records from disk ahead of a reader that reads a stream in order: while it processes one record, the next ones
 * that match its filter are loaded. Read-ahead starts when the reader has waited repeatedly, and doubles each time it
 * has to wait again. A reader that jumps or changes its filter needs a new instance.
 */
import type { Runtime } from '../../base/runtime.ts';
import type { LogIndex } from '../../raft/index.ts';
import { asInteger } from '../store/block-columns.ts';
import type { Block } from '../store/block.ts';
import type { MessageStore } from '../store/message-store.ts';
import type { SubjectFilter } from '../types.ts';
import { MatchScan, type PatientReader } from '../store/match-scan.ts';
import type { AheadReader } from './read-budget.ts';
import type { RecordLoader } from './record-loader.ts';

const MAX_SEQS_AHEAD = 50_000;
const FIRST_BYTES = 128 * 1024;
const MAX_BYTES = 2 * 1024 * 1024;
/** Maximum number of records loaded ahead. Small records cost more to read than they contain. */
const MAX_RECORDS = 256;
/** Number of records that a reader without filter loads singly before it is expected to continue. */
const WAITS_OF_ALL = 1;
/** `WAITS_OF_ALL` for a reader with a filter. It is higher, because many such readers look for only a few messages. */
const WAITS_OF_SOME = 4;
const IGNORE = (): void => undefined;

interface Asked {
  readonly index: LogIndex;
  readonly bytes: number;
}

export class ReadAhead implements AheadReader, PatientReader {
  readonly #loader: RecordLoader;
  readonly #runtime: Runtime;
  readonly #store: MessageStore;
  readonly #filter: SubjectFilter | undefined;
  /** Records loaded ahead that the reader has not reached, in order. */
  #asked: Asked[] = [];
  #askedBytes = 0;
  /** Stands after the last record that was loaded ahead. */
  #scan: MatchScan | undefined;
  /** The last entry that was loaded ahead, or came with one that was. */
  #loadedThrough = 0;
  /** Bytes to load ahead; 0 while read-ahead is off. */
  #window = 0;
  /** Number of records that the reader waited for. */
  #waits = 0;
  /** The entry that the reader last waited for. */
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

  /** The reader has the record of entry `index`, for the message `seq`. */
  entered(index: LogIndex, seq: number): void {
    if (this.#window === 0) return;
    // The other records of a pack came with its first one.
    if ((this.#asked[0]?.index ?? 0) > index && this.#askedBytes * 2 > this.#window) return;
    // The reader skips a record if its messages were removed after it was loaded.
    while (this.#asked.length > 0 && this.#asked[0]!.index <= index) this.#drop(this.#asked.shift()!);
    this.#loader.budget.moved(this, this.#runtime.monotonicMs());
    if (this.#askedBytes * 2 <= this.#window && this.#asked.length * 2 <= MAX_RECORDS) this.#ask(index, seq);
  }

  /** The reader has to wait for the record of entry `index`, for the message `seq`. */
  waits(index: LogIndex, seq: number): void {
    if (index === this.#waitedFor) return;
    this.#waitedFor = index;
    if (++this.#waits <= (this.#filter === undefined ? WAITS_OF_ALL : WAITS_OF_SOME)) return;
    this.#window = this.#window === 0 ? FIRST_BYTES : Math.min(MAX_BYTES, this.#window * 2);
    this.#loader.budget.moved(this, this.#runtime.monotonicMs());
    this.#ask(index, seq);
  }

  /** The reader's next record continues the read-ahead. */
  awaitsBlock(block: Block): boolean {
    return this.#loader.awaitsBlock(block, IGNORE);
  }

  /** Stops read-ahead and releases its records. */
  stop(): void {
    this.#waits = 0;
    if (this.#window === 0) return;
    this.#window = 0;
    this.#scan = undefined;
    this.#loadedThrough = 0;
    this.#loader.budget.left(this);
    const asked = this.#asked;
    this.#asked = [];
    for (const each of asked) this.#drop(each);
  }

  /** Loads matching records until the window is full. The reader is at the message `from` of entry `current`. */
  #ask(current: LogIndex, from: number): void {
    const loader = this.#loader;
    const nowMs = this.#runtime.monotonicMs();
    const scan = (this.#scan ??= new MatchScan(this.#store, this.#filter, from));
    scan.position = Math.max(scan.position, from);
    this.#loadedThrough = Math.max(this.#loadedThrough, loader.packOf(current)?.last ?? current);
    while (this.#askedBytes < this.#window && this.#asked.length < MAX_RECORDS) {
      // The scan stays near the reader, so that it takes no more of a turn than the reader's own.
      if (scan.position - from >= MAX_SEQS_AHEAD || scan.find(Infinity, this) !== 'match') return;
      const block = scan.block!;
      const index = asInteger(block.columns.entries[scan.slot]!) as LogIndex;
      if (index > this.#loadedThrough) {
        const pack = loader.packOf(index);
        const bytes = pack?.bytes ?? block.entryBytes(index);
        // If this record is still in memory, later ones probably are, too.
        if (pack === undefined && loader.isCached(index)) return;
        if (this.#askedBytes + bytes > MAX_BYTES || !loader.budget.takeAhead(bytes, nowMs)) return;
        loader.readAhead(index);
        this.#asked.push({ index, bytes });
        this.#askedBytes += bytes;
        this.#loadedThrough = pack?.last ?? index;
      }
      scan.skipEntries(this.#loadedThrough);
    }
  }

  #drop({ index, bytes }: Asked): void {
    this.#askedBytes -= bytes;
    this.#loader.budget.giveBackAhead(bytes);
    // Readers with other filters probably need the record's other messages.
    this.#loader.release(index, this.#filter !== undefined);
  }
}
