/** Tests on real sockets of every kind that a peer stays connected while it reads slowly, and is closed once it stops. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import type { Duplex } from 'node:stream';
import { describe, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { connect } from '@nats-io/transport-node';
import { generate } from 'mqtt-packet';
import { createWebSocketStream, WebSocket } from 'ws';
import { Relay } from '../../src/base/platform/relay.ts';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { needsProc } from '../harness/needs-proc.ts';
import { startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { listeningPorts } from '../leafnode/linked-processes.ts';

const HOST = '127.0.0.1';
/** At this rate, the kernel needs more than the write deadline to make room for further bytes. */
const BYTES_PER_SECOND = 192 * 1024;
const READ_BYTES = 12 * BYTES_PER_SECOND;
const LIMITS = 'write_deadline: 5s, ping_interval: 2s, ping_max: 3, max_payload: 16MB';

const AS_CLIENT = 'CONNECT {"verbose":false}\r\nSUB data 1\r\n';
const AS_LEAF = 'CONNECT {"name":"edge","skips_oversized":true,"sends_receipts":true}\r\nLS+ data\r\n';
const AS_DEVICE = Buffer.concat([
  generate({ cmd: 'connect', clientId: 'device', clean: true, keepalive: 0 }),
  generate({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: 'data', qos: 0 }] }),
]);

const overTcp = (port: number): Duplex => connectTcp({ host: HOST, port });
const overTls = (port: number, ca: Buffer): Duplex => connectTls({ host: HOST, port, ca });
const overWebSocket = (perMessageDeflate: boolean) => (port: number, ca: Buffer) =>
  createWebSocketStream(new WebSocket(`wss://${HOST}:${port}`, { ca, perMessageDeflate }));

const PEERS = [
  ['a client', 'client', overTcp, AS_CLIENT],
  ['a WebSocket client', 'webSocket', overWebSocket(false), AS_CLIENT],
  ['a WebSocket client with compression', 'webSocket', overWebSocket(true), AS_CLIENT],
  ['an MQTT device with TLS', 'mqtt', overTls, AS_DEVICE],
  ['a leaf link that sends nothing', 'leaf', overTcp, AS_LEAF],
] as const;

/** The smaller backlog fits into the kernel's buffers, so that no write has to wait. */
const CASES = [15, 3]
  .flatMap((megabytes) => PEERS.map((peer) => [megabytes, ...peer] as const))
  .filter(
    // The server sends no PINGs to a device.
    ([megabytes, , listener]) => megabytes > 3 || listener !== 'mqtt',
  );

describe('on a slow line', { concurrency: true, skip: needsOpenssl || needsProc }, () => {
  for (const [megabytes, who, listener, dial, greeting] of CASES) {
    test(`${who} is closed only after it has stopped reading ${megabytes} MiB`, async (context) => {
      const authority = new Authority();
      context.after(() => {
        authority.remove();
      });
      const { certFile, keyFile } = authority.issue();
      const tls = `tls { cert_file: "${certFile}", key_file: "${keyFile}", timeout: 30 }`;
      const config = `${LIMITS}
        websocket { listen: "${HOST}:-1", compression: true, ${tls} }
        leafnodes { listen: "${HOST}:-1" }`;
      const servers = await startServers({ nodes: 1, mqtt: tls, config });
      context.after(() => servers.stop('SIGKILL'));
      const { first: node } = servers;
      const ports = { client: node.port, mqtt: node.mqttPort, ...(await listeningPorts(node.monitorPort)) };
      const relay = await Relay.to(ports[listener], { bytesPerSecond: BYTES_PER_SECOND });
      context.after(() => {
        relay.close();
      });
      const publisher = await connect({ servers: node.url });
      context.after(() => publisher.close());
      const peer = dial(relay.port, readFileSync(authority.caFile)).on('error', () => undefined);
      let isSubscribed = false;
      peer.on('data', (bytes: Buffer) => (isSubscribed ||= bytes.includes('probe'))).write(greeting);
      await waitFor('the subscription', () => {
        publisher.publish('data', 'probe');
        return isSubscribed;
      });

      publisher.publish('data', randomBytes(megabytes * 2 ** 20));
      const closing = /Slow Consumer|Stale Connection/;
      await waitFor('slow reading', () => relay.forwardedBytes > READ_BYTES, 60_000);
      assert.doesNotMatch(await node.log(), closing);
      relay.hold();
      await waitFor('the end of the connection', async () => closing.test(await node.log()));
    });
  }
});
