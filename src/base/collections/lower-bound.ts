/** Binary search in an ascending list. */

/**
 * First position in an ascending list that is not below the wanted position; `length` if all are. `isBelow` tells it
 * for one position.
 */
export function lowerBound(length: number, isBelow: (at: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBelow(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
