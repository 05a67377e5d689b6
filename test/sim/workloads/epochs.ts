/**
 * A workload in which a consumer is reset, or deleted and created again, while workers still hold its messages. Each
 * epoch must deliver every message until a worker answers a delivery of that epoch.
 *
 * The checker knows the epoch of each delivery from its own order of steps: an epoch begins while no pull request is
 * open. Late acks come at any time, also when the new epoch has delivered their messages again. And an ack of the
 * present epoch must be confirmed, through whichever node it is sent.
 */
import type { Client } from '../clients/client.ts';
import { ackConfirmed, api, type Delivery, fetch, NS_PER_MS } from '../clients/jetstream.ts';
import type { Stage, Workload } from '../stage.ts';
import { PublishHistory } from './publish-history.ts';

const STREAM = 'EPOCHS';
const CONSUMER = `${STREAM}.replayed`;
const BACKLOG = 5;
const ACK_WAIT_MS = 1000;
const PULL_MS = 300;
const RETRY_MS = 100;
const FINISHING = ['+ACK', '', '+TERM', '+NXT'];
const ALL_KINDS = [...FINISHING, '-NAK', '+WPI'];

export const epochs: Workload = async (stage) => {
  const replays = new Replays(stage);
  await replays.prepare();
  let isOver = false;
  void (async () => {
    do await replays.playEpoch();
    while (!stage.faultsAreOver);
    isOver = true;
  })();
  return async () => {
    await stage.eventually(
      () => replays.awaited,
      () => isOver,
    );
  };
};

class Replays {
  readonly #stage: Stage;
  readonly #publishes: PublishHistory;
  readonly #admin: Client;
  readonly #workers: readonly Client[];
  readonly #ackPolicy: 'explicit' | 'all';
  #epoch = 1;
  /**
   * The epoch with which the consumer was last created. Its description names that, so that it differs from the former.
   */
  #createdAs = 1;
  #step = 'begins';
  /** The messages for which no worker has sent an ack in this epoch. */
  #open = new Set<number>();
  /** The messages whose acks were confirmed in this epoch. */
  readonly #confirmed = new Set<number>();
  /** True once a call has failed. It may still take effect, and so begin an epoch that the checker doesn't know of. */
  #mayHaveStrayCall = false;
  /** The deliveries that workers answer in the next epoch. */
  readonly #held: (readonly [Client, Delivery])[] = [];

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#publishes = new PublishHistory(stage, STREAM);
    this.#admin = stage.client('replayer');
    const nodes = stage.random.shuffled(stage.world.nodes).slice(0, 2);
    this.#workers = nodes.map((node) => stage.client('slowWorker', { node }));
    this.#ackPolicy = stage.random.pick(['explicit', 'explicit', 'all']);
  }

  get awaited(): string {
    return `epoch ${this.#epoch} of ${CONSUMER} ${this.#step}`;
  }

  async prepare(): Promise<void> {
    const stage = this.#stage;
    await stage.addStream(STREAM, { subjects: ['epochs.*'] });
    for (let count = 0; count < BACKLOG; count++) await stage.eventually('a job is stored', () => this.#publish());
    await stage.eventually(`${CONSUMER} is created`, () => this.#create());
  }

  async playEpoch(): Promise<void> {
    const { world, random, history } = this.#stage;
    const late = random.shuffled(this.#held.splice(0));
    await this.#answerLate(late.splice(0, random.integer(0, late.length + 1)));
    if (random.chance(0.3)) await this.#publish();
    this.#open = new Set(this.#publishes.acknowledged().map(({ seq }) => seq!));
    // These deliveries get no answer in this epoch, so their messages must come again.
    for (const worker of this.#workers) {
      for (const delivery of await this.#fetch(worker)) this.#held.push([worker, delivery]);
    }
    await this.#answerLate(late);
    await world.sleep(2 * ACK_WAIT_MS * random.next());
    const last = await this.#workOff();
    if (last !== undefined) await this.#confirm(last);
    history.count('consumer epochs');
    if (!this.#stage.faultsAreOver) await this.#beginEpoch();
  }

  async #answerLate(held: readonly (readonly [Client, Delivery])[]): Promise<void> {
    const { world, random, history } = this.#stage;
    for (const [worker, { reply }] of held) {
      await world.sleep(random.pick([0, 0, 500]) * random.next());
      worker.publish(reply, random.pick(ALL_KINDS));
      history.count('acks of earlier epochs');
    }
  }

  /** Returns the last delivery that was answered. */
  async #workOff(): Promise<Delivery | undefined> {
    const { world, random } = this.#stage;
    let last: Delivery | undefined;
    while (this.#open.size > 0) {
      this.#step = `delivers ${[...this.#open].join()}, for which no worker of that epoch has sent an ack`;
      const worker = random.pick(this.#workers);
      const deliveries = await this.#fetch(worker);
      await Promise.all(deliveries.map((delivery) => this.#finish(worker, delivery)));
      last = deliveries.at(-1) ?? last;
      if (deliveries.length > 0) continue;
      if (this.#mayHaveStrayCall) await this.#create();
      await world.sleep(RETRY_MS);
    }
    return last;
  }

  /** Repeats an ack through any node until it is confirmed, unless the delivery was lost with its leader. */
  async #confirm(delivery: Delivery): Promise<void> {
    const { world, random } = this.#stage;
    this.#step = `confirms the ack of ${delivery.seq}`;
    while (!this.#mayHaveStrayCall && !(await ackConfirmed(random.pick(this.#workers), delivery))) {
      const info = await api<{ delivered: { stream_seq: number } }>(this.#admin, `CONSUMER.INFO.${CONSUMER}`);
      if (info !== undefined && info.delivered.stream_seq < delivery.seq) return;
      await world.sleep(RETRY_MS);
    }
  }

  async #finish(worker: Client, delivery: Delivery): Promise<void> {
    const { random } = this.#stage;
    const { seq, reply } = delivery;
    for (const each of this.#open)
      if (each === seq || (this.#ackPolicy === 'all' && each < seq)) this.#open.delete(each);
    if (random.chance(0.7)) worker.publish(reply, random.pick(FINISHING));
    else if (await ackConfirmed(worker, delivery)) this.#confirmed.add(seq);
  }

  async #fetch(worker: Client): Promise<Delivery[]> {
    const { world, random, history } = this.#stage;
    const batch = random.pick([1, 3, 20]);
    const deliveries = await fetch(world, worker, { consumer: CONSUMER, batch, expiresMs: PULL_MS });
    for (const delivery of deliveries) {
      const { id } = this.#publishes.seen(delivery);
      const isFinal = this.#confirmed.has(delivery.seq) && !this.#mayHaveStrayCall;
      history.check(!isFinal, () => `epoch ${this.#epoch} of ${CONSUMER} delivered ${id} after its ack was confirmed`);
    }
    return deliveries;
  }

  async #beginEpoch(): Promise<void> {
    const { world, random, firstSeq } = this.#stage;
    this.#epoch++;
    this.#step = 'begins';
    this.#confirmed.clear();
    const isReset = random.chance(0.5);
    for (;;) {
      if (isReset) {
        if (this.#mayHaveStrayCall) await this.#create();
        if (await api(this.#admin, `CONSUMER.RESET.${CONSUMER}`, { seq: firstSeq })) return;
      } else {
        this.#createdAs = this.#epoch;
        if (!(await api(this.#admin, `CONSUMER.DELETE.${CONSUMER}`))) this.#mayHaveStrayCall = true;
        if (await this.#create()) return;
      }
      this.#mayHaveStrayCall = true;
      await world.sleep(RETRY_MS);
    }
  }

  /** Fails if the consumer that an earlier epoch has created is still there. */
  #create(): Promise<object | undefined> {
    const config = {
      durable_name: CONSUMER.split('.')[1],
      description: `epoch ${this.#createdAs}`,
      ack_policy: this.#ackPolicy,
      ack_wait: ACK_WAIT_MS * NS_PER_MS,
    };
    return api(this.#admin, `CONSUMER.CREATE.${CONSUMER}`, { stream_name: STREAM, action: 'create', config });
  }

  async #publish(): Promise<number | undefined> {
    return (await this.#publishes.publish(this.#admin, 'epochs.job')).seq;
  }
}
