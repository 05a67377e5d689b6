/** Receivers of messages inside the server: streams, services, and the server's own subscriptions. */
import type { Runtime } from '../base/runtime.ts';
import type { Message } from '../protocol/index.ts';
import { ImportedPublisher, withoutRequestInfo } from './imports/request-info.ts';
import type { ServiceImports } from './imports/service-imports.ts';
import type { MatchResult } from './match/match-result.ts';
import type { Source } from './source.ts';
import type { Handler, Sender, StreamImport, Subscriber, Subscription } from './subscription.ts';
import { untraced } from './trace/message-trace.ts';
import type { CaptureHandler, InPlaceReceiver, ReceivedMessage, ServiceHandler } from './types.ts';

export class StreamReceiver implements Handler {
  readonly kind = 'stream';
  readonly stream: CaptureHandler;
  readonly #imports: Pick<ServiceImports, 'leadAnswerBack'>;

  constructor(stream: CaptureHandler, imports: Pick<ServiceImports, 'leadAnswerBack'>) {
    this.stream = stream;
    this.#imports = imports;
  }

  get pendingBytes(): number {
    return this.stream.pendingBytes ?? 0;
  }

  take(given: Message, source: Sender, via: StreamImport | undefined): boolean {
    source.trace?.stored(this.stream.stream, given, via);
    if (source.trace?.only === true) return true;
    const message = inOneBuffer(via === undefined ? given : this.#asImported(given, source, via), source);
    return this.stream.capture(message, source.publisher ?? source.account.ownPublisher);
  }

  /**
   * Replaces or removes the subjects that the exporter has named, and that would take effect in the importing account:
   * the reply subject, and the destination of a trace, which is stored with the message.
   */
  #asImported(given: Message, { account, trace }: Sender, via: StreamImport): Message {
    const hasReply = given.replyEnd > given.replyStart;
    if (!hasReply && trace === undefined) return given;
    const message = trace === undefined ? given.copy() : given.copy(untraced(given));
    if (hasReply && !this.#imports.leadAnswerBack(message, { from: via.importer, to: account.name })) {
      message.replyEnd = message.replyStart;
    }
    return message;
  }
}

/** The streams of the account itself that capture a subject. */
export function streamsIn({ handlers }: MatchResult): CaptureHandler[] {
  const streams: CaptureHandler[] = [];
  for (const { subscriber, imported } of handlers)
    if (subscriber instanceof StreamReceiver && imported === undefined) streams.push(subscriber.stream);
  return streams;
}

export class ServiceReceiver implements Handler {
  readonly kind = 'service';
  readonly pendingBytes = 0;
  readonly #service: ServiceHandler;

  constructor(service: ServiceHandler) {
    this.#service = service;
  }

  take(message: Message, source: Sender): boolean {
    // A consumer's messages are not requests, even if it delivers them to the subject of a service.
    if (message.routedByOther) return false;
    if (source.trace?.only === true) return true;
    return this.#service.handle(inOneBuffer(message, source), source.publisher ?? source.account.ownPublisher);
  }
}

/** Passes a message to the services of the sender's account, and to no other receiver. False: none took it. */
export function passToServices(source: Source, message: Message): boolean {
  let taken = false;
  for (const { subscriber } of source.account.match(message.buffer, message.subjectStart, message.subjectEnd)
    .handlers) {
    if (subscriber.kind === 'service' && subscriber.take(message, source, undefined)) taken = true;
  }
  return taken;
}

/** Returns the message as streams and services need it: in one buffer, and without information about the client. */
function inOneBuffer(message: Message, { publisher }: Sender): Message {
  const { buffer, subjectBuffer, replyBuffer, headersStart, headersEnd } = message;
  if (headersEnd > headersStart && (publisher?.leaf !== undefined || publisher instanceof ImportedPublisher)) {
    const headers = buffer.subarray(headersStart, headersEnd);
    const own = withoutRequestInfo(headers);
    if (own !== headers) return message.copy(own);
  }
  return subjectBuffer === buffer && replyBuffer === buffer ? message : message.copy();
}

/** A subscription of the server itself. It gets messages from the whole cluster, like that of a client. */
export class OwnSubscriber implements Subscriber {
  readonly connectionId: number;
  readonly echo = true;
  readonly wantsNoResponders = false;
  #receiver: InPlaceReceiver | undefined;

  /** `connectionId` must not be the id of any client. */
  constructor(connectionId: number, receiver: InPlaceReceiver) {
    this.connectionId = connectionId;
    this.#receiver = receiver;
  }

  get pendingBytes(): number {
    return this.#receiver?.pendingBytes ?? 0;
  }

  deliver(subscription: Subscription, message: Message): boolean {
    if (subscription.closed) return false;
    subscription.delivered++;
    this.#receiver?.receive(message);
    return true;
  }

  /** Cached matches may outlive the subscription, and must not keep the receiver and its stream in memory. */
  close(): void {
    this.#receiver = undefined;
  }
}

/** Copies messages, and handles them after the publisher's turn, so that the handler may publish. */
export class DeferredReceiver implements InPlaceReceiver {
  pendingBytes = 0;
  closed = false;
  readonly #runtime: Runtime;
  readonly #handler: (message: ReceivedMessage) => void;
  #queue: ReceivedMessage[] = [];

  constructor(runtime: Runtime, handler: (message: ReceivedMessage) => void) {
    this.#runtime = runtime;
    this.#handler = handler;
  }

  receive(message: Message): void {
    const { buffer, headersStart, payloadStart, payloadEnd } = message;
    const body = Buffer.from(buffer.subarray(headersStart, payloadEnd));
    this.#queue.push({
      subject: message.subjectBuffer.toString('latin1', message.subjectStart, message.subjectEnd),
      reply: message.replyBuffer.toString('latin1', message.replyStart, message.replyEnd),
      headers: body.subarray(0, payloadStart - headersStart),
      payload: body.subarray(payloadStart - headersStart),
    });
    this.pendingBytes += body.length;
    if (this.#queue.length === 1) this.#runtime.soon(this.#drain);
  }

  readonly #drain = (): void => {
    const queue = this.#queue;
    this.#queue = [];
    this.pendingBytes = 0;
    for (const message of queue) if (!this.closed) this.#handler(message);
  };
}
