/** Tests streams with `persist_mode: async`: what they gain, what they can lose, and that other streams lose nothing. */
import assert from 'node:assert/strict';
import { api, outcomeOf, type PubAck, settledMembers, streamInfo } from '../clients/jetstream.ts';
import { createStream, leaderOf, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

const SYNC_MS = 200;

/** Creates the asynchronous stream FAST and the replicated stream SAFE. The node of FAST has a slow disk. */
async function setUp(stage: Stage): Promise<ServerNode> {
  await createStream(stage, 'FAST', { persist_mode: 'async' });
  await createStream(stage, 'SAFE', { num_replicas: 3 });
  const node = await leaderOf(stage, 'FAST');
  node.volume.syncMs = SYNC_MS;
  return node;
}

/** Awaits each of so many publishes, and resolves with the last sequence. */
async function publish({ operator }: Stage, stream: string, count: number): Promise<number> {
  let seq = 0;
  for (let sent = 0; sent < count; sent++) {
    const outcome = outcomeOf<PubAck>(await operator.admin.request(stream, 'x'));
    assert.ok(outcome.kind === 'done');
    seq = outcome.value.seq;
  }
  return seq;
}

function held(stage: Stage, stream: string): Promise<number> {
  return stage.eventually(
    `${stream} answers`,
    async () => (await streamInfo(stage.operator.admin, stream))?.state.messages,
  );
}

scenario('awaited publishes wait for no sync, and a crash of the process loses none', { nodes: 3 }, async (stage) => {
  const node = await setUp(stage);
  const beganMs = stage.world.nowMs;
  await publish(stage, 'FAST', 50);
  assert.ok(stage.world.nowMs - beganMs < 5 * SYNC_MS, `${stage.world.nowMs - beganMs} ms`);
  node.kill();
  node.start();
  await stage.healthy();
  assert.equal(await held(stage, 'FAST'), 50);
});

scenario('a power cut takes only the latest messages, and none of another stream', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  const node = await setUp(stage);
  for (let round = 1; round <= 3; round++) {
    const old = await publish(stage, 'FAST', 10);
    await world.sleep(1_000 + 2 * SYNC_MS);
    await publish(stage, 'SAFE', 3);
    await publish(stage, 'FAST', 10);
    node.cutPower();
    node.start();
    await stage.healthy();
    assert.ok((await held(stage, 'FAST')) >= old);
    assert.equal(await held(stage, 'SAFE'), 3 * round);
  }
});

scenario(
  'a stream that is moved keeps all messages through a power cut of its old node',
  { nodes: 3 },
  async (stage) => {
    const node = await setUp(stage);
    await publish(stage, 'FAST', 10);
    assert.ok(await api(stage.operator.system, 'ACCOUNT.STREAM.MOVE.APP.FAST', { server: node.name }));
    const last = await publish(stage, 'FAST', 10);
    await stage.eventually('FAST has moved', async () => {
      const members = await settledMembers(stage.operator.admin, 'FAST');
      return members !== undefined && !members.includes(node.name);
    });
    node.cutPower();
    assert.equal(await held(stage, 'FAST'), last);
  },
);
