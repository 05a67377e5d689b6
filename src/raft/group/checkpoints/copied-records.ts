/**
 * Reads the records that go to a follower with a checkpoint. It compares what the disk returns with what the state
 * machine needs, and gets a record that is missing, damaged or unreadable from another replica.
 */
import type { NodeId } from '../../../base/brand.ts';
import { StorageError } from '../../../base/errors.ts';
import { pause, type Runtime } from '../../../base/runtime.ts';
import type { GroupStorage, IndexRanges, ScanOptions, WholePack } from '../../../storage/index.ts';
import { REPAIR_AGAIN_MS } from '../../time-limits.ts';
import type { NeededEntry } from '../../kept-records.ts';
import type { Entry, GroupHandle, LogIndex, StateMachine } from '../../types.ts';
import type { GroupMembers } from '../group-members.ts';
import type { Checkpointer } from './checkpointer.ts';

/** A transfer fails after this many attempts to get one record. The next one continues near it. */
const MAX_ATTEMPTS = 20;
/** Missing records are fetched this many at a time, or this many bytes of them. */
const GAPS_AT_ONCE = { count: 1024, bytes: 1024 * 1024 };
const NO_NEEDS: readonly NeededEntry[] = [];

export interface CopiedGroup {
  readonly runtime: Runtime;
  readonly storage: GroupStorage;
  readonly machine: StateMachine;
  readonly checkpointer: Checkpointer;
  readonly handle: Pick<GroupHandle, 'obtainRecord'>;
  readonly members: Pick<GroupMembers, 'isNeededForMajority'>;
}

type SingleRecord = Pick<Entry, 'index' | 'record'>;
export type CopiedRecord = SingleRecord | WholePack;

/** Reads the records among `entries` for the follower `to`, in steps. @throws {StorageError} if a needed one is unavailable */
export async function* copiedRecords(
  group: CopiedGroup,
  { entries, to }: { readonly entries: IndexRanges; readonly to: NodeId },
  options: ScanOptions,
): AsyncIterable<readonly CopiedRecord[]> {
  const needs = new Needs(group, entries);
  const gaps = new GapFiller(group, to);
  for await (const step of group.storage.cold.scan(entries, options)) {
    let read: CopiedRecord[] = [];
    for (const found of step) {
      if (typeof found === 'number') continue;
      const index = 'pack' in found ? found.pack.first : found.index;
      const missed = needs.skipsNoneBefore(index) ? NO_NEEDS : await needs.takeBefore(index);
      if (missed.length > 0) {
        yield read;
        read = [];
        yield* gaps.fill(missed);
      }
      if ('pack' in found) {
        read.push(...(await completed(found, await needs.takeBefore(found.pack.last + 1), gaps)));
      } else {
        needs.pass(index);
        read.push(found);
      }
    }
    yield read;
  }
  yield* gaps.fill(await needs.takeBefore(entries.highest + 1));
}

/** Returns the pack, or its records with those that it lacks, if it was made while these were missing. */
async function completed(whole: WholePack, needed: readonly NeededEntry[], gaps: GapFiller): Promise<CopiedRecord[]> {
  const { open } = whole;
  const lacking = needed.filter(({ index }) => !open.has(index));
  if (lacking.length === 0) return [whole];
  const records: SingleRecord[] = open.indexes.map((index) => open.entry(index)!);
  for await (const filled of gaps.fill(lacking)) records.push(...filled);
  return records.sort((a, b) => a.index - b.index);
}

/** Walks through the entries that the last durable checkpoint needs. It needs no old entry that an earlier one doesn't. */
class Needs {
  readonly #group: CopiedGroup;
  readonly #wanted: IndexRanges;
  /** The needed entries up to `#through`, of which those before position `#at` were passed. */
  #known = NO_NEEDS;
  #at = 0;
  #through: number;

  constructor(group: CopiedGroup, wanted: IndexRanges) {
    this.#group = group;
    this.#wanted = wanted;
    this.#through = (wanted.first?.[0] ?? Infinity) - 1;
  }

  /** True if it is known without a read that no needed entry is left before `index`. */
  skipsNoneBefore(index: number): boolean {
    return index <= this.#through && (this.#known[this.#at]?.index ?? Infinity) >= index;
  }

  pass(index: LogIndex): void {
    if (this.#known[this.#at]?.index === index) this.#at++;
  }

  /** Passes the needed entries before `index`, and returns them. */
  async takeBefore(index: number): Promise<NeededEntry[]> {
    const taken: NeededEntry[] = [];
    for (;;) {
      while ((this.#known[this.#at]?.index ?? Infinity) < index) taken.push(this.#known[this.#at++]!);
      if (index <= this.#through) return taken;
      await this.#readNext();
    }
  }

  async #readNext(): Promise<void> {
    const { checkpointer, machine } = this.#group;
    while (!checkpointer.isRootReadable) await checkpointer.rootIsReadable();
    const from = (this.#through + 1) as LogIndex;
    const answer = machine.records?.needed(from);
    this.#known = [...(answer?.entries ?? [])].filter(({ index }) => index >= from && this.#wanted.has(index));
    this.#at = 0;
    this.#through = answer?.through ?? Infinity;
  }
}

/** Gets the needed records that the scan of the disk has not returned. */
class GapFiller {
  readonly #group: CopiedGroup;
  readonly #to: NodeId;
  /** True once an unavailable record was left out. Waiting for each further one would keep the group down. */
  #hasLeftOut = false;

  constructor(group: CopiedGroup, to: NodeId) {
    this.#group = group;
    this.#to = to;
  }

  async *fill(gaps: readonly NeededEntry[]): AsyncIterable<readonly SingleRecord[]> {
    for (let at = 0; at < gaps.length;) {
      const indexes: LogIndex[] = [];
      for (let bytes = 0; at < gaps.length && indexes.length < GAPS_AT_ONCE.count && bytes < GAPS_AT_ONCE.bytes; at++) {
        indexes.push(gaps[at]!.index);
        bytes += gaps[at]!.bytes;
      }
      const records = await Promise.all(indexes.map((index) => this.#obtain(index)));
      yield records.flatMap((record, position) =>
        record === undefined ? [] : [{ index: indexes[position]!, record }],
      );
    }
  }

  /**
   * Undefined if the record is lost, or if the group commits nothing until this follower has caught up. The follower
   * then finds that it lacks the record, and treats that as damage of its own: its readers wait, and it keeps asking.
   */
  async #obtain(index: LogIndex): Promise<Buffer | undefined> {
    const { handle, members, storage, runtime } = this.#group;
    if (this.#hasLeftOut && members.isNeededForMajority(this.#to)) return undefined;
    for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      const outcome = await handle.obtainRecord(index);
      if (outcome !== 'unavailable') return outcome === 'lost' ? undefined : outcome;
      this.#hasLeftOut = members.isNeededForMajority(this.#to);
      if (this.#hasLeftOut) return undefined;
      await pause(runtime, REPAIR_AGAIN_MS);
    }
    throw new StorageError('STORAGE_READ', `group ${storage.group}: no replica returns entry ${index}`);
  }
}
