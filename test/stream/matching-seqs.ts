/** Lists the messages of a store that match a filter, as a purge finds them. */
import { runAtOnce } from '../../src/base/concurrency/slices.ts';
import type { SubjectFilter } from '../../src/stream/index.ts';
import type { MessageStore } from '../../src/stream/store/message-store.ts';
import { forEachMatch } from '../../src/stream/store/store-queries.ts';

export function matchingSeqs(
  store: MessageStore,
  filter: SubjectFilter | undefined,
  from = 0,
  below = Infinity,
): number[] {
  const seqs: number[] = [];
  runAtOnce(forEachMatch(store, { filter, from, below }, (seq) => seqs.push(seq)));
  return seqs;
}
