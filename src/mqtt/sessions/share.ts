/**
 * This node's part of one shared MQTT subscription of QoS 1. It chooses which local member gets each message.
 *
 * The consumer knows nothing of the members' windows or permissions. So a message waits here until a member that may
 * read it has room, and a silent member keeps only what it was sent. If no member here may read it, the router tries
 * another node. If only absent members may read it, it is put off, and leaves the consumer's window to the others. It is
 * acknowledged unread only if no member at all may read it.
 */
import { type Delivery, type Filter, parseDelivery, type TopicMessage } from '../core/index.ts';
import type { Message } from '../../protocol/index.ts';
import { type Subscriber, Subscription } from '../../router/index.ts';
import type { BrokerContext } from '../context.ts';
import { storedMessageOf } from '../message-layout.ts';
import { MAX_REPEAT_MS, SHARE_STALL_MS, SHARE_TICK_MS } from '../time-limits.ts';
import { SHARE_QUEUE } from '../store/consumers.ts';
import { asStoreError, StoreError } from '../store/store-error.ts';
import type { StreamLink } from '../store/stream-link.ts';

/** So many messages for each member stay even then. They last until the consumer repeats those that were given back. */
const KEPT_PER_MEMBER = 8;
const MAX_WAITING_BYTES = 4 * 1024 * 1024;
const JOB_BYTES = 400;
/** Messages that were put off come back at most at this rate, to be judged again. */
const PUT_OFF_PER_MS = 2;

export interface SharedJob {
  readonly delivery: Delivery;
  readonly reply: string;
  readonly message: TopicMessage;
}

export interface ShareMember {
  /** True if a message would be sent at once. */
  readonly hasCapacityForShared: boolean;
  mayReceive(filter: Filter, subject: string): boolean;
  hasShared(delivery: Delivery): boolean;
  /** The job's payload is valid only during the call. */
  takeShared(filter: Filter, job: SharedJob): void;
}

/** The members on all nodes, and the state of their consumer. */
export interface Readership {
  readonly connectedMayRead: (subject: string) => boolean;
  readonly absentMayRead: (subject: string) => boolean;
  /** The messages that are in flight or put off, and how many of them are beyond the limit. */
  readonly unfinished: number;
  readonly excess: number;
}

export interface ShareSettings {
  readonly consumer: string;
  /** The consumer delivers to this subject. */
  readonly subject: string;
  /** @throws {StoreError} */
  readonly readership: () => Promise<Readership>;
}

/** Each member has a subscription of its own, so that the router weighs the nodes by their members. */
class Membership extends Subscription {
  readonly member: ShareMember;
  readonly filter: Filter;

  constructor(share: Share, subject: string, member: ShareMember, filter: Filter) {
    super(share, { subject, queue: SHARE_QUEUE });
    this.member = member;
    this.filter = filter;
  }

  mayRead({ message }: SharedJob): boolean {
    return this.member.mayReceive(this.filter, message.subject);
  }
}

export class Share implements Subscriber {
  readonly connectionId = -1;
  readonly echo = true;
  readonly wantsNoResponders = false;
  /** Bytes of the messages that wait. */
  pendingBytes = 0;
  readonly #context: BrokerContext;
  readonly #link: StreamLink;
  readonly #settings: ShareSettings;
  readonly #members = new Map<ShareMember, Membership>();
  /** By sequence, in the order of arrival. */
  readonly #waiting = new Map<number, SharedJob>();
  /** The subjects of messages that no member here may read, by their ack subjects. */
  #unread = new Map<string, string>();
  #isJudging = false;
  #oldest: { readonly seq: number | undefined; readonly sinceMs: number } = { seq: undefined, sinceMs: 0 };
  #isStalled = false;
  #keptAtMs = 0;
  #isTicking = false;

  constructor(context: BrokerContext, link: StreamLink, settings: ShareSettings) {
    this.#context = context;
    this.#link = link;
    this.#settings = settings;
  }

  add(member: ShareMember, filter: Filter): void {
    const membership = new Membership(this, this.#settings.subject, member, filter);
    this.#members.set(member, membership);
    this.#link.account.subscribe(membership);
  }

  /** Returns the number of members that are left. It may be called during a delivery. */
  remove(member: ShareMember): number {
    this.#link.account.unsubscribe(this.#members.get(member)!);
    this.#members.delete(member);
    return this.#members.size;
  }

  /** False lets the router try other members. */
  deliver(chosen: Subscription, given: Message): boolean {
    const reply = given.replyBuffer.toString('latin1', given.replyStart, given.replyEnd);
    const delivery = parseDelivery(reply);
    if (delivery === undefined || !(chosen instanceof Membership) || chosen.closed) return false;
    // Any client that may pull can have another consumer's messages sent to this subject.
    if (delivery.consumer !== this.#settings.consumer) return false;
    if (delivery.attempts > 1 && this.#has(delivery)) return true;
    const job = { delivery, reply, message: storedMessageOf(given) };
    const receiver = this.#receiverOf(job, chosen);
    if (receiver !== undefined) {
      receiver.member.takeShared(receiver.filter, job);
      return true;
    }
    this.#tickLater();
    if (this.#hasReader(job)) return this.#keep(job);
    this.#unread.set(reply, job.message.subject);
    return false;
  }

  /** Call it when the member may have room again. */
  serve(member: ShareMember): void {
    const membership = this.#members.get(member);
    for (const job of this.#waiting.values()) {
      if (membership === undefined || !member.hasCapacityForShared) return;
      if (!membership.mayRead(job)) continue;
      this.#forget(job);
      member.takeShared(membership.filter, job);
    }
  }

  #has(delivery: Delivery): boolean {
    return this.#waiting.has(delivery.seq) || [...this.#members.keys()].some((member) => member.hasShared(delivery));
  }

  #receiverOf(job: SharedJob, chosen: Membership): Membership | undefined {
    if (this.#takes(chosen, job)) return chosen;
    for (const each of this.#members.values()) if (this.#takes(each, job)) return each;
    return undefined;
  }

  /** A member takes older messages first. */
  #takes(membership: Membership, job: SharedJob): boolean {
    this.serve(membership.member);
    return membership.member.hasCapacityForShared && membership.mayRead(job);
  }

  #hasReader(job: SharedJob): boolean {
    for (const each of this.#members.values()) if (each.mayRead(job)) return true;
    return false;
  }

  #keep({ delivery, reply, message }: SharedJob): boolean {
    const { memoryBudget } = this.#context;
    const isFull = this.pendingBytes > MAX_WAITING_BYTES || memoryBudget.outputMustWait(this.pendingBytes);
    if ((isFull && this.#waiting.size > 0) || (this.#isStalled && this.#waiting.size >= this.#keptInStall))
      return false;
    if (this.#waiting.has(delivery.seq)) return true;
    const job = { delivery, reply, message: { ...message, payload: Buffer.from(message.payload) } };
    this.#waiting.set(delivery.seq, job);
    this.pendingBytes += bytesOf(job);
    memoryBudget.shares.output.charge(bytesOf(job));
    return true;
  }

  #forget(job: SharedJob): void {
    this.#waiting.delete(job.delivery.seq);
    this.pendingBytes -= bytesOf(job);
    this.#context.memoryBudget.shares.output.release(bytesOf(job));
  }

  get #keptInStall(): number {
    return KEPT_PER_MEMBER * this.#members.size;
  }

  #tickLater(): void {
    if (!this.#isTicking) this.#context.runtime.after(SHARE_TICK_MS, this.#tick);
    this.#isTicking = true;
  }

  /** Runs while messages wait or are unread. All acks are sent from here, because a receiver must not publish. */
  readonly #tick = (): void => {
    const nowMs = this.#context.runtime.monotonicMs();
    this.#isTicking = false;
    for (const member of this.#members.keys()) this.serve(member);
    const [seq] = this.#waiting.keys();
    if (seq !== this.#oldest.seq) this.#oldest = { seq, sinceMs: nowMs };
    const group = this.#link.account.exact(this.#settings.subject)?.queues.get(SHARE_QUEUE);
    this.#isStalled =
      seq !== undefined && nowMs - this.#oldest.sinceMs >= SHARE_STALL_MS && (group?.far.length ?? 0) > 0;
    const mustKeep = nowMs - this.#keptAtMs >= MAX_REPEAT_MS / 3;
    if (mustKeep) this.#keptAtMs = nowMs;
    [...this.#waiting.values()].forEach((job, position) => {
      const staysHere = this.#hasReader(job) && !(this.#isStalled && position >= this.#keptInStall);
      if (!staysHere) this.#forget(job);
      if (!staysHere || mustKeep) this.#link.tell(job.reply, staysHere ? '+WPI' : '-NAK');
    });
    if (this.#unread.size > 0 && !this.#isJudging) void this.#judgeUnread();
    if (this.#waiting.size + this.#unread.size > 0) this.#tickLater();
  };

  /** After a failure the consumer delivers the messages again. */
  async #judgeUnread(): Promise<void> {
    const unread = this.#unread;
    this.#unread = new Map();
    this.#isJudging = true;
    const readership = await this.#settings.readership().catch(asStoreError);
    this.#isJudging = false;
    if (readership instanceof StoreError) return;
    const delayMs = Math.max(MAX_REPEAT_MS, readership.unfinished / PUT_OFF_PER_MS);
    let { excess } = readership;
    for (const [reply, subject] of unread) {
      if (readership.connectedMayRead(subject)) continue;
      const isAwaited = readership.absentMayRead(subject);
      const isDropped = isAwaited && excess-- > 0;
      if (isDropped) this.#context.counters.dropped.queue_limit++;
      this.#link.tell(reply, isAwaited && !isDropped ? `-NAK ${Math.ceil(delayMs)}ms` : '');
    }
  }
}

function bytesOf({ message: { subject, payload } }: SharedJob): number {
  return JOB_BYTES + subject.length + payload.length;
}
