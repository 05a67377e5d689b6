/**
 * Owns the broker's requests to JetStream in one account. They are ordinary messages with a reply subject, so the
 * streams may be on any node, or in another domain behind a leaf link. Each request gets exactly one outcome.
 */
import { writeDecimal } from '../../../base/bytes/byte-writing.ts';
import { randomToken } from '../../../base/random-token.ts';
import type { Timer } from '../../../base/runtime.ts';
import { Message, NO_BYTES } from '../../../protocol/index.ts';
import { type AccountSubjects, type Flushable, Source, streamsIn } from '../../router/index.ts';
import type { CaptureHandler, InPlaceReceiver, MessageInPlace, Publisher } from '../../router/types.ts';
import type { BrokerContext } from '../context.ts';
import { API_CODE, StoreError } from './store-error.ts';
import { Turns } from './turns.ts';

/** Further calls wait here, where their time limit doesn't run. Timeouts would feed a storm of reconnects. */
const CALLS_AT_ONCE = 256;
const CHECK_MS = 250;
const TOKEN_LENGTH = 12;
const MAX_NUMBER_DIGITS = 16;
const ZERO = 0x30;
const DOT = 0x2e;
/** Every answer with an error or a duplicate has one of these, and a plain acknowledgement neither. */
const NOT_PLAIN = ['"error"', '"duplicate"'].map((text) => Buffer.from(text));

/** A plain acknowledgement of a publish, which was not read any further. */
export const STORED = { seq: 0 } as const;

export interface Stored {
  readonly seq: number;
  /** True if an earlier request has stored a message with the same id. */
  readonly duplicate?: boolean;
}

/** Takes the outcome of a request. It is called in a later turn, and may publish. */
export interface Awaiting {
  answered(outcome: object | StoreError): void;
}

export interface Request {
  readonly subject: string;
  readonly headers: Buffer;
  readonly payload: Buffer;
  /** The one stream that gets the message. Undefined: the account's own stream for the subject, wherever it is. */
  readonly to?: CaptureHandler;
  /** True: the message is for a service, not for a stream. */
  readonly isCall?: boolean;
  /** Is paused if the stream falls behind. */
  readonly publisher?: Publisher | undefined;
  /** Whether other servers with such a stream get a copy, too. */
  readonly isShared?: boolean;
  /** False: the request is not repeated after half of its time. */
  readonly mayRepeat?: boolean;
  /** True: a plain acknowledgement is not parsed, and the outcome is `STORED`. */
  readonly isBulk?: boolean;
}

class Pending {
  readonly request: Request;
  readonly message: Message;
  readonly awaiting: Awaiting;
  readonly startedMs: number;
  wasTaken = false;
  wasRepeated = false;
  outcome: object | undefined;

  constructor(request: Request, message: Message, awaiting: Awaiting, startedMs: number) {
    this.request = request;
    this.message = message;
    this.awaiting = awaiting;
    this.startedMs = startedMs;
  }
}

export class StreamLink implements InPlaceReceiver, Flushable {
  readonly pendingBytes = 0;
  readonly account: AccountSubjects;
  isClosed = false;
  /** Called when a message has found no stream. */
  onUnheard: (() => void) | undefined;
  readonly #context: BrokerContext;
  readonly #apiPrefix: string;
  readonly #isRemote: boolean;
  readonly #replyPrefix: Buffer;
  /** The broker's traffic stays out of accounts that import this one's subjects, and is never mapped. */
  readonly #source: Source;
  readonly #pastStreams: Source;
  /** Oldest first. */
  readonly #pending = new Map<number, Pending>();
  #answered: Pending[] = [];
  #lastNumber = 0;
  #lastAnswerMs = 0;
  #timer: Timer | undefined;
  readonly #calls = new Turns(CALLS_AT_ONCE);
  readonly #unsubscribe: () => void;

  /** `domain`: the JetStream domain that holds the streams. Undefined: this cluster does. */
  constructor(context: BrokerContext, account: string, domain: string | undefined) {
    const replyPrefix = `$MQTT.JSA.${randomToken(context.runtime, TOKEN_LENGTH)}.`;
    this.account = context.router.account(account);
    this.#context = context;
    this.#apiPrefix = domain === undefined ? '$JS.API.' : `$JS.${domain}.API.`;
    this.#isRemote = domain !== undefined;
    this.#replyPrefix = Buffer.from(replyPrefix);
    this.#source = new Source('broker', this.account);
    this.#pastStreams = new Source('broker', this.account).passingStreams();
    this.#unsubscribe = context.router.subscribeInPlace(account, `${replyPrefix}*`, this);
  }

  /** False if no request was answered within the time limit of one. */
  get isAnswering(): boolean {
    return this.#context.runtime.monotonicMs() - this.#lastAnswerMs < this.#context.options().apiTimeoutMs;
  }

  /** Calls the API. `name` is the subject after its prefix. @throws {StoreError} */
  call<T>(name: string, body?: object): Promise<T> {
    const { runtime } = this.#context;
    const askedMs = runtime.monotonicMs();
    const payload = body === undefined ? NO_BYTES : Buffer.from(JSON.stringify(body));
    return this.#calls.run(() => {
      const silentMs = runtime.monotonicMs() - Math.max(askedMs, this.#lastAnswerMs);
      if (silentMs >= this.#context.options().apiTimeoutMs) throw noAnswer(name);
      return this.ask<T>({ subject: this.#apiPrefix + name, headers: NO_BYTES, payload, isCall: true });
    });
  }

  /** @throws {StoreError} */
  store(request: Request): Promise<Stored> {
    return this.ask(request);
  }

  /** @throws {StoreError} */
  ask<T>(request: Request): Promise<T> {
    return new Promise((resolve, reject) => {
      this.send(request, {
        answered: (outcome) => {
          if (outcome instanceof StoreError) reject(outcome);
          else resolve(outcome as T);
        },
      });
    });
  }

  /** Like `store`, without a promise. The request's buffers are copied. */
  send(request: Request, awaiting: Awaiting): void {
    const { runtime, memoryBudget } = this.#context;
    const number = ++this.#lastNumber;
    const pending = new Pending(request, this.#messageOf(request, number), awaiting, runtime.monotonicMs());
    memoryBudget.shares.publishes.charge(pending.message.buffer.length);
    this.#pending.set(number, pending);
    if (this.isClosed) {
      this.#settle(number, pending, new StoreError(API_CODE.unavailable, 'the server is stopping'));
      return;
    }
    this.#timer ??= runtime.after(CHECK_MS, this.#check);
    this.#attempt(pending);
    if (request.isShared === true && this.#localStream(pending.message) !== undefined) {
      const copy = new Message();
      copy.assign(pending.message);
      copy.replyEnd = copy.replyStart;
      this.#context.router.path.publish(this.#pastStreams, copy);
    }
  }

  /** Publishes a message that needs no answer, such as an ack. Both are byte strings. */
  tell(subject: string, payload = ''): void {
    const buffer = Buffer.from(subject + payload, 'latin1');
    const message = new Message();
    message.setBuffer(buffer);
    message.subjectEnd = subject.length;
    message.setBody(buffer, subject.length, subject.length, buffer.length);
    this.#context.router.path.publish(this.#source, message);
  }

  receive(message: MessageInPlace): void {
    const { subjectBuffer, subjectStart, subjectEnd, buffer, payloadStart, payloadEnd } = message;
    let number = 0;
    for (let at = subjectEnd - 1, scale = 1; at > subjectStart && subjectBuffer[at] !== DOT; at--, scale *= 10)
      number += (subjectBuffer[at]! - ZERO) * scale;
    const pending = this.#pending.get(number);
    if (pending === undefined) return;
    // The status "no responders" has headers and no payload.
    if (payloadEnd === payloadStart && message.headersEnd > message.headersStart) {
      pending.wasTaken = false;
      return;
    }
    const answer = buffer.subarray(payloadStart, payloadEnd);
    const isPlain =
      pending.request.isBulk === true && !answer.includes(NOT_PLAIN[0]!) && !answer.includes(NOT_PLAIN[1]!);
    const outcome = isPlain ? STORED : parseAnswer(answer, pending.wasRepeated);
    if (outcome instanceof StoreError && outcome.isPassing && pending.request.mayRepeat !== false)
      pending.wasTaken = false;
    else this.#settle(number, pending, outcome);
  }

  flush(): void {
    const answered = this.#answered;
    this.#answered = [];
    if (answered.some(({ outcome }) => !(outcome instanceof StoreError && outcome.isPassing)))
      this.#lastAnswerMs = this.#context.runtime.monotonicMs();
    for (const { awaiting, outcome } of answered) awaiting.answered(outcome!);
  }

  /** Fails all open and later requests. */
  close(): void {
    this.isClosed = true;
    this.#timer?.cancel();
    this.#unsubscribe();
    for (const [number, pending] of this.#pending) this.#settle(number, pending, noAnswer(pending.request.subject));
  }

  #messageOf({ subject, headers, payload }: Request, number: number): Message {
    const prefix = this.#replyPrefix;
    const size = prefix.length + MAX_NUMBER_DIGITS + Buffer.byteLength(subject) + headers.length + payload.length;
    const buffer = Buffer.allocUnsafe(size);
    const subjectStart = writeDecimal(buffer, prefix.copy(buffer), number);
    const headersStart = subjectStart + buffer.write(subject, subjectStart);
    const payloadStart = headersStart + headers.copy(buffer, headersStart);
    const message = new Message();
    message.setReply(buffer, 0, subjectStart);
    message.setSubject(buffer, subjectStart, headersStart);
    message.setBody(buffer, headersStart, payloadStart, payloadStart + payload.copy(buffer, payloadStart));
    return message;
  }

  /** Only the stream gets the reply subject. A subscriber or another server's stream could answer in its place. */
  #attempt(pending: Pending): void {
    const { request, message } = pending;
    const isCall = request.isCall === true;
    const stream = request.to ?? (isCall ? undefined : this.#localStream(message));
    if (stream !== undefined)
      pending.wasTaken = stream.capture(message, request.publisher ?? this.account.ownPublisher);
    else pending.wasTaken = this.#context.router.path.publish(this.#source, message);
    if (stream === undefined && !isCall && !(pending.wasTaken && this.#isRemote)) this.onUnheard?.();
  }

  #localStream({ buffer, subjectStart, subjectEnd }: Message): CaptureHandler | undefined {
    return this.#isRemote ? undefined : streamsIn(this.account.match(buffer, subjectStart, subjectEnd))[0];
  }

  /** A leader that fails answers nothing, so a request is repeated once, when its successor is probably elected. */
  readonly #check = (): void => {
    const nowMs = this.#context.runtime.monotonicMs();
    const { apiTimeoutMs } = this.#context.options();
    for (const [number, pending] of this.#pending) {
      const ageMs = nowMs - pending.startedMs;
      if (ageMs < CHECK_MS) break;
      if (ageMs >= apiTimeoutMs) {
        this.#settle(number, pending, noAnswer(pending.request.subject));
      } else if (pending.request.mayRepeat === false) {
        continue;
      } else if (!pending.wasTaken || (!pending.wasRepeated && ageMs >= apiTimeoutMs / 2)) {
        pending.wasRepeated ||= pending.wasTaken;
        this.#attempt(pending);
      }
    }
    this.#timer = this.#pending.size === 0 ? undefined : this.#context.runtime.after(CHECK_MS, this.#check);
  };

  #settle(number: number, pending: Pending, outcome: object): void {
    this.#pending.delete(number);
    this.#context.memoryBudget.shares.publishes.release(pending.message.buffer.length);
    pending.outcome = outcome;
    if (this.#answered.push(pending) === 1) this.#context.turnEnd.add(this);
  }
}

function noAnswer(subject: string): StoreError {
  return new StoreError(API_CODE.unavailable, `no answer in time to ${subject}`);
}

/** A duplicate of the request's own first attempt is not reported as one. */
function parseAnswer(answer: Buffer, wasRepeated: boolean): object {
  if (answer.length === 0) return {};
  try {
    const json = JSON.parse(answer.toString()) as { error?: { err_code?: number; description?: string } };
    if (json.error !== undefined) return new StoreError(json.error.err_code ?? 0, String(json.error.description));
    return wasRepeated ? { ...json, duplicate: false } : json;
  } catch {
    return new StoreError(0, 'the answer is not JSON');
  }
}
