/** The names of a dead letter's headers, and the message id with which a redrive sends it back to its stream. */

export const DEAD_PREFIX = 'Millrace-Dead-';
export const DEAD_STREAM = `${DEAD_PREFIX}Stream`;
export const DEAD_CONSUMER = `${DEAD_PREFIX}Consumer`;
export const DEAD_SEQUENCE = `${DEAD_PREFIX}Sequence`;
export const DEAD_SUBJECT = `${DEAD_PREFIX}Subject`;
/** When the original message was stored. */
export const DEAD_TIME = `${DEAD_PREFIX}Time`;
export const DEAD_DELIVERIES = `${DEAD_PREFIX}Deliveries`;
export const DEAD_REASON = `${DEAD_PREFIX}Reason`;
/** The text with which a worker terminated the message. */
export const DEAD_DETAIL = `${DEAD_PREFIX}Detail`;
/** Number of the original message's headers for which the dead letter had no room. */
export const DEAD_DROPPED_HEADERS = `${DEAD_PREFIX}Dropped-Headers`;

/** Put before the name of a header of the original message that must have no effect on the dead letter. */
export const ORIGINAL_PREFIX = 'Millrace-Original-';

/** Begins the message id of a job that a redrive has sent back. */
export const REDRIVE_ID_PREFIX = 'redrive.';

/** True for the headers above, also if they were renamed because the dead letter itself died. */
export function isDeadLetterHeader(name: string): boolean {
  let start = 0;
  while (name.startsWith(ORIGINAL_PREFIX, start)) start += ORIGINAL_PREFIX.length;
  return name.startsWith(DEAD_PREFIX, start);
}
