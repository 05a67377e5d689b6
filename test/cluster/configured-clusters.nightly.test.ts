/**
 * Tests clusters of three nodes with configuration files of the kinds that charts, operators and manuals write. All nodes
 * have the same file: names, ports and secrets come from the environment, as in containers.
 */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connect, type ConnectionOptions, type NatsConnection } from 'nats';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { freePorts } from '../harness/free-ports.ts';
import { PATIENT } from '../harness/patience.ts';
import { MILLRACE, ServerProcess, Servers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';

/** Starts three nodes. `config` gets the cluster ports; `included` is the content of `accounts.conf` beside the file. */
async function startNodes(config: (ports: readonly number[]) => string, included = ''): Promise<Servers> {
  const directory = temporaryDirectory('configured');
  const ports = await freePorts(12);
  const clusterPorts = ports.slice(0, 3);
  await writeFile(join(directory, 'accounts.conf'), included);
  const nodes: ServerProcess[] = [];
  for (const [i, clusterPort] of clusterPorts.entries()) {
    const name = `node-${i}`;
    const [port, monitorPort, webSocketPort] = ports.slice(3 + i * 3) as [number, number, number];
    await writeFile(join(directory, `${name}.conf`), config(clusterPorts));
    const env = {
      POD_NAME: name,
      STORE: join(directory, name),
      CLIENT_PORT: String(port),
      MONITOR_PORT: String(monitorPort),
      CLUSTER_PORT: String(clusterPort),
      WEBSOCKET_PORT: String(webSocketPort),
      SEED_ROUTE: `nats://router:route-secret@127.0.0.1:${clusterPorts[0]!}`,
      STORE_KEY: '0123456789abcdef0123456789abcdef',
    };
    nodes.push(new ServerProcess({ name, port, monitorPort, directory, binary: MILLRACE, env }));
  }
  const servers = new Servers(nodes, directory);
  try {
    for (const node of nodes) node.start();
    await Promise.all(nodes.map((node) => node.ready()));
  } catch (error) {
    await servers.stop('SIGKILL');
    throw error;
  }
  return servers;
}

/** A message reaches another node, and a stream with three replicas stores one that a third node reads. */
async function checkCluster(servers: Servers, login: ConnectionOptions): Promise<void> {
  const clients: NatsConnection[] = [];
  try {
    for (const { url } of servers.nodes)
      clients.push(await connect({ servers: url, ignoreClusterUpdates: true, ...login, ...PATIENT }));
    const [first, second, third] = clients as [NatsConnection, NatsConnection, NatsConnection];
    let heard = 0;
    second.subscribe('news', {
      callback: () => {
        heard += 1;
      },
    });
    await waitFor('a message from another node', async () => {
      first.publish('news');
      await first.flush();
      return heard > 0;
    });
    const manager = await first.jetstreamManager(PATIENT);
    // The cluster may not know yet that all three nodes can store streams.
    await waitFor('a stream with three replicas', () => manager.streams.add({ name: 'ORDERS', num_replicas: 3 }));
    assert.equal((await second.jetstream(PATIENT).publish('ORDERS', 'first')).seq, 1);
    const reader = await third.jetstreamManager(PATIENT);
    assert.equal((await reader.streams.getMessage('ORDERS', { seq: 1 })).string(), 'first');
    const { cluster } = await reader.streams.info('ORDERS');
    const names = [cluster!.leader, ...cluster!.replicas!.map(({ name }) => name)];
    assert.deepEqual(names.sort(), ['node-0', 'node-1', 'node-2']);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}

test('a file like that of a Kubernetes chart: JSON with variables, all nodes as routes, WebSocket, a domain', async () => {
  const servers = await startNodes(
    (ports) => `{
      "accounts": { "$SYS": { "users": [{ "user": "admin", "password": "secret" }] } },
      "cluster": {
        "name": "chart",
        "no_advertise": true,
        "port": $CLUSTER_PORT,
        "routes": [${ports.map((port) => `"nats://127.0.0.1:${port}"`).join(', ')}]
      },
      "http_port": $MONITOR_PORT,
      "jetstream": { "domain": "hub", "max_file_store": 1Gi, "max_memory_store": 0, "store_dir": $STORE },
      "lame_duck_duration": "30s",
      "lame_duck_grace_period": "10s",
      "port": $CLIENT_PORT,
      "server_name": $POD_NAME,
      "websocket": { "no_tls": true, "port": $WEBSOCKET_PORT },
    }`,
  );
  try {
    await checkCluster(servers, {});
  } finally {
    await servers.stop();
  }
});

const authority = needsOpenssl === false ? new Authority() : undefined;
after(() => authority?.remove());

test(
  'a file like that of an operator: one seed route with a login, TLS everywhere, accounts in another file, encryption',
  { skip: needsOpenssl },
  async () => {
    const { certFile, keyFile } = authority!.issue();
    const tls = `tls { cert_file: "${certFile}", key_file: "${keyFile}", ca_file: "${authority!.caFile}" }`;
    const servers = await startNodes(
      () => `# As an operator writes it
        port: $CLIENT_PORT
        http: $MONITOR_PORT
        server_name: $POD_NAME
        max_payload: 1048576
        jetstream {
          key: $STORE_KEY
          store_dir: $STORE
          max_memory_store: -1
          max_file_store: 1TB
        }
        cluster {
          port: $CLUSTER_PORT
          name: bus
          authorization { user: router, password: route-secret, timeout: 1 }
          routes: [$SEED_ROUTE]
          cluster_advertise: 127.0.0.1
          connect_retries: 120
          ${tls}
        }
        lame_duck_duration: 120s
        include ./accounts.conf`,
      `system_account: sys
       accounts: {
         "js": { "jetstream": true, "users": [{ "user": "app", "pass": "app-secret" }] },
         "sys": { "users": [{ "user": "sys", "pass": "sys-secret" }] }
       }
       ${tls}`,
    );
    try {
      await checkCluster(servers, { user: 'app', pass: 'app-secret', tls: { caFile: authority!.caFile } });
    } finally {
      await servers.stop();
    }
  },
);
