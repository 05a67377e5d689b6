/**
 * Repairs single entries that are missing or damaged on this node by fetching them from peers. It remembers them, and
 * asks again until they have arrived or are no longer needed.
 */
import type { NodeId } from '../../base/brand.ts';
import { Cache } from '../../base/cache.ts';
import { UnavailableError } from '../../base/errors.ts';
import type { Group } from '../group/group.ts';
import type { GroupHost } from '../group/group-host.ts';
import { DataCheck } from '../group/upkeep/data-check.ts';
import { isCompacted, openRecord } from '../../storage/format/index.ts';
import { IndexRanges } from '../../storage/index.ts';
import { REPAIR_AGAIN_MS, REPAIR_REVIEW_MS } from '../time-limits.ts';
import type { LogIndex } from '../types.ts';

/** Maximum number of entries requested at the same time. */
const MAX_OPEN = 16_384;

interface Damage {
  readonly entries: IndexRanges;
  /** The next review begins at this entry, so that those which no replica has don't hold up the others. */
  next: number;
  /** The last entry that a review asked for. Its repair shows that a peer answers, so the next review begins at once. */
  awaited?: LogIndex | undefined;
}

export class RecordRepair {
  readonly #host: GroupHost<Group>;
  /** When each entry was last requested, by `group:index`. */
  readonly #open = new Cache<string, number>(MAX_OPEN);
  readonly #damage = new Map<Group, Damage>();
  #reviewedMs = -Infinity;

  constructor(host: GroupHost<Group>) {
    this.#host = host;
  }

  /** Number of entries that wait for their repair. */
  get damagedCount(): number {
    return [...this.#damage.values()].reduce((sum, { entries }) => sum + entries.size, 0);
  }

  /** Requests entries from all other members; those that have them answer. */
  wanted(group: Group, indexes: readonly LogIndex[]): void {
    // A group forgets its packs when it closes, so a read in progress then misses all their records.
    if (!group.isInUse) return;
    const committed = indexes.filter((index) => index <= group.core.commitIndex);
    const known = this.#damage.get(group)?.entries;
    const found = committed.filter((index) => known?.overlaps(index, index) !== true);
    if (found.length > 0) this.#found(group, found);
    for (const index of committed) this.#request(group, index);
  }

  #found(group: Group, indexes: readonly LogIndex[]): void {
    const damage = this.#damage.get(group) ?? { entries: new IndexRanges(), next: 0 };
    this.#damage.set(group, damage);
    for (const index of indexes) damage.entries.addRange(index, index);
    const content = group.machine.records?.contentOf?.(indexes);
    const fields = { group: group.id, name: group.name, index: indexes[0], entries: indexes.length, ...content };
    this.#host.logger.error(fields, 'record.damaged');
    if (content !== undefined && group.members.isAlone)
      this.#host.logger.error({ group: group.id, ...content }, 'messages.lost');
    this.#host.damageFound(indexes.length);
  }

  /** Call it about once a second. */
  review(): void {
    const nowMs = this.#host.runtime.monotonicMs();
    if (nowMs - this.#reviewedMs < REPAIR_REVIEW_MS) return;
    this.#reviewedMs = nowMs;
    for (const [group, damage] of this.#damage) this.#reviewGroup(group, damage);
  }

  #reviewGroup(group: Group, damage: Damage): void {
    if (!group.isInUse || damage.entries.isEmpty) {
      this.#damage.delete(group);
      return;
    }
    this.#askAgain(group, damage).catch((error: unknown) => {
      if (!(error instanceof UnavailableError)) this.#host.readFailed(error);
    });
  }

  async #askAgain(group: Group, damage: Damage): Promise<void> {
    const { entries } = damage;
    // A start would end the log at the damage, and peers may only have a compacted form. After a checkpoint, neither matters.
    if (entries.overlaps(group.core.snapshotIndex + 1, Infinity)) group.upkeep.release('fully');
    if (!entries.overlaps(damage.next, Infinity)) damage.next = 0;
    const asked = entries.and(IndexRanges.from([[damage.next, Infinity]]));
    const { needed, through } = await new DataCheck(group.upkeep).neededOf(asked);
    const stillDamaged = needed.filter((index) => entries.overlaps(index, index));
    for (const [first, last] of asked.ranges()) entries.remove(first, Math.min(last, through));
    for (const index of stillDamaged) entries.addRange(index, index);
    damage.next = through + 1;
    damage.awaited = stillDamaged.at(-1);
    // Their messages were removed meanwhile, so the next checkpoint does without them.
    if (stillDamaged.length > 0 && group.machine.records?.contentOf?.(stillDamaged) === undefined)
      group.upkeep.release('gently');
    this.wanted(group, stillDamaged);
  }

  #request(group: Group, index: LogIndex): void {
    const key = `${group.id}:${index}`;
    const now = this.#host.runtime.monotonicMs();
    if (now - (this.#open.get(key) ?? -Infinity) < REPAIR_AGAIN_MS) return;
    this.#open.set(key, now);
    for (const node of group.members.all) {
      if (node === this.#host.node) continue;
      this.#host.sendFrame(node, { kind: 'recordWanted', group: group.id, index }, 'bulk');
    }
  }

  /** Answers a peer that lacks an entry. Only committed entries are the same on both nodes. */
  async asked(group: Group, from: NodeId, index: LogIndex): Promise<void> {
    if (index > group.core.commitIndex || !group.members.all.includes(from)) return;
    const entry = await group.storage.readEntry(index).catch(() => undefined);
    if (entry === undefined) return;
    this.#host.sendFrame(from, { kind: 'record', group: group.id, index, record: entry.record }, 'bulk');
  }

  async received(group: Group, index: LogIndex, record: Buffer): Promise<void> {
    if (!this.#open.has(`${group.id}:${index}`)) return;
    const entry = openRecord(record, { group: group.id, index });
    // An entry that is still in the log may be applied again, which needs all of it.
    const isTooShort = typeof entry !== 'string' && isCompacted(record) && index > group.core.snapshotIndex;
    if (typeof entry === 'string' || isTooShort || !(await group.storage.fitsBefore(record, index))) {
      this.#host.logger.warn({ group: group.id, index }, 'record.refused');
      return;
    }
    if (!this.#open.delete(`${group.id}:${index}`)) return;
    group.put(
      (batch) => {
        group.storage.putEntry(batch, entry);
      },
      () => {
        const damage = this.#damage.get(group);
        damage?.entries.remove(index, index);
        this.#host.metrics.recordRepaired();
        this.#host.logger.info({ group: group.id, index }, 'record.repaired');
        group.upkeep.recheck(index);
        if (damage?.awaited === index) this.#reviewGroup(group, damage);
      },
    );
  }
}
