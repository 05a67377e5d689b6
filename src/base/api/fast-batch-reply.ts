/** Extracts the suffix of a reply subject that gives a message's position in a fast batch. */

/** Last token of `<prefix>.<id>.<flow>.<gap>.<seq>.<op>.$FI`. */
export const FAST_REPLY_SUFFIX = '.$FI';
export const TOKENS_BEFORE_SUFFIX = 5;
const DOT = 0x2e;

/** Returns all that follows the prefix, with the first dot, as a byte string. Empty: `reply` is not of a fast batch. */
export function fastBatchSuffix(reply: Buffer): string {
  let start = reply.length - FAST_REPLY_SUFFIX.length;
  if (reply[start] !== DOT || reply.toString('latin1', start) !== FAST_REPLY_SUFFIX) return '';
  for (let tokens = 0; tokens < TOKENS_BEFORE_SUFFIX && start > 0; tokens++) start = reply.lastIndexOf(DOT, start - 1);
  return start < 0 ? `.${reply.toString('latin1')}` : reply.toString('latin1', start);
}
