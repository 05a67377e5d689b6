/**
 * The public types of sourcing/: the interface through which a mirror or source reaches the stream that it copies, and
 * its reports of progress.
 */
import type { ApiError } from '../base/api/api-errors.ts';
import type { TimestampUs } from '../base/brand.ts';
import type { StreamSource } from '../stream/index.ts';

/** A received message. Its parts are in up to three buffers, which are only valid during the call. */
export interface UpstreamDelivery {
  readonly subjectBuffer: Buffer;
  readonly subjectStart: number;
  readonly subjectEnd: number;
  readonly replyBuffer: Buffer;
  readonly replyStart: number;
  readonly replyEnd: number;
  readonly buffer: Buffer;
  readonly headersStart: number;
  readonly payloadStart: number;
  readonly payloadEnd: number;
}

/** Receives the messages to one subject. */
export interface DeliveryReceiver {
  /** Bytes that were received and are not stored yet. Above a certain limit the sender slows down. */
  readonly pendingBytes: number;
  /**
   * Handles a message, and copies what it needs later. Must not publish, subscribe or send a request during the call.
   */
  receive(delivery: UpstreamDelivery): void;
}

export interface UpstreamRequest {
  readonly subject: string;
  /** Empty if there are none. */
  readonly headers: Buffer;
  readonly body: Buffer;
  readonly timeoutMs: number;
}

/** Access to the account's subjects, like that of a client. */
export interface UpstreamPort {
  /**
   * Sends a request. `answered` is called once, with undefined if the time is over. The returned function cancels the
   * request.
   */
  request(
    request: UpstreamRequest,
    answered: (answer: { readonly headers: Buffer; readonly payload: Buffer } | undefined) => void,
  ): () => void;
  subscribe(subject: string, receiver: DeliveryReceiver): () => void;
  /** `subject` is a byte string. Returns true if a leaf link or an import carries it. */
  publish(subject: string, headers: Buffer): boolean;
  /** When the account's stream was created, according to this node's catalogue. Undefined if that doesn't have it. */
  createdUsOf(name: string): TimestampUs | undefined;
  /** `changed` is called when the stream was created or another node leads it, so that a new attempt is worthwhile. */
  watchStream(name: string, changed: () => void): () => void;
  /** `changed` is called when receivers of `subject` come or go, for example with a leaf link. */
  watchReceivers(subject: string, changed: () => void): ReceiverWatch;
}

export interface ReceiverWatch {
  /** True if a message to the subject would reach anything now. */
  readonly taken: boolean;
  close(): void;
}

/** State of one origin, as `STREAM.INFO` shows it. */
export interface OriginInfo {
  readonly source: StreamSource;
  readonly lag: number;
  /** Milliseconds since the last message from the origin; undefined if there was none. */
  readonly activeMs: number | undefined;
  /** For sources: last sequence taken from the origin; 0 if none. */
  readonly seq: number;
  readonly error: ApiError | undefined;
  /** True if a mirror copies nothing, because its origin has another history. */
  readonly isStopped: boolean;
}

/** Progress of a mirror. `unknown`: this node doesn't lead the mirror, or has no connection to its origin. */
export type MirrorProgress = 'behind' | 'caughtUp' | 'unknown';
