/** Reads a replica's answer to a request for entries that another replica, or this one, can't read. */
import { fallBackTo, reportIfBug } from '../../base/caught-bugs.ts';
import { type FoundStep, IndexRanges } from '../../storage/index.ts';
import type { Group } from '../group/group.ts';

/** A request names at most this many entries, in at most this many spans. Each span takes a listing of the disk. */
const MAX_ENTRIES = 4096;
const MAX_SPANS = 16;
/** Entries that are this close to each other share a span. */
const MAX_SPAN_GAP = 64;
const ANSWER_BYTES = 1024 * 1024;

export interface Answer {
  /** The requested entries that the answer is about. The rest did not fit. */
  readonly covered: IndexRanges;
  readonly records: readonly Buffer[];
  /** The covered entries of which the replica has no intact copy. A failed read is no proof of that. */
  readonly lacking: IndexRanges;
  /** See `RaftCore.isEmptied`. Only a peer says so. */
  readonly isEmptied?: boolean;
}

/** The first of `entries` that fit into one request. */
export function requestable(entries: IndexRanges): IndexRanges {
  const first = IndexRanges.of(entries.lowest(MAX_ENTRIES));
  return first.within(0, first.spans(MAX_SPAN_GAP).slice(0, MAX_SPANS).at(-1)?.[1] ?? 0);
}

/** Covers the beginning of each span of `requested`, at least. Never rejects. */
export async function answerOf(group: Group, requested: IndexRanges): Promise<Answer> {
  const answer = await readAnswer(group, requested);
  const withoutProof = { ...answer, lacking: new IndexRanges() };
  // Mending the index takes a while, for which the records that are there should not wait.
  if (answer.records.length > 0) return { ...withoutProof, covered: answer.covered.without(answer.lacking) };
  const isMended = await group.storage.cold.mendIndexFor(answer.lacking).catch(reportIfBug);
  if (isMended === undefined) return withoutProof;
  return isMended ? answerOf(group, requested) : answer;
}

async function readAnswer(group: Group, requested: IndexRanges): Promise<Answer> {
  const { handle, storage } = group;
  const wanted = requestable(requested);
  const spans = wanted.spans(MAX_SPAN_GAP);
  const read = ([first, last]: readonly [number, number]): Promise<FoundStep> =>
    storage.cold
      .readStep(first, last, ANSWER_BYTES / spans.length)
      .catch(fallBackTo({ entries: [], unreadable: IndexRanges.from([[first, last]]), through: last }));
  const answer = { covered: new IndexRanges(), records: [] as Buffer[], lacking: new IndexRanges() };
  for (const [at, { entries, unreadable, through }] of (await Promise.all(spans.map(read))).entries()) {
    const stored = new Map(entries.map(({ index, record }) => [index, record]));
    for (const index of wanted.within(spans[at]![0], through).lowest(MAX_ENTRIES)) {
      answer.covered.addRange(index, index);
      const record = stored.get(index) ?? handle.cachedRecord(index);
      // Only committed entries are the same on all nodes. Those that came with a checkpoint are committed.
      const isCommitted = index <= group.core.commitIndex || storage.staged?.entries.has(index) === true;
      if (record !== undefined && isCommitted) answer.records.push(record);
      // A group forgets its packs when it closes.
      if (record === undefined && !unreadable.has(index) && group.isInUse) answer.lacking.addRange(index, index);
    }
  }
  return answer;
}
