/**
 * Finds the entries that a group needs from files which were missing or too short at the start, and has them repaired.
 * The scrubber would find them too, but only at its pace. This damage is known, so nothing here waits.
 */
import { UnavailableError } from '../../base/errors.ts';
import { SliceClock } from '../../base/concurrency/slices.ts';
import { IndexRanges, type NodeStorage } from '../../storage/index.ts';
import type { Group } from '../group/group.ts';
import type { GroupHost } from '../group/group-host.ts';
import { DataCheck } from '../group/upkeep/data-check.ts';
import type { GroupId } from '../types.ts';

const ENTRIES_AT_ONCE = 1024;

export class CutFileCheck {
  readonly #host: GroupHost<Group>;
  readonly #storage: NodeStorage;
  readonly #group: (id: GroupId) => Group | undefined;
  /** The entries of each group that were in the missing parts, and are not checked yet. */
  readonly #suspects = new Map<GroupId, IndexRanges>();
  #isListed: boolean;
  #working: Promise<void> | undefined;
  #isStopped = false;

  constructor(host: GroupHost<Group>, storage: NodeStorage, group: (id: GroupId) => Group | undefined) {
    this.#host = host;
    this.#storage = storage;
    this.#group = group;
    this.#isListed = (storage.disk.cutFiles ?? []).length === 0;
    this.review();
  }

  /** True if the group may have damage that this check has not handed to the repair yet. */
  suspects({ id, storage }: Group): boolean {
    return storage.storage === 'file' && (!this.#isListed || this.#suspects.has(id));
  }

  /** Call it about once a second. */
  review(): void {
    if (this.#working !== undefined || this.#isStopped || (this.#isListed && this.#suspects.size === 0)) return;
    this.#working = this.#work()
      .catch((error: unknown) => {
        // The scrubber's pass follows anyway, and the node must not stay unready for ever.
        this.#isListed = true;
        this.#suspects.clear();
        this.#host.readFailed(error);
      })
      .finally(() => (this.#working = undefined));
  }

  /** Resolves when the check no longer uses the storage. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#working;
  }

  async #work(): Promise<void> {
    if (!this.#isListed) await this.#list();
    for (const [id, entries] of this.#suspects) {
      const group = this.#group(id);
      if (!this.#storage.hasGroup(id)) this.#suspects.delete(id);
      // Until a replica has caught up, it doesn't know what it needs.
      else if (group?.status.caughtUp === true && (await this.#check(group, entries))) this.#suspects.delete(id);
    }
  }

  async #list(): Promise<void> {
    const { disk } = this.#storage;
    for await (const spans of disk.cutOffEntries?.() ?? []) {
      for (const { group, first, last } of spans) {
        if (!this.#suspects.has(group)) this.#suspects.set(group, new IndexRanges());
        this.#suspects.get(group)!.addRange(first, last);
      }
      if (this.#isStopped) return;
    }
    this.#isListed = true;
    if (this.#suspects.size > 0)
      for (const file of disk.cutFiles ?? []) this.#host.logger.error({ ...file }, 'storage.fileCut');
  }

  /** Hands the needed ones of `entries` to the repair, and empties that set. Resolves with false if it was interrupted. */
  async #check(group: Group, entries: IndexRanges): Promise<boolean> {
    try {
      const [check, slice] = [new DataCheck(group.upkeep), new SliceClock(this.#host.runtime)];
      while (!entries.isEmpty) {
        const { needed, through } = await check.neededOf(IndexRanges.of(entries.lowest(ENTRIES_AT_ONCE)));
        this.#host.repairRecords(group, needed);
        entries.remove(0, through);
        if (slice.isOver()) await slice.next();
        if (this.#isStopped) return false;
      }
      return true;
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      return false;
    }
  }
}
