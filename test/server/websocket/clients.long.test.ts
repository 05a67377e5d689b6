/** Official clients over WebSocket: in Node.js, and in a headless Chromium if one is installed. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { wsconnect, type NatsConnection } from '@nats-io/nats-core';
import { build } from 'esbuild';
import { WebSocket } from 'ws';
import { freePorts } from '../../harness/free-ports.ts';
import { PATIENT } from '../../harness/patience.ts';
import { startServers, type Servers } from '../../harness/server-process.ts';
import { waitFor } from '../../harness/wait-for.ts';

const BROWSER = 'chromium';
const BROWSER_PATIENCE_MS = 60_000;
const HAS_BROWSER = spawnSync(BROWSER, ['--version']).status === 0;

let servers: Servers;
let port: number;
before(async () => {
  port = (await freePorts(1))[0]!;
  const config = `websocket { listen: "127.0.0.1:${port}", no_tls: true, compression: true }`;
  servers = await startServers({ nodes: 1, config });
});
after(() => servers.stop());

function connectHere(perMessageDeflate: boolean): Promise<NatsConnection> {
  return wsconnect({
    servers: `ws://127.0.0.1:${port}`,
    reconnect: false,
    // The types differ from a browser's only in parts that the client does not use.
    wsFactory: (url) =>
      Promise.resolve({ socket: new WebSocket(url, { perMessageDeflate }) as never, encrypted: false }),
  });
}

for (const compression of [false, true]) {
  test(`the official client stores and reads messages, ${compression ? 'compressed' : 'as they are'}`, async () => {
    const client = await connectHere(compression);
    const name = compression ? 'SMALL' : 'PLAIN';
    const manager = await jetstreamManager(client, PATIENT);
    await manager.streams.add({ name, subjects: [`${name}.>`] });
    const js = jetstream(client, PATIENT);
    // The large ones need several pieces on every part of the way.
    const bodies = ['', 'short', 'long '.repeat(1000), 'x'.repeat(1_000_000)];
    await Promise.all(bodies.map((body, i) => js.publish(`${name}.${i}`, body)));
    const consumer = await js.consumers.get(name);
    const read: string[] = [];
    for await (const message of await consumer.fetch({ max_messages: bodies.length })) read.push(message.string());
    assert.deepEqual(read, bodies);
    await client.drain();
  });
}

test('a client that reads slowly receives everything, and delays no other client', async () => {
  const [slow, fast] = await Promise.all([connectHere(false), connectHere(false)]);
  const body = 'x'.repeat(100_000);
  let received = 0;
  const subscription = slow.subscribe('much', {
    callback: () => {
      received++;
    },
  });
  await slow.flush();
  for (let i = 0; i < 200; i++) {
    fast.publish('much', body);
    if (i % 20 === 0) await fast.flush();
  }
  await waitFor('all messages', () => received === 200);
  subscription.unsubscribe();
  await Promise.all([slow.close(), fast.close()]);
});

test('monitoring distinguishes WebSocket clients from others', async () => {
  const client = await connectHere(false);
  const { connections } = await servers.first.document<{ connections: { type: string; lang: string }[] }>('/connz');
  assert.deepEqual(
    connections.map(({ type, lang }) => [type, lang]),
    [['websocket', 'nats.ws']],
  );
  const { websocket } = await servers.first.document('/varz');
  const expected = { host: '127.0.0.1', port, handshake_timeout: 2e9, no_tls: true, compression: true };
  assert.deepEqual(websocket, expected);
  await client.close();
});

/** The script of the page. It reports its result to the server that it was loaded from. */
const PAGE = `
import { headers, wsconnect } from '@nats-io/nats-core';
const report = (result) => fetch('/result', { method: 'POST', body: JSON.stringify(result) });
try {
  const client = await wsconnect({ servers: new URLSearchParams(location.search).get('server') });
  client.subscribe('echo', { callback: (error, message) => message.respond(message.data, { headers: message.headers }) });
  const sent = headers();
  sent.set('from', 'a page');
  const bodies = ['', 'short', 'long '.repeat(1000), 'x'.repeat(200000)];
  const lengths = [];
  let from = '';
  for (const body of bodies) {
    const reply = await client.request('echo', body, { headers: sent, timeout: 30000 });
    lengths.push(reply.string() === body ? body.length : -1);
    from = reply.headers.get('from');
  }
  await client.drain();
  await report({ lengths, from });
} catch (error) {
  await report({ error: String(error) });
}`;

const skip = HAS_BROWSER ? false : `needs ${BROWSER} on the PATH`;
test('the official client works in a browser', { skip }, async () => {
  const bundle = await build({
    stdin: { contents: PAGE, resolveDir: import.meta.dirname },
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'browser',
  });
  let result: string | undefined;
  const pages = createServer((request, response) => {
    if (request.method === 'POST') {
      let body = '';
      request.on('data', (chunk: Buffer) => (body += chunk.toString()));
      request.on('end', () => {
        result = body;
        response.end();
      });
      return;
    }
    const isScript = request.url === '/page.js';
    response.setHeader('Content-Type', isScript ? 'text/javascript' : 'text/html');
    response.end(isScript ? bundle.outputFiles[0]!.text : '<script type="module" src="/page.js"></script>');
  });
  await once(pages.listen(0, '127.0.0.1'), 'listening');
  const profile = await mkdtemp(join(tmpdir(), 'millrace-browser-'));
  const page = `http://127.0.0.1:${(pages.address() as AddressInfo).port}/?server=ws://127.0.0.1:${port}`;
  const asRoot = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
  const browser = spawn(
    BROWSER,
    [
      '--headless=new',
      '--disable-gpu',
      '--disable-dev-shm-usage',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      ...asRoot,
      `--user-data-dir=${profile}`,
      page,
    ],
    { stdio: 'ignore' },
  );
  const gone = once(browser, 'exit');
  try {
    const reported = await waitFor('the page to report', () => result, BROWSER_PATIENCE_MS);
    assert.deepEqual(JSON.parse(reported), { lengths: [0, 5, 5000, 200_000], from: 'a page' });
  } finally {
    browser.kill();
    await gone;
    pages.closeAllConnections();
    pages.close();
    await rm(profile, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 });
  }
});
