/**
 * Keeps a model of every consumer of a stream. It replays the committed log into them, and removes messages from the
 * model of the stream according to its retention policy.
 */
import { ByteReader } from '../../../src/base/bytes/byte-cursors.ts';
import type { ConsumerConfig } from '../../../src/consumer/index.ts';
import { decodeOperation } from '../../../src/consumer/state/operations.ts';
import { SWEEP_ID, replaySteps } from '../../../src/consumer/state/progress-log.ts';
import { consumerConfigsEqual, withPause } from '../../../src/consumer/index.ts';
import type { Complain } from './checkers.ts';
import { ReferenceConsumer } from './reference-consumer.ts';
import type { StreamModel } from './stream-model.ts';

export interface ConsumerEvents {
  /** A consumer was created or reset, and may deliver messages from `start` on. */
  began(name: string, start: number): void;
  ended(name: string): void;
  /** According to the log, message `seq` is acked. `through`: also all messages before it. */
  finished(name: string, seq: number, through: boolean): void;
}

export interface PersistentConsumers {
  readonly lastId: number;
  readonly consumers: readonly { readonly id: number; readonly config: ConsumerConfig }[];
}

export class ReferenceConsumers {
  readonly #stream: StreamModel;
  readonly #complain: Complain;
  readonly #consumers = new Map<string, ReferenceConsumer>();
  #lastId = 0;
  /** Messages of an interest stream that must be checked for removal, both ends included. */
  #sweep: { readonly from: number; readonly through: number } | undefined;
  events: ConsumerEvents | undefined;

  constructor(stream: StreamModel, complain: Complain) {
    this.#stream = stream;
    this.#complain = complain;
    stream.needs = (subject) => this.#all.some((consumer) => consumer.wants(subject));
    stream.removed = (seq) => {
      for (const consumer of this.#all) consumer.remove(seq);
    };
    stream.purgedBelow = (first) => {
      for (const consumer of this.#all) consumer.passOver(first);
    };
  }

  /** Durable consumers, which are kept after a loss of all memory. They then start at the first message. */
  get persistent(): PersistentConsumers {
    const durable = this.#all.filter(({ config }) => config.durableName !== '');
    return { lastId: this.#lastId, consumers: durable.map(({ id, config }) => ({ id, config })) };
  }

  restore({ lastId, consumers }: PersistentConsumers): void {
    const surroundings = { stream: this.#stream, complain: this.#complain };
    const start = Math.max(1, this.#stream.firstSeq);
    this.#lastId = lastId;
    for (const { id, config } of consumers) {
      this.#consumers.set(config.name, new ReferenceConsumer(config, { id, start, initial: [] }, surroundings));
    }
  }

  get(name: string): ReferenceConsumer | undefined {
    return this.#consumers.get(name);
  }

  get names(): string[] {
    return [...this.#consumers.keys()].sort();
  }

  applyOperation(body: Buffer): void {
    const operation = decodeOperation(body);
    switch (operation.op) {
      case 'create':
        this.#create(operation.config);
        return;
      case 'pause': {
        const consumer = this.#consumers.get(operation.name);
        if (consumer !== undefined) this.#update(consumer, withPause(consumer.config, operation.untilUs));
        return;
      }
      case 'reset':
        this.#reset(operation.name, operation.seq);
        return;
      case 'delete':
        this.#delete(operation.name, operation.id);
        return;
      case 'redrive':
      case 'restore':
        this.#complain(`the log has the operation ${operation.op}, and no client asked for that`);
    }
  }

  applyProgress(body: Buffer): void {
    const reader = ByteReader.strict(body);
    reader.u8();
    reader.varint();
    while (!reader.isAtEnd) {
      const id = reader.varint();
      if (id === SWEEP_ID) {
        this.#carrySweepOut();
        continue;
      }
      const steps = reader.sizedBytes();
      const consumer = this.#all.find((each) => each.id === id);
      if (consumer !== undefined) this.#replay(consumer, ByteReader.strict(steps));
    }
  }

  get #all(): ReferenceConsumer[] {
    return [...this.#consumers.values()];
  }

  #replay(consumer: ReferenceConsumer, reader: ByteReader): void {
    const { name } = consumer.config;
    const floor = { ...consumer.floor };
    const ignored = (): void => undefined;
    const unexpected = (seq: number): void => {
      this.#complain(`${name} has neither dead letters nor a new filter, and the log ends ${seq} as if it had`);
    };
    const sentAhead = (): void => {
      this.#complain(`${name} sends messages ahead of the log`);
    };
    replaySteps(reader, {
      deliver: (seq, count) => {
        for (let next = seq; next < seq + count; next++) {
          consumer.deliver(next);
          if (consumer.config.ackPolicy === 'none') this.#release(next);
        }
      },
      redeliver: (seq, count) => {
        for (let next = seq; next < seq + count; next++) consumer.redeliver(next);
      },
      finish: (seq, count) => {
        for (let next = seq; next < seq + count; next++) {
          this.events?.finished(name, next, false);
          if (consumer.finish(next)) this.#release(next);
        }
      },
      finishThrough: (consumerSeq, seq) => {
        this.events?.finished(name, seq, true);
        for (const done of consumer.finishThrough(consumerSeq, seq)) this.#release(done);
      },
      exhaust: (seq) => {
        consumer.exhaust(seq);
      },
      resend: (seq) => {
        consumer.resend(seq);
      },
      raiseFloor: (consumerSeq, streamSeq) => {
        consumer.raiseFloorTo({ consumerSeq, streamSeq });
      },
      deliveringNodes: ignored,
      redirect: ignored,
      correctDrops: ignored,
      scheduleReplay: ignored,
      touch: ignored,
      handOut: ignored,
      giveBack: ignored,
      wait: ignored,
      unwait: ignored,
      pin: ignored,
      defer: (seq, count) => {
        for (let next = seq; next < seq + count; next++) consumer.defer(next);
      },
      delay: (seq) => {
        consumer.delay(seq);
      },
      assign: (seq, worker) => {
        consumer.assign(seq, worker);
      },
      clearMessage: sentAhead,
      revokeCleared: sentAhead,
      reserve: sentAhead,
      skipReserved: sentAhead,
      takeBack: sentAhead,
      markDead: unexpected,
      explain: unexpected,
      endDead: unexpected,
      skip: unexpected,
    });
    if (consumer.floor.streamSeq < floor.streamSeq || consumer.floor.consumerSeq < floor.consumerSeq) {
      this.#complain(`the ack floor of ${name} falls behind ${floor.streamSeq}`);
    }
  }

  #create(wanted: ConsumerConfig): void {
    const existing = this.#consumers.get(wanted.name);
    if (existing === undefined) {
      this.#begin(wanted, this.#startOf(wanted));
      return;
    }
    const config = withPause(wanted, existing.config.pauseUntilUs);
    if (!consumerConfigsEqual(existing.config, config)) this.#update(existing, config);
  }

  #begin(config: ConsumerConfig, from: { readonly start: number; readonly initial: readonly number[] }): void {
    const surroundings = { stream: this.#stream, complain: this.#complain };
    const consumer = new ReferenceConsumer(config, { id: ++this.#lastId, ...from }, surroundings);
    this.#consumers.set(config.name, consumer);
    this.events?.began(config.name, from.start);
  }

  #startOf({ deliverPolicy, filterSubjects }: ConsumerConfig): { start: number; initial: readonly number[] } {
    const { lastSeq, firstSeq } = this.#stream;
    if (deliverPolicy === 'all') return { start: Math.max(1, firstSeq), initial: [] };
    if (deliverPolicy === 'new') return { start: lastSeq + 1, initial: [] };
    if (deliverPolicy !== 'last_per_subject' || filterSubjects.length > 0) {
      this.#complain(`the log creates a consumer with deliver policy ${deliverPolicy}, and no client asked for that`);
    }
    const last = new Map([...this.#stream.messages].map(([seq, { subject }]) => [subject, seq]));
    const initial = [...last.values()].sort((a, b) => a - b);
    return { start: initial[0] ?? Math.max(1, lastSeq), initial };
  }

  #update(consumer: ReferenceConsumer, config: ConsumerConfig): void {
    consumer.config = config;
    this.#releaseAfter(consumer);
  }

  #reset(name: string, seq: number): void {
    const before = this.#consumers.get(name);
    if (before === undefined) return;
    const done = before.floor.streamSeq;
    this.#begin(before.config, { start: seq === 0 ? done + 1 : seq, initial: before.initial });
    this.#releaseAfter(before);
  }

  #delete(name: string, id: number | undefined): void {
    const consumer = this.#consumers.get(name);
    if (consumer === undefined || (id !== undefined && id !== consumer.id)) return;
    this.#consumers.delete(name);
    this.#releaseAfter(consumer);
    // Such a consumer may have been reset beyond the end of the stream, which then kept earlier messages for it.
    if (this.#sweep !== undefined && consumer.config.deliverPolicy === 'all') this.#sweep = { ...this.#sweep, from: 1 };
    this.events?.ended(name);
  }

  // ---- retention -----------------------------------------------------------------------------------------------

  #release(seq: number): void {
    const { retention } = this.#stream.config;
    if (retention === 'limits' || (retention === 'interest' && this.#isNeeded(seq))) return;
    this.#stream.delete(seq);
  }

  #isNeeded(seq: number): boolean {
    if (this.#stream.schedules.has(seq)) return true;
    const message = this.#stream.messages.get(seq);
    return message !== undefined && this.#all.some((each) => each.wants(message.subject) && each.needs(seq));
  }

  #releaseAfter({ floor, exhausted }: ReferenceConsumer): void {
    if (this.#stream.config.retention !== 'interest') return;
    const from = Math.min(floor.streamSeq + 1, ...exhausted.keys(), this.#sweep?.from ?? Infinity);
    this.#sweep = { from, through: this.#stream.lastSeq };
  }

  /** Removes messages without interest. One step is enough, as simulated streams are small. */
  #carrySweepOut(): void {
    const { from, through } = this.#sweep ?? { from: 1, through: 0 };
    this.#sweep = undefined;
    for (const seq of [...this.#stream.messages.keys()]) {
      if (seq >= from && seq <= through && !this.#isNeeded(seq)) this.#stream.delete(seq);
    }
  }
}
