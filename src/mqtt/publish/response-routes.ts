/**
 * Creates the reply subjects for requests from MQTT devices. A NATS service answers to the reply subject and repeats no
 * header, so a request with correlation data gets a subject of this node that stands for both the topic and the data.
 *
 * The broker then publishes the answer on that topic, for which the requester or the responder needs the permission. If
 * the requester lacks it, the reply subject names the topic, so that the responder's server checks it.
 */
import { fromByteString } from '../../base/text/byte-string.ts';
import type { PastLogin } from '../../base/logins/past-login.ts';
import { randomToken } from '../../base/text/random-token.ts';
import { isServerReply } from '../../protocol/index.ts';
import { decodeHeaders, type Properties, subjectOfTopic, type TopicMessage } from '../core/index.ts';
import { type Permitted, type ReceivedMessage, RELAY_MARK } from '../../router/index.ts';
import type { BrokerContext } from '../context.ts';
import { RESPONSE_OPEN_MS } from '../time-limits.ts';
import { Author } from './author.ts';

const MAX_OPEN_BYTES = 8 * 1024 * 1024;
const ROUTE_BYTES = 200;
const TOKEN_LENGTH = 12;

type PublishAnswer = (answer: Permitted<TopicMessage>, author: Author) => void;

interface ResponseRoute {
  readonly subject: string;
  /** A byte string. */
  readonly correlationData: string;
  /** Undefined: the responder needs the permission for `subject`. */
  readonly requester: PastLogin | undefined;
  readonly untilMs: number;
}

export class ResponseRoutes {
  readonly #context: BrokerContext;
  readonly #account: string;
  readonly #publish: PublishAnswer;
  readonly #prefix: string;
  /** By reply subject, oldest first. */
  readonly #open = new Map<string, ResponseRoute>();
  #bytes = 0;
  #unsubscribe: (() => void) | undefined;

  constructor(context: BrokerContext, account: string, publish: PublishAnswer) {
    this.#context = context;
    this.#account = account;
    this.#publish = publish;
    this.#prefix = `_INBOX.${randomToken(context.runtime, TOKEN_LENGTH)}.`;
  }

  /** Returns the reply subject for NATS subscribers. Empty: there is none. */
  replyFor(properties: Properties | undefined, { gate, login }: Author): string {
    const subject = replySubjectOf(properties);
    if (subject === undefined) return '';
    if (properties?.correlationData === undefined) return subject;
    const { runtime, router, memoryBudget } = this.#context;
    this.#unsubscribe ??= router.subscribe(this.#account, `${this.#prefix}>`, (answer) => {
      this.#answered(answer);
    });
    const requester = gate.allows(Buffer.from(subject)) ? login : undefined;
    const reply = this.#prefix + randomToken(runtime, TOKEN_LENGTH) + (requester ? '' : RELAY_MARK + subject);
    const correlationData = properties.correlationData.toString('latin1');
    const route = { subject, correlationData, requester, untilMs: runtime.monotonicMs() + RESPONSE_OPEN_MS };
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
    const given = decodeHeaders(headers, 'live', 0).properties;
    // The trace of an answer ends here, where the rights of its responder are not known.
    const user = given?.user?.filter(([name]) => !name.startsWith('Nats-Trace-'));
    const properties = { ...given, user, responseTopic: undefined, correlationData };
    const author =
      route.requester === undefined
        ? new Author(this.#context, { isSystemAccount: false }, { account: this.#account, user: '' })
        : Author.absent(this.#context, this.#account, route.requester);
    const answer = author?.permit({ subject: route.subject, envelope: { qos: 0, retain: false, properties }, payload });
    if (answer === undefined) this.#context.counters.dropped.permission++;
    else this.#publish(answer, author!);
  }
}

/** The subject of a device's response topic. Undefined: it has none, or an answer could reach a service of the server. */
export function replySubjectOf(properties: Properties | undefined): string | undefined {
  const subject = subjectOfTopic(properties?.responseTopic ?? '');
  if (subject === undefined || subject.startsWith('$')) return undefined;
  return isServerReply(Buffer.from(subject), 0, subject.length) ? undefined : subject;
}

function bytesOf({ subject, correlationData }: ResponseRoute): number {
  return ROUTE_BYTES + 2 * subject.length + correlationData.length;
}
