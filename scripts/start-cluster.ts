/**
 * Runs three nodes on this machine until Ctrl-C, and tests them with a first message. Their data stays in ./data for
 * the next run. local-cluster.conf has their users.
 *
 * `npm start -- --port 5222` uses ports 5222 to 5224 for clients. The ports for monitoring are 4000 above them, those
 * of the cluster 2000, unless `--monitoring-port` and `--cluster-port` are given. Those for MQTT move along from 1883,
 * unless `--mqtt-port` is given. `--data` sets another directory.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { errorText } from '../src/base/text/error-text.ts';
import { LocalCluster } from '../src/launcher/local-cluster.ts';
import { clusterOptions } from '../src/launcher/options.ts';
import { isFree } from '../src/launcher/ports.ts';
import { buildIfChanged } from './build-if-changed.ts';
import { tryOut } from './first-message.ts';
import { refuseUnsupportedSystem } from './supported-system.ts';
import { exitWithUsageIfAsked } from './usage.ts';

exitWithUsageIfAsked(import.meta.filename);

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

/** Returns the ports that are in use, among those that the nodes count up from `firstPort`. */
async function takenFrom(firstPort: number): Promise<number[]> {
  const ports = Array.from({ length: NODES }, (_, index) => firstPort + index);
  const free = await Promise.all(ports.map(isFree));
  return ports.filter((_, index) => !free[index]);
}

/** Returns undefined if the ports can't be had: another broker on this machine must not prevent the start. */
async function defaultMqttPort(): Promise<number | undefined> {
  const port = DEFAULT_MQTT_PORT + first.client - DEFAULT_PORT;
  const overlaps = Object.values(first).some((other) => Math.abs(other - port) < NODES);
  return port >= FIRST_UNPRIVILEGED_PORT && !overlaps && (await takenFrom(port)).length === 0 ? port : undefined;
}

const mqttPort = first.mqtt ?? (await defaultMqttPort());
const taken = (await Promise.all(Object.values(first).map(takenFrom))).flat();
if (taken.length > 0) {
  console.error(`Can't start: port ${taken.join(', ')} is in use. Is another server running?`);
  console.error('To use others: npm start -- --port 5222');
  process.exit(1);
}
await buildIfChanged(console.log);

/** False: only errors of the nodes are printed. */
let ready = false;
console.log(`Starting ${NODES} nodes ...`);
const options = clusterOptions({
  nodes: NODES,
  configFile: join(import.meta.dirname, 'local-cluster.conf'),
  storeDir: values.data,
  port: first.client,
  monitoring: first.monitoring,
  clusterPort: first.cluster,
  mqtt: mqttPort,
  env: { NODE_OPTIONS: process.env['NODE_OPTIONS'] },
  timeoutMs: READY_TIMEOUT_MS,
  log: (line, name) => {
    if (ready || line.includes('[ERR]')) console.log(`${name} | ${line}`);
  },
});
// Nothing partitions these nodes, and relays between them would cost speed.
const cluster = await LocalCluster.launch({ ...options, hasRelays: false }).catch((error: unknown) => {
  console.error(`The cluster did not become ready: ${errorText(error)}`);
  process.exit(1);
});

/** SIGINT may arrive twice: from the terminal and from npm. */
let stopping: Promise<void> | undefined;
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => void (stopping ??= cluster.stop()));

const servers = cluster.urls;
await tryOut(servers, console.log);
console.log(`
Three nodes are ready. Any NATS client works with them, without credentials:
  servers     ${servers.join(', ')}
  MQTT        ${mqttPort === undefined ? 'off, because its ports are not free; --mqtt-port sets others' : cluster.nodes.map((node) => node.mqttUrl).join(', ')}
  console     ${cluster.nodes[0]!.monitoringUrl!}/console (to read messages and make changes, log in as app / secret)
  monitoring  ${cluster.nodes.map((node) => node.monitoringUrl).join(', ')}
  metrics     ${cluster.nodes[0]!.monitoringUrl!}/metrics

Try, in another terminal:${first.client === DEFAULT_PORT ? '' : `\n  export NATS_URL=${servers[0]!}`}
  bin/millrace stream add TASKS --subjects "tasks.>" --replicas 3
  bin/millrace pub tasks.new "first task" --jetstream
  bin/millrace stream info TASKS
  bin/millrace server ls --user admin --password secret
and kill one of the nodes while you publish: ${cluster.nodes.map(({ name, pid }) => `kill -9 ${pid ?? 0} ends ${name}`).join(', ')}.

Ctrl-C stops all nodes. Their logs follow.
`);
ready = true;

await Promise.all(
  cluster.nodes.map(async (node) => {
    const reason = await node.ended();
    if (stopping === undefined) console.log(`${node.name} | ended: ${reason}`);
  }),
);
process.exitCode = stopping === undefined ? 1 : 0;
