/**
 * The three ways in which `pub` publishes: without acknowledgements, with one for each message, or as an atomic batch.
 */
import { randomBytes } from 'node:crypto';
import type { MsgHdrs, NatsConnection, Payload } from '@nats-io/transport-node';
import { parseAnswer } from '../connection/index.ts';
import { isNoResponders, UnansweredPublish } from '../failure.ts';

export interface MessageToPublish {
  readonly subject: string;
  readonly body: Payload;
  readonly headers: MsgHdrs | undefined;
}

export interface Publishing {
  publish(message: MessageToPublish): Promise<void>;
  /** Called after the last message. */
  finish(): Promise<void>;
}

/** Messages between two flushes. They bound the client's buffer, and report permission errors early. */
const FLUSH_EVERY = 1000;

export class PlainPublishing implements Publishing {
  readonly #connection: NatsConnection;
  readonly #options: { readonly reply?: string };
  #count = 0;

  constructor(connection: NatsConnection, reply: string | undefined) {
    this.#connection = connection;
    this.#options = reply === undefined ? {} : { reply };
  }

  async publish({ subject, body, headers }: MessageToPublish): Promise<void> {
    this.#connection.publish(subject, body, { ...this.#options, ...(headers !== undefined && { headers }) });
    this.#count += 1;
    if (this.#count % FLUSH_EVERY === 0) await this.#connection.flush();
  }

  async finish(): Promise<void> {
    await this.#connection.flush();
  }
}

/** Acknowledgement of a stream. */
export interface PubAck {
  readonly stream: string;
  readonly seq: number;
  readonly duplicate?: boolean;
  /** Number of messages, if it acknowledges a batch. */
  readonly count?: number;
}

interface StoringOptions {
  readonly connection: NatsConnection;
  readonly timeoutMs: number;
  readonly stored: (ack: PubAck) => Promise<void>;
}

/**
 * Publishes with up to `maxInFlight` messages in flight, and prints the acknowledgements in order. After an error no
 * further message is published, but messages in flight may have been stored.
 */
export class StoredPublishing implements Publishing {
  readonly #options: StoringOptions;
  readonly #maxInFlight: number;
  #inFlight: Promise<void>[] = [];
  #last: Promise<void> = Promise.resolve();
  #refusal: { readonly error: unknown } | undefined;

  constructor(options: StoringOptions, maxInFlight: number) {
    this.#options = options;
    this.#maxInFlight = maxInFlight;
  }

  async publish(message: MessageToPublish): Promise<void> {
    if (this.#refusal !== undefined) throw this.#refusal.error;
    this.#last = this.#settle(ask(this.#options, message), this.#last);
    this.#last.catch((error: unknown) => {
      this.#refusal ??= { error };
    });
    this.#inFlight.push(this.#last);
    if (this.#inFlight.length >= this.#maxInFlight) await this.#inFlight.shift();
  }

  async #settle(answer: Promise<object>, previous: Promise<void>): Promise<void> {
    // Report the error of the earliest message, even if a later one failed first.
    const [before, own] = await Promise.allSettled([previous, answer]);
    if (before.status === 'rejected') throw before.reason;
    if (own.status === 'rejected') throw own.reason;
    await this.#options.stored(own.value as PubAck);
  }

  async finish(): Promise<void> {
    await this.#last;
    this.#inFlight = [];
  }
}

/**
 * Publishes an atomic batch. The last message commits it, so each message is held back until the next one is known. The
 * client library also has batches, but hides the server's reason for refusing one.
 */
export class BatchPublishing implements Publishing {
  readonly #options: StoringOptions;
  readonly #id = randomBytes(12).toString('hex');
  #held: MessageToPublish | undefined;
  #count = 0;

  constructor(options: StoringOptions) {
    this.#options = options;
  }

  async publish(message: MessageToPublish): Promise<void> {
    const held = this.#held;
    this.#held = message;
    if (held === undefined) return;
    const batchMessage = await this.#batchMessage(held);
    // The first message needs an answer, as it opens the batch. Later answers limit the messages in flight.
    if (this.#count % FLUSH_EVERY === 1) await ask(this.#options, batchMessage);
    else this.#options.connection.publish(batchMessage.subject, batchMessage.body, { headers: batchMessage.headers });
  }

  async finish(): Promise<void> {
    if (this.#held === undefined) return;
    const last = await this.#batchMessage(this.#held);
    last.headers.set('Nats-Batch-Commit', '1');
    await this.#options.stored((await ask(this.#options, last)) as PubAck);
  }

  async #batchMessage({
    subject,
    body,
    headers,
  }: MessageToPublish): Promise<MessageToPublish & { readonly headers: MsgHdrs }> {
    const transport = await import('@nats-io/transport-node');
    const marked = headers ?? transport.headers();
    this.#count += 1;
    marked.set('Nats-Batch-Id', this.#id);
    marked.set('Nats-Batch-Sequence', String(this.#count));
    return { subject, body, headers: marked };
  }
}

/** Within a batch, the server answers with an empty message. @throws {ApiError} if the answer is an error */
async function ask(
  { connection, timeoutMs }: StoringOptions,
  { subject, body, headers }: MessageToPublish,
): Promise<object> {
  const options = { timeout: timeoutMs, ...(headers !== undefined && { headers }) };
  const answer = await connection.request(subject, body, options).catch((error: unknown) => {
    if (isNoResponders(error)) throw new UnansweredPublish(subject, error);
    throw error;
  });
  return answer.data.length === 0 ? {} : parseAnswer(answer.string());
}
