/**
 * A workload with workers of every kind, which use the default ack wait of 30 s. That is longer than the deadline of a
 * run, so a worker whose node stays up must never have to wait for it. Each has a consumer of its own, and stays on one
 * node.
 */
import type { Client } from '../clients/client.ts';
import { DefaultConsume } from '../clients/default-consume.ts';
import { api, type Delivery, deliveryOf, fetch, NS_PER_MS, settledMembers } from '../clients/jetstream.ts';
import { OrderedConsumer } from '../clients/ordered-consumer.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage, Workload } from '../stage.ts';
import { PublishHistory } from './publish-history.ts';

const ONE_AT_A_TIME = { max_ack_pending: 1 };
const ORDERED = { ack_policy: 'none', mem_storage: true, num_replicas: 1, inactive_threshold: 300_000 * NS_PER_MS };
const MAX_WORK_MS = 4;

interface Kind {
  readonly reads: 'consume' | 'fetch' | 'push' | 'ordered pull' | 'ordered push';
  readonly config?: { readonly max_deliver?: number; readonly [field: string]: unknown };
}

export const WORKER_KINDS = {
  consume: { reads: 'consume' },
  consumeOne: { reads: 'consume', config: ONE_AT_A_TIME },
  consumeLimited: { reads: 'consume', config: { max_deliver: 3 } },
  consumeOneLimited: { reads: 'consume', config: { ...ONE_AT_A_TIME, max_deliver: 3 } },
  consumeByKey: { reads: 'consume', config: { max_deliver: 2, metadata: { 'millrace.order_by': 'subject' } } },
  fetchOnce: { reads: 'fetch', config: { ...ONE_AT_A_TIME, max_deliver: 1 } },
  pushOne: { reads: 'push', config: ONE_AT_A_TIME },
  pushOneLimited: { reads: 'push', config: { ...ONE_AT_A_TIME, max_deliver: 3 } },
  pushGroupOnce: { reads: 'push', config: { deliver_group: 'g', max_deliver: 1 } },
  orderedPull: { reads: 'ordered pull' },
  orderedPush: { reads: 'ordered push' },
} as const satisfies Record<string, Kind>;

export type WorkerKind = keyof typeof WORKER_KINDS;

export class Worker {
  readonly client: Client;
  /** The sequences of the jobs that it has got. */
  readonly got = new Set<number>();
  highestAttempt = 0;
  readonly #stage: Stage;
  readonly #kind: Kind;
  readonly #attempts = new Set<string>();

  private constructor(stage: Stage, kind: WorkerKind, node: ServerNode) {
    this.#stage = stage;
    this.#kind = WORKER_KINDS[kind];
    this.client = stage.client(kind, { node, stays: true });
  }

  static async start(stage: Stage, stream: string, kind: WorkerKind, node: ServerNode): Promise<Worker> {
    const worker = new Worker(stage, kind, node);
    await worker.client.connected();
    await worker.#read(stream);
    return worker;
  }

  /** False once its own node has failed: then no server knows what it has received. */
  get hasDeliveringNode(): boolean {
    return this.client.hasStayed;
  }

  async #read(stream: string): Promise<void> {
    const { client } = this;
    const stage = this.#stage;
    const { reads, config = {} } = this.#kind;
    const consumer = `${stream}.${client.name}`;
    if (reads === 'ordered push') {
      new OrderedConsumer(stage.world, client, stream, ({ seq }) => void this.got.add(seq));
    } else if (reads === 'ordered pull') {
      await this.#pullInOrder(stream, client.name);
    } else if (reads === 'push') {
      const inbox = client.newInbox();
      const queue = config['deliver_group'] as string | undefined;
      client.subscribe(inbox, (message) => void this.#work(deliveryOf(message)), queue);
      await stage.addConsumer(consumer, { ...config, deliver_subject: inbox });
    } else {
      await stage.addConsumer(consumer, config);
      if (reads === 'consume') new DefaultConsume(stage.world, client, consumer, (job) => void this.#work(job));
      else void this.#fetch(consumer);
    }
  }

  /** A client replaces its consumer after any gap. The server may leave one only before the first message. */
  async #pullInOrder(stream: string, name: string): Promise<void> {
    const { client } = this;
    const consumer = `${stream}.${name}`;
    const body = { stream_name: stream, config: { name, ...ORDERED } };
    await this.#stage.eventually(`${consumer} is created`, () => api(client, `CONSUMER.CREATE.${consumer}`, body));
    let firstConsumerSeq: number | undefined;
    new DefaultConsume(this.#stage.world, client, consumer, ({ seq, consumerSeq }) => {
      if (firstConsumerSeq === undefined && consumerSeq > 1) void this.#pullInOrder(stream, `${name}_`);
      firstConsumerSeq ??= consumerSeq;
      if (firstConsumerSeq === 1) this.got.add(seq);
    });
  }

  async #fetch(consumer: string): Promise<never> {
    const { world, history } = this.#stage;
    // A frozen node may wake up to a job before it reads that the worker has given up its expired pull. No server can
    // tell that from a delivery (docs/rare-cases.md), so the job counts, and its ack lets the later ones be checked.
    this.client.onCrossed = (message) => {
      if (message.status !== 0) return;
      history.count('jobs that crossed the end of their pull');
      void this.#work(deliveryOf(message));
    };
    for (;;) {
      const [job] = await fetch(world, this.client, { consumer, batch: 1, expiresMs: 5_000 });
      await (job === undefined ? world.sleep(10) : this.#work(job));
    }
  }

  async #work({ seq, attempt, reply }: Delivery): Promise<void> {
    const { world, history, random } = this.#stage;
    const { name } = this.client;
    const limit = this.#kind.config?.max_deliver;
    this.got.add(seq);
    this.highestAttempt = Math.max(this.highestAttempt, attempt);
    if (limit !== undefined) {
      history.check(attempt <= limit, () => `${name} got attempt ${attempt} of job ${seq}`);
      history.check(!this.#attempts.has(`${seq} ${attempt}`), () => `${name} got attempt ${attempt} of ${seq} twice`);
      this.#attempts.add(`${seq} ${attempt}`);
    }
    await world.sleep(MAX_WORK_MS * random.next());
    this.client.publish(reply, '+ACK');
  }
}

export const workers: Workload = async (stage) => {
  const { world, random, history, operator } = stage;
  const kinds = random.shuffled(Object.keys(WORKER_KINDS) as WorkerKind[]).slice(0, 4);
  const isReplicated = stage.shape !== undefined || random.chance(0.7);
  const publishes = new PublishHistory(stage, 'WORK');
  await stage.addStream('WORK', { subjects: ['work.*'], num_replicas: isReplicated ? 3 : 1 });
  // Faults give the streams of this list three replicas.
  if (!isReplicated) stage.streams.splice(stage.streams.indexOf('WORK'), 1);
  const members = await stage.eventually('WORK is settled', () => settledMembers(operator.admin, 'WORK'));
  publishes.onlyNode = isReplicated ? undefined : members[0];
  const crew = await Promise.all(kinds.map((kind) => Worker.start(stage, 'WORK', kind, random.pick(world.nodes))));
  const client = stage.client('publisher');
  const publish = () => publishes.publish(client, `work.${random.below(2)}`);
  const published = stage.repeat(client.name, 150, () => {
    if (publishes.isLost) return Promise.resolve();
    return Promise.race([Promise.all(Array.from({ length: random.pick([1, 4]) }, publish)), world.sleep(2_000)]);
  });

  return async () => {
    await published();
    if (publishes.isLost) {
      for (const each of [client, ...crew.map((worker) => worker.client)]) each.close();
      return;
    }
    await stage.eventually('WORK stores a new job', async () => (await publish()).seq);
    for (const worker of crew) {
      const lacking = (): number | undefined => publishes.acknowledged().find(({ seq }) => !worker.got.has(seq!))?.seq;
      const what = (): string => `${worker.client.name} on ${worker.client.node.name} gets job ${lacking()}`;
      await stage.eventually(what, () => !worker.hasDeliveringNode || lacking() === undefined);
      if (worker.hasDeliveringNode) history.count('workers that never waited');
    }
  };
};
