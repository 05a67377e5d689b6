/**
 * Starts clusters whose nodes are processes on loopback, with the network, disks and limits that a trial's faults need.
 */
import { join } from 'node:path';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { type ServerOptions, type ServerProcess, type Servers, startServers } from '../../harness/server-process.ts';
import { Volumes } from '../../harness/volumes.ts';
import type { Rig } from '../trial.ts';
import { memoryCgroups } from './cgroups.ts';
import { Network } from './network.ts';

const SLOW_SYNCS = join(import.meta.dirname, '..', '..', 'harness', 'slow-syncs.cjs');

/**
 * `network`: links can be cut. `volumes`: disks can lose power, which needs the right to mount.
 * `stalls`: these disks are modelled network volumes, which can stall too.
 */
export type Need = 'network' | 'volumes' | 'stalls';

export interface LocalOptions extends ServerOptions {
  readonly needs?: readonly Need[] | undefined;
  /** Puts each node into a cgroup with this much memory, which needs root. */
  readonly cgroupBytes?: number;
  /** Time that is added to each sync. */
  readonly syncMs?: number;
}

export interface LocalCluster {
  readonly servers: Servers;
  readonly nodes: readonly ServerProcess[];
  /** Undefined unless the options ask for it. */
  readonly network: Network | undefined;
  readonly volumes: Volumes | undefined;
  /** The directory with a node's data. */
  readonly storeOf: (node: string) => string;
}

export function localNodes(settings: LocalOptions) {
  const { needs = [], cgroupBytes, syncMs = 0, ...options } = settings;
  const start = async ({ atEnd }: Rig): Promise<LocalCluster> => {
    const names = Array.from({ length: options.nodes }, (_, at) => `n${at + 1}`);
    const network = needs.includes('network') ? new Network() : undefined;
    atEnd(() => network?.close());
    const kind = needs.includes('stalls') ? 'usual' : undefined;
    const volumes = needs.includes('volumes') ? await Volumes.create(names, kind) : undefined;
    atEnd(() => volumes?.remove());
    const cgroups = cgroupBytes === undefined ? undefined : memoryCgroups(names, cgroupBytes);
    if (cgroupBytes !== undefined && cgroups === undefined) throw new Error('this process may not create cgroups');
    atEnd(() => cgroups?.remove());
    const slowSyncs = { NODE_OPTIONS: `--require ${JSON.stringify(SLOW_SYNCS)}`, SLOW_SYNC_MS: `${syncMs}` };
    const servers = await startServers({
      ...options,
      ...(network && { relay: network.relay }),
      ...(volumes && { storeRoot: volumes.root }),
      ...(cgroups && { binary: cgroups.launcher }),
      ...(syncMs > 0 && { env: { ...options.env, ...slowSyncs } }),
    });
    atEnd(() => servers.stop('SIGKILL'));
    network?.identify(servers.nodes);
    const storeOf = (node: string): string => join(volumes?.root ?? servers.directory, node);
    return { servers, nodes: servers.nodes, network, volumes, storeOf };
  };
  return Object.assign(start, { settings });
}

/** Returns the text of a node's metrics. */
export async function metricsOf({ monitorPort }: ServerProcess): Promise<string> {
  return (await fetch(`http://127.0.0.1:${monitorPort}/metrics`)).text();
}

/** Returns a connection for the name of each node. Each stays with its node, so every node has a client after a fault. */
export async function connectToEach({ nodes }: LocalCluster, { atEnd }: Rig): Promise<Map<string, NatsConnection>> {
  const connections = new Map<string, NatsConnection>();
  for (const { name, url } of nodes) {
    const staying = { ignoreClusterUpdates: true, maxReconnectAttempts: -1, reconnectTimeWait: 100 };
    const connection = await connect({ servers: url, ...staying });
    atEnd(() => connection.close());
    connections.set(name, connection);
  }
  return connections;
}
