/**
 * Records the path of a traced message through this node. If the sender wants only the trace, the steps are recorded,
 * but nothing is delivered or stored. Events have the format of the reference server, which `nats trace` reads. An
 * account does not learn who receives the message in another account, unless that account allows it.
 */
import type { NodeId } from '../../base/brand.ts';
import { withOnlyHeader, withoutHeaders } from '../../base/headers/header-block.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { Message } from '../../protocol/index.ts';
import type { Hop, Sender, StreamImport, Subscription, Trace } from '../subscription.ts';
import type { Publisher } from '../types.ts';

const CLIENT = 0;
const ROUTE = 1;
const LEAF = 4;
const NO_ECHO = 'Not delivered because of no echo';
const NOT_TAKEN = 'Not delivered because the client is closing or may not receive it';
const NO_TRACING = 'The other server does not trace messages';
const DESTINATION = 'Nats-Trace-Dest';
const HOP = 'Nats-Trace-Hop';
const ORIGIN = 'Nats-Trace-Origin-Account';

export class MessageTrace implements Trace {
  readonly events: object[] = [];
  /** Number of servers to which the message was forwarded. They send events of their own. */
  hops = 0;
  /** Whether the message must be neither delivered nor stored. */
  readonly only: boolean;
  readonly #runtime: Runtime;
  /** Account in which the trace is published. */
  readonly #origin: string;
  /** Position of this node on the message's path, such as `1.2`. Empty: the message was published here. */
  readonly #hop: string;
  /** Account in which the message arrived. */
  #account = '';

  constructor(runtime: Runtime, settings: { readonly only: boolean; readonly origin: string; readonly hop: string }) {
    this.#runtime = runtime;
    this.only = settings.only;
    this.#origin = settings.origin;
    this.#hop = settings.hop;
  }

  /** Records the publisher. `given`: the message as it was sent. `error`: why it was refused. */
  published(publisher: Publisher, given: Message, error?: string): void {
    const { connectionId: cid, account: acc, description, leaf } = publisher;
    const kind = leaf === undefined ? CLIENT : LEAF;
    this.#account = acc;
    this.#note('in', {
      kind,
      cid,
      name: description.name || undefined,
      acc,
      subj: textOf(given),
      error: error && text(error),
    });
  }

  arrived(from: NodeId, acc: string, message: Message): void {
    this.#account = acc;
    this.#note('in', { kind: ROUTE, name: from, acc, subj: textOf(message) });
  }

  mapped(message: Message): void {
    this.#note('sm', { to: textOf(message) });
  }

  /** Records that the message passes a stream import. `message` has the subject of the importing account. */
  exported(via: StreamImport, message: Message): void {
    this.#note('se', { acc: via.importer, to: textOf(message) });
  }

  /** Records that the message passes a service import, as `request` in the account `acc`. */
  requested(acc: string, message: Message, request: Message): void {
    this.#note('si', { acc, from: textOf(message), to: textOf(request) });
  }

  stored(stream: string | undefined, message: Message, via: StreamImport | undefined): void {
    if (stream === undefined || via?.allowTrace === false) return;
    this.#note('js', { stream: text(stream), subject: textOf(message) });
  }

  delivered(to: Subscription, message: Message, outcome: { readonly isEcho: boolean; readonly taken: boolean }): void {
    const { subscriber, subject, queue, imported } = to;
    if (imported !== undefined) this.exported(imported.via, message);
    // Subscriptions of the server itself are not shown.
    if (imported?.via.allowTrace === false || subscriber.connectionId <= 0) return;
    this.#note('eg', {
      kind: CLIENT,
      cid: subscriber.connectionId,
      name: subscriber.description?.name || undefined,
      acc: subscriber.account === this.#account ? undefined : subscriber.account,
      sub: text(subject),
      queue: queue === undefined ? undefined : text(queue),
      error: outcome.isEcho ? NO_ECHO : outcome.taken ? undefined : NOT_TAKEN,
    });
  }

  /** Sends the message to another server. It gets headers with which it continues the trace, if it can. */
  forward({ peer, via, groups }: Hop, message: Message, source: Sender, plain: boolean): boolean {
    const isElsewhere = source.account.name !== this.#origin;
    // A server beyond a link can publish only in the account of that link.
    if (peer.kind === 'link' && (!peer.traces || isElsewhere || via !== undefined)) {
      if (via !== undefined) this.exported(via, message);
      if (via?.allowTrace !== false)
        this.#note('eg', { kind: LEAF, name: peer.name, error: peer.traces ? undefined : NO_TRACING });
      return this.only || peer.send(message.copy(untraced(message)), source, groups);
    }
    this.hops++;
    const hop = this.#hop === '' ? String(this.hops) : `${this.#hop}.${this.hops}`;
    this.#note(
      'eg',
      peer.kind === 'link' ? { kind: LEAF, name: peer.name, hop } : { kind: ROUTE, name: peer.node, hop },
    );
    const headers = withOnlyHeader(message.buffer.subarray(message.headersStart, message.headersEnd), HOP, hop);
    // The origin header names the account that gets the trace, so a client's own value is replaced or removed.
    const forwarded = message.copy(
      isElsewhere
        ? withOnlyHeader(headers, ORIGIN, this.#origin)
        : withoutHeaders(headers, (header) => header.isNamed(ORIGIN)),
    );
    if (peer.kind === 'link') return peer.send(forwarded, source, groups);
    if (!this.only) return peer.send(forwarded, source, groups, plain);
    peer.ask(forwarded, source, groups, plain);
    return true;
  }

  #note(type: string, members: object): void {
    this.events.push({ type, ts: new Date(this.#runtime.wallUs() / 1000).toISOString(), ...members });
  }
}

/** Returns the headers for an account that must not learn where the trace is published. */
export function untraced({ buffer, headersStart, headersEnd }: Message): Buffer {
  return withOnlyHeader(buffer.subarray(headersStart, headersEnd), DESTINATION, 'trace disabled');
}

function textOf({ subjectBuffer, subjectStart, subjectEnd }: Message): string {
  return subjectBuffer.toString('utf8', subjectStart, subjectEnd);
}

/** Converts a byte string to text. */
function text(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('utf8');
}
