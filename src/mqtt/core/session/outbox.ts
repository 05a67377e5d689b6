/**
 * Queues the messages for one MQTT client. It keeps their order, assigns packet ids, respects the client's window, and
 * runs the handshakes of QoS 1 and 2. It only decides: it has no clock, socket or store, and calls `OutboxEffects` for
 * all that must happen.
 *
 * A stored message's packet id follows from its sequence in the stream, so any node resends it with the same id, and
 * QoS 1 needs no write at all. A message waits while an older one has its id.
 *
 * QoS 2 needs two writes of `OutboxState`. PUBREL leaves only when PUBREC is on disk: afterwards the client forgets the
 * id, and would take a repeated PUBLISH for a new message. And an id is used again only when PUBCOMP is on disk: a
 * repeated PUBREL would release the wrong message.
 */
import { Fifo } from '../../../base/collections/fifo.ts';
import { isFailure, PUBACK, type PUBCOMP, PUBREC } from '../codec/packets.ts';
import type { Delivery } from './feed-position.ts';
import type { Outgoing } from './filters.ts';

/** Ids up to this one belong to the session's stored messages. Retained and shared messages get the others. */
const STORED_IDS = 0xe000;
const LAST_ID = 0xffff;
/** Memory of a waiting message, beside its topic and payload. */
const QUEUED_BYTES = 300;
/** With so many topics that live messages have passed, those wait for the retained ones again. */
const MAX_PASSED_TOPICS = 16_384;

/** `received`: PUBREC has arrived, and is being saved. `released`: PUBREL was sent. */
type Step = 'queued' | 'sent' | 'received' | 'released' | 'done';

/**
 * A message whose handshake the next connection has to know about. `seq` is its position in the stream of its source.
 */
export interface SavedFlight {
  readonly source: 'stored' | 'retained';
  readonly seq: number;
  readonly id: number;
  readonly qos: number;
  readonly step: 'sent' | 'released' | 'done';
}

export interface OutboxState {
  /** All stored messages up to this one are done. */
  readonly floor: { readonly seq: number; readonly storedMs: number };
  /** Stored messages up to this sequence may have been sent. */
  readonly sentSeq: number;
  readonly flights: readonly SavedFlight[];
}

export const NEW_OUTBOX: OutboxState = { floor: { seq: 0, storedMs: 0 }, sentSeq: 0, flights: [] };

export interface OutboxEffects {
  /** Returns false if the message was not sent, because it has expired or is too large for the client. */
  send(message: Outgoing, id: number, dup: boolean): boolean;
  sendRelease(id: number): void;
  /** Acknowledges this delivery of the session's consumer, and all before it. */
  ackThrough(reply: string): void;
  ackShared(reply: string): void;
  /** Asks for a call of `beginSave` and, once that state is on disk, of `saved`. */
  save(): void;
}

class Flight {
  readonly source: SavedFlight['source'] | 'shared' | 'live';
  seq: number;
  storedMs = 0;
  step: Step = 'queued';
  /** 0 until it is sent. */
  id = 0;
  qos = 0;
  /** Defined while it is queued. */
  message: Outgoing | undefined;
  /** Subject for the ack to its consumer. */
  reply = '';
  sentAtMs = 0;
  /** Its part of `unacknowledgedRetainedBytes`. */
  retainedBytes = 0;
  /** For a retained message: the hold of its subscription. */
  hold = 0;

  constructor(source: Flight['source'], seq: number) {
    this.source = source;
    this.seq = seq;
  }

  /** False also for a stored message whose sequence has lost its meaning. */
  get hasFixedId(): boolean {
    return this.source === 'stored' && this.seq > 0;
  }
}

export class Outbox {
  /** Bytes of the messages that wait. */
  queuedBytes = 0;
  /** Payload of the retained messages that a next connection would have to send again. */
  unacknowledgedRetainedBytes = 0;
  readonly #effects: OutboxEffects;
  readonly #window: number;
  /** False if the session ends with its connection, so that nothing needs saving. */
  readonly #isDurable: boolean;
  #floor: OutboxState['floor'];
  #sentSeq: number;
  /** Stored messages above the floor, in the order of the stream. */
  #stored = new Fifo<Flight>();
  /** Stored messages from the saved state that the consumer has not delivered again yet, in the order of the stream. */
  readonly #expected = new Fifo<Flight>();
  readonly #queue = new Fifo<Flight>();
  /** Retained messages go before all others, until `letPass`. */
  readonly #retained = new Fifo<Flight>();
  /** In the order of sending. */
  readonly #byId = new Map<number, Flight>();
  #inFlight = 0;
  #lastFreeId = LAST_ID;
  #unsaved: Flight[] = [];
  #saving: Flight[] = [];
  /** Number of subscriptions whose retained messages are being read. */
  #holds = 0;
  /** While there are holds: how often each topic's retained message was replaced by a message that waits here. */
  #replacements: Map<string, number> | undefined;
  /** Number of calls of `hold` so far. */
  #lastHold = 0;
  /** Defined after `letPass`: the topics that were sent since, each with the last hold before that. */
  #passed: Map<string, number> | undefined;

  constructor(
    effects: OutboxEffects,
    settings: { readonly window: number; readonly isDurable: boolean; readonly state: OutboxState },
  ) {
    this.#effects = effects;
    this.#window = Math.min(settings.window, STORED_IDS);
    this.#isDurable = settings.isDurable;
    this.#floor = settings.state.floor;
    this.#sentSeq = settings.state.sentSeq;
    for (const { source, seq, id, qos, step } of settings.state.flights) {
      const flight = new Flight(source, seq);
      Object.assign(flight, { id, qos, step: step === 'sent' ? 'queued' : step });
      if (source === 'stored' && seq > this.#floor.seq) this.#expected.push(flight);
      if (step !== 'done') this.#byId.set(id, flight);
      if (step === 'released') this.#inFlight++;
    }
  }

  /** True if no retained messages are being read or sent. */
  get isOpen(): boolean {
    return this.#holds === 0 && this.#retained.first === undefined;
  }

  /** True if a message of QoS 0 may go straight to the client. */
  get isClear(): boolean {
    return this.isOpen && this.#queue.first === undefined;
  }

  /** Number of the consumer's messages that the outbox has not acknowledged yet. */
  get storedCount(): number {
    return this.#stored.size;
  }

  /** True if a message of QoS 1 would go straight to the client. */
  get sendsAtOnce(): boolean {
    return this.#mayLeave(this.#queue) && this.#queue.first === undefined && this.#inFlight < this.#window;
  }

  get hasRetained(): boolean {
    return this.#retained.first !== undefined;
  }

  /**
   * Call it after CONNACK. `retained`: the saved retained messages that were sent, by packet id, unless they have been
   * replaced since. The consumer brings the stored ones.
   */
  resume(retained: ReadonlyMap<number, Outgoing>, nowMs: number): void {
    for (const flight of [...this.#byId.values()]) {
      if (flight.step === 'released') this.#sendRelease(flight, nowMs);
      else if (flight.source === 'retained') this.#admit(flight, retained.get(flight.id), this.#retained);
      else if (flight.seq <= this.#floor.seq) this.#abandon(flight);
    }
    this.#pump(nowMs);
  }

  // ---- messages --------------------------------------------------------------------------------------------------

  /** Takes a message of QoS 0. */
  live(message: Outgoing): void {
    if (this.#mayLeave(this.#queue) && this.#queue.first === undefined) {
      this.#passed?.set(message.topic, this.#lastHold);
      this.#effects.send(message, 0, false);
    } else {
      this.#admit(new Flight('live', 0), message, this.#queue);
    }
  }

  /** Takes the consumer's next message. `message` undefined: the client must not get it. */
  stored({ seq, storedMs }: Delivery, reply: string, message: Outgoing | undefined, nowMs: number): void {
    const flight = this.#takeExpected(seq) ?? new Flight('stored', seq);
    flight.storedMs = storedMs;
    flight.reply = reply;
    this.#stored.push(flight);
    if (flight.step === 'queued') this.#admit(flight, message, this.#queue);
    this.#pump(nowMs);
  }

  /**
   * The consumer has delivered a message again. If the client's answer is missing since `overdueMs`, the last packet is
   * repeated, for which `message` is called.
   */
  storedAgain(
    seq: number,
    reply: string,
    times: { overdueMs: number; nowMs: number },
    message: () => Outgoing | undefined,
  ): void {
    if (seq <= this.#floor.seq) {
      this.#effects.ackThrough(reply);
      return;
    }
    const flight = this.#stored.search((each) => each.seq >= seq);
    if (flight?.seq !== seq) return;
    // After a restart of the consumer only the new subject counts, also for a message that is queued or done.
    flight.reply = reply;
    if (flight.sentAtMs > times.overdueMs) return;
    if (flight.step === 'released') this.#sendRelease(flight, times.nowMs);
    const again = flight.step === 'sent' ? message() : undefined;
    if (again?.qos !== flight.qos) return;
    flight.sentAtMs = times.nowMs;
    this.#effects.send(again, flight.id, true);
  }

  /** Takes a message of a shared subscription, with QoS 1. */
  shared(seq: number, reply: string, message: Outgoing, nowMs: number): void {
    const flight = new Flight('shared', seq);
    flight.reply = reply;
    this.#admit(flight, message, this.#queue);
    this.#pump(nowMs);
  }

  /** Keeps all other messages back until `release`, so that none is followed by an older retained one. Returns its number. */
  hold(): number {
    this.#holds++;
    this.#replacements ??= new Map();
    return ++this.#lastHold;
  }

  /** Other messages have waited long enough. They go first now, and the older retained ones of their topics are left out. */
  letPass(nowMs: number): void {
    if (!this.isOpen) this.#passed ??= new Map();
    this.#pump(nowMs);
  }

  /** Takes a retained message, between `hold` and `release`. `hold`: the one with which its subscription began. */
  retained(seq: number, message: Outgoing, nowMs: number, hold = this.#lastHold): void {
    // It may be the later of two messages that wait, and would overtake the earlier one.
    if ((this.#replacements?.get(message.topic) ?? 0) > 1) return;
    const flight = new Flight('retained', seq);
    flight.hold = hold;
    this.#admit(flight, message, this.#retained);
    this.#pump(nowMs);
  }

  release(nowMs: number): void {
    if (--this.#holds === 0) this.#replacements = undefined;
    this.#pump(nowMs);
  }

  /** The connection has closed. Frees the waiting messages, which its next one gets from their streams, if at all. */
  dropQueued(): void {
    for (const queue of [this.#retained, this.#queue])
      for (let flight = queue.shift(); flight !== undefined; flight = queue.shift()) flight.message = undefined;
    this.queuedBytes = 0;
  }

  /** The stream's sequences have started again. Handshakes that have begun are still completed. */
  forgetStored(): void {
    this.#takeExpected(Infinity);
    for (const flight of this.#stored.toArray()) flight.seq = 0;
    this.#stored = new Fifo<Flight>();
    this.#floor = NEW_OUTBOX.floor;
    this.#sentSeq = 0;
  }

  // ---- the client's answers --------------------------------------------------------------------------------------

  /** An answer that fits no message is ignored. */
  answered(type: typeof PUBACK | typeof PUBREC | typeof PUBCOMP, id: number, reason: number, nowMs: number): void {
    const flight = this.#byId.get(id);
    // After a resume, the client may answer a message before it is sent again.
    const isOpen = flight?.step === 'sent' || flight?.step === 'queued';
    if (type === PUBACK) {
      if (isOpen && flight.qos === 1) this.#finish(flight);
    } else if (type !== PUBREC) {
      if (flight?.step === 'released') this.#finish(flight);
    } else if (isOpen && flight.qos === 2) {
      if (isFailure(reason)) this.#finish(flight);
      else this.#receive(flight, nowMs);
    } else if (flight?.step === 'released') {
      this.#sendRelease(flight, nowMs);
    }
    this.#pump(nowMs);
  }

  // ---- saving ----------------------------------------------------------------------------------------------------

  /** Returns the state to write. Calls must not overlap. */
  beginSave(): OutboxState {
    this.#saving = [...this.#saving, ...this.#unsaved];
    this.#unsaved = [];
    const inOrder = [...this.#stored.toArray(), ...this.#expected.toArray()];
    const others = [...this.#byId.values()].filter(
      ({ source, seq, step }) =>
        step !== 'done' && (source === 'retained' || (source === 'stored' && seq <= this.#floor.seq)),
    );
    const flights = [...others, ...inOrder].flatMap((flight) => savedFlight(flight) ?? []);
    return { floor: this.#floor, sentSeq: this.#sentSeq, flights };
  }

  saved(nowMs: number): void {
    for (const flight of this.#saving.splice(0)) this.#afterSave(flight, nowMs);
    this.#pump(nowMs);
  }

  #save(flight: Flight, nowMs: number): void {
    if (!this.#isDurable) {
      this.#afterSave(flight, nowMs);
      return;
    }
    this.#unsaved.push(flight);
    this.#effects.save();
  }

  #afterSave(flight: Flight, nowMs: number): void {
    if (flight.step === 'done') this.#byId.delete(flight.id);
    else this.#sendRelease(flight, nowMs);
  }

  // ---- steps of one message --------------------------------------------------------------------------------------

  #admit(flight: Flight, message: Outgoing | undefined, queue: Fifo<Flight>): void {
    if (message === undefined) {
      this.#abandon(flight);
      return;
    }
    // Most messages leave within this call, so their payload is only copied if they have to wait.
    const leavesNow = queue.first === undefined && this.#mayLeave(queue) && this.#hasCapacityFor(flight, message);
    flight.message = leavesNow ? message : withOwnPayload(message);
    this.queuedBytes += queuedBytesOf(message);
    queue.push(flight);
    if (message.wasRetained && queue !== this.#retained)
      this.#replacements?.set(message.topic, (this.#replacements.get(message.topic) ?? 0) + 1);
  }

  #pump(nowMs: number): void {
    if (this.#passed !== undefined) this.#drain(this.#queue, nowMs);
    this.#drain(this.#retained, nowMs);
    if (this.isOpen) this.#passed = undefined;
    this.#drain(this.#queue, nowMs);
    let last: Flight | undefined;
    while (this.#stored.first?.step === 'done') {
      last = this.#stored.first;
      this.#stored.shift();
    }
    if (last === undefined) return;
    this.#floor = { seq: last.seq, storedMs: last.storedMs };
    this.#effects.ackThrough(last.reply);
  }

  #mayLeave(queue: Fifo<Flight>): boolean {
    return queue === this.#retained || this.isOpen || (this.#passed?.size ?? Infinity) < MAX_PASSED_TOPICS;
  }

  #drain(queue: Fifo<Flight>, nowMs: number): void {
    for (let flight = queue.first; flight !== undefined && this.#mayLeave(queue); flight = queue.first) {
      const message = flight.message!;
      if (flight.step === 'queued' && !this.#hasCapacityFor(flight, message)) return;
      queue.shift();
      flight.message = undefined;
      this.queuedBytes -= queuedBytesOf(message);
      if (flight.step !== 'queued') continue;
      if (queue === this.#queue) this.#passed?.set(message.topic, this.#lastHold);
      const isOutdated = queue === this.#retained && (this.#passed?.get(message.topic) ?? -1) >= flight.hold;
      if (isOutdated) this.#abandon(flight);
      else this.#send(flight, message, nowMs);
    }
  }

  #hasCapacityFor(flight: Flight, { qos }: Outgoing): boolean {
    if (qos === 0) return true;
    if (this.#inFlight >= this.#window) return false;
    if (flight.id !== 0) return true;
    return flight.hasFixedId ? !this.#byId.has(storedId(flight.seq)) : this.#freeId() !== undefined;
  }

  #freeId(): number | undefined {
    for (let tried = 0, id = this.#lastFreeId; tried < LAST_ID - STORED_IDS; tried++) {
      id = id === LAST_ID ? STORED_IDS + 1 : id + 1;
      if (!this.#byId.has(id)) return id;
    }
    return undefined;
  }

  #send(flight: Flight, message: Outgoing, nowMs: number): void {
    if (message.qos === 0 && flight.id === 0) {
      this.#effects.send(message, 0, false);
      this.#abandon(flight);
      return;
    }
    const isStored = flight.hasFixedId;
    const isSaved = flight.id !== 0;
    const dup = isSaved || (isStored && flight.seq <= this.#sentSeq);
    const id = isSaved ? flight.id : isStored ? storedId(flight.seq) : (this.#lastFreeId = this.#freeId()!);
    // A handshake that has begun keeps its QoS, even if the subscription has changed.
    const sent = isSaved ? { ...message, qos: flight.qos as Outgoing['qos'] } : message;
    if (!this.#effects.send(sent, id, dup)) {
      this.#abandon(flight);
      return;
    }
    flight.id = id;
    flight.qos = sent.qos;
    flight.step = 'sent';
    flight.sentAtMs = nowMs;
    this.#byId.set(id, flight);
    this.#inFlight++;
    if (isStored) this.#sentSeq = Math.max(this.#sentSeq, flight.seq);
    if (flight.source !== 'retained' || !this.#isDurable) return;
    this.#countRetained(flight, message.payload.length);
    this.#effects.save();
  }

  #countRetained(flight: Flight, bytes: number): void {
    this.unacknowledgedRetainedBytes += bytes - flight.retainedBytes;
    flight.retainedBytes = bytes;
  }

  #receive(flight: Flight, nowMs: number): void {
    if (flight.step === 'queued') this.#inFlight++;
    flight.step = 'received';
    this.#countRetained(flight, 0);
    this.#save(flight, nowMs);
  }

  #sendRelease(flight: Flight, nowMs: number): void {
    flight.step = 'released';
    flight.sentAtMs = nowMs;
    this.#effects.sendRelease(flight.id);
  }

  /** The message will not be sent. If the client may hold its id from an earlier connection, PUBREL frees that. */
  #abandon(flight: Flight): void {
    if (flight.qos === 2) this.#receive(flight, 0);
    else this.#finish(flight);
  }

  #finish(flight: Flight): void {
    if (flight.step !== 'queued') this.#inFlight--;
    flight.step = 'done';
    this.#countRetained(flight, 0);
    if (flight.source === 'shared') this.#effects.ackShared(flight.reply);
    if (flight.id === 0) return;
    if (flight.qos === 2 || flight.source === 'retained') this.#save(flight, 0);
    else this.#byId.delete(flight.id);
  }

  /** Returns the saved flight of this message. Those of earlier messages are over: the stream has lost them. */
  #takeExpected(seq: number): Flight | undefined {
    for (let flight = this.#expected.first; flight !== undefined && flight.seq <= seq; flight = this.#expected.first) {
      this.#expected.shift();
      if (flight.seq === seq) return flight;
      flight.seq = 0;
      if (flight.step === 'queued') this.#abandon(flight);
    }
    return undefined;
  }
}

function storedId(seq: number): number {
  return ((seq - 1) % STORED_IDS) + 1;
}

/** Returns a message that may wait. */
export function withOwnPayload(message: Outgoing): Outgoing {
  return message.isShared === true ? message : { ...message, payload: Buffer.from(message.payload) };
}

export function queuedBytesOf({ topic, payload }: Outgoing): number {
  return QUEUED_BYTES + topic.length + payload.length;
}

/** Undefined: the stream and the consumer tell all that the next connection needs. */
function savedFlight({ source, seq, id, qos, step }: Flight): SavedFlight | undefined {
  if (id === 0 || (source !== 'stored' && source !== 'retained')) return undefined;
  if (step === 'done') return { source, seq, id, qos, step };
  if (step === 'received' || step === 'released') return { source, seq, id, qos, step: 'released' };
  return qos === 2 || source === 'retained' ? { source, seq, id, qos, step: 'sent' } : undefined;
}
