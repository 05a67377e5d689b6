/**
 * Owns the trial of linearizable reads. Clients write and read a bucket through all three nodes, while nodes are cut
 * off or paused. A read is stale if it returns an older revision than one that any client knew when the read began.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { Kvm, type KV } from '@nats-io/kv';
import { connect, RequestError, type NatsConnection } from '@nats-io/transport-node';
import { startServers, type ServerProcess } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { Random } from '../sim/random.ts';
import { CuttableNetwork } from './cuttable-network.ts';
import type { TrialReport } from './trial-report.ts';

const BUCKET = 'trial';
const STREAM = `KV_${BUCKET}`;
/** Few keys, so that each changes all the time. */
const KEYS = ['a', 'b', 'c', 'd'];
const TICK_MS = 10;
/** Reads start at a fixed rate at each node, also while earlier ones wait. */
const READS_PER_TICK = 5;
const WRITE_TIMEOUT_MS = 500;
const READ_TIMEOUT_MS = 10_000;
const LEADER_TIMEOUT_MS = 500;
/** From shorter than an election to longer than a get waits. */
const FAULT_DURATIONS_MS = [300, 1000, 2000, 5000];
const FAULTS = ['partition', 'pause', 'pause in a partition', 'cut link'] as const;

export interface ReadTrialOptions {
  /** The trial ends when followers have answered this many reads, and there were this many faults. */
  readonly reads: number;
  readonly faults: number;
  readonly plain: boolean;
}

/** A client of one node. */
interface Client {
  readonly node: string;
  readonly connection: NatsConnection;
  readonly writer: KV;
  readonly reader: KV;
}

export async function runReadTrial(options: ReadTrialOptions): Promise<TrialReport> {
  const network = new CuttableNetwork();
  const clients: Client[] = [];
  const servers = await startServers({ nodes: 3, relay: (node, port) => network.relay(node, port) });
  try {
    network.identify(servers.nodes);
    for (const node of servers.nodes) clients.push(await openClient(node, options.plain));
    return await new ReadTrial(servers.nodes, network, clients).run(options);
  } finally {
    await Promise.all(clients.map(({ connection }) => connection.close()));
    await servers.stop('SIGKILL');
    network.close();
  }
}

async function openClient({ name, url }: ServerProcess, plain: boolean): Promise<Client> {
  const connection = await connect({ servers: url, ignoreClusterUpdates: true, maxReconnectAttempts: -1 });
  const metadata = plain ? {} : { 'millrace.reads': 'linearizable' };
  const open = (timeout: number): Promise<KV> =>
    waitFor('the bucket', () => new Kvm(jetstream(connection, { timeout })).create(BUCKET, { replicas: 3, metadata }));
  return { node: name, connection, reader: await open(READ_TIMEOUT_MS), writer: await open(WRITE_TIMEOUT_MS) };
}

class ReadTrial {
  readonly #nodes: readonly ServerProcess[];
  readonly #network: CuttableNetwork;
  readonly #clients: readonly Client[];
  readonly #random = new Random(1);
  /** The highest revision of each key that a write or a read has returned. */
  readonly #known = new Map<string, number>();
  /** The nodes that consider themselves the leader. */
  readonly #leaders = new Set<string>();
  readonly #stale: string[] = [];
  readonly #counts = { writes: 0, atFollowers: 0, atLeaders: 0, faults: 0, elections: 0 };
  /** Failed reads by their error. */
  readonly #failures = new Map<string, number>();
  #openReads = 0;
  #isRunning = true;

  constructor(nodes: readonly ServerProcess[], network: CuttableNetwork, clients: readonly Client[]) {
    this.#nodes = nodes;
    this.#network = network;
    this.#clients = clients;
  }

  async run({ reads, faults }: ReadTrialOptions): Promise<TrialReport> {
    const counts = this.#counts;
    const loops = this.#clients.flatMap((client) => [
      this.#repeat(() => this.#write(client)),
      this.#repeat(() => this.#watchLeader(client)),
      this.#repeat(() => {
        for (let read = 0; read < READS_PER_TICK; read++) void this.#read(client);
      }),
    ]);
    try {
      while (counts.atFollowers < reads || counts.faults < faults) await this.#disturb();
    } finally {
      this.#isRunning = false;
      await Promise.all(loops);
    }
    await waitFor('the last reads', () => this.#openReads === 0);
    return {
      figures: {
        'partitions and pauses': counts.faults,
        'changes of leader': counts.elections - 1,
        'acknowledged writes': counts.writes,
        'reads answered by followers': counts.atFollowers,
        'reads answered by leaders': counts.atLeaders,
        ...Object.fromEntries(this.#failures),
      },
      violations: { 'no read is stale': this.#stale },
    };
  }

  async #repeat(step: () => Promise<void> | void): Promise<void> {
    while (this.#isRunning) {
      await step();
      await delay(TICK_MS);
    }
  }

  /** Lets the cluster recover, and then injects one fault, which hits the leader half of the time. */
  async #disturb(): Promise<void> {
    const random = this.#random;
    const { writes, atFollowers } = this.#counts;
    await waitFor('writes and reads', () => this.#counts.writes > writes && this.#counts.atFollowers > atFollowers);
    await delay(random.integer(500, 1500));
    const hitsLeader = random.chance(0.5);
    const victim = this.#nodes.find(({ name }) => this.#leaders.has(name) === hitsLeader) ?? random.pick(this.#nodes);
    const fault = FAULTS[this.#counts.faults++ % FAULTS.length]!;
    if (fault === 'partition' || fault === 'pause in a partition') this.#network.cut(victim.name);
    if (fault === 'cut link')
      this.#network.cut(victim.name, random.pick(this.#nodes.filter((node) => node !== victim)).name);
    const pauses = fault === 'pause' || fault === 'pause in a partition';
    if (pauses) process.kill(victim.pid!, 'SIGSTOP');
    await delay(random.pick(FAULT_DURATIONS_MS));
    if (pauses) process.kill(victim.pid!, 'SIGCONT');
    // The node wakes up with waiting reads, and can't learn what it has missed.
    if (fault === 'pause in a partition') await delay(random.pick(FAULT_DURATIONS_MS));
    this.#network.heal();
  }

  async #write({ writer }: Client): Promise<void> {
    const key = this.#random.pick(KEYS);
    const revision = await writer.put(key, 'value').catch(() => undefined);
    if (revision === undefined) return;
    this.#counts.writes++;
    this.#learn(key, revision);
  }

  async #read({ node, reader }: Client): Promise<void> {
    const key = this.#random.pick(KEYS);
    const known = this.#known.get(key) ?? 0;
    const led = this.#leaders.has(node);
    this.#openReads++;
    try {
      const revision = (await reader.get(key))?.revision ?? 0;
      if (revision < known)
        this.#stale.push(`${node} returned revision ${revision} of "${key}" after ${known} was known`);
      this.#counts[led || this.#leaders.has(node) ? 'atLeaders' : 'atFollowers']++;
      this.#learn(key, revision);
    } catch (error) {
      const isRefused = error instanceof RequestError && error.isNoResponders();
      const failure = isRefused ? 'reads refused with 503' : `reads that failed: ${String(error)}`;
      this.#failures.set(failure, (this.#failures.get(failure) ?? 0) + 1);
    } finally {
      this.#openReads--;
    }
  }

  #learn(key: string, revision: number): void {
    this.#known.set(key, Math.max(revision, this.#known.get(key) ?? 0));
  }

  async #watchLeader({ node, connection }: Client): Promise<void> {
    const manager = await jetstreamManager(connection, { timeout: LEADER_TIMEOUT_MS, checkAPI: false });
    const leader = (await manager.streams.info(STREAM).catch(() => undefined))?.cluster?.leader;
    if (leader === node && !this.#leaders.has(node)) {
      this.#leaders.add(node);
      this.#counts.elections++;
    } else if (leader !== undefined && leader !== node) {
      this.#leaders.delete(node);
    }
  }
}
