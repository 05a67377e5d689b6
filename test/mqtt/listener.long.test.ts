/** The MQTT listener of a real server: its transports, what monitoring shows of it, reloads, and draining. */
import assert from 'node:assert/strict';
import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { connect as connectNats } from '@nats-io/transport-node';
import { connectAsync, type IClientOptions, type MqttClient } from 'mqtt';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { freePorts } from '../harness/free-ports.ts';
import { type Servers, startServers } from '../harness/server-process.ts';
import { staticImports } from '../harness/static-imports.ts';
import { waitFor } from '../harness/wait-for.ts';

interface Connz {
  readonly connections: readonly Readonly<Record<string, unknown>>[];
}

test('a server loads no code of the broker before its configuration asks for it', () => {
  const loaded = [...staticImports(join(import.meta.dirname, '../../src/node/run.ts'))];
  assert.ok(loaded.some((file) => file.endsWith('front-end.ts')));
  assert.deepEqual(
    loaded.filter((file) => /\/src\/(.*\/)?mqtt\/|assembly\/mqtt\.ts$|^mqtt/.test(file)),
    [],
  );
});

describe('a server with MQTT over TLS, TCP and WebSocket', { skip: needsOpenssl }, () => {
  let authority: Authority;
  let servers: Servers;
  let webSocketPort = 0;
  const clients: MqttClient[] = [];

  const renewCertificate = (): void => {
    const { certFile, keyFile } = authority.issue();
    copyFileSync(certFile, join(authority.directory, 'mqtt.pem'));
    copyFileSync(keyFile, join(authority.directory, 'mqtt.key'));
  };
  const open = async (scheme: 'mqtt' | 'mqtts' | 'ws', options: IClientOptions = {}): Promise<MqttClient> => {
    const place = scheme === 'ws' ? `${webSocketPort}/broker/mqtt` : servers.first.mqttPort;
    const login = { username: 'device', password: 'secret', ca: authority.ca, reconnectPeriod: 0 };
    const client = await connectAsync(`${scheme}://127.0.0.1:${place}`, { ...login, ...options }, false);
    clients.push(client);
    return client;
  };

  before(async () => {
    authority = new Authority();
    renewCertificate();
    [webSocketPort = 0] = await freePorts(1);
    const { directory } = authority;
    servers = await startServers({
      nodes: 1,
      mqtt: `tls { cert_file: "${directory}/mqtt.pem", key_file: "${directory}/mqtt.key", timeout: 30 }, ack_wait: "1m"`,
      config: `allow_non_tls: true, ports_file_dir: "${directory}", authorization { timeout: 30 }
        lame_duck_duration: "30s", lame_duck_grace_period: "20s"
        websocket { listen: "127.0.0.1:${webSocketPort}", no_tls: true, handshake_timeout: "30s" }
        system_account: SYS
        accounts {
          SYS { users: [{ user: admin, password: secret }] }
          HOME { jetstream: enabled, users: [{ user: device, password: secret }] }
        }`,
    });
  });
  after(async () => {
    for (const client of clients) client.end(true);
    await servers.stop('SIGKILL');
    authority.remove();
  });

  test('a message crosses between all transports, and /connz names each client', async () => {
    const schemes = ['mqtt', 'mqtts', 'ws'] as const;
    const received: string[] = [];
    for (const scheme of schemes) {
      const client = await open(scheme, { clientId: `over-${scheme}` });
      client.on('message', (_topic, payload) => received.push(`${String(payload)} to ${scheme}`));
      await client.subscribeAsync('hall', { qos: 1 });
    }
    await (await open('ws', { protocolVersion: 5 })).publishAsync('hall', 'on', { qos: 1 });
    await waitFor('three deliveries', () => received.length === schemes.length);
    assert.deepEqual(received.sort(), ['on to mqtt', 'on to mqtts', 'on to ws']);
    for (const scheme of schemes) {
      const { connections } = await servers.first.document<Connz>(`/connz?auth=1&mqtt_client=over-${scheme}`);
      assert.deepEqual(
        connections.map((each) => [each['type'], each['mqtt_client'], each['account'], 'tls_version' in each]),
        [['mqtt', `over-${scheme}`, 'HOME', scheme === 'mqtts']],
      );
    }
  });

  test('/varz, /metrics and the ports file show the listener', async () => {
    const { mqttPort, monitorPort } = servers.first;
    const { mqtt } = await servers.first.document<{ mqtt: Record<string, unknown> }>('/varz');
    assert.deepEqual([mqtt['port'], mqtt['ack_wait'], mqtt['tls_timeout']], [mqttPort, 60e9, 30]);
    await (await open('mqtt', { protocolVersion: 5 })).publishAsync('nowhere', '', { qos: 2 });
    const metrics = await (await fetch(`http://127.0.0.1:${monitorPort}/metrics`)).text();
    assert.match(metrics, /^millrace_mqtt_in_messages_total\{qos="2"\} 1$/m);
    assert.match(metrics, /^millrace_mqtt_sessions\{account="HOME",state="connected"\} [1-9]/m);
    const file = readdirSync(authority.directory).find((name) => name.endsWith('.ports'))!;
    const ports = JSON.parse(readFileSync(join(authority.directory, file), 'utf8')) as { mqtt: string[] };
    assert.deepEqual(ports.mqtt, [`mqtts://127.0.0.1:${mqttPort}`]);
  });

  test('the system account learns of a takeover, with the client id', async () => {
    const admin = await connectNats({ servers: servers.urls, user: 'admin', pass: 'secret' });
    const events = admin.subscribe('$SYS.ACCOUNT.HOME.DISCONNECT', { max: 1 });
    await admin.flush();
    await open('mqtt', { clientId: 'twin' });
    await open('ws', { clientId: 'twin' });
    for await (const event of events) {
      const { client, reason } = event.json<{ client: Record<string, string>; reason: string }>();
      assert.deepEqual([client['client_type'], client['client_id'], reason], ['mqtt', 'twin', 'Duplicate Client ID']);
    }
    await admin.close();
  });

  test('a reload renews the certificate and keeps the clients, unless it changes their password', async () => {
    const { configFile, pid } = servers.first;
    const serialOf = (client: MqttClient): string => (client.stream as TLSSocket).getPeerCertificate().serialNumber;
    const early = await open('mqtts');
    renewCertificate();
    process.kill(pid!, 'SIGHUP');
    await waitFor('the new certificate', async () => serialOf(await open('mqtts')) !== serialOf(early));
    await early.publishAsync('still', 'here', { qos: 1 });
    const changed = readFileSync(configFile, 'utf8').replace('device, password: secret', 'device, password: other');
    writeFileSync(configFile, changed);
    process.kill(pid!, 'SIGHUP');
    await waitFor('the end of the connection', () => !early.connected);
    await assert.rejects(open('mqtts'), { code: 5 });
  });

  test('a draining server refuses new devices on both ports, and serves the connected ones', async () => {
    const login = { password: 'other' };
    const client = await open('mqtt', login);
    process.kill(servers.first.pid!, 'SIGUSR2');
    await waitFor('lame duck mode', async () => (await servers.first.log()).includes('Entering lame duck mode'));
    await assert.rejects(open('mqtt', login), { code: 'ECONNREFUSED' });
    await assert.rejects(open('ws', login));
    await client.publishAsync('still', 'here', { qos: 1 });
    assert.match(JSON.stringify(await servers.first.document('/healthz')), /MQTT/);
  });
});
