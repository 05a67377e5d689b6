/** The status messages that consumers send to clients. Every byte matters, because clients compare the texts. */
import { startsWith } from '../../base/bytes/starts-with.ts';
import { headerValue } from '../../base/headers/header-block.ts';
import { goDurationText } from '../../base/time/go-duration.ts';

function status(line: string, ...headers: string[]): Buffer {
  return Buffer.from(`NATS/1.0 ${[line, ...headers].join('\r\n')}\r\n\r\n`);
}

export const NO_MESSAGES = status('404 No Messages');
export const REQUESTS_PENDING = status('408 Requests Pending');
export const EXCEEDED_MAX_WAITING = status('409 Exceeded MaxWaiting');
export const CONSUMER_IS_PUSH_BASED = status('409 Consumer is push based');
export const CONSUMER_DELETED = status('409 Consumer Deleted');
export const LEADERSHIP_CHANGE = status('409 Leadership Change');
export const PIN_ID_MISMATCH = status('423 Nats-Pin-Id mismatch');
export const REQUIRED_API_LEVEL = status('412 Required Api Level');
/** From a server that stands in for the consumer, and doesn't know its position. */
export const BARE_HEARTBEAT = status('100 Idle Heartbeat');
export const FLOW_CONTROL_REQUEST = status('100 FlowControl Request');

export const badRequest = (problem: string): Buffer => status(`400 Bad Request - ${problem}`);
export const exceededBatch = (limit: number): Buffer => status(`409 Exceeded MaxRequestBatch of ${limit}`);
export const exceededExpires = (limitMs: number): Buffer =>
  status(`409 Exceeded MaxRequestExpires of ${goDurationText(limitMs)}`);
export const exceededMaxBytes = (limit: number): Buffer => status(`409 Exceeded MaxRequestMaxBytes of ${limit}`);

/** Messages and bytes that a pull request had asked for but not received when it ended. */
export interface Unfilled {
  readonly messages: number;
  /** 0 if the request had no limit of bytes. */
  readonly bytes: number;
}

export function totalUnfilled(requests: readonly Unfilled[]): Unfilled {
  const total = { messages: 0, bytes: 0 };
  for (const { messages, bytes } of requests) {
    total.messages += messages;
    total.bytes += bytes;
  }
  return total;
}

function ended(line: string, unfilled: Unfilled): Buffer {
  return status(line, `Nats-Pending-Messages: ${unfilled.messages}`, `Nats-Pending-Bytes: ${unfilled.bytes}`);
}

export const requestTimeout = (unfilled: Unfilled): Buffer => ended('408 Request Timeout', unfilled);
export const messageSizeExceeds = (unfilled: Unfilled): Buffer => ended('409 Message Size Exceeds MaxBytes', unfilled);
export const wrongPinId = (unfilled: Unfilled): Buffer => ended('423 Nats-Wrong-Pin-Id', unfilled);
export const serverShutdown = (unfilled: Unfilled): Buffer => ended('409 Server Shutdown', unfilled);
export const batchCompleted = (unfilled: Unfilled): Buffer => ended('409 Batch Completed', unfilled);

/** Returns a test for the header blocks whose status line begins with `start`. */
function hasStatus(start: string): (headers: Buffer) => boolean {
  const prefix = Buffer.from(`NATS/1.0 ${start}`);
  return (headers) => startsWith(headers, 0, headers.length, prefix);
}

export const isHeartbeat = hasStatus('100');
export const isServerShutdown = hasStatus('409 Server Shutdown');
export const isPinRefusal = hasStatus('423');

/** Returns the counts that a status names; undefined if it has none. */
export function unfilledIn(headers: Buffer): Unfilled | undefined {
  const messages = headerValue(headers, 'Nats-Pending-Messages');
  if (messages === undefined) return undefined;
  return { messages: Number(messages) || 0, bytes: Number(headerValue(headers, 'Nats-Pending-Bytes')) || 0 };
}

export function idleHeartbeat(lastConsumerSeq: number, lastStreamSeq: number, stalledOn: string | undefined): Buffer {
  const headers = [`Nats-Last-Consumer: ${lastConsumerSeq}`, `Nats-Last-Stream: ${lastStreamSeq}`];
  if (stalledOn !== undefined) headers.push(`Nats-Consumer-Stalled: ${stalledOn}`);
  return status('100 Idle Heartbeat', ...headers);
}

/** The last delivery that a heartbeat names. Both are 0 if it names none. */
export interface HeartbeatPosition {
  readonly consumerSeq: number;
  readonly seq: number;
}

export function positionIn(heartbeat: Buffer): HeartbeatPosition {
  const number = (name: string): number => Number(headerValue(heartbeat, name)) || 0;
  return { consumerSeq: number('Nats-Last-Consumer'), seq: number('Nats-Last-Stream') };
}
