/**
 * A cluster gets a marked secret in each place that takes one, and marked messages. No mark may show in anything that
 * it serves or logs, except that the trace level shows messages, which is its purpose.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect as connectTcp } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { createAccount, createUser } from '@nats-io/nkeys';
import { connect, headers, type NatsConnection } from '@nats-io/transport-node';
import { freePorts } from '../harness/free-ports.ts';
import { TestOperator } from '../harness/operator.ts';
import { PATIENT } from '../harness/patience.ts';
import { MILLRACE, ServerProcess, Servers } from '../harness/server-process.ts';
import { fastTemporaryFolder } from '../harness/store-folders.ts';
import { waitFor } from '../harness/wait-for.ts';

const SECRET = 'hush4711';
const DATA = 'private0815';
const SEED = Buffer.from(createUser().getSeed()).toString();
const DOCUMENTS = [
  'varz',
  'connz',
  'routez',
  'subsz',
  'gatewayz',
  'leafz',
  'accountz',
  'jsz',
  'healthz',
  'ipqueuesz',
  'raftz',
];
const DETAILS = {
  auth: true,
  subs: true,
  subscriptions: true,
  accounts: true,
  streams: true,
  consumers: true,
  consumer: true,
  config: true,
  raft: true,
  details: true,
};
const VIEWS = [
  'servers',
  'streams',
  'consumers',
  'connections',
  'stream',
  'consumer',
  'subscribers',
  'blockedKeys',
  'history',
];
const PATHS = [
  ...[...DOCUMENTS, '', 'accstatz', 'debug/vars', 'metrics', 'console'].map(
    (path) => `/${path}?${Object.keys(DETAILS).join('=1&')}=1`,
  ),
  '/connz?auth=1&state=closed',
  '/accountz?acc=APP',
  ...VIEWS.map((view) => `/console/data/${view}?account=APP&stream=JOBS&consumer=worker`),
];

function assertUnmarked(texts: readonly string[], marks: readonly string[]): void {
  for (const text of texts) {
    for (const mark of marks) {
      const at = text.indexOf(mark);
      assert.ok(at < 0, `shown: ${text.slice(Math.max(0, at - 300), at + 50)}`);
    }
  }
}

async function pages({ monitorPort }: ServerProcess): Promise<string[]> {
  return Promise.all(
    PATHS.map(async (path) => `${path}: ${await (await fetch(`http://127.0.0.1:${monitorPort}${path}`)).text()}`),
  );
}

/** Makes a reload that changes `before`, and waits for `outcome` in the log. */
async function reloadWith(
  node: ServerProcess,
  config: string,
  before: string,
  outcome = 'Failed to reload',
): Promise<void> {
  assert.ok(config.includes(before));
  const count = async (): Promise<number> => (await node.log()).split(outcome).length;
  const earlier = await count();
  await writeFile(node.configFile, config.replace(before, `${before}2`));
  process.kill(node.pid!, 'SIGHUP');
  await waitFor(outcome, async () => (await count()) > earlier);
}

async function runMarkedJobs(app: NatsConnection): Promise<void> {
  const call = async (subject: string, body: object): Promise<boolean> => {
    const answer = await app.request(`$JS.API.${subject}`, JSON.stringify(body), PATIENT);
    return !('error' in answer.json<object>());
  };
  await waitFor('the stream', () => call('STREAM.CREATE.JOBS', { name: 'JOBS', subjects: ['jobs'], num_replicas: 2 }));
  const config = {
    durable_name: 'worker',
    ack_policy: 'explicit',
    metadata: { 'millrace.order_by': 'header:Customer', 'millrace.order_window': '2' },
  };
  assert.ok(await call('CONSUMER.CREATE.JOBS.worker', { stream_name: 'JOBS', config }));
  const keyed = headers();
  keyed.set('Customer', DATA);
  for (let i = 0; i < 3; i++) await app.request('jobs', DATA, { ...PATIENT, headers: keyed });
  app.publish('$JS.API.CONSUMER.MSG.NEXT.JOBS.worker', '3', { reply: app.subscribe('pulled').getSubject() });
  app.publish('forbidden', DATA);
  await waitFor('a blocked key', async () =>
    (await app.request('$JS.API.CONSUMER.INFO.JOBS.worker', '', PATIENT)).string().includes(DATA),
  );
}

test('no secret and no message shows in a page, a system request, an event, an error or the log', async () => {
  const directory = await mkdtemp(join(fastTemporaryFolder(), 'millrace-'));
  const ports = await freePorts(12);
  const [routeA, routeB, leaf, webSocket, closed] = ports.slice(6);
  const node = (name: string, at: number): ServerProcess =>
    new ServerProcess({
      name,
      port: ports[at]!,
      monitorPort: ports[at + 1]!,
      directory,
      binary: MILLRACE,
      env: { APP_PASSWORD: `app-${SECRET}` },
    });
  const [a, b, lone] = [node('a', 0), node('b', 2), node('lone', 4)];
  const route = (port: number | undefined): string => `nats://route:route-${SECRET}@127.0.0.1:${port}`;
  const basics = ({ name, port, monitorPort }: ServerProcess): string =>
    `server_name: ${name}, listen: "127.0.0.1:${port}", http: "127.0.0.1:${monitorPort}", debug: true, trace: true\n`;
  const member = (each: ServerProcess): string => `${basics(each)}
    jetstream { store_dir: "${join(directory, each.name)}", key: "key-${SECRET}" }
    console: actions, system_account: SYS
    accounts {
      APP { jetstream: enabled, users: [{ user: app, password: $APP_PASSWORD, permissions { publish { deny: forbidden } } }] }
      SYS { users: [{ user: sys, password: "sys-${SECRET}" }] }
    }\n`;
  const ofA = `${member(a)}
    cluster { name: c, listen: "127.0.0.1:${routeA}", authorization { user: route, password: "route-${SECRET}" }, routes: ["${route(routeB)}"] }
    leafnodes { listen: "127.0.0.1:${leaf}", authorization { user: leaf, password: "leaf-${SECRET}", account: APP } }`;
  const ofLone = `${basics(lone)}
    websocket { listen: "127.0.0.1:${webSocket}", no_tls: true, authorization { token: "web-${SECRET}" } }
    leafnodes { remotes: [
      { url: "nats://leaf:leaf-${SECRET}@127.0.0.1:${leaf}" }
      { url: "nats://token-${SECRET}@127.0.0.1:${leaf}" }
      { url: "ws://127.0.0.1:${closed}", nkey: ${SEED}, proxy { url: "http://127.0.0.1:${closed}", username: p, password: "proxy-${SECRET}" } }
    ] }`;
  b.flags = ['--cluster_name', 'c', `--cluster=${route(routeB)}`, '--routes', `${route(routeA)},${route(routeB)}`];
  lone.flags = ['--user', 'u', '--pass', `flag-${SECRET}`];
  await Promise.all([
    writeFile(a.configFile, ofA),
    writeFile(b.configFile, member(b)),
    writeFile(lone.configFile, ofLone),
  ]);
  const servers = new Servers([a, b, lone], directory);
  const connections: NatsConnection[] = [];
  try {
    await servers.start();
    const sys = await connect({ servers: a.url, user: 'sys', pass: `sys-${SECRET}`, ...PATIENT });
    const app = await connect({ servers: b.url, user: 'app', pass: `app-${SECRET}`, ...PATIENT });
    connections.push(sys, app);
    const shown: string[] = [];
    sys.subscribe('>', {
      callback: (_error, { subject, data }) => void shown.push(`${subject}: ${Buffer.from(data).toString()}`),
    });
    await runMarkedJobs(app);
    await assert.rejects(connect({ servers: a.url, user: 'app', pass: `wrong-${SECRET}`, reconnect: false }));
    connectTcp(a.port, '127.0.0.1').resume().end(`CONNECT {"nkey":"${SEED}"}\r\n`);
    const authorization = `Basic ${Buffer.from(`app:wrong-${SECRET}`).toString('base64')}`;
    await fetch(`http://127.0.0.1:${a.monitorPort}/console/do/login`, {
      method: 'POST',
      headers: { authorization, 'content-type': 'application/json' },
      body: '{}',
    });
    await waitFor(
      'both leaf remotes having tried',
      async () =>
        /Leafnode connection created/.test(await a.log()) && /lid:\d+ - authentication error/.test(await a.log()),
    );
    await reloadWith(a, ofA, `key-${SECRET}`);
    const ids = await Promise.all(
      [a, b].map(async (each) => (await each.document<{ server_id: string }>('/varz')).server_id),
    );
    const requests = [
      ...ids.flatMap((id) =>
        [...DOCUMENTS, 'expvarz', 'statsz', 'idz'].map((name) => `SERVER.${id}.${name.toUpperCase()}`),
      ),
      `SERVER.${ids[0]}.RELOAD`,
      ...['CONNZ', 'JSZ', 'INFO', 'SUBSZ', 'LEAFZ'].map((name) => `ACCOUNT.APP.${name}`),
    ];
    for (const request of requests)
      shown.push((await sys.request(`$SYS.REQ.${request}`, JSON.stringify(DETAILS), PATIENT)).string());
    for (const each of servers.nodes) shown.push(...(await pages(each)));
    assert.ok(shown.some((text) => /"fullest_key": \{\s+"key": "\[REDACTED\]"/.test(text)));
    assert.ok(shown.some((text) => /"--pass",\s+"\[REDACTED\]"/.test(text)));
    const lines = (await Promise.all(servers.nodes.map((each) => each.log()))).join('').split('\n');
    assertUnmarked([...shown, ...lines], [SECRET, SEED]);
    assertUnmarked([...shown, ...lines.filter((line) => !line.includes('[TRC]'))], [DATA]);
  } finally {
    await Promise.all(connections.map((connection) => connection.close()));
    await servers.stop('SIGKILL');
  }
});

test("the login in a resolver's URL, a token given as a flag and a misplaced seed are not shown", async () => {
  const directory = await mkdtemp(join(fastTemporaryFolder(), 'millrace-'));
  const [port, monitorPort, closed] = (await freePorts(3)) as [number, number, number];
  const node = new ServerProcess({ name: 'n', port, monitorPort, directory, binary: MILLRACE, env: {} });
  const resolver = `URL("http://resolver:url-${SECRET}@127.0.0.1:${closed}/")`;
  const config = `listen: "127.0.0.1:${port}", http: "127.0.0.1:${monitorPort}", debug: true\n${await new TestOperator().config({}, { resolver })}`;
  try {
    await writeFile(node.configFile, config);
    node.start();
    await node.ready();
    await reloadWith(node, config, `url-${SECRET}`, 'Reloaded server configuration');
    const seed = Buffer.from(createAccount().getSeed()).toString();
    await writeFile(
      node.configFile,
      `authorization { auth_callout { issuer: ${seed}, auth_users: [a] } }\ncluster { port: 1, routes: ["no url://u:${SECRET}@h"] }`,
    );
    const { stdout, stderr } = spawnSync(MILLRACE, ['-t', '-c', node.configFile, '--auth', SECRET], {
      encoding: 'utf8',
    });
    assert.match(stdout + stderr, /valid public account nkey/);
    assertUnmarked([...(await pages(node)), await node.log(), stdout, stderr], [SECRET, seed]);
  } finally {
    await node.kill('SIGKILL');
    await rm(directory, { recursive: true, force: true });
  }
});
