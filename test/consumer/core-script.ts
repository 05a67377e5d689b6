/**
 * Interprets the scripts in test/consumer/scripts, which drive the core of one consumer. These are the commands:
 *
 *     consumer [maxAckPending=2] [followers=yes]   creates the core with these settings; always first
 *     configure [millrace.order_by=subject]   changes settings; an empty value removes a `millrace.` key
 *     store 3 | remove 1     stores so many messages, or removes one
 *     publish a b a [Key=k]  stores a message for each subject, with these headers
 *     limit 3                removes all messages below this sequence
 *     failover               a new leader continues from a checkpoint of the recorded state
 *     dead | copied 1 ..     takes the dead messages to send, or reports their dead letters as stored
 *     info                   shows the numbers of a consumer info
 *     pull inbox [batch=5] [expires=1000] [heartbeat=100] [max_bytes=200] [no_wait=true] [group=g] [id=pin]
 *                            the first token of the inbox names the worker
 *     turn                   gives the consumer a turn to deliver
 *     ack 1 .. | term 1 ..   acknowledges or terminates messages, by their sequences in the stream
 *     nak 1 [delay=1000] [attempt=1] | progress 1 | next 1 [to=inbox]
 *     record                 writes the noted progress to the log, and reports it as recorded
 *     advance 1000           advances the clock by 1000 ms; the core is called when it asked for that
 *     leave inbox | return inbox   the client unsubscribes or subscribes again
 *     got 1 .. [by=w1]       a receipt names the worker of messages; `leave w1` ends its connection
 *     refuse inbox           from now on, messages to `inbox` reach no client
 *     flow                   answers the last flow-control request
 *
 * Events: `inbox <- …` is something sent to a client. `asks to deliver`, `record within` and `wake at` are what the
 * core wants from its host. `recorded` lists the steps as they stand in the log.
 */
import assert from 'node:assert/strict';
import { ByteReader, ByteWriter } from '../../src/base/bytes/byte-cursors.ts';
import type { Seq, TimestampUs } from '../../src/base/brand.ts';
import { NOTHING_HELD } from '../../src/base/api/setting-keys.ts';
import { RECEIPT_PREFIX } from '../../src/base/delivery/worker-receipt.ts';
import type { Advisory } from '../../src/consumer/advisories.ts';
import { ConsumerCore } from '../../src/consumer/core/core.ts';
import type { Delivery } from '../../src/consumer/delivery/delivery.ts';
import { ConsumerEffects, type Outgoing } from '../../src/consumer/core/effects.ts';
import {
  withJobSettings,
  type ConsumerConfig,
  type ConsumerInfo,
  type DeliveryTarget,
} from '../../src/consumer/index.ts';
import { stepsOf } from '../../src/consumer/state/apply-steps.ts';
import { decodeConsumer, encodeConsumer } from '../../src/consumer/state/consumer-page.ts';
import { RunningDigest } from '../../src/consumer/state/running-digest.ts';
import { replaySteps, type ProgressSteps } from '../../src/consumer/state/progress-log.ts';
import { ReplicatedConsumer } from '../../src/consumer/state/replicated-state.ts';
import type { LoggedOperation } from '../../src/stream/entries/operation-applier.ts';
import { APPLY_LEVEL, type StreamOperation } from '../../src/stream/index.ts';
import { parseCommand, type ScriptRun } from '../harness/golden-scripts.ts';
import { type Fixture, openFixture, START_US } from '../stream/stream-fixture.ts';
import { consumerConfig } from './configs.ts';

const NS_PER_MS = 1e6;
const NOTHING = Buffer.alloc(0);
/** Deliveries per turn: no script needs more. */
const TURN_MESSAGES = 100;

interface Target extends DeliveryTarget {
  interested: boolean;
  /** Set for a worker that the core watches. */
  onChange?: () => void;
}

export class ConsumerScript implements ScriptRun {
  #events: string[] = [];
  #nowMs = 0;
  #wakeAtMs = Infinity;
  readonly #effects = new ConsumerEffects();
  /** The stream whose messages the core delivers. */
  #fixture!: Fixture;
  readonly #targets = new Map<string, Target>();
  readonly #refusing = new Set<string>();
  /** The last delivery of each message: attempts and consumer sequence. */
  readonly #delivered = new Map<number, { readonly attempts: number; readonly consumerSeq: number }[]>();
  #flowRequest = '';
  /** The settings of `consumer` and of each `configure`. */
  readonly #settings = new Map<string, string>();
  #core: ConsumerCore | undefined;

  takeEvents(): string[] {
    const events = this.#events;
    this.#events = [];
    return events;
  }

  async command(line: string): Promise<void> {
    const { name, args, options } = parseCommand(line);
    if (name === 'consumer') this.#core = await this.#create(options);
    assert.ok(this.#core !== undefined, 'a script begins with "consumer"');
    if (name === 'failover') this.#core = this.#failOver(this.#core);
    else if (name !== 'consumer') await this.#act(this.#core, name, args, options);
    this.#report(this.#core);
  }

  async #create(options: ReadonlyMap<string, string>): Promise<ConsumerCore> {
    this.#fixture = await openFixture({}, { members: options.has('followers') ? 3 : 1 });
    const identity = { id: 1, name: 'C', createdUs: 0 as TimestampUs };
    return this.#lead(new ReplicatedConsumer(identity, this.#configWith(options), 1));
  }

  #configWith(options: ReadonlyMap<string, string>): ConsumerConfig {
    for (const [name, text] of options) if (name !== 'followers') this.#settings.set(name, text);
    const settings = [...this.#settings];
    const metadata = Object.fromEntries(settings.filter(([name, text]) => name.includes('.') && text !== ''));
    const values = settings.filter(([name]) => !name.includes('.')).map(([name, text]) => [name, valueOf(text)]);
    const plain = consumerConfig({ ...(Object.fromEntries(values) as Partial<ConsumerConfig>), metadata });
    const result = withJobSettings(plain, { stream: { subjects: [] }, held: NOTHING_HELD, level: APPLY_LEVEL });
    return result.ok ? result.config : assert.fail(result.error.description);
  }

  #failOver(former: ConsumerCore): ConsumerCore {
    former.close();
    this.#effects.recordWithinMs = Infinity;
    const core = this.#lead(decodeConsumer(encodeConsumer(former.ledger.replicated)).state);
    core.inherited();
    return core;
  }

  #lead(replicated: ReplicatedConsumer): ConsumerCore {
    const { config } = replicated;
    const environment = {
      stream: this.#fixture.host,
      nowMs: () => this.#nowMs,
      runtime: {
        monotonicMs: () => this.#nowMs,
        wallUs: () => (START_US + this.#nowMs * 1000) as TimestampUs,
        random: () => 0,
      },
      replies: { ack: '$JS.ACK.S.', flowControl: '$JS.FC.S.' },
      congested: () => false,
      isShortOfMemory: () => false,
      watchWorker: (worker: string, onChange: () => void) => Object.assign(this.#target(worker), { onChange }),
      terminationsHeard: () => true,
    };
    const onReady = (): void => {
      this.#effects.mayDeliver = true;
    };
    // `leave` and `return` call `interestChanged` themselves.
    const host = { effects: this.#effects, onReady, onInterestChange: () => undefined };
    const core = new ConsumerCore(replicated, environment, host);
    Object.assign(this.#fixture.consumerMachine, {
      term: {
        ...this.#fixture.consumerMachine.term,
        messagesStored: (first: Seq, last: Seq) => {
          if (core.config.filterSubjects.length > 0) core.recountPending();
          else core.stored(first, last, last - first + 1);
        },
      },
      messageRemoved: (seq: Seq, subject: Buffer, start: number, end: number) => {
        replicated.remove(seq);
        core.removed(seq, subject, start, end);
      },
      messagesRemovedBelow: (seq: Seq) => {
        replicated.removeBelow(seq);
        core.removedBelow(seq, false);
      },
    });
    core.start();
    if (config.deliverSubject !== '') core.bind(this.#target(config.deliverSubject));
    return core;
  }

  async #act(
    core: ConsumerCore,
    name: string,
    args: readonly string[],
    options: ReadonlyMap<string, string>,
  ): Promise<void> {
    const [first = ''] = args;
    switch (name) {
      case 'configure':
        core.ledger.replicated.config = this.#configWith(options);
        core.configure(core.ledger.replicated.config);
        return;
      case 'store':
        await this.#store(Array<string>(Number(first)).fill('s'), options);
        return;
      case 'publish':
        await this.#store(args, options);
        return;
      case 'limit':
        await this.#execute({ op: 'expire', below: Number(first) });
        return;
      case 'dead':
        this.#events.push(`dead: ${JSON.stringify(core.takeDead())}`);
        return;
      case 'copied':
        for (const seq of args) core.deadLetterStored(Number(seq));
        return;
      case 'info':
        this.#events.push(infoText(core.info()));
        return;
      case 'remove':
        await this.#execute({ op: 'deleteMessage', seq: Number(first), erase: false });
        return;
      case 'pull':
        core.pull(
          { target: this.#target(first), worker: first.split('.')[0]!, endsWithLeader: false },
          NOTHING,
          Buffer.from(JSON.stringify(pullBody(options))),
        );
        return;
      case 'turn':
        this.#turn(core);
        return;
      case 'ack':
      case 'term':
      case 'progress':
        for (const seq of args) this.#ack(core, Number(seq), { ack: '', term: '+TERM', progress: '+WPI' }[name]);
        return;
      case 'got':
        for (const seq of args) this.#ack(core, Number(seq), RECEIPT_PREFIX + (options.get('by') ?? ''));
        return;
      case 'nak': {
        const delayMs = Number(options.get('delay') ?? 0);
        this.#ack(
          core,
          Number(first),
          `-NAK ${JSON.stringify({ delay: delayMs * NS_PER_MS })}`,
          Number(options.get('attempt') ?? 0),
        );
        return;
      }
      case 'next':
        this.#ack(core, Number(first), '+NXT');
        assert.ok(this.#effects.nextPull !== undefined);
        core.pull(
          { target: this.#target(options.get('to') ?? 'inbox'), worker: 'inbox', endsWithLeader: false },
          NOTHING,
          this.#effects.nextPull,
        );
        this.#effects.nextPull = undefined;
        return;
      case 'record':
        this.#record(core);
        return;
      case 'advance':
        this.#advance(core, Number(first));
        return;
      case 'leave':
      case 'return':
        this.#target(first).interested = name === 'return';
        this.#target(first).onChange?.();
        core.interestChanged();
        return;
      case 'refuse':
        this.#refusing.add(first);
        return;
      case 'flow':
        core.flowControl(this.#flowRequest, undefined);
        return;
      default:
        assert.fail(`unknown command ${name}`);
    }
  }

  async #store(subjects: readonly string[], headers: ReadonlyMap<string, string>): Promise<void> {
    const { stream, runtime, submit, group } = this.#fixture;
    const before = stream.state().lastSeq;
    runtime.advance(this.#nowMs - (runtime.wallUs() - START_US) / 1000);
    submit(
      subjects.map((subject, at) => ({
        subject,
        headers: Object.fromEntries(headers),
        payload: `m${before + at + 1}`,
      })),
    );
    await group.run();
  }

  async #execute(operation: LoggedOperation): Promise<void> {
    void this.#fixture.stream.execute(operation as StreamOperation);
    await this.#fixture.group.run();
  }

  #target(subject: string): Target {
    const known = this.#targets.get(subject);
    if (known !== undefined) return known;
    const target: Target = { subject, interested: true, close: () => undefined };
    this.#targets.set(subject, target);
    return target;
  }

  /** `attempt`: the delivery that is answered; 0 for the last. */
  #ack(core: ConsumerCore, seq: number, payload: string, attempt = 0): void {
    const { attempts, consumerSeq } =
      this.#delivered.get(seq)?.at(attempt - 1) ?? assert.fail(`message ${seq} was not delivered`);
    const body = Buffer.from(payload);
    core.ack({ attempts, seq, consumerSeq, timeUs: 0, epochZeros: 0, copyZeros: 0 }, body, 0, body.length, '');
  }

  #turn(core: ConsumerCore): void {
    const { dispatcher } = core;
    this.#effects.mayDeliver = false;
    dispatcher.beginSlice();
    while (dispatcher.nextRecorded()) dispatcher.sentRecorded(this.#deliver(dispatcher.delivery));
    for (let count = 0; count < TURN_MESSAGES; count++) {
      const step = dispatcher.next({ messages: 1, bytes: Infinity });
      if (step === 'none') return;
      if (step === 'send') dispatcher.sent(this.#deliver(dispatcher.delivery));
    }
  }

  #deliver({ target, message, reply, replyBytes }: Delivery): boolean {
    this.#reportOut();
    const { subject } = target!;
    const payload = message.buffer.toString('utf8', message.payloadStart, message.end);
    const [attempts, seq, consumerSeq, , pending] = reply.toString('latin1', 0, replyBytes).split('.').slice(4);
    const taken = !this.#refusing.has(subject);
    const earlier = this.#delivered.get(Number(seq)) ?? [];
    this.#delivered.set(Number(seq), [...earlier, { attempts: Number(attempts), consumerSeq: Number(consumerSeq) }]);
    const facts = `attempt=${attempts!} consumerSeq=${consumerSeq!} pending=${pending!}`;
    this.#events.push(`${subject} <- ${payload} ${facts}${taken ? '' : ' (reached no client)'}`);
    return taken;
  }

  /** Writes the noted steps as they go into the log. */
  #record(core: ConsumerCore): void {
    const entry = new ByteWriter();
    this.#effects.recordWithinMs = Infinity;
    core.beforeRecord();
    core.ledger.log.takeInto(entry);
    const steps: string[] = [];
    const bytes = ByteReader.strict(entry.copy()).sizedBytes();
    const replica = { stream: this.#fixture.host, digest: new RunningDigest(), release: () => undefined };
    replaySteps(ByteReader.strict(bytes), stepTexts(steps));
    replaySteps(ByteReader.strict(bytes), stepsOf(core.ledger.replicated, 0 as TimestampUs, replica));
    this.#events.push(`recorded: ${steps.join(', ')}`);
    core.recorded();
  }

  #advance(core: ConsumerCore, durationMs: number): void {
    const endMs = this.#nowMs + durationMs;
    while (core.wakeAtMs <= endMs) {
      this.#nowMs = Math.max(this.#nowMs, core.wakeAtMs);
      this.#events.push(`at ${this.#nowMs} ms`);
      core.time(this.#nowMs);
      this.#report(core);
      if (this.#effects.unused) break;
    }
    this.#nowMs = endMs;
  }

  #report(core: ConsumerCore): void {
    const effects = this.#effects;
    this.#reportOut();
    if (effects.recordWithinMs !== Infinity) this.#events.push(`record within ${effects.recordWithinMs} ms`);
    effects.recordWithinMs = Infinity;
    if (effects.mayDeliver) this.#events.push('asks to deliver');
    effects.mayDeliver = false;
    if (effects.deadLetters) this.#events.push('offers dead messages');
    effects.deadLetters = false;
    if (effects.unused) this.#events.push('unused');
    if (core.wakeAtMs !== this.#wakeAtMs && core.wakeAtMs !== Infinity)
      this.#events.push(`wake at ${core.wakeAtMs} ms`);
    this.#wakeAtMs = core.wakeAtMs;
  }

  #reportOut(): void {
    for (const outgoing of this.#effects.out.splice(0)) {
      if (outgoing.kind === 'status' && outgoing.reply !== undefined) this.#flowRequest = outgoing.reply;
      const text = textOf(outgoing);
      if (text !== undefined) this.#events.push(text);
    }
  }
}

function valueOf(text: string): unknown {
  if (/^-?\d+$/.test(text)) return Number(text);
  if (text === 'true' || text === 'false') return text === 'true';
  return text.startsWith('[') ? text.slice(1, -1).split(',').map(valueOf) : text;
}

function pullBody(options: ReadonlyMap<string, string>): Record<string, unknown> {
  const names: Record<string, string> = { heartbeat: 'idle_heartbeat' };
  const body: Record<string, unknown> = {};
  for (const [name, text] of options) {
    const isDuration = name === 'expires' || name === 'heartbeat';
    body[names[name] ?? name] = isDuration ? Number(text) * NS_PER_MS : valueOf(text);
  }
  return body;
}

function textOf(outgoing: Outgoing): string | undefined {
  switch (outgoing.kind) {
    case 'status':
      return `${outgoing.target.subject} <- ${statusText(outgoing.headers)}`;
    case 'tell':
      return `${outgoing.inbox} <- ${statusText(outgoing.headers)}`;
    case 'publish':
      return `${outgoing.subject} <- answer`;
    case 'passOnAck':
      return `next leader <- ${outgoing.subject}`;
    case 'advise':
      return `advisory ${advisoryText(outgoing.advisory)}`;
    case 'lost':
      return `message ${outgoing.seq} can't be read`;
    case 'unavailable':
      return `message ${outgoing.seq} can't be read now`;
    case 'close':
      return undefined;
  }
}

function infoText({ delivered, ackFloor, numAckPending, numPending, jobs }: ConsumerInfo): string {
  const place = ({ consumerSeq, streamSeq }: ConsumerInfo['delivered']): string => `${consumerSeq}/${streamSeq}`;
  const line = `delivered=${place(delivered)} ackFloor=${place(ackFloor)} ackPending=${numAckPending} pending=${numPending}`;
  const facts = Object.entries(jobs ?? {}).filter(([, value]) => Boolean(value));
  return [line, ...facts.map(([name, value]) => `${name}=${JSON.stringify(value)}`)].join(' ');
}

/** The status and its headers in one line. */
function statusText(headers: Buffer): string {
  const [first = '', ...others] = headers.toString().trim().split('\r\n');
  return [first.slice('NATS/1.0 '.length), ...others].join('; ');
}

function advisoryText(advisory: Advisory): string {
  const { kind, ...members } = advisory;
  return `${kind} ${JSON.stringify(members)}`;
}

function stepTexts(steps: string[]): ProgressSteps {
  const range = (kind: string) => (seq: number, count: number) => {
    steps.push(count === 1 ? `${kind} ${seq}` : `${kind} ${seq}-${seq + count - 1}`);
  };
  return {
    deliver: range('deliver'),
    redeliver: range('redeliver'),
    resend: (seq) => steps.push(`resend ${seq}`),
    deliveringNodes: (list) => steps.push(`deliveringNodes ${list}`),
    redirect: (seq) => steps.push(`redirect ${seq}`),
    correctDrops: ({ excess }) => steps.push(`take back ${excess} drops`),
    scheduleReplay: ({ throughSeq }) => steps.push(`schedule a replay through ${throughSeq}`),
    takeBack: (_, seq) => steps.push(`take back what follows ${seq}`),
    raiseFloor: (_, seq) => steps.push(`raise the floor to ${seq}`),
    finish: range('finish'),
    finishThrough: (_, seq) => steps.push(`finish through ${seq}`),
    exhaust: (seq) => steps.push(`exhaust ${seq}`),
    touch: (seq, deliveredMs) => steps.push(`touch ${seq} at ${deliveredMs} ms`),
    wait: (inbox) => steps.push(`wait ${inbox}`),
    unwait: (inbox) => steps.push(`unwait ${inbox}`),
    pin: (id) => steps.push(id === '' ? 'unpin' : `pin ${id}`),
    markDead: (seq, reason) => steps.push(`mark ${seq} dead (${reason})`),
    endDead: (seq) => steps.push(`end dead ${seq}`),
    delay: (seq) => steps.push(`delay ${seq}`),
    defer: range('defer'),
    assign: (seq, worker) => steps.push(`assign ${seq} to ${worker || 'an unknown worker'}`),
    handOut: (seq, worker) => steps.push(`hand ${seq} to ${worker}`),
    giveBack: (seq, retryMs) => steps.push(`give back ${seq} until ${retryMs} ms`),
    explain: (seq, detail) => steps.push(`explain ${seq}: ${detail}`),
    clearMessage: (seq) => steps.push(`clear ${seq}`),
    revokeCleared: () => steps.push('revoke cleared'),
    reserve: (through) => steps.push(through === 0 ? 'revoke reserved' : `reserve through ${through}`),
    skipReserved: (count, lastSeq) => steps.push(`skip ${count} reserved through ${lastSeq}`),
    skip: (seq) => steps.push(`skip ${seq}`),
  };
}
