/**
 * The simulated clients of one consumer. They pull, send all kinds of acks, pause and reset it, and check its
 * guarantees.
 */
import { MessageSource } from '../../../../src/consumer/delivery/message-source.ts';
import type { Seq, TimestampUs } from '../../../../src/base/brand.ts';
import { RECEIPT_PREFIX } from '../../../../src/base/delivery/worker-receipt.ts';
import type { ConsumerConfig, ConsumerInfo } from '../../../../src/consumer/index.ts';
import type { Complain } from '../../models/checkers.ts';
import { ConsumerModel, type Delivery } from '../../models/consumer-model.ts';
import type { Excuses } from '../../excuses.ts';
import type { History } from '../../history.ts';
import { PinModel } from '../../models/pin-model.ts';
import type { Random } from '../../random.ts';
import { Punctuality } from './punctuality.ts';
import type { ReceivedMessage } from './recording-outlet.ts';
import { PullModel } from '../../models/pull-model.ts';
import type { ReferenceConsumer } from '../../models/reference-consumer.ts';
import type { Replica } from '../../inspector.ts';
import type { SimulatedWorkers } from './simulated-workers.ts';

const SECOND_NS = 1_000_000_000;
const MS_NS = 1_000_000;
/** Clients of a consumer with a pinned client. */
const CLIENTS = 3;
/** Requests of a rush must not pile up: they would take all new messages at once. */
const RUSH_EXPIRES_NS = 3 * MS_NS;
/** Longest wait for a release in a repaired cluster. The pin of another client may have to end first. */
const RELEASE_PATIENCE_MS = 6000;
/** A time before all messages of a simulation. */
const FORMER_TIME_NS = '1600000000000000000';
/** Position of the message's time in an ack subject. */
const TIME_TOKEN = 7;
/** Longer than any jump of the clocks. */
const PAUSE_US = 20 * 3_600_000_000;

interface Surroundings {
  readonly random: Random;
  readonly history: History;
  readonly excuses: Excuses;
  readonly workers: SimulatedWorkers;
  readonly nowMs: () => number;
  readonly wallUs: () => number;
  readonly isCalm: () => boolean;
  /** The consumer according to the committed log. Undefined: it does not exist. */
  readonly reference: () => ReferenceConsumer | undefined;
  /** Announces the creation of the consumer. Call the returned function when it is confirmed. */
  readonly creating: () => () => void;
}

export class ConsumerClient {
  readonly config: ConsumerConfig;
  readonly model: ConsumerModel;
  readonly punctuality: Punctuality;
  readonly #pullModel: PullModel;
  readonly #surroundings: Surroundings;
  readonly #complain: Complain;
  readonly #pins: PinModel;
  /** Pin id of each client, as far as it knows one. */
  readonly #pinOf = new Map<number, string>();
  /** With `release_after_disconnect`: the client that got each message last. */
  readonly #clientOf = new Map<number, string>();
  /** With order by key: the attempts that were delivered, as `seq#attempt`. */
  readonly #sentAttempts = new Set<string>();
  /** Since when the draining clients wait for the release of each attempt. */
  readonly #awaitedReleases = new Map<string, number>();
  #hasLeftDraining = false;
  #pulls = 0;
  #answers = 0;
  #lastSource = '';
  /** Sequences of the last delivery, for answers to flow control requests. */
  #last = { consumerSeq: 0, seq: 0 };

  constructor(config: ConsumerConfig, surroundings: Surroundings) {
    this.config = config;
    this.#surroundings = surroundings;
    this.#complain = surroundings.history.complainAbout(`consumer ${config.name}`);
    this.model = new ConsumerModel(config, this.#complain);
    this.#pins = new PinModel(this.#complain);
    this.#pullModel = new PullModel(this.#complain);
    const reference = () => (surroundings.isCalm() ? this.#reference : undefined);
    const parts = { model: this.model, pulls: this.#pullModel, complain: this.#complain };
    this.punctuality = new Punctuality({ ...parts, nowMs: surroundings.nowMs, reference });
  }

  /** Performs one random action of a client. */
  act(leader: Replica): void {
    const { random } = this.#surroundings;
    const dice = random.next();
    this.punctuality.check();
    if (this.#reference === undefined) this.#create(leader);
    else if (dice < 0.02) void this.#ignoringLoss(leader.consumers.reset(this.config.name, 0));
    else if (dice < 0.03) this.#pause(leader, Math.floor(this.#surroundings.wallUs() + PAUSE_US) as TimestampUs);
    else if (dice < 0.04) void this.#ignoringLoss(leader.consumers.unpin(this.config.name, 'g'));
    else if (dice < 0.1) this.#resume(leader);
    else if (this.#releaseMs > 0 && dice < 0.16) this.#disconnect(this.#client(random.integer(0, CLIENTS)));
    else if (this.#isPull && dice < 0.45) this.#pull(leader, random.integer(1, this.#isOrdered ? 4 : 20));
    else this.#settleOne(leader);
  }

  /** Acks all messages, and lets each client pull one. */
  rush(leader: Replica): void {
    if (!this.#isPull || !this.#isOrdered) return;
    for (const { seq, reply } of this.model.outstanding.splice(0)) {
      this.model.acked(seq);
      this.send(leader, reply, '');
    }
    for (let client = 0; client < CLIENTS; client++) this.#pull(leader, 1, RUSH_EXPIRES_NS);
  }

  /** Pulls a batch, if the consumer is durable and has no acks. */
  replay(leader: Replica, batch: number): void {
    if (this.#isAtMostOnce) this.#pull(leader, batch);
  }

  /** Pulls all messages and acks them. */
  drain(leader: Replica): void {
    if (this.#reference === undefined) this.#create(leader);
    this.#resume(leader);
    if (this.#releaseMs > 0) this.#disconnectOnce();
    if (this.#isPull) this.#pull(leader, 100);
    for (const delivery of this.model.outstanding.splice(0)) this.#doubleAck(leader, delivery);
    if (this.#releaseMs > 0) this.#nakUnreleased(leader);
  }

  /** Returns whether all messages are delivered, and acked or out of attempts. */
  isDone({ consumers }: Replica): boolean {
    const info = consumers.info(this.config.name);
    const isRecorded = !this.#isAtMostOnce || this.#reference?.ahead.length === 0;
    return info?.numPending === 0 && info.numAckPending === 0 && isRecorded;
  }

  // ---- what comes from the consumer ----------------------------------------------------------------------------

  /** Returns the receipt that the client's node sends, if the consumer wants one. */
  received(source: string, to: string, message: ReceivedMessage): string | undefined {
    const { history, nowMs } = this.#surroundings;
    const [attempts, seq, consumerSeq] = message.reply.split('.').slice(4).map(Number) as [number, number, number];
    history.note(source, `delivers ${this.config.name} ${seq}#${attempts}`);
    history.count('modelled deliveries');
    if (seq !== message.seq) this.#complain(`${message.seq} came as ${seq}`);
    this.#checkAgainstLog(seq, attempts);
    if (this.#isAtMostOnce && this.model.wasDelivered(seq)) this.#complain(`${seq} came twice, and has no acks`);
    // A new leader may not know all deliveries of the former one.
    if (source !== this.#lastSource) this.model.leaderChanged();
    this.#lastSource = source;
    this.#last = { consumerSeq, seq };
    if (this.config.priorityPolicy === 'pinned_client') this.#pinned(message.pin ?? '', Number(to.split('.')[2]));
    this.punctuality.delivered(attempts, this.#pullModel.delivered(to));
    this.model.delivered({ seq, attempts, reply: message.reply }, nowMs());
    if (this.config.ackPolicy === 'none' || this.config.ackPolicy === 'flow_control') this.model.outstanding.pop();
    if (this.#releaseMs === 0) return undefined;
    const client = this.#client(this.#isPull ? Number(to.split('.')[2]) : seq % CLIENTS);
    this.#clientOf.set(seq, client);
    return RECEIPT_PREFIX + this.#surroundings.workers.of(client);
  }

  /** A status has arrived, other than a heartbeat. */
  pullEnded(inbox: string, status: number): void {
    const pull = this.#pullModel.ended(inbox);
    if (pull !== undefined && (status === 404 || status === 408)) this.punctuality.pullEndedEmpty(pull, status);
  }

  /** Checks that the message is first in its key according to the committed log, and that no attempt is in two hands. */
  #checkOrder(reference: ReferenceConsumer, seq: number, attempts: number): void {
    const earlier = reference.aheadInKey(seq);
    if (earlier !== undefined) this.#complain(`${seq} came, and the log has not ended ${earlier} of the same key`);
    const attempt = `${seq}#${attempts}`;
    if (this.#sentAttempts.has(attempt)) this.#complain(`${attempt} came twice`);
    this.#sentAttempts.add(attempt);
  }

  /**
   * With limited attempts or order by key, each attempt is committed before its delivery.
   * Otherwise it is committed after the delivery, and all committed attempts count.
   */
  #checkAgainstLog(seq: number, attempts: number): void {
    const reference = this.#reference;
    if (reference === undefined) {
      this.#complain(`${seq} came, and the consumer is deleted`);
      return;
    }
    const recorded = reference.pending.get(seq)?.attempts ?? 0;
    if (this.#isOrdered) this.#checkOrder(reference, seq, attempts);
    const isLimited = this.config.ackPolicy !== 'none' && (this.config.maxDeliver > 0 || this.#isOrdered);
    if (isLimited ? recorded !== attempts : recorded >= attempts) {
      this.#complain(`${seq} came as attempt ${attempts}, and the log says ${recorded}`);
    }
    if (this.#isAtMostOnce && seq > reference.delivered.streamSeq)
      this.#complain(`${seq} came before it was in the log`);
    if (!isLimited && !this.#isAtMostOnce && reference.config.pauseUntilUs !== undefined)
      this.#complain(`${seq} came during a pause`);
  }

  /** Answers a flow control request in most cases, so that some are repeated in heartbeats. */
  flowAsked(leader: Replica, subject: string): void {
    if (this.#surroundings.random.chance(0.2)) return;
    const { consumerSeq, seq } = this.#last;
    const answer = `NATS/1.0\r\nNats-Last-Consumer: ${consumerSeq}\r\nNats-Last-Stream: ${seq}\r\n\r\n`;
    if (this.config.ackPolicy === 'flow_control') this.model.acked(seq);
    leader.consumers.flowControl(this.config.name, subject, Buffer.from(answer));
  }

  answered(subject: string): void {
    const seq = this.model.answered(subject);
    const reference = this.#reference;
    if (seq === undefined || reference === undefined) return;
    if (reference.pending.has(seq) || reference.exhausted.has(seq)) {
      this.#complain(`the ack of ${seq} was confirmed, and the log does not say so`);
    }
  }

  #pinned(pin: string, client: number): void {
    this.#pins.delivered(pin, client);
    this.#pinOf.set(client, pin);
  }

  // ---- what the log says ---------------------------------------------------------------------------------------

  /** The consumer was created or reset, and may deliver messages from `start` on. */
  began(start: number): void {
    this.model.reset(start - 1);
    this.#sentAttempts.clear();
    this.#pullModel.forget();
    this.punctuality.began();
  }

  /** The consumer was deleted. */
  ended(): void {
    this.model.reset(0);
    this.#pullModel.forget();
  }

  /** According to the log, message `seq` is acked. `through`: also all messages before it. */
  finished(seq: number, through: boolean): void {
    if (through !== (this.config.ackPolicy !== 'explicit')) this.#complain(`${seq} was acked in the wrong way`);
    if (!this.model.isFinished(seq)) this.#complain(`the log says that ${seq} is acked, and no client acked it`);
  }

  // ---- what replicas show --------------------------------------------------------------------------------------

  /** Checks that an up-to-date replica has exactly the state that follows from the log. */
  inspect(replica: Replica): void {
    const { handle } = replica;
    const info = exactInfo(replica, this.config.name);
    const reference = this.#reference;
    if (info === undefined || reference === undefined) {
      if (info !== reference) this.#complain(`it is ${info === undefined ? 'missing' : 'still there'} on a replica`);
      return;
    }
    if (handle.status.role === 'leader') this.#inspectLeader(info, reference);
    else this.#inspectFollower(info, reference);
  }

  /** Checks the leader's state, which may be ahead of the log, but never behind it. */
  #inspectLeader(info: ConsumerInfo, reference: ReferenceConsumer): void {
    const { maxAckPending, jobs } = this.config;
    const position = info.delivered.streamSeq;
    const most = this.#isOrdered
      ? reference.undelivered.length
      : reference.ahead.filter((seq) => seq > position).length;
    // With order by key, any of the unrecorded deliveries may have been a first one.
    const least = most - (this.#isOrdered ? info.delivered.consumerSeq - reference.delivered.consumerSeq : 0);
    if (info.numPending < least || info.numPending > most)
      this.#complain(`the leader counts ${info.numPending} pending, and there are ${least} to ${most}`);
    if (maxAckPending > 0 && info.numAckPending > maxAckPending + (jobs?.maxDelayed ?? 0))
      this.#complain(`${info.numAckPending} wait for acks`);
    for (const place of ['delivered', 'ackFloor'] as const) {
      const known = place === 'delivered' ? reference.lastDelivery : reference.floor;
      if (info[place].streamSeq < known.streamSeq || info[place].consumerSeq < known.consumerSeq) {
        const shown = `${info[place].streamSeq} (${info[place].consumerSeq})`;
        this.#complain(`the leader's ${place} ${shown} is behind ${known.streamSeq} (${known.consumerSeq})`);
      }
    }
  }

  #inspectFollower(info: ConsumerInfo, reference: ReferenceConsumer): void {
    const shown = [info.numPending, info.numAckPending, info.numRedelivered];
    const known = [reference.undelivered.length, reference.pending.size, reference.numRedelivered];
    if (shown.join() !== known.join())
      this.#complain(`pending, unacked, redelivered: ${shown.join()}, not ${known.join()}`);
  }

  /**
   * Checks that all remaining messages for the consumer were delivered, acked together with others, or are out of
   * attempts.
   */
  checkDelivered(served: ReadonlySet<number>): void {
    const reference = this.#reference;
    if (reference === undefined) return;
    const missed = reference.inReach.filter(
      (seq) =>
        served.has(seq) && !this.model.wasDelivered(seq) && !this.model.isFinished(seq) && !reference.isUsedUp(seq),
    );
    if (missed.length === 0) return;
    const what = `never got ${missed.join(', ')}`;
    // A leader that fails between the record and the delivery loses messages that are delivered at most once.
    if (this.#isAtMostOnce && missed.at(-1)! <= reference.delivered.streamSeq)
      this.#surroundings.excuses.judge('skipped delivery', 0, `consumer ${this.config.name} ${what}`);
    else this.#complain(what);
  }

  // ---- what clients do -----------------------------------------------------------------------------------------

  get #isPull(): boolean {
    return this.config.deliverSubject === '';
  }

  get #isOrdered(): boolean {
    return this.config.jobs?.order !== undefined;
  }

  get #releaseMs(): number {
    return this.config.jobs?.releaseAfterDisconnectMs ?? 0;
  }

  #client(number: number): string {
    return `${this.config.name} ${number}`;
  }

  /** Ends the connection of a client, which forgets its messages. */
  #disconnect(client: string): void {
    const { workers, nowMs } = this.#surroundings;
    const kept = this.model.outstanding.filter(({ seq }) => this.#clientOf.get(seq) !== client);
    this.model.outstanding.splice(0, Infinity, ...kept);
    for (const [seq, holder] of this.#clientOf) {
      if (holder === client) this.model.naked(seq, nowMs(), this.#releaseMs);
    }
    workers.disconnect(client);
  }

  /** Lets one client leave with its messages while the others drain, so that each run needs a release. */
  #disconnectOnce(): void {
    const client = this.#clientOf.get(this.model.outstanding[0]?.seq ?? 0);
    if (client === undefined || this.#hasLeftDraining) return;
    this.#hasLeftDraining = true;
    this.#disconnect(client);
  }

  /** Stands in for the ack wait: rejects the pending messages, except those of workers that the log knows to be gone. */
  #nakUnreleased(leader: Replica): void {
    const { workers, nowMs } = this.#surroundings;
    const reference = this.#reference;
    for (const [seq, { attempts }] of reference?.pending ?? []) {
      if (workers.isGone(reference?.jobs?.workers.get(seq) ?? '')) {
        this.#expectRelease(`${seq}#${attempts}`);
        continue;
      }
      this.model.naked(seq, nowMs());
      const tokens = [attempts, seq, reference?.delivered.consumerSeq, 0, 0];
      this.send(leader, `$JS.ACK.S.${this.config.name}.${tokens.join('.')}`, `-NAK {"delay":${MS_NS}}`);
    }
  }

  #expectRelease(attempt: string): void {
    const nowMs = this.#surroundings.nowMs();
    const sinceMs = this.#awaitedReleases.get(attempt) ?? nowMs;
    this.#awaitedReleases.set(attempt, sinceMs);
    if (nowMs - sinceMs > RELEASE_PATIENCE_MS) this.#complain(`${attempt} stays with a worker that is gone`);
  }

  get #isAtMostOnce(): boolean {
    return this.config.ackPolicy === 'none' && this.config.durableName !== '';
  }

  get #reference(): ReferenceConsumer | undefined {
    return this.#surroundings.reference();
  }

  /** Sends a create request. The log shows whether it succeeded. */
  #create({ consumers }: Replica): void {
    const confirmed = this.#surroundings.creating();
    void this.#ignoringLoss(
      consumers.create(this.config, '').then((result) => {
        if (result.ok) confirmed();
        else this.#complain(result.error.description);
      }),
    );
  }

  #pause({ consumers }: Replica, untilUs: TimestampUs | undefined): void {
    void this.#ignoringLoss(consumers.pause(this.config.name, untilUs));
  }

  #resume(leader: Replica): void {
    if (this.#reference?.config.pauseUntilUs !== undefined) this.#pause(leader, undefined);
  }

  /** Ignores errors caused by a change of leaders, as clients repeat such requests later. */
  async #ignoringLoss(call: Promise<unknown>): Promise<void> {
    await call.catch(() => undefined);
  }

  #pull({ consumers }: Replica, batch: number, expiresNs?: number): void {
    const { random } = this.#surroundings;
    const client = random.integer(0, CLIENTS);
    const wanted = { batch, expires: expiresNs ?? random.pick([0.05, 0.5]) * SECOND_NS, no_wait: random.chance(0.3) };
    const [reply, group, sentMs] = [this.#inbox(client), this.#groupOfRequest(client), this.#surroundings.nowMs()];
    const takesAny = !('min_pending' in group || 'id' in group);
    const priority = 'priority' in group ? Number(group.priority) : 0;
    const endMs = sentMs + wanted.expires / MS_NS;
    if (this.#reference !== undefined) this.#pullModel.sent(reply, { sentMs, endMs, priority, takesAny, left: batch });
    const body = Buffer.from(JSON.stringify({ ...wanted, ...group }));
    consumers.pull(this.config.name, { reply, headers: Buffer.alloc(0), body });
  }

  #inbox(client: number): string {
    return `inbox.${this.config.name}.${client}.${++this.#pulls}`;
  }

  #groupOfRequest(client: number): object {
    const { random } = this.#surroundings;
    switch (this.config.priorityPolicy) {
      case 'none':
        return {};
      case 'overflow':
        return { group: 'g', ...(random.chance(0.3) && { min_pending: random.integer(1, 10) }) };
      case 'prioritized':
        return { group: 'g', priority: random.integer(0, 3) };
      case 'pinned_client':
        // Real clients forget their pin when it is refused. Here they forget it at random.
        if (random.chance(0.3)) this.#pinOf.delete(client);
        return { group: 'g', id: this.#pinOf.get(client) ?? '' };
    }
  }

  #settleOne(leader: Replica): void {
    const { random, nowMs } = this.#surroundings;
    const { outstanding } = this.model;
    if (outstanding.length === 0) return;
    const [delivery] = outstanding.splice(random.integer(0, outstanding.length), 1) as [Delivery];
    switch (random.integer(0, 12)) {
      case 0:
      case 1: {
        const delayMs = random.pick([0, 50, 700]);
        const delays = this.config.jobs?.nakDelaysMs ?? [];
        const plainMs = delays[Math.min(delivery.attempts, delays.length) - 1] ?? 0;
        this.model.naked(delivery.seq, nowMs(), delayMs || plainMs, delivery.attempts);
        this.send(leader, delivery.reply, delayMs === 0 ? '-NAK' : `-NAK {"delay":${delayMs * MS_NS}}`);
        return;
      }
      case 2:
        this.model.acked(delivery.seq);
        this.send(leader, delivery.reply, random.pick(['', '+ACK', '+TERM']));
        return;
      case 3:
        // A deposed leader may not know that it is, and its successor never learns of the consumer machine.
        if (leader.handle.hasLease()) this.model.inProgress(delivery.seq, nowMs());
        this.model.mayBeExtended(delivery.seq, nowMs());
        this.send(leader, delivery.reply, '+WPI');
        outstanding.push(delivery);
        return;
      case 4:
        this.#ackAndAskForMore(leader, delivery);
        return;
      case 5:
        // Sends an ack for a message of the same sequence in a former stream of the same name.
        // After the message is removed, a new leader can't distinguish the two.
        if (leader.instance.timeOf(delivery.seq as Seq) > 0) {
          this.send(leader, ofFormerEpoch(delivery.reply), '');
        }
        return;
      default:
        this.#doubleAck(leader, delivery);
    }
  }

  #ackAndAskForMore(leader: Replica, delivery: Delivery): void {
    if (!this.#isPull || this.config.priorityPolicy !== 'none') return;
    this.model.acked(delivery.seq);
    this.send(leader, delivery.reply, '+NXT', this.#inbox(0));
  }

  #doubleAck(leader: Replica, delivery: Delivery): void {
    const answer = `answer.${this.config.name}.${++this.#answers}`;
    this.model.asked(delivery.seq, answer);
    this.send(leader, delivery.reply, this.#surroundings.random.pick(['', '+TERM reason']), answer);
  }

  /** Publishes to the ack subject `reply`. */
  send({ consumers }: Replica, reply: string, payload: string, answer = ''): void {
    const prefix = reply.split('.', 4).join('.').length + 1;
    const body = Buffer.from(payload);
    consumers.ack(this.config.name, {
      subject: Buffer.from(reply),
      start: prefix,
      end: reply.length,
      open: false,
      payload: body,
      payloadStart: 0,
      payloadEnd: body.length,
      reply: answer,
    });
  }
}

function ofFormerEpoch(ackSubject: string): string {
  return ackSubject
    .split('.')
    .map((token, at) => (at === TIME_TOKEN ? FORMER_TIME_NS : token))
    .join('.');
}

/** A client's request waits for a count that takes several slices. A check can't wait, so it has the consumer count at once. */
function exactInfo({ consumers }: Replica, name: string): ConsumerInfo | undefined {
  const { prototype } = MessageSource;
  const usual = Object.getOwnPropertyDescriptor(prototype, 'numPendingAtMost')!;
  prototype.numPendingAtMost = function (this: MessageSource) {
    return this.numPending();
  };
  try {
    return consumers.info(name);
  } finally {
    Object.defineProperty(prototype, 'numPendingAtMost', usual);
  }
}
