/**
 * Repairs entries that this node can't read, whether their bytes are wrong or its disk doesn't return them. It asks
 * every replica for them, its own too, and asks again until they have arrived or are no longer needed.
 *
 * A replica answers with the record, or says that it has no intact copy. It stays silent if its disk fails. An entry
 * counts as *lost* only when all replicas have given the second answer to the same request.
 */
import type { NodeId } from '../../base/brand.ts';
import { Cache } from '../../base/cache.ts';
import { UnavailableError } from '../../base/errors.ts';
import type { Group } from '../group/group.ts';
import type { GroupHost } from '../group/group-host.ts';
import { DataCheck } from '../group/upkeep/data-check.ts';
import { isCompacted, openRecord } from '../../storage/format/index.ts';
import { IndexRanges } from '../../storage/index.ts';
import {
  FAILING_DISK_MS,
  LASTING_FAILURE_MS,
  LOSS_GATHERING_MS,
  REPAIR_AGAIN_MS,
  REPAIR_REVIEW_MS,
} from '../time-limits.ts';
import type { LogIndex, RecordOutcome } from '../types.ts';

/** Maximum number of entries requested at the same time. */
const MAX_OPEN = 16_384;
/** Maximum number of entries in one log line. */
const MAX_REPORTED = 4096;
/** The answer of a replica that has no intact copy. */
const NO_COPY = Buffer.alloc(0);

interface Request {
  readonly askedMs: number;
  /** The replicas that have no intact copy. */
  readonly lacking: Set<NodeId>;
  /** True if this node's own disk has failed again. */
  hasFailedHere: boolean;
}

class Damage {
  readonly entries = new IndexRanges();
  /** Those of `entries` that no replica has. */
  readonly lost = new IndexRanges();
  /** Lost entries that the log doesn't name yet. */
  unreported: LogIndex[] = [];
  /** Those of `entries` that the log has named as unreadable, and as probably lost. */
  readonly overdue = new IndexRanges();
  readonly doubted = new IndexRanges();
  /** The readers that wait for each entry. */
  readonly readers = new Map<LogIndex, Set<(outcome: RecordOutcome) => void>>();
  /** When the latest entry was added. */
  foundMs = 0;
  /** The next review begins at this entry, so that those which no replica has don't hold up the others. */
  next = 0;
  /** The last entry that a review asked for. Its repair shows that a peer answers, so the next review begins at once. */
  awaited: LogIndex | undefined;

  tell(index: LogIndex, outcome: RecordOutcome): void {
    for (const reader of this.readers.get(index) ?? []) reader(outcome);
  }

  /** The entries were repaired, or are no longer needed. */
  forget(first: number, last: number): void {
    for (const ranges of [this.entries, this.lost, this.overdue, this.doubted]) ranges.remove(first, last);
  }
}

export class RecordRepair {
  readonly #host: GroupHost<Group>;
  /** The latest request for each entry, by `group:index`. */
  readonly #open = new Cache<string, Request>(MAX_OPEN);
  readonly #damage = new Map<Group, Damage>();
  /** Since when each leader has needed records from its followers. */
  readonly #helpedSinceMs = new WeakMap<Group, number>();
  #reviewedMs = -Infinity;

  constructor(host: GroupHost<Group>) {
    this.#host = host;
  }

  /** Number of entries that wait for their repair. */
  get damagedCount(): number {
    return [...this.#damage.values()].reduce((sum, { entries }) => sum + entries.size, 0);
  }

  /** Requests entries from all replicas. */
  wanted(group: Group, indexes: readonly LogIndex[]): void {
    // A group forgets its packs when it closes, so a read in progress then misses all their records.
    if (!group.isInUse) return;
    const committed = indexes.filter((index) => index <= group.core.commitIndex);
    const known = this.#damage.get(group)?.entries;
    const found = committed.filter((index) => !has(known, index));
    if (found.length > 0) this.#found(group, found);
    for (const index of committed) this.#request(group, index);
  }

  /** Waits for the answers to the request for an entry that is `wanted`. */
  outcomeOf(group: Group, index: LogIndex): Promise<RecordOutcome> {
    const damage = this.#damage.get(group);
    if (damage === undefined || !has(damage.entries, index)) return Promise.resolve('unavailable');
    if (has(damage.lost, index)) return Promise.resolve('lost');
    const readers = damage.readers.get(index) ?? new Set();
    damage.readers.set(index, readers);
    return new Promise((resolve) => {
      const end = (outcome: RecordOutcome): void => {
        limit.cancel();
        readers.delete(end);
        if (readers.size === 0) damage.readers.delete(index);
        resolve(outcome);
      };
      const limit = this.#host.runtime.after(REPAIR_AGAIN_MS, () => {
        end('unavailable');
      });
      readers.add(end);
      this.#endWaitIfHopeless(group, index);
    });
  }

  #found(group: Group, indexes: readonly LogIndex[]): void {
    const damage = this.#damage.get(group) ?? new Damage();
    this.#damage.set(group, damage);
    damage.foundMs = this.#host.runtime.monotonicMs();
    for (const index of indexes) damage.entries.addRange(index, index);
    const { messages, sequences } = group.machine.records?.contentOf?.(indexes) ?? {};
    const fields = { group: group.id, name: group.name, index: indexes[0], entries: indexes.length };
    this.#host.logger.error({ ...fields, messages, sequences }, 'record.damaged');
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
    const stillDamaged = needed.filter((index) => has(entries, index));
    for (const [first, last] of asked.without(rangesOf(needed)).ranges()) damage.forget(first, Math.min(last, through));
    damage.next = through + 1;
    damage.awaited = stillDamaged.at(-1);
    // Their messages were removed meanwhile, so the next checkpoint does without them.
    if (stillDamaged.length > 0 && group.machine.records?.contentOf?.(stillDamaged) === undefined)
      group.upkeep.release('gently');
    this.#reportOverdue(group, damage);
    this.wanted(group, stillDamaged);
  }

  #request(group: Group, index: LogIndex): void {
    const key = keyOf(group, index);
    const { node: self, runtime } = this.#host;
    const askedMs = runtime.monotonicMs();
    if (askedMs - (this.#open.get(key)?.askedMs ?? -Infinity) < REPAIR_AGAIN_MS) return;
    const request: Request = { askedMs, lacking: new Set(), hasFailedHere: false };
    this.#open.set(key, request);
    for (const node of group.members.all) {
      if (node !== self) this.#host.sendFrame(node, { kind: 'recordWanted', group: group.id, index }, 'bulk');
    }
    // The error may have passed, or the record is still in memory. It is then written again, to another place.
    void answerOf(group, index).then(async (answer) => {
      request.hasFailedHere = answer === undefined;
      if (answer === undefined) this.#endWaitIfHopeless(group, index);
      else await this.received(group, self, index, answer);
    });
  }

  /** Readers don't wait for an answer if all reachable replicas have given theirs. */
  #endWaitIfHopeless(group: Group, index: LogIndex): void {
    const request = this.#open.get(keyOf(group, index));
    if (request === undefined) return;
    const isOut = (node: NodeId): boolean =>
      request.lacking.has(node) || (node === this.#host.node ? request.hasFailedHere : !this.#host.isAlive(node));
    if (group.members.all.every(isOut)) this.#damage.get(group)?.tell(index, 'unavailable');
  }

  /** Answers a peer that lacks an entry. */
  async asked(group: Group, from: NodeId, index: LogIndex): Promise<void> {
    if (!group.members.all.includes(from) && group.members.all.length > 0) return;
    const record = await answerOf(group, index);
    if (record !== undefined) this.#host.sendFrame(from, { kind: 'record', group: group.id, index, record }, 'bulk');
  }

  /** Takes a replica's answer. An empty `record` says that it has no intact copy. */
  async received(group: Group, from: NodeId, index: LogIndex, record: Buffer): Promise<void> {
    const key = keyOf(group, index);
    const request = this.#open.get(key);
    if (request === undefined || !group.isInUse) return;
    if (record.length === 0) {
      request.lacking.add(from);
      if (group.members.relatives.every((node) => request.lacking.has(node))) this.#lose(group, index);
      else this.#endWaitIfHopeless(group, index);
      return;
    }
    const entry = openRecord(record, { group: group.id, index });
    // An entry that is still in the log may be applied again, which needs all of it.
    const isTooShort = typeof entry !== 'string' && isCompacted(record) && index > group.core.snapshotIndex;
    if (typeof entry === 'string' || isTooShort || !(await group.storage.fitsBefore(record, index))) {
      this.#host.logger.warn({ group: group.id, index }, 'record.refused');
      return;
    }
    if (!this.#open.delete(key)) return;
    // Readers don't wait for a disk that may fail again.
    this.#damage.get(group)?.tell(index, record);
    if (from !== this.#host.node && group.isLeader) this.#helped(group, from);
    group.put(
      (batch) => {
        group.storage.putEntry(batch, entry);
      },
      () => {
        this.#repaired(group, index);
      },
    );
  }

  #repaired(group: Group, index: LogIndex): void {
    const damage = this.#damage.get(group);
    damage?.forget(index, index);
    this.#host.metrics.recordRepaired();
    this.#host.logger.info({ group: group.id, index }, 'record.repaired');
    group.upkeep.repaired(index);
    if (damage?.awaited === index) this.#reviewGroup(group, damage);
  }

  /** A leader that keeps needing records from its followers has a failing disk, and hands over to one that has them. */
  #helped(leader: Group, follower: NodeId): void {
    const nowMs = this.#host.runtime.monotonicMs();
    const forMs = nowMs - (this.#helpedSinceMs.get(leader) ?? -Infinity);
    if (forMs < REPAIR_AGAIN_MS || !leader.status.voters.includes(follower)) return;
    this.#helpedSinceMs.set(leader, nowMs);
    if (forMs > FAILING_DISK_MS) return;
    this.#host.logger.warn({ group: leader.id, name: leader.name, to: follower }, 'group.damagedLeaderHandsOver');
    void leader.handle.transferLeadership(follower);
  }

  #lose(group: Group, index: LogIndex): void {
    const damage = this.#damage.get(group);
    if (damage === undefined || !has(damage.entries, index) || has(damage.lost, index)) return;
    damage.lost.addRange(index, index);
    damage.tell(index, 'lost');
    if (damage.unreported.push(index) > 1) return;
    this.#host.runtime.after(LOSS_GATHERING_MS, () => {
      const indexes = damage.unreported.splice(0);
      const content = group.isInUse ? group.machine.records?.contentOf?.(indexes) : undefined;
      if (content === undefined) return;
      const { messages, sequences } = content;
      this.#host.logger.error({ group: group.id, messages, sequences, isCertain: true }, 'messages.lost');
    });
  }

  /** Names the messages that are neither repaired nor lost, once, with the command that gives them up. */
  #reportOverdue(group: Group, damage: Damage): void {
    const { logger, runtime } = this.#host;
    const waitedMs = runtime.monotonicMs() - damage.foundMs;
    const report = (reported: IndexRanges, fields: object, event: string): void => {
      const news = firstOf(damage.entries.without(damage.lost).without(reported), MAX_REPORTED);
      reported.addAll(rangesOf(news));
      const content = group.machine.records?.contentOf?.(news);
      if (content !== undefined) logger.error({ group: group.id, ...content, ...fields }, event);
    };
    if (waitedMs > REPAIR_AGAIN_MS) report(damage.overdue, {}, 'messages.unreadable');
    // No peer can help, so the operator should look for a backup before that expires. Readers still wait.
    if (group.members.isAlone && waitedMs > LASTING_FAILURE_MS)
      report(damage.doubted, { isCertain: false }, 'messages.lost');
  }
}

/** The answer of this node's replica: the record, `NO_COPY`, or undefined if it can't tell. */
async function answerOf({ handle, storage, core }: Group, index: LogIndex): Promise<Buffer | undefined> {
  try {
    const record = handle.cachedRecord(index) ?? (await storage.readEntry(index))?.record;
    if (record === undefined) return (await storage.cold.isProvenBad(index)) ? NO_COPY : undefined;
    // Only committed entries are the same on all nodes. Those that came with a checkpoint are committed.
    return index <= core.commitIndex || has(storage.staged?.entries, index) ? record : undefined;
  } catch {
    // A failed read proves nothing, and the request is repeated.
    return undefined;
  }
}

function keyOf(group: Group, index: LogIndex): string {
  return `${group.id}:${index}`;
}

function has(ranges: IndexRanges | undefined, index: LogIndex): boolean {
  return ranges?.overlaps(index, index) === true;
}

function firstOf(ranges: IndexRanges, count: number): LogIndex[] {
  const indexes: LogIndex[] = [];
  for (const [first, last] of ranges.ranges()) {
    for (let index = first; index <= last && indexes.length < count; index++) indexes.push(index as LogIndex);
  }
  return indexes;
}

function rangesOf(indexes: readonly LogIndex[]): IndexRanges {
  return IndexRanges.from(indexes.map((index) => [index, index]));
}
