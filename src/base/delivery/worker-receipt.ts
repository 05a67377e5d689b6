/**
 * The format of a *receipt*: a message by which a node tells a consumer which connection got a delivery. It is sent to
 * the delivery's ack subject, and names the connection (the *worker*) by an id that is unique in the cluster.
 */

/** No receiver took the message. This worker is never connected. */
export const NO_WORKER = '0';
/** Several connections took the message, or a receiver whose connection this cluster doesn't see. */
export const UNKNOWN_WORKER = '';

export const RECEIPT_PREFIX = '+GOT ';
/** As long as `RECEIPT_PREFIX`. It goes before an in-progress ack, and names the connection that has sent that. */
export const CLAIM_PREFIX = '=HAS ';
/** In place of a receipt, from the delivering node: the message found no subscriber on that node. */
export const UNHEARD = '=GONE';
/** Like `UNHEARD`, with the inbox behind it. An import leads there, so the leader still sees interest in that inbox. */
export const DEAD_END_PREFIX = '=LEFT ';
const MAX_WORKER_BYTES = 32;

/** The worker that the receipt or claim in payload[start, end) names. */
export function receiptWorker(payload: Buffer, start: number, end: number): string {
  const from = start + RECEIPT_PREFIX.length;
  for (let at = from; at < end; at++) if (!isLetterOrDigit(payload[at]!)) return UNKNOWN_WORKER;
  return end - from > MAX_WORKER_BYTES ? UNKNOWN_WORKER : payload.toString('latin1', from, end);
}

/** The worker of a message that `known` was said to have, after a further receipt has named `named`. */
export function combinedWorker(known: string, named: string): string {
  if (known === NO_WORKER) return named;
  return named === NO_WORKER || named === known ? known : UNKNOWN_WORKER;
}

function isLetterOrDigit(byte: number): boolean {
  const lower = byte | 0x20;
  return (byte >= 0x30 && byte <= 0x39) || (lower >= 0x61 && lower <= 0x7a);
}
