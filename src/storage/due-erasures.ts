/**
 * Erases the old copies of deleted groups from the log's files, in the background. It stores which groups are due,
 * because the progress of a group's own erasures (raft/group/upkeep/eraser.ts) is deleted with the group.
 */
import { reportIfBug } from '../base/caught-bugs.ts';
import type { Runtime } from '../base/runtime.ts';
import type { GroupId } from './format/entry.ts';
import type { KeyValueDisk } from './key-value-disk.ts';
import { DUE_ERASURES_KEY } from './keys.ts';
import { openJson, sealJson } from './sealed-value.ts';
import { STUCK_SEGMENT_RETRY_MS } from './time-limits.ts';
import type { WriteBatch } from './write-batch.ts';

export class DueErasures {
  readonly #disk: KeyValueDisk;
  readonly #runtime: Runtime;
  readonly #due: Set<GroupId>;
  /** The groups that the running round finishes. */
  #round: Set<GroupId> | undefined;
  #retryAtMs = -Infinity;
  #isChanged = false;

  private constructor(disk: KeyValueDisk, runtime: Runtime, due: readonly GroupId[]) {
    this.#disk = disk;
    this.#runtime = runtime;
    this.#due = new Set(due);
  }

  static async read(disk: KeyValueDisk, runtime: Runtime): Promise<DueErasures> {
    const value = await disk.get(DUE_ERASURES_KEY);
    return new DueErasures(disk, runtime, ((value && openJson(DUE_ERASURES_KEY, value)) ?? []) as GroupId[]);
  }

  /** Call it before the deletion begins. */
  add(group: GroupId): void {
    this.#due.add(group);
    this.#round?.delete(group);
    this.#isChanged = true;
  }

  /** Starts a round if one is due. Call it regularly. */
  review(mayBePartlyDeleted: (group: GroupId) => boolean): void {
    if (this.#due.size === 0 || this.#round !== undefined || this.#runtime.monotonicMs() < this.#retryAtMs) return;
    const groups = [...this.#due].filter((group) => !mayBePartlyDeleted(group));
    if (groups.length > 0) void this.#erase(groups);
  }

  async #erase(groups: readonly GroupId[]): Promise<void> {
    const round = (this.#round = new Set(groups));
    try {
      await this.#disk.eraseGroups?.(groups);
      for (const group of round) this.#due.delete(group);
      this.#isChanged = true;
    } catch (error) {
      // A log file has unreadable data, or the storage has closed.
      reportIfBug(error);
      this.#retryAtMs = this.#runtime.monotonicMs() + STUCK_SEGMENT_RETRY_MS;
    }
    this.#round = undefined;
  }

  /** Adds the list to `batch` if it has changed. */
  put(batch: WriteBatch): void {
    if (!this.#isChanged) return;
    this.#isChanged = false;
    batch.put(DUE_ERASURES_KEY, sealJson(DUE_ERASURES_KEY, [...this.#due]));
  }
}
