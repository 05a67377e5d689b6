/**
 * Tells a stream's Raft group which stored records are still needed, and which must be erased. Needs are read from the
 * last durable checkpoint, never from the current state, which a restart could take back.
 */
import { lowerBound } from '../../base/collections/lower-bound.ts';
import { IndexRanges } from '../../storage/index.ts';
import {
  type EntryContent,
  type Erasure,
  type KeptRecords,
  type LogIndex,
  type NeededEntries,
  nothingNeeded,
  type PageReader,
} from '../../raft/index.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import { BLOCK_PAGES, REMOVAL_PAGES } from '../store/page-prefixes.ts';
import { pageKey } from '../store/page-tracker.ts';
import { giveUpCommand } from './give-up-command.ts';
import { NeededRecords } from './needed-records.ts';

export class StreamRecords implements KeptRecords {
  readonly #state: ReplicatedState;
  readonly #readPage: PageReader;
  /** Ids of the blocks in the last durable checkpoint, and in the one being written. */
  #ids: readonly LogIndex[] = [];
  #nextIds: readonly LogIndex[] = [];
  /** Entries released by durable checkpoints, and by those that are not durable yet. */
  #released = new IndexRanges();
  #nextReleased = new IndexRanges();
  #compressed = false;

  constructor(state: ReplicatedState, readPage: PageReader) {
    this.#state = state;
    this.#readPage = readPage;
  }

  get releasedBytes(): number {
    return this.#state.store.table.releasedBytes;
  }

  get indexBytes(): number {
    const { store, dedupe } = this.#state;
    let bytes =
      store.subjects.memoryBytes + store.spans.residentBytes + store.counts.residentBytes + dedupe.memoryBytes;
    for (const block of store.table.blocks) bytes += block.residentBytes;
    return bytes;
  }

  get erasures(): readonly Erasure[] {
    return this.#state.erasures.all;
  }

  needed(from: LogIndex): NeededEntries {
    const ids = this.#ids;
    const next = lowerBound(ids.length, (at) => ids[at]! <= from);
    const through = (ids[next] ?? Infinity) - 1;
    const id = ids[next - 1];
    if (id === undefined) return nothingNeeded(through);
    const block = {
      page: this.#readPage(pageKey(BLOCK_PAGES, id))!,
      removals: this.#readPage(pageKey(REMOVAL_PAGES, id)),
      through,
      countedExtraBytes: this.#state.messageBytes(0, 0, 0),
      compresses: this.#compressed,
    };
    return new NeededRecords(block, from);
  }

  contentOf(entries: readonly LogIndex[]): EntryContent | undefined {
    const { blocks } = this.#state.store.table;
    const seqs = new IndexRanges();
    for (const index of entries) {
      const block = blocks[lowerBound(blocks.length, (at) => blocks[at]!.id <= index) - 1];
      if (block === undefined) continue;
      for (let slot = block.slotAfterEntry(index - 1), end = block.slotAfterEntry(index); slot < end; slot++) {
        if (block.isLive(slot)) seqs.addRange(block.seqAt(slot), block.seqAt(slot));
      }
    }
    if (seqs.isEmpty) return undefined;
    const { config, store } = this.#state;
    const stream = { config, subjectOf: (seq: number) => store.subjects.bytesOf(store.subjectOf(seq)) };
    return { messages: seqs.size, sequences: seqs.toString(), giveUpWith: giveUpCommand(stream, seqs.ranges()) };
  }

  takeReleased(): IndexRanges {
    const released = this.#released;
    this.#released = new IndexRanges();
    return released;
  }

  beginCheckpoint(): void {
    const { table } = this.#state.store;
    this.#nextIds = table.blocks.map(({ id }) => id);
    this.#nextReleased.addAll(table.takeReleased());
  }

  checkpointed(): void {
    this.#ids = this.#nextIds;
    this.#released.addAll(this.#nextReleased);
    this.#nextReleased = new IndexRanges();
    const compresses = this.#state.config.compression === 's2' && this.#state.config.storage === 'file';
    if (compresses && !this.#compressed) this.#released.addRange(1, Infinity);
    this.#compressed = compresses;
  }

  /** The state is that of a checkpoint that was just read. */
  restored(): void {
    this.beginCheckpoint();
    this.checkpointed();
  }
}
