/**
 * Queries about the messages that match a subject filter, such as their count or their last sequence. They are answered
 * from subjects and blocks, never from records.
 */
import type { Runtime } from '../../base/runtime.ts';
import type { Sliced } from '../../base/slices.ts';
import { hasWildcards } from '../../base/subjects.ts';
import type { Block } from './block.ts';
import type { IdSet } from './id-set.ts';
import type { MessageStore } from './message-store.ts';
import { SeqList } from './seq-list.ts';
import { sortDistinct } from './sorted-distinct.ts';
import { SubjectIdMatcher } from './subject-id-matcher.ts';
import type { SubjectFilter } from '../types.ts';

/** Sequences checked between two pauses: a few milliseconds of work. */
const SEQS_PER_SLICE = 100_000;
/** If a filter may match more subjects than this, collecting them would take longer than finding a message. */
const MAX_SELECTED = 250_000;
const FEW_SUBJECTS = 4096;

/** Lets other work run. Afterwards the store may have been replaced. */
export type Pause = () => Promise<void>;

/** Highest live sequence with a matching subject; 0 if there is none. */
export function lastSeqOf(store: MessageStore, filter: SubjectFilter | undefined): number {
  if (filter === undefined) return store.lastLive();
  return store.subjects.highestLast(filter, (id) => store.positions.last(id));
}

/** Last sequence of each matching subject, ascending; at most `limit + 1` of them. */
export function lastSeqPerSubject(
  store: MessageStore,
  filter: SubjectFilter | undefined,
  limit: number,
): Float64Array<ArrayBuffer> {
  return Float64Array.from(store.subjects.matching(filter, limit + 1), (id) => store.positions.last(id)).sort();
}

/** The last sequence that each matching subject has now, however many there are. */
export function allLastSeqs(store: MessageStore, filter: SubjectFilter | undefined, runtime: Runtime): SeqList {
  const lowest = (): number => store.subjects.lowestLast(filter, (id) => store.positions.last(id));
  return SeqList.computed(collectLastSeqs(store, filter), lowest, runtime);
}

function* collectLastSeqs(store: MessageStore, filter: SubjectFilter | undefined): Sliced<Float64Array> {
  const scratch = new Float64Array(store.subjects.maxMatching(filter));
  let count = 0;
  yield* store.subjects.visit(filter, (id) => (scratch[count++] = store.positions.last(id)));
  const seqs = count * 2 < scratch.length ? scratch.slice(0, count) : scratch.subarray(0, count);
  yield* sortDistinct(seqs);
  return seqs;
}

/** Lowest live matching sequence at or after `from`; 0 if there is none. */
export async function nextSeqOf(
  current: () => MessageStore,
  filter: SubjectFilter,
  from: number,
  pause: Pause,
): Promise<number> {
  for (let position = from; ;) {
    const store = current();
    if (store.subjects.allMatch(filter)) {
      const next = store.nextLive(position);
      return next > store.lastSeq ? 0 : next;
    }
    const found = findNext(store, filter, position);
    if (!found.unfinished) return found.seq;
    position = found.seq;
    await pause();
  }
}

/**
 * `unfinished`: no match below `seq`, where the search must continue. Otherwise `seq` is the result, 0 if there is
 * none.
 */
function findNext(store: MessageStore, filter: SubjectFilter, from: number): { seq: number; unfinished: boolean } {
  if (store.subjects.maxMatching(filter) > MAX_SELECTED) return scanForNext(store, wantedIds(store, filter), from);
  const wanted = store.subjects.select(filter);
  if (wanted.isFew) {
    let least = Infinity;
    for (const id of wanted.few) {
      const next = store.positions.next(id, from);
      if (next !== 0 && next < least) least = next;
    }
    return { seq: least === Infinity ? 0 : least, unfinished: false };
  }
  return scanForNext(store, wanted, from);
}

function scanForNext(store: MessageStore, wanted: Pick<IdSet, 'has'>, from: number): ReturnType<typeof findNext> {
  let looked = 0;
  for (let block = store.table.from(from); block !== undefined; block = store.table.after(block)) {
    if (looked > SEQS_PER_SLICE) return { seq: block.firstSeq, unfinished: true };
    const { subjects } = block.columns;
    for (let slot = block.slotFrom(from); slot < block.slots; slot++) {
      if (block.isLive(slot) && wanted.has(subjects[slot]!)) return { seq: block.seqAt(slot), unfinished: false };
    }
    looked += block.slots;
  }
  return { seq: 0, unfinished: false };
}

/** Number of matching live messages at or after `from`. */
export function countFrom(store: MessageStore, filter: SubjectFilter | undefined, from: number): number {
  if (store.messages === 0 || from > store.lastSeq) return 0;
  const wide = filter === undefined || store.subjects.allMatch(filter);
  if (from <= store.firstSeq) return wide ? store.messages : store.subjects.countMatching(filter);
  const { table } = store;
  const first = table.from(from);
  if (first === undefined) return 0;
  if (wide) return liveFrom(table, first, from);
  const { behind, across, acrossMessages } = store.subjects.around(filter, from);
  if (across.size === 0) return behind;
  // The filter matches every message after all, as one that names a stream's only subject does.
  if (behind + acrossMessages === store.messages) return liveFrom(table, first, from);
  // Counts the shorter side of `from`. The other side follows from the total.
  let count = countInBlock(first, from, across);
  if (store.lastSeq - from <= from - store.firstSeq) {
    for (let block = table.after(first); block; block = table.after(block)) count += countInBlock(block, 0, across);
    return behind + count;
  }
  for (let block: Block | undefined = first; block; block = table.before(block))
    count -= countInBlock(block, 0, across);
  return behind + acrossMessages + count;
}

/** For a filter of one subject without wildcards: its id, or -1 if it has no messages. Otherwise undefined. */
export function literalId({ subjects }: MessageStore, filter: SubjectFilter): number | undefined {
  const [only] = filter.subjects;
  if (only === undefined || filter.subjects.length > 1 || hasWildcards(only)) return undefined;
  const bytes = Buffer.from(only);
  return subjects.find(bytes, 0, bytes.length);
}

interface CollectedRange {
  readonly from: number;
  readonly below: number;
  readonly limit: number;
}

/** Matching live sequences in [from, below), ascending; at most `limit` of them. */
export function collectMatching(
  store: MessageStore,
  filter: SubjectFilter | undefined,
  range: CollectedRange,
): number[] {
  const literal = filter && literalId(store, filter);
  if (literal !== undefined) return literal < 0 ? [] : collectOfSubject(store, literal, range);
  const seqs: number[] = [];
  const wide = filter === undefined || store.subjects.allMatch(filter);
  const wanted = wide ? undefined : wantedIds(store, filter);
  let block = store.table.from(range.from);
  for (; block !== undefined && block.firstSeq < range.below; block = store.table.after(block)) {
    const { subjects } = block.columns;
    for (let slot = block.slotFrom(range.from), end = block.slotFrom(range.below); slot < end; slot++) {
      if (!block.isLive(slot) || wanted?.has(subjects[slot]!) === false) continue;
      if (seqs.push(block.seqAt(slot)) === range.limit) return seqs;
    }
  }
  return seqs;
}

/** In a stream with few subjects, comparing each once is faster than comparing those of the messages. */
function wantedIds({ subjects }: MessageStore, filter: SubjectFilter): Pick<IdSet, 'has'> {
  if (subjects.idLimit <= FEW_SUBJECTS) return subjects.select(filter);
  const matcher = new SubjectIdMatcher(subjects, filter);
  return { has: (id) => matcher.matches(id) };
}

function collectOfSubject({ table, subjects }: MessageStore, id: number, range: CollectedRange): number[] {
  const seqs: number[] = [];
  const from = Math.max(range.from, subjects.firstBound(id));
  const below = Math.min(range.below, subjects.lastBound(id) + 1);
  for (let block = table.from(from); block !== undefined && block.firstSeq < below; block = table.after(block)) {
    if (!block.mayHold(id)) continue;
    const ids = block.columns.subjects;
    const end = block.slotFrom(below);
    for (let slot = ids.indexOf(id, block.slotFrom(from)); slot >= 0 && slot < end; slot = ids.indexOf(id, slot + 1)) {
      if (block.isLive(slot) && seqs.push(block.seqAt(slot)) === range.limit) return seqs;
    }
  }
  return seqs;
}

function liveFrom(table: MessageStore['table'], first: Block, from: number): number {
  return countInBlock(first, from, undefined) + table.liveAfter(first);
}

function countInBlock(block: Block, from: number, wanted: IdSet | undefined): number {
  const start = block.slotFrom(from);
  if (wanted === undefined && !block.hasRemovals) return block.slots - start;
  if (wanted?.isFew === true && !wanted.few.some((id) => block.mayHold(id))) return 0;
  const subjects = wanted && block.columns.subjects;
  let matching = 0;
  for (let slot = start; slot < block.slots; slot++) {
    if (block.isLive(slot) && (wanted === undefined || wanted.has(subjects![slot]!))) matching++;
  }
  return matching;
}
