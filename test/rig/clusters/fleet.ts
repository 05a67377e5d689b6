/** Starts a hub of three nodes, and edges that reach it by leaf links over slow lines. Each site has its own domain. */
import { Relay } from '../../../src/base/platform/relay.ts';
import { type ServerOptions, type ServerProcess, startServers } from '../../harness/server-process.ts';
import { waitFor } from '../../harness/wait-for.ts';
import { leafs, listeningPorts } from '../../leafnode/linked-processes.ts';
import type { Rig } from '../trial.ts';

export const HUB = 'hub';
const EDGES = 5;
const PEER_EDGES = 2;
const LINE_DELAY_MS = 30;

export interface Edge {
  readonly domain: string;
  readonly node: ServerProcess;
  /** True if it runs another executable than this build. */
  readonly isPeer: boolean;
  /** One to each node of the hub. */
  readonly lines: readonly Relay[];
}

export interface Fleet {
  readonly nodes: readonly ServerProcess[];
  readonly hub: readonly ServerProcess[];
  readonly edges: readonly Edge[];
}

export function fleet({
  peer,
  bytesPerSecond,
}: {
  readonly peer: string | undefined;
  readonly bytesPerSecond: number;
}) {
  return async ({ atEnd }: Rig): Promise<Fleet> => {
    const start = async (name: string, options: ServerOptions): Promise<readonly ServerProcess[]> => {
      const servers = await startServers({ name, jetstream: `domain: ${name}`, ...options });
      atEnd(() => servers.stop('SIGKILL'));
      return servers.nodes;
    };
    // Advertised addresses would lead past the lines.
    const hub = await start(HUB, { nodes: 3, config: 'leafnodes { listen: "127.0.0.1:-1", no_advertise: true }' });
    const ports = await Promise.all(hub.map(({ monitorPort }) => listeningPorts(monitorPort)));
    const edges: Edge[] = [];
    for (let at = 0; at < EDGES; at++) {
      const lines = await Promise.all(
        ports.map(({ leaf }) => Relay.to(leaf, { bytesPerSecond, delayMs: LINE_DELAY_MS })),
      );
      atEnd(() => {
        for (const line of lines) line.close();
      });
      const config = `leafnodes { remotes: [{ urls: [${lines.map(({ port }) => `"nats://127.0.0.1:${port}"`).join()}] }] }`;
      const isPeer = peer !== undefined && at < PEER_EDGES;
      const domain = `${isPeer ? 'peer' : 'edge'}${at + 1}`;
      const node = (await start(domain, { nodes: 1, config, ...(isPeer && { binary: peer }) }))[0]!;
      await waitFor(`${domain} having a link`, async () => (await leafs(node.monitorPort)).length === 1);
      edges.push({ domain, node, isPeer, lines });
    }
    return { nodes: [...hub, ...edges.map(({ node }) => node)], hub, edges };
  };
}
