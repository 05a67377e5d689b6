/** Tests nodes without JetStream: in a cluster of their own, and in one with nodes that have it. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, type NatsConnection } from 'nats';
import { freePorts } from '../harness/free-ports.ts';
import { PATIENT } from '../harness/patience.ts';
import { MILLRACE, ServerProcess, Servers, startServers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';

/**
 * Starts three nodes without JetStream or configured names. The first has no routes; the others connect to it as
 * "localhost".
 */
async function startSeedAndTwo(): Promise<Servers> {
  const directory = temporaryDirectory('core');
  const ports = await freePorts(9);
  const seed = `nats://localhost:${ports[2]}`;
  const nodes: ServerProcess[] = [];
  for (let i = 0; i < 3; i++) {
    const name = `n${i + 1}`;
    const [port, monitorPort, clusterPort] = ports.slice(i * 3) as [number, number, number];
    const routes = i === 0 ? '' : `, routes: ["${seed}"]`;
    const config = `listen: "127.0.0.1:${port}"\nhttp: "127.0.0.1:${monitorPort}"\ncluster { port: ${clusterPort}${routes} }`;
    await writeFile(join(directory, `${name}.conf`), config);
    nodes.push(new ServerProcess({ name, port, monitorPort, directory, binary: MILLRACE, env: {} }));
  }
  for (const node of nodes) node.start();
  await Promise.all(nodes.map((node) => node.ready()));
  return new Servers(nodes, directory);
}

async function linked({ nodes }: Servers): Promise<void> {
  for (const { name, monitorPort } of nodes) {
    await waitFor(`${name} being linked to all others`, async () => {
      const response = await fetch(`http://127.0.0.1:${monitorPort}/routez`);
      return ((await response.json()) as { num_routes: number }).num_routes === nodes.length - 1;
    });
  }
}

async function withClients(servers: Servers, run: (clients: NatsConnection[]) => Promise<void>): Promise<void> {
  const clients: NatsConnection[] = [];
  try {
    await linked(servers);
    for (const { url } of servers.nodes) clients.push(await connect({ servers: url, reconnect: false, ...PATIENT }));
    await run(clients);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await servers.stop();
  }
}

test('a cluster without JetStream passes messages, requests and queue groups between its nodes', async () =>
  withClients(await startSeedAndTwo(), async (clients) => {
    const [first, second, third] = clients as [NatsConnection, NatsConnection, NatsConnection];
    const heard = new Map<string, number>();
    const note = (name: string) => () => void heard.set(name, (heard.get(name) ?? 0) + 1);
    second.subscribe('news.*', { callback: note('second') });
    third.subscribe('news.*', { callback: note('third') });
    for (const client of [second, third]) client.subscribe('news.*', { queue: 'readers', callback: note('readers') });
    second.subscribe('square', {
      callback: (_error, message) => void message.respond(String(Number(message.string()) ** 2)),
    });
    const answer = await waitFor('an answer from another node', () => first.request('square', '7', PATIENT));
    assert.equal(answer.string(), '49');
    for (let i = 0; i < 20; i++) first.publish('news.today', String(i));
    await waitFor(
      'all messages',
      () => heard.get('third') === 20 && heard.get('second') === 20 && heard.get('readers') === 20,
    );
    await assert.rejects(first.jetstreamManager(), /503|jetstream/i);
  }));

test('clients of a node without JetStream can use the streams of the other nodes', async () =>
  withClients(await startServers({ nodes: 3, withoutJetStream: 1, oneProcess: true }), async (clients) => {
    const [storing, , routing] = clients as [NatsConnection, NatsConnection, NatsConnection];
    const jsm = await waitFor('JetStream behind n3', () => routing.jetstreamManager(PATIENT));
    await assert.rejects(jsm.streams.add({ name: 'THREE', subjects: ['three'], num_replicas: 3 }), /no suitable peers/);
    const { cluster } = await jsm.streams.add({ name: 'S', subjects: ['s.*'], num_replicas: 2 });
    assert.deepEqual([cluster?.leader, ...(cluster?.replicas ?? []).map(({ name }) => name)].sort(), ['n1', 'n2']);
    for (let i = 1; i <= 5; i++) assert.equal((await routing.jetstream(PATIENT).publish('s.x', String(i))).seq, i);
    await jsm.consumers.add('S', { durable_name: 'D', ack_policy: 'explicit' as never });
    const consumer = await routing.jetstream(PATIENT).consumers.get('S', 'D');
    const messages = await consumer.fetch({ max_messages: 5, expires: 10_000 });
    const read: string[] = [];
    for await (const message of messages) {
      read.push(message.string());
      assert.equal(await message.ackAck(PATIENT), true);
    }
    assert.deepEqual(read, ['1', '2', '3', '4', '5']);
    const info = await (await storing.jetstreamManager(PATIENT)).consumers.info('S', 'D');
    assert.deepEqual([info.num_pending, info.ack_floor.stream_seq], [0, 5]);
  }));
