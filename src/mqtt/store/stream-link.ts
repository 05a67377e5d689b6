/**
 * Sends the MQTT broker's requests to JetStream in one account. They are ordinary messages with a reply subject, so the
 * streams may be on any node, or in another domain behind a leaf link. Each request gets exactly one outcome.
 */
import { randomToken } from '../../base/text/random-token.ts';
import type { Timer } from '../../base/runtime.ts';
import { Semaphore } from '../../base/concurrency/semaphore.ts';
import { Message, NO_BYTES } from '../../protocol/index.ts';
import {
  type AccountSubjects,
  type CaptureHandler,
  type Flushable,
  type InPlaceReceiver,
  type MessageInPlace,
  passToServices,
  type Publisher,
  Source,
  streamsIn,
} from '../../router/index.ts';
import type { BrokerContext } from '../context.ts';
import { messageOf, type MessageParts } from '../message-layout.ts';
import { STREAM_CHECK_MS } from '../time-limits.ts';
import { OpenRequests } from './open-requests.ts';
import { API_CODE, asStoreError, StoreError } from './store-error.ts';

/**
 * Further calls wait here, where their time limit doesn't run. Timeouts would feed a storm of reconnects. The number
 * falls by one for each answer that takes more than `SLOW_SHARE` of the limit, and rises by one for each other.
 */
const CALLS_AT_ONCE = { min: 32, max: 256 };
const SLOW_SHARE = 0.2;
const TOKEN_LENGTH = 12;
const ZERO = 0x30;
const NINE = 0x39;
const DOT = 0x2e;
const LOWER_S = 0x73;

/** A plain acknowledgement of a publish, which was not read any further. */
export const STORED = { seq: 0 } as const;

/** The outcome of a request that was given up: see `Request.isOutdated`. */
export const OUTDATED = { isOutdated: true } as const;

export interface Stored {
  readonly seq: number;
  /** True if an earlier request has stored a message with the same id. */
  readonly duplicate?: boolean;
}

/** Takes the outcome of a request. It is called in a later turn, and may publish. */
export interface Awaiting {
  /** With `keepsOrder`: is set if the request has left at once, so that a later one would not share its fate. */
  hasLeft?: boolean;
  answered(outcome: object | StoreError): void;
}

export interface Request extends MessageParts {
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
  /**
   * True: this node also repeats the message as soon as its leader has failed, ahead of later ones. Those may be in
   * another submission, which the next leader would store long before half of the time is over.
   */
  readonly keepsOrder?: boolean;
  /** Is asked before each repetition. True: a later request has made this one needless. */
  readonly isOutdated?: (() => boolean) | undefined;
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
  /** With `keepsOrder`: the stream that took the latest attempt, and the submission in which it did. */
  stream: CaptureHandler | undefined;
  submission = 0;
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
  readonly #replyPrefix: string;
  /** The broker's traffic stays out of accounts that import this one's subjects, and is never mapped. */
  readonly #source: Source;
  readonly #pastStreams: Source;
  readonly #direct: Source;
  readonly #pending = new OpenRequests<Pending>();
  #answered: Pending[] = [];
  #lastAnswerMs = 0;
  #timer: Timer | undefined;
  readonly #calls = new Semaphore(CALLS_AT_ONCE.min);
  readonly #unsubscribe: () => void;

  /** `domain`: see `AccountEnvironment.remoteDomain`. */
  constructor(context: BrokerContext, account: string, domain: string | undefined) {
    const replyPrefix = `$MQTT.JSA.${randomToken(context.runtime, TOKEN_LENGTH)}.`;
    this.account = context.router.account(account);
    this.#context = context;
    this.#apiPrefix = domain ? `$JS.${domain}.API.` : '$JS.API.';
    this.#isRemote = domain !== undefined;
    this.#replyPrefix = replyPrefix;
    this.#source = new Source('broker', this.account);
    this.#pastStreams = new Source('broker', this.account).passingStreams();
    this.#direct = new Source('broker', this.account, this.account.directPublisher);
    this.#unsubscribe = context.router.subscribeInPlace(account, `${replyPrefix}*`, this);
  }

  /** False if no request was answered within the time limit of one. */
  get isAnswering(): boolean {
    return this.#context.runtime.monotonicMs() - this.#lastAnswerMs < this.#context.options().apiTimeoutMs;
  }

  /** Whether a message on this subject would find its stream, or a link that may lead to it. */
  reaches(subject: string): boolean {
    const match = this.account.match(Buffer.from(subject), 0, Buffer.byteLength(subject));
    return streamsIn(match).length > 0 || match.hops.some(({ peer }) => this.#isRemote || peer.kind === 'link');
  }

  /** Calls the API. `name` is the subject after its prefix. @throws {StoreError} */
  call<T>(name: string, body?: object, headers: Buffer = NO_BYTES): Promise<T> {
    const payload = body === undefined ? NO_BYTES : Buffer.from(JSON.stringify(body));
    return this.askQueued(this.#apiPrefix + name, () => ({ headers, payload, isCall: true }));
  }

  /**
   * Like `ask`, for requests that thousands of sessions may make at once. `content` is
   * called when the request's turn has come.
   */
  askQueued<T>(subject: string, content: () => Omit<Request, 'subject'>): Promise<T> {
    const { runtime } = this.#context;
    const askedMs = runtime.monotonicMs();
    const calls = this.#calls;
    return calls.run(async () => {
      const { apiTimeoutMs } = this.#context.options();
      const startedMs = runtime.monotonicMs();
      if (startedMs - Math.max(askedMs, this.#lastAnswerMs) >= apiTimeoutMs) throw noAnswer(subject);
      try {
        return await this.ask<T>({ subject, ...content() });
      } finally {
        const step = runtime.monotonicMs() - startedMs > apiTimeoutMs * SLOW_SHARE ? -1 : 1;
        calls.atOnce = Math.max(CALLS_AT_ONCE.min, Math.min(CALLS_AT_ONCE.max, calls.atOnce + step));
      }
    });
  }

  /** @throws {StoreError} */
  store(request: Request): Promise<Stored> {
    return this.ask(request);
  }

  /**
   * Whether the subject's stream remembers a message with this id. It reports a duplicate before it checks
   * expectations, so asking stores nothing. @throws {StoreError} if the stream doesn't answer
   */
  async hasMessage(messageId: string, where: Pick<Request, 'subject' | 'to'>): Promise<boolean> {
    const lines = `Nats-Expected-Last-Sequence:${Number.MAX_SAFE_INTEGER}\r\nNats-Msg-Id:${messageId}`;
    const headers = Buffer.from(`NATS/1.0\r\n${lines}\r\n\r\n`);
    const outcome = await this.store({ ...where, headers, payload: NO_BYTES }).catch(asStoreError);
    if (outcome instanceof StoreError && outcome.isPassing) throw outcome;
    return !(outcome instanceof StoreError);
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
    const number = this.#pending.nextNumber;
    const message = messageOf(request, `${this.#replyPrefix}${number}`);
    const pending = new Pending(request, message, awaiting, runtime.monotonicMs());
    memoryBudget.shares.publishes.charge(pending.message.buffer.length);
    this.#pending.add(pending);
    if (this.isClosed) {
      this.#settle(number, pending, new StoreError(API_CODE.unavailable, 'the server is stopping'));
      return;
    }
    this.#timer ??= runtime.after(STREAM_CHECK_MS, this.#check);
    if (this.#attempt(pending) && request.isShared === true) {
      const copy = new Message();
      copy.assign(pending.message);
      copy.replyEnd = copy.replyStart;
      this.#context.router.path.publish(this.#pastStreams, copy);
    }
  }

  /** Sends a message that needs no answer. An ack for a stream of this cluster stays in it. Both are byte strings. */
  tell(subject: string, payload = ''): void {
    const buffer = Buffer.from(subject + payload, 'latin1');
    const message = new Message();
    message.setBuffer(buffer);
    message.subjectEnd = subject.length;
    message.setBody(buffer, subject.length, subject.length, buffer.length);
    if (this.#isRemote || !passToServices(this.#direct, message))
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
    const isPlain = pending.request.isBulk === true && isPlainAck(buffer, payloadStart, payloadEnd);
    const outcome = isPlain ? STORED : parseAnswer(buffer.subarray(payloadStart, payloadEnd), pending.wasRepeated);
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

  /**
   * Only the stream gets the reply subject: a subscriber or another server's stream could answer in its place. Returns
   * false if the stream is not in this cluster, so that the message went through the router.
   */
  #attempt(pending: Pending): boolean {
    const { request, message } = pending;
    const isCall = request.isCall === true;
    const stream = request.to ?? (isCall ? undefined : this.#localStream(message));
    if (stream !== undefined)
      pending.wasTaken = stream.capture(message, request.publisher ?? this.account.ownPublisher, request.keepsOrder);
    else pending.wasTaken = this.#context.router.path.publish(this.#source, message);
    pending.stream = request.keepsOrder === true ? stream : undefined;
    if (pending.stream?.isCollecting === false) pending.awaiting.hasLeft = true;
    pending.submission = pending.stream?.latestSubmission ?? 0;
    if (stream === undefined && !isCall && !(pending.wasTaken && this.#isRemote)) this.onUnheard?.();
    return stream !== undefined;
  }

  #localStream({ buffer, subjectStart, subjectEnd }: Message): CaptureHandler | undefined {
    return this.#isRemote ? undefined : streamsIn(this.account.match(buffer, subjectStart, subjectEnd))[0];
  }

  /** A leader that fails answers nothing, so a request is repeated once, when its successor is probably elected. */
  readonly #check = (): void => {
    const nowMs = this.#context.runtime.monotonicMs();
    const { apiTimeoutMs } = this.#context.options();
    const slowStreams = new Set<CaptureHandler>();
    for (const [number, pending] of this.#pending) {
      const ageMs = nowMs - pending.startedMs;
      if (ageMs < STREAM_CHECK_MS) break;
      if (ageMs >= apiTimeoutMs) {
        this.#settle(number, pending, noAnswer(pending.request.subject));
      } else if (pending.request.mayRepeat === false) {
        continue;
      } else if (!pending.wasTaken || (!pending.wasRepeated && ageMs >= apiTimeoutMs / 2)) {
        // A repetition must not pass an earlier message that is held back below.
        if (pending.stream !== undefined && slowStreams.has(pending.stream)) continue;
        // While this node still tries to store the last attempt, a repetition would be stored as well.
        if (pending.wasTaken && pending.stream?.isWorkingOn?.(pending.submission) === true) {
          slowStreams.add(pending.stream);
          continue;
        }
        pending.wasRepeated ||= pending.wasTaken;
        if (pending.request.isOutdated?.() === true) this.#settle(number, pending, OUTDATED);
        else this.#attempt(pending);
      }
    }
    // Only now: if a stream gave a submission up during the loop, its later messages would be repeated first.
    for (const stream of slowStreams) stream.hurry?.();
    this.#timer = this.#pending.isEmpty ? undefined : this.#context.runtime.after(STREAM_CHECK_MS, this.#check);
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

/** Recognises `{"stream":…,"seq":N}`. A refusal begins with its error, and a duplicate ends with `true`. */
function isPlainAck(buffer: Buffer, start: number, end: number): boolean {
  return end - start > 2 && buffer[start + 2] === LOWER_S && buffer[end - 2]! >= ZERO && buffer[end - 2]! <= NINE;
}

/** A duplicate of the request's own first attempt is not reported as one. */
function parseAnswer(answer: Buffer, wasRepeated: boolean): object {
  if (answer.length === 0) return {};
  try {
    const json = JSON.parse(answer.toString()) as { error?: { err_code?: number; description?: string } };
    if (json.error !== undefined) return new StoreError(json.error.err_code ?? 0, String(json.error.description));
    return wasRepeated ? Object.assign(json, { duplicate: false }) : json;
  } catch {
    return new StoreError(0, 'the answer is not JSON');
  }
}
