/**
 * Checks the publishes of one MQTT client, passes them to the broker, and acknowledges them.
 *
 * The publishes of QoS 1 and 2 from one read form a batch, and the next batch waits until that is acknowledged. So
 * acknowledgements keep their order, and a message that a failing leader loses is never overtaken by a later batch.
 * A batch ends early with the message that fills a stream's submission, so that a leader loses all of it or nothing.
 * Where messages leave later, as retained ones do, `Request.keepsOrder` prevents overtaking.
 */
import { fromByteString } from '../../base/text/byte-string.ts';
import { copyBytes } from '../../base/bytes/byte-writing.ts';
import { pause } from '../../base/runtime.ts';
import {
  type AckType,
  BARE_HEADERS,
  encodeHeaders,
  type Envelope,
  isText,
  PacketError,
  type Properties,
  PUBACK,
  PUBCOMP,
  type PublishView,
  PUBREC,
  REASON,
  subjectOfTopic,
  type TopicMessage,
  writeOrdinarySubject,
} from '../core/index.ts';
import { Message } from '../../protocol/index.ts';
import type { Permitted, PublishGate } from '../../router/index.ts';
import type { MqttAccount } from '../account.ts';
import type { BrokerContext } from '../context.ts';
import type { Offer } from '../publish/captures.ts';
import { PublishLine } from '../publish/publish-line.ts';
import { PubAcks } from '../publish/pub-acks.ts';
import type { ReleaseOutcome } from '../publish/releases.ts';
import { Superseded } from '../sessions/claim.ts';
import { API_CODE, asStoreError, StoreError } from '../store/store-error.ts';
import { FULL_STORE_PAUSE_MS } from '../time-limits.ts';
import { subscribingOf } from './deliveries.ts';
import type { Device } from './device.ts';
import { MAX_TOPIC_ALIASES } from './packet-output.ts';

/**
 * Maximum number of messages of QoS 2 that a client of version 5 may leave without PUBREL. Those of QoS 1 are only
 * slowed down.
 */
export const RECEIVE_MAXIMUM = 4096;
const RELEASES_AT_ONCE = 32;
const MAX_PLAIN_TOPIC_BYTES = 512;
const MAX_PLAIN_PAYLOAD_BYTES = 64 * 1024;
const [PLAIN_HEADERS] = BARE_HEADERS;

/**
 * The last plain publish of any client. The router needs subject, headers and payload in one buffer, and a further
 * publish of that client to the same topic only replaces the payload.
 */
const plain = {
  gate: undefined as PublishGate | undefined,
  topic: Buffer.allocUnsafeSlow(MAX_PLAIN_TOPIC_BYTES),
  topicBytes: 0,
  buffer: Buffer.allocUnsafeSlow(MAX_PLAIN_TOPIC_BYTES + PLAIN_HEADERS.length + MAX_PLAIN_PAYLOAD_BYTES),
  message: new Message(),
};

function isLastTopic(buffer: Buffer, start: number): boolean {
  const { topic, topicBytes } = plain;
  for (let at = topicBytes - 1; at >= 0; at--) if (topic[at] !== buffer[start + at]) return false;
  return true;
}

/** The part of the client's session that the intake uses. */
export interface IntakeSession {
  /** The session's key, if it has a subscription with No Local. */
  readonly from: string | undefined;
  /** Unique for this connection. */
  readonly claimId: string;
  /** See `Holder.turn`. */
  readonly turn: number;
  /** Rejects if another connection has taken the session. */
  readonly confirmClaim: () => Promise<unknown>;
  /** Undefined: it has never held a message. */
  readonly heldAs: string | undefined;
  /** Resolves with `heldAs` once the record has it. @throws {StoreError} */
  prepareToHold(): Promise<string>;
}

interface Acknowledgement {
  readonly type: typeof PUBACK | typeof PUBREC;
  readonly id: number;
  reason: number;
  outcome: { readonly failure: StoreError | undefined } | undefined;
  /** Defined while a held message of QoS 2 still has to go to the users' streams. */
  offer: Offer | undefined;
}

export class Intake {
  /** True if a capture or a release has failed, so that a held message may have been stored or published. */
  hasUnfinishedRelease = false;
  readonly #context: BrokerContext;
  readonly #account: MqttAccount;
  readonly #device: Device;
  readonly #session: IntakeSession;
  #aliases: Map<number, string> | undefined;
  /** Undefined until the client's first retained message. */
  #line: PublishLine | undefined;
  #batch: Acknowledgement[] = [];
  #unsettled = 0;
  #isBatchClosed = false;
  /** Packet ids between PUBLISH and PUBCOMP on this connection. */
  #heldIds: Set<number> | undefined;
  #holdCount = 0;
  /** Packet ids of the PUBRELs that wait. The first ones are in progress. */
  readonly #releases: number[] = [];
  #isHolding = false;
  /** A batch waits for subscribers only once, because there may be new ones all the time. */
  #hasWaited = false;
  #onIdle: (() => void)[] | undefined;

  constructor(context: BrokerContext, account: MqttAccount, device: Device, session: IntakeSession) {
    this.#context = context;
    this.#account = account;
    this.#device = device;
    this.#session = session;
  }

  /** False: the packet must wait. @throws {PacketError} */
  publish(packet: PublishView): boolean {
    const { qos, payloadStart, payloadEnd } = packet;
    if ((qos > 0 && this.#isBatchClosed) || this.#line?.isFull === true) return this.#wait();
    if (this.#releases.length > 0 && !this.hasUnfinishedRelease && this.#mayOvertakeRelease(packet))
      return this.#wait();
    if (qos > 0 && this.#account.subscribing > 0 && this.#waitsForSubscribers(packet)) return false;
    if (qos > 0 || this.#line?.first !== undefined || !this.#publishPlain(packet)) this.#publishAny(packet);
    this.#context.counters.received[qos]++;
    this.#device.traffic.inMessages++;
    this.#device.traffic.inBytes += payloadEnd - payloadStart;
    return true;
  }

  /** Takes a PUBREL. False: it must wait. */
  release(id: number): boolean {
    if (this.#releases.length >= RECEIVE_MAXIMUM || this.#batch.some((ack) => ack.id === id)) return this.#wait();
    if (this.#releases.push(id) === 1) void this.#releaseAll();
    return true;
  }

  /** Call it after each read. */
  closeBatch(): void {
    if (this.#isBatchClosed || this.#batch.length === 0) return;
    this.#isBatchClosed = true;
    if (this.#unsettled === 0) this.#finishBatch();
  }

  /** Call it when the client has gone. */
  forgetLastTopic(): void {
    if (plain.gate === this.#device.author.gate) plain.gate = undefined;
  }

  /** Resolves when all that the client has sent is stored, or has failed. */
  idle(): Promise<void> {
    if (this.#isIdle) return Promise.resolve();
    return new Promise((resolve) => (this.#onIdle ??= []).push(resolve));
  }

  get #isIdle(): boolean {
    return this.#batch.length + this.#releases.length === 0 && this.#line?.first === undefined;
  }

  /**
   * A publish waits for such a release, unless a full store holds that up. A released message may be retained, and one
   * that an earlier connection has held may not be in the users' streams yet.
   */
  #mayOvertakeRelease({ qos, retain }: PublishView): boolean {
    return qos < 2 ? retain : this.#heldIds?.has(this.#releases[0]!) !== true;
  }

  /** Quick way for QoS 0 with an ordinary topic, no flag and no properties. False: the packet needs the other one. */
  #publishPlain({ buffer, topicStart, topicEnd, payloadStart, payloadEnd, retain, properties }: PublishView): boolean {
    const topicBytes = topicEnd - topicStart;
    const payloadBytes = payloadEnd - payloadStart;
    if (retain || properties !== undefined || topicBytes > MAX_PLAIN_TOPIC_BYTES) return false;
    if (payloadBytes > MAX_PLAIN_PAYLOAD_BYTES || payloadBytes + PLAIN_HEADERS.length > this.#device.maxPayload)
      return false;
    const { gate } = this.#device.author;
    const { message } = plain;
    const isSame = plain.gate === gate && plain.topicBytes === topicBytes && isLastTopic(buffer, topicStart);
    if (!isSame) {
      plain.gate = undefined;
      if (writeOrdinarySubject(plain.buffer, 0, buffer, topicStart, topicEnd) < 0) return false;
      if (topicBytes > this.#device.limits.maxControlLine) return false;
      plain.topicBytes = copyBytes(plain.topic, 0, buffer, topicStart, topicEnd);
      copyBytes(plain.buffer, topicBytes, PLAIN_HEADERS, 0, PLAIN_HEADERS.length);
      message.setBuffer(plain.buffer);
      message.subjectEnd = topicBytes;
    }
    // The gate need not read the headers, which are always the same.
    message.setBody(plain.buffer, topicBytes, topicBytes, topicBytes);
    const permitted = gate.admit(message, isSame);
    if (permitted !== message) return false;
    plain.gate = gate;
    const bodyAt = topicBytes + PLAIN_HEADERS.length;
    message.setBody(
      plain.buffer,
      topicBytes,
      bodyAt,
      copyBytes(plain.buffer, bodyAt, buffer, payloadStart, payloadEnd),
    );
    gate.publish(permitted, message);
    return true;
  }

  #publishAny(packet: PublishView): void {
    const { qos, retain, id } = packet;
    if (qos === 2 && this.#context.options().rejectQos2Publish)
      throw new PacketError(REASON.qosNotSupported, 'QoS 2 is refused by reject_qos2_publish');
    const topic = this.#topicOf(packet);
    const from = qos === 0 ? undefined : this.#session.from;
    const envelope = { qos, retain, from, properties: forwarded(packet.properties) };
    const payload = packet.buffer.subarray(packet.payloadStart, packet.payloadEnd);
    this.forgetLastTopic();
    const { message, reason } = admitted({ topic, envelope, payload }, this.#device, this.#context);
    if (retain) this.#line ??= new PublishLine(this.#context, this.#resumeInput.bind(this));
    if (qos === 0) {
      if (message !== undefined) this.#account.dispatch.publish(message, this.#device.author, undefined, this.#line);
      return;
    }
    // This needs no write, and also works for a message that the users' streams would get only at its PUBREL.
    const isRefusable = qos === 2 && message !== undefined && this.#device.output.version === 5;
    const failure = isRefusable ? this.#account.dispatch.foreseenRefusal(message) : undefined;
    if (qos === 2 && message !== undefined && failure === undefined) this.#countHeld(id);
    const type = qos === 1 ? PUBACK : PUBREC;
    const ack: Acknowledgement = { type, id, reason, outcome: failure && { failure }, offer: undefined };
    this.#batch.push(ack);
    if (message === undefined || failure !== undefined) return;
    this.#unsettled++;
    if (qos === 2) {
      void this.#hold({ ...message, payload: Buffer.from(payload) }, ack, packet.dup);
      return;
    }
    const pubAcks = new PubAcks(this.#settled);
    ack.outcome = pubAcks;
    this.#account.dispatch.publish(message, this.#device.author, pubAcks, this.#line);
    if (pubAcks.hasLeft) this.closeBatch();
  }

  /**
   * A subscription takes a few writes, whereas a broker without a store has it at once. Clients count on that: a message
   * that arrives here after a matching SUBSCRIBE waits for it.
   */
  #waitsForSubscribers({ buffer, topicStart, topicEnd }: PublishView): boolean {
    if (this.#hasWaited) return false;
    const subject = Buffer.from(subjectOfTopic(buffer.toString('utf8', topicStart, topicEnd)) ?? '');
    if (subject.length === 0) return false;
    const { plain: matches } = this.#account.link.account.match(subject, 0, subject.length);
    const waits = matches.flatMap(({ subscriber }) => subscribingOf(subscriber) ?? []);
    if (waits.length === 0) return false;
    this.#device.hold();
    void Promise.all(waits).then(() => {
      this.#hasWaited = true;
      this.#device.resume();
    });
    return true;
  }

  topicOfAlias(alias: number): string | undefined {
    return this.#aliases?.get(alias);
  }

  #topicOf({ buffer, topicStart, topicEnd, properties }: PublishView): string {
    const bytes = buffer.subarray(topicStart, topicEnd);
    if (!isText(bytes)) throw new PacketError(REASON.malformed, 'a topic has invalid UTF-8 or NUL');
    const alias = properties?.topicAlias;
    if (alias === 0 || (alias ?? 0) > MAX_TOPIC_ALIASES)
      throw new PacketError(REASON.invalidAlias, `topic alias ${alias!} is out of range`);
    const topic = bytes.length > 0 ? bytes.toString() : this.#aliases?.get(alias ?? 0);
    if (topic === undefined)
      throw new PacketError(REASON.protocolError, 'a PUBLISH has neither a topic nor a known alias');
    if (alias !== undefined && bytes.length > 0) this.#setAlias(alias, topic);
    return topic;
  }

  #setAlias(alias: number, topic: string): void {
    const aliases = (this.#aliases ??= new Map<number, string>());
    if (!this.#device.data.keep(topic.length - (aliases.get(alias)?.length ?? 0)))
      throw new PacketError(REASON.quotaExceeded, 'the server is short of memory for topic aliases');
    aliases.set(alias, topic);
  }

  #countHeld(id: number): void {
    const ids = (this.#heldIds ??= new Set());
    if (this.#device.output.version === 5 && ids.size >= RECEIVE_MAXIMUM && !ids.has(id))
      throw new PacketError(REASON.receiveMaximumExceeded, `more than ${RECEIVE_MAXIMUM} messages of QoS 2 are open`);
    ids.add(id);
  }

  async #hold(message: Permitted<TopicMessage>, ack: Acknowledgement, dup: boolean): Promise<void> {
    const { claimId: claim } = this.#session;
    const holding = {
      packetId: ack.id,
      claim,
      confirmClaim: this.#session.confirmClaim,
      messageId: `${claim}-${++this.#holdCount}`,
      dup,
      isAnswer: !this.#device.mayPublish(message.subject),
      publisher: this.#device,
    };
    // The first message of a session waits here for a write of its record.
    const { publishes } = this.#context.memoryBudget.shares;
    publishes.charge(message.payload.length);
    try {
      const heldAs = await this.#session.prepareToHold();
      const held = await this.#account.held.hold(message, { ...holding, heldAs, turn: this.#session.turn });
      if (this.#account.dispatch.isCaptured(message.subject))
        ack.offer = { message, held, isResent: held.messageId !== holding.messageId };
    } catch (error) {
      ack.outcome = { failure: asStoreError(error) };
      this.#heldIds?.delete(ack.id);
    } finally {
      if (ack.offer === undefined) publishes.release(message.payload.length);
    }
    this.#settled();
  }

  readonly #settled = (): void => {
    if (--this.#unsettled === 0 && this.#isBatchClosed) this.#finishBatch();
  };

  #finishBatch(): void {
    if (this.#batch.some(({ offer }) => offer !== undefined)) void this.#capture();
    else this.#acknowledge();
  }

  /** Messages after one that the client will send again must not reach a stream before it, and get no PUBREC. */
  async #capture(): Promise<void> {
    const { author, output, closed } = this.#device;
    const end = closed ? 0 : this.#batch.findIndex(({ outcome }) => outcome?.failure && this.#closes(outcome.failure));
    const acks = this.#batch.slice(0, end < 0 ? undefined : end).filter(({ offer }) => offer !== undefined);
    const by = { author, hearsRefusals: output.version === 5, confirmClaim: this.#session.confirmClaim };
    try {
      const offers = acks.map(({ offer }) => offer!);
      const failures = offers.length === 0 ? [] : await this.#account.captures.offer(offers, by);
      for (const [at, failure] of failures.entries()) {
        if (failure === undefined) continue;
        acks[at]!.outcome = { failure };
        this.#heldIds?.delete(acks[at]!.id);
        this.hasUnfinishedRelease ||= failure.isPassing;
      }
    } catch (error) {
      this.#device.storeFailed(asStoreError(error));
    }
    const { publishes } = this.#context.memoryBudget.shares;
    for (const { offer } of this.#batch) publishes.release(offer?.message.payload.length ?? 0);
    this.#acknowledge();
  }

  #acknowledge(): void {
    for (const { type, id, reason, outcome } of this.#batch) {
      const failure = outcome?.failure;
      const isFull = failure?.code === API_CODE.storeFailed || failure?.lacksCapacity === true;
      if (this.#device.closed) break;
      if (failure === undefined) this.#device.output.ack(type, id, reason);
      else this.#refuse(type, id, failure, isFull ? REASON.quotaExceeded : REASON.implementationSpecific);
    }
    this.#batch = [];
    this.#isBatchClosed = this.#hasWaited = false;
    this.#resumeInput();
  }

  /** PUBREC has promised the message to the client, so a release waits as long as the store is full. */
  async #releaseAll(): Promise<void> {
    const { heldAs, claimId: claim, turn, confirmClaim } = this.#session;
    const holder = heldAs === undefined ? undefined : { heldAs, claim, turn, confirmClaim };
    for (let atOnce = RELEASES_AT_ONCE; this.#releases.length > 0;) {
      const ids = this.#releases.slice(0, atOnce);
      const outcomes = await this.#account.releases.release(holder, ids, this.#device.author);
      const postponed = ids.filter((id, at) => !this.#completes(id, outcomes[at]));
      this.#releases.splice(0, ids.length, ...postponed);
      this.hasUnfinishedRelease ||= postponed.length > 0;
      // One at a time, a small message can't overtake a large one for which there is no room yet.
      atOnce = postponed.length > 0 ? 1 : RELEASES_AT_ONCE;
      if (postponed.length > 0 && this.#device.closed) this.#releases.length = 0;
      this.#resumeInput();
      if (this.#releases.length === 0) return;
      if (postponed.length > 0) await pause(this.#context.runtime, FULL_STORE_PAUSE_MS);
    }
  }

  /** Answers a PUBREL. False: its message is still held. */
  #completes(id: number, outcome: ReleaseOutcome | undefined): boolean {
    if (outcome === undefined || (outcome instanceof StoreError && outcome.lacksCapacity)) return false;
    // PUBCOMP has no other code for a failure.
    if (outcome instanceof StoreError) this.#refuse(PUBCOMP, id, outcome, REASON.idNotFound);
    else if (!this.#device.closed) this.#device.output.ack(PUBCOMP, id, outcome);
    this.#heldIds?.delete(id);
    return !(outcome instanceof StoreError && outcome.isPassing);
  }

  /**
   * Version 3.1.1 has no way to refuse a message but to close. A held message that can't be read now isn't refused
   * either: the client would reuse its packet id, and the held message would replace the new one.
   */
  #closes(failure: StoreError): boolean {
    if (failure instanceof Superseded) return true;
    return failure.isPassing || failure.isUnreadable('unavailable') || this.#device.output.version !== 5;
  }

  #refuse(type: AckType, id: number, failure: StoreError, reason: number): void {
    const device = this.#device;
    if (device.closed || this.#closes(failure)) {
      device.storeFailed(failure);
      return;
    }
    this.#context.counters.storeFailures++;
    device.logRefusal('Publish Refused By A Stream', failure.message);
    device.output.ack(type, id, reason);
  }

  #wait(): false {
    if (!this.#isHolding) this.#device.hold();
    this.#isHolding = true;
    return false;
  }

  #resumeInput(): void {
    if (this.#isHolding) this.#device.resume();
    this.#isHolding = false;
    if (!this.#isIdle) return;
    for (const resolve of this.#onIdle?.splice(0) ?? []) resolve();
  }
}

/** The properties of a PUBLISH or a will that subscribers get. @throws {PacketError} */
export function forwarded(given: Properties | undefined): Properties | undefined {
  if (given === undefined) return undefined;
  const { payloadFormat, messageExpiryS, contentType, responseTopic, correlationData, user } = given;
  if (responseTopic !== undefined && subjectOfTopic(responseTopic) === undefined)
    throw new PacketError(REASON.protocolError, 'the response topic is empty or has a wildcard');
  const properties = { payloadFormat, messageExpiryS, contentType, responseTopic, correlationData, user };
  return Object.values(properties).some((value) => value !== undefined) ? properties : undefined;
}

/**
 * Applies the account's mappings and the client's permissions to a publish or a will. `message` is undefined if it
 * goes nowhere. @throws {PacketError}
 */
export function admitted(
  { topic, envelope, payload }: { readonly topic: string; readonly envelope: Envelope; readonly payload: Buffer },
  device: Device,
  context: BrokerContext,
): { readonly message?: Permitted<TopicMessage>; readonly reason: number } {
  const own = subjectOfTopic(topic);
  if (own === undefined) throw new PacketError(REASON.invalidTopic, 'a topic is empty or has a wildcard');
  if (Buffer.byteLength(own) > device.limits.maxControlLine)
    throw new PacketError(REASON.invalidTopic, 'a topic is longer than max_control_line');
  const headers = encodeHeaders(envelope, 'live');
  if (headers.length + payload.length > device.maxPayload)
    throw new PacketError(REASON.tooLarge, 'maximum payload exceeded');
  const { gate } = device.author;
  const subject = gate.map(own);
  if (subject === undefined) return { reason: REASON.success };
  const message = gate.permit({ subject, envelope, payload }, headers);
  if (message !== undefined) return { message, reason: REASON.success };
  context.counters.dropped.permission++;
  device.logRefusal('Publish Violation', fromByteString(gate.violation!.subject));
  return { reason: REASON.notAuthorized };
}
