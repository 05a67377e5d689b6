/**
 * Owns the reply subjects of devices' requests. A NATS service answers to the reply subject and repeats no header, so
 * a request with correlation data gets a subject of this node that stands for both the topic and the data.
 */
import { fromByteString } from '../../../base/byte-string.ts';
import { randomToken } from '../../../base/random-token.ts';
import { isServerReply } from '../../../protocol/index.ts';
import { decodeHeaders, type Properties, subjectOfTopic, type TopicMessage } from '../../../mqtt/index.ts';
import type { ReceivedMessage } from '../../router/types.ts';
import type { BrokerContext } from '../context.ts';

/** A request can be answered for this long, unless later ones need its memory. */
const OPEN_MS = 120_000;
const MAX_OPEN_BYTES = 8 * 1024 * 1024;
const ROUTE_BYTES = 200;
const TOKEN_LENGTH = 12;

interface ResponseRoute {
  readonly subject: string;
  /** A byte string. */
  readonly correlationData: string;
  readonly untilMs: number;
}

export class ResponseRoutes {
  readonly #context: BrokerContext;
  readonly #account: string;
  readonly #publish: (message: TopicMessage) => void;
  readonly #prefix: string;
  /** By reply subject, oldest first. */
  readonly #open = new Map<string, ResponseRoute>();
  #bytes = 0;
  #unsubscribe: (() => void) | undefined;

  constructor(context: BrokerContext, account: string, publish: (message: TopicMessage) => void) {
    this.#context = context;
    this.#account = account;
    this.#publish = publish;
    this.#prefix = `_INBOX.${randomToken(context.runtime, TOKEN_LENGTH)}.`;
  }

  /** Returns the reply subject for NATS subscribers. Empty: there is none. */
  replyFor(properties: Properties | undefined): string {
    const subject = subjectOfTopic(properties?.responseTopic ?? '');
    // The answer must not reach a service of the server with the rights of the responder.
    if (subject === undefined || subject.startsWith('$') || isServerReply(Buffer.from(subject), 0, subject.length))
      return '';
    if (properties?.correlationData === undefined) return subject;
    const { runtime, router, memoryBudget } = this.#context;
    this.#unsubscribe ??= router.subscribe(this.#account, `${this.#prefix}*`, (answer) => {
      this.#answered(answer);
    });
    const reply = this.#prefix + randomToken(runtime, TOKEN_LENGTH);
    const correlationData = properties.correlationData.toString('latin1');
    const route = { subject, correlationData, untilMs: runtime.monotonicMs() + OPEN_MS };
    this.#open.set(reply, route);
    this.#bytes += bytesOf(route);
    memoryBudget.kept.charge(bytesOf(route));
    this.expire();
    return reply;
  }

  /** Call it regularly. */
  expire(nowMs = this.#context.runtime.monotonicMs()): void {
    for (const [reply, route] of this.#open) {
      if (route.untilMs > nowMs && this.#bytes <= MAX_OPEN_BYTES) return;
      this.#open.delete(reply);
      this.#bytes -= bytesOf(route);
      this.#context.memoryBudget.kept.release(bytesOf(route));
    }
  }

  close(): void {
    this.#unsubscribe?.();
    this.expire(Infinity);
  }

  #answered({ subject, headers, payload }: ReceivedMessage): void {
    const route = this.#open.get(fromByteString(subject));
    if (route === undefined) return;
    const correlationData = Buffer.from(route.correlationData, 'latin1');
    const properties = { ...decodeHeaders(headers, 'live', 0).properties, responseTopic: undefined, correlationData };
    this.#publish({ subject: route.subject, envelope: { qos: 0, retain: false, properties }, payload });
  }
}

function bytesOf({ subject, correlationData }: ResponseRoute): number {
  return ROUTE_BYTES + subject.length + correlationData.length;
}
