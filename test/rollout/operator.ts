/**
 * The operator of a rollout creates and writes the data, tells the model each acknowledged write, and carries out the
 * operations. Its calls are patient and repeated, because only the applications are judged.
 */
import { createHash } from 'node:crypto';
import { jetstream, jetstreamManager, type JetStreamManager } from '@nats-io/jetstream';
import { Kvm } from '@nats-io/kv';
import { Objm } from '@nats-io/obj';
import { connect, headers, type MsgHdrs, type NatsConnection } from '@nats-io/transport-node';
import { askMonitor } from '../../src/launcher/monitor.ts';
import { PATIENT, REPEATED } from '../harness/patience.ts';
import type { Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { SteadyClient } from '../rig/steady-client.ts';
import type { Random } from '../sim/random.ts';
import type { BucketModel, Model, Revision } from './model.ts';
import type { Stop } from './outages.ts';
import { since } from './period.ts';
import { stops, type Operation } from './plan.ts';

export const CATALOG = 'KV_catalog';
export const EVENTS = 'EVENTS';
export const JOBS = 'JOBS';
export const OBJECT = { store: 'files', name: 'archive' };

const STREAMS = [CATALOG, 'KV_settings', `OBJ_${OBJECT.store}`, EVENTS, JOBS];
/** Enough that a listing is still under way when a leader hands over. */
const CATALOG_KEYS = 4000;
const SETTINGS_KEYS = 40;
const FIRST_EVENTS = 1000;
/** More than the first window of flow control. */
const OBJECT_BYTES = 3 * 1024 * 1024;
const WRITES_AT_ONCE = 500;
const PATIENCE_MS = 60_000;

export class Operator {
  readonly #servers: Servers;
  readonly #model: Model;
  readonly #random: Random;
  readonly #steady = new SteadyClient({ patienceMs: PATIENCE_MS });
  #connection: NatsConnection | undefined;
  #writes = 0;

  constructor(servers: Servers, model: Model, random: Random) {
    this.#servers = servers;
    this.#model = model;
    this.#random = random;
  }

  /** Connects to a node that stays up during `operation`. */
  async connect(operation: Operation): Promise<void> {
    await this.#connection?.close();
    const node = this.#random.pick(this.#servers.nodes.filter(({ name }) => !stops(operation, name)));
    this.#connection = await connect({ servers: node.url, noAsyncTraces: true, ...PATIENT });
  }

  async close(): Promise<void> {
    await this.#connection?.close();
    await this.#steady.stop();
  }

  manager(): Promise<JetStreamManager> {
    return jetstreamManager(this.#connection!, { checkAPI: false, ...PATIENT });
  }

  async createData(): Promise<void> {
    const js = jetstream(this.#connection!, PATIENT);
    const { streams } = await this.manager();
    const { catalog, settings } = this.#model;
    await Promise.all([
      ...[catalog, settings].map(({ name, history }) =>
        this.#steady.persist(`create ${name}`, () => new Kvm(js).create(name, { history, replicas: 3 })),
      ),
      ...[EVENTS, JOBS].map((name) =>
        this.#steady.persist(`create ${name}`, () =>
          streams.add({ name, subjects: [`${name.toLowerCase()}.>`], num_replicas: 3 }),
        ),
      ),
    ]);
    const content = Buffer.alloc(OBJECT_BYTES);
    for (let at = 0; at < content.length; at += 1024) content.writeUInt32BE(this.#random.below(2 ** 32), at);
    this.#model.objectDigest = createHash('sha256').update(content).digest('hex');
    await this.#steady.persist('store the object', async () =>
      (await new Objm(js).create(OBJECT.store, { replicas: 3 })).putBlob({ name: OBJECT.name }, content),
    );
    await inBatches(FIRST_EVENTS, () => this.#writeEvent());
    await inBatches(CATALOG_KEYS, (key) => this.#writeKey(catalog, key, 'PUT'));
    await inBatches(CATALOG_KEYS, () => this.#changeKey(catalog, CATALOG_KEYS));
    await inBatches(SETTINGS_KEYS, () => this.#changeKey(settings, SETTINGS_KEYS));
  }

  /** Writes `count` events and as many settings, one after the other. */
  async write(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      await Promise.all([this.#writeEvent(), this.#changeKey(this.#model.settings, SETTINGS_KEYS)]);
    }
  }

  /** Resolves with the message's sequence. */
  async publish(subject: string, payload: string, fields: MsgHdrs = headers()): Promise<number> {
    const options = { msgID: `${++this.#writes}`, headers: fields };
    const js = jetstream(this.#connection!, REPEATED);
    return (await this.#steady.persist(`publish to ${subject}`, () => js.publish(subject, payload, options))).seq;
  }

  /** Resolves when the leaders have moved. */
  async stepDown(leaders: ReadonlyMap<string, string>): Promise<void> {
    await Promise.all(Array.from(leaders, ([stream, leader]) => this.#stepDown(stream, leader)));
  }

  /** Follows "Restart a node" in docs/operations.md, and resolves when the node is ready again. */
  async restart(name: string, signal: NodeJS.Signals): Promise<Stop> {
    const node = this.#servers.byName(name);
    const [pid, signalledMs] = [node.pid!, Date.now()];
    const code = await node.kill(signal);
    const stop = { node: name, pid, ...since(signalledMs) };
    if (code !== 0) throw new Error(`${name} has ended with ${code} after ${signal}`);
    node.start();
    await waitFor(`${name} being ready`, () => askMonitor(node.monitorPort, '/healthz?ready=1'));
    return stop;
  }

  /** Resolves with the leader of each stream. */
  async leaders(): Promise<Map<string, string>> {
    return new Map(await Promise.all(STREAMS.map(async (stream) => [stream, await this.#leaderOf(stream)] as const)));
  }

  async #leaderOf(stream: string): Promise<string> {
    const { streams } = await this.manager();
    return waitFor(`a leader of ${stream}`, async () => (await streams.info(stream)).cluster?.leader || undefined);
  }

  /** A leader stays if its successor is too slow, so the request may have to be repeated. */
  async #stepDown(stream: string, leader: string): Promise<void> {
    await this.#steady.persist(`step-down of ${stream}`, async () => {
      await this.#connection!.request(`$JS.API.STREAM.LEADER.STEPDOWN.${stream}`, '', REPEATED);
      await waitFor('the next leader', async () => (await this.#leaderOf(stream)) !== leader, REPEATED.timeout);
    });
  }

  async #writeEvent(): Promise<void> {
    const payload = `event${this.#writes}`;
    const seq = await this.publish('events.new', payload);
    this.#model.events[seq - 1] = `${seq} ${payload}`;
  }

  #changeKey(bucket: BucketModel, keys: number): Promise<void> {
    const removal = bucket === this.#model.catalog && this.#random.chance(0.2) ? 'PURGE' : 'DEL';
    return this.#writeKey(bucket, this.#random.below(keys), this.#random.chance(0.4) ? removal : 'PUT');
  }

  /** Sends what the library's `put`, `delete` and `purge` send, but with an id, so that it can be repeated. */
  async #writeKey(bucket: BucketModel, number: number, operation: Revision['operation']): Promise<void> {
    const key = `key${number}`;
    const value = operation === 'PUT' ? `value${this.#writes}` : '';
    const fields = headers();
    if (operation !== 'PUT') fields.set('KV-Operation', operation);
    if (operation === 'PURGE') fields.set('Nats-Rollup', 'sub');
    bucket.written({ revision: await this.publish(`$KV.${bucket.name}.${key}`, value, fields), key, operation, value });
  }
}

async function inBatches(count: number, write: (number: number) => Promise<void>): Promise<void> {
  for (let from = 0; from < count; from += WRITES_AT_ONCE) {
    await Promise.all(Array.from({ length: Math.min(WRITES_AT_ONCE, count - from) }, (_, i) => write(from + i)));
  }
}
