/** Starts the cluster of the soak: three nodes with all listeners, an operator, encryption and TLS, and a leaf node. */
import { Authority } from '../../harness/certificates.ts';
import { type ServerProcess, startServers } from '../../harness/server-process.ts';
import { RetentionMeter } from '../checkers/retained.ts';
import type { Rig } from '../trial.ts';
import { DelegatedLogins } from './delegated-logins.ts';
import { type LocalCluster, localNodes } from './local-nodes.ts';

export interface MeteredCluster extends LocalCluster {
  readonly meter: RetentionMeter;
  /** It has no JetStream, and is linked to the first node. */
  readonly leaf: ServerProcess;
  /** The WebSocket listener of the first node, and the authority that has signed its certificate. */
  readonly webSocket: { readonly url: string; readonly ca: string };
}

/** The nodes keep to a memory limit by themselves, and can be asked what they retain. */
export function meteredNodes(limitBytes: number) {
  return async (rig: Rig): Promise<MeteredCluster> => {
    const [meter, authority] = [new RetentionMeter(), new Authority()];
    rig.atEnd(() => {
      meter.close();
      authority.remove();
    });
    const { certFile, keyFile } = authority.issue();
    const tls = `tls { cert_file: "${certFile}", key_file: "${keyFile}", ca_file: "${authority.caFile}" }`;
    const logins = new DelegatedLogins();
    const cluster = await localNodes({
      nodes: 3,
      env: { ...meter.env, MILLRACE_MEMORY_LIMIT: String(limitBytes) },
      jetstream: 'key: "a key that only this run uses"',
      cluster: tls,
      mqtt: '',
      config: [
        logins.config(),
        `websocket { host: 127.0.0.1, port: -1, compression: true, ${tls} }`,
        'leafnodes { host: 127.0.0.1, port: -1 }',
        // The list of closed connections would take the whole run to fill.
        'max_closed_clients: 100',
      ].join('\n'),
    })(rig);
    await logins.serve(cluster.nodes[1]!.url, rig);
    const ports = await cluster.servers.first.document<Record<'leaf' | 'websocket', { port: number }>>('/varz');
    const remote = `leafnodes { remotes: [{ url: "nats://app:app@127.0.0.1:${ports.leaf.port}" }] }`;
    const leaves = await startServers({ nodes: 1, name: 'leaf', withoutJetStream: 1, config: remote });
    rig.atEnd(() => leaves.stop('SIGKILL'));
    const webSocket = { url: `wss://127.0.0.1:${ports.websocket.port}`, ca: authority.ca };
    return { ...cluster, meter, leaf: leaves.first, webSocket };
  };
}
