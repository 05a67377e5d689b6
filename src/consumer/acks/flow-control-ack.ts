/** Owns which messages a client acknowledges by answering a flow-control request: the answer's headers say so. */
import { headerValue } from '../../base/headers/header-block.ts';

const LAST_STREAM = 'Nats-Last-Stream';
const LAST_CONSUMER = 'Nats-Last-Consumer';

/** Undefined if the answer acknowledges nothing. */
export function flowControlAck(headers: Buffer): { readonly consumerSeq: number; readonly seq: number } | undefined {
  if (headers.length === 0) return undefined;
  const seq = numberIn(headers, LAST_STREAM);
  const consumerSeq = numberIn(headers, LAST_CONSUMER);
  return seq > 0 && consumerSeq > 0 ? { seq, consumerSeq } : undefined;
}

/** Value of the header; 0 if it is missing or not a sequence. */
function numberIn(headers: Buffer, name: string): number {
  const value = headerValue(headers, name) ?? '';
  return /^\d{1,15}$/.test(value) ? Number(value) : 0;
}
