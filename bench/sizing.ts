/** `npm run bench -- sizing`: the heap and buffers that one node retains for each subject, id, consumer and so on. */
import { connect, headers } from 'nats';
import { startServers } from '../test/harness/server-process.ts';
import { RetentionMeter } from '../test/rig/checkers/retained.ts';
import { RawClient } from '../test/rig/raw-client.ts';

const MESSAGES = 50_000;
const AT_ONCE = 1000;
const TIMEOUT_MS = 120_000;
const HOUR_NS = 3600e9;

const meter = new RetentionMeter();
// A small limit keeps caches small, which would otherwise grow with the first rows.
const servers = await startServers({ nodes: 1, env: { ...meter.env, MILLRACE_MEMORY_LIMIT: String(2 ** 28) } });
const connection = await connect({ servers: servers.urls });

async function request(subject: string, body: object | string, id?: string): Promise<void> {
  const lines = id === undefined ? undefined : headers();
  lines?.set('Nats-Msg-Id', id ?? '');
  const payload = typeof body === 'string' ? body : JSON.stringify(body);
  const reply = await connection.request(subject, payload, { timeout: TIMEOUT_MS, ...(lines && { headers: lines }) });
  if ('error' in reply.json<object>()) throw new Error(`${subject}: ${reply.string()}`);
}

function addStream(name: string): Promise<void> {
  return request(`$JS.API.STREAM.CREATE.${name}`, { name, subjects: [`${name}.>`], duplicate_window: HOUR_NS });
}

function addConsumer(name: string, config: object): Promise<void> {
  const common = { durable_name: name, ack_policy: 'explicit' };
  return request(`$JS.API.CONSUMER.CREATE.S.${name}`, { stream_name: 'S', config: { ...common, ...config } });
}

async function times(count: number, task: (number: number) => Promise<unknown>): Promise<void> {
  for (let from = 0; from < count; from += AT_ONCE) {
    await Promise.all(Array.from({ length: Math.min(AT_ONCE, count - from) }, (_, i) => task(from + i)));
  }
}

async function client(commands: string): Promise<void> {
  const raw = await RawClient.connect(servers.first.url);
  raw.send(commands);
  await raw.flush();
}

async function receiveWithoutAcks(): Promise<void> {
  const messages = connection.subscribe('pending', { max: MESSAGES });
  await addConsumer('pending', { deliver_subject: 'pending', max_ack_pending: -1, ack_wait: HOUR_NS });
  for await (const message of messages)
    if (message.reply === undefined) throw new Error('a delivery has no ack subject');
}

const twenty = (number: number): string => `S.${String(number).padStart(18, '0')}`;
const subscriptions = Array.from({ length: 10_000 }, (_, sid) => `SUB ${twenty(sid)} ${sid}\r\n`).join('');
const ROWS: readonly (readonly [what: string, count: number, add: (count: number) => Promise<unknown>])[] = [
  ['message, to subtract from the next two', MESSAGES, (count) => times(count, () => request(twenty(0), ''))],
  ['subject of 20 bytes', MESSAGES, (count) => times(count, (n) => request(twenty(n), ''))],
  ['message id of 20 bytes', MESSAGES, (count) => times(count, (n) => request(twenty(0), '', twenty(n)))],
  ['pending ack', MESSAGES, receiveWithoutAcks],
  ['consumer', 1000, (count) => times(count, (n) => addConsumer(`c${n}`, { filter_subject: twenty(n + 1) }))],
  ['stream', 200, (count) => times(count, (n) => addStream(`S${n}`).then(() => request(`S${n}.a`, '')))],
  ['connection', 300, (count) => times(count, () => client(''))],
  ['subscription', 10_000, () => client(subscriptions)],
];

try {
  await addStream('S');
  await times(MESSAGES / 5, () => request(twenty(0), ''));
  let before = await meter.measure(servers.first);
  console.log('bytes for each'.padEnd(42), 'heap'.padStart(8), 'buffers'.padStart(8));
  for (const [what, count, add] of ROWS) {
    await add(count);
    const after = await meter.measure(servers.first);
    const each = (key: 'heapBytes' | 'bufferBytes'): string =>
      ((after[key] - before[key]) / count).toFixed(0).padStart(8);
    console.log(what.padEnd(42), each('heapBytes'), each('bufferBytes'));
    before = after;
  }
} finally {
  await connection.close();
  await servers.stop('SIGKILL');
  meter.close();
}
