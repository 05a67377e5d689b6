/**
 * Checks permissions for every publish that a client causes: its own, one from the console, and one that the MQTT
 * broker makes for it later, such as a will. The gate judges the subject after the account's mappings, and the
 * destination of a trace, by the rights of that moment.
 *
 * Only the gate has a source with the reach of a `client`, and only the gate makes the type `Permitted`.
 */
import type { Runtime } from '../base/runtime.ts';
import { isServerReply, isServerSubject, Message } from '../protocol/index.ts';
import type { AccountSubjects } from './account-subjects.ts';
import { AllowedAnswers } from './allowed-answers.ts';
import type { MessagePath } from './message-path.ts';
import { REACH_FROM } from './reach.ts';
import { Source } from './source.ts';
import { type TraceRequest, traceRequest } from './trace/trace-headers.ts';
import type { TracedMessages } from './trace/traced-messages.ts';
import type { Publisher, PublishRights } from './types.ts';

/** In an inbox, this mark is followed by the subject on which the server will publish the answer again. */
export const RELAY_MARK = '.$FOR.';

declare const SEAL: unique symbol;
type Sealed<T> = T & { readonly [SEAL]: true };
/** Its subject is sealed too, so a copy with another subject is not permitted. */
export type Permitted<T> = Sealed<T> & (T extends { subject: string } ? { readonly subject: Sealed<string> } : unknown);

export interface Violation {
  readonly of: 'subject' | 'reply';
  /** A byte string. */
  readonly subject: string;
}

/**
 * `answered`: the client has had the right to answer on this subject when it sent the message. `derived`: the server
 * adds this message to a permitted one, so only a deny rule forbids it.
 */
export type Ground = 'answered' | 'derived';

export interface GateParts {
  readonly runtime: Runtime;
  readonly path: MessagePath;
  readonly traced: TracedMessages;
  readonly account: AccountSubjects;
}

export interface GateSettings {
  /** Undefined: the client's connection has ended. */
  readonly publisher?: Publisher | undefined;
  /** No subject with this beginning is permitted, whatever the rights say. */
  readonly reserved?: string;
}

export class PublishGate {
  /** Undefined: the user has no additional permission to answer requests. */
  answers: AllowedAnswers | undefined;
  /** Why the last message was refused. Undefined: it was not. */
  violation: Violation | undefined;
  /** False if the last admitted message had the subject of the one before. */
  isNewSubject = true;
  /** The trace that the last admitted message asks for. */
  trace: TraceRequest | undefined;
  readonly #parts: GateParts;
  readonly #source: Source;
  readonly #reserved: string | undefined;
  #rights: PublishRights;
  #isSubjectRefused = false;
  #isSubjectStale = true;

  constructor(parts: GateParts, rights: PublishRights, { publisher, reserved }: GateSettings) {
    this.#parts = parts;
    this.#source = new Source('server', parts.account, publisher);
    this.#source.reach = REACH_FROM.client;
    this.#reserved = reserved;
    this.#rights = rights;
    this.changeRights(rights);
  }

  get account(): AccountSubjects {
    return this.#parts.account;
  }

  changeRights(rights: PublishRights): void {
    this.#rights = rights;
    const { responses } = rights;
    this.answers = responses && (this.answers?.change(responses) ?? new AllowedAnswers(this.#parts.runtime, responses));
    this.forgetSubject();
  }

  /** Call it when the account's mappings may have changed. */
  forgetSubject(): void {
    this.#isSubjectStale = true;
  }

  /** Maps and judges a message. Undefined: see `violation`. `repeatsSubject`: the last one had the same subject. */
  admit(given: Message, repeatsSubject: boolean): Permitted<Message> | undefined {
    const source = this.#source;
    const isSame = repeatsSubject && !this.#isSubjectStale;
    const wasMapped = source.mapping !== undefined;
    const message = this.#parts.path.map(source, given, isSame);
    const { buffer, subjectStart, subjectEnd } = message;
    // A device's messages have the broker's headers.
    message.isFromClient = this.#reserved === undefined;
    this.#isSubjectStale = false;
    this.isNewSubject = !isSame || wasMapped || source.mapping !== undefined;
    if (this.isNewSubject) {
      this.#isSubjectRefused = !this.allows(buffer, subjectStart, subjectEnd);
      const isMereAnswer = this.#isSubjectRefused && !isServerReply(buffer, subjectStart, subjectEnd);
      source.reach = isMereAnswer ? REACH_FROM.responder : REACH_FROM.client;
    }
    const hasHeaders = message.payloadStart > message.headersStart;
    this.trace = hasHeaders ? this.#parts.traced.request(source.account, message) : undefined;
    this.violation = this.#violationOf(message);
    return this.violation === undefined ? (message as Permitted<Message>) : undefined;
  }

  #violationOf({ buffer, subjectStart, subjectEnd, replyStart, replyEnd }: Message): Violation | undefined {
    if (this.#isSubjectRefused && !this.#takesAnswer(buffer.subarray(subjectStart, subjectEnd)))
      return { of: 'subject', subject: buffer.toString('latin1', subjectStart, subjectEnd) };
    if (replyEnd > replyStart && isServerReply(buffer, replyStart, replyEnd))
      return { of: 'reply', subject: buffer.toString('latin1', replyStart, replyEnd) };
    return this.trace && this.#traceViolation(this.trace);
  }

  /** Routes the message that `admit` has just returned for `given`. Returns false if there was no receiver. */
  publish(message: Permitted<Message>, given: Message): boolean {
    const { trace } = this;
    const source = this.#source;
    if (trace !== undefined) return this.#parts.traced.publish(source, { given, message, trace });
    return this.#parts.path.deliver(source, source.match(message), message);
  }

  /** Publishes the trace that a refused message asks for, if its destination is permitted. */
  traceRefusal(given: Message, error: string): void {
    const { traced, account } = this.#parts;
    const trace = given.payloadStart > given.headersStart ? traced.request(account, given) : undefined;
    // A client may not fill the account's own traces with subjects that it can't publish to.
    if (trace?.isOwn === true && trace.destination !== '' && this.#traceViolation(trace) === undefined)
      traced.refused(this.#source, { given, trace }, error);
  }

  /** Applies the account's mappings, for a later `permit`. Undefined: a mapping has chosen to lose the message. */
  map(subject: string): string | undefined {
    if (this.account.mappings === undefined) return subject;
    const given = new Message();
    given.setBuffer(Buffer.from(subject));
    given.subjectEnd = given.buffer.length;
    const { subjectBuffer, subjectStart, subjectEnd } = this.#parts.path.map(this.#source, given, false);
    this.forgetSubject();
    if (this.#source.mapping !== undefined && this.#source.isLost) return undefined;
    return subjectBuffer.toString('utf8', subjectStart, subjectEnd);
  }

  /** Judges a message that its caller will route as it is, with these headers. Undefined: see `violation`. */
  permit<T extends { readonly subject: string }>(
    message: T,
    headers: Buffer,
    ground?: Ground,
  ): Permitted<T> | undefined {
    const subject = Buffer.from(message.subject);
    const trace = traceRequest(headers, 0, headers.length);
    this.violation =
      this.allows(subject) || this.#hasGround(subject, ground)
        ? trace && this.#traceViolation(trace)
        : { of: 'subject', subject: subject.toString('latin1') };
    return this.violation === undefined ? (message as Permitted<T>) : undefined;
  }

  /** Whether the permissions themselves include the subject in buffer[start, end). */
  allows(buffer: Buffer, start = 0, end = buffer.length): boolean {
    return mayPublish(this.#rights, buffer, start, end) && !this.#isReserved(buffer, start, end);
  }

  #hasGround(subject: Buffer, ground: Ground | undefined): boolean {
    if (ground === undefined) return this.#takesAnswer(subject);
    if (ground === 'answered') return this.answers !== undefined && this.#isOrdinary(subject);
    return this.#rights.permissions?.deniesPublish?.(subject.toString('latin1')) !== true;
  }

  /** Counts an answer to a request that was delivered to this client. It needs no permission for its subject. */
  #takesAnswer(subject: Buffer): boolean {
    return this.answers !== undefined && this.#isOrdinary(subject) && this.answers.take(subject.toString('latin1'));
  }

  #isOrdinary(subject: Buffer): boolean {
    return !isServerSubject(subject, 0, subject.length) && !this.#isReserved(subject, 0, subject.length);
  }

  #isReserved(buffer: Buffer, start: number, end: number): boolean {
    const reserved = this.#reserved;
    if (reserved === undefined || buffer[start] !== reserved.charCodeAt(0)) return false;
    return buffer.toString('latin1', start, end).startsWith(reserved);
  }

  /** This server or a linked one publishes the trace in the client's name. */
  #traceViolation({ destination, isOwn }: TraceRequest): Violation | undefined {
    const isAllowed = destination === '' || !isOwn || this.allows(Buffer.from(destination, 'latin1'));
    return isAllowed ? undefined : { of: 'subject', subject: destination };
  }
}

/** Whether a user may publish to the subject in buffer[start, end), which is the one after the account's mappings. */
export function mayPublish(rights: PublishRights, buffer: Buffer, start = 0, end = buffer.length): boolean {
  const { permissions, isSystemAccount } = rights;
  if (!isSystemAccount && isServerSubject(buffer, start, end)) return false;
  if (permissions === undefined) return true;
  const subject = buffer.toString('latin1', start, end);
  return permissions.mayPublish(subject) && mayRelay(permissions, subject);
}

/** An answer to an inbox with `RELAY_MARK` also needs the permission for the subject after that mark. */
export function mayRelay(permissions: NonNullable<PublishRights['permissions']>, subject: string): boolean {
  const at = subject.startsWith('_INBOX.') ? subject.indexOf(RELAY_MARK) : -1;
  return at < 0 || permissions.mayPublish(subject.slice(at + RELAY_MARK.length));
}
