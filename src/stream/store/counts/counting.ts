/**
 * Counts the live messages that match a filter, from a sequence to the end of the stream: at once where that is quick, and
 * otherwise by moving a mark (marked-count.ts) there in slices.
 */
import { SliceMeter, spend, type Sliced } from '../../../base/concurrency/slices.ts';
import type { SubjectFilter } from '../../types.ts';
import type { Block } from '../block.ts';
import type { BlockSieve } from '../block-sieve.ts';
import { FewSubjects } from '../few-subjects.ts';
import type { Ids } from '../id-set.ts';
import type { StoreView } from '../store-view.ts';
import { SubjectIdMatcher } from '../subject-id-matcher.ts';
import type { Anchor, MarkedCount } from './marked-count.ts';

/** A quick count looks at the figures of at most this many subjects. */
const QUICK_SUBJECTS = 16_384;
/** It scans at most this share of the blocks of a span. */
const QUICK_SHARE = 1 / 16;
/** Testing this many ids against a set, or adding the totals of as many blocks, is one unit of effort. */
const TESTS_PER_EFFORT = 4;

/** Decides about the messages that the stream has now. */
interface Matcher {
  readonly has: (id: number) => boolean;
  readonly effortPerMessage: number;
  readonly sieve?: BlockSieve | undefined;
}

/** A stream with no more blocks than this needs no marks. */
export function quickBlocks({ spanBlocks }: StoreView): number {
  return Math.ceil(spanBlocks * QUICK_SHARE);
}

/** Undefined if the count is not quick. `marked`: the marks of the filter, if it has any. */
export function countQuickly(
  store: StoreView,
  filter: SubjectFilter | undefined,
  { from, marked }: { readonly from: number; readonly marked: MarkedCount | undefined },
): number | undefined {
  if (store.messages === 0 || from > (marked?.lastMatchBound ?? store.lastSeq) || from > store.lastSeq) return 0;
  if (filter === undefined) return countAll(store, from);
  const target = clamped(store, from);
  const anchor = nearestAnchor(store, marked, target);
  if (anchor.seq === target) return anchor.matches;
  const ids = store.subjects.selectIfKnown(filter);
  if (ids !== undefined && store.subjects.isAll(ids)) return countAll(store, target);
  const isNear = blocksBetween(store, anchor.seq, target) <= quickBlocks(store);
  const mayAskSubjects = ids !== undefined && ids.size <= (isNear ? Math.abs(anchor.seq - target) : Infinity);
  const bySubjects = mayAskSubjects && ids.size <= QUICK_SUBJECTS ? countBySubjects(store, ids, target) : undefined;
  if (bySubjects !== undefined || !isNear) return bySubjects;
  return scan(store, matcherOf(store, filter, ids), { anchor, target }).matches;
}

/** Resolves with an anchor at `from`, which is right until the stream changes. */
export function* reach(store: StoreView, marked: MarkedCount, from: number): Sliced<Anchor> {
  const { filter } = marked;
  /** The mark that this work holds, so that a slice continues where the last one ended. */
  let held: number | undefined;
  const holdInstead = (anchor: Anchor | undefined): void => {
    if (anchor !== undefined) marked.hold(anchor);
    if (held !== undefined) marked.release(held);
    held = anchor?.seq;
  };
  for (;;) {
    const matches = countQuickly(store, filter, { from, marked });
    if (matches !== undefined) {
      holdInstead(undefined);
      return { seq: from, matches };
    }
    const ids = yield* store.subjects.prepare(filter);
    const target = clamped(store, from);
    const anchor = nearestAnchor(store, marked, target);
    const isStartNearer =
      target - store.firstSeq + ids.size < Math.abs(anchor.seq - target) || target === store.firstSeq;
    if (isStartNearer && held !== 0 && anchor.seq !== target) {
      holdInstead(yield* countWhole(store, marked));
      continue;
    }
    holdInstead(scan(store, matcherOf(store, filter, ids), { anchor, target, meter: new SliceMeter() }));
    if (held !== target) yield;
  }
}

/** Adds up the figures of the subjects, and resolves with an anchor before all messages. Undefined: try again. */
function* countWhole({ subjects }: StoreView, marked: MarkedCount): Sliced<Anchor | undefined> {
  const { clears } = subjects;
  let matches = -marked.balance;
  yield* subjects.visit(marked.filter, (id) => (matches += subjects.countOf(id)));
  return clears === subjects.clears ? { seq: 0, matches: matches + marked.balance } : undefined;
}

/** The stream has no messages outside these limits, so the count is the same there. */
function clamped({ firstSeq, lastSeq }: StoreView, seq: number): number {
  return Math.min(Math.max(seq, firstSeq), lastSeq + 1);
}

/** The end of the stream is an anchor of every filter. */
function nearestAnchor(store: StoreView, marked: MarkedCount | undefined, target: number): Anchor {
  const end = Math.min(marked?.lastMatchBound ?? Infinity, store.lastSeq) + 1;
  let nearest = { seq: clamped(store, Math.max(end, target)), matches: 0 };
  for (const anchor of marked?.around(target) ?? []) {
    if (anchor === undefined) continue;
    const seq = clamped(store, anchor.seq);
    if (Math.abs(seq - target) < Math.abs(nearest.seq - target)) nearest = { seq, matches: anchor.matches };
  }
  return nearest;
}

function blocksBetween({ table }: StoreView, a: number, b: number): number {
  return Math.abs(table.positionFrom(a) - table.positionFrom(b));
}

function countAll({ table, messages, firstSeq, lastSeq }: StoreView, from: number): number {
  if (from <= firstSeq) return messages;
  if (messages === lastSeq - firstSeq + 1) return lastSeq - from + 1;
  const { blocks } = table;
  const position = table.positionFrom(from);
  const first = blocks[position];
  if (first === undefined) return 0;
  let count = 0;
  for (let slot = first.slotFrom(from); slot < first.slots; slot++) if (first.isLive(slot)) count++;
  for (let at = position + 1; at < blocks.length; at++) count += blocks[at]!.live;
  spend((blocks.length - position) / TESTS_PER_EFFORT);
  return count;
}

/** Undefined if a subject may have messages on both sides of `from`, and others have messages too. */
function countBySubjects(store: StoreView, ids: Ids, from: number): number | undefined {
  const { subjects } = store;
  let [all, after, isDivided] = [0, 0, false];
  for (let id = ids.next(0); id >= 0; id = ids.next(id + 1)) {
    const count = subjects.countOf(id);
    all += count;
    if (count === 0 || subjects.lastBound(id) < from) continue;
    after += count;
    isDivided ||= from > store.firstSeq && subjects.lowestSeq(id) < from;
  }
  spend(ids.size);
  if (!isDivided) return after;
  return all === store.messages ? countAll(store, from) : undefined;
}

function matcherOf(store: StoreView, filter: SubjectFilter, ids: Ids | undefined): Matcher {
  if (ids !== undefined) {
    const sieve = FewSubjects.of(store, ids)?.sieve;
    return { has: (id) => ids.has(id), effortPerMessage: 1 / TESTS_PER_EFFORT, sieve };
  }
  const matcher = new SubjectIdMatcher(store.subjects, filter);
  return { has: (id) => matcher.matches(id), effortPerMessage: 2 };
}

/** Moves an anchor to `target`, in either direction, or as far as `meter` allows. */
function scan(
  { table }: StoreView,
  matcher: Matcher,
  { anchor, target, meter }: { readonly anchor: Anchor; readonly target: number; readonly meter?: SliceMeter },
): Anchor {
  const { blocks } = table;
  const isForward = target > anchor.seq;
  const [from, below] = isForward ? [anchor.seq, target] : [target, anchor.seq];
  let { matches } = anchor;
  for (let at = isForward ? table.positionFrom(from) : table.positionUpTo(below - 1); ; at += isForward ? 1 : -1) {
    const block = blocks[at];
    if (block === undefined || block.firstSeq >= below || block.lastSeq < from) return { seq: target, matches };
    if (matcher.sieve?.admits(block) !== false) {
      const found = countInBlock(block, matcher, { from, below });
      matches += isForward ? -found : found;
    }
    if (meter?.isOver !== true) continue;
    return { seq: isForward ? Math.min(block.lastSeq + 1, target) : Math.max(block.firstSeq, target), matches };
  }
}

function countInBlock(
  block: Block,
  matcher: Matcher,
  range: { readonly from: number; readonly below: number },
): number {
  const start = block.slotFrom(range.from);
  const end = block.slotFrom(range.below);
  // A consumer reads on from the block of its mark.
  const subjects = end - start < block.slots ? block.columns.subjects : block.peekSubjects();
  const { has } = matcher;
  let matching = 0;
  for (let slot = start; slot < end; slot++) if (block.isLive(slot) && has(subjects[slot]!)) matching++;
  spend((end - start) * matcher.effortPerMessage);
  return matching;
}
