/** Owns operations on arrays whose usual form is too slow for the hot path. */

/** Empties a short array and keeps its memory. Setting `length` calls into V8's runtime, even for an empty array. */
export function clearArray(array: unknown[]): void {
  while (array.length > 0) array.pop();
}
