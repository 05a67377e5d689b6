/**
 * Acts for a user of the console. It logs in like a client, with the credentials that the page sends, and sends
 * messages and API requests in the user's account, within the user's permissions.
 */
import { STREAM_NOT_FOUND } from '../../base/api/api-errors.ts';
import { IF_CREATED_HEADER } from '../../base/api/call-conditions.ts';
import { parseTimeUs } from '../../base/time/go-time.ts';
import { byteString } from '../../base/text/byte-string.ts';
import { parseObject } from '../../base/text/json-fields.ts';
import type { Runtime } from '../../base/runtime.ts';
import { randomToken } from '../../base/text/random-token.ts';
import type { Rights } from '../../console/shapes.ts';
import type { Authenticator, Identity, Refusal } from '../../server/index.ts';
import { DEFAULT_OPTIONS, type Credentials } from '../../protocol/index.ts';
import { mayPublish, type Router } from '../../router/index.ts';
import { CONSOLE_CALL_TIMEOUT_MS, CONSOLE_LOGIN_TIMEOUT_MS } from '../time-limits.ts';
import { ConsoleError, Unanswered } from './console-error.ts';

const API = '$JS.API.';
const NO_RESPONDERS = 'NATS/1.0 503';
const NO_ANSWER = 'JetStream does not answer';
const STREAM_REPLACED = 'The stream was deleted or created again since the page showed it';
const CLIENT_NAME = 'Millrace console';
const INBOX = '_INBOX.console.';

export interface SessionParts {
  readonly router: Pick<Router, 'subscribe' | 'publishAsClient' | 'tellService' | 'flushSoon'>;
  /** Returns the server's limit. */
  readonly maxPayloadBytes: () => number;
  readonly authenticator: Authenticator;
  readonly runtime: Runtime;
}

export type LoginRefusal = Pick<Refusal, 'user' | 'why'> & Partial<Pick<Refusal, 'reason'>>;

export interface SessionRequest {
  readonly subject: string;
  /** A header block including its blank line. */
  readonly headers?: Buffer;
  readonly payload: Buffer;
}

interface ApiAnswer {
  readonly error?: { readonly code?: number; readonly err_code?: number; readonly description?: string };
}

export class UserSession {
  readonly identity: Identity;
  readonly #parts: SessionParts;
  /** Empty: requests are for whichever stream has the name. */
  readonly #created: string;
  readonly #host: string;

  private constructor(identity: Identity, host: string, parts: SessionParts, created = '') {
    this.#host = host;
    this.#created = created;
    this.identity = identity;
    this.#parts = parts;
  }

  /** Logs in. `authorization`: this header of the request. */
  static async open(
    authorization: string | undefined,
    host: string,
    parts: SessionParts,
  ): Promise<UserSession | LoginRefusal> {
    const credentials = readCredentials(authorization);
    if (credentials === undefined) return { user: '', why: 'the request has no credentials' };
    const options = { ...DEFAULT_OPTIONS, name: CLIENT_NAME, credentials };
    const attempt = { options, nonce: undefined, host, connectionType: 'STANDARD' as const, tokenMayBeJwt: true };
    return new Promise((resolve) => {
      const timer = parts.runtime.after(CONSOLE_LOGIN_TIMEOUT_MS, () => {
        withdraw?.();
        resolve({ user: '', why: 'the login took too long', reason: 'Authentication Timeout' });
      });
      const withdraw = parts.authenticator.authenticate(attempt, (outcome) => {
        timer.cancel();
        if (outcome.kind === 'refused') resolve(outcome);
        else if (outcome.identity.maxConnections !== 0) resolve(new UserSession(outcome.identity, host, parts));
        else resolve({ user: outcome.identity.user, why: 'the account allows no connections' });
      });
    });
  }

  /** Returns a session whose requests a stream refuses unless it has this creation time. Empty: any stream will do. */
  expecting(created: string): UserSession {
    if (created !== '' && parseTimeUs(created) === undefined)
      throw new ConsoleError(400, "A stream's creation time must be a time in RFC 3339");
    return new UserSession(this.identity, this.#host, this.#parts, created);
  }

  /**
   * Sends a request to the JetStream API. `operation`: for example `STREAM.PURGE.ORDERS`; `T`: the documented type of
   * the answer. @throws {ConsoleError} also if the API answers with an error
   */
  async ask<T extends object = object>(operation: string, body: object = {}, noAnswer = NO_ANSWER): Promise<T> {
    const headers = headerBlock(this.#created === '' ? [] : [`${IF_CREATED_HEADER}: ${this.#created}`]);
    const request = { subject: API + operation, headers, payload: Buffer.from(JSON.stringify(body)) };
    try {
      return (await this.#request(request, () => true, noAnswer)) as T;
    } catch (error) {
      const isMissing = error instanceof ConsoleError && error.apiCode === STREAM_NOT_FOUND.errCode;
      throw isMissing && this.#created !== '' ? new ConsoleError(409, STREAM_REPLACED) : error;
    }
  }

  /** Like `ask`, for any API of the server. `noAnswer`: the error's text if there is no answer. */
  askAt(subject: string, body: object, noAnswer: string): Promise<object> {
    return this.#request({ subject, payload: Buffer.from(JSON.stringify(body)) }, () => true, noAnswer);
  }

  /** Whether the user may send this request to the JetStream API. */
  mayAsk(operation: string): boolean {
    return mayPublish(this.identity, Buffer.from(API + operation));
  }

  /** @throws {ConsoleError} unless `mayAsk` */
  checkMayAsk(operation: string): void {
    if (!this.mayAsk(operation)) throw notPermitted(API + operation);
  }

  /** Returns the rules for publishing. They allow nothing to a user who could not receive the answers. */
  publishRules(): Pick<Rights, 'allow' | 'deny'> {
    const { allow = ['>'], deny = [] } = this.identity.permissions?.options?.publish ?? {};
    return { allow: this.#maySubscribe(`${INBOX}any`) ? allow : [], deny };
  }

  /** Publishes a message, and resolves with its sequence when a stream has stored it. @throws {ConsoleError} */
  async store(message: SessionRequest): Promise<{ readonly seq: number; readonly isDuplicate: boolean }> {
    // Subscribers of the subject get the message too, and may answer before the stream does.
    const ack = await this.#request(message, (answer) => 'stream' in answer || answer.error?.err_code !== undefined);
    const { seq, duplicate = false } = ack as { readonly seq: number; readonly duplicate?: boolean };
    return { seq, isDuplicate: duplicate };
  }

  get maxPayloadBytes(): number {
    return Math.min(this.#parts.maxPayloadBytes(), this.identity.maxPayload ?? Infinity);
  }

  /** Publishes a message that gets no answer. @throws {ConsoleError} */
  publish(message: SessionRequest): void {
    if (!this.#send(message, '')) throw new ConsoleError(503, NO_ANSWER);
  }

  /** Hands an ack to the account's own consumer, if the user would be allowed to publish it. @throws {ConsoleError} */
  ack(message: SessionRequest): void {
    const { router } = this.#parts;
    this.#checkSize(message);
    if (!mayPublish(this.identity, Buffer.from(message.subject))) throw notPermitted(message.subject);
    const isTaken = router.tellService(this.identity.account, { ...message, subject: byteString(message.subject) });
    if (!isTaken) throw new ConsoleError(503, NO_ANSWER);
    router.flushSoon();
  }

  /** Resolves with the first answer that is a JSON object and `isAwaited`. */
  async #request(
    message: SessionRequest,
    isAwaited: (answer: ApiAnswer) => boolean,
    noAnswer = NO_ANSWER,
  ): Promise<ApiAnswer> {
    const { account } = this.identity;
    const { router, runtime } = this.#parts;
    const reply = INBOX + randomToken(runtime);
    if (!this.#maySubscribe(reply)) {
      throw new ConsoleError(403, `The user may not subscribe to ${INBOX}>`);
    }
    const answer = await new Promise<ApiAnswer | undefined>((resolve) => {
      const stopWaiting = (): void => {
        unsubscribe();
        timer.cancel();
      };
      const finish = (result: ApiAnswer | undefined): void => {
        stopWaiting();
        resolve(result);
      };
      const timer = runtime.after(CONSOLE_CALL_TIMEOUT_MS, () => {
        finish(undefined);
      });
      const unsubscribe = router.subscribe(account, reply, ({ headers, payload }) => {
        const parsed = parseObject(payload);
        if (parsed !== undefined && isAwaited(parsed)) finish(parsed);
        else if (headers.toString('latin1').startsWith(NO_RESPONDERS)) finish(undefined);
      });
      let isSent = false;
      try {
        isSent = this.#send(message, reply);
      } finally {
        // A refusal rejects the promise, once the wait has ended.
        if (!isSent) stopWaiting();
      }
      if (!isSent) resolve(undefined);
    });
    if (answer === undefined) throw new Unanswered(noAnswer);
    const { error } = answer;
    if (error === undefined) return answer;
    throw new ConsoleError(error.code ?? 500, error.description ?? 'JetStream refused', error.err_code);
  }

  #maySubscribe(inbox: string): boolean {
    const { permissions, maxSubscriptions } = this.identity;
    return permissions?.maySubscribe(inbox, undefined) !== false && maxSubscriptions !== 0;
  }

  /** Returns false if there was no receiver. @throws {ConsoleError} if a client of this user would be refused */
  #send(message: SessionRequest, reply: string): boolean {
    const { router } = this.#parts;
    const { identity } = this;
    this.#checkSize(message);
    const given = { ...message, subject: byteString(message.subject), reply };
    const description = { name: CLIENT_NAME, user: identity.user, host: this.#host, lang: '', version: '' };
    const outcome = router.publishAsClient(identity.account, given, identity, description);
    if (outcome === 'refused') throw notPermitted(message.subject);
    router.flushSoon();
    return outcome === 'taken';
  }

  #checkSize({ headers, payload }: SessionRequest): void {
    const limit = this.maxPayloadBytes;
    if (payload.length + (headers?.length ?? 0) > limit) {
      throw new ConsoleError(413, `The message is larger than max_payload, which is ${limit} bytes`);
    }
  }
}

/** Returns a header block. `lines`: byte strings of the form `Name: value`. */
export function headerBlock(lines: readonly string[]): Buffer {
  return Buffer.from(lines.length === 0 ? '' : ['NATS/1.0', ...lines, '', ''].join('\r\n'), 'latin1');
}

function notPermitted(subject: string): ConsoleError {
  return new ConsoleError(403, `The user may not publish to ${subject}`);
}

/** Reads credentials from the header. Undefined: there are none. */
function readCredentials(authorization = ''): Credentials | undefined {
  const [scheme = '', value = ''] = authorization.split(' ');
  if (value === '') return undefined;
  const none = DEFAULT_OPTIONS.credentials;
  if (scheme === 'Bearer') return { ...none, authToken: Buffer.from(value, 'base64').toString('utf8') };
  const [user = '', ...rest] = Buffer.from(value, 'base64').toString('utf8').split(':');
  return scheme === 'Basic' && user !== '' ? { ...none, user, pass: rest.join(':') } : undefined;
}
