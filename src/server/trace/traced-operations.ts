/**
 * Logs the operations that a client sends. While the protocol is logged, it is placed between the parser and the
 * session.
 */
import { printable } from '../../logging/index.ts';
import { type Message, type OperationHandler, type ParseFailure, parseConnectOptions } from '../../protocol/index.ts';
import type { ClientTrace } from './client-trace.ts';

const SECRET_FIELDS = new Set(['pass', 'auth_token', 'jwt', 'nkey', 'sig']);
/** Matches a string, and also its value if the string is the name of a field with a text. */
const STRING_FIELD = /"((?:[^"\\]|\\.)*)"(?:(\s*:\s*)"(?:[^"\\]|\\.)*")?/g;
const UNREADABLE = '{[REDACTED]}';

export class TracedOperations implements OperationHandler {
  readonly #handler: OperationHandler;
  readonly #trace: ClientTrace;
  readonly #userIsSecret: boolean;

  /** `userIsSecret`: the user name may be a token, and must not be logged. */
  constructor(handler: OperationHandler, trace: ClientTrace, options: { readonly userIsSecret: boolean }) {
    this.#handler = handler;
    this.#trace = trace;
    this.#userIsSecret = options.userIsSecret;
  }

  onPublish(message: Message, sameSubject: boolean): void {
    this.#trace.published(message);
    this.#handler.onPublish(message, sameSubject);
  }

  onLargeMessage(subject: Buffer, bytes: number): void {
    this.#handler.onLargeMessage?.(subject, bytes);
  }

  onSubscribe(subject: string, queue: string | undefined, sid: string): void {
    this.#trace.received('SUB', subject, ...(queue === undefined ? [] : [queue]), sid);
    this.#handler.onSubscribe(subject, queue, sid);
  }

  onUnsubscribe(sid: string, max: number): void {
    this.#trace.received('UNSUB', sid, ...(max > 0 ? [String(max)] : []));
    this.#handler.onUnsubscribe(sid, max);
  }

  onPing(): void {
    this.#trace.received('PING');
    this.#handler.onPing();
  }

  onPong(): void {
    this.#trace.received('PONG');
    this.#handler.onPong();
  }

  onConnect(json: Buffer): boolean {
    this.#trace.connecting(redactedConnect(json, this.#userIsSecret));
    return this.#handler.onConnect(json);
  }

  onMissingConnect(): void {
    this.#handler.onMissingConnect?.();
  }

  onFailure(failure: ParseFailure): void {
    this.#handler.onFailure(failure);
  }
}

/**
 * Returns the CONNECT without secrets. `userIsSecret`: old clients send their token as the user name. A malformed
 * CONNECT is left out completely, because it may have secrets anywhere.
 */
export function redactedConnect(json: Buffer, userIsSecret: boolean): string {
  if (parseConnectOptions(json) === undefined) return UNREADABLE;
  const text = json.toString('utf8').replace(STRING_FIELD, (field: string, name: string, colon?: string) => {
    if (colon === undefined) return field;
    const key = (JSON.parse(`"${name}"`) as string).toLowerCase();
    return SECRET_FIELDS.has(key) || (userIsSecret && key === 'user') ? `"${name}"${colon}"[REDACTED]"` : field;
  });
  return printable(text);
}
