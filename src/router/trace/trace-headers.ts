/** Finds out from a message's headers whether it must be traced: by `Nats-Trace-Dest`, or by W3C's `traceparent`. */
import { fromByteString } from '../../base/text/byte-string.ts';
import { headersIn, headerValue } from '../../base/headers/header-block.ts';
import { HeaderCursor } from '../../base/headers/header-cursor.ts';
import { classifySubject } from '../../protocol/index.ts';

const PREFIX = 'Nats-Trace-';
const DESTINATION = 'Nats-Trace-Dest';
const ONLY = 'Nats-Trace-Only';
const HOP = 'Nats-Trace-Hop';
const ORIGIN = 'Nats-Trace-Origin-Account';
const PARENT = 'traceparent';
/** Version, trace, parent and flags. The last flag says whether the trace is recorded. */
const RECORDED = /^[^-]*-[^-]*-[^-]*-[\da-f][13579bdf]$/i;
/** Same limit as for subjects that clients name in control lines. */
const MAX_DESTINATION_BYTES = 4096;
const YES: readonly string[] = ['true', '1', 'on'];
const cursor = new HeaderCursor();

export interface TraceRequest {
  /** Literal subject to which the trace is published, as a byte string. Empty: there is no valid one. */
  readonly destination: string;
  /**
   * Whether the message must be neither delivered nor stored. Differs from the reference server, which requires
   * `Nats-Trace-Dest` as well: if a sender forgets that header, the message must not end up in a stream.
   */
  readonly only: boolean;
  /** Whether the sender has named the destination. Otherwise it comes from the account. */
  readonly isOwn: boolean;
}

/** Trace data that a node adds to a traced message when it forwards it. */
export interface TracedHop extends TraceRequest {
  /** Position on the message's path, such as `1.2`. */
  readonly hop: string;
  /** Account in which the trace is published. Empty: the message's own. */
  readonly origin: string;
}

/** Returns the trace that the header block in buffer[start, end) asks for. Undefined for messages without a trace. */
export function traceRequest(buffer: Buffer, start: number, end: number): TraceRequest | undefined {
  if (!hasTraceHeader(buffer, start, end)) return undefined;
  const request = requestIn(buffer.subarray(start, end));
  return request.destination !== '' || request.only ? request : undefined;
}

export function hasTraceHeader(buffer: Buffer, start: number, end: number): boolean {
  for (cursor.open(buffer, start, end); cursor.next();) {
    if (!cursor.nameStartsWith(PREFIX)) continue;
    cursor.close();
    return true;
  }
  return false;
}

/** Returns all values by name, in the sender's order and spelling. */
export function headerValues(block: Buffer): ReadonlyMap<string, readonly string[]> {
  const values = new Map<string, string[]>();
  for (const header of headersIn(block)) {
    const [name, value] = [fromByteString(header[0]), fromByteString(header[1]).trim()];
    values.getOrInsert(name, []).push(value);
  }
  return values;
}

/** Reads the trace of a message from another node, which has decided that it is traced. */
export function tracedHop(buffer: Buffer, start: number, end: number): TracedHop {
  const block = buffer.subarray(start, end);
  return { ...requestIn(block), hop: headerValue(block, HOP) ?? '', origin: headerValue(block, ORIGIN) ?? '' };
}

function requestIn(block: Buffer): TraceRequest {
  const given = headerValue(block, DESTINATION, 'latin1') ?? '';
  const destination = given.length <= MAX_DESTINATION_BYTES && classifySubject(given) === 'literal' ? given : '';
  const only = YES.includes(headerValue(block, ONLY)?.toLowerCase() ?? '');
  return { destination, only, isOwn: true };
}

/** Whether the header block in buffer[start, end) says that the message is part of a recorded trace. */
export function isRecorded(buffer: Buffer, start: number, end: number): boolean {
  for (cursor.open(buffer, start, end); cursor.next();) {
    if (cursor.nameEnd - cursor.start !== PARENT.length) continue;
    if (buffer.toString('latin1', cursor.start, cursor.nameEnd).toLowerCase() !== PARENT) continue;
    cursor.close();
    return RECORDED.test(buffer.toString('latin1', cursor.valueStart, cursor.valueEnd).trim());
  }
  return false;
}
