/**
 * The notice that tells a consumer that permissions have kept a delivery from its reader. The reader's server sends it
 * to the message's ack subject. The reference server ignores it.
 */

/** Says whether a delivery found a receiver on the consumer's own node, or a permission kept it from its reader. */
export type DeliveryOutcome = boolean | 'denied';

export interface Denial {
  /** The size of the message, as it counts for a pull request. */
  readonly bytes: number;
  /** The subject to which it was delivered, and the queue group of the reader. Both are byte strings. */
  readonly inbox: string;
  readonly queue: string | undefined;
}

export const DENIAL_PREFIX = '=DENY ';
const MAX_NOTICE_BYTES = 8192;

export function denialNotice({ bytes, inbox, queue }: Denial): string {
  return `${DENIAL_PREFIX}${bytes} ${inbox}${queue === undefined ? '' : ` ${queue}`}`;
}

/** Reads the notice in payload[start, end). Undefined: it is malformed. */
export function readDenial(payload: Buffer, start: number, end: number): Denial | undefined {
  if (end - start > MAX_NOTICE_BYTES) return undefined;
  const text = payload.toString('latin1', start + DENIAL_PREFIX.length, end);
  const [, bytes, inbox, queue] = /^(\d{1,10}) ([^ \t\r\n\f]+)(?: ([^ ]+))?$/.exec(text) ?? [];
  return inbox === undefined ? undefined : { bytes: Number(bytes), inbox, queue };
}
