/** `startServer` as its users call it: options, failed starts, and the life of one node. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { test } from 'node:test';
import { jetstreamManager } from '@nats-io/jetstream';
import { connect, type NodeConnectionOptions } from '@nats-io/transport-node';
import { type Server, startServer } from '../../src/launcher/index.ts';
import { isFree, PortReservation } from '../../src/launcher/ports.ts';
import { freePorts } from '../harness/free-ports.ts';
import { PATIENT } from '../harness/patience.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { withProcesses } from '../harness/watched-process.ts';

const portOf = (url: string | undefined): number => Number(new URL(url!).port);

/** Stores one more message, and returns its sequence. */
async function store({ url }: Server, login: NodeConnectionOptions = {}): Promise<number> {
  const connection = await connect({ servers: url, ...login });
  try {
    const manager = await jetstreamManager(connection, PATIENT);
    await manager.streams.add({ name: 'S', subjects: ['s'] });
    return (await manager.jetstream().publish('s', 'text')).seq;
  } finally {
    await connection.close();
  }
}

test('a server keeps its port and data through a kill and a stop, and leaves nothing at the end', async () => {
  const server = await startServer();
  {
    await using scoped = server;
    assert.equal(await store(scoped), 1);
    await scoped.kill();
    assert.deepEqual([scoped.state, scoped.pid, await scoped.ended()], ['down', undefined, 'signal SIGKILL']);
    await scoped.start();
    assert.equal(await store(scoped), 2);
    scoped.freeze();
    assert.equal(scoped.state, 'frozen');
    await scoped.stop({ restartable: true });
    assert.equal(await scoped.ended(), 'exit code 0');
    await scoped.start();
    assert.equal(await store(scoped), 3);
    assert.equal(statSync(join(scoped.storeDir, 'jetstream', 'reserve')).blocks, 0, 'its reserve takes no space');
  }
  assert.equal(existsSync(dirname(server.storeDir)), false);
  assert.equal(await isFree(portOf(server.url)), true);
  await server.stop();
  await assert.rejects(server.start(), /can't start again/);
});

test('the store of a server without a name opens and is kept, and a second server on it gets the message of its lock', async () => {
  const storeDir = join(temporaryDirectory('launcher'), 'a "quoted" store');
  await withProcesses(async (start) => {
    await start('-p', '-1', '-js', '-sd', storeDir).logged('Server is ready');
  });
  {
    await using first = await startServer({ storeDir });
    await store(first);
    await assert.rejects(startServer({ storeDir }), /^Error: standalone ended with exit code 1 .*\n.*\[FTL\].* in use/);
  }
  await using second = await startServer({ storeDir });
  assert.equal(await store(second), 2);
});

test("a production configuration keeps its logins and settings, but not the machine's addresses and files", async () => {
  const folder = temporaryDirectory('launcher');
  const [port, httpPort, clusterPort, mqttPort, leafPort] = await freePorts(5);
  writeFileSync(join(folder, 'users.conf'), 'authorization { user: app, password: $SECRET }');
  const config = `
    server_name: production, port: ${port}, http: "0.0.0.0:${httpPort}", http_base_path: "/nats"
    log_file: "${folder}/log", pid_file: "${folder}/pid", ports_file_dir: "${folder}"
    jetstream { store_dir: "${folder}/store", max_file_store: 5MB }
    cluster { name: prod, port: ${clusterPort}, routes: ["nats://127.0.0.1:${clusterPort}"] }
    mqtt { port: ${mqttPort}, max_ack_pending: 7 }
    leafnodes { port: ${leafPort} }
    include users.conf`;
  writeFileSync(join(folder, 'server.conf'), config);
  const lines: string[] = [];
  await using server = await startServer({
    configFile: pathToFileURL(join(folder, 'server.conf')),
    name: 'hub',
    env: { SECRET: 'secret' },
    mqtt: true,
    websocket: true,
    monitoring: true,
    log: (line, name) => lines.push(`${name}: ${line}`),
  });
  await assert.rejects(store(server), /Authorization Violation/);
  assert.equal(await store(server, { user: 'app', pass: 'secret' }), 1);

  type Listening = Readonly<Record<string, unknown>>;
  const varz = (await (await fetch(`${server.monitoringUrl!}/varz`)).json()) as Listening &
    Record<'mqtt' | 'websocket' | 'leaf', Listening> & { readonly jetstream: { readonly config: Listening } };
  const hosts = [varz['host'], varz['http_host'], varz.mqtt['host'], varz.websocket['host'], varz.leaf['host']];
  assert.equal(varz['server_name'], 'hub');
  assert.deepEqual([...new Set(hosts)], ['127.0.0.1']);
  assert.deepEqual(
    [varz.mqtt['port'], varz.websocket['port'], varz.leaf['port']],
    [portOf(server.mqttUrl), portOf(server.websocketUrl), leafPort],
  );
  assert.deepEqual([varz.mqtt['max_ack_pending'], varz.jetstream.config['max_storage']], [7, 5 * 2 ** 20]);
  for (const named of [port, httpPort, clusterPort, mqttPort]) assert.equal(await isFree(named!), true);
  assert.deepEqual(readdirSync(folder).sort(), ['server.conf', 'users.conf']);
  assert.ok(lines.some((line) => /^hub: .*Listening for client connections/.test(line)));
});

test("a failed start rejects with the server's message, and leaves no folder", async () => {
  const error = await startServer({ config: '\nmax_paylod: 1' }).then(
    () => assert.fail('the server started'),
    (reason: unknown) => String(reason),
  );
  const [, folder] = /millrace: (.*)\/config\.txt:2:1: unknown field "max_paylod"/.exec(error) ?? assert.fail(error);
  assert.equal(existsSync(folder!), false);
  await assert.rejects(startServer({ executable: '/no/such/server' }), /\/no\/such\/server/);
  await assert.rejects(startServer({ timeoutMs: 1 }), /standalone was not ready after 1 ms/);
  await assert.rejects(startServer({ port: 70_000 }), /ports must be from 1 to 65535/);
  await assert.rejects(startServer({ config: '', configFile: 'a' }), /not both/);
  await assert.rejects(startServer({ port: 'any' as never }), /port must be the number of a port, .* but got 'any'/);
  await assert.rejects(startServer({ configFile: 'https://a/b' }), /configFile must be a path or a file: URL/);
});

test('options from untyped callers work or are warned of, a reload says why it fails, and methods can be passed on', async (t) => {
  const emitWarning = t.mock.method(process, 'emitWarning', () => undefined);
  const [port] = await freePorts(1);
  const untyped = { port: String(port), dataDir: 'data', mqtt: false, config: 'mqtt { port: 1883 }' };
  const server = await startServer(untyped as never);
  const { stop, reload, drain, dropClients }: Server = server;
  t.after(() => stop());
  assert.match(String(emitWarning.mock.calls[0]?.arguments[0]), /"dataDir". Did you mean "storeDir"/);
  assert.deepEqual([portOf(server.url), server.mqttUrl], [port, undefined]);

  const connection = await connect({ servers: server.url, reconnect: false });
  await dropClients();
  await connection.closed();

  await reload('authorization { token: secret }');
  await assert.rejects(reload('max_paylod: 1'), /keeps its configuration: .*unknown field "max_paylod"/);
  await drain();
  assert.equal(await server.ended(), 'exit code 0');
  await server.start();
  await assert.rejects(store(server), /Authorization Violation/);
  assert.equal(await store(server, { token: 'secret' }), 1);
});

test("fake timers and the parent's NODE_OPTIONS don't reach a start or a stop", async (t) => {
  const former = process.env['NODE_OPTIONS'];
  process.env['NODE_OPTIONS'] = '--require /no/such/loader.cjs';
  t.after(() => (process.env['NODE_OPTIONS'] = former ?? ''));
  t.mock.timers.enable();
  await using server = await startServer();
  assert.equal(server.state, 'running');
});

test('reservations never share a port, although nothing listens on their ports', async () => {
  const reservations = Array.from({ length: 400 }, () => new PortReservation());
  const ports = await Promise.all(reservations.map((reservation) => reservation.add()));
  for (const reservation of reservations) reservation.release();
  assert.equal(new Set(ports).size, ports.length);
});
