/** The applications that keep working through the upgrade, and the audit of what they were promised. */
import assert from 'node:assert/strict';
import { jetstream, type JetStreamManager, type StreamSource } from '@nats-io/jetstream';
import { type KV, Kvm } from '@nats-io/kv';
import { REPEATED } from '../../harness/patience.ts';
import { waitFor } from '../../harness/wait-for.ts';
import { Ledger } from '../../rig/ledger.ts';
import { streamConfig, StreamLoad } from '../../rig/loads/stream-load.ts';
import { SteadyClient } from '../../rig/steady-client.ts';
import type { Site } from './site.ts';

const PAUSE_MS = 100;
const DEVICE_PAUSE_MS = 500;
const SOUND = { lost: [], doubled: [], undelivered: [], repeated: [] };

/** A source in STATS of this stream of APP. */
export function fromApp(name: string): StreamSource {
  return { name, external: { api: 'APP.API', deliver: `to.stats.${name}` } };
}

export async function payloadsOf({ streams }: JetStreamManager, stream: string): Promise<string[]> {
  const { first_seq: first, messages: length } = (await streams.info(stream)).state;
  const payloads: string[] = [];
  for (let seq = first; seq < first + length; seq++)
    payloads.push((await streams.getMessage(stream, { seq }))!.string());
  return payloads;
}

export class Load {
  /** Publishers and workers of ORDERS, at each node. */
  readonly orders: StreamLoad;
  /** Messages for the work queue OUTBOX, which INBOX in STATS copies. */
  readonly #outbox = new Ledger();
  /** Keys of the bucket `prices`. */
  readonly #keys = new Ledger();
  /** Messages for the absent MQTT session `lamp`. */
  readonly #commands = new Ledger();
  readonly #site: Site;
  readonly #client: SteadyClient;
  readonly #bucket: KV;

  private constructor(site: Site, client: SteadyClient, orders: StreamLoad, bucket: KV) {
    this.#site = site;
    this.#client = client;
    this.orders = orders;
    this.#bucket = bucket;
  }

  static async start(site: Site, client: SteadyClient): Promise<Load> {
    const connections = await Promise.all(site.nodes.map((node) => site.connect('app', node)));
    const [app, stats] = [await site.manager('app'), await site.manager('stats')];
    const js = jetstream(connections[1]!, REPEATED);
    const orders = await StreamLoad.open(client, {
      stream: 'ORDERS',
      publishers: connections,
      workers: connections,
      publishes: 'awaited',
      confirmsAcks: true,
      pauseMs: 2 * PAUSE_MS,
      timeoutMs: REPEATED.timeout,
      pullMs: 2000,
      ackWaitMs: 5000,
    });
    await app.streams.add({ ...streamConfig('OUTBOX'), retention: 'workqueue' });
    await stats.streams.add({ name: 'INBOX', num_replicas: 3, sources: [fromApp('OUTBOX')] });
    await site.leaveSession('app', 'lamp', 'lamp');
    const load = new Load(site, client, orders, await new Kvm(js).create('prices', { replicas: 3 }));

    orders.startPublishing();
    load.#repeat(load.#outbox, PAUSE_MS, (id) => client.publish(js, { subject: 'OUTBOX', id, payload: `${id}` }));
    load.#repeat(load.#keys, PAUSE_MS, (id) => client.persist('put', () => load.#bucket.put(`${id}`, `${id}`)));
    // Only QoS 2 is exactly once, and a publish on a new connection would be a new message, so none is repeated.
    load.#repeat(load.#commands, DEVICE_PAUSE_MS, (id) =>
      client.attempt('command', () =>
        site.withDevice('app', undefined, (device) =>
          device.publishAsync('lamp', `${id}`, { qos: 2 }).then(() => true),
        ),
      ),
    );
    return load;
  }

  /** Resolves when each application has had new acknowledgements. */
  async progress(): Promise<void> {
    const counts = [this.#outbox, this.#keys, this.#commands].map(({ acks }) => ({ acks, before: acks.size }));
    await this.orders.progress(3);
    await waitFor('all applications', () => counts.every(({ acks, before }) => acks.size > before));
  }

  /** Stops the applications, and checks that nothing acknowledged is lost or doubled. */
  async audit(): Promise<void> {
    await this.orders.stop();
    const [app, stats] = [await this.#site.manager('app'), await this.#site.manager('stats')];
    assert.deepEqual(this.orders.ledger.audit([(await payloadsOf(app, 'ORDERS')).map(Number)]), SOUND, 'ORDERS');

    await waitFor('an empty OUTBOX', async () => (await app.streams.info('OUTBOX')).state.messages === 0);
    assertKept('INBOX', this.#outbox, await payloadsOf(stats, 'INBOX'));
    const values = await Promise.all(Array.from(this.#keys.acks.keys(), (id) => this.#bucket.get(`${id}`)));
    assertKept(
      'prices',
      this.#keys,
      values.flatMap((entry) => entry?.string() ?? []),
    );
    await this.#site.withDevice('app', 'lamp', async (device, received) => {
      await device.publishAsync('lamp', '-1', { qos: 2 });
      await waitFor("the end of the lamp's queue", () => received.includes('-1'));
      assertKept('lamp', this.#commands, received);
    });
  }

  /** `send` resolves with undefined if the message was not acknowledged. */
  #repeat(ledger: Ledger, pauseMs: number, send: (id: number) => Promise<unknown>): void {
    this.#client.repeat(pauseMs, async (id) => {
      if ((await send(id)) !== undefined) ledger.acknowledged(id, performance.now());
    });
  }
}

function assertKept(what: string, ledger: Ledger, payloads: readonly string[]): void {
  const { lost, doubled } = ledger.audit([payloads.map(Number)]);
  assert.deepEqual({ lost, doubled }, { lost: [], doubled: [] }, what);
}
