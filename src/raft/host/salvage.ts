/**
 * Makes a sound group of a damaged one that has no other replica. The state machine is built from all that is intact,
 * and saved as a checkpoint after the last stored entry. Only its root takes effect, so a crash before changes nothing.
 */
import { isCorruption, StorageError } from '../../base/errors.ts';
import { runAtOnce } from '../../base/concurrency/slices.ts';
import type { Runtime } from '../../base/runtime.ts';
import { SliceClock } from '../../base/concurrency/slices.ts';
import { chainChecksum, chains, isCompacted, makeMembership } from '../../storage/format/index.ts';
import {
  type CheckpointRoot,
  type GroupStorage,
  IndexRanges,
  readHardState,
  type WriteBatch,
} from '../../storage/index.ts';
import type { Entry, LogIndex, SalvageOptions, SalvagingMachine, Term } from '../types.ts';
import { readingHandle } from './stored-groups.ts';

const PAGE_BYTES_PER_BATCH = 1024 * 1024;
const LAST_INDEX = Number.MAX_SAFE_INTEGER - 1;
const BEFORE_LOG = { index: 0, checksum: 0 };

export interface SalvageParts {
  readonly storage: GroupStorage;
  readonly runtime: Runtime;
  /** Commits a batch with a sync. */
  readonly write: (batch: WriteBatch) => Promise<void>;
}

export class Salvage<R> {
  readonly #parts: SalvageParts;
  readonly #options: SalvageOptions<R>;
  #machine: SalvagingMachine<R>;
  /** The last entry of which anything is stored, and the latest term. */
  #index = 1 as LogIndex;
  #term = 1 as Term;
  readonly #unread = new Set<LogIndex>();

  constructor(parts: SalvageParts, options: SalvageOptions<R>) {
    this.#parts = parts;
    this.#options = options;
    this.#machine = this.#newMachine();
  }

  async run(): Promise<R> {
    const { checkpoints } = this.#parts.storage;
    try {
      const found = await checkpoints.readRoot();
      const root = typeof found === 'object' ? found : undefined;
      if (root !== undefined) [this.#index, this.#term] = [root.index, root.term];
      const applied = found === 'damaged' ? undefined : await this.#applyProven(root);
      await checkpoints.skipLeftovers();
      const report = await this.#machine.salvage({
        checkpoint: applied === undefined ? { index: root?.index, pages: checkpoints.intactPages() } : undefined,
        entries: this.#normalEntries((applied ?? 0) + 1),
      });
      if (this.#unread.size > 0) await this.#options.keepUnread?.([...this.#unread]);
      await this.#save(applied === undefined, root);
      return report;
    } finally {
      this.#machine.close();
    }
  }

  #newMachine(): SalvagingMachine<R> {
    return this.#options.machine(readingHandle(this.#parts.storage));
  }

  /**
   * Restores the checkpoint, and applies the log up to its first defect. Resolves with the last index of these, or with
   * undefined if nothing is proven.
   */
  async #applyProven(root: CheckpointRoot | undefined): Promise<number | undefined> {
    if (root !== undefined && !(await this.#restore(root))) return undefined;
    let { index, checksum } = root ?? BEFORE_LOG;
    for await (const entry of this.#entries(index + 1)) {
      if (entry.index !== index + 1 || !chains(entry.record, checksum) || isCompacted(entry.record)) break;
      const work = entry.kind === 'normal' ? this.#machine.apply([entry]) : undefined;
      if (work !== undefined) runAtOnce(work);
      [index, checksum] = [entry.index, chainChecksum(entry.record)];
    }
    return index === 0 ? undefined : index;
  }

  async #restore({ index: appliedIndex }: CheckpointRoot): Promise<boolean> {
    try {
      const pages = this.#parts.storage.checkpoints.load(this.#machine.retiredPages);
      await this.#machine.restore({ appliedIndex, pages });
      return true;
    } catch (error) {
      if (!isCorruption(error)) throw error;
      this.#machine.close();
      this.#machine = this.#newMachine();
      return false;
    }
  }

  async *#normalEntries(from: number): AsyncIterable<Entry> {
    for await (const entry of this.#entries(from)) if (entry.kind === 'normal') yield entry;
  }

  /** The intact entries. */
  async *#entries(from: number): AsyncIterable<Entry> {
    const { storage, runtime } = this.#parts;
    const slice = new SliceClock(runtime);
    for await (const step of storage.cold.scan(IndexRanges.from([[from, LAST_INDEX]]))) {
      for (const found of step as (Entry | LogIndex)[]) {
        const { index, term } = typeof found === 'number' ? { index: found, term: 0 } : found;
        this.#index = Math.max(this.#index, storage.cold.packs.at(index)?.last ?? index) as LogIndex;
        this.#term = Math.max(this.#term, term) as Term;
        if (typeof found === 'number') await this.#noteMissed(found);
        else yield found;
        if (slice.isOver()) await slice.next();
      }
    }
  }

  /** @throws {StorageError} STORAGE_READ if the entry may be intact, and either may still arrive or can't be kept */
  async #noteMissed(index: LogIndex): Promise<void> {
    const { cold, node, group } = this.#parts.storage;
    const { entries, unreadable } = await cold.readStep(index, index, 0);
    const isPacked = cold.packs.at(index) !== undefined;
    if (unreadable.isEmpty && (entries.length === 0 || isPacked)) return;
    const canBeKept = this.#options.keepUnread !== undefined && !isPacked;
    if (unreadable.isEmpty || node.disk.hasHangingRead === true || !(canBeKept || node.hasCutFiles)) {
      throw new StorageError('STORAGE_READ', `group ${group}: the disk has not returned entry ${index}; try again`);
    }
    this.#unread.add(index);
  }

  async #save(replacesAll: boolean, root: CheckpointRoot | undefined): Promise<void> {
    const { storage, write } = this.#parts;
    const { checkpoints, node } = storage;
    const { name, label } = this.#options;
    const machine = this.#machine;
    const stored = await readHardState(node.disk, storage.group);
    const term = Math.max(this.#term, stored?.hardState.term ?? 0) as Term;
    const membership = makeMembership({ voters: [node.node], generation: root?.membership.generation ?? 0 });
    machine.beginCheckpoint();
    checkpoints.begin(replacesAll);
    let batch = node.begin();
    while (!machine.writePages(checkpoints.writeInto(batch), PAGE_BYTES_PER_BATCH)) {
      await write(batch);
      batch = node.begin();
    }
    checkpoints.complete(batch, { index: this.#index, term, checksum: 0, membership, digest: machine.digest() });
    storage.putInfo(batch, { name, label, storage: 'file', membership });
    storage.putHardState(batch, { term, votedFor: node.node, voteFloor: 0 as Term });
    await write(batch);
  }
}
