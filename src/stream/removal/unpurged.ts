/** Looks at a stream as gets and the checks of a publish do: without the messages that an open purge has yet to remove. */
import type { Sliced } from '../../base/concurrency/slices.ts';
import { LEVEL_OF } from '../apply-level.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import { lastSeqOf } from '../store/store-queries.ts';
import type { SubjectFilter } from '../types.ts';

/** If this is true for a message, it is also true for all earlier ones of its subject. */
export function isBeingPurged({ purges, store, entryLevel }: ReplicatedState, seq: number): boolean {
  if (purges.isEmpty || seq === 0 || entryLevel < LEVEL_OF.purgeCountsAtOnce) return false;
  const id = store.subjectOf(seq);
  return id >= 0 && purges.willRemove(seq, store.subjects.bytesOf(id));
}

/** Highest sequence with a matching subject that will outlast the open purges; 0 if there is none. */
export function* lastUnpurged(state: ReplicatedState, filter: SubjectFilter | undefined): Sliced<number> {
  const last = yield* lastSeqOf(state.store, filter);
  if (!isBeingPurged(state, last)) return last;
  const { subjects, positions } = state.store;
  let highest = 0;
  yield* subjects.visit(filter, (id) => {
    const seq = subjects.lastBound(id) > highest ? positions.last(id) : 0;
    if (seq > highest && !state.purges.willRemove(seq, subjects.bytesOf(id))) highest = seq;
  });
  return highest;
}
