/**
 * Queries about the messages that match a subject filter, such as their count or their last sequence. They are answered
 * from subjects and blocks, never from records.
 */
import type { Runtime } from '../../base/runtime.ts';
import type { Sliced } from '../../base/slices.ts';
import { hasWildcards } from '../../base/subjects.ts';
import type { Block } from './block.ts';
import { mayHoldAny } from './few-subjects.ts';
import { IdSet, type Ids } from './id-set.ts';
import { MatchScan } from './match-scan.ts';
import type { MessageStore } from './message-store.ts';
import { SeqList } from './seq-list.ts';
import { sortDistinct } from './sorted-distinct.ts';
import type { SubjectFilter } from '../types.ts';

/**
 * If a filter may match more subjects than this, a query first tries as many messages at the stream's end or start,
 * where it probably finds the answer sooner.
 */
const MANY_SUBJECTS = 4096;
/** For up to this many subjects, asking a block's summary about each is cheaper than reading its messages. */
const SUMMARY_QUESTIONS = 64;

/** Lets other work run. Afterwards the store may have been replaced. */
export type Pause = () => Promise<void>;

/** Highest live sequence with a matching subject; 0 if there is none. */
export function lastSeqOf(store: MessageStore, filter: SubjectFilter | undefined): number {
  if (filter === undefined) return store.lastLive();
  const { subjects, positions } = store;
  const cheap = subjects.selectIfCheap(filter);
  const recent = (cheap?.size ?? Infinity) > MANY_SUBJECTS ? recentMatch(store, filter) : 0;
  if (recent !== 0) return recent;
  const ids = cheap ?? subjects.select(filter);
  let highest = 0;
  for (let id = ids.next(0); id >= 0; id = ids.next(id + 1)) {
    if (subjects.isLive(id) && subjects.lastBound(id) > highest) highest = Math.max(highest, positions.last(id));
  }
  return highest;
}

/** `lastSeqOf`, if that is among the newest messages; otherwise 0. */
function recentMatch({ table, subjects }: MessageStore, filter: SubjectFilter): number {
  for (let block = table.blocks.at(-1), left = MANY_SUBJECTS; block && left > 0; block = table.before(block)) {
    const ids = block.columns.subjects;
    for (let slot = block.slots - 1; slot >= 0 && left > 0; slot--, left--) {
      if (block.isLive(slot) && subjects.matches(ids[slot]!, filter)) return block.seqAt(slot);
    }
  }
  return 0;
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
  return SeqList.computed(collectLastSeqs(store, filter), () => lowestLastSeq(store, filter), runtime);
}

/** The lowest of `allLastSeqs`; 0 if there is none. */
function lowestLastSeq(store: MessageStore, filter: SubjectFilter | undefined): number {
  const { table, subjects, positions } = store;
  for (let block = table.blocks[0], left = MANY_SUBJECTS; block && left > 0; block = table.after(block)) {
    const ids = block.columns.subjects;
    for (let slot = 0; slot < block.slots && left > 0; slot++, left--) {
      const id = ids[slot]!;
      if (!block.isLive(slot) || (filter !== undefined && !subjects.matches(id, filter))) continue;
      if (positions.last(id) === block.seqAt(slot)) return block.seqAt(slot);
    }
  }
  const ids = subjects.select(filter);
  let lowest = Infinity;
  for (let id = ids.next(0); id >= 0; id = ids.next(id + 1)) {
    if (subjects.isLive(id)) lowest = Math.min(lowest, positions.last(id));
  }
  return lowest === Infinity ? 0 : lowest;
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
    const scan = new MatchScan(current(), filter, position);
    const step = scan.find();
    if (step !== 'paused') return step === 'match' ? scan.position : 0;
    position = scan.position;
    await pause();
  }
}

/** Number of matching live messages at or after `from`. */
export function countFrom(store: MessageStore, filter: SubjectFilter | undefined, from: number): number {
  if (store.messages === 0 || from > store.lastSeq) return 0;
  const { table, subjects } = store;
  const ids = subjects.select(filter);
  if (from <= store.firstSeq) return subjects.isAll(ids) ? store.messages : subjects.messagesOf(ids);
  const first = table.from(from);
  if (first === undefined) return 0;
  if (subjects.isAll(ids)) return liveFrom(table, first, from);
  const { behind, across, acrossMessages } = divideAt(store, ids, from);
  if (across.size === 0) return behind;
  // The filter matches every message after all, although there are dormant subjects that it doesn't.
  if (behind + acrossMessages === store.messages) return liveFrom(table, first, from);
  const few: number[] = [];
  for (let id = across.next(0); id >= 0 && across.size <= SUMMARY_QUESTIONS; id = across.next(id + 1)) few.push(id);
  const countIn = (block: Block, start: number): number =>
    few.length > 0 && !mayHoldAny(block, few) ? 0 : countInBlock(block, start, across);
  // Counts the shorter side of `from`. The other side follows from the total.
  let count = countIn(first, from);
  if (store.lastSeq - from <= from - store.firstSeq) {
    for (let block = table.after(first); block; block = table.after(block)) count += countIn(block, 0);
    return behind + count;
  }
  for (let block: Block | undefined = first; block; block = table.before(block)) count -= countIn(block, 0);
  return behind + acrossMessages + count;
}

/**
 * Divides subjects by the position of their messages. `behind`: number of messages of subjects that only have messages
 * at or after `from`. `across`: subjects that may have messages on both sides, with a total of `acrossMessages`.
 */
function divideAt(
  { subjects }: MessageStore,
  ids: Ids,
  from: number,
): { readonly behind: number; readonly across: Ids; readonly acrossMessages: number } {
  const division = { behind: 0, across: new IdSet(), acrossMessages: 0 };
  for (let id = ids.next(0); id >= 0; id = ids.next(id + 1)) {
    const count = subjects.countOf(id);
    if (count === 0 || subjects.lastBound(id) < from) continue;
    if (subjects.lowestSeq(id) >= from) {
      division.behind += count;
    } else {
      division.across.add(id);
      division.acrossMessages += count;
    }
  }
  return division;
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
  const scan = new MatchScan(store, filter, range.from);
  while (seqs.length < range.limit) {
    const step = scan.find(range.below);
    if (step === 'end') break;
    if (step === 'match') seqs.push(scan.position++);
  }
  return seqs;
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

function countInBlock(block: Block, from: number, wanted: Ids | undefined): number {
  const start = block.slotFrom(from);
  if (wanted === undefined && !block.hasRemovals) return block.slots - start;
  const subjects = wanted && block.columns.subjects;
  let matching = 0;
  for (let slot = start; slot < block.slots; slot++) {
    if (block.isLive(slot) && (wanted === undefined || wanted.has(subjects![slot]!))) matching++;
  }
  return matching;
}
