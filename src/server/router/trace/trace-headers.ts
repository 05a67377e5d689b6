/**
 * Owns finding out whether a message must be traced: because of `Nats-Trace-Dest`, or because of W3C's `traceparent`.
 */
import { classifySubject } from '../../protocol/index.ts';

const LF = 0x0a;
const DASH = 0x2d;
const CAPITAL_T = 0x54;
const LOWER_T = 0x74;
const LOWER_CASE = 0x20;
const PREFIX = Buffer.from('Nats-Trace-');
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
  for (let at = start; at < end; at++) {
    if (buffer[at] !== LF || buffer[at + 6] !== CAPITAL_T || buffer[at + 5] !== DASH) continue;
    const nameEnd = at + 1 + PREFIX.length;
    if (nameEnd <= end && buffer.compare(PREFIX, 0, PREFIX.length, at + 1, nameEnd) === 0) {
      const request = requestIn(headerValues(buffer.toString('latin1', start, end)));
      return request.destination !== '' || request.only ? request : undefined;
    }
  }
  return undefined;
}

/** Returns all values by name, in the sender's order and spelling. */
export function headerValues(block: string): ReadonlyMap<string, readonly string[]> {
  const values = new Map<string, string[]>();
  for (const line of block.split('\r\n').slice(1)) {
    const colon = line.indexOf(':');
    if (colon <= 0) continue;
    const name = line.slice(0, colon);
    const value = line.slice(colon + 1).trim();
    const others = values.get(name);
    if (others === undefined) values.set(name, [value]);
    else others.push(value);
  }
  return values;
}

/** Reads the trace of a message from another node, which has decided that it is traced. */
export function tracedHop(buffer: Buffer, start: number, end: number): TracedHop {
  const headers = headerValues(buffer.toString('latin1', start, end));
  const origin = Buffer.from(headers.get(ORIGIN)?.[0] ?? '', 'latin1').toString('utf8');
  return { ...requestIn(headers), hop: headers.get(HOP)?.[0] ?? '', origin };
}

function requestIn(headers: ReadonlyMap<string, readonly string[]>): TraceRequest {
  const given = headers.get(DESTINATION)?.[0] ?? '';
  const destination = given.length <= MAX_DESTINATION_BYTES && classifySubject(given) === 'literal' ? given : '';
  const only = YES.includes(headers.get(ONLY)?.[0]?.toLowerCase() ?? '');
  return { destination, only, isOwn: true };
}

/** Whether the header block in buffer[start, end) says that the message is part of a recorded trace. */
export function isRecorded(buffer: Buffer, start: number, end: number): boolean {
  let line = buffer.indexOf(LF, start);
  while (line >= 0 && line < end && !mayBeParent(buffer, line + 1)) line = buffer.indexOf(LF, line + 1);
  if (line < 0 || line >= end) return false;
  const headers = headerValues(buffer.toString('latin1', start, end));
  const name = [...headers.keys()].find((each) => each.toLowerCase() === PARENT);
  return name !== undefined && RECORDED.test(headers.get(name)![0]!);
}

/** Compares two letters first, which rules out most lines. */
function mayBeParent(buffer: Buffer, at: number): boolean {
  return (buffer[at]! | LOWER_CASE) === LOWER_T && (buffer[at + PARENT.length - 1]! | LOWER_CASE) === LOWER_T;
}
