/**
 * Owns the subject router of a node, which decides who receives a message: local connections, services, streams and
 * other nodes.
 *
 * Subjects given as strings are byte strings (protocol/bytes.ts). Accounts are distinguished by name and have nothing
 * in common.
 */
import type { NodeId } from '../../base/brand.ts';
import { readUint32 } from '../../base/big-endian.ts';
import { REPLY_PREFIX_BYTES } from '../../base/reply-run.ts';
import type { Runtime } from '../../base/runtime.ts';
import { equalBytes, Message, NO_BYTES, noRespondersStatus } from '../protocol/index.ts';
import type {
  CaptureHandler,
  InPlaceReceiver,
  Publication,
  Publisher,
  ReceivedMessage,
  RouteHandle,
  Router,
  ServiceHandler,
} from './types.ts';
import { AccountCrossings, type AccountImport } from './account-crossings.ts';
import { AccountSubjects, type Announce } from './account-subjects.ts';
import { FanOut } from './fan-out.ts';
import { ImportedPublisher } from './imported-publisher.ts';
import { internalPublisher } from './internal-publisher.ts';
import { InPlaceSubscriber } from './in-place-subscriber.ts';
import { InternalSubscriber } from './internal-subscriber.ts';
import type { MatchResult } from './match-result.ts';
import type { ServerNames } from './request-info.ts';
import { LateReplies } from './late-replies.ts';
import { type LeafOrigin, type LeafPeer, originCluster } from './leaf-peer.ts';
import { RoutePeer, type RoutedTraffic } from './route-peer.ts';
import { FrameReader } from './routed-frame.ts';
import { Route } from './route.ts';
import { TracedMessages } from './traced-messages.ts';
import { Subscription, type Subscriber } from './subscription.ts';
import type { TurnEnd } from './turn-end.ts';

const NO_NAMES: ServerNames = { server: '', cluster: '' };
const NO_LEAF: LeafOrigin = { peer: undefined, cluster: '' };
const FROM_NOBODY = { publisher: undefined, routeSubject: undefined };

export interface RouterOptions {
  readonly runtime: Runtime;
  readonly turnEnd: TurnEnd;
  readonly traffic: RoutedTraffic;
  readonly announce: Announce;
  /** Returns this server's name and cluster, for services of other accounts that may know them. */
  readonly names?: () => ServerNames;
  /** Describes this server for traces. The result is ready for JSON. */
  readonly describeServer?: () => object;
  /** Called with the server's own messages, except plain replies. */
  readonly onOwnMessage?: (message: Message) => void;
}

export class SubjectRouter implements Router {
  /** Account of clients that have not logged in yet. It never has any subscriptions. */
  readonly nobody: AccountSubjects;
  readonly #options: RouterOptions;
  readonly #accounts = new Map<string, AccountSubjects>();
  readonly #internal = new Map<string, Publisher>();
  #lateReplies: LateReplies | undefined;
  readonly #peers = new Map<NodeId, RoutePeer>();
  readonly #subscribers = new Map<number, Subscriber>();
  /** Ids of internal subscribers count down from -1. Those of connections count up from 1. */
  #lastInternalId = 0;
  /** Reusable object for messages that the router creates. Each connection has a separate one for its publishes. */
  readonly #message = new Message();
  readonly #frames = new FrameReader();
  readonly #fanOut: FanOut;
  readonly #crossings: AccountCrossings;
  /** Handles messages with a trace. */
  readonly traced: TracedMessages;

  constructor(options: RouterOptions) {
    this.#options = options;
    this.#fanOut = new FanOut(options.runtime);
    this.nobody = new AccountSubjects('', options);
    this.#crossings = new AccountCrossings({
      runtime: options.runtime,
      fanOut: this.#fanOut,
      account: (name) => this.account(name),
      nextInternalId: () => --this.#lastInternalId,
      internalPublisher: (account) => this.#internalPublisher(account),
      names: options.names ?? (() => NO_NAMES),
    });
    this.traced = new TracedMessages({
      runtime: options.runtime,
      server: options.describeServer ?? (() => ({})),
      account: (name) => this.account(name),
      publish: (account, message) => this.publish(account, message),
    });
  }

  /** Returns the account's interest, which is created on first use. */
  account(name: string): AccountSubjects {
    let account = this.#accounts.get(name);
    if (account === undefined) {
      account = new AccountSubjects(name, this.#options);
      this.#accounts.set(name, account);
    }
    return account;
  }

  /** Adds an import to the account. The returned function removes it. */
  addImport(account: string, imported: AccountImport): () => void {
    return this.#crossings.add(this.account(account), imported);
  }

  /** Returns all accounts that were ever used. */
  accounts(): Iterable<AccountSubjects> {
    return this.#accounts.values();
  }

  peers(): Iterable<RoutePeer> {
    return this.#peers.values();
  }

  /** Undefined until `keepLateReplies` was called. */
  get lateReplies(): LateReplies | undefined {
    return this.#lateReplies;
  }

  /**
   * Call this when the node stops. From then on, answers without a receiver are kept for clients that reconnect through
   * other nodes.
   */
  keepLateReplies(): LateReplies {
    return (this.#lateReplies ??= new LateReplies(this.#options.runtime, (account, message) => {
      const match = account.match(message.subjectBuffer, message.subjectStart, message.subjectEnd);
      this.flushSoon();
      // Services and streams have already received the message.
      return !match.empty && this.#fanOut.deliver(account, match, message, FROM_NOBODY);
    }));
  }

  /** Registers a connection, so that `noResponders` finds it. */
  attach(subscriber: Subscriber): void {
    this.#subscribers.set(subscriber.connectionId, subscriber);
  }

  detach(subscriber: Subscriber): void {
    this.#subscribers.delete(subscriber.connectionId);
  }

  addService(account: string, subject: string, handler: ServiceHandler): () => void {
    return this.account(account).addService(subject, handler);
  }

  addCapture(account: string, subjects: readonly string[], handler: CaptureHandler): () => void {
    const removals = subjects.map((subject) => this.account(account).addCapture(subject, handler));
    return () => {
      for (const remove of removals) remove();
    };
  }

  subscribe(account: string, subject: string, handler: (message: ReceivedMessage) => void, queue?: string): () => void {
    const subscriber = new InternalSubscriber(--this.#lastInternalId, this.#options.runtime, handler);
    return this.#attachInternal(account, { subject, queue }, subscriber);
  }

  subscribeInPlace(account: string, subject: string, receiver: InPlaceReceiver): () => void {
    return this.#attachInternal(
      account,
      { subject, queue: undefined },
      new InPlaceSubscriber(--this.#lastInternalId, receiver),
    );
  }

  #attachInternal(
    account: string,
    terms: { readonly subject: string; readonly queue: string | undefined },
    subscriber: Subscriber & { close(): void },
  ): () => void {
    const subscription = new Subscription(subscriber, { ...terms, sid: '' });
    this.account(account).subscribe(subscription);
    return () => {
      subscriber.close();
      this.account(account).unsubscribe(subscription);
    };
  }

  openRoute(account: string, subject: string, onChange: () => void): RouteHandle {
    const asked = this.#crossings.openedReply(account, subject);
    // Whether there is interest in a temporary reply subject depends on the original one, possibly several accounts
    // away.
    const behind = asked && this.openRoute(asked.account, latin1(asked.reply), onChange);
    return new Route(this.account(account), subject, onChange, behind);
  }

  /**
   * Routes a client's message with its match. Returns false if there was no receiver. All parts of the message must be
   * in one buffer, as services and streams expect.
   */
  route(account: AccountSubjects, match: MatchResult, message: Message, publisher: Publisher): boolean {
    account.statistics.matches++;
    if (match.empty) return false;
    let taken = false;
    for (const service of match.services) if (service.handle(message, publisher)) taken = true;
    for (const capture of match.captures) if (capture.capture(message, publisher)) taken = true;
    return this.#fanOut.deliver(account, match, message, { publisher, routeSubject: undefined }) || taken;
  }

  /**
   * Routes a message from a leaf link with its match. `groups`: those for which the other side has chosen this server.
   * All parts must be in one buffer, unless the message is routed by another subject than its own.
   */
  receiveFromLeaf(
    account: AccountSubjects,
    match: MatchResult,
    message: Message,
    from: { readonly publisher: Publisher & { readonly leaf: LeafPeer }; readonly groups: readonly string[] },
  ): void {
    account.statistics.matches++;
    if (match.empty) return;
    const { publisher, groups } = from;
    if (message.routedByOther) {
      const { routeBuffer, routeStart, routeEnd } = message;
      const routeSubject = routeBuffer.subarray(routeStart, routeEnd);
      this.#fanOut.deliverFromLeaf(account, match, message, { publisher, groups, routeSubject });
      return;
    }
    for (const service of match.services) service.handle(message, publisher);
    for (const capture of match.captures) capture.capture(message, publisher);
    this.#fanOut.deliverFromLeaf(account, match, message, { publisher, groups, routeSubject: undefined });
  }

  deliver(
    route: RouteHandle,
    stored: {
      readonly buffer: Buffer;
      readonly subjectStart: number;
      readonly headersStart: number;
      readonly payloadStart: number;
      readonly end: number;
    },
    reply: Buffer,
    replyBytes: number,
  ): boolean {
    if (!(route instanceof Route) || route.match.empty) return false;
    const message = this.#message;
    message.setSubject(stored.buffer, stored.subjectStart, stored.headersStart);
    message.setReply(reply, 0, replyBytes);
    message.setBody(stored.buffer, stored.headersStart, stored.payloadStart, stored.end);
    const { account, match, subjectBytes } = route;
    message.setRoute(subjectBytes, 0, subjectBytes.length);
    account.statistics.matches++;
    const taken = this.#fanOut.deliver(account, match, message, route.origin);
    message.setRoute(NO_BYTES, 0, 0);
    message.setBuffer(NO_BYTES);
    return taken;
  }

  publish(
    accountName: string,
    given: { readonly subject: string; readonly reply?: string; readonly headers?: Buffer; readonly payload: Buffer },
  ): boolean {
    const subject = Buffer.from(given.subject, 'latin1');
    const reply = Buffer.from(given.reply ?? '', 'latin1');
    const headers = given.headers ?? NO_BYTES;
    return this.#publishWhole(accountName, Buffer.concat([subject, reply, headers, given.payload]), {
      replyStart: subject.length,
      headersStart: subject.length + reply.length,
      payloadStart: subject.length + reply.length + headers.length,
    });
  }

  forward(publication: Publication, publisher: Publisher): boolean {
    const { buffer, subjectStart, subjectEnd, replyStart, replyEnd } = publication;
    const account = this.account(publisher.account);
    const match = account.match(buffer, subjectStart, subjectEnd);
    const message = new Message();
    message.setSubject(buffer, subjectStart, subjectEnd);
    message.setReply(buffer, replyStart, replyEnd);
    message.setBody(buffer, publication.headersStart, publication.payloadStart, publication.payloadEnd);
    return this.route(account, match, message, publisher);
  }

  publishReply(
    accountName: string,
    buffer: Buffer,
    subjectStart: number,
    subjectEnd: number,
    payload: Buffer,
    payloadBytes: number,
  ): boolean {
    const account = this.account(accountName);
    const match = account.match(buffer, subjectStart, subjectEnd);
    const message = this.#message;
    message.setSubject(buffer, subjectStart, subjectEnd);
    message.setBody(payload, 0, 0, payloadBytes);
    return this.#publishTo(account, match, message);
  }

  publishReplies(
    accountName: string,
    buffer: Buffer,
    subjectStart: number,
    subjectEnd: number,
    run: Buffer,
    runBytes: number,
  ): void {
    const account = this.account(accountName);
    let match = account.match(buffer, subjectStart, subjectEnd);
    const message = this.#message;
    for (let at = 0; at < runBytes;) {
      const start = at + REPLY_PREFIX_BYTES;
      const end = start + readUint32(run, at + 4);
      if (!account.isCurrent(match)) match = account.match(buffer, subjectStart, subjectEnd);
      message.setSubject(buffer, subjectStart, subjectEnd);
      message.setBody(run, start, start + readUint32(run, at), end);
      this.#publishTo(account, match, message);
      at = end;
    }
  }

  /** Publishes a message with a subject and a body, but no reply. Afterwards `message` refers to no buffer. */
  #publishTo(account: AccountSubjects, match: MatchResult, message: Message): boolean {
    if (match.services.length > 0 || match.captures.length > 0) {
      const { subjectBuffer, subjectStart, subjectEnd, buffer, headersStart, payloadStart, payloadEnd } = message;
      const subject = subjectBuffer.subarray(subjectStart, subjectEnd);
      return this.#publishWhole(account.name, Buffer.concat([subject, buffer.subarray(headersStart, payloadEnd)]), {
        replyStart: subject.length,
        headersStart: subject.length,
        payloadStart: subject.length + payloadStart - headersStart,
      });
    }
    account.statistics.matches++;
    if (match.empty && this.#lateReplies === undefined) return false;
    message.setReply(NO_BYTES, 0, 0);
    const taken = this.#fanOut.deliver(account, match, message, FROM_NOBODY);
    if (!taken) this.#lateReplies?.keep(account, message);
    message.setBuffer(NO_BYTES);
    return taken;
  }

  noResponders(publisher: Publisher, subject: string, reply: string): void {
    if (publisher instanceof ImportedPublisher) {
      const asked = this.#crossings.takeBack(publisher, reply);
      if (asked !== undefined) this.noResponders(publisher.origin, latin1(asked.subject), latin1(asked.reply));
      return;
    }
    if (publisher.leaf !== undefined) {
      this.publish(publisher.account, { subject: reply, headers: noRespondersStatus(subject), payload: NO_BYTES });
      return;
    }
    const subscriber = this.#subscribers.get(publisher.connectionId);
    if (subscriber?.wantsNoResponders !== true) return;
    const replySubject = Buffer.from(reply, 'latin1');
    const { plain } = this.account(publisher.account).match(replySubject, 0, replySubject.length);
    const own = plain.find((subscription) => subscription.subscriber === subscriber && !subscription.closed);
    if (own === undefined) return;
    const status = noRespondersStatus(subject);
    const message = new Message();
    message.setSubject(replySubject, 0, replySubject.length);
    message.setBody(status, 0, status.length, status.length);
    subscriber.deliver(own, message, undefined);
  }

  flushSoon(): void {
    this.#options.turnEnd.soon();
  }

  flushPromptly(): void {
    this.#options.turnEnd.promptly();
  }

  remoteInterest(
    node: NodeId,
    interest: {
      readonly account: string;
      readonly subject: string;
      readonly queue: string | undefined;
      readonly members: number;
      readonly leafs?: string | undefined;
    },
  ): void {
    this.account(interest.account).setPeerInterest(this.#peer(node), interest.subject, interest.queue, interest);
    this.#lateReplies?.interestChanged();
  }

  remoteInterestLost(node: NodeId): void {
    const peer = this.#peers.get(node);
    if (peer === undefined) return;
    for (const account of this.#accounts.values()) account.dropPeer(peer);
    peer.lost();
  }

  remoteMessages(node: NodeId, frame: Buffer): void {
    const frames = this.#frames;
    const message = this.#message;
    if (!frames.open(frame)) return;
    const { statistics } = this.#peer(node);
    const account = this.account(frames.account);
    while (frames.next(message)) {
      statistics.inMessages++;
      statistics.inBytes += message.bodyBytes;
      const match = account.match(frame, frames.subjectStart, frames.subjectEnd);
      const origin = frames.groupCount === 0 ? NO_LEAF : originIn(frame, frames);
      if (frames.traced || frames.onlyTraces) {
        this.#deliverTraced(node, { account, match, origin }, message);
        continue;
      }
      if (frames.plain) this.#fanOut.deliverRouted(account, match, message, origin);
      for (let i = 0; i < frames.groupCount; i++) {
        const start = frames.groupStarts[i]!;
        const end = frames.groupEnds[i]!;
        const group = match.queues.find(({ key }) => equalBytes(frame, start, end, key));
        if (group === undefined || this.#fanOut.deliverRoutedToMember(account, group, message, origin)) continue;
        // The group's clients have left because this node is stopping, and the sender does not know that yet.
        if (this.#lateReplies !== undefined) this.#fanOut.deliverToRemoteMember(account, group, message);
      }
    }
    message.setRoute(NO_BYTES, 0, 0);
    message.setBuffer(NO_BYTES);
  }

  /** Delivers the current message of a frame and records its trace. */
  #deliverTraced(
    node: NodeId,
    to: { readonly account: AccountSubjects; readonly match: MatchResult; readonly origin: LeafOrigin },
    message: Message,
  ): void {
    const frames = this.#frames;
    const { plain, onlyTraces: only, groupCount, groupStarts, groupEnds } = frames;
    const keys = Array.from({ length: groupCount }, (_, i) => message.buffer.subarray(groupStarts[i], groupEnds[i]));
    const groups = to.match.queues.filter(({ key }) => keys.some((picked) => picked.equals(key)));
    this.traced.arrived(node, { account: to.account, message, only }, (steps) => {
      steps.deliverRouted(message, { ...to, plain, groups });
    });
  }

  /** Publishes a message whose parts are in one buffer: subject, reply, headers and payload. */
  #publishWhole(
    accountName: string,
    whole: Buffer,
    at: { readonly replyStart: number; readonly headersStart: number; readonly payloadStart: number },
  ): boolean {
    const account = this.account(accountName);
    const match = account.match(whole, 0, at.replyStart);
    const message = new Message();
    message.setSubject(whole, 0, at.replyStart);
    message.setReply(whole, at.replyStart, at.headersStart);
    message.setBody(whole, at.headersStart, at.payloadStart, whole.length);
    this.#options.onOwnMessage?.(message);
    return this.route(account, match, message, this.#internalPublisher(accountName));
  }

  #internalPublisher(account: string): Publisher {
    let publisher = this.#internal.get(account);
    if (publisher === undefined) {
      publisher = internalPublisher(account);
      this.#internal.set(account, publisher);
    }
    return publisher;
  }

  #peer(node: NodeId): RoutePeer {
    let peer = this.#peers.get(node);
    if (peer === undefined) {
      peer = new RoutePeer(node, this.#options);
      this.#peers.set(node, peer);
    }
    return peer;
  }
}

function originIn(frame: Buffer, { groupStarts, groupEnds, groupCount }: FrameReader): LeafOrigin {
  for (let i = groupCount - 1; i >= 0; i--) {
    const cluster = originCluster(frame, groupStarts[i]!, groupEnds[i]!);
    if (cluster !== undefined) return { peer: undefined, cluster };
  }
  return NO_LEAF;
}

function latin1(bytes: Buffer): string {
  return bytes.toString('latin1');
}
