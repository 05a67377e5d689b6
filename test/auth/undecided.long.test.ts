/** A login that can't be decided now is ended without a refusal, at every listener. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect as connectTcp } from 'node:net';
import type { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { createAccount } from '@nats-io/nkeys';
import { connect, jwtAuthenticator } from '@nats-io/transport-node';
import { generate } from 'mqtt-packet';
import { WebSocket } from 'ws';
import { waitFor } from '../harness/wait-for.ts';
import { freePorts } from '../harness/free-ports.ts';
import { createTestUser, TestOperator, type TestUser } from '../harness/operator.ts';
import { type Servers, startServers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

const HOST = '127.0.0.1';
const CONNECT = 'CONNECT {"user":"joe","pass":"joe"}\r\nPING\r\n';
const UNAVAILABLE = /^INFO [^\r]*\r\n-ERR 'Login Service Unavailable'\r\n$/;
const GOING_AWAY = 1001;

function answerTo(port: number, input: string | Buffer): Promise<Buffer> {
  const socket: Duplex = connectTcp(port, HOST);
  socket.write(input);
  return buffer(socket);
}

async function overWebSocket(port: number): Promise<[number, string]> {
  const socket = new WebSocket(`ws://${HOST}:${port}`);
  let received = '';
  socket.on('message', (data: Buffer) => (received += data.toString()));
  await once(socket, 'open');
  socket.send(CONNECT);
  const [status] = (await once(socket, 'close')) as [number];
  return [status, received];
}

test('while the callout service is away, no listener refuses a login, or accepts one', async () => {
  const [webPort, leafPort] = (await freePorts(2)) as [number, number];
  const config = `accounts { AUTH { users: [{ user: auth, password: auth }] }, APP {} }
    authorization { timeout: 2, auth_callout { issuer: ${createAccount().getPublicKey()}, auth_users: [auth], account: AUTH } }
    websocket { listen: "${HOST}:${webPort}", no_tls: true }
    leafnodes { listen: "${HOST}:${leafPort}" }
    console: messages`;
  const servers = await startServers({ nodes: 1, mqtt: '', config });
  const { port, mqttPort, monitorPort } = servers.first;
  const device = (protocolVersion: 4 | 5): Buffer =>
    generate({ cmd: 'connect', protocolVersion, clientId: 'device', username: 'joe', password: Buffer.from('joe') });
  try {
    const [client, leaf, [status, web], old, modern, page] = await Promise.all([
      answerTo(port, CONNECT),
      answerTo(leafPort, CONNECT),
      overWebSocket(webPort),
      answerTo(mqttPort, device(4)),
      answerTo(mqttPort, device(5)),
      fetch(`http://${HOST}:${monitorPort}/console/do/login`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json', Authorization: `Basic ${btoa('joe:joe')}` },
        body: '{}',
      }),
    ]);
    for (const received of [client, web]) assert.match(received.toString(), UNAVAILABLE);
    assert.match(leaf.toString(), /^INFO [^\r]*\r\n$/);
    assert.deepEqual([status, old[3], [...modern.subarray(3)], page.status], [GOING_AWAY, 3, [0x88, 0], 503]);
  } finally {
    await servers.stop();
  }
});

test('a login that still waits when the server stops gets an error', async () => {
  const config = `accounts { AUTH { users: [{ user: auth, password: auth }] } }
    authorization { timeout: 30, auth_callout { issuer: ${createAccount().getPublicKey()}, auth_users: [auth], account: AUTH } }`;
  const servers = await startServers({ nodes: 1, config });
  try {
    const service = await connect({ servers: servers.first.url, user: 'auth', pass: 'auth', reconnect: false });
    const requests = service.subscribe('$SYS.REQ.USER.AUTH');
    await service.flush();
    const answer = answerTo(servers.first.port, CONNECT);
    await waitFor('the request to the service', () => requests.getReceived() > 0);
    await servers.stop();
    assert.match((await answer).toString(), /\r\n-ERR 'Login Service Unavailable'\r\n$/);
  } finally {
    await servers.stop();
  }
});

async function outcomeOf({ jwt, key }: TestUser, servers: Servers): Promise<string> {
  const authenticator = jwtAuthenticator(jwt, key.getSeed());
  return connect({ servers: servers.first.url, authenticator, reconnect: false }).then(
    (connection) => connection.close().then(() => 'accepted'),
    (error: unknown) => (/Authentication|Authorization/i.test(String(error)) ? 'refused' : 'closed'),
  );
}

test('a URL resolver that fails leaves a login undecided, and one that lacks the account refuses it', async () => {
  const [operator, account] = [new TestOperator(), createAccount()];
  const claims = await operator.account('APP', account);
  let status = 0;
  const http = createServer((request, response) => {
    if (status === 0) request.destroy();
    else response.writeHead(status).end(claims);
  });
  await once(http.listen(0, HOST), 'listening');
  const resolver = `URL("http://${HOST}:${(http.address() as AddressInfo).port}/")`;
  const servers = await startServers({ nodes: 1, config: await operator.config({}, { resolver }) });
  try {
    const user = await createTestUser(account);
    const outcomes: string[] = [];
    for (status of [0, 503, 429, 404, 200]) outcomes.push(await outcomeOf(user, servers));
    assert.deepEqual(outcomes, ['closed', 'closed', 'closed', 'refused', 'accepted']);
  } finally {
    await servers.stop();
    http.close();
  }
});

test('a cache refuses an account only when a resolver says that it is unknown', async () => {
  const operator = new TestOperator();
  const resolver = `{ type: cache, dir: "${temporaryDirectory('cache')}", timeout: "500ms" }`;
  const servers = await startServers({ nodes: 1, config: await operator.config({}, { resolver }) });
  try {
    const user = await createTestUser(createAccount());
    assert.equal(await outcomeOf(user, servers), 'closed');
    const { jwt, key } = await createTestUser(operator.system);
    const service = await connect({ servers: servers.first.url, authenticator: jwtAuthenticator(jwt, key.getSeed()) });
    service.subscribe('$SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP', { callback: (_error, message) => void message.respond() });
    await service.flush();
    assert.equal(await outcomeOf(user, servers), 'refused');
    await service.close();
  } finally {
    await servers.stop();
  }
});

test('a cache keeps its accounts when no resolver answers their renewal', async () => {
  const operator = new TestOperator();
  const resolver = `{ type: cache, dir: "${temporaryDirectory('cache')}", timeout: "20ms", ttl: "50ms" }`;
  const servers = await startServers({ nodes: 1, config: await operator.config({}, { resolver }) });
  try {
    const user = await createTestUser(operator.system);
    const authenticator = jwtAuthenticator(user.jwt, user.key.getSeed());
    const silent = await connect({ servers: servers.first.url, authenticator });
    const lookups = silent.subscribe('$SYS.REQ.ACCOUNT.*.CLAIMS.LOOKUP');
    await waitFor('several renewals', () => lookups.getReceived() >= 4);
    await silent.flush();
    await silent.close();
  } finally {
    await servers.stop();
  }
});
