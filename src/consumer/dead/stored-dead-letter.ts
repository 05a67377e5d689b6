/** Reads a stored dead letter: where it came from, and the job that a redrive makes of it. */
import { byteString, fromByteString } from '../../base/text/byte-string.ts';
import {
  DEAD_CONSUMER,
  DEAD_PREFIX,
  DEAD_REASON,
  DEAD_SEQUENCE,
  DEAD_STREAM,
  DEAD_SUBJECT,
  isDeadLetterHeader,
  ORIGINAL_PREFIX,
  REDRIVE_ID_PREFIX,
} from '../../base/delivery/dead-letter-headers.ts';
import { type Header, headersIn, headerValue } from '../../base/headers/header-block.ts';
import { isSubjectSubset } from '../../base/matching/subjects.ts';
import type { ReturningJob, Selection } from './redrive-types.ts';

const MSG_ID = 'Nats-Msg-Id';
/** The end of a longer id is enough, because the dead letter's sequence follows it. */
const MAX_ID_CHARS = 200;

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

  /** Returns the first value of a header; empty if there is none. */
  #header(name: string): string {
    return fromByteString(this.#headers.find(([each]) => each === name)?.[1] ?? '');
  }

  isFrom({ stream, consumer }: { readonly stream: string; readonly consumer: string }): boolean {
    return this.#header(DEAD_STREAM) === stream && this.#header(DEAD_CONSUMER) === consumer;
  }

  isChosenBy(selection: Selection): boolean {
    const { subject = '>', sequences, reason, sinceUs = 0 } = selection;
    return (
      this.isFrom(selection) &&
      isSubjectSubset(this.#header(DEAD_SUBJECT), subject) &&
      (sequences?.includes(Number(this.#header(DEAD_SEQUENCE))) ?? true) &&
      (reason === undefined || this.#header(DEAD_REASON) === reason) &&
      this.message.timestampUs >= sinceUs
    );
  }

  toJob(): ReturningJob {
    const { seq, timestampUs, payload } = this.message;
    const id = `${REDRIVE_ID_PREFIX}${byteString(this.#header(MSG_ID)).slice(-MAX_ID_CHARS) || timestampUs}.${seq}`;
    const lines = [...this.#originalHeaders(), [MSG_ID, id]].map((header) => `${header.join(': ')}\r\n`);
    const headers = Buffer.from(`NATS/1.0\r\n${lines.join('')}\r\n`, 'latin1');
    return { seq, timestampUs, id, subject: this.#header(DEAD_SUBJECT), headers, payload };
  }

  /** Returns the headers of the original message. Those that would steer the stream stay renamed. */
  #originalHeaders(): Header[] {
    return this.#headers
      .filter(([name]) => !name.startsWith('Nats-') && !name.startsWith(DEAD_PREFIX))
      .map(([name, value]) => [isDeadLetterHeader(name) ? name.slice(ORIGINAL_PREFIX.length) : name, value]);
  }
}
