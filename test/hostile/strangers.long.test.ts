/** Strangers at the ports of a real server, and what its log tells about those that it refuses. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect as connectTcp, createServer, type Socket } from 'node:net';
import { json } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '@nats-io/transport-node';
import { silentLogger } from '../../src/base/logger.ts';
import type { NodeId } from '../../src/base/brand.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { GrpcEndpoint } from '../../src/cluster/transport/grpc-endpoint.ts';
import { OLDEST_PROTOCOL_VERSION, PROTOCOL_VERSION } from '../../src/cluster/wire/versions.ts';
import { freePorts } from '../harness/free-ports.ts';
import { PATIENT } from '../harness/patience.ts';
import { type Servers, startServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { RawClient } from '../rig/raw-client.ts';

const CONFIG = `console: actions, system_account: SYS, authorization { timeout: 30 }
accounts {
  APP {
    jetstream: enabled, limits { max_payload: 600 }, mappings { "orders.old": "orders.new", "orders.bait": "orders.secret" }
    users: [{ user: anna, password: a, permissions { publish { deny: orders.secret }, subscribe { deny: payroll } } }, { user: nameless }]
  }
  SYS { users: [{ user: sys, password: s }] }
}`;
let servers: Servers;

before(async () => {
  servers = await startServers({
    nodes: 2,
    config: CONFIG,
    cluster: 'authorization { user: r, password: p, timeout: 0.5 }',
  });
});
after(() => servers.stop('SIGKILL'));

function logged(pattern: RegExp): Promise<unknown> {
  return waitFor(`a line like ${String(pattern)}`, async () => pattern.test(await servers.first.log()));
}

async function clusterPort(): Promise<number> {
  return (await servers.first.document<{ cluster: { cluster_port: number } }>('/varz')).cluster.cluster_port;
}

function silentConnections(port: number, count: number): Socket[] {
  return Array.from({ length: count }, () =>
    connectTcp(port, '127.0.0.1')
      .on('error', () => undefined)
      .resume(),
  );
}

function greetWithWrongPassword(port: number): Promise<unknown> {
  const node = 'guesser' as NodeId;
  const endpoint = new GrpcEndpoint({
    node,
    clusterName: '',
    listen: { host: '', port: 0 },
    runtime: new SystemRuntime(),
    logger: silentLogger,
  });
  const from = {
    node,
    address: '127.0.0.1:1',
    instance: 'i',
    version: '1.0.0',
    metaId: '',
    clientUrls: [],
    tags: [],
    jetstream: false,
    expectedNodes: 0,
    applyLevel: 0,
  };
  const hello = {
    protocol: PROTOCOL_VERSION,
    oldestProtocol: OLDEST_PROTOCOL_VERSION,
    cluster: '',
    secret: 'r:guess',
    from,
    to: '',
    link: undefined,
    session: 0,
  };
  return endpoint.greet(`127.0.0.1:${port}`, { hello, prove: () => hello });
}

test('a probe that connects and closes causes no event and no line, while a refused login causes both', async () => {
  const sys = await connect({ servers: servers.first.url, user: 'sys', pass: 's', ...PATIENT });
  const reasons: unknown[] = [];
  sys.subscribe('$SYS.ACCOUNT.*.DISCONNECT', {
    callback: (_error, event) => void reasons.push(event.json<{ reason: string }>().reason),
  });
  await sys.flush();
  await once(connectTcp(servers.first.port, '127.0.0.1').resume().end(), 'close');
  await assert.rejects(connect({ servers: servers.first.url, user: 'nameless', pass: 'guess', reconnect: false }));
  await waitFor('an event', () => reasons.length > 0);
  await sys.close();
  assert.deepEqual(reasons, ['Authentication Failure']);
  await logged(/127.0.0.1:\d+ - cid:\d+ - authentication error - User "nameless" - the user has no password/);
  await logged(/Users without a password log in by their name alone.*nameless/);
  assert.equal((await servers.first.log()).match(/ - cid:/g)?.length, 1);
});

test('the log names the user, account, address and subject of a refusal, and why a client was closed', async () => {
  const anna = await RawClient.connect(servers.first.url, { user: 'anna', pass: 'a', name: 'billing' });
  anna.send(`SUB payroll 1\r\n${'PUB orders.secret 0\r\n\r\n'.repeat(1000)}PUB large 601\r\n`);
  const client = String.raw`127.0.0.1:\d+ - cid:\d+ - "billing" - "APP/user:anna" - `;
  await logged(new RegExp(`${client}maximum payload exceeded`));
  await logged(new RegExp(`${client}Subscription Violation - Subject "payroll"`));
  const violations = (await servers.first.log()).match(
    new RegExp(`${client}Publish Violation - Subject "orders.secret"`, 'g'),
  );
  assert.ok(violations !== null && violations.length <= 20);
});

test("a publish from the console meets the account's mappings, limits and permissions", async () => {
  const anna = await connect({ servers: servers.first.url, user: 'anna', pass: 'a', ...PATIENT });
  await anna.request(
    '$JS.API.STREAM.CREATE.ORDERS',
    '{"name":"ORDERS","subjects":["orders.*"],"num_replicas":2}',
    PATIENT,
  );
  const publish = async (subject: string, bytes: number): Promise<number> => {
    const headers = { authorization: `Basic ${btoa('anna:a')}`, 'content-type': 'application/json' };
    const body = JSON.stringify({ stream: 'ORDERS', subject, headers: '', data: btoa('x'.repeat(bytes)) });
    return (
      await fetch(`http://127.0.0.1:${servers.first.monitorPort}/console/do/publish`, { method: 'POST', headers, body })
    ).status;
  };
  assert.deepEqual(
    [await publish('orders.old', 1), await publish('orders.bait', 1), await publish('orders.new', 601)],
    [200, 403, 413],
  );
  const info = await anna.request('$JS.API.STREAM.INFO.ORDERS', '{"subjects_filter":">"}', PATIENT);
  await anna.close();
  assert.deepEqual(info.json<{ state: { subjects: object } }>().state.subjects, { 'orders.new': 1 });
  await logged(/group.leader .*account=APP stream=ORDERS/);
});

test('probes are answered while more strangers wait at the monitoring port than it has places', async () => {
  const strangers = silentConnections(servers.first.monitorPort, 300);
  await logged(/connection.evicted listener=monitoring/);
  // A probe has a connection of its own. `fetch` would reuse an idle one, which the strangers may just have evicted.
  const probe = get(`http://127.0.0.1:${servers.first.monitorPort}/healthz`, { agent: false });
  const [response] = (await once(probe, 'response')) as [IncomingMessage];
  assert.deepEqual(await json(response), { status: 'ok' });
  for (const socket of strangers) socket.destroy();
});

test('a call that found no peer leaves no silent connection at one that starts a moment later', async (t) => {
  const [port] = await freePorts(1);
  // The first call is slow enough to outlast a late attempt.
  for (let call = 0; call < 2; call++) await assert.rejects(greetWithWrongPassword(port!));
  await delay(20);
  let connections = 0;
  const peer = createServer((socket) => {
    connections++;
    socket.destroy();
  }).listen(port, '127.0.0.1');
  t.after(() => peer.close());
  await delay(200);
  assert.equal(connections, 0);
});

test('the cluster port closes silent connections, logs a wrong password, and keeps its links meanwhile', async () => {
  const port = await clusterPort();
  const strangers = silentConnections(port, 300);
  await waitFor('the end of all silent connections', () => strangers.every(({ closed }) => closed));
  await assert.rejects(greetWithWrongPassword(port));
  await logged(/\[WRN\] peer.refused .*node=guesser reason="the cluster's user or password is wrong"/);
  assert.doesNotMatch(await servers.first.log(), /peer.down/);
});

test('a lost node, and the stream that stops with it, are warnings', async () => {
  await servers.nodes[1]!.kill('SIGKILL');
  await logged(/\[WRN\] peer.down peer=n2/);
  await logged(/\[WRN\] stream.stopped account=APP stream=ORDERS nodesDown=\["n2"\]/);
});
