/** Owns publishing traced messages, and the traces that this node publishes for them. */
import type { NodeId } from '../../base/brand.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { Message } from '../protocol/index.ts';
import type { AccountSubjects } from './account-subjects.ts';
import type { MatchResult } from './match-result.ts';
import { MessageTrace } from './message-trace.ts';
import { headerValues, isRecorded, tracedHop, type TraceRequest, traceRequest } from './trace-headers.ts';
import type { Publisher } from './types.ts';

export interface TracedPublish {
  readonly match: MatchResult;
  /** The message as the client sent it. */
  readonly given: Message;
  /** The message after the account's subject mappings. */
  readonly message: Message;
  readonly from: Publisher;
  readonly trace: TraceRequest;
}

export interface TracedMessagesOptions {
  readonly runtime: Runtime;
  /** Describes this server for traces. The result is ready for JSON. */
  readonly server: () => object;
  readonly account: (name: string) => AccountSubjects;
  readonly publish: (account: string, message: { readonly subject: string; readonly payload: Buffer }) => boolean;
}

export class TracedMessages {
  readonly #options: TracedMessagesOptions;

  constructor(options: TracedMessagesOptions) {
    this.#options = options;
  }

  /** Returns the trace that a client's message asks for. Undefined for nearly all messages. */
  request({ trace }: AccountSubjects, { buffer, headersStart, payloadStart }: Message): TraceRequest | undefined {
    const asked = traceRequest(buffer, headersStart, payloadStart);
    if (asked !== undefined || trace === undefined || !isRecorded(buffer, headersStart, payloadStart)) return asked;
    const isSampled = this.#options.runtime.random() * 100 < trace.sampling;
    return isSampled ? { destination: trace.destination, only: false, isOwn: false } : undefined;
  }

  /** Routes a client's message like the router's `route`. Returns false if there was no receiver. */
  publish(account: AccountSubjects, { match, given, message, from, trace }: TracedPublish): boolean {
    // The sender wants only the trace, but there is no valid subject for it.
    if (trace.destination === '') return false;
    const steps = new MessageTrace(this.#options.runtime, { only: trace.only, origin: account.name, hop: '' });
    steps.published(from, subjectOf(given));
    if (message !== given) steps.mapped(subjectOf(message));
    const taken = steps.route(account, match, message, from);
    this.#tell(account.name, trace.destination, given, steps);
    return taken;
  }

  /**
   * Handles a traced message from another node. `deliver` passes it to the receivers that the other node has chosen
   * here. With `only` the steps are recorded, but the message is not delivered.
   */
  arrived(
    from: NodeId,
    {
      account,
      message,
      only,
    }: { readonly account: AccountSubjects; readonly message: Message; readonly only: boolean },
    deliver: (steps: MessageTrace) => void,
  ): void {
    const { buffer, headersStart, payloadStart } = message;
    const { hop, origin: given, destination: asked } = tracedHop(buffer, headersStart, payloadStart);
    const origin = given === '' ? account.name : given;
    const steps = new MessageTrace(this.#options.runtime, { only, origin, hop });
    steps.arrived(from, account, message);
    deliver(steps);
    const destination = asked === '' ? this.#options.account(origin).trace?.destination : asked;
    if (destination !== undefined) this.#tell(origin, destination, message, steps);
  }

  #tell(account: string, destination: string, message: Message, { events, hops }: MessageTrace): void {
    const { buffer, headersStart, headersEnd, bodyBytes } = message;
    const header = Object.fromEntries(headerValues(buffer.toString('utf8', headersStart, headersEnd)));
    const request = { header, msgsize: bodyBytes };
    const document = { server: this.#options.server(), request, hops: hops || undefined, events };
    this.#options.publish(account, { subject: destination, payload: Buffer.from(JSON.stringify(document)) });
  }
}

function subjectOf({ subjectBuffer, subjectStart, subjectEnd }: Message): string {
  return subjectBuffer.toString('utf8', subjectStart, subjectEnd);
}
