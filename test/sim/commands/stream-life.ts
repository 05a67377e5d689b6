/** Plays a short life of the stream S with drawn options, messages and acks, and observes what it holds afterwards. */
import type { Client } from '../clients/client.ts';
import { ackConfirmed, addConsumer, addStream, api, deliveryOf, streamInfo } from '../clients/jetstream.ts';
import type { ConsumerInfo, Delivery } from '../clients/jetstream.ts';
import { Random } from '../random.ts';
import type { World } from '../world.ts';
import { consumerOptions, type Options, streamOptions } from './drawn-options.ts';

const CONSUMERS = ['one', 'two', 'three'];
const ATTEMPTS = 20;

export interface Stored {
  readonly seq: number;
  readonly subject: string;
  /** Unique among all lives. */
  readonly id: string;
  /** All that a message keeps when it is saved. */
  readonly whole: string;
  readonly rollup: string | undefined;
}

export interface Life {
  readonly options: Options;
  readonly consumers: ReadonlyMap<string, Options>;
  /** `<consumer> <id>` of each message that a worker has finished. */
  readonly finished: readonly string[];
  readonly messages: readonly Stored[];
  readonly lastSeq: number;
}

export class StreamLife {
  readonly #world: World;
  readonly #client: Client;

  constructor(world: World, client: Client) {
    this.#world = world;
    this.#client = client;
  }

  /** Plays the life that `seed` determines. With `earlier`, it changes the options of that life a little. */
  async play(seed: number, earlier?: Life): Promise<Life> {
    const [random, client] = [new Random(seed), this.#client];
    const create = (options: Options): Promise<unknown> => addStream(client, 'S', { subjects: ['s.*'], ...options });
    const options = (await accepted(() => streamOptions(random, earlier?.options), create)) ?? {};
    await create(options);
    const consumers = new Map<string, Options>();
    const finished: string[] = [];
    for (let step = 0, steps = random.pick([0, 8, 20, 20, 30]); step <= steps; step++) {
      const name = random.pick(CONSUMERS);
      if (!consumers.has(name) && random.chance(step === 0 ? 0.8 : 0.15)) {
        const before = earlier?.consumers.get(name);
        const add = (each: Options): Promise<unknown> => addConsumer(client, `S.${name}`, pushedTo(each, name));
        const own = await accepted(() => consumerOptions(random, before), add);
        if (own !== undefined) consumers.set(name, own);
      } else if (consumers.has(name) && random.chance(0.45)) finished.push(...(await this.#work(name, random)));
      else if (step > 0) await this.#publish(`${seed}-${step}`, options, random);
    }
    const lastSeq = (await streamInfo(client, 'S'))!.state.last_seq;
    return { options, consumers, finished, messages: await this.messages(), lastSeq };
  }

  async messages(): Promise<Stored[]> {
    const stored: Stored[] = [];
    for (;;) {
      const request = { seq: (stored.at(-1)?.seq ?? 0) + 1, next_by_subj: '>' };
      type Found = { message: { seq: number; subject: string; time: string; hdrs: string; data?: string } };
      const { message } = (await api<Found>(this.#client, 'STREAM.MSG.GET.S', request)) ?? {};
      if (message === undefined) return stored;
      const { seq, subject, time, hdrs, data = '' } = message;
      const headers = Buffer.from(hdrs, 'base64').toString();
      const [id, rollup] = [/Id: (\S+)/.exec(headers)![1]!, /Nats-Rollup: (\S+)/.exec(headers)?.[1]];
      stored.push({ seq, subject, id, rollup, whole: [subject, time, headers, data].join() });
    }
  }

  /** Works off all consumers, and resolves with `<consumer> <id>` of what they have got. */
  async drain(): Promise<string[]> {
    const ids = new Map((await this.messages()).map(({ seq, id }) => [seq, id]));
    const got = new Set<string>();
    for (const name of CONSUMERS) {
      const isDone = async (): Promise<boolean> => {
        const info = await api<ConsumerInfo>(this.#client, `CONSUMER.INFO.S.${name}`);
        if (info === undefined || info.num_pending + info.num_ack_pending === 0) return true;
        for (const delivery of await this.#take(info, 50)) {
          got.add(`${name} ${ids.get(delivery.seq)!}`);
          await ackConfirmed(this.#client, delivery);
        }
        return false;
      };
      await this.#world.within(120_000, `${name} is worked off`, isDone, 1000);
    }
    return [...got];
  }

  /** All that a command which changes nothing must leave as it is. */
  async description(): Promise<string> {
    type Listed = Record<'streams' | 'consumers', readonly Options[] | null | undefined>;
    const streams = (await api<Listed>(this.#client, 'STREAM.LIST'))!.streams ?? [];
    const consumers = (await api<Listed>(this.#client, 'CONSUMER.LIST.S'))?.consumers ?? [];
    const facts = [...streams, ...consumers].map(({ config, created, num_pending }) => [config, created, num_pending]);
    return JSON.stringify([facts, await this.messages()]);
  }

  async #publish(id: string, options: Options, random: Random): Promise<void> {
    const isCounter = options['allow_msg_counter'] === true;
    const headers: Record<string, string> = { Id: id, ...(isCounter && { 'Nats-Incr': '+1' }) };
    if (random.chance(0.15) && options['allow_rollup_hdrs'] === true) {
      headers['Nats-Rollup'] = random.pick(['sub', 'sub', 'sub', 'all']);
    }
    await this.#client.request(`s.${random.pick(['a', 'a', 'b', 'c', 'd'])}`, isCounter ? '' : id, { headers });
  }

  /** Takes some messages, and acknowledges, rejects or keeps each. */
  async #work(name: string, random: Random): Promise<string[]> {
    const info = (await api<ConsumerInfo>(this.#client, `CONSUMER.INFO.S.${name}`))!;
    const ids = new Map((await this.messages()).map(({ seq, id }) => [seq, id]));
    const finished: string[] = [];
    const fates = random.fork();
    for (const delivery of await this.#take(info, random.pick([1, 3, 50]))) {
      const fate = info.config['ack_policy'] === 'explicit' ? fates.pick(['ack', 'ack', 'ack', 'nak', 'keep']) : 'ack';
      if (fate === 'nak') await this.#client.request(delivery.reply, '-NAK {"delay":20000000000}');
      if (fate !== 'ack') continue;
      if (info.config['ack_policy'] !== 'none') await ackConfirmed(this.#client, delivery);
      finished.push(`${name} ${ids.get(delivery.seq)!}`);
    }
    return finished;
  }

  async #take({ name, config }: ConsumerInfo, batch: number): Promise<Delivery[]> {
    const pushed = config['deliver_subject'] as string | undefined;
    const inbox = pushed ?? this.#client.newInbox();
    const got: Delivery[] = [];
    const unsubscribe = this.#client.subscribe(
      inbox,
      (message) => {
        if (message.status === 0) got.push(deliveryOf(message));
      },
      pushed && (config['deliver_group'] as string | undefined),
    );
    const request = { batch, expires: 2e7, group: (config['priority_groups'] as string[] | undefined)?.[0] };
    if (pushed === undefined) {
      this.#client.publish(`$JS.API.CONSUMER.MSG.NEXT.S.${name}`, JSON.stringify(request), { reply: inbox });
    }
    await this.#world.sleep(30);
    unsubscribe();
    await this.#world.sleep(5);
    return got;
  }
}

/** Draws options until the server accepts them. */
async function accepted(
  draw: () => Options,
  create: (options: Options) => Promise<unknown>,
): Promise<Options | undefined> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const options = draw();
    if ((await create(options)) !== undefined) return options;
  }
  return undefined;
}

function pushedTo(options: Options, name: string): Options {
  const pushed = options['deliver_subject'] === undefined ? {} : { deliver_subject: `pushed.${name}` };
  return { ...options, ack_policy: options['ack_policy'] ?? 'explicit', ...pushed };
}
