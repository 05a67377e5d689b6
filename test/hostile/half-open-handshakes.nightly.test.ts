/**
 * Clients that start a TLS handshake and never finish it. The server needs little memory for them, and accepts others
 * meanwhile.
 */
import assert from 'node:assert/strict';
import { connect as connectTcp, type Socket } from 'node:net';
import { test } from 'node:test';
import { connect } from 'nats';
import { needsProc } from '../harness/needs-proc.ts';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const CLIENTS = 3000;
/** For 1024 handshakes at once, which is the limit, and for the sockets of the others. */
const MAX_GROWTH_BYTES = 160 * 1024 * 1024;
/** Beginning of a ClientHello of 512 bytes. The rest is never sent. */
const HELLO = Buffer.from([0x16, 3, 1, 2, 0, 1, 0, 1, 252, 3, 3]);

test(
  'thousands of half-open handshakes need little memory, and other clients can still connect',
  { skip: needsOpenssl || needsProc },
  async () => {
    const authority = new Authority();
    const { certFile, keyFile } = authority.issue();
    const config = `tls { cert_file: "${certFile}", key_file: "${keyFile}", timeout: 60 }`;
    const servers = await startServers({ nodes: 1, config });
    const sockets: Socket[] = [];
    try {
      const before = await servers.first.residentBytes();
      let greeted = 0;
      let closed = 0;
      for (let i = 0; i < CLIENTS; i++) {
        const socket = connectTcp(servers.first.port, '127.0.0.1');
        socket.on('error', () => undefined).on('close', () => closed++);
        socket.once('data', () => {
          greeted++;
          socket.write(HELLO);
        });
        sockets.push(socket);
        if (i % 200 === 199) await waitFor('INFO for all so far', () => greeted + closed > i);
      }
      await waitFor('the oldest ones being closed', () => closed >= CLIENTS - 1024);
      const client = await connect({ servers: servers.first.url, tls: { ca: authority.ca } });
      await client.flush();
      await client.close();
      const growth = (await servers.first.residentBytes()) - before;
      assert.ok(growth < MAX_GROWTH_BYTES, `${Math.round(growth / 2 ** 20)} MiB more`);
    } finally {
      for (const socket of sockets) socket.destroy();
      await servers.stop();
      authority.remove();
    }
  },
);
