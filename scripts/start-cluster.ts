/**
 * Runs three nodes on this machine until Ctrl-C, and tests them with a first message. Their data stays in ./data for
 * the next run. local-cluster.conf has their users.
 *
 * `npm start -- --port 5222` uses ports 5222 to 5224 for clients. The ports for monitoring are 4000 above them, those
 * of the cluster 2000, unless `--monitoring-port` and `--cluster-port` are given. Those for MQTT move along from 1883,
 * unless `--mqtt-port` is given. `--data` sets another directory.
 */
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { buildIfChanged } from './build-if-changed.ts';
import { tryOut } from './first-message.ts';
import { LOCAL_CONFIG, LocalCluster, MILLRACE, type NodePorts } from './local-cluster.ts';
import { takenPorts } from './ports.ts';
import { refuseUnsupportedSystem } from './supported-system.ts';

const NODES = 3;
/** Default port of clients. */
const DEFAULT_PORT = 4222;
const DEFAULT_MQTT_PORT = 1883;
const FIRST_UNPRIVILEGED_PORT = 1024;
const READY_TIMEOUT_MS = 180_000;

refuseUnsupportedSystem();

const { values } = parseArgs({
  options: {
    port: { type: 'string', default: String(DEFAULT_PORT) },
    'monitoring-port': { type: 'string' },
    'cluster-port': { type: 'string' },
    'mqtt-port': { type: 'string' },
    data: { type: 'string', default: join(import.meta.dirname, '..', 'data') },
  },
});
const first = {
  client: Number(values.port),
  monitoring: Number(values['monitoring-port'] ?? Number(values.port) + 4000),
  cluster: Number(values['cluster-port'] ?? Number(values.port) + 2000),
  ...(values['mqtt-port'] !== undefined && { mqtt: Number(values['mqtt-port']) }),
};
if (Object.values(first).some((port) => !Number.isInteger(port) || port < 1 || port + NODES > 65_536)) {
  console.error('Invalid port: give a number from 1 to 65533.');
  process.exit(1);
}

/** Returns undefined if the ports can't be had: another broker on this machine must not prevent the start. */
async function defaultMqttPort(): Promise<number | undefined> {
  const port = DEFAULT_MQTT_PORT + first.client - DEFAULT_PORT;
  const all = Array.from({ length: NODES }, (_, index) => port + index);
  const overlaps = Object.values(first).some((other) => Math.abs(other - port) < NODES);
  return port >= FIRST_UNPRIVILEGED_PORT && !overlaps && (await takenPorts(all)).length === 0 ? port : undefined;
}

const mqttPort = first.mqtt ?? (await defaultMqttPort());
const ports: NodePorts[] = Array.from({ length: NODES }, (_, index) => ({
  client: first.client + index,
  monitoring: first.monitoring + index,
  cluster: first.cluster + index,
  ...(mqttPort !== undefined && { mqtt: mqttPort + index }),
}));

const taken = await takenPorts(ports.flatMap((each) => Object.values(each) as number[]));
if (taken.length > 0) {
  console.error(`Can't start: port ${taken.join(', ')} is in use. Is another server running?`);
  console.error('To use others: npm start -- --port 5222');
  process.exit(1);
}
await buildIfChanged(console.log);

/** False: only errors of the nodes are printed. */
let ready = false;
const cluster = new LocalCluster({
  program: MILLRACE,
  dataDir: resolve(values.data),
  configFile: LOCAL_CONFIG,
  ports,
  onLogLine: (node, line) => {
    if (ready || /\[(ERR|FTL)\]/.test(line)) console.log(`${node} | ${line}`);
  },
  onUnexpectedExit: (node, how) => {
    console.log(`${node} | ended: ${how}`);
    if (!cluster.nodes.some(({ running }) => running)) process.exit(1);
  },
});

let stopped: Promise<void> | undefined;
function stop(exitCode: number): void {
  // SIGINT may arrive twice: from the terminal and from npm.
  stopped ??= cluster.stop().then(() => process.exit(exitCode));
}
process.on('SIGINT', () => {
  stop(0);
});
process.on('SIGTERM', () => {
  stop(0);
});

console.log(`Starting ${NODES} nodes ...`);
cluster.start();
if (await cluster.waitUntilHealthy(READY_TIMEOUT_MS)) {
  const servers = cluster.nodes.map((node) => node.clientUrl);
  await tryOut(servers, console.log);
  console.log(`
Three nodes are ready. Any NATS client works with them, without credentials:
  servers     ${servers.join(', ')}
  MQTT        ${mqttPort === undefined ? 'off, because its ports are not free; --mqtt-port sets others' : ports.map(({ mqtt = 0 }) => `mqtt://127.0.0.1:${mqtt}`).join(', ')}
  console     ${cluster.nodes[0]!.monitoringUrl}/console (to read messages and make changes, log in as app / secret)
  monitoring  ${cluster.nodes.map((node) => node.monitoringUrl).join(', ')}
  metrics     ${cluster.nodes[0]!.monitoringUrl}/metrics

Try, in another terminal:${first.client === DEFAULT_PORT ? '' : `\n  export NATS_URL=${servers[0]!}`}
  bin/millrace stream add TASKS --subjects "tasks.>" --replicas 3
  bin/millrace pub tasks.new "first task" --jetstream
  bin/millrace stream info TASKS
  bin/millrace server ls --user admin --password secret
and kill one of the nodes while you publish: ${cluster.nodes.map(({ name, pid }) => `kill -9 ${pid ?? 0} ends ${name}`).join(', ')}.

Ctrl-C stops all nodes. Their logs follow.
`);
  ready = true;
} else {
  console.error('The cluster did not become ready.');
  stop(1);
}
