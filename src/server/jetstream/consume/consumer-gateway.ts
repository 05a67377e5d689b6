/**
 * Owns passing acks, pull requests and answers to flow control from clients to the leader of the stream, whose
 * consumers handle them. The subject names stream and consumer.
 *
 * Without a leader, or while it is about to hand over, messages wait (see leader-route.ts). A node that is not the
 * leader any more forwards what it gets from another node only once. Otherwise two nodes that each take the other for
 * the leader could forward a message to each other forever.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { Runtime } from '../../../base/runtime.ts';
import { TRAFFIC, type ClusterNode, type TrafficKind } from '../../../cluster/index.ts';
import { ackKind, LEADERSHIP_CHANGE, type ConsumerSet } from '../../../consumer/index.ts';
import type { GroupId } from '../../../raft/index.ts';
import { noRespondersStatus } from '../../protocol/index.ts';
import type { Flushable, TurnEnd } from '../../router/index.ts';
import type { Publication, Publisher, Router, ServiceHandler } from '../../router/types.ts';
import type { Lane, LeaderRoute } from '../leader-route.ts';
import { AddressReader, type ConsumerAddress } from './consumer-address.ts';
import { ConsumerFrameWriter, messagesOf, type ConsumerMessage, type ForwardedParts } from './consumer-frames.ts';
import { LocalConsumers } from './local-consumers.ts';
import { SentFrames } from './sent-frames.ts';
import { WaitingMessage, type MessageOutcomes } from './waiting-message.ts';

/** If more is pending on a link, further messages wait. */
const MAX_LINK_BYTES = 32 * 1024 * 1024;

const NO_PAYLOAD: Buffer = Buffer.alloc(0);

export class ConsumerGateway implements ServiceHandler, Flushable {
  readonly #cluster: ClusterNode;
  readonly #route: LeaderRoute;
  readonly #addresses: AddressReader;
  readonly #router: Router;
  readonly #turnEnd: TurnEnd;
  readonly #local: LocalConsumers;
  readonly #outgoing = new Map<NodeId, ConsumerFrameWriter>();
  readonly #relayed = new Map<NodeId, ConsumerFrameWriter>();
  /** Lanes of the streams for whose leader messages wait. Those in `#ownLanes` wait until this node leads. */
  readonly #lanes = new Map<GroupId, Lane>();
  readonly #ownLanes = new Map<GroupId, Lane>();
  readonly #outcomes: MessageOutcomes;
  readonly #sent: SentFrames;
  /** Clients that have been told of the link that breaks right now, by the reply subject of their pull requests. */
  readonly #told = new Set<string>();
  #flushScheduled = false;
  /** Callers of `sent`. */
  readonly #awaitingFlush: (() => void)[] = [];
  readonly #accounts = new Map<string, Buffer>();

  constructor(options: {
    readonly cluster: ClusterNode;
    readonly route: LeaderRoute;
    /** JetStream domain. Empty: none. */
    readonly domain: string;
    readonly router: Router;
    readonly turnEnd: TurnEnd;
    readonly runtime: Runtime;
    readonly localConsumers: (group: GroupId) => ConsumerSet | undefined;
  }) {
    this.#cluster = options.cluster;
    this.#route = options.route;
    this.#addresses = new AddressReader(options.domain);
    this.#router = options.router;
    this.#turnEnd = options.turnEnd;
    this.#local = new LocalConsumers(options.localConsumers);
    this.#outcomes = {
      handle: (message) => {
        if (!this.#handleWaiting(message)) this.#refuse(message);
      },
      forward: (leader, { account, parts, publisher }) =>
        this.#forward(publisher === undefined ? this.#relayed : this.#outgoing, leader, account, parts),
      refuse: (message) => {
        this.#refuse(message);
      },
      lose: (message) => {
        this.#askAgain(message);
      },
    };
    this.#sent = new SentFrames(options.runtime);
    this.#cluster.onInterestLost((node) => {
      this.#linkBroke(node);
    });
    this.#cluster.onTraffic(TRAFFIC.acks, (_from, frame) => {
      this.#receive(frame, false);
    });
    this.#cluster.onTraffic(TRAFFIC.relayedAcks, (_from, frame) => {
      this.#receive(frame, true);
    });
  }

  /**
   * Handles a message to `$JS.ACK.>`, `$JS.FC.>` or `$JS.API.CONSUMER.MSG.NEXT.>`. Returns false if there is no such
   * consumer.
   */
  handle(publication: Publication, publisher: Publisher): boolean {
    const address = this.#addresses.read(publication, publisher.account);
    if (address === undefined) return false;
    const assignment = this.#cluster.catalogue.stream(publisher.account, address.stream);
    if (assignment === undefined) return false;
    const { group } = assignment;
    const leader = this.#waitingIn(this.#lanes, group) === undefined ? this.#takerOf(group) : undefined;
    if (leader === this.#cluster.node) return this.#local.handle(group, address, publication);
    if (leader === undefined || !this.#forward(this.#outgoing, leader, publisher.account, publication)) {
      this.#wait(group, address, { account: publisher.account, parts: publication, publisher, relayed: false });
    }
    return true;
  }

  /** Returns the node that handles messages for the stream's consumers. Undefined: there is none at the moment. */
  #takerOf(group: GroupId): NodeId | undefined {
    const leader = this.#route.leaderOf(group);
    return leader !== this.#cluster.node || this.#local.isServing(group) ? leader : undefined;
  }

  #wait(group: GroupId, address: ConsumerAddress, message: ConsumerMessage): void {
    // Answers to flow control are dropped: the next leader starts flow control again, and does not know of earlier
    // requests.
    if (address.kind === 'flowControl') return;
    this.#laneFor(group, message).send(this.#waitingMessage(address, message));
  }

  #waitingMessage(address: ConsumerAddress, message: ConsumerMessage): WaitingMessage {
    const { buffer, payloadStart, payloadEnd } = message.parts;
    const kind = address.kind === 'ack' ? ackKind(buffer, payloadStart, payloadEnd) : 'next';
    // A pull request may have been served already, and a repeated `-NAK` would count as another one.
    return new WaitingMessage(message, { mayRepeat: kind !== 'next' && kind !== 'nak', outcomes: this.#outcomes });
  }

  /** The stream was deleted. Messages that still wait in its lanes are refused in time. */
  forget(group: GroupId): void {
    this.#lanes.delete(group);
    this.#ownLanes.delete(group);
  }

  #laneFor(group: GroupId, { relayed }: ConsumerMessage): Lane {
    const lanes = relayed ? this.#ownLanes : this.#lanes;
    let lane = this.#waitingIn(lanes, group);
    if (lane === undefined) {
      lane = this.#route.openLane(group, () => {
        const taker = this.#takerOf(group);
        return relayed && taker !== this.#cluster.node ? undefined : taker;
      });
      lanes.set(group, lane);
    }
    return lane;
  }

  /** Returns the group's lane if messages wait in it. */
  #waitingIn(lanes: Map<GroupId, Lane>, group: GroupId): Lane | undefined {
    if (lanes.size === 0) return undefined;
    const lane = lanes.get(group);
    if (lane?.isEmpty !== true) return lane;
    lanes.delete(group);
    return undefined;
  }

  /** Returns false if there is no such consumer any more. */
  #handleWaiting({ account, parts }: ConsumerMessage): boolean {
    const address = this.#addresses.read(parts, account);
    const assignment = address && this.#cluster.catalogue.stream(account, address.stream);
    return assignment !== undefined && this.#local.handle(assignment.group, address!, parts);
  }

  #forward(writers: Map<NodeId, ConsumerFrameWriter>, leader: NodeId, account: string, parts: ForwardedParts): boolean {
    let writer = writers.get(leader);
    if (writer === undefined) writers.set(leader, (writer = new ConsumerFrameWriter()));
    if (this.#cluster.pendingTraffic(leader) + writer.bytes > MAX_LINK_BYTES) return false;
    writer.add(this.#accountBytes(account), parts);
    if (!this.#flushScheduled) {
      this.#flushScheduled = true;
      // Sent at the end of the turn: pull requests often arrive with the subscription to their inbox, and the leader's
      // node must learn of the subscription first.
      this.#turnEnd.add(this);
    }
    return true;
  }

  /** Resolves when the messages that were collected in this turn are on their links. Undefined: there are none. */
  sent(): Promise<void> | undefined {
    return this.#flushScheduled ? new Promise((resolve) => this.#awaitingFlush.push(resolve)) : undefined;
  }

  /** Sends the messages that were collected in this turn. */
  flush(): void {
    this.#flushScheduled = false;
    this.#flush(this.#outgoing, TRAFFIC.acks);
    this.#flush(this.#relayed, TRAFFIC.relayedAcks);
    if (this.#awaitingFlush.length > 0) for (const resolve of this.#awaitingFlush.splice(0)) resolve();
  }

  #flush(writers: Map<NodeId, ConsumerFrameWriter>, kind: TrafficKind): void {
    for (const [node, writer] of writers) {
      if (writer.bytes === 0) continue;
      const frame = writer.take();
      this.#cluster.send(node, kind, frame);
      this.#sent.note(node, frame);
    }
  }

  /** Reports the last messages sent to the node: they may not have arrived, or were not stored yet. */
  #linkBroke(node: NodeId): void {
    for (const frame of this.#sent.take(node)) {
      for (const message of messagesOf(frame, false)) {
        const address = this.#addresses.read(message.parts, message.account);
        const assignment = address && this.#cluster.catalogue.stream(message.account, address.stream);
        if (assignment === undefined || address!.kind === 'flowControl') continue;
        this.#laneFor(assignment.group, message).linkBroke(this.#waitingMessage(address!, message));
      }
    }
    this.#told.clear();
    this.#router.flushSoon();
  }

  /**
   * Tells a client whose pull request may be lost that the leader has changed, so that it sends a new one. The next
   * leader does the same for requests that were stored.
   */
  #askAgain({ account, parts }: ConsumerMessage): void {
    const { buffer, payloadStart, payloadEnd } = parts;
    const inbox = buffer.toString('latin1', parts.replyStart, parts.replyEnd);
    const isNak = ackKind(buffer, payloadStart, payloadEnd) === 'nak';
    if (isNak || inbox === '' || this.#told.has(inbox)) return;
    this.#told.add(inbox);
    this.#router.publish(account, { subject: inbox, headers: LEADERSHIP_CHANGE, payload: NO_PAYLOAD });
  }

  #receive(frame: Buffer, relayed: boolean): void {
    for (const message of messagesOf(frame, relayed)) this.#handleForwarded(message);
    this.#router.flushSoon();
  }

  #handleForwarded(message: ConsumerMessage): void {
    const { account, parts, relayed } = message;
    const address = this.#addresses.read(parts, account);
    if (address === undefined) return;
    const group = this.#cluster.catalogue.stream(account, address.stream)?.group;
    if (group === undefined) {
      this.#refuse(message);
      return;
    }
    const isWaiting = this.#waitingIn(relayed ? this.#ownLanes : this.#lanes, group) !== undefined;
    if (isWaiting || this.#takerOf(group) !== this.#cluster.node) this.#wait(group, address, message);
    else if (!this.#local.handle(group, address, parts)) this.#refuse(message);
  }

  /** Tells the publisher that no node handles the message, or that none did in time. */
  #refuse({ account, parts, publisher }: ConsumerMessage): void {
    const { buffer } = parts;
    if (parts.replyEnd === parts.replyStart) return;
    const subject = buffer.toString('latin1', parts.subjectStart, parts.subjectEnd);
    const reply = buffer.toString('latin1', parts.replyStart, parts.replyEnd);
    if (publisher !== undefined) {
      this.#router.noResponders(publisher, subject, reply);
    } else {
      // The publisher's own node can't know that this node does not handle the message, so the answer is sent from
      // here.
      this.#router.publish(account, { subject: reply, headers: noRespondersStatus(subject), payload: NO_PAYLOAD });
    }
    this.#router.flushSoon();
  }

  #accountBytes(account: string): Buffer {
    let bytes = this.#accounts.get(account);
    if (bytes === undefined) this.#accounts.set(account, (bytes = Buffer.from(account)));
    return bytes;
  }
}
