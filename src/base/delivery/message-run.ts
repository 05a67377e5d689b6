/** The messages that a consumer hands to the router in one call, for the same client. */

/** A stored message: subject, headers and payload, next to each other in `buffer[subjectStart, end)`. */
export interface StoredParts {
  readonly buffer: Buffer;
  readonly subjectStart: number;
  readonly headersStart: number;
  readonly payloadStart: number;
  readonly end: number;
}

/**
 * One message or more, with consecutive consumer sequences. A sender begins with `message`, and may stop after any: the
 * consumer keeps those that it has not reached. Their buffers never change.
 */
export interface MessageRun<M extends StoredParts = StoredParts> {
  readonly message: M;
  /** Begins with the ASCII reply subject of `message`, which has `replyBytes` bytes. `advance` overwrites it. */
  readonly reply: Buffer;
  readonly replyBytes: number;
  /** Moves to the next message, which must then be sent. Returns false after the last one. */
  advance(): boolean;
}
