/**
 * Lists a range of the index a page at a time, so that no iterator is open while the caller works. LevelDB 1.20 can
 * return outdated values after a compaction that began with an iterator open (its issue 320). An iterator also keeps
 * erased values in their files.
 */
import type { KeyRange } from '../key-value-disk.ts';

/** A key, or a key and its value. */
export type ListedItem = Buffer | readonly [Buffer, Buffer];

/** An iterator of LevelDB. It skips a table that it can't read, and reports that only when it ends. */
export interface IndexIterator<T> {
  /** Up to `count` further items; none if the iterator has ended. */
  next(count: number): Promise<T[]>;
  /** Ends the iterator before the end of its range. Rejects if it has skipped something. */
  end(): Promise<void>;
}

/** A page ends with the item that reaches one of these limits. */
export interface PageLimits {
  readonly items: number;
  readonly bytes: number;
}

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

/** A page counts only once its iterator has ended without an error. */
export async function firstPage<T extends ListedItem>(
  iterator: IndexIterator<T>,
  limits: PageLimits,
): Promise<ListedPage<T>> {
  const items: T[] = [];
  for (let bytes = 0; bytes < limits.bytes && items.length < limits.items;) {
    const some = await iterator.next(limits.items - items.length);
    if (some.length === 0) return { items, endsAt: undefined };
    for (const item of some) bytes += Buffer.isBuffer(item) ? item.length : item[0].length + item[1].length;
    items.push(...some);
  }
  await iterator.end();
  const last: ListedItem = items.at(-1)!;
  return { items, endsAt: Buffer.isBuffer(last) ? last : last[0] };
}
