/** Tests nodes that were killed and start again: while they recover, no answer denies that an acknowledged message exists. */
import assert from 'node:assert/strict';
import { outcomeOf } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

const MESSAGES = 4_000;
/** The number of messages published at a time; each round becomes one or a few log entries. */
const ROUND = 5;
const PAYLOAD = 'x'.repeat(100);

const READS: readonly (readonly [call: string, request: object | undefined, expected: string])[] = [
  ['DIRECT.GET.S', { seq: MESSAGES }, PAYLOAD],
  [`DIRECT.GET.S.s.${MESSAGES - 1}`, undefined, PAYLOAD],
  ['DIRECT.GET.S', { multi_last: [`s.${MESSAGES - 2}`] }, PAYLOAD],
  ['STREAM.INFO.S', undefined, `"messages":${MESSAGES}`],
  ['STREAM.MSG.GET.S', { seq: MESSAGES }, `"seq":${MESSAGES}`],
  ['CONSUMER.INFO.S.C', undefined, `"num_pending":${MESSAGES}`],
];

/**
 * Sends every kind of read request from the moment at which the node accepts clients, until it reports that it is ready,
 * and once more after that. Each must find its message, or say that the node is unavailable.
 */
async function askWhileStarting(stage: Stage, node: ServerNode): Promise<void> {
  const client = stage.client('reader', { node, stays: true, reconnectMs: 1 });
  const finds = async ([call, request, expected]: (typeof READS)[number]): Promise<boolean> => {
    const answer = await client.request(`$JS.API.${call}`, request && JSON.stringify(request));
    if (answer === undefined || answer.status === 503 || answer.payload.includes('"code":503')) return false;
    const { status, payload } = answer;
    assert.ok(status === 0 && payload.includes(expected), `${node.name}: ${call}: ${status} ${payload.slice(0, 100)}`);
    return true;
  };
  await stage.eventually(`${node.name} is ready`, async () => {
    await Promise.all(READS.map(finds));
    return stage.operator.areHealthy([node]);
  });
  assert.deepEqual(
    await Promise.all(READS.map(finds)),
    READS.map(() => true),
  );
  client.close();
}

scenario(
  'a node that restarts, alone or with all others, never reports an acknowledged message as missing',
  { nodes: 3, jetstream: 'sync_interval: 10s' },
  async (stage) => {
    const { world, operator } = stage;
    await createStream(stage, 'S', { subjects: ['s.*'], num_replicas: 3, allow_direct: true });
    await stage.addConsumer('S.C', {});
    for (let sent = 0; sent < MESSAGES; sent += ROUND) {
      const round = Array.from({ length: ROUND }, (_, at) => operator.admin.request(`s.${sent + at}`, PAYLOAD));
      for (const answer of await Promise.all(round)) assert.equal(outcomeOf(answer).kind, 'done');
    }
    for (const nodes of [[world.node('n2')], world.nodes]) {
      for (const node of nodes) node.kill();
      await world.sleep(200);
      for (const node of nodes) node.start();
      await Promise.all(nodes.map((node) => askWhileStarting(stage, node)));
      await stage.healthy();
    }
  },
);
