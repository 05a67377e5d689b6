/**
 * Restores a message store from its checkpoint pages. Unless the checkpoint has what was derived from them
 * (derived-pages.ts), each block is counted when its page arrives. Its columns are unloaded at once, so a restore needs no
 * more memory than the running stream.
 */
import type { Sliced } from '../../base/concurrency/slices.ts';
import { isLocalPage, type LogIndex } from '../../raft/index.ts';
import { Slot, type Block } from './block.ts';
import { FormerBlocks } from '../former/index-blocks.ts';
import type { MessageStore } from './message-store.ts';
import { BLOCK_PAGES, REMOVAL_PAGES, SUBJECT_PAGES } from './page-prefixes.ts';
import { SubjectTally } from './subject-tally.ts';

/** Messages processed between two pauses: about a millisecond of work. */
const MESSAGES_PER_PAUSE = 20_000;
/** Taking a page of subjects costs as much as counting a message for each of this many bytes. */
const SUBJECT_BYTES_PER_MESSAGE = 4;
/** Taking a block without decoding it is this many times quicker. */
const COVERED_DISCOUNT = 16;

export class StoreRestore {
  readonly #store: MessageStore;
  readonly #pause: () => Promise<void>;
  readonly #removals = new Map<number, Uint8Array>();
  readonly #former = new FormerBlocks();
  /** For the links: the block and the slot of each subject's last message so far. */
  #lasts: { readonly blocks: (Block | undefined)[]; readonly slots: Uint32Array } | undefined;
  #tally: SubjectTally | undefined;
  #sincePause = 0;
  /** True if the checkpoint has the figures of the subjects. Undefined while local pages may follow. */
  #hasFigures: boolean | undefined;

  /** Awaits `pause` regularly, so that a large stream doesn't block the event loop. */
  constructor(store: MessageStore, pause: () => Promise<void>) {
    this.#store = store;
    this.#pause = pause;
  }

  /** Takes the next page, in the order of the keys. Returns false if it is invalid, or not a page of the store. */
  take(prefix: number, page: number, value: Buffer): boolean {
    if (isLocalPage(prefix)) {
      this.#store.derived.restorePage(prefix, page, value);
      return true;
    }
    this.#endLocalPages();
    switch (prefix) {
      case SUBJECT_PAGES:
        this.#sincePause += value.length / SUBJECT_BYTES_PER_MESSAGE;
        return this.#store.subjects.restorePage(page, value);
      case REMOVAL_PAGES:
        this.#removals.set(page, new Uint8Array(value));
        return true;
      case BLOCK_PAGES:
        return this.#takeBlock(page as LogIndex, value);
      default:
        return this.#former.take(prefix, page, value);
    }
  }

  /** A pause, if the pages since the last one were enough work. */
  pauseIfDue(): Promise<void> | undefined {
    if (this.#sincePause < MESSAGES_PER_PAUSE) return undefined;
    this.#sincePause = 0;
    return this.#pause();
  }

  /** Computes the totals after the last page. Returns false if the pages are inconsistent. */
  async finish(): Promise<boolean> {
    const store = this.#store;
    this.#endLocalPages();
    if (!(await this.#convertFormer()) || this.#removals.size > 0) return false;
    await this.#run(store.derived.finishRestore());
    this.#tally?.flush();
    const counted = await this.#run(store.subjects.finishRestore());
    const totals = { messages: 0, bytes: 0, firstSeq: store.nextLive(0) };
    for (const { live, liveBytes } of store.table.blocks) {
      totals.messages += live;
      totals.bytes += liveBytes;
    }
    store.restoreTotals(totals);
    if (this.#hasFigures === true) store.missingLinks = 'unused';
    return counted === totals.messages;
  }

  async #run<T>(work: Sliced<T>): Promise<T> {
    for (let step = work.next(); ; step = work.next()) {
      if (step.done === true) return step.value;
      await this.#pause();
    }
  }

  #endLocalPages(): void {
    this.#hasFigures ??= this.#store.derived.endRestoredPages();
  }

  #takeBlock(id: LogIndex, page: Buffer): boolean {
    const block = this.#store.table.restore(id, page, this.#removals.get(id));
    this.#removals.delete(id);
    if (block === undefined) return false;
    const isCovered = block.lastSeq <= this.#store.spans.through;
    if (!isCovered) block.summarise();
    this.#sincePause += isCovered && !block.hasRemovals ? block.slots / COVERED_DISCOUNT : block.slots;
    const isValid = this.#hasFigures === true || this.#countBlock(block);
    block.unload();
    return isValid;
  }

  #countBlock(block: Block): boolean {
    const { subjects } = block.columns;
    for (let slot = 0; slot < block.slots; slot++) {
      if (block.isLive(slot) && !this.#count(block, slot, subjects[slot]!)) return false;
    }
    return true;
  }

  /** Builds blocks from the pages of earlier versions. They become part of the next checkpoint. */
  async #convertFormer(): Promise<boolean> {
    const values = new Slot();
    for (const row of this.#former.rows()) {
      if (row === undefined) return false;
      let block: Block | undefined;
      for (let ordinal = 0; ordinal < row.count; ordinal++) {
        if (!row.read(ordinal, values)) continue;
        block ??= this.#store.table.open(values.entry as LogIndex, row.count - ordinal);
        block.append(values);
        if (!this.#count(block, block.slots - 1, values.subject)) return false;
      }
      const pause = this.pauseIfDue();
      if (pause !== undefined) await pause;
    }
    return true;
  }

  /** Counts a live message for its subject. Returns false if the subject is unknown. */
  #count(block: Block, slot: number, id: number): boolean {
    const { subjects, hasLinks } = this.#store;
    const tally = (this.#tally ??= new SubjectTally(subjects));
    const seq = block.seqAt(slot);
    this.#sincePause++;
    if (hasLinks && id < subjects.idLimit) {
      this.#lasts ??= { blocks: new Array<undefined>(subjects.idLimit), slots: new Uint32Array(subjects.idLimit) };
      const { blocks, slots } = this.#lasts;
      blocks[id]?.setLink(slots[id]!, seq - tally.lastOf(id));
      blocks[id] = block;
      slots[id] = slot;
    }
    return tally.add(id, seq);
  }
}
