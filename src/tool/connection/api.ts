/**
 * Sends the tool's requests to the JetStream API. The client library has methods for most of them, but adds and removes
 * fields of the answers. Here an answer stays as the server sent it, so that --json can print it.
 */
import type { MsgHdrs, NatsConnection } from '@nats-io/transport-node';
import { CALL_OVERDUE } from '../../base/api/api-errors.ts';
import { IF_CREATED_HEADER, IF_MIRROR_HEADER } from '../../base/api/call-conditions.ts';
import { CONDITIONS_HEADER } from '../../base/api/conditions.ts';
import { ApiRefusal, describe, isNoResponders, ToolError } from '../failure.ts';

/** How often a call is sent that the server refuses because it has waited too long behind others. */
const OVERDUE_ATTEMPTS = 10;

interface Answer {
  readonly error?: { readonly code: number; readonly err_code: number; readonly description: string };
}

interface Page extends Answer {
  readonly total: number;
  /** Maximum number of elements of a page, including those in `missing`. */
  readonly limit: number;
  readonly missing?: readonly string[] | null;
}

export interface PartialList<T> {
  readonly found: readonly T[];
  /** Names of the streams or consumers that exist, but did not answer. */
  readonly silent: readonly string[];
}

type Headers = Readonly<Record<string, string>>;
type Lists<T> = Readonly<Record<string, readonly T[] | null | undefined>>;

export interface ApiOptions {
  readonly prefix: string;
  readonly timeoutMs: number;
  readonly inboxPrefix?: string | undefined;
  /** Name of the server in errors, if several servers are asked. */
  readonly name?: string | undefined;
  /** Called with each request and each answer, for --trace. */
  readonly trace?: (line: string) => void;
  readonly condition?: Condition;
  /** Sent with each request. */
  readonly headers?: Headers;
}

/** The state of a stream that the sender expects the server to find (base/api/call-conditions.ts). */
export type Condition = { readonly created: string } | { readonly isMirror: true };

export class ApiClient {
  readonly connection: NatsConnection;
  readonly inboxPrefix: string | undefined;
  readonly #name: string | undefined;
  readonly #prefix: string;
  readonly #timeoutMs: number;
  readonly #trace: (line: string) => void;
  readonly #options: ApiOptions;

  constructor(connection: NatsConnection, options: ApiOptions) {
    const { prefix, timeoutMs, inboxPrefix, name, trace } = options;
    this.#options = options;
    this.#name = name;
    this.#trace = trace ?? ((): void => undefined);
    this.connection = connection;
    this.inboxPrefix = inboxPrefix;
    this.#prefix = prefix;
    this.#timeoutMs = timeoutMs;
  }

  /** Returns a client whose calls about a stream are refused once that no longer meets the condition. */
  onlyIf(condition: Condition): ApiClient {
    return new ApiClient(this.connection, { ...this.#options, condition });
  }

  /** Returns a client whose info and list calls also ask what is in trouble, if the server can tell. */
  withConditions(): ApiClient {
    if (!this.isOurs || this.connection.info?.headers !== true) return this;
    return new ApiClient(this.connection, { ...this.#options, headers: { [CONDITIONS_HEADER]: 'true' } });
  }

  /** Whether the server is Millrace: others refuse requests that ask for more than they know. */
  get isOurs(): boolean {
    const { go } = this.connection.info as { readonly go?: string };
    return go?.startsWith('go') === false;
  }

  /** The prefix by which an `external` mirror or source reaches the streams that this client does. */
  get externalPrefix(): string {
    const { domain } = this.connection.info as { readonly domain?: string };
    return this.#prefix === '$JS.API' && domain !== undefined ? `$JS.${domain}.API` : this.#prefix;
  }

  /** True for a `nats-server` before version 2.`minor`. */
  isBefore(minor: number): boolean {
    const [, major = '', own = ''] = /^(\d+)\.(\d+)/.exec(this.connection.info!.version) ?? [];
    return !this.isOurs && major === '2' && Number(own) < minor;
  }

  /**
   * Sends a request. `call` is its subject without the prefix, `T` the documented type of the answer.
   * @throws {ApiError} if the answer is an error
   */
  async request<T>(call: string, body?: unknown, further?: Headers): Promise<T & { readonly type: string }> {
    const payload = body === undefined ? '' : JSON.stringify(body);
    const { condition, headers: usual } = this.#options;
    const headers = (condition ?? usual ?? further) && (await headersOf(condition, { ...usual, ...further }));
    const options = { timeout: this.#timeoutMs, ...(headers && { headers }) };
    for (let attempt = 1; ; attempt++) {
      this.#trace(`>>> ${this.#prefix}.${call} ${payload}`);
      const message = await this.connection
        .request(`${this.#prefix}.${call}`, payload, options)
        .catch((error: unknown) => {
          throw this.#explained(error);
        });
      const answer = message.string();
      this.#trace(`<<< ${answer}`);
      // After any other error with this code, the call may have had its effect.
      const isOverdue = (JSON.parse(answer) as Answer).error?.description === CALL_OVERDUE.description;
      if (!isOverdue || attempt === OVERDUE_ATTEMPTS) return parseAnswer(answer, body) as T & { readonly type: string };
    }
  }

  #explained(error: unknown): unknown {
    if (isNoResponders(error)) {
      return new ToolError(`JetStream is not enabled on ${this.#name ?? 'this server'}`, { cause: error });
    }
    return this.#name === undefined ? error : new ToolError(`${this.#name}: ${describe(error)}`, { cause: error });
  }

  /** Requests all pages of a list, whose elements are in the field `key`. */
  async partialList<T>(call: string, key: string, filter: object = {}): Promise<PartialList<T>> {
    const found: T[] = [];
    const silent: string[] = [];
    for (let offset = 0; ;) {
      const page = await this.request<Page & Lists<T>>(call, { ...filter, offset });
      // A stream that did not answer is listed all the same, with an empty state.
      const isSilent = (each: T): boolean => page.missing?.includes((each as Named).config?.name ?? '') === true;
      found.push(...(page[key] ?? []).filter((each) => !isSilent(each)));
      silent.push(...(page.missing ?? []));
      offset += page.limit;
      if (!(page.limit > 0 && offset < page.total)) return { found, silent };
    }
  }

  /** Like `partialList`, for callers that act on the whole list. @throws {ToolError} if an element did not answer */
  async list<T>(call: string, key: string, filter: object = {}): Promise<readonly T[]> {
    const { found, silent } = await this.partialList<T>(call, key, filter);
    if (silent.length > 0) throw this.#explained(new ToolError(noAnswerFrom(silent)));
    return found;
  }
}

async function headersOf(condition: Condition | undefined, further: Headers): Promise<MsgHdrs> {
  const made = (await import('@nats-io/transport-node')).headers();
  for (const [name, value] of Object.entries(further)) made.set(name, value);
  if (condition === undefined) return made;
  if ('created' in condition) made.set(IF_CREATED_HEADER, condition.created);
  else made.set(IF_MIRROR_HEADER, 'true');
  return made;
}

interface Named {
  readonly config?: { readonly name?: string };
}

export function noAnswerFrom(names: readonly string[]): string {
  return `no answer from ${names.join(', ')}`;
}

/** `request`: the body that was answered. @throws {ApiError} if the answer is an error */
export function parseAnswer(text: string, request?: unknown): object {
  const answer = JSON.parse(text) as Answer;
  if (answer.error !== undefined) throw new ApiRefusal(answer.error.description, answer.error.err_code, request);
  return answer;
}
