/** Tests that a publish is stored, or else counted and logged, also if its publisher wants no answer. */
import assert from 'node:assert/strict';
import { Outbox } from '../../../src/cluster/outbox.ts';
import { FRAME } from '../../../src/cluster/links.ts';
import { TRAFFIC } from '../../../src/cluster/index.ts';
import type { Client } from '../clients/client.ts';
import { settledMembers, storedPayloads, streamInfo } from '../clients/jetstream.ts';
import { faulty, sound, withFaulty } from '../faulty.ts';
import { createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

/** Creates a stream, and connects a client to a node that doesn't lead it. */
async function setUp(stage: Stage): Promise<{ leader: ServerNode; client: Client }> {
  await createStream(stage, 'S', { num_replicas: 3 });
  const members = await stage.eventually('S is settled', () => settledMembers(stage.operator.admin, 'S'));
  const [leader, node] = members.map((name) => stage.world.node(name)) as [ServerNode, ServerNode];
  const client = stage.client('publisher', { node, stays: true });
  await stage.eventually('S stores', async () => (await client.request('S', 'first'))?.status === 0);
  return { leader, client };
}

scenario('publishes that are lost with their leader are counted and logged', { nodes: 3 }, async (stage) => {
  const { leader, client } = await setUp(stage);
  let logged = 0;
  client.node.onLog = (event, { stream, reason, messages }) => {
    if (event === 'publish.dropped' && stream === 'S' && reason === 'leader_lost') logged += Number(messages);
  };
  leader.cutPower();
  for (let left = 7; left > 0; left--) client.publish('S', 'unheard');
  await stage.eventually('the node has logged them all', () => logged === 7);
  assert.match((await client.node.scrape())!, /refused_publishes_total\{reason="leader_lost"\} 7\n/);
  assert.equal((await stage.eventually('S answers', () => streamInfo(client, 'S'))).state.messages, 1);
});

scenario(
  'a stream stores republished copies of conditional writes, and logs a refusal',
  { nodes: 3 },
  async (stage) => {
    const client = stage.operator.admin;
    const logged: unknown[] = [];
    for (const node of stage.world.nodes) {
      node.onLog = (event, { stream, reason, error }) => {
        if (event === 'publish.dropped') logged.push([stream, reason, error]);
      };
    }
    await createStream(stage, 'TRAIL');
    const republish = { src: 'S', dest: 'TRAIL' };
    await createStream(stage, 'S', { republish, allow_atomic: true, allow_rollup_hdrs: true, first_seq: 10 });
    const writes = {
      stream: { 'Nats-Expected-Stream': 'S', 'Nats-Msg-Id': 'one' },
      id: { 'Nats-Expected-Last-Msg-Id': 'one' },
      sequence: { 'Nats-Expected-Last-Sequence': '11' },
      subject: { 'Nats-Expected-Last-Subject-Sequence': '12' },
      batch: { 'Nats-Batch-Id': 'b', 'Nats-Batch-Sequence': '1', 'Nats-Batch-Commit': '1' },
    };
    for (const [payload, headers] of Object.entries(writes))
      assert.doesNotMatch((await client.request('S', payload, { headers }))!.payload, /error/);
    await stage.eventually('all are copied', async () => (await streamInfo(client, 'TRAIL'))?.state.messages === 5);
    assert.deepEqual(await storedPayloads(client, 'TRAIL'), Object.keys(writes));

    // A publisher that gets the error causes no line.
    assert.match((await client.request('TRAIL', '', { headers: { 'Nats-Rollup': 'sub' } }))!.payload, /error/);
    await client.request('S', 'rollup', { headers: { 'Nats-Rollup': 'sub' } });
    await stage.eventually('the refused copy is logged', () => logged.length > 0);
    await stage.world.sleep(1000);
    assert.deepEqual(logged, [['TRAIL', 'other', 'rollup not permitted']]);
  },
);

scenario('a forwarded publish is answered although the way back is full', { nodes: 3 }, async (stage) => {
  const { client } = await setUp(stage);
  const push = sound(Outbox, 'push');
  const fullForOutcomes = faulty(Outbox, {
    push(kind, body, essential) {
      const isDropped = kind === FRAME.traffic + TRAFFIC.submissionOutcomes && !essential;
      return !isDropped && push.call(this, kind, body, essential);
    },
  });
  await withFaulty(fullForOutcomes, async () => {
    assert.match((await client.request('S', 'second'))?.payload ?? 'no answer', /"seq":2/);
  });
});
