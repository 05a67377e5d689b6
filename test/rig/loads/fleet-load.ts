/**
 * The work of a fleet whose sites all use the same names. The hub collects each edge's events, each edge mirrors the hub's
 * bucket, and workers at the edges share the hub's queue. Each edge also has a queue of its own, whose jobs stay open.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { jetstream, jetstreamManager, type JetStreamManager } from '@nats-io/jetstream';
import { Kvm } from '@nats-io/kv';
import { connect, nanos } from '@nats-io/transport-node';
import type { ServerProcess } from '../../harness/server-process.ts';
import { type Edge, type Fleet, HUB } from '../clusters/fleet.ts';
import { Ledger } from '../ledger.ts';
import { SteadyClient } from '../steady-client.ts';
import type { Rig } from '../trial.ts';

export const EVENTS = 'EVENTS';
export const JOBS = 'JOBS';
export const BUCKET = 'KV_SETTINGS';
export const OWN_JOBS = 50;
const WORKERS = { durable_name: 'workers', ack_policy: 'explicit' } as const;
const EVENT_BYTES = 16 * 1024;
const VALUE_BYTES = 8 * 1024;
const KEYS = 400;
const PAUSE_MS = 50;
/** After the last fault, the load gives up when nothing has moved for this long. */
const STANDSTILL_MS = 120_000;

const from = (name: string, domain: string) => ({ name, external: { api: `$JS.${domain}.API` } });

export class FleetLoad {
  readonly hub: JetStreamManager;
  readonly edges = new Map<Edge, JetStreamManager>();
  /** Events and jobs are known by their subjects. */
  readonly events = new Ledger<string>();
  readonly jobs = new Ledger<string>();
  repeatedJobs = 0;
  catchUpMs = 0;
  readonly #steady = new SteadyClient();
  readonly #rig: Rig;

  private constructor(hub: JetStreamManager, rig: Rig) {
    this.hub = hub;
    this.#rig = rig;
    rig.atEnd(() => this.#steady.stop());
  }

  static async start(bytesPerEdge: number, { hub, edges }: Fleet, rig: Rig): Promise<FleetLoad> {
    const load = new FleetLoad(await jetstreamManager(await connectTo(hub[0]!, rig)), rig);
    await load.#startHub();
    await Promise.all(edges.map((edge) => load.#startEdge(edge, Math.ceil(bytesPerEdge / EVENT_BYTES))));
    // This comes last, so that the events cross the lines during the faults.
    const config = { name: EVENTS, num_replicas: 3, sources: edges.map(({ domain }) => from(EVENTS, domain)) };
    await load.#steady.persist('collecting the events', () => load.hub.streams.add(config));
    return load;
  }

  /** Stops the publishers, and waits for the copies and the workers. */
  async finish(): Promise<void> {
    await this.#steady.stop();
    const beginMs = performance.now();
    let [movedMs, before] = [beginMs, ''];
    while (performance.now() - movedMs < STANDSTILL_MS) {
      const left = await new SteadyClient().persist('the backlog', () => this.#backlog());
      if (left === '') break;
      if (left !== before) {
        [movedMs, before] = [performance.now(), left];
        this.#rig.say(`left: ${left}`);
      }
      await delay(3000);
    }
    this.catchUpMs = performance.now() - beginMs;
  }

  async #backlog(): Promise<string> {
    const state = async ({ streams }: JetStreamManager, name: string) => (await streams.info(name)).state;
    const left: [string, number][] = [
      ['events', this.events.acks.size - (await state(this.hub, EVENTS)).messages],
      ['jobs', (await state(this.hub, JOBS)).messages],
    ];
    const { last_seq: revision } = await state(this.hub, BUCKET);
    for (const [{ domain }, site] of this.edges)
      left.push([`revisions at ${domain}`, revision - (await state(site, BUCKET)).last_seq]);
    return left.flatMap(([what, count]) => (count > 0 ? `${count} ${what}` : [])).join(', ');
  }

  async #startHub(): Promise<void> {
    const [{ streams, consumers }, client, steady] = [this.hub, this.hub.jetstream(), this.#steady];
    const bucket = await steady.persist('setting up the hub', async () => {
      await streams.add({ name: JOBS, num_replicas: 3, subjects: [`jobs.${HUB}.*`], retention: 'workqueue' });
      await consumers.add(JOBS, WORKERS);
      return new Kvm(client).create(BUCKET.slice('KV_'.length), { replicas: 3 });
    });
    steady.repeat(PAUSE_MS, (turn) =>
      steady.persist('a put', () => bucket.put(`k${turn % KEYS}`, randomBytes(VALUE_BYTES))),
    );
    steady.repeat(PAUSE_MS, async (id) => {
      const subject = `jobs.${HUB}.${id}`;
      await steady.publish(client, { subject, id, payload: '' });
      this.jobs.acknowledged(subject, performance.now());
    });
  }

  async #startEdge(edge: Edge, events: number): Promise<void> {
    const { domain, node } = edge;
    const connection = await connectTo(node, this.#rig);
    const site = await jetstreamManager(connection, { timeout: 30_000 });
    const client = site.jetstream();
    this.edges.set(edge, site);
    await site.streams.add({ name: EVENTS, subjects: [`events.${domain}.*`] });
    await site.streams.add({ name: BUCKET, mirror: from(BUCKET, HUB), max_msgs_per_subject: 1 });
    await site.streams.add({ name: JOBS, subjects: [`jobs.${domain}.*`], retention: 'workqueue' });
    await site.consumers.add(JOBS, { ...WORKERS, ack_wait: nanos(3_600_000) });
    const own = await client.consumers.get(JOBS, WORKERS.durable_name);
    for (let id = 0; id < OWN_JOBS; id++) {
      await client.publish(`jobs.${domain}.${id}`);
      await own.next();
    }
    const { consumers } = jetstream(connection, { domain: HUB });
    const shared = await this.#steady.persist('finding the queue', () => consumers.get(JOBS, WORKERS.durable_name));
    await shared.consume({
      callback: (job) => {
        if (!this.jobs.delivered(job.subject, domain, performance.now())) this.repeatedJobs++;
        job.ack();
      },
    });
    for (let id = 0; id < events; id++) {
      // Without `Nats-Msg-Id`, because the hub's stream would use that to hide a second copy.
      const subject = `events.${domain}.${id}`;
      await client.publish(subject, randomBytes(EVENT_BYTES));
      this.events.acknowledged(subject, performance.now());
    }
  }
}

async function connectTo({ url }: ServerProcess, { atEnd }: Rig) {
  const connection = await connect({ servers: url });
  atEnd(() => connection.close());
  return connection;
}
