import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect } from 'node:tls';
import { wsconnect } from '@nats-io/nats-core';
import { WebSocket } from 'ws';
import { Authority, needsOpenssl } from '../../harness/certificates.ts';
import { freePorts } from '../../harness/free-ports.ts';
import { startServers, type Servers } from '../../harness/server-process.ts';
import { waitFor } from '../../harness/wait-for.ts';

if (needsOpenssl !== false) {
  test('WebSocket clients over TLS', { skip: needsOpenssl }, () => undefined);
} else {
  const authority = new Authority();
  const [certFile, keyFile] = ['server.pem', 'server.key'].map((name) => join(authority.directory, name)) as [
    string,
    string,
  ];
  const useNewCertificate = (): void => {
    const issued = authority.issue();
    copyFileSync(issued.certFile, certFile);
    copyFileSync(issued.keyFile, keyFile);
  };
  let servers: Servers;
  let port: number;
  before(async () => {
    useNewCertificate();
    port = (await freePorts(1))[0]!;
    const tls = `tls { cert_file: "${certFile}", key_file: "${keyFile}" }`;
    servers = await startServers({ nodes: 1, config: `websocket { listen: "127.0.0.1:${port}", ${tls} }` });
  });
  after(async () => {
    await servers.stop();
    authority.remove();
  });

  const connectHere = () =>
    wsconnect({
      servers: `wss://127.0.0.1:${port}`,
      reconnect: false,
      // The types differ from a browser's only in parts that the client does not use.
      wsFactory: (url) =>
        Promise.resolve({ socket: new WebSocket(url, { ca: authority.ca }) as never, encrypted: true }),
    });

  test('the official client connects over TLS, and stays connected when certificates are replaced', async () => {
    const serial = (): Promise<string> =>
      new Promise((resolve, reject) => {
        const socket = connect({ host: '127.0.0.1', port, ca: authority.ca }, () => {
          resolve(socket.getPeerCertificate().serialNumber);
          socket.destroy();
        });
        socket.on('error', reject);
      });
    const client = await connectHere();
    client.subscribe('echo', {
      callback: (_, message) => {
        message.respond(message.data);
      },
    });
    const before = await serial();
    useNewCertificate();
    process.kill(servers.first.pid!, 'SIGHUP');
    await waitFor('the new certificate', async () => (await serial()) !== before);
    const body = 'x'.repeat(500_000);
    assert.equal((await client.request('echo', body, { timeout: 30_000 })).string(), body);
    await client.close();
    const later = await connectHere();
    await later.close();
    assert.doesNotMatch(await servers.first.log(), /PRIVATE KEY/);
  });
}
