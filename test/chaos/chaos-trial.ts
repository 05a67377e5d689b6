/** Owns the trial of one kind of fault: a new cluster of three, its clients, the faults in a row, and the final reads. */
import { setTimeout as delay } from 'node:timers/promises';
import { exceptionsInLog } from '../harness/logged-exceptions.ts';
import { type ServerProcess, type Servers, startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { Random } from '../sim/random.ts';
import { CuttableNetwork } from '../trials/cuttable-network.ts';
import type { DeviceFigures } from './device-history.ts';
import { Devices, type MqttVersion } from './devices.ts';
import type { Fault } from './faults.ts';
import { type Figures, History } from './history.ts';
import { NodeClient } from './node-client.ts';
import { Volumes } from './volumes.ts';

const NODES = ['n1', 'n2', 'n3'];
/** Service has resumed when acknowledgements and deliveries both came later than this after the wait began. */
const STEADY_MS = 3000;
/** Longer than the official client waits for missing heartbeats. */
const RECOVERY_MS = 70_000;
/** Time for replicas and workers to get the last messages. */
const CATCH_UP_MS = 15_000;
/** A node that ends by itself is started again, as a supervisor would. */
const STARTS = 3;

export interface TrialOptions {
  readonly binary: string;
  /** More lines for the `jetstream` block. */
  readonly jetstream: string;
  /** Versions that the devices speak. Empty: the servers run without MQTT. */
  readonly mqtt: readonly MqttVersion[];
  readonly rounds: number;
  readonly seed: number;
}

export interface TrialResult extends Figures {
  /** The faults that were injected: fewer than asked if the cluster did not recover. */
  readonly faults: number;
  readonly hasRecovered: boolean;
  readonly devices: DeviceFigures | undefined;
  readonly remarks: readonly string[];
}

export async function runChaosTrial(fault: Fault, options: TrialOptions): Promise<TrialResult> {
  const network = new CuttableNetwork();
  const volumes = fault.needs === 'volumes' ? new Volumes(NODES) : undefined;
  const history = new History();
  const clients: NodeClient[] = [];
  let servers: Servers | undefined;
  let devices: Devices | undefined;
  try {
    servers = await startServers({
      nodes: NODES.length,
      binary: options.binary,
      jetstream: options.jetstream,
      ...(options.mqtt.length > 0 && { mqtt: 'stream_replicas: 3' }),
      ...(volumes && { storeRoot: volumes.root }),
      ...(fault.needs === 'network' && { relay: (node: string, port: number) => network.relay(node, port) }),
    });
    network.identify(servers.nodes);
    let lastId = 0;
    for (const node of servers.nodes) clients.push(await NodeClient.open(node, history));
    for (const client of clients) await client.start(() => ++lastId);
    if (options.mqtt.length > 0) devices = new Devices(servers.nodes, options.mqtt);
    await devices?.start();
    return await new ChaosTrial({ servers, network, volumes, history, clients, devices }).run(fault, options);
  } finally {
    devices?.close();
    await Promise.all(clients.map((client) => client.close()));
    await servers?.stop('SIGKILL');
    network.close();
    await volumes?.remove();
  }
}

interface Parts {
  readonly servers: Servers;
  readonly network: CuttableNetwork;
  readonly volumes: Volumes | undefined;
  readonly history: History;
  readonly clients: readonly NodeClient[];
  readonly devices: Devices | undefined;
}

class ChaosTrial {
  readonly #parts: Parts;
  readonly #remarks = new Set<string>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async run(fault: Fault, { rounds, seed }: TrialOptions): Promise<TrialResult> {
    const { servers, network, volumes, history, clients } = this.#parts;
    const { nodes } = servers;
    const random = new Random(seed);
    const serviceResumed = (limitMs: number): Promise<boolean> => this.#serves(limitMs);
    if (!(await this.#serves(RECOVERY_MS))) throw new Error('the cluster does not work even without faults');
    history.publishes.longestPauseMs = history.deliveries.longestPauseMs = 0;
    let faults = 0;
    let hasRecovered = true;
    for (; hasRecovered && faults < rounds; faults++) {
      const leader = servers.byName(await waitFor('a leader', () => random.pick(clients).leader()));
      await fault.strike({ nodes, leader, network, volumes, random, serviceResumed });
      hasRecovered = await this.#recovers();
    }
    for (const client of clients) client.stopCalling();
    const pauses = history.figures([]);
    const [replicas, devices] = await Promise.all([this.#readReplicas(), this.#parts.devices?.finish()]);
    if (devices !== undefined && devices.unanswered > 0) {
      this.#remarks.add(`${devices.unanswered} MQTT publishes were never answered`);
      hasRecovered = false;
    }
    for (const node of nodes) for (const line of exceptionsInLog(await node.log())) this.#remarks.add(line);
    const { publishPauseMs, deliveryPauseMs } = pauses;
    return {
      ...history.figures(replicas),
      publishPauseMs,
      deliveryPauseMs,
      faults,
      hasRecovered,
      devices,
      remarks: [...this.#remarks],
    };
  }

  #serves(limitMs: number): Promise<boolean> {
    const { publishes, deliveries } = this.#parts.history;
    const steadyMs = performance.now() + STEADY_MS;
    const isSteady = () => [publishes, deliveries].every(({ lastMs = 0 }) => lastMs > steadyMs);
    return waitFor('publishes and deliveries', isSteady, limitMs).catch(() => false);
  }

  async #recovers(): Promise<boolean> {
    const { servers, history } = this.#parts;
    const areHealthy = await Promise.all(servers.nodes.map((node) => this.#becomesHealthy(node)));
    if (await this.#serves(RECOVERY_MS)) return areHealthy.every(Boolean);
    this.#remarks.add(`publishes or deliveries had not resumed after ${RECOVERY_MS / 1000} s`);
    for (const pulse of [history.publishes, history.deliveries]) pulse.beat(performance.now());
    return false;
  }

  async #becomesHealthy(node: ServerProcess): Promise<boolean> {
    for (let start = 1; start <= STARTS; start++) {
      if (
        await node.ready().then(
          () => true,
          () => false,
        )
      )
        return true;
      if (node.isRunning) break;
      this.#remarks.add(`${node.name} ended by itself, and was started again`);
      await node.kill('SIGKILL');
      node.start();
    }
    this.#remarks.add(`${node.name} did not become healthy`);
    return false;
  }

  /** Reads every replica, again and again until it is complete and delivered, or the time is over. */
  async #readReplicas(): Promise<number[][]> {
    const { servers, clients, history } = this.#parts;
    const endMs = performance.now() + CATCH_UP_MS;
    const read = async (client: NodeClient, at: number): Promise<number[][]> => {
      for (;;) {
        await delay(1000);
        const ids = await client.storedIds().catch(() => undefined);
        const isComplete = ids !== undefined && history.lackedBy(ids).length + history.undeliveredOf(ids).length === 0;
        if (!isComplete && performance.now() < endMs) continue;
        if (ids === undefined) this.#remarks.add(`the stream could not be read through ${servers.nodes[at]!.name}`);
        return ids === undefined ? [] : [ids];
      }
    };
    return (await Promise.all(clients.map(read))).flat();
  }
}
