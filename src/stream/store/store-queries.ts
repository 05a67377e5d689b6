/**
 * Owns queries about the messages that match a filter. They are answered from subjects and blocks, never from records.
 */
import type { Runtime } from '../../base/runtime.ts';
import type { Sliced } from '../../base/slices.ts';
import { BlockRef } from './block-table.ts';
import type { IdSet } from './id-set.ts';
import type { MessageStore } from './message-store.ts';
import { SeqList } from './seq-list.ts';
import { sortDistinct } from './sorted-distinct.ts';
import { SubjectIdMatcher } from './subject-id-matcher.ts';
import type { SubjectFilter } from '../types.ts';

/** Sequences checked between two pauses: about a millisecond of work. */
const SEQS_PER_TURN = 250_000;

/** Lets other work run. Afterwards the store may have been replaced. */
export type YieldTurn = () => Promise<void>;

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
  const room = new Float64Array(store.subjects.mostMatching(filter));
  let count = 0;
  yield* store.subjects.visit(filter, (id) => (room[count++] = store.positions.last(id)));
  const seqs = count * 2 < room.length ? room.slice(0, count) : room.subarray(0, count);
  yield* sortDistinct(seqs);
  return seqs;
}

/** Lowest live matching sequence at or after `from`; 0 if there is none. */
export async function nextSeqOf(
  current: () => MessageStore,
  filter: SubjectFilter,
  from: number,
  pause: YieldTurn,
): Promise<number> {
  for (let position = from; ;) {
    const store = current();
    if (store.subjects.allMatch(filter)) {
      const next = store.nextLive(position);
      return next > store.lastSeq ? 0 : next;
    }
    const found = scanForNext(store, store.subjects.select(filter), position);
    if (!found.unfinished) return found.seq;
    position = found.seq;
    await pause();
  }
}

/**
 * `unfinished`: no match below `seq`, where the search must continue. Otherwise `seq` is the result, 0 if there is
 * none.
 */
function scanForNext(store: MessageStore, wanted: IdSet, from: number): { seq: number; unfinished: boolean } {
  if (wanted.isFew) {
    let least = Infinity;
    for (const id of wanted.few) {
      const next = store.positions.next(id, from);
      if (next !== 0 && next < least) least = next;
    }
    return { seq: least === Infinity ? 0 : least, unfinished: false };
  }
  const ref = new BlockRef();
  let looked = 0;
  for (let found = store.table.seek(from, ref); found; found = store.table.next(ref)) {
    const { chunk, row } = ref;
    const first = chunk.firstSeq[row]!;
    const end = chunk.endSeq(row);
    if (looked > SEQS_PER_TURN) return { seq: Math.max(first, from), unfinished: true };
    for (let seq = Math.max(first, from); seq < end; seq++) {
      if (wanted.has(chunk.subjectAt(row, seq - first)) && chunk.isLive(row, seq - first)) {
        return { seq, unfinished: false };
      }
    }
    looked += end - first;
  }
  return { seq: 0, unfinished: false };
}

/** Number of matching live messages at or after `from`. */
export function countFrom(store: MessageStore, filter: SubjectFilter | undefined, from: number): number {
  if (store.messages === 0 || from > store.lastSeq) return 0;
  const wide = filter === undefined || store.subjects.allMatch(filter);
  if (from <= store.firstSeq) return wide ? store.messages : store.subjects.countMatching(filter);
  const ref = new BlockRef();
  if (!store.table.seek(from, ref)) return 0;
  if (wide) return countInBlock(ref, from, undefined) + store.table.liveMessagesAfter(ref);
  const { behind, across, acrossMessages } = store.subjects.around(filter, from);
  if (across.size === 0) return behind;
  // Counts the shorter side of `from`. The other side follows from the total.
  let count = countInBlock(ref, from, across);
  if (store.lastSeq - from <= from - store.firstSeq) {
    while (store.table.next(ref)) count += countInBlock(ref, from, across);
    return behind + count;
  }
  let before = countInBlock(ref, 0, across) - count;
  while (store.table.previous(ref)) before += countInBlock(ref, 0, across);
  return behind + acrossMessages - before;
}

/** Matching live sequences in [from, below), ascending; at most `limit` of them. */
export function collectMatching(
  store: MessageStore,
  filter: SubjectFilter | undefined,
  range: { readonly from: number; readonly below: number; readonly limit: number },
): number[] {
  const seqs: number[] = [];
  const wide = filter === undefined || store.subjects.allMatch(filter);
  const matcher = wide ? undefined : new SubjectIdMatcher(store.subjects, filter);
  const ref = new BlockRef();
  for (let found = store.table.seek(range.from, ref); found; found = store.table.next(ref)) {
    const { chunk, row } = ref;
    const first = chunk.firstSeq[row]!;
    if (first >= range.below) break;
    const end = Math.min(chunk.endSeq(row), range.below);
    for (let seq = Math.max(first, range.from); seq < end; seq++) {
      if (!chunk.isLive(row, seq - first)) continue;
      if (matcher !== undefined && !matcher.matches(chunk.subjectAt(row, seq - first))) continue;
      if (seqs.push(seq) === range.limit) return seqs;
    }
  }
  return seqs;
}

function countInBlock({ chunk, row }: BlockRef, from: number, wanted: IdSet | undefined): number {
  const first = chunk.firstSeq[row]!;
  const count = chunk.count[row]!;
  const start = Math.max(0, from - first);
  const side = chunk.side[row];
  const alike = wanted !== undefined && side?.subjects === undefined;
  if (alike && !wanted.has(chunk.subjectBase[row]!)) return 0;
  if (start === 0 && (wanted === undefined || alike)) return chunk.live[row]!;
  if (wanted?.isFew === true && !wanted.few.some((id) => chunk.rowMayHold(row, id))) return 0;
  let matching = 0;
  for (let ordinal = start; ordinal < count; ordinal++) {
    if (!chunk.isLive(row, ordinal)) continue;
    if (wanted === undefined || wanted.has(chunk.subjectAt(row, ordinal))) matching++;
  }
  return matching;
}
