/** Tests that real nodes serve thousands of clients or consumers that come and go at once, and keep nothing of them. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { needsProc } from '../harness/needs-proc.ts';
import { PATIENT } from '../harness/patience.ts';
import type { ServerProcess } from '../harness/server-process.ts';
import { dataBytes } from '../harness/store-size.ts';
import { waitFor } from '../harness/wait-for.ts';
import { metricsOf } from '../rig/clusters/local-nodes.ts';
import { crash } from '../rig/faults/outages.ts';
import { RawClient } from '../rig/raw-client.ts';
import { SteadyClient } from '../rig/steady-client.ts';
import { publishUntilAcked, type RunningNodes, withNodes } from './real-nodes.ts';

const CLIENTS = 5000;
const CONSUMERS = 50_000;
const MIB = 2 ** 20;
const SECOND_NS = 1e9;
/** On a busy machine, the last client of a storm waits for more than a minute. */
const STORM_MS = 300_000;
const ORDERED = {
  ack_policy: 'none',
  max_deliver: 1,
  flow_control: true,
  idle_heartbeat: 30 * SECOND_NS,
  mem_storage: true,
  num_replicas: 1,
};

/** Adds up all series of a metric on all nodes. */
async function total({ servers }: RunningNodes, metric: string): Promise<number> {
  const text = (await Promise.all(servers.nodes.map(metricsOf))).join('\n');
  const series = [...text.matchAll(new RegExp(`^millrace_${metric}(?:\\{.*\\})? (\\S+)`, 'gm'))];
  assert.ok(series.length > 0, `no node reports ${metric}`);
  return series.reduce((sum, [, value]) => sum + Number(value), 0);
}

const descriptorsOf = ({ pid }: ServerProcess): number => readdirSync(`/proc/${pid}/fd`).length;

/** Repeats the request until it succeeds, because a node may refuse it while too many others wait. */
async function addConsumer(client: RawClient, name: string, config: object): Promise<void> {
  const body = JSON.stringify({ stream_name: 'S', config: { name, ...config } });
  await waitFor(
    `the consumer ${name}`,
    async () => {
      const [reply] = await client.request(`$JS.API.CONSUMER.CREATE.S.${name}`, body);
      assert.match(reply?.payload ?? 'no answer', /"created"/);
      return true;
    },
    STORM_MS,
  );
}

/** Connects all clients at once. Each subscribes, and reads with a new ordered consumer from the message `seq` on. */
function connectReaders({ url }: ServerProcess, seq: number) {
  return Promise.all(
    Array.from({ length: CLIENTS }, async (_, at) => {
      const client = await waitFor('a connection', () => RawClient.connect(url), STORM_MS);
      const name = `reader-${at}-${seq}`;
      const [news, { received }] = [client.subscribe('news'), client.subscribe(name)];
      const start = { deliver_policy: 'by_start_sequence', opt_start_seq: seq };
      await addConsumer(client, name, { ...ORDERED, ...start, deliver_subject: name });
      return { client, news, hasRead: (text: string) => received.some(({ payload }) => payload === text) };
    }),
  );
}

test(`${CLIENTS} clients return at once to a restarted node, and all resume reading`, { skip: needsProc }, (t) =>
  withNodes(3, async (running) => {
    const { servers, connection, jsm } = running;
    const { cluster } = await jsm.streams.add({ name: 'S', num_replicas: 3 });
    const node = servers.byName(cluster!.leader!);
    const descriptors = descriptorsOf(node);
    await publishUntilAcked(connection, 'S', 1);
    await connectReaders(node, 1);
    await crash(node);
    await publishUntilAcked(connection, 'S', 2);

    const elections = await total(running, 'raft_elections_total');
    const readers = await connectReaders(node, 2);
    await publishUntilAcked(connection, 'S', 3);
    connection.publish('news');
    await waitFor('every delivery', () =>
      readers.every(({ news, hasRead }) => news.received.length === 1 && hasRead('2') && hasRead('3')),
    );
    // Only reported, because tests that take the CPU from these nodes cause elections too.
    t.diagnostic(`campaigns during the storm: ${(await total(running, 'raft_elections_total')) - elections}`);

    for (const { client } of readers) client.close();
    await waitFor('the end of all consumers', async () => (await total(running, 'consumers')) === 0);
    await waitFor('closed sockets', () => descriptorsOf(node) < descriptors + 50);
    await waitFor('released memory', async () => (await total(running, 'memory_held_bytes')) < MIB);
  }),
);

test(`${CONSUMERS} ephemeral consumers come and go beside a working stream, and the stores shrink back`, (t) =>
  withNodes(3, async (running) => {
    const { servers, connection, jsm } = running;
    for (const name of ['S', 'OTHER']) await jsm.streams.add({ name, num_replicas: 3 });
    const js = connection.jetstream(PATIENT);
    const bystander = new SteadyClient();
    t.after(() => bystander.stop());
    bystander.repeat(50, (id) => bystander.publish(js, { subject: 'OTHER', id, payload: '' }));

    let next = 0;
    const churn = async ({ url }: ServerProcess): Promise<void> => {
      const client = await RawClient.connect(url);
      for (let at = next++; at < CONSUMERS; at = next++) {
        await addConsumer(client, `c${at}`, { ack_policy: 'explicit', inactive_threshold: SECOND_NS });
        // The other half expires.
        if (at % 2 === 0) await client.request(`$JS.API.CONSUMER.DELETE.S.c${at}`);
      }
      client.close();
    };
    await Promise.all(servers.nodes.flatMap((node) => Array.from({ length: 32 }, () => churn(node))));
    await waitFor('the end of all consumers', async () => (await total(running, 'consumers')) === 0);
    await bystander.stop();
    const { slowestMs } = bystander.tally;
    assert.ok(slowestMs < 5000, `an ack took ${slowestMs} ms, longer than the official clients wait`);
    await waitFor('released memory', async () => (await total(running, 'memory_held_bytes')) < MIB);
    // Each consumer has added about 3 KiB. A log may keep a few thousand entries until its next checkpoint.
    await waitFor('small stores', () => servers.nodes.every((node) => dataBytes(node) < 24 * MIB));
  }));
