/**
 * Owns sending dead letters back to their stream, each once. A dead letter is published with a message id of its own,
 * and deleted when the stream has acknowledged it. So the dead-letter stream is the record of what remains to be done.
 * If a run ends between the two steps, the next run finds the id in the duplicate window or among the latest messages.
 */
import { byteString } from '../base/byte-string.ts';
import { type Header, headersIn } from '../base/headers/header-block.ts';
import { messageRange, type MessageQuery } from '../base/message-range.ts';
import { isLiteralSubject, isSubjectSubset } from '../base/subjects.ts';
import { StoredDeadLetter, type StreamMessage } from './dead-letter.ts';

const MSG_ID = 'Nats-Msg-Id';
const EXPECTED_STREAM = 'Nats-Expected-Stream';
const ID_PREFIX = 'redrive.';
/** So many of the stream's latest messages are searched for dead letters that an earlier run has sent. */
const MAX_SEARCHED = 10_000;
/** The clocks of this machine and of the servers may differ by so much. */
const CLOCK_SKEW_MS = 30_000;
const NS_PER_MS = 1e6;

/** Requests in the name of the user. Each rejects with an error of the caller's own kind. */
export interface RedriveClient {
  /** Number of messages that are read, and then sent, concurrently. */
  readonly atOnce: number;
  /** Resolves with undefined if there is no such message. */
  get(stream: string, query: MessageQuery): Promise<StreamMessage | undefined>;
  /** Resolves when a stream has acknowledged the message. */
  publish(subject: string, headers: readonly Header[], payload: Buffer): Promise<unknown>;
  request(operation: string, body: object): Promise<unknown>;
}

/** The members of `STREAM.INFO` that a redrive reads. */
export interface RedriveStreamInfo {
  readonly config: {
    readonly name: string;
    readonly subjects?: readonly string[];
    readonly duplicate_window?: number;
    readonly no_ack?: boolean;
    readonly deny_delete?: boolean;
  };
  readonly state: { readonly last_seq: number };
}

/**
 * `unsafe`: a stream's configuration allows no redrive without duplicates. `foreignSubject`: a dead letter names a
 * subject outside its stream. `interrupted`: the request in `cause` failed, and another run continues.
 */
export class RedriveError extends Error {
  override readonly name = 'RedriveError';
  readonly kind: 'unsafe' | 'foreignSubject' | 'interrupted';

  constructor(kind: RedriveError['kind'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}

export class Redriver {
  readonly #client: RedriveClient;
  readonly #source: RedriveStreamInfo;
  readonly #subject: string | undefined;
  /** Message ids of the redriven messages in the source from `#searchedFrom` on, at the start of this run. */
  readonly #sentEarlier = new Set<string>();
  #searchedFrom: number;

  /** `source`: the stream in which the messages died. `subject` replaces the original subjects. */
  constructor(client: RedriveClient, source: RedriveStreamInfo, subject?: string) {
    this.#client = client;
    this.#source = source;
    this.#subject = subject;
    this.#searchedFrom = source.state.last_seq + 1;
  }

  /**
   * Yields the dead letters of the stream `holder` from `first` to `last`, oldest first. Choose `last` before the run
   * begins: later ones could be redriven messages that died again.
   */
  async *deadLetters(holder: string, first: number, last: number): AsyncGenerator<StoredDeadLetter[]> {
    for await (const messages of this.#messages(holder, Math.max(first, 1), last)) {
      yield messages.flatMap((message) => StoredDeadLetter.from(message) ?? []);
    }
  }

  /** Sends dead letters of the stream `holder` back in their order, and deletes them there. @throws {RedriveError} */
  async sendBack(holder: RedriveStreamInfo, letters: readonly StoredDeadLetter[]): Promise<void> {
    const [oldest] = letters;
    if (oldest === undefined) return;
    this.#check(holder, letters);
    await this.#searchSince(oldest.message.timestampUs / 1000 - CLOCK_SKEW_MS);
    const moves = letters.map(async (letter) => {
      await this.#publish(letter);
      await this.#delete(holder.config.name, letter.message.seq);
    });
    const outcomes = await Promise.allSettled(moves);
    const at = outcomes.findIndex(({ status }) => status === 'rejected');
    const failed = outcomes[at];
    if (failed?.status !== 'rejected') return;
    throw new RedriveError('interrupted', `message ${letters[at]!.message.seq} of ${holder.config.name}`, {
      cause: failed.reason,
    });
  }

  #check({ config: holder }: RedriveStreamInfo, letters: readonly StoredDeadLetter[]): void {
    const { name, subjects = [], duplicate_window: window = 0, no_ack: noAck } = this.#source.config;
    if (holder.deny_delete === true) {
      throw new RedriveError('unsafe', `${holder.name} denies deletes, so each run would send all again`);
    }
    if (window === 0 || noAck === true) {
      throw new RedriveError(
        'unsafe',
        `${name} needs acknowledgements and a duplicate window, so that no message is sent twice`,
      );
    }
    // Any publisher to the dead-letter stream can write these headers, so they must not lead out of the source.
    for (const { message, originalSubject } of letters) {
      const subject = this.#subject ?? originalSubject;
      if (isLiteralSubject(subject) && subjects.some((each) => isSubjectSubset(subject, each))) continue;
      throw new RedriveError(
        'foreignSubject',
        `message ${message.seq} of ${holder.name}: ${name} does not have the subject ${subject}`,
      );
    }
  }

  /** Notes what earlier runs have sent since `sinceMs`, unless the duplicate window reaches back that far. */
  async #searchSince(sinceMs: number): Promise<void> {
    const { config, state } = this.#source;
    if (Date.now() - sinceMs < (config.duplicate_window ?? 0) / NS_PER_MS) return;
    const first = await this.#client.get(config.name, { start_time: new Date(sinceMs).toISOString() });
    const from = Math.max(first?.seq ?? Infinity, state.last_seq + 1 - MAX_SEARCHED);
    for await (const messages of this.#messages(config.name, from, this.#searchedFrom - 1)) {
      for (const [name, value] of messages.flatMap(({ headers }) => headersIn(headers))) {
        if (name === MSG_ID && value.startsWith(ID_PREFIX)) this.#sentEarlier.add(value);
      }
    }
    this.#searchedFrom = Math.min(from, this.#searchedFrom);
  }

  #messages(stream: string, first: number, last: number): AsyncGenerator<readonly StreamMessage[]> {
    const client = this.#client;
    return messageRange((query) => client.get(stream, query), { first, last, atOnce: client.atOnce });
  }

  async #publish(letter: StoredDeadLetter): Promise<void> {
    const { seq, payload } = letter.message;
    const id = byteString(`${ID_PREFIX}${letter.header(MSG_ID)}.${seq}`);
    if (this.#sentEarlier.has(id)) return;
    const headers: Header[] = [
      ...letter.originalHeaders(),
      [MSG_ID, id],
      [EXPECTED_STREAM, byteString(this.#source.config.name)],
    ];
    await this.#client.publish(this.#subject ?? letter.originalSubject, headers, payload);
  }

  async #delete(stream: string, seq: number): Promise<void> {
    try {
      await this.#client.request(`STREAM.MSG.DELETE.${stream}`, { seq, no_erase: true });
    } catch (error) {
      // Another run, a consumer or a limit may have removed it meanwhile.
      if ((await this.#client.get(stream, { seq })) !== undefined) throw error;
    }
  }
}
