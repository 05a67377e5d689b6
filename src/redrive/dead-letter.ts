/** Owns reading a stored dead letter: where it comes from, and the headers of the original message. */
import { fromByteString } from '../base/byte-string.ts';
import {
  DEAD_CONSUMER,
  DEAD_PREFIX,
  DEAD_STREAM,
  DEAD_SUBJECT,
  isDeadLetterHeader,
  ORIGINAL_PREFIX,
} from '../base/dead-letter-headers.ts';
import { type Header, headersIn, headerValue } from '../base/headers/header-block.ts';

export interface StreamMessage {
  readonly seq: number;
  readonly timestampUs: number;
  /** The header block; empty if there is none. */
  readonly headers: Buffer;
  readonly payload: Buffer;
}

export class StoredDeadLetter {
  /** The dead letter as its stream holds it. */
  readonly message: StreamMessage;
  readonly #headers: readonly Header[];

  private constructor(message: StreamMessage) {
    this.message = message;
    this.#headers = headersIn(message.headers);
  }

  /** Undefined: `message` is no dead letter. */
  static from(message: StreamMessage): StoredDeadLetter | undefined {
    return headerValue(message.headers, DEAD_SUBJECT) === undefined ? undefined : new StoredDeadLetter(message);
  }

  get originalSubject(): string {
    return this.header(DEAD_SUBJECT);
  }

  /** Returns the first value of a header; empty if there is none. */
  header(name: string): string {
    return fromByteString(this.#headers.find(([each]) => each === name)?.[1] ?? '');
  }

  isFrom({ stream, consumer }: { readonly stream: string; readonly consumer: string }): boolean {
    return this.header(DEAD_STREAM) === stream && this.header(DEAD_CONSUMER) === consumer;
  }

  /** Returns the headers of the original message. Those that would steer the stream stay renamed. */
  originalHeaders(): Header[] {
    return this.#headers
      .filter(([name]) => !name.startsWith('Nats-') && !name.startsWith(DEAD_PREFIX))
      .map(([name, value]) => [isDeadLetterHeader(name) ? name.slice(ORIGINAL_PREFIX.length) : name, value]);
  }
}
