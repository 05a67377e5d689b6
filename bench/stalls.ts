/**
 * `npm run bench -- stalls [keys|crowd]`: the most processor time that one node's event loop uses during a PING, while it
 * handles requests whose work follows the size of something. `keys`: a stream with 5,000,000 subjects. `crowd`: 10,000
 * consumers, 2,000 streams and 2,000 connections. SCALE (default 1) multiplies these numbers. Fails if a stall is
 * longer than five yardsticks.
 */
import { connect, type NatsConnection } from 'nats';
import { startServers, type ServerProcess } from '../test/harness/server-process.ts';
import { StallProbe } from '../test/harness/stall-probe.ts';
import { RawClient } from '../test/rig/raw-client.ts';
import { MAX_STALL_YARDSTICKS, yardstickMs } from '../test/rig/yardstick.ts';
import { times } from './contest.ts';
import { runLoad } from './load-generator.ts';

const SCALE = Number(process.env['SCALE'] ?? 1);
const KEYS = Math.round(5_000_000 * SCALE);
const CONSUMERS = Math.round(10_000 * SCALE);
const STREAMS = Math.round(2_000 * SCALE);
const CONNECTIONS = Math.round(2_000 * SCALE);
const SUBSCRIPTIONS_EACH = 50;
const AT_ONCE = 20;
const TIMEOUT_MS = 300_000;
/** Errors come in the first bytes of an answer. Parsing all of a long one would take the processor from the server. */
const CHECKED_BYTES = 200;

type Step = readonly [name: string, run: () => Promise<unknown>];

class Client {
  readonly node: ServerProcess;
  readonly #connection: NatsConnection;

  constructor(node: ServerProcess, connection: NatsConnection) {
    this.node = node;
    this.#connection = connection;
  }

  async api(call: string, body: object = {}): Promise<void> {
    const { data } = await this.#connection.request(`$JS.API.${call}`, JSON.stringify(body), { timeout: TIMEOUT_MS });
    const start = Buffer.from(data.subarray(0, CHECKED_BYTES)).toString();
    if (start.includes('"error"')) throw new Error(`${call}: ${start}`);
  }

  consumer(stream: string, name: string, config: object): Promise<void> {
    const body = { stream_name: stream, config: { durable_name: name, ack_policy: 'explicit', ...config } };
    return this.api(`CONSUMER.CREATE.${stream}.${name}`, body);
  }

  async monitor(path: string): Promise<void> {
    const response = await fetch(`http://127.0.0.1:${this.node.monitorPort}${path}`);
    await response.arrayBuffer();
    if (!response.ok) throw new Error(`${path}: ${response.status}`);
  }
}

/** No summary decides the filter `k.*.a`, so it is compared with every subject. */
function keySteps(client: Client): Step[] {
  const config = { name: 'K', subjects: ['k.>'], max_msgs_per_subject: 1, allow_direct: true };
  const watcher = (name: string, filter: string): Promise<void> =>
    client.consumer('K', name, { deliver_policy: 'last_per_subject', filter_subject: filter });
  const list = (offset: number): Promise<void> => client.api('STREAM.INFO.K', { subjects_filter: 'k.>', offset });
  const write = (count: number): Promise<unknown> => runLoad('js', client.node.port, 'k.#.a', count, 16, 500, KEYS);
  const purge = (body: object): Promise<void> => client.api('STREAM.PURGE.K', body);
  return [
    [`write ${KEYS} keys`, () => client.api('STREAM.CREATE.K', config).then(() => write(KEYS))],
    ['watcher of all keys', () => watcher('all', 'k.>')],
    ['watcher with a wildcard in the middle', () => watcher('middle', 'k.*.a')],
    [
      'four watchers beside writes',
      () => Promise.all([write(KEYS / 50), times(4, AT_ONCE, (n) => watcher(`w${n}`, 'k.>'))]),
    ],
    ['a watcher reads', () => runLoad('pull', client.node.port, 'K', 'all', KEYS / 50, 500, 1)],
    ['consumer of everything, wildcard in front', () => client.consumer('K', 'front', { filter_subject: '*.*.a' })],
    ['subjects, first and middle page at once', () => Promise.all([list(0), list(KEYS / 2)])],
    ['deleted sequences', () => client.api('STREAM.INFO.K', { deleted_details: true })],
    ['direct get, last by wildcard', () => client.api('DIRECT.GET.K', { last_by_subj: '*.77.*' })],
    ['direct get, next by wildcard', () => client.api('DIRECT.GET.K', { next_by_subj: 'k.*.a', seq: KEYS / 2 })],
    ['direct get, last of many', () => client.api('DIRECT.GET.K', { multi_last: ['k.7.*', '*.9.a'] })],
    ['purge one key', () => purge({ filter: 'k.77.a' })],
    ['purge a fifth by sequence', () => purge({ seq: KEYS / 5 })],
    ['purge by filter, keep a fifth', () => purge({ filter: 'k.*.a', keep: KEYS / 5 })],
    ['purge everything', () => purge({})],
  ];
}

function crowdSteps(client: Client): Step[] {
  const stream = (name: string): Promise<void> =>
    client.api(`STREAM.CREATE.${name}`, { name, subjects: [`${name}.>`] });
  const subscriber = async (number: number): Promise<void> => {
    const subscriptions = Array.from({ length: SUBSCRIPTIONS_EACH }, (_, sid) => `SUB u.${number}.${sid} ${sid}\r\n`);
    (await RawClient.connect(client.node.url)).send(subscriptions.join(''));
  };
  const consumer = (number: number): Promise<void> =>
    client.consumer('C', `c${number}`, { filter_subject: `C.${number}` });
  const pages = [
    '/jsz?accounts=1&streams=1&consumers=1&config=1',
    '/metrics',
    '/healthz',
    '/raftz',
    '/varz',
    '/accstatz',
  ];
  return [
    [`create ${CONSUMERS} consumers`, () => stream('C').then(() => times(CONSUMERS, AT_ONCE, consumer))],
    [`create ${STREAMS} streams`, () => times(STREAMS, AT_ONCE, (number) => stream(`S${number}`))],
    [`open ${CONNECTIONS} connections`, () => times(CONNECTIONS, AT_ONCE, subscriber)],
    ['publish to all consumers', () => runLoad('js', client.node.port, 'C.#', CONSUMERS * 20, 16, 500, CONSUMERS)],
    ...['CONSUMER.NAMES.C', 'CONSUMER.LIST.C', 'STREAM.NAMES', 'STREAM.LIST', 'INFO'].map((call): Step => [
      call,
      () => client.api(call),
    ]),
    ...[...pages, '/connz?subs=1', '/connz?sort=subs', '/subsz?subs=1'].map((path): Step => [
      path,
      () => client.monitor(path),
    ]),
    ['purge by filter', () => client.api('STREAM.PURGE.C', { filter: 'C.*' })],
    ['delete the stream of the consumers', () => client.api('STREAM.DELETE.C')],
  ];
}

async function measure(steps: (client: Client) => Step[]): Promise<void> {
  const servers = await startServers({ nodes: 1 });
  const probe = new StallProbe(servers.first);
  const connection = await connect({ servers: servers.urls });
  try {
    await probe.take();
    console.log(row('', 'stall', 'yardsticks', 'took', 'resident'));
    for (const [name, run] of steps(new Client(servers.first, connection))) {
      const begin = performance.now();
      await run();
      const tookMs = performance.now() - begin;
      const stallMs = await probe.take();
      const stall = stallMs / yardstickMs();
      const resident = `${Math.round((await servers.first.residentBytes()) / 2 ** 20)} MiB`;
      console.log(row(name, `${stallMs.toFixed(0)} ms`, stall.toFixed(1), `${tookMs.toFixed(0)} ms`, resident));
      if (stall > MAX_STALL_YARDSTICKS) process.exitCode = 1;
    }
  } finally {
    await Promise.all([probe.stop(), connection.close()]);
    await servers.stop('SIGKILL');
  }
}

function row(name: string, ...cells: readonly string[]): string {
  return name.padEnd(50) + cells.map((cell) => cell.padStart(12)).join('');
}

const only = process.argv[2] ?? '';
if ('keys'.includes(only)) await measure(keySteps);
if ('crowd'.includes(only)) await measure(crowdSteps);
