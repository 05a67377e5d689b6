/**
 * Queries about the messages that match a subject filter, such as their last sequence. They are answered from subjects
 * and blocks, never from records. counts/ has the number of such messages.
 */
import type { Runtime } from '../../base/runtime.ts';
import { SliceMeter, spend, type Sliced } from '../../base/concurrency/slices.ts';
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
/** Passing over a match costs about as much as checking this many messages. */
const SKIP_EFFORT = 16;

/** Highest sequence with a matching subject that is live in the first slice; 0 if there is none. */
export function* lastSeqOf(store: MessageStore, filter: SubjectFilter | undefined): Sliced<number> {
  if (filter === undefined) return store.lastLive();
  const { subjects, positions } = store;
  const known = subjects.selectIfKnown(filter);
  let highest = (known?.size ?? Infinity) > MANY_SUBJECTS ? recentMatch(store, filter) : 0;
  if (highest !== 0) return highest;
  yield* subjects.visit(filter, (id) => {
    if (subjects.lastBound(id) > highest) highest = Math.max(highest, positions.last(id));
  });
  return highest;
}

/** `lastSeqOf`, if that is among the newest messages; otherwise 0. */
function recentMatch({ table, subjects }: MessageStore, filter: SubjectFilter): number {
  for (let block = table.blocks.at(-1), left = MANY_SUBJECTS; block && left > 0; block = table.before(block)) {
    const ids = block.columns.subjects;
    for (let slot = block.slots - 1; slot >= 0 && left > 0; slot--, left--) {
      if (block.isLive(slot) && subjects.matches(ids[slot]!, filter)) return block.seqAt(slot);
      spend(1);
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

/**
 * The last sequence that each matching subject has now, however many there are. The store must not change until the list
 * is returned, with its first sequence. The others may follow later.
 */
export function allLastSeqs(store: MessageStore, filter: SubjectFilter | undefined, runtime: Runtime): Sliced<SeqList> {
  return SeqList.computed(collectLastSeqs(store, filter), lowestLastSeq(store, filter), runtime);
}

/** The lowest of `allLastSeqs`; 0 if there is none. */
function* lowestLastSeq(store: MessageStore, filter: SubjectFilter | undefined): Sliced<number> {
  const { table, subjects, positions } = store;
  for (let block = table.blocks[0], left = MANY_SUBJECTS; block && left > 0; block = table.after(block)) {
    const ids = block.columns.subjects;
    for (let slot = 0; slot < block.slots && left > 0; slot++, left--) {
      const id = ids[slot]!;
      if (!block.isLive(slot) || (filter !== undefined && !subjects.matches(id, filter))) continue;
      if (positions.last(id) === block.seqAt(slot)) return block.seqAt(slot);
    }
  }
  let lowest = Infinity;
  yield* subjects.visit(filter, (id) => (lowest = Math.min(lowest, positions.last(id))));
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

/** Lowest live matching sequence at or after `from` that `skips` lets through; 0 if there is none. */
export function* nextSeqOf(
  current: () => MessageStore,
  filter: SubjectFilter | undefined,
  from: number,
  skips?: (seq: number) => boolean,
): Sliced<number> {
  let [store, meter] = [current(), new SliceMeter()];
  for (let scan = new MatchScan(store, filter, from); ;) {
    const step = scan.find();
    if (step === 'end') return 0;
    if (step === 'match') {
      if (skips?.(scan.position) !== true) return scan.position;
      scan.position++;
      spend(SKIP_EFFORT);
      if (!meter.isOver) continue;
    }
    yield;
    meter = new SliceMeter();
    if (store !== current()) scan = new MatchScan((store = current()), filter, scan.position);
  }
}

/** Calls `each` with the matching live sequences in [from, below), in order. It may remove the message. */
export function* forEachMatch(
  store: MessageStore,
  {
    filter,
    from,
    below,
  }: { readonly filter: SubjectFilter | undefined; readonly from: number; readonly below: number },
  each: (seq: number) => void,
): Sliced<void> {
  const meter = new SliceMeter();
  const scan = new MatchScan(store, filter, from);
  for (let step = scan.find(below); step !== 'end'; step = scan.find(below)) {
    if (step === 'match') each(scan.position++);
    if (meter.isOver) yield* meter.pause();
  }
}
