/**
 * Defines after how many messages a consumer checks again whether its client reads too slowly. Large messages count as
 * several. This bounds the output that is queued for the client.
 */

/** Messages sent to a client between two checks. */
export const CONGESTION_CHECK_MESSAGES = 32;
const BYTES_PER_MESSAGE = 2048;

/** Returns for how many messages a run of this size and length counts. */
export function congestionWeight(bytes: number, count: number): number {
  return count + Math.floor(bytes / BYTES_PER_MESSAGE);
}
