/** A stream with jobs and a consumer whose results finish them, for scenarios. */
import assert from 'node:assert/strict';
import { createStream } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import type { Client } from './client.ts';
import { addConsumer, api, type ConsumerInfo, type Delivery, fetch, outcomeOf, storedPayloads } from './jetstream.ts';

export type Headers = Readonly<Record<string, string | number>>;

export interface QueueOptions {
  /** The keys of the jobs. Default: one job. */
  readonly jobs?: readonly (string | number)[];
  readonly stream?: object;
  readonly consumer?: { readonly metadata?: object; readonly [field: string]: unknown };
  readonly client?: Client;
}

/** The stream NAME has jobs on `NAME.in.*`, results on `NAME.out.*`, and the consumer `w`. */
export class ResultQueue {
  readonly name: string;
  readonly client: Client;
  readonly #stage: Stage;
  readonly #options: QueueOptions;
  #batches = 0;

  private constructor(stage: Stage, name: string, options: QueueOptions) {
    this.name = name;
    this.client = options.client ?? stage.operator.admin;
    this.#stage = stage;
    this.#options = options;
  }

  static async create(stage: Stage, name: string, options: QueueOptions = {}): Promise<ResultQueue> {
    const queue = new ResultQueue(stage, name, options);
    const config = { subjects: [`${name}.>`], retention: 'workqueue', num_replicas: stage.world.nodes.length };
    await createStream(stage, name, { ...config, allow_atomic: true, ...options.stream }, queue.client);
    await queue.addConsumer();
    for (const [at, key] of (options.jobs ?? ['a']).entries())
      assert.equal(await queue.publish(`in.${key}`, `job${at}`), 'stored');
    return queue;
  }

  async addConsumer(): Promise<void> {
    const { name, client } = this;
    const { metadata, ...config } = this.#options.consumer ?? {};
    const settings = { 'millrace.results': `${name}.out.>`, ...metadata };
    await this.#stage.eventually(`${name} has its consumer`, () =>
      addConsumer(client, `${name}.w`, { filter_subject: `${name}.in.>`, ...config, metadata: settings }),
    );
  }

  pull(batch: number): Promise<Delivery[]> {
    return fetch(this.#stage.world, this.client, { consumer: `${this.name}.w`, batch, expiresMs: 500 });
  }

  async next(): Promise<Delivery> {
    return (await this.pull(1))[0] ?? assert.fail(`${this.name} delivers no job`);
  }

  /** Resolves with `stored`, `duplicate`, the code of the error, or `unanswered`. */
  async publish(subject: string, payload: string, headers?: Headers, client = this.client): Promise<string | number> {
    const answer = await client.request(`${this.name}.${subject}`, payload, headers && { headers });
    const outcome = outcomeOf<{ duplicate?: boolean }>(answer);
    if (outcome.kind === 'done') return outcome.value.duplicate === true ? 'duplicate' : 'stored';
    return (outcome.kind === 'refused' && outcome.error?.err_code) || 'unanswered';
  }

  finish(job: Pick<Delivery, 'reply'>, payload = 'result', more: Headers = {}, client = this.client) {
    return this.publish('out.a', payload, { ...naming(job), ...more }, client);
  }

  /** Publishes an atomic batch with the payloads `r0`, `r1` and so on. Each item has the headers of one message. */
  batch(items: readonly Headers[], client = this.client): Promise<string | number> {
    const id = `b${++this.#batches}`;
    const all = items.map((item, at) => ({ 'Nats-Batch-Id': id, 'Nats-Batch-Sequence': at + 1, ...item }));
    const last = { 'Nats-Batch-Commit': 1, ...all.pop() };
    for (const [at, headers] of all.entries()) client.publish(`${this.name}.out.a`, `r${at}`, { headers });
    return this.publish('out.a', `r${all.length}`, last, client);
  }

  payloads(): Promise<string[]> {
    return storedPayloads(this.client, this.name);
  }

  async results(): Promise<string[]> {
    return (await this.payloads()).filter((payload) => !payload.startsWith('job'));
  }

  async numOpen(): Promise<number | undefined> {
    return (await api<ConsumerInfo>(this.client, `CONSUMER.INFO.${this.name}.w`))?.num_ack_pending;
  }
}

export function naming({ reply }: Pick<Delivery, 'reply'>): Headers {
  return { 'Nats-Expected-Job': reply };
}
