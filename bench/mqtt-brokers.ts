/** Starts the brokers that `npm run bench -- mqtt` compares. */
import { once } from 'node:events';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../test/harness/free-ports.ts';
import { ServerProcess, Servers, startServers } from '../test/harness/server-process.ts';
import { waitFor } from '../test/harness/wait-for.ts';

export interface Broker {
  readonly servers: Servers;
  readonly ports: readonly number[];
}

export type StartBroker = (nodes: number) => Promise<Broker>;

/** nats-server needs a consumer for each filter of a device, and by default refuses more than a thousand. */
const ANY_CONSUMERS = 'limits { default_max_consumers: -1 }';

/** Millrace, or any executable that reads the configuration of nats-server. */
export function natsBroker(binary: string, settings = ''): StartBroker {
  const jetstream = `${ANY_CONSUMERS}\n${settings}`;
  return async (nodes) => {
    const servers = await startServers({ nodes, binary, jetstream, mqtt: `stream_replicas: ${nodes}` });
    return { servers, ports: servers.nodes.map(({ mqttPort }) => mqttPort) };
  };
}

/** Mosquitto has no cluster, so it is always one process. It keeps its state in memory, and saves it now and then. */
export function mosquitto(binary: string): StartBroker {
  return async () => {
    const directory = await mkdtemp(join(tmpdir(), 'mosquitto-'));
    const [port = 0] = await freePorts(1);
    const node = new ServerProcess({ name: 'mosquitto', port, monitorPort: 0, directory, binary, env: {} });
    const lines = [
      `listener ${port} 127.0.0.1`,
      `user ${userInfo().username}`,
      'allow_anonymous true',
      'connection_messages false',
      'set_tcp_nodelay true',
      'persistence true',
      `persistence_location ${directory}/`,
      // Mosquitto gets the window of the other brokers, and drops no message that waits.
      'max_inflight_messages 1024',
      'max_queued_messages 0',
    ];
    await writeFile(node.configFile, `${lines.join('\n')}\n`);
    node.start();
    await waitFor('Mosquitto', async () => {
      const socket = connect(port, '127.0.0.1');
      await once(socket, 'connect');
      return socket.destroy();
    });
    return { servers: new Servers([node], directory), ports: [port] };
  };
}
