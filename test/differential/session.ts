/**
 * Sends the requests of one program to one side, with the program's own names and connection, and returns the answers
 * as plain values.
 */
import type { RawClient, Reply } from '../rig/raw-client.ts';
import { waitFor } from '../harness/wait-for.ts';
import { errorCodeOf, type Json, type Message } from './program.ts';
import type { Side, SideOptions } from './side.ts';

/** Long, because the machine may be busy. Only a request that gets no answer waits for it. */
const ANSWER_TIMEOUT_MS = 60_000;
const NO_ANSWER: Json = { status: 'no answer' };
/** All names have the same length, because subjects count for `max_bytes`. */
const ID_DIGITS = 6;
const TEMPORARILY_UNAVAILABLE = 10008;

/** The part of a side that a session uses. The simulator has sides of its own. */
type Servers = Pick<Side, 'client'> & { readonly options: Pick<SideOptions, 'nodes' | 'restarts'> };

export class Session {
  readonly stream: string;
  readonly copy: string;
  readonly side: Servers;
  readonly #number: number;
  readonly #token: string;

  /** `number` is unique among all programs that the side ever runs. */
  constructor(side: Servers, number: number) {
    const id = number.toString(36).padStart(ID_DIGITS, '0');
    this.side = side;
    this.#number = number;
    this.#token = `p${id}`;
    this.stream = `S${id}`;
    this.copy = `C${id}`;
  }

  get isClustered(): boolean {
    return this.side.options.nodes > 1;
  }

  get #client(): RawClient {
    return this.side.client(this.#number);
  }

  /** Calls `$JS.API.<call>`, and returns the answer's JSON or status. Like a client, it asks again if a server is too busy. */
  api(call: string, body?: Json): Promise<Json> {
    return waitFor(`${call} being available`, async () => {
      const [reply] = await this.request(`$JS.API.${call}`, body === undefined ? '' : JSON.stringify(body));
      const answer = jsonOf(reply);
      return errorCodeOf(answer) !== TEMPORARILY_UNAVAILABLE && answer;
    });
  }

  async publish({ subject, payload, headers }: Message): Promise<Json> {
    const lines = headers && Object.entries(headers).map(([name, value]) => `${name}: ${value}`);
    const options = { headers: lines?.join('\r\n'), timeoutMs: ANSWER_TIMEOUT_MS };
    return jsonOf((await this.#client.request(this.#expand(subject), payload, options))[0]);
  }

  /** Collects answers until there are `most`, or one is a status. */
  request(subject: string, body: string, most = 1): Promise<readonly Reply[]> {
    const isComplete = (replies: readonly Reply[]): boolean =>
      replies.length >= most || statusOf(replies.at(-1)!) !== '';
    return this.#client.request(subject, this.#expand(body), { isComplete, timeoutMs: ANSWER_TIMEOUT_MS });
  }

  /** Takes a backup of the stream. Returns the answer, and the chunks unless it is an error. */
  async backUp(): Promise<{ readonly answer: Json; readonly chunks: readonly Buffer[] }> {
    const client = this.#client;
    const subject = `backup.${this.stream}`;
    const subscription = client.subscribe(subject);
    const { received } = subscription;
    const answer = await this.api(`STREAM.SNAPSHOT.${this.stream}`, { deliver_subject: subject });
    let confirmed = 0;
    if ('config' in answer) {
      await waitFor('the end of a backup', () => {
        for (const { replyTo } of received.slice(confirmed)) if (replyTo !== '') client.publish(replyTo);
        confirmed = received.length;
        return received.at(-1)?.bytes.length === 0;
      });
    }
    subscription.close();
    return { answer, chunks: received.slice(0, -1).map(({ bytes }) => bytes) };
  }

  /** Restores a backup, and returns the last answer. */
  async restore({ config, state }: Json, chunks: readonly Buffer[]): Promise<Json> {
    const begun = await this.api(`STREAM.RESTORE.${this.stream}`, { config, state });
    const subject = begun['deliver_subject'];
    if (typeof subject !== 'string') return begun;
    for (const chunk of chunks) await this.#client.request(subject, chunk);
    return jsonOf((await this.#client.request(subject))[0]);
  }

  #expand(text: string): string {
    return text.replaceAll('~', this.#token);
  }
}

/** The status of an answer, such as `404 No Messages`; empty if it has none. */
export function statusOf({ headers }: Reply): string {
  return headers.slice('NATS/1.0'.length, headers.indexOf('\r\n')).trim();
}

function jsonOf(reply: Reply | undefined): Json {
  if (reply === undefined) return NO_ANSWER;
  return reply.payload.startsWith('{') ? (JSON.parse(reply.payload) as Json) : { status: statusOf(reply) };
}
