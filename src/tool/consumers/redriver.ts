/**
 * Owns sending dead letters back to their stream, each once. A dead letter is published with a message id of its own,
 * and deleted when the stream has acknowledged it. So the dead-letter stream is the record of what remains to be done.
 * If a run ends between the two steps, the next run finds the id in the duplicate window or among the latest messages.
 */
import type { JetStreamClient, StreamInfo } from '@nats-io/jetstream';
import type { MsgHdrs } from '@nats-io/transport-node';
import { DEAD_PREFIX, DEAD_SUBJECT, isDeadLetterHeader, ORIGINAL_PREFIX } from '../../base/dead-letter-headers.ts';
import { isLiteralSubject, isSubjectSubset } from '../../base/subjects.ts';
import type { ApiClient } from '../connection/index.ts';
import { describe, ToolError } from '../failure.ts';
import { singleMessage, singleMessages } from '../import/single-messages.ts';
import { fromNanos } from '../units.ts';

const MSG_ID = 'Nats-Msg-Id';
const REDRIVEN_ID = /\r\nNats-Msg-Id: (redrive\.\S+)\r\n/;
/** So many of the stream's latest messages are searched for dead letters that an earlier run has sent. */
const MAX_SEARCHED = 10_000;
/** The clocks of this machine and of the servers may differ by so much. */
const CLOCK_SKEW_MS = 30_000;

export interface DeadLetter {
  /** Sequence and time in the dead-letter stream. */
  readonly seq: number;
  readonly timestampUs: number;
  readonly originalSubject: string;
  readonly headers: MsgHdrs;
  readonly payload: Uint8Array;
}

/** Yields the dead letters that `holder` had when its info was taken, oldest first. Later ones could be redriven ones. */
export async function* deadLettersIn(api: ApiClient, { config, state }: StreamInfo): AsyncGenerator<DeadLetter[]> {
  const { MsgHdrsImpl } = await import('@nats-io/transport-node');
  for await (const messages of singleMessages(api, config.name, Math.max(state.first_seq, 1), state.last_seq)) {
    yield messages
      .filter(({ headers }) => headers.includes(`\n${DEAD_SUBJECT}:`))
      .map(({ seq, timestampUs, headers: block, payload }) => {
        const headers = MsgHdrsImpl.decode(block);
        return { seq, timestampUs, originalSubject: headers.get(DEAD_SUBJECT), headers, payload };
      });
  }
}

export interface RedriverOptions {
  readonly api: ApiClient;
  readonly client: JetStreamClient;
  /** The stream in which the messages died. */
  readonly source: StreamInfo;
  /** Replaces the original subjects. */
  readonly subject: string | undefined;
}

export class Redriver {
  readonly #options: RedriverOptions;
  /** Message ids of the redriven messages in the source from `#searchedFrom` on, at the start of this run. */
  readonly #sentEarlier = new Set<string>();
  #searchedFrom: number;

  constructor(options: RedriverOptions) {
    this.#options = options;
    this.#searchedFrom = options.source.state.last_seq + 1;
  }

  /** Sends dead letters of the stream `holder` back in their order, and deletes them there. @throws {ToolError} */
  async sendBack(holder: StreamInfo, letters: readonly DeadLetter[]): Promise<void> {
    const [oldest] = letters;
    if (oldest === undefined) return;
    this.#check(holder, letters);
    await this.#searchSince(oldest.timestampUs / 1000 - CLOCK_SKEW_MS);
    const { headers } = await import('@nats-io/transport-node');
    const moves = letters.map(async (letter) => {
      await this.#publish(letter, originalHeaders(letter, headers()));
      await this.#delete(holder.config.name, letter.seq);
    });
    const outcomes = await Promise.allSettled(moves);
    const at = outcomes.findIndex(({ status }) => status === 'rejected');
    const failed = outcomes[at];
    if (failed?.status !== 'rejected') return;
    const problem = `message ${letters[at]!.seq} of ${holder.config.name}: ${describe(failed.reason)}`;
    throw new ToolError(`${problem}; run the command again to continue`, { cause: failed.reason });
  }

  #check({ config: holder }: StreamInfo, letters: readonly DeadLetter[]): void {
    const { source, subject: chosen } = this.#options;
    const {
      name,
      subjects = [],
      duplicate_window: window = 0,
      no_ack: noAck,
    } = source.config as Partial<StreamInfo['config']>;
    if (holder.deny_delete) throw new ToolError(`${holder.name} denies deletes, so each run would send all again`);
    if (window === 0 || noAck === true) {
      throw new ToolError(`${name} needs acknowledgements and a duplicate window, so that no message is sent twice`);
    }
    // Any publisher to the dead-letter stream can write these headers, so they must not lead out of the source.
    for (const { seq, originalSubject } of letters) {
      const subject = chosen ?? originalSubject;
      if (isLiteralSubject(subject) && subjects.some((each) => isSubjectSubset(subject, each))) continue;
      throw new ToolError(`message ${seq} of ${holder.name}: ${name} does not have the subject ${subject}; see --to`);
    }
  }

  /** Notes what earlier runs have sent since `sinceMs`, unless the duplicate window reaches back that far. */
  async #searchSince(sinceMs: number): Promise<void> {
    const { api, source } = this.#options;
    const { config, state } = source;
    if (Date.now() - sinceMs < fromNanos(config.duplicate_window)) return;
    const first = await singleMessage(api, config.name, { start_time: new Date(sinceMs).toISOString() });
    const from = Math.max(first?.seq ?? Infinity, state.last_seq + 1 - MAX_SEARCHED);
    for await (const messages of singleMessages(api, config.name, from, this.#searchedFrom - 1)) {
      for (const { headers } of messages) {
        const id = REDRIVEN_ID.exec(headers.toString())?.[1];
        if (id !== undefined) this.#sentEarlier.add(id);
      }
    }
    this.#searchedFrom = Math.min(from, this.#searchedFrom);
  }

  async #publish(letter: DeadLetter, headers: MsgHdrs): Promise<void> {
    const { client, source, subject = letter.originalSubject } = this.#options;
    const msgID = `redrive.${letter.headers.get(MSG_ID)}.${letter.seq}`;
    if (this.#sentEarlier.has(msgID)) return;
    await client.publish(subject, letter.payload, { msgID, headers, expect: { streamName: source.config.name } });
  }

  async #delete(stream: string, seq: number): Promise<void> {
    const { api } = this.#options;
    try {
      await api.request(`STREAM.MSG.DELETE.${stream}`, { seq, no_erase: true });
    } catch (error) {
      // Another run, a consumer or a limit may have removed it meanwhile.
      if ((await singleMessage(api, stream, { seq })) !== undefined) throw error;
    }
  }
}

/** Adds the headers of the original message to `headers`. Those that would steer the stream stay renamed. */
function originalHeaders(letter: DeadLetter, headers: MsgHdrs): MsgHdrs {
  for (const [name, values] of letter.headers) {
    if (name.startsWith('Nats-') || name.startsWith(DEAD_PREFIX)) continue;
    const original = isDeadLetterHeader(name) ? name.slice(ORIGINAL_PREFIX.length) : name;
    for (const value of values) headers.append(original, value);
  }
  return headers;
}
