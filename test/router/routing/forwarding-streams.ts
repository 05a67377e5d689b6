/**
 * Owns a replacement for JetStream that stores nothing. Its streams use the router as real ones do: they capture on
 * every node, acknowledge, republish, and pass each message to the push consumers that have a receiver.
 */
import type { Publication, RouteHandle, Router } from '../../../src/router/types.ts';
import { matches } from './topology.ts';

const ACK_SUBJECT = Buffer.from('$JS.ACK.S.C.1.1.1.1.0');
const SUCCESS = Buffer.from('{}');

interface StreamConfig {
  readonly subjects: readonly string[];
  readonly republish?: { readonly src: string; readonly dest: string };
}

interface ConsumerRequest {
  readonly config: { readonly filter_subject?: string; readonly deliver_subject?: string };
}

/** Serves the calls that create and delete streams, and create consumers, on all nodes of a cluster. */
export function serveStreams(account: string, nodes: readonly Router[]): void {
  const streams = new Map<string, ForwardingStream>();
  for (const node of nodes) {
    node.addService(account, '$JS.API.>', {
      handle: (publication) => {
        const { subject, reply, payload } = partsOf(publication);
        const [call, verb, ...names] = subject.replace('.DURABLE', '').split('.').slice(2);
        const name = names[0]!;
        if (verb === 'DELETE') streams.get(name)!.close();
        else if (call === 'CONSUMER') streams.get(name)!.addConsumer(JSON.parse(payload) as ConsumerRequest);
        else if (!streams.has(name))
          streams.set(name, new ForwardingStream(account, JSON.parse(payload) as StreamConfig, node, nodes));
        return node.publish(account, { subject: reply, payload: SUCCESS });
      },
    });
  }
}

class ForwardingStream {
  readonly #account: string;
  readonly #config: StreamConfig;
  readonly #leader: Router;
  /** By filter. A call that is repeated adds no second one. */
  readonly #consumers = new Map<string, RouteHandle>();
  readonly #withdrawals: readonly (() => void)[];

  constructor(account: string, config: StreamConfig, leader: Router, nodes: readonly Router[]) {
    this.#account = account;
    this.#config = config;
    this.#leader = leader;
    this.#withdrawals = nodes.map((node) =>
      node.addCapture(account, config.subjects, {
        capture: (publication) => {
          const { subject, reply, payload } = partsOf(publication);
          setImmediate(() => {
            if (reply !== '') node.publish(account, { subject: reply, payload: SUCCESS });
            this.#forward(subject, payload);
          });
          return true;
        },
      }),
    );
  }

  addConsumer({ config: { filter_subject: filter = '>', deliver_subject: to } }: ConsumerRequest): void {
    if (to === undefined || this.#consumers.has(filter)) return;
    this.#consumers.set(
      filter,
      this.#leader.openRoute(this.#account, to, () => undefined),
    );
  }

  close(): void {
    for (const withdraw of this.#withdrawals) withdraw();
    for (const route of this.#consumers.values()) route.close();
  }

  #forward(subject: string, payload: string): void {
    const { republish } = this.#config;
    if (republish?.src === subject)
      this.#leader.publish(this.#account, { subject: republish.dest, payload: Buffer.from(payload) });
    const buffer = Buffer.from(subject + payload);
    const stored = {
      buffer,
      subjectStart: 0,
      headersStart: subject.length,
      payloadStart: subject.length,
      end: buffer.length,
    };
    for (const [filter, route] of this.#consumers) {
      if (matches(filter, subject) && route.exactPlain() > 0)
        this.#leader.deliver(route, stored, ACK_SUBJECT, ACK_SUBJECT.length);
    }
  }
}

function partsOf({ buffer, ...at }: Publication): Record<'subject' | 'reply' | 'payload', string> {
  return {
    subject: buffer.toString('latin1', at.subjectStart, at.subjectEnd),
    reply: buffer.toString('latin1', at.replyStart, at.replyEnd),
    payload: buffer.toString('latin1', at.payloadStart, at.payloadEnd),
  };
}
