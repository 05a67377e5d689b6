/**
 * The algorithm of a binary heap of deadlines, with the earliest at position 0. The caller stores the items, as objects
 * or in columns of numbers.
 */

export interface Heap {
  readonly size: number;
  deadlineAt(position: number): number;
  swap(position: number, other: number): void;
}

/**
 * Moves an item to where it belongs. Call it when the item has come to `position`, or when its deadline has changed.
 */
export function restoreOrder(heap: Heap, position: number): void {
  const deadline = heap.deadlineAt(position);
  let at = position;
  while (at > 0) {
    const parent = (at - 1) >>> 1;
    if (heap.deadlineAt(parent) <= deadline) break;
    heap.swap(at, parent);
    at = parent;
  }
  for (let child = at * 2 + 1; child < heap.size; child = at * 2 + 1) {
    if (child + 1 < heap.size && heap.deadlineAt(child + 1) < heap.deadlineAt(child)) child++;
    if (heap.deadlineAt(child) >= deadline) break;
    heap.swap(at, child);
    at = child;
  }
}
