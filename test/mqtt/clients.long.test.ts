/** Tests the broker with MQTT.js, against a server process: both versions, TCP and WebSocket, a kill, and a reload. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { connect, type IClientOptions, type MqttClient } from 'mqtt';
import { generate } from 'mqtt-packet';
import { WebSocket } from 'ws';
import { freePorts } from '../harness/free-ports.ts';
import { withServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { join } from './real-device.ts';

const USERS =
  'no_auth_user: app\nauthorization { users: [{ user: app, password: a }, { user: leaving, password: b }] }';

test('MQTT.js keeps its session through a kill, over TCP and WebSocket, and a reload drops retained messages', async () => {
  const [webPort] = await freePorts(1);
  const config = `${USERS}\nwebsocket { listen: "127.0.0.1:${webPort!}", no_tls: true }`;
  const clients: MqttClient[] = [];
  await withServers({ nodes: 1, mqtt: '', config }, async ({ first: server }) => {
    const [tcp, web] = [`mqtt://127.0.0.1:${server.mqttPort}`, `ws://127.0.0.1:${webPort!}/mqtt`];
    const open = async (url: string, options: IClientOptions = {}) => {
      const client = connect(url, { reconnectPeriod: 0, ...options });
      const got: string[] = [];
      clients.push(client.on('message', (topic, payload) => got.push(`${topic}=${payload.toString()}`)));
      await once(client as never, 'connect');
      return { client: client.on('error', () => undefined), got };
    };
    const devices = [
      [tcp, { clientId: 'old.example.com', clean: false }],
      [web, { clientId: 'new', clean: false, protocolVersion: 5, properties: { sessionExpiryInterval: 60 } }],
    ] as const;
    for (const [url, options] of devices) {
      const { client } = await open(url, options);
      await client.subscribeAsync('living room/#', { qos: 2 });
      await client.endAsync();
    }
    const { client: publisher } = await open(tcp, { protocolVersion: 5, username: 'leaving', password: 'b' });
    const numbers = Array.from({ length: 200 }, (_, at) => `${at}`);
    for (const qos of [1, 2] as const)
      await Promise.all(numbers.map((each) => publisher.publishAsync('living room', each, { qos })));
    await publisher.publishAsync('kept', 'x', { qos: 1, retain: true });
    await server.kill('SIGKILL');
    server.start();
    await server.ready();
    for (const [url, options] of devices) {
      const { got } = await open(url, options);
      await waitFor('the backlog', () => got.length >= 2 * numbers.length);
      assert.deepEqual(
        got,
        [...numbers, ...numbers].map((each) => `living room=${each}`),
      );
    }

    const { client, got } = await open(tcp);
    await client.subscribeAsync(['kept', 'split']);
    const socket = new WebSocket(web, 'mqtt');
    await once(socket, 'open');
    const publish = generate({ cmd: 'publish', topic: 'split', payload: 'y', qos: 0, dup: false, retain: false });
    for (const byte of Buffer.concat([generate({ cmd: 'connect', clientId: 'bytewise' }), publish]))
      socket.send(Buffer.of(byte));
    await waitFor('a packet in frames of one byte', () => got.length === 2);
    socket.terminate();
    assert.deepEqual(got.toSorted(), ['kept=x', 'split=y']);

    const text = await readFile(server.configFile, 'utf8');
    await writeFile(server.configFile, text.replace(', { user: leaving, password: b }', ''));
    process.kill(server.pid!, 'SIGHUP');
    await waitFor("the removed user's retained message is gone", async () => {
      type Jsz = { account_details: { stream_detail?: { name: string; state: { messages: number } }[] }[] };
      const streams = (await server.document<Jsz>('/jsz?streams=1')).account_details.flatMap(
        (each) => each.stream_detail ?? [],
      );
      return streams.find(({ name }) => name === '$MQTT_rmsgs')?.state.messages === 0;
    });
  }).finally(() => {
    for (const client of clients) client.end(true);
  });
});

test('a device is refused with the cause, once a reload has taken JetStream from its account', () => {
  const config = 'no_auth_user: app\naccounts { APP { jetstream: enabled, users: [{ user: app, password: a }] } }';
  return withServers({ nodes: 1, mqtt: '', config }, async ({ first: server }) => {
    await join(server, 'early');
    const text = await readFile(server.configFile, 'utf8');
    await writeFile(server.configFile, text.replace('jetstream: enabled', 'jetstream: disabled'));
    process.kill(server.pid!, 'SIGHUP');
    await waitFor('the reload', async () => (await server.log()).includes('Reloaded server configuration'));
    await assert.rejects(join(server, 'late'), /Server unavailable/);
    await waitFor('the cause', async () => (await server.log()).includes('JetStream not enabled for account'));
    assert.doesNotMatch(await server.log(), /"late".*no answer in time/);
  });
});
