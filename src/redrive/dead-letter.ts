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

/** Name and value, as byte strings. */
export type Header = readonly [name: string, value: string];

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
    this.#headers = headersOf(message);
  }

  /** Undefined: `message` is no dead letter. */
  static from(message: StreamMessage): StoredDeadLetter | undefined {
    return message.headers.includes(`\n${DEAD_SUBJECT}:`) ? new StoredDeadLetter(message) : undefined;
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

export function headersOf({ headers }: StreamMessage): Header[] {
  const lines = headers.toString('latin1').split('\r\n').slice(1);
  return lines.flatMap((line): Header[] => {
    const colon = line.indexOf(':');
    return colon > 0 ? [[line.slice(0, colon), line.slice(colon + 1).replace(/^[ \t]+/, '')]] : [];
  });
}
