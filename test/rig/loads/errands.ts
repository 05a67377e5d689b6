/**
 * The part of the soak's load that uses the other listeners and the operator's routes. Each errand connects, does one
 * thing, and leaves behind only what the server must remove by itself.
 */
import { wsconnect } from '@nats-io/nats-core';
import { Objm } from '@nats-io/obj';
import { connectAsync } from 'mqtt';
// Version 3 of the client has one transport for the whole process, so the TCP connections use version 2.
import { connect, type NatsConnection } from 'nats';
import { WebSocket } from 'ws';
import { waitFor, within } from '../../harness/wait-for.ts';
import { EXPORTED_SERVICE, GUEST } from '../clusters/delegated-logins.ts';
import type { MeteredCluster } from '../clusters/metered-nodes.ts';
import { RawClient } from '../raw-client.ts';
import type { Rig } from '../trial.ts';

const TIMEOUT_MS = 30_000;
const OBJECT_BUCKET = 'FILES';
const OBJECT = new Uint8Array(150_000);
/** Names of objects and retained topics repeat after this many rounds, because their last message stays. */
const NAMES = 50;
const MONITORING = ['/metrics', '/varz', '/connz?subs=1', '/jsz?consumers=1', '/subsz?subs=1', '/leafz', '/healthz'];

type Errand = (cluster: MeteredCluster, serial: number) => Promise<void>;

/** Prepares the cluster, and returns a function that runs the next errand. */
export async function errandsOn(cluster: MeteredCluster, { atEnd }: Rig): Promise<() => Promise<void>> {
  const service = await connect({ servers: cluster.nodes[1]!.url, ignoreClusterUpdates: true });
  atEnd(() => service.close());
  service.subscribe(EXPORTED_SERVICE, { queue: 'all', callback: (_, request) => void request.respond(request.data) });
  await closing(openBrowser(cluster), (browser) => new Objm(browser).create(OBJECT_BUCKET, { replicas: 3 }));
  await waitFor('the leaf link', () => callThroughLeaf(cluster, 0).then(() => true));
  let serial = 0;
  return () => {
    const errand = ERRANDS[++serial % ERRANDS.length]!;
    return within(errand.name, errand(cluster, serial), 2 * TIMEOUT_MS);
  };
}

async function closing<C extends { close(): Promise<void> }>(
  opening: Promise<C>,
  use: (client: C) => Promise<unknown>,
) {
  const client = await opening;
  await use(client).finally(() => client.close());
}

const callService = (client: NatsConnection) => client.request(EXPORTED_SERVICE, 'hello', { timeout: TIMEOUT_MS });

const callThroughLeaf: Errand = ({ leaf }) => closing(connect({ servers: leaf.url, reconnect: false }), callService);

const callAsGuest: Errand = ({ servers }) =>
  closing(connect({ servers: servers.first.url, reconnect: false, ...GUEST }), callService);

function openBrowser({ webSocket: { url, ca } }: MeteredCluster): ReturnType<typeof wsconnect> {
  // The types differ from a browser's only in parts that the client does not use.
  const wsFactory = () => Promise.resolve({ socket: new WebSocket(url, { ca }) as never, encrypted: true });
  return wsconnect({ servers: url, reconnect: false, wsFactory });
}

/** A browser stores an object, and reads it with an ordered push consumer. */
const storeObject: Errand = (cluster, serial) =>
  closing(openBrowser(cluster), async (client) => {
    const files = await new Objm(client).open(OBJECT_BUCKET);
    const name = `file-${serial % NAMES}`;
    await files.putBlob({ name }, OBJECT);
    if ((await files.getBlob(name))?.length !== OBJECT.length) throw new Error(`${name} has come back changed`);
    await files.delete(name);
  });

/** A device gets its own retained message, and drops its connection. Its will and its session outlast it briefly. */
const visitAsDevice: Errand = async ({ servers }, serial) => {
  const topic = `state/${serial % NAMES}`;
  const device = await connectAsync(`mqtt://127.0.0.1:${servers.first.mqttPort}`, {
    protocolVersion: 5,
    clientId: `device-${serial}`,
    clean: false,
    reconnectPeriod: 0,
    properties: { sessionExpiryInterval: 1 },
    will: { topic, payload: Buffer.from('gone'), qos: 1 },
  });
  try {
    const received = new Promise((resolve) => device.once('message', resolve));
    await device.subscribeAsync(topic, { qos: 1 });
    await device.publishAsync(topic, 'here', { qos: 2, retain: true });
    await received;
  } finally {
    device.end(true);
  }
};

const backUp: Errand = async ({ servers }, serial) => {
  const client = await RawClient.connect(servers.first.url);
  try {
    const { received } = client.subscribe(`backup.${serial}`);
    const request = JSON.stringify({ deliver_subject: `backup.${serial}` });
    const [answer] = await client.request('$JS.API.STREAM.SNAPSHOT.CAPPED', request, { timeoutMs: TIMEOUT_MS });
    if (answer?.payload.includes('"error"') !== false) throw new Error(`no backup: ${answer?.payload}`);
    let confirmed = 0;
    await waitFor('the end of a backup', () => {
      for (const { replyTo } of received.slice(confirmed)) if (replyTo !== '') client.publish(replyTo);
      confirmed = received.length;
      return received.at(-1)?.bytes.length === 0;
    });
  } finally {
    client.close();
  }
};

const monitorAndReload: Errand = async ({ servers: { first } }) => {
  for (const path of MONITORING) await (await fetch(`http://127.0.0.1:${first.monitorPort}${path}`)).text();
  process.kill(first.pid!, 'SIGHUP');
};

const ERRANDS = [callThroughLeaf, callAsGuest, storeObject, visitAsDevice, backUp, monitorAndReload];
