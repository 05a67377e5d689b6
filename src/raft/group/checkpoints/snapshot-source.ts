/**
 * Reads the content of one transfer of a checkpoint, a chunk at a time: the entries that the follower lacks, and then
 * the pages. Entries come first, because the follower keeps them if the transfer is interrupted.
 */
import type { Runtime } from '../../../base/runtime.ts';
import { SliceClock } from '../../../base/concurrency/slices.ts';
import type { GroupStorage, IndexRanges, PageVersion, ScanOptions } from '../../../storage/index.ts';
import type { SnapshotItem } from '../../frames.ts';
import type { CopiedRecord } from './copied-records.ts';

const MAX_PAGES_AT_ONCE = 512;
/** Number of pages from which the size of all is estimated. */
const SAMPLED_PAGES = 16;

export interface SnapshotContent {
  readonly storage: GroupStorage;
  readonly pages: readonly PageVersion[];
  /** The entries to send, as far as they are stored. */
  readonly entries: IndexRanges;
  /** Reads those entries, a step at a time. */
  readonly readRecords: (options: ScanOptions) => AsyncIterable<readonly CopiedRecord[]>;
}

export interface ChunkContent {
  readonly items: readonly SnapshotItem[];
  readonly bytes: number;
  readonly last: boolean;
}

export class SnapshotSource {
  readonly #runtime: Runtime;
  readonly #content: SnapshotContent;
  readonly #steps: AsyncIterator<readonly SnapshotItem[]>;
  /** Items that were read, and are in no chunk yet. */
  #read: readonly SnapshotItem[] = [];
  #stepBytes = 0;
  #meanPageBytes = 0;
  #pagesLeft: number;
  #entryBytes = 0;
  /** The first entry that was read, and the last one. */
  #firstIndex: number | undefined;
  #lastIndex = 0;

  constructor(runtime: Runtime, content: SnapshotContent) {
    this.#runtime = runtime;
    this.#content = content;
    this.#pagesLeft = content.pages.length;
    this.#steps = this.#readAll();
  }

  /** An estimate of what is not read yet. It takes the entries that are left to be like those so far. */
  get remainingBytes(): number {
    const { entries } = this.#content;
    const entriesRead = entries.within(this.#firstIndex ?? Infinity, this.#lastIndex).size;
    const entriesLeft = entries.within(this.#lastIndex + 1, Infinity).size;
    const entryBytes = (this.#entryBytes / Math.max(1, entriesRead)) * entriesLeft;
    return Math.round(entryBytes + this.#pagesLeft * this.#meanPageBytes + bytesOfAll(this.#read));
  }

  /** Returns about `maxBytes` at most. Calls must not overlap. */
  async nextChunk(maxBytes: number): Promise<ChunkContent> {
    this.#stepBytes = maxBytes;
    while (this.#read.length === 0) {
      const step = await this.#steps.next();
      if (step.done === true) return { items: [], bytes: 0, last: true };
      this.#read = step.value;
    }
    let [count, bytes] = [0, 0];
    while (count < this.#read.length && bytes < maxBytes) bytes += bytesOf(this.#read[count++]!);
    // A rest that is too small for a chunk of its own goes with this one.
    if (bytesOfAll(this.#read) < 1.5 * maxBytes) [count, bytes] = [this.#read.length, bytesOfAll(this.#read)];
    // The order in which they arrive.
    const items = this.#read.slice(0, count).sort((a, b) => Number(a.kind === 'pack') - Number(b.kind === 'pack'));
    this.#read = this.#read.slice(count);
    return { items, bytes, last: this.#read.length === 0 && this.#isAllRead };
  }

  get #isAllRead(): boolean {
    return this.#pagesLeft === 0 && this.#lastIndex === Infinity;
  }

  async *#readAll(): AsyncGenerator<readonly SnapshotItem[]> {
    const { pages } = this.#content;
    const sample = pages.filter((_, at) => at % Math.ceil(pages.length / SAMPLED_PAGES) === 0);
    this.#meanPageBytes = bytesOfAll(await this.#readPages(sample)) / Math.max(1, sample.length);
    yield* this.#readEntries();
    this.#lastIndex = Infinity;
    while (this.#pagesLeft > 0) {
      const at = pages.length - this.#pagesLeft;
      const count = Math.min(MAX_PAGES_AT_ONCE, Math.ceil(this.#stepBytes / this.#meanPageBytes));
      const items = await this.#readPages(pages.slice(at, at + count));
      this.#pagesLeft -= items.length;
      yield items;
    }
  }

  async #readPages(pages: readonly PageVersion[]): Promise<SnapshotItem[]> {
    const { checkpoints } = this.#content.storage;
    const read = await Promise.all(pages.map((page) => checkpoints.readPage(page)));
    return read.map(([key, value]) => ({ kind: 'page', key, value }));
  }

  async *#readEntries(): AsyncGenerator<readonly SnapshotItem[]> {
    const slice = new SliceClock(this.#runtime);
    const pause = (): Promise<void> | undefined => (slice.isOver() ? slice.next() : undefined);
    for await (const step of this.#content.readRecords({ stepBytes: () => this.#stepBytes, pause })) {
      const items: SnapshotItem[] = [];
      for (const found of step) {
        const isPack = 'pack' in found;
        items.push(
          isPack ? { kind: 'pack', pack: found.pack, value: found.value } : { kind: 'entry', record: found.record },
        );
        this.#firstIndex ??= isPack ? found.pack.first : found.index;
        this.#lastIndex = isPack ? found.pack.last : found.index;
      }
      this.#entryBytes += bytesOfAll(items);
      yield items;
    }
  }
}

function bytesOf(item: SnapshotItem): number {
  if (item.kind === 'entry') return item.record.length;
  return item.value.length + (item.kind === 'page' ? item.key.length : 0);
}

export function bytesOfAll(items: readonly SnapshotItem[]): number {
  return items.reduce((sum, item) => sum + bytesOf(item), 0);
}
