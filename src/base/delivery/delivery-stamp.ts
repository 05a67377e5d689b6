/**
 * The numbers that identify one delivery of a consumer (its *stamp*), and travel with the message to the client's node.
 * That is the *delivering node*: it can tell a later leader that the message never arrived.
 */
import type { SeriesPosition } from './series-position.ts';

export interface DeliveryStamp {
  /** The stream's Raft group, and the term of the leader that sent the message. */
  group: number;
  term: number;
  /** Unique in the stream, also across a reset of the consumer. */
  consumerId: number;
  consumerSeq: number;
}

export function emptyStamp(): DeliveryStamp {
  return { group: 0, term: 0, consumerId: 0, consumerSeq: 0 };
}

/** A delivering node's answer about one consumer. All its numbers are consumer sequences. */
export interface DeliveryReport {
  /** The highest delivery that it has passed on: 0 if none, Infinity if it doesn't know. */
  readonly highWaterMark: number;
  /** It has passed on none between these two, which are the last before a change of leader and the first after it. */
  readonly gapAfter: number;
  readonly gapBefore: number;
}

export function mayHavePassed({ highWaterMark, gapAfter, gapBefore }: DeliveryReport, consumerSeq: number): boolean {
  return consumerSeq <= highWaterMark && (consumerSeq <= gapAfter || consumerSeq >= gapBefore);
}

/** Separates the names of delivering nodes, if a message can reach clients through several nodes. */
export const NODE_SEPARATOR = ' ';
/** The list for a delivery that no node can vouch for. */
export const NO_DELIVERING_NODES = '';

export function isOneNode(list: string): boolean {
  return list !== NO_DELIVERING_NODES && !list.includes(NODE_SEPARATOR);
}

/** A consumer's request to learn about the arrival of a message. */
export interface DeliveryTracking {
  /** True if an ack that names the worker must follow (worker-receipt.ts). */
  wantsReceipt: boolean;
  stamp: DeliveryStamp | undefined;
  /** Defined if a subscription that has had the message must not get it again. It follows the message of a run. */
  position?: SeriesPosition | undefined;
}
