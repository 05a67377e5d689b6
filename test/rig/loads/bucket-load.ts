/** A load on a key-value bucket, with a writer and readers at each node. It records the revisions that they see. */
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { Kvm, type KV, type KvOptions } from '@nats-io/kv';
import { RequestError, type NatsConnection } from '@nats-io/transport-node';
import { waitFor } from '../../harness/wait-for.ts';
import { Random } from '../../sim/random.ts';
import { Revisions } from '../checkers/revisions.ts';
import { connectToEach, type LocalCluster } from '../clusters/local-nodes.ts';
import { SteadyClient } from '../steady-client.ts';
import type { Rig } from '../trial.ts';

const BUCKET = 'trial';
/** Few keys, so that each changes all the time. */
const KEYS = ['a', 'b', 'c', 'd'];
const WRITE_TIMEOUT_MS = 500;
const READ_TIMEOUT_MS = 10_000;
const LEADER_TIMEOUT_MS = 500;

export interface BucketPlan {
  /** By the name of their node. */
  readonly connections: ReadonlyMap<string, NatsConnection>;
  readonly config: Partial<KvOptions>;
  readonly tickMs: number;
  /** Reads start at a fixed rate at each node, also while earlier ones wait. */
  readonly readsPerTick: number;
}

/** The load of the trial of linearizable reads. With `plain`, the bucket switches them off. */
export function bucketReaders({ plain }: { readonly plain: boolean }) {
  return async (cluster: LocalCluster, rig: Rig) => {
    const config = { metadata: plain ? { 'millrace.reads': 'plain' } : {} };
    const connections = await connectToEach(cluster, rig);
    const bucket = await BucketLoad.start({ connections, config, tickMs: 10, readsPerTick: 5 }, rig);
    return { bucket, finish: () => bucket.finish() };
  };
}

export class BucketLoad {
  readonly revisions = new Revisions();
  /** The nodes that consider themselves the leader. */
  readonly leaders = new Set<string>();
  readonly counts = { writes: 0, atFollowers: 0, atLeaders: 0, refused: 0, failed: 0, elections: 0 };
  readonly #client = new SteadyClient();
  readonly #random = new Random(1);

  static async start({ connections, config, tickMs, readsPerTick }: BucketPlan, { atEnd }: Rig): Promise<BucketLoad> {
    const load = new BucketLoad();
    const client = load.#client;
    atEnd(() => client.stop());
    for (const [node, connection] of connections) {
      const open = (timeout: number): Promise<KV> =>
        waitFor('the bucket', () =>
          new Kvm(jetstream(connection, { timeout })).create(BUCKET, { replicas: 3, ...config }),
        );
      const [reader, writer] = [await open(READ_TIMEOUT_MS), await open(WRITE_TIMEOUT_MS)];
      client.repeat(tickMs, () => load.#write(writer));
      client.repeat(tickMs, () => load.#watchLeader(node, connection));
      client.repeat(tickMs, () => {
        for (let read = 0; read < readsPerTick; read++) client.inBackground(load.#read(node, reader));
      });
    }
    return load;
  }

  finish(): Promise<void> {
    return this.#client.stop();
  }

  async #write(writer: KV): Promise<void> {
    const key = this.#random.pick(KEYS);
    const revision = await this.#client.attempt('put', () => writer.put(key, 'value'));
    if (revision === undefined) return;
    this.counts.writes++;
    this.revisions.written(key, revision);
  }

  async #read(node: string, reader: KV): Promise<void> {
    const key = this.#random.pick(KEYS);
    const returned = this.revisions.beginRead(key, node);
    const led = this.leaders.has(node);
    try {
      returned((await reader.get(key))?.revision ?? 0);
      this.counts[led || this.leaders.has(node) ? 'atLeaders' : 'atFollowers']++;
    } catch (error) {
      this.counts[error instanceof RequestError && error.isNoResponders() ? 'refused' : 'failed']++;
    }
  }

  async #watchLeader(node: string, connection: NatsConnection): Promise<void> {
    const { streams } = await jetstreamManager(connection, { timeout: LEADER_TIMEOUT_MS, checkAPI: false });
    const leader = (await this.#client.attempt('info', () => streams.info(`KV_${BUCKET}`)))?.cluster?.leader;
    if (leader === node && !this.leaders.has(node)) {
      this.leaders.add(node);
      this.counts.elections++;
    } else if (leader !== undefined && leader !== node) {
      this.leaders.delete(node);
    }
  }
}
