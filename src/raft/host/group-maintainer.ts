/**
 * Owns an operator's actions on a group of this node: comparing its state with other replicas, verifying its stored
 * records, and continuing without a majority.
 */
import { yieldToEventLoop } from '../../base/runtime.ts';
import type { Group } from '../group/group.ts';
import type { GroupHost } from '../group/group-host.ts';
import { IndexRanges } from '../../storage/index.ts';
import type { GroupCare, LogIndex, RecordCheck, StateDigest } from '../types.ts';

/** Bytes verified between two turns of the event loop: about a millisecond of checksums. */
const SLICE_BYTES = 1024 * 1024;

export class GroupMaintainer implements GroupCare {
  readonly #host: GroupHost<Group>;
  readonly #group: Group;

  constructor(host: GroupHost<Group>, group: Group) {
    this.#host = host;
    this.#group = group;
  }

  get lastEntry(): GroupCare['lastEntry'] {
    return this.#group.core.lastEntry;
  }

  get isWhole(): boolean {
    return !this.#group.core.repairing && !this.#group.isReplacing;
  }

  digests(): readonly StateDigest[] {
    return this.#group
      .comparableDigests()
      .map(([index, state]) => ({ index, state, log: this.#group.core.snapshotPoint(index)?.checksum }));
  }

  async checkRecords(from: LogIndex, maxBytes: number): Promise<RecordCheck> {
    const { storage, core } = this.#group;
    const damaged: LogIndex[] = [];
    let [records, bytes, sinceBreak] = [0, 0, 0];
    // Uncommitted entries may be replaced while they are read.
    for await (const found of storage.cold.scan(IndexRanges.from([[from, core.commitIndex]]))) {
      if (!this.#group.isInUse) break;
      const [index, size] = typeof found === 'number' ? [found, 0] : [found.index, found.record.length];
      if (bytes >= maxBytes) return { next: index, records, bytes, damaged };
      records += 1;
      bytes += size;
      sinceBreak += size;
      if (typeof found === 'number') {
        damaged.push(index);
        if (!this.#group.members.isAlone) this.#group.perform({ kind: 'fetchRecord', index });
      }
      if (sinceBreak < SLICE_BYTES) continue;
      sinceBreak = 0;
      await yieldToEventLoop(this.#host.runtime);
    }
    return { next: undefined, records, bytes, damaged };
  }

  continueAlone(): void {
    this.#host.logger.warn({ group: this.#group.id, ...this.#group.core.lastEntry }, 'group.goesOnAlone');
    this.#group.step({ kind: 'continueAlone' });
  }
}
