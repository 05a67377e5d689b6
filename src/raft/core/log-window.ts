/**
 * The part of the log that the Raft core keeps in memory: the term and checksum of every entry after the snapshot, and
 * the most recent entries themselves. Older entries are on disk, and are loaded when a follower needs them.
 */
import { invariant, InvariantError } from '../../base/errors.ts';
import { chainChecksum, type RecoveredState, type SnapshotPoint } from '../../storage/format/index.ts';
import type { Entry, LogIndex, Term } from '../types.ts';

const INITIAL_CHECKSUMS = 64;

/**
 * The entries in [firstInMemory, lastIndex] are in memory. `#checkBounds` states how the indexes relate.
 */
export class LogWindow {
  readonly #maxBytes: number;
  #snapshotIndex = 0 as LogIndex;
  #snapshotTerm = 0 as Term;
  #snapshotChecksum = 0;
  #lastIndex = 0 as LogIndex;
  #durableIndex = 0 as LogIndex;
  /** Runs of entries with the same term, oldest first: a term only changes with the leader. */
  readonly #terms: { readonly from: LogIndex; readonly term: Term }[] = [];
  /** Checksum of entry i at position `i - #checksumsFrom`. */
  #checksums = new Uint32Array(INITIAL_CHECKSUMS);
  #checksumsFrom = 1;
  /**
   * Entries in memory start at `#head`. The slots before it belong to evicted entries, and are removed in larger
   * numbers.
   */
  #entries: (Entry | undefined)[] = [];
  #head = 0;
  #bytes = 0;

  constructor(maxBytes: number, recovered?: RecoveredState) {
    this.#maxBytes = maxBytes;
    if (recovered === undefined) return;
    const { snapshot, log } = recovered;
    this.reset(snapshot, snapshot.index);
    for (const entry of log) {
      if (entry.index !== this.#lastIndex + 1)
        throw new InvariantError(`recovered log has a gap before ${entry.index}`);
      invariant(entry.term >= this.lastTerm, 'terms must not fall in a recovered log');
      this.#record(entry.index, entry.term, entry.checksum);
    }
    this.#durableIndex = this.#lastIndex;
  }

  get snapshotIndex(): LogIndex {
    return this.#snapshotIndex;
  }

  get lastIndex(): LogIndex {
    return this.#lastIndex;
  }

  get lastTerm(): Term {
    return this.#terms.length > 0 ? this.#terms[this.#terms.length - 1]!.term : this.#snapshotTerm;
  }

  get durableIndex(): LogIndex {
    return this.#durableIndex;
  }

  get firstInMemory(): LogIndex {
    return (this.#lastIndex + 1 - (this.#entries.length - this.#head)) as LogIndex;
  }

  /** Undefined before the snapshot's index and after the last entry. */
  termAt(index: LogIndex): Term | undefined {
    if (index < this.#snapshotIndex || index > this.#lastIndex) return undefined;
    if (index === this.#snapshotIndex) return this.#snapshotTerm;
    for (let run = this.#terms.length - 1; run >= 0; run--) {
      if (this.#terms[run]!.from <= index) return this.#terms[run]!.term;
    }
    return this.#snapshotTerm;
  }

  /** Chain checksum of the entry at `index`; undefined as for `termAt`. */
  checksumAt(index: LogIndex): number | undefined {
    if (index < this.#snapshotIndex || index > this.#lastIndex) return undefined;
    return index === this.#snapshotIndex ? this.#snapshotChecksum : this.#checksums[index - this.#checksumsFrom]!;
  }

  /** The last index at or before `index` whose term is at most `term`; never before the snapshot. */
  lastIndexOfTermAtMost(index: LogIndex, term: Term): LogIndex {
    let end = Math.min(index, this.#lastIndex);
    for (let run = this.#terms.length - 1; run >= 0; run--) {
      const { from, term: runTerm } = this.#terms[run]!;
      if (from > end) continue;
      if (runTerm <= term) return end as LogIndex;
      end = from - 1;
    }
    return Math.max(end, this.#snapshotIndex) as LogIndex;
  }

  /** True if this log is at least as complete as one that ends with (index, term): the rule for voting (§5.4.1). */
  isUpToDate(index: LogIndex, term: Term): boolean {
    return term > this.lastTerm || (term === this.lastTerm && index >= this.#lastIndex);
  }

  append(entry: Entry): void {
    if (entry.index !== this.#lastIndex + 1 || entry.term < this.lastTerm) {
      throw new InvariantError(
        `entry ${entry.index}@${entry.term} does not follow ${this.#lastIndex}@${this.lastTerm}`,
      );
    }
    this.#record(entry.index, entry.term, chainChecksum(entry.record));
    this.#entries.push(entry);
    this.#bytes += entry.record.length;
  }

  #record(index: LogIndex, term: Term, checksum: number): void {
    if (term !== this.lastTerm || this.#terms.length === 0) this.#terms.push({ from: index, term });
    const at = index - this.#checksumsFrom;
    if (at >= this.#checksums.length) {
      const larger = new Uint32Array(this.#checksums.length * 2);
      larger.set(this.#checksums);
      this.#checksums = larger;
    }
    this.#checksums[at] = checksum;
    this.#lastIndex = index;
  }

  /** Drops the entries at `index` and after. */
  truncateFrom(index: LogIndex): void {
    invariant(index > this.#snapshotIndex, `truncating at ${index} inside the snapshot`);
    while (this.#entries.length > this.#head && this.#entries[this.#entries.length - 1]!.index >= index) {
      this.#bytes -= this.#entries.pop()!.record.length;
    }
    while (this.#terms.length > 0 && this.#terms[this.#terms.length - 1]!.from >= index) this.#terms.pop();
    this.#lastIndex = Math.min(this.#lastIndex, index - 1) as LogIndex;
    this.#durableIndex = Math.min(this.#durableIndex, this.#lastIndex) as LogIndex;
    this.#checkBounds();
  }

  /** The log up to (index, term) is on disk. Ignored if that entry was replaced since: a later report will follow. */
  persisted(index: LogIndex, term: Term): void {
    if (index <= this.#durableIndex || this.termAt(index) !== term) return;
    this.#durableIndex = index;
    this.evict();
  }

  /** Evicts the entries up to `through`, and more if they take too much memory, but never one that is not on disk. */
  evict(through = 0 as LogIndex): void {
    while (this.#head < this.#entries.length) {
      const oldest = this.#entries[this.#head]!;
      if (oldest.index > this.#durableIndex || (oldest.index > through && this.#bytes <= this.#maxBytes)) break;
      this.#dropOldest(oldest);
    }
    this.#cutOffHead();
  }

  #checkBounds(): void {
    const { firstInMemory } = this;
    const storedIndex = Math.max(this.#durableIndex, this.#snapshotIndex);
    invariant(this.#snapshotIndex <= this.#lastIndex, 'the log must reach its snapshot');
    invariant(this.#durableIndex <= this.#lastIndex, 'only entries of the log can be durable');
    invariant(firstInMemory > this.#snapshotIndex, 'entries in the snapshot must have left memory');
    invariant(firstInMemory <= storedIndex + 1, 'an entry must stay in memory until it is on disk');
    invariant(firstInMemory <= this.#lastIndex || this.#bytes === 0, 'an empty window must count no bytes');
  }

  /** Frees the entry's record at once; its slot in the array is removed later, together with others. */
  #dropOldest(oldest: Entry): void {
    this.#bytes -= oldest.record.length;
    this.#entries[this.#head] = undefined;
    this.#head++;
  }

  #cutOffHead(): void {
    if (this.#head * 2 < this.#entries.length) return;
    this.#entries.splice(0, this.#head);
    this.#head = 0;
  }

  /**
   * Returns the entries from `from` through `through`, at most `maxBytes` of records but at least one. Undefined if the
   * first of them is not in memory.
   */
  slice(from: LogIndex, through: LogIndex, maxBytes: number): Entry[] | undefined {
    if (from < this.firstInMemory) return undefined;
    const end = Math.min(through, this.#lastIndex) - from + 1;
    const start = this.#head + from - this.firstInMemory;
    AUDIT: invariant(end <= 0 || this.#entries[start]!.index === from, 'entries in memory must have no gaps');
    let count = 0;
    let bytes = 0;
    while (count < end) {
      bytes += this.#entries[start + count]!.record.length;
      if (bytes > maxBytes && count > 0) break;
      count++;
    }
    return this.#entries.slice(start, start + count) as Entry[];
  }

  entryAt(index: LogIndex): Entry | undefined {
    if (index > this.#lastIndex || index < this.firstInMemory) return undefined;
    return this.#entries[this.#head + index - this.firstInMemory];
  }

  /** A durable checkpoint covers everything up to `index`: drops it from this window. */
  compactTo(index: LogIndex): void {
    const term = this.termAt(index);
    const checksum = this.checksumAt(index);
    if (term === undefined || checksum === undefined || index === this.#snapshotIndex) return;
    while (this.#head < this.#entries.length && this.#entries[this.#head]!.index <= index) {
      this.#dropOldest(this.#entries[this.#head]!);
    }
    this.#cutOffHead();
    while (this.#terms.length > 1 && this.#terms[1]!.from <= index + 1) this.#terms.shift();
    if (index === this.#lastIndex) this.#terms.length = 0;
    const kept = this.#checksums.slice(index + 1 - this.#checksumsFrom, this.#lastIndex + 1 - this.#checksumsFrom);
    this.#checksums = new Uint32Array(Math.max(INITIAL_CHECKSUMS, kept.length * 2));
    this.#checksums.set(kept);
    this.#checksumsFrom = index + 1;
    this.#snapshotIndex = index;
    this.#snapshotTerm = term;
    this.#snapshotChecksum = checksum;
    this.#checkBounds();
  }

  /**
   * Empties the log after a snapshot from another member, which is durable once `persisted` says so. Until then the disk
   * has the former log, which is only known to agree with the snapshot up to `commitIndex`.
   */
  reset({ index, term, checksum }: SnapshotPoint, commitIndex: LogIndex): void {
    this.#entries = [];
    this.#head = 0;
    this.#bytes = 0;
    this.#terms.length = 0;
    this.#checksums = new Uint32Array(INITIAL_CHECKSUMS);
    this.#checksumsFrom = index + 1;
    this.#snapshotIndex = this.#lastIndex = index;
    this.#durableIndex = Math.min(this.#durableIndex, commitIndex) as LogIndex;
    this.#snapshotTerm = term;
    this.#snapshotChecksum = checksum;
  }
}
