/** Starts the cluster of the soak: three nodes with all listeners, accounts, encryption and TLS, and a leaf node. */
import { Authority } from '../../harness/certificates.ts';
import { type ServerProcess, startServers } from '../../harness/server-process.ts';
import { RetentionMeter } from '../checkers/retained.ts';
import type { Rig } from '../trial.ts';
import { type LocalCluster, localNodes } from './local-nodes.ts';

/** A user of another account, which imports this service. Clients without a login are in the exporting account. */
export const GUEST = { user: 'guest', pass: 'guest' };
export const EXPORTED_SERVICE = 'echo';

const ACCOUNTS = `
  accounts {
    APP { jetstream: enabled, users: [{ user: app, password: app }], exports: [{ service: ${EXPORTED_SERVICE} }] }
    GUESTS {
      users: [{ user: ${GUEST.user}, password: ${GUEST.pass}, permissions { publish: ${EXPORTED_SERVICE} } }]
      imports: [{ service: { account: APP, subject: ${EXPORTED_SERVICE} } }]
    }
  }
  no_auth_user: app`;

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
    const cluster = await localNodes({
      nodes: 3,
      env: { ...meter.env, MILLRACE_MEMORY_LIMIT: String(limitBytes) },
      jetstream: 'key: "a key that only this run uses"',
      cluster: tls,
      mqtt: '',
      config: [
        ACCOUNTS,
        `websocket { host: 127.0.0.1, port: -1, compression: true, ${tls} }`,
        'leafnodes { host: 127.0.0.1, port: -1 }',
        // The list of closed connections would take the whole run to fill.
        'max_closed_clients: 100',
      ].join('\n'),
    })(rig);
    const ports = await cluster.servers.first.document<Record<'leaf' | 'websocket', { port: number }>>('/varz');
    const remote = `leafnodes { remotes: [{ url: "nats://app:app@127.0.0.1:${ports.leaf.port}" }] }`;
    const leaves = await startServers({ nodes: 1, name: 'leaf', withoutJetStream: 1, config: remote });
    rig.atEnd(() => leaves.stop('SIGKILL'));
    const webSocket = { url: `wss://127.0.0.1:${ports.websocket.port}`, ca: authority.ca };
    return { ...cluster, meter, leaf: leaves.first, webSocket };
  };
}
