/**
 * Functions that empty, shorten or split arrays, sets and maps. Those for the hot path avoid the allocations and the
 * garbage that the built-in methods cause in V8.
 */

export const NO_ITEMS: readonly never[] = [];

/** Empties a short array and keeps its memory. Setting `length` calls into V8's runtime, even for an empty array. */
export function clearArray(array: unknown[]): void {
  while (array.length > 0) array.pop();
}

/** Empties an array and returns its items. A new array in its place would grow to 17 slots with its first item. */
export function takeAll<T>(array: T[]): readonly T[] {
  if (array.length === 0) return NO_ITEMS;
  const items = array.slice();
  clearArray(array);
  return items;
}

/** Removes the first `count` items. `splice` would make an array of them, and release the memory of an emptied one. */
export function dropFirst(array: unknown[], count: number): void {
  for (let at = count; at < array.length; at++) array[at - count] = array[at];
  for (let left = count; left > 0; left--) array.pop();
}

/**
 * Returns a new set for an empty one. Use it for sets that fill and empty with each batch. V8 then replaces a set's
 * table each time, in the generation of the previous table, so an old set leaves garbage until a full collection.
 */
export function renewedIfEmpty<T>(set: Set<T>): Set<T> {
  return set.size === 0 ? new Set() : set;
}

/** Cuts `items` into batches, each of which ends as soon as it has `fullBytes`. */
export function* inBatches<T>(items: readonly T[], fullBytes: number, bytesOf: (item: T) => number): Iterable<T[]> {
  let start = 0;
  let bytes = 0;
  for (const [at, item] of items.entries()) {
    bytes += bytesOf(item);
    if (bytes < fullBytes && at < items.length - 1) continue;
    yield items.slice(start, at + 1);
    [start, bytes] = [at + 1, 0];
  }
}
