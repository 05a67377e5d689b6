/**
 * Reads what a group has stored, and compares it with what the group needs: the pages of its checkpoint, its log, and
 * the older records that the state machine keeps. So it also finds a record that is gone, and ignores damage to garbage.
 * The scrubber and `server verify --read` both take this walk.
 */
import { UnavailableError } from '../../../base/errors.ts';
import { IndexRanges } from '../../../storage/index.ts';
import type { LogIndex } from '../../types.ts';
import type { KeptGroup } from './kept-group.ts';

/** A step reads about this much: less than a millisecond of checksums. */
const STEP_BYTES = 256 * 1024;
/** A step ends after this many entries, even if they are tiny or missing. */
const STEP_ENTRIES = 4096;

export interface CheckedGroup extends Pick<KeptGroup, 'storage' | 'machine' | 'checkpointer' | 'truncatedThrough'> {
  /** The last entry that is committed, and on this node's disk. Later ones may be replaced while they are read. */
  readonly storedThrough: LogIndex;
  /** Changes when the group's state is replaced. Undefined during that, and after the group was closed. */
  readonly stateNumber: number | undefined;
  fetchRecords(indexes: readonly LogIndex[]): void;
}

export interface CheckStep {
  /** The first entry that is not checked yet. */
  readonly next: LogIndex;
  readonly records: number;
  /** Bytes that were read. */
  readonly bytes: number;
  /** Needed entries that are missing or damaged. Their repair has begun. */
  readonly damaged: readonly LogIndex[];
  /** True in the last step, if a page is damaged. Without it, the state machine can't say what it needs. */
  readonly isCheckpointDamaged?: boolean;
}

/** One walk, which ends with an `UnavailableError` if the group's state is replaced meanwhile. */
export class DataCheck {
  readonly #group: CheckedGroup;
  readonly #stateNumber: number | undefined;

  constructor(group: CheckedGroup) {
    this.#group = group;
    this.#stateNumber = group.stateNumber;
  }

  /** The checkpoint counts as a part of the first entry. */
  async *steps(from: LogIndex): AsyncIterable<CheckStep> {
    if (from === 1 && !(yield* this.#checkPages())) return;
    while (this.#mustWait()) await this.#group.checkpointer.rootIsReadable();
    const { storage, storedThrough } = this.#group;
    let [first, bytes, records, intact] = [from as number, 0, 0, new IndexRanges()];
    for await (const cell of storage.cold.verify(from, storedThrough)) {
      for (const index of cell.intact) intact.addRange(index, index);
      bytes += cell.bytes;
      records += cell.intact.length;
      if (bytes < STEP_BYTES && records < STEP_ENTRIES) continue;
      yield* this.#compare(first, cell.last, { intact, bytes, records });
      [first, bytes, records, intact] = [cell.last + 1, 0, 0, new IndexRanges()];
    }
    yield* this.#compare(first, storedThrough, { intact, bytes, records });
  }

  /** Returns the ones of `entries` that the group still needs, from the first few thousand. */
  async neededOf(entries: IndexRanges): Promise<{ readonly needed: LogIndex[]; readonly through: number }> {
    while (this.#mustWait()) await this.#group.checkpointer.rootIsReadable();
    const { found, through } = this.#needs(entries.first?.[0] ?? 1, entries.ranges().at(-1)?.[1] ?? 0, entries);
    return { needed: found.map(({ index }) => index), through };
  }

  /** Returns true if all pages are whole. */
  async *#checkPages(): AsyncGenerator<CheckStep, boolean> {
    const { checkpoints } = this.#group.storage;
    const step = { next: 1 as LogIndex, records: 0, damaged: [] };
    while (this.#mustWait()) await this.#group.checkpointer.rootIsReadable();
    let bytes = 0;
    for (const page of checkpoints.livePages()) {
      await checkpoints.warm(page.page);
      while (this.#mustWait()) await this.#group.checkpointer.rootIsReadable();
      const size = checkpoints.verifyPage(page);
      if (size === undefined) {
        yield { ...step, bytes, isCheckpointDamaged: true };
        return false;
      }
      if ((bytes += size) < STEP_BYTES) continue;
      yield { ...step, bytes };
      bytes = 0;
    }
    yield { ...step, bytes };
    return true;
  }

  /** The needs are asked for after the reading. They only shrink, so whatever is still needed was stored throughout. */
  async *#compare(
    first: number,
    last: number,
    read: { readonly intact: IndexRanges; readonly bytes: number; readonly records: number },
  ): AsyncIterable<CheckStep> {
    const lacking = IndexRanges.from([[first, last]]).without(read.intact);
    let { bytes, records } = read;
    do {
      while (this.#mustWait()) await this.#group.checkpointer.rootIsReadable();
      const { found, through } = this.#needs(lacking.first?.[0] ?? Infinity, last, lacking);
      lacking.remove(0, through);
      const damaged = found.map(({ index }) => index);
      if (damaged.length > 0) this.#group.fetchRecords(damaged);
      yield { next: (through + 1) as LogIndex, records: records + damaged.length, bytes, damaged };
      [bytes, records] = [0, 0];
    } while (!lacking.isEmpty);
  }

  /** Looks for needed entries among `among`, from `first` on, up to `last` or as far as one step goes. */
  #needs(first: number, last: number, among: IndexRanges): { found: Need[]; through: number } {
    const { machine, truncatedThrough } = this.#group;
    if (first > last) return { found: [], through: last };
    const found: Need[] = [];
    if (first > truncatedThrough) {
      const through = Math.min(last, first + STEP_ENTRIES);
      for (let index = first as LogIndex; index <= through; index++) {
        if (among.overlaps(index, index)) found.push({ index, bytes: 0 });
      }
      return { found, through };
    }
    const answer = machine.records?.needed(first as LogIndex);
    let through = Math.min(last, truncatedThrough, answer?.through ?? Infinity);
    let bytes = 0;
    for (const entry of answer?.entries ?? []) {
      if (entry.index > through) break;
      if (entry.index < first || !among.overlaps(entry.index, entry.index)) continue;
      found.push(entry);
      if ((bytes += entry.bytes) >= STEP_BYTES) through = entry.index;
    }
    return { found, through };
  }

  /**
   * True while the pages of the last checkpoint can't be read. Ask again after each `await`, even after the wait for
   * them: the next checkpoint may have come in between.
   */
  #mustWait(): boolean {
    const group = this.#group;
    if (!group.checkpointer.isRootReadable) return true;
    if (group.stateNumber !== undefined && group.stateNumber === this.#stateNumber) return false;
    throw new UnavailableError('replaced', `group ${group.storage.group}: its state is being replaced`);
  }
}

interface Need {
  readonly index: LogIndex;
  readonly bytes: number;
}
