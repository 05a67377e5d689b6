/**
 * Lists a range of the index a page at a time, so that no iterator is open while the caller works. LevelDB 1.20 can
 * return outdated values after a compaction that began with an iterator open (its issue 320). An iterator also keeps
 * erased values in their files.
 */
import type { KeyRange } from '../key-value-disk.ts';

/** The first items of a range, as they were at one moment. */
export interface ListedPage<T> {
  readonly items: readonly T[];
  /** The key of the last item, if the range may have more. */
  readonly endsAt: Buffer | undefined;
}

const LEAST_SUFFIX = Buffer.of(0);

export async function* listInPages<T>(
  range: KeyRange,
  readPage: (range: KeyRange) => Promise<ListedPage<T>>,
): AsyncIterable<T> {
  for (let { from } = range; ;) {
    const { items, endsAt } = await readPage({ from, to: range.to });
    for (const item of items) yield item;
    if (endsAt === undefined) return;
    from = Buffer.concat([endsAt, LEAST_SUFFIX]);
  }
}
