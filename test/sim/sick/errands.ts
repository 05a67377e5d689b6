/** The streams of a run with sick nodes, and the errands that NATS clients run on them. */
import type { Client } from '../clients/client.ts';
import { DefaultConsume } from '../clients/default-consume.ts';
import { ackConfirmed, api, fetch, outcomeOf, type PubAck, readStream, type StreamInfo } from '../clients/jetstream.ts';
import { headerOf } from '../clients/message-reader.ts';
import type { Stage } from '../stage.ts';
import { type Published, PublishHistory } from '../workloads/publish-history.ts';
import type { Errand, Visit } from './visit.ts';

const CONFIGS = {
  ORDERS: { subjects: ['orders.*'] },
  PRICES: { allow_direct: true, metadata: { 'millrace.reads': 'plain' } },
  LOCKS: { allow_direct: true },
  ORIGIN: {},
  REPLICA: { mirror: { name: 'ORIGIN' }, duplicate_window: 0 },
  /** It hibernates until its only errand. */
  DORMANT: {},
};
export const STREAMS = Object.keys(CONFIGS);
const PADDING_BYTES = 500;

export class Errands {
  readonly #stage: Stage;
  readonly #orders: PublishHistory;
  readonly #delivered = new Set<Published>();
  #names = 0;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#orders = new PublishHistory(stage, 'ORDERS');
  }

  /** `placementOf` returns the settings that choose the nodes of a stream. */
  async setUp(clients: readonly Client[], placementOf: (stream: string) => object): Promise<void> {
    const stage = this.#stage;
    for (const [name, config] of Object.entries(CONFIGS))
      await stage.addStream(name, { ...config, ...placementOf(name) });
    for (const client of clients) {
      const consumer = `ORDERS.${client.name}`;
      await stage.addConsumer(consumer, { filter_subject: `orders.${client.name}` });
      await client.connected();
      new DefaultConsume(stage.world, client, consumer, (delivery) => {
        this.#delivered.add(this.#orders.seen(delivery));
        client.publish(delivery.reply, '+ACK');
      });
    }
  }

  /** Checks after the cure that no acknowledged order is lost. */
  async finish(): Promise<void> {
    const { world, operator } = this.#stage;
    const read = () => readStream(world, operator.admin, 'ORDERS');
    this.#orders.checkContent(await this.#stage.eventually('ORDERS is read', read));
  }

  /** A publish with an id is not refused, and reaches the client's default `consume()`. Both share one time limit. */
  readonly order: Errand = async (visit) => {
    const { client } = visit;
    const publish = async (): Promise<Published> => {
      const publishing = this.#orders.publish(client, `orders.${client.name}`, PADDING_BYTES);
      const published = await visit.step('a publish to ORDERS', publishing);
      return published.state === 'acknowledged' ? published : visit.fail('a publish to ORDERS', 'is refused');
    };
    let message: Published | undefined;
    await Promise.all([
      publish().then((published) => (message = published)),
      visit.until('a delivery from ORDERS', () => message !== undefined && this.#delivered.has(message)),
    ]);
  };

  readonly wake: Errand = (visit) => this.#publish(visit, 'DORMANT');

  /** These need no change of the catalogue. */
  readonly onExistingStreams: Readonly<Record<string, Errand>> = {
    'direct gets': (visit) => this.#get(visit, 'PRICES'),
    'linearizable gets': (visit) => this.#get(visit, 'LOCKS'),
    'new consumers': (visit) => this.#consume(visit, 'PRICES'),

    'mirrored messages': async (visit) => {
      const seq = await this.#publish(visit, 'ORIGIN');
      const isCopied = async () => (await api(visit.client, 'STREAM.MSG.GET.REPLICA', { seq })) !== undefined;
      await visit.until('a copy in the mirror', isCopied);
    },

    lists: async (visit) => {
      const { missing = [] } = await visit.call<{ readonly missing?: string[] }>('STREAM.LIST');
      if (missing.some((name) => STREAMS.includes(name))) visit.fail('STREAM.LIST', `lacks ${missing.join()}`);
      await visit.call('CONSUMER.LIST.ORDERS');
      await visit.call('INFO');
    },
  };

  /** The cluster chooses the nodes. */
  readonly newStream: Errand = async (visit) => {
    const { random } = this.#stage;
    const name = `BRIEF${++this.#names}`;
    const config = { name, num_replicas: random.pick([1, 3]), storage: random.pick(['file', 'file', 'memory']) };
    await visit.call<StreamInfo>(`STREAM.CREATE.${name}`, config);
    await this.#consume(visit, name);
    await visit.call(`STREAM.UPDATE.${name}`, { ...config, max_msgs: 10 });
    await visit.call(`STREAM.DELETE.${name}`);
  };

  async #publish(visit: Visit, stream: string): Promise<number> {
    const what = `a publish to ${stream}`;
    const request = visit.client.request(stream, 'message', { headers: { 'Nats-Msg-Id': ++this.#names } });
    const outcome = outcomeOf<PubAck>(await visit.step(what, request));
    return outcome.kind === 'done' ? outcome.value.seq : visit.fail(what, `ends with ${JSON.stringify(outcome)}`);
  }

  /** A simple get and a batch take different paths. Each must see the client's own write. */
  async #get(visit: Visit, stream: string): Promise<void> {
    const seq = await this.#publish(visit, stream);
    const body = JSON.stringify(this.#stage.random.pick([{ last_by_subj: stream }, { seq, batch: 1 }]));
    const what = `a direct get from ${stream}`;
    const answer = await visit.step(what, visit.client.request(`$JS.API.DIRECT.GET.${stream}`, body));
    if (answer?.status !== 0 && answer?.status !== 404) visit.fail(what, `ends with status ${answer?.status}`);
    const seen = Number(headerOf(answer, 'Nats-Sequence') ?? 0);
    this.#stage.history.check(seen >= seq, () => `${what} returns sequence ${seen} after its client wrote ${seq}`);
  }

  async #consume(visit: Visit, stream: string): Promise<void> {
    const { client } = visit;
    const config = { durable_name: `brief${++this.#names}`, ack_policy: 'explicit', deliver_policy: 'new' };
    const consumer = `${stream}.${config.durable_name}`;
    await visit.call(`CONSUMER.CREATE.${consumer}`, { stream_name: stream, config });
    await this.#publish(visit, stream);
    const fetching = fetch(this.#stage.world, client, { consumer, batch: 1, expiresMs: visit.terms.limitMs });
    const [delivery] = await visit.step(`a fetch from ${stream}`, fetching);
    if (delivery === undefined) visit.fail(`a fetch from ${stream}`, 'brings nothing');
    const what = `an ack for ${stream}`;
    if (!(await visit.step(what, ackConfirmed(client, delivery)))) visit.fail(what, 'is not confirmed');
    await visit.call(`CONSUMER.DELETE.${consumer}`);
  }
}
