/**
 * Owns the path of a traced message through this node. The message is delivered as without a trace, and each step is
 * recorded. If the sender wants only the trace, the steps are recorded, but nothing is delivered or stored.
 *
 * Messages without a trace never get here. Events have the format of the reference server, which `nats trace` reads.
 */
import type { NodeId } from '../../base/brand.ts';
import type { Runtime } from '../../base/runtime.ts';
import { Message } from '../protocol/index.ts';
import type { AccountSubjects } from './account-subjects.ts';
import { peerOfMember } from './fan-out.ts';
import { HeaderLine } from './header-line.ts';
import type { QueueGroup } from './interest.ts';
import type { LeafOrigin, LeafPeer } from './leaf-peer.ts';
import type { MatchResult } from './match-result.ts';
import { withoutRequestInfo } from './request-info.ts';
import type { RoutePeer } from './route-peer.ts';
import { ServiceImport } from './service-import.ts';
import { ImportingSubscriber } from './stream-imports.ts';
import type { Subscription } from './subscription.ts';
import type { Publisher } from './types.ts';

const CLIENT = 0;
const ROUTE = 1;
const LEAF = 4;
const NO_ECHO = 'Not delivered because of no echo';
const NOT_TAKEN = 'Not delivered because the client is closing or may not receive it';
const DESTINATION = new HeaderLine('Nats-Trace-Dest');
const HOP = new HeaderLine('Nats-Trace-Hop');
const ORIGIN = new HeaderLine('Nats-Trace-Origin-Account');

export class MessageTrace {
  readonly events: object[] = [];
  /** Number of nodes to which the message was forwarded. They send events of their own. */
  hops = 0;
  readonly #runtime: Runtime;
  readonly #only: boolean;
  /** Account in which the trace is published. */
  readonly #origin: string;
  /** Position of this node on the message's path, such as `1.2`. Empty: the message was published here. */
  readonly #hop: string;
  /** Account in which the message arrived. */
  #account = '';
  readonly #picked = new Set<RoutePeer>();
  readonly #pickedLeafs = new Set<LeafPeer>();

  constructor(runtime: Runtime, terms: { readonly only: boolean; readonly origin: string; readonly hop: string }) {
    this.#runtime = runtime;
    this.#only = terms.only;
    this.#origin = terms.origin;
    this.#hop = terms.hop;
  }

  /** Records the publisher. `subject`: as the client sent it. */
  published(publisher: Publisher, subject: string): void {
    const { connectionId: cid, account: acc, description } = publisher;
    this.#account = acc;
    this.#note('in', { kind: CLIENT, cid, name: description.name || undefined, acc, subj: subject });
  }

  arrived(from: NodeId, { name: acc }: AccountSubjects, message: Message): void {
    this.#account = acc;
    this.#note('in', { kind: ROUTE, name: from, acc, subj: textOf(message) });
  }

  mapped(to: string): void {
    this.#note('sm', { to });
  }

  /** Routes the message like the router's `route`. Returns false if there was no receiver. */
  route(account: AccountSubjects, match: MatchResult, message: Message, publisher: Publisher): boolean {
    const served = this.#serve(match, message, publisher);
    return this.#spread(account, match, message, publisher) || served;
  }

  /** Delivers the message to subscribers on this and other nodes. */
  #spread(account: AccountSubjects, match: MatchResult, message: Message, publisher: Publisher): boolean {
    account.statistics.matches++;
    let taken = false;
    for (const subscription of match.plain) if (this.#deliver(subscription, message, publisher)) taken = true;
    for (const group of match.queues) if (this.#deliverToMember(group, message, publisher)) taken = true;
    for (const peer of match.peers) this.#pick(peer, undefined);
    for (const leaf of match.leafs) if (leaf.takes(message, publisher.leaf?.origin)) this.#pickedLeafs.add(leaf);
    if (this.#sendToLeafs(account, message, publisher)) taken = true;
    for (const peer of this.#picked) if (this.#forward(peer, account, message, publisher)) taken = true;
    this.#picked.clear();
    return taken;
  }

  /** Delivers the message to one subscription on this node. */
  #deliver(subscription: Subscription, message: Message, publisher: Publisher | undefined): boolean {
    const { subscriber } = subscription;
    const isEcho = !subscriber.echo && subscriber.connectionId === publisher?.connectionId;
    // Recorded before the delivery, which may overwrite the buffer of the subject.
    if (subscriber instanceof ImportingSubscriber) {
      this.#note('se', { acc: subscriber.account, to: text(subscriber.localSubject(message)) });
    }
    const taken = !isEcho && (this.#only || subscriber.deliver(subscription, message, publisher));
    // An account must not learn who receives messages in other accounts. Subscriptions of the server itself are not
    // shown either.
    const isHidden = subscriber instanceof ImportingSubscriber && !subscriber.allowsTrace;
    if (isHidden || subscriber.connectionId <= 0) return taken;
    const { subject, queue } = subscription;
    this.#note('eg', {
      kind: CLIENT,
      cid: subscriber.connectionId,
      name: subscriber.description?.name || undefined,
      acc: subscriber.account === this.#account ? undefined : subscriber.account,
      sub: text(subject),
      queue: queue === undefined ? undefined : text(queue),
      error: isEcho ? NO_ECHO : taken ? undefined : NOT_TAKEN,
    });
    return taken;
  }

  /** Passes the message to services of the server, to imported services, and to streams. */
  #serve({ services, captures }: MatchResult, message: Message, publisher: Publisher): boolean {
    const subject = textOf(message);
    let taken = false;
    for (const service of services) {
      if (service instanceof ServiceImport) {
        if (this.#cross(service, message, publisher)) taken = true;
      } else if (this.#only || service.handle(message, publisher)) taken = true;
    }
    for (const capture of captures) {
      if (capture.stream !== undefined) this.#note('js', { stream: text(capture.stream), subject });
      if (this.#only || capture.capture(message, publisher)) taken = true;
    }
    return taken;
  }

  /**
   * Passes a request to the account that exports the service. The trace continues there only if that account allows it.
   */
  #cross(service: ServiceImport, message: Message, publisher: Publisher): boolean {
    const crossing = service.destination(message);
    if (crossing === undefined) return false;
    this.#note('si', { acc: crossing.account, from: textOf(message), to: crossing.subject });
    if (!service.allowsTrace) {
      if (this.#only) return true;
      const { buffer, headersStart, payloadStart, payloadEnd } = message;
      // The exporting account must not learn where the trace is published.
      const headers = DESTINATION.setIn(buffer.subarray(headersStart, payloadStart), 'trace disabled');
      return service.handle(withBody(message, headers, buffer.subarray(payloadStart, payloadEnd)), publisher);
    }
    return service.pass(message, publisher, (to, request, headers, by) => {
      const payload = request.buffer.subarray(request.payloadStart, request.payloadEnd);
      // Services of the server, and streams, get the message without the headers that describe the client.
      const match = to.match(request.subjectBuffer, request.subjectStart, request.subjectEnd);
      const served = this.#serve(match, withBody(request, withoutRequestInfo(headers), payload), by);
      return this.#spread(to, match, withBody(request, headers, payload), by) || served;
    });
  }

  /**
   * Delivers to one member of the group. All have the same chance, on any node; if one can't take the message, the next
   * one is tried.
   */
  #deliverToMember(group: QueueGroup, message: Message, publisher: Publisher): boolean {
    const { local } = group;
    const count = group.members;
    const first = Math.floor(this.#runtime.random() * count);
    for (let tried = 0; tried < count; tried++) {
      const at = (first + tried) % count;
      const member = local[at];
      const peer = at < local.length ? undefined : peerOfMember(group, at - local.length);
      if (peer !== undefined) {
        this.#pick(peer, group);
        return true;
      }
      if (member !== undefined && this.#deliver(member, message, publisher)) return true;
    }
    return this.#pickLeaf(group, message, publisher.leaf?.origin);
  }

  /** Delivers a message from another node to the receivers that it has chosen on this node. */
  deliverRouted(
    message: Message,
    to: {
      readonly account: AccountSubjects;
      readonly match: MatchResult;
      readonly origin: LeafOrigin;
      readonly plain: boolean;
      readonly groups: readonly QueueGroup[];
    },
  ): void {
    const { plain, leafs } = to.match;
    if (to.plain) {
      for (const subscription of plain) this.#deliver(subscription, message, undefined);
      for (const leaf of leafs) if (leaf.takes(message, to.origin)) this.#pickedLeafs.add(leaf);
    }
    for (const group of to.groups) {
      const first = Math.floor(this.#runtime.random() * group.local.length);
      const members = [...group.local.slice(first), ...group.local.slice(0, first)];
      const taken = members.some((member) => this.#deliver(member, message, undefined));
      if (!taken) this.#pickLeaf(group, message, to.origin);
    }
    this.#sendToLeafs(to.account, message, undefined);
  }

  /**
   * Chooses a server with members of the group at the other end of a leaf link. Returns false if none can take the
   * message.
   */
  #pickLeaf(group: QueueGroup, message: Message, origin: LeafOrigin | undefined): boolean {
    const leaf = [...(group.far?.links.keys() ?? [])].find((each) => each.takes(message, origin));
    if (leaf === undefined) return false;
    if (!this.#only) leaf.pickGroup(group.nameBytes);
    this.#pickedLeafs.add(leaf);
    return true;
  }

  #sendToLeafs(account: AccountSubjects, message: Message, publisher: Publisher | undefined): boolean {
    let taken = false;
    for (const leaf of this.#pickedLeafs) {
      this.#note('eg', { kind: LEAF, name: leaf.name });
      if (this.#only || leaf.send(account, message, publisher)) taken = true;
    }
    this.#pickedLeafs.clear();
    return taken;
  }

  #pick(peer: RoutePeer, group: QueueGroup | undefined): void {
    peer.pick(group);
    this.#picked.add(peer);
  }

  #forward(peer: RoutePeer, account: AccountSubjects, message: Message, publisher: Publisher): boolean {
    this.hops++;
    const hop = this.#hop === '' ? String(this.hops) : `${this.#hop}.${this.hops}`;
    this.#note('eg', { kind: ROUTE, name: peer.node, hop });
    const { buffer, headersStart, payloadStart, payloadEnd } = message;
    const headers = HOP.setIn(buffer.subarray(headersStart, payloadStart), hop);
    // The origin header names the account that gets the trace, so a client's own value is replaced or removed.
    const isElsewhere = account.name !== this.#origin;
    const marked = isElsewhere ? ORIGIN.setIn(headers, this.#origin) : ORIGIN.removedFrom(headers);
    const forwarded = withBody(message, marked, buffer.subarray(payloadStart, payloadEnd));
    if (!this.#only) return peer.enqueue(account, forwarded, { publisher, routeSubject: undefined, traced: true });
    peer.ask(account, forwarded);
    return true;
  }

  #note(type: string, members: object): void {
    this.events.push({ type, ts: new Date(this.#runtime.wallUs() / 1000).toISOString(), ...members });
  }
}

/** Returns the message with another body, in a buffer of its own. */
function withBody(message: Message, headers: Buffer, payload: Buffer): Message {
  const changed = new Message();
  changed.assign(message);
  const body = Buffer.concat([headers, payload]);
  changed.setBody(body, 0, headers.length, body.length);
  return changed.copy();
}

function textOf({ subjectBuffer, subjectStart, subjectEnd }: Message): string {
  return subjectBuffer.toString('utf8', subjectStart, subjectEnd);
}

/** Converts a byte string to text. */
function text(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString('utf8');
}
