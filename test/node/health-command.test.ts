import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { problemOf } from '../../src/node/cli/health-command.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

async function portOf(t: TestContext, server: Server): Promise<string> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  return String((server.address() as AddressInfo).port);
}

const started = (...flags: string[]) => ({ flags, env: {}, directory: '/' });

test('the health of a server with monitoring is checked there, at any configured address', async (t) => {
  let status = 200;
  const asked: (string | undefined)[] = [];
  const server = createHttpServer((request, response) => {
    asked.push(request.url);
    response.writeHead(status).end();
  });
  const port = await portOf(t, server);
  const directory = temporaryDirectory('health');
  writeFileSync(join(directory, 'a.conf'), `host: "127.0.0.1"\nhttp_port: $PORT_NUMBER\nhttp_base_path: "/base"`);
  const run = { flags: ['-c', 'a.conf'], env: { PORT_NUMBER: port }, directory };
  assert.equal(await problemOf(run), undefined);
  assert.deepEqual(asked, ['/base/healthz?js-server-only=1']);
  status = 500;
  assert.equal(await problemOf(run), 'monitoring answers with status 500');
});

test('a server without monitoring is healthy if it sends INFO', async (t) => {
  const greeting = createServer((socket) => socket.write('INFO {}\r\n'));
  const port = await portOf(t, greeting);
  assert.equal(await problemOf(started('-a', '127.0.0.1', '-p', port)), undefined);
  const closing = await portOf(
    t,
    createServer((socket) => socket.end()),
  );
  assert.match((await problemOf(started('-p', closing)))!, /without a greeting/);
});

test('a server that does not listen is not healthy', async (t) => {
  const server = createServer();
  const port = await portOf(t, server);
  server.close();
  await once(server, 'close');
  assert.match((await problemOf(started('-p', port)))!, /ECONNREFUSED/);
});
