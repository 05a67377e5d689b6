/**
 * Tests nodes that were killed and start again: while they recover, no answer denies that an acknowledged message
 * exists.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, type NatsConnection } from 'nats';
import { PATIENT } from '../harness/patience.ts';
import { withServers, type ServerProcess, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

const MESSAGES = 4_000;
/** The number of messages published at a time; each round becomes one or a few log entries. */
const ROUND = 5;
const PAYLOAD_BYTES = 100;
/** The timeout of each request. They are sent one after another while the node starts, and for a while after. */
const ATTEMPT_MS = 5000;

interface Answers {
  found: number;
  unavailable: number;
  readonly wrong: string[];
}

async function publishAll(connection: NatsConnection): Promise<void> {
  const stream = connection.jetstream(PATIENT);
  const payload = new Uint8Array(PAYLOAD_BYTES);
  for (let sent = 0; sent < MESSAGES; sent += ROUND) {
    await Promise.all(Array.from({ length: ROUND }, (_, at) => stream.publish(`s.${sent + at}`, payload)));
  }
}

/**
 * Sends every kind of read request for acknowledged messages until the node reports that it is ready, and once more
 * after that.
 */
async function askWhileStarting(node: ServerProcess, answers: Answers): Promise<void> {
  const connection = await waitFor(`${node.name} accepting clients`, () =>
    connect({ servers: node.url, ignoreClusterUpdates: true, reconnect: false }).catch(() => undefined),
  );
  const ask = async (subject: string, request: object | undefined, isRight: (answer: string) => boolean) => {
    const body = request && JSON.stringify(request);
    const reply = await connection.request(subject, body, { timeout: ATTEMPT_MS }).catch(() => undefined);
    const status = reply?.headers?.code ?? 0;
    const text = reply?.string() ?? '';
    if (reply === undefined || status === 503 || text.includes('"code":503')) answers.unavailable++;
    else if (status === 0 && isRight(text)) answers.found++;
    else answers.wrong.push(`${node.name}: ${subject} ${body ?? ''}: ${status} ${text.slice(0, 100)}`);
  };
  const isMessage = (text: string): boolean => text.length === PAYLOAD_BYTES;
  let wasReady = false;
  for (;;) {
    await Promise.all([
      ask('$JS.API.DIRECT.GET.S', { seq: MESSAGES }, isMessage),
      ask(`$JS.API.DIRECT.GET.S.s.${MESSAGES - 1}`, undefined, isMessage),
      ask('$JS.API.DIRECT.GET.S', { multi_last: [`s.${MESSAGES - 2}`] }, isMessage),
      ask('$JS.API.STREAM.INFO.S', undefined, (text) => text.includes(`"messages":${MESSAGES}`)),
      ask('$JS.API.STREAM.MSG.GET.S', { seq: MESSAGES }, (text) => text.includes(`"seq":${MESSAGES}`)),
      ask('$JS.API.CONSUMER.INFO.S.C', undefined, (text) => text.includes(`"num_pending":${MESSAGES}`)),
    ]);
    if (wasReady) break;
    wasReady = (await fetch(`http://127.0.0.1:${node.monitorPort}/healthz`)).status === 200;
  }
  await connection.close();
}

async function restart(servers: Servers, nodes: readonly ServerProcess[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.kill('SIGKILL')));
  const answers: Answers = { found: 0, unavailable: 0, wrong: [] };
  for (const node of nodes) node.start();
  await Promise.all(nodes.map((node) => askWhileStarting(node, answers)));
  assert.deepEqual(answers.wrong, []);
  assert.ok(answers.found >= 6 * nodes.length, `${answers.found} found, ${answers.unavailable} unavailable`);
  await Promise.all(servers.nodes.map((node) => node.ready()));
}

test('a node that restarts, alone or with all others, never reports an acknowledged message as missing', async () => {
  await withServers({ nodes: 3, jetstream: 'sync_interval: 10s' }, async (servers) => {
    const connection = await connect({ servers: servers.first.url });
    const manager = await connection.jetstreamManager(PATIENT);
    await manager.streams.add({ name: 'S', subjects: ['s.*'], num_replicas: 3, allow_direct: true });
    await manager.consumers.add('S', { durable_name: 'C' });
    await publishAll(connection);
    await connection.close();
    await restart(servers, [servers.nodes[1]!]);
    await restart(servers, servers.nodes);
  });
});
