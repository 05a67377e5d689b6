/**
 * The load of the durability run: a publisher at each node, on a stream with a replica on each, and a final read of every
 * replica alone, and of the cluster. Three scenarios add clients of their own.
 */
import { SETTING_PREFIX } from '../../../src/base/api/setting-keys.ts';
import { setTimeout as delay } from 'node:timers/promises';
import { jetstream, type ConsumerMessages } from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import { waitFor } from '../../harness/wait-for.ts';
import { Random } from '../../sim/random.ts';
import { connectToEach, type LocalCluster } from '../clusters/local-nodes.ts';
import type { Copy } from '../ledger.ts';
import { SteadyClient } from '../steady-client.ts';
import type { Rig } from '../trial.ts';
import { Counters } from './counters.ts';
import { ClientRead, ReplicaRead } from './final-reads.ts';
import { StreamLoad } from './stream-load.ts';

export const PAYLOAD_BYTES = 100;
/** At the end, each replica is read while its node is alone. Every server gets this, and others answer so anyway. */
const PLAIN_GETS = { [`${SETTING_PREFIX}reads`]: 'plain' };
const STREAM = 'FLOOD';
const TICK_MS = 100;
/** This process also carries the relays between the nodes, so its retries during an outage must stay few. */
const OPEN_BURSTS = 5;
const TIMEOUT_MS = 3000;
/** Time for replicas and readers to get the last messages. */
const CATCH_UP_MS = 60_000;
/** A replica that has caught up may begin to answer direct gets only after a while. */
const REJOIN_MS = 10_000;

export interface FloodPlan {
  /** Messages per second of all publishers together, as far as the cluster keeps up. */
  readonly rate: number;
  /** `duplicates` publishes messages again, `order` reads with ordered consumers, and `cas` counts in a bucket. */
  readonly scenario: string;
  /** Time without clients before the final reads, in which the nodes may find and mend damage by themselves. */
  readonly quietMs: number;
}

export class Flood {
  readonly stream: StreamLoad;
  /** Set by `finish`, by the name of the node. A replica that could not be read is absent. */
  readonly replicas = new Map<string, Copy>();
  /** Set by `finish`: what a client at each node has got from the whole cluster. Absent if its read failed. */
  readonly clients = new Map<string, Copy>();
  /** Why the reads of these clients were interrupted. */
  readonly interruptions: string[] = [];
  /** The messages that each node's ordered consumer has got. */
  readonly readers = new Map<string, Copy>();
  /** Acknowledged messages that were published again, with the sequence in the second answer. */
  readonly repetitions: { readonly id: number; readonly seq: number }[] = [];
  counters: Counters | undefined;
  /** The publishers rest while this many messages have been acknowledged. */
  quota = Infinity;
  readonly #cluster: LocalCluster;
  readonly #quietMs: number;
  readonly #say: Rig['say'];
  readonly #client: SteadyClient;
  readonly #connections: ReadonlyMap<string, NatsConnection>;
  readonly #random = new Random(1);
  readonly #reading: ConsumerMessages[] = [];
  #stopCounting: (() => void) | undefined;

  private constructor(
    cluster: LocalCluster,
    parts: {
      stream: StreamLoad;
      client: SteadyClient;
      connections: ReadonlyMap<string, NatsConnection>;
      quietMs: number;
      say: Rig['say'];
    },
  ) {
    this.#cluster = cluster;
    this.#quietMs = parts.quietMs;
    this.#say = parts.say;
    this.stream = parts.stream;
    this.#client = parts.client;
    this.#connections = parts.connections;
  }

  static async start({ rate, scenario, quietMs }: FloodPlan, cluster: LocalCluster, rig: Rig): Promise<Flood> {
    const connections = await connectToEach(cluster, rig);
    const client = new SteadyClient({ retryMs: TIMEOUT_MS / 3, patienceMs: Infinity });
    rig.atEnd(() => client.stop());
    const stream = await StreamLoad.open(client, {
      stream: STREAM,
      config: { num_replicas: connections.size, allow_direct: true, metadata: PLAIN_GETS },
      publishers: [...connections.values()],
      workers: [],
      pauseMs: TICK_MS,
      payloadBytes: PAYLOAD_BYTES,
      timeoutMs: TIMEOUT_MS,
    });
    const flood = new Flood(cluster, { stream, client, connections, quietMs, say: rig.say });
    rig.atEnd(() => Promise.all(flood.#reading.map((messages) => messages.close())));
    if (scenario === 'order') await flood.#readInOrder();
    if (scenario === 'duplicates') flood.#repeatMessages();
    if (scenario === 'cas') flood.counters = await Counters.start(client, [...connections.values()]);
    const burst = Math.ceil((rate * TICK_MS) / 1000 / connections.size);
    const burstNow = (): number => (stream.ledger.acks.size < flood.quota ? burst : 0);
    flood.#stopCounting = stream.startFlooding(burstNow, burst * OPEN_BURSTS);
    return flood;
  }

  /** The server name of the stream's leader. */
  leader(): Promise<string> {
    return waitFor('a leader', async () => (await this.#placement())?.leader);
  }

  /**
   * Resolves with true when every node has a replica that has caught up, or with false after a while. On a busy machine
   * they need not all be current at the same moment.
   */
  isOnAllNodes(): Promise<boolean> {
    const caughtUp = new Set<string>();
    const follow = async (): Promise<boolean> => {
      const { leader, replicas = [] } = (await this.#placement()) ?? {};
      if (leader === undefined) return false;
      caughtUp.add(leader);
      for (const { name, current, offline } of replicas) if (current && !offline) caughtUp.add(name);
      return replicas.length === this.#connections.size - 1 && replicas.every(({ name }) => caughtUp.has(name));
    };
    return waitFor('all replicas', follow, CATCH_UP_MS).catch(() => false);
  }

  async finish(): Promise<void> {
    await this.#client.stop();
    await this.isOnAllNodes();
    // A message that is acknowledged later may be missing in a replica that has been read.
    this.#stopCounting?.();
    const counts = () => Promise.all(this.#cluster.nodes.map((node) => node.document<{ messages: number }>('/jsz')));
    const haveCaughtUp = async (): Promise<boolean> =>
      new Set((await counts()).map(({ messages }) => messages)).size === 1;
    await waitFor('equal numbers of messages', haveCaughtUp, CATCH_UP_MS).catch(() => false);
    let lastSeq = 0;
    for (const { seq } of this.stream.ledger.acks.values()) lastSeq = Math.max(lastSeq, seq);
    const haveAll = (): boolean => [...this.readers.values()].every(({ seqs }) => (seqs.at(-1) ?? 0) >= lastSeq);
    await waitFor('the ordered consumers', haveAll, CATCH_UP_MS).catch(() => false);
    await delay(this.#quietMs);
    // This comes first, because a connected node may mend what it is asked for.
    await this.#readReplicasAlone();
    await this.counters?.readAll();
    for (const node of this.#cluster.nodes) if (node.isRunning) await this.#readAsClient(node);
  }

  /** Repeats an interrupted read from where it was, for as long as a replica may take to catch up. */
  async #readAsClient({ name, url }: { readonly name: string; readonly url: string }): Promise<void> {
    const read = new ClientRead(this.stream);
    const attempt = (): Promise<void> =>
      read.continueAt(url).catch((error: unknown) => {
        this.interruptions.push(`the read at ${name} stops after ${read.seqs.length} messages: ${String(error)}`);
        this.#say(this.interruptions.at(-1)!);
        throw error;
      });
    const reader = new SteadyClient({ retryMs: TIMEOUT_MS / 3, patienceMs: CATCH_UP_MS });
    const isComplete = await reader.persist(`read at ${name}`, attempt).then(
      () => true,
      () => false,
    );
    if (isComplete) this.clients.set(name, read);
  }

  /**
   * A server may refuse reads after some time alone. Then the nodes meet again, and the reading continues after another
   * cut. They may mend the rest meanwhile, so only a replica that lacks nothing has an exact count.
   */
  async #readReplicasAlone(): Promise<void> {
    const { network, nodes } = this.#cluster;
    const reads = new Map(nodes.map((node) => [node, new ReplicaRead(this.stream)]));
    const progress = (): number => [...reads.values()].reduce((sum, { ids }) => sum + ids.length, 0);
    const unread = () => [...reads].filter(([node, read]) => node.isRunning && !read.isOver);
    for (let idleCuts = 0; idleCuts < 2 && unread().length > 0;) {
      const before = progress();
      network!.dissolve();
      await Promise.allSettled(
        unread().map(async ([node, read]) => {
          const isAlone = async () => (await node.document<{ num_routes: number }>('/routez')).num_routes === 0;
          await waitFor(`${node.name} being alone`, isAlone);
          await read.continueAt(node.url);
        }),
      );
      network!.heal();
      await this.isOnAllNodes();
      idleCuts = progress() > before ? 0 : idleCuts + 1;
      if (unread().length > 0) await delay(REJOIN_MS);
    }
    for (const [{ name }, read] of reads) if (read.isComplete) this.replicas.set(name, read);
  }

  async #placement() {
    const { streams } = await this.stream.manager(this.#random.below(this.#connections.size));
    return (await streams.info(STREAM)).cluster;
  }

  async #readInOrder(): Promise<void> {
    for (const [node, connection] of this.#connections) {
      const copy = { seqs: [] as number[], ids: [] as number[] };
      this.readers.set(node, copy);
      const consumer = await waitFor('an ordered consumer', () => jetstream(connection).consumers.get(STREAM));
      const messages = await consumer.consume({
        max_messages: 1000,
        expires: 5000,
        callback: (message) => {
          copy.seqs.push(message.seq);
          copy.ids.push(this.stream.idOf(message.string()));
        },
      });
      this.#reading.push(messages);
    }
  }

  /** Each node repeats messages that any node has published, also from before earlier faults. */
  #repeatMessages(): void {
    const { acks } = this.stream.ledger;
    for (const connection of this.#connections.values()) {
      this.#client.repeat(TICK_MS, async () => {
        const id = this.#random.below(Math.max(1, this.stream.mark().id));
        const ack = acks.has(id) ? await this.stream.publishAgain(connection, id) : undefined;
        if (ack !== undefined) this.repetitions.push({ id, seq: ack.seq });
      });
    }
  }
}
