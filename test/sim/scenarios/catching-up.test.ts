/** Tests that a replica catches up beside publishers, and says so only when it has. */
import assert from 'node:assert/strict';
import type { LogIndex } from '../../../src/raft/index.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { api, outcomeOf, type PubAck, settledMembers, streamInfo } from '../clients/jetstream.ts';
import { headerOf } from '../clients/message-reader.ts';
import { groupOf } from '../inspector.ts';
import { contentOf, createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

const KIB = 1024;
/** The leader's log keeps everything. */
const FROM_LOG = { nodes: 3, inspected: { trailingEntries: 1e6 }, isTestOnly: true };
const FROM_CHECKPOINT = { nodes: 3, inspected: { afterEntries: 50, trailingEntries: 4 }, isTestOnly: true };

/** Resolves with the nodes of a new stream S, its leader first. */
async function addStream(stage: Stage): Promise<[ServerNode, ServerNode, ServerNode]> {
  await createStream(stage, 'S', { num_replicas: 3, allow_direct: true });
  const names = await stage.eventually('S is settled', () => settledMembers(stage.operator.admin, 'S'));
  return names.map((name) => stage.world.node(name)) as [ServerNode, ServerNode, ServerNode];
}

/** Publishes a message after each pause, until `isOn` is reset. */
function publishSteadily(stage: Stage, node: ServerNode, { pauseMs, bytes }: { pauseMs: number; bytes: number }) {
  const { world } = stage;
  const client = stage.client('publisher', { node, stays: true });
  const load = { isOn: true, lastSeq: 0, slowestMs: 0 };
  const publish = async (): Promise<void> => {
    const startMs = world.nowMs;
    const outcome = outcomeOf<PubAck>(await client.request('S', 'x'.repeat(bytes)));
    if (outcome.kind === 'done') load.lastSeq = Math.max(load.lastSeq, outcome.value.seq);
    load.slowestMs = Math.max(load.slowestMs, world.nowMs - startMs);
  };
  void (async () => {
    await client.connected();
    while (load.isOn) {
      void publish();
      await world.sleep(pauseMs);
    }
  })();
  return load;
}

async function fill(stage: Stage, node: ServerNode, messages: number, bytes: number): Promise<void> {
  const client = stage.client('filler', { node });
  for (let seq = 1; seq <= messages; seq++) await client.request('S', `payload ${seq} `.padEnd(bytes, '.'));
}

function lastSeqOn(stage: Stage, node: ServerNode): number {
  return stage.inspector.replicaOn('S', node).instance.state().lastSeq;
}

scenario(
  'a node that returns beside a publisher is healthy only when it is close behind',
  { ...FROM_LOG, ...THIRD_TIER },
  async (stage) => {
    const { world, operator } = stage;
    const [leader, , away] = await addStream(stage);
    away.kill();
    const load = publishSteadily(stage, leader, { pauseMs: 20, bytes: 4 * KIB });
    await world.sleep(6000);
    // Twice the publisher's rate: the commit index of the first contact is reached three seconds too early.
    world.network.path(leader.host, away.host).bytesPerMs = 420;
    away.start();
    await stage.eventually('the node is healthy', () => operator.areHealthy([away]));
    const behind = load.lastSeq - lastSeqOn(stage, away);
    assert.ok(behind < 100, `${behind} messages behind, at 50 a second`);
    assert.ok(load.slowestMs < 100, `a publish took ${load.slowestMs} ms`);
    load.isOn = false;
  },
);

scenario('a replica that falls far behind is unhealthy, and answers no direct get', FROM_LOG, async (stage) => {
  const { world, operator } = stage;
  const [leader, , slow] = await addStream(stage);
  const reader = stage.client('reader', { node: slow, stays: true });
  const load = publishSteadily(stage, leader, { pauseMs: 50, bytes: 100 });
  await world.sleep(500);
  slow.freeze(8000);
  await world.sleep(7900);
  // Its disk keeps it behind, and the leader's messages reach it.
  slow.volume.syncMs = 300;
  await world.sleep(300);
  const { lastSeq } = load;
  const answer = await reader.request('$JS.API.DIRECT.GET.S.S');
  assert.ok(Number(headerOf(answer!, 'Nats-Sequence')) > lastSeq - 20);
  slow.volume.syncMs = 1;
  await stage.eventually('the node is healthy', () => operator.areHealthy([slow]));
  assert.ok(load.lastSeq - lastSeqOn(stage, slow) < 30);
  load.isOn = false;
});

scenario(
  'a follower gains on publishers that write faster than its leader reads',
  { ...FROM_LOG, ...THIRD_TIER },
  async (stage) => {
    const { world, operator } = stage;
    const [leader, , away] = await addStream(stage);
    away.kill();
    await fill(stage, leader, 100, 32 * KIB);
    // The leader's cache forgets the entries, and each of its reads takes long.
    await world.sleep(12_000);
    leader.volume.extraMs = (after) => (after === 'call' ? 40 : 0);
    const load = publishSteadily(stage, leader, { pauseMs: 20, bytes: 16 * KIB });
    away.start();
    await world.within(10_000, 'the node is healthy', () => operator.areHealthy([away]));
    load.isOn = false;
  },
);

scenario(
  'a leader reads the log for a follower with few reads of its disk',
  { ...FROM_LOG, ...THIRD_TIER },
  async (stage) => {
    const [leader, , away] = await addStream(stage);
    away.kill();
    await fill(stage, leader, 400, 2 * KIB);
    leader.kill();
    leader.start();
    await stage.eventually('the leader is back', () => stage.operator.areHealthy([leader]));
    const readers = stage.world.nodes.filter((node) => node !== away);
    await stage.world.sleep(12_000);
    const reads = (): number => readers.reduce((sum, { volume }) => sum + volume.reads, 0);
    const before = reads();
    away.start();
    await stage.healthy();
    assert.ok(reads() - before < 40, `${reads() - before} reads`);
  },
);

scenario(
  'a copy shows how far it is, and continues under another leader',
  { ...FROM_CHECKPOINT, ...THIRD_TIER },
  async (stage) => {
    const { world, operator } = stage;
    const [leader, other, emptied] = await addStream(stage);
    await fill(stage, leader, 200, 20 * KIB);
    emptied.kill();
    emptied.replaceDisk();
    const paths = [leader, other].map(({ host }) => world.network.path(host, emptied.host));
    for (const path of paths) Object.assign(path, { bytesPerMs: 1000, sentBytes: 0 });
    emptied.start();
    const copy = await stage.eventually('half is copied', async () => {
      const replicas = (await streamInfo(operator.admin, 'S'))?.cluster?.replicas;
      const found = replicas?.find(({ name }) => name === emptied.name)?.copy;
      return found !== undefined && found.bytes > 2000 * KIB && found;
    });
    assert.ok(Math.abs(copy.bytes + copy.remaining_bytes - 4000 * KIB) < 400 * KIB, JSON.stringify(copy));
    assert.ok(copy.remaining_time > 1e9 && copy.remaining_time < 3e9, JSON.stringify(copy));
    assert.equal(await operator.areHealthy([emptied]), false);
    assert.match(operator.problem, /copying, [3-6]\d% of [45] MiB, about [1-3] s left/);
    // The next leader's checkpoint is the older one.
    await groupOf(stage.inspector.replicaOn('S', leader).handle).checkpoint();
    await api(operator.admin, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: other.name } });
    await stage.healthy();
    const sentBytes = paths[0]!.sentBytes + paths[1]!.sentBytes;
    assert.ok(sentBytes < 5000 * KIB, `${sentBytes} bytes were sent`);
    for (const path of paths) path.bytesPerMs = Infinity;
    assert.equal((await contentOf(stage, 'S', 200)).length, 200);
  },
);

const PACKED = { ...FROM_CHECKPOINT, inspected: { afterEntries: 50, trailingEntries: 4, packBytes: 32 * KIB } };
const PACKED_MESSAGES = 600;

/** Fills S with small messages, and resolves when most of them are sent to a node that lacks all but the first. */
async function copyOfPacks(stage: Stage, start: 'emptied' | 'away') {
  const { world, operator } = stage;
  const [leader, , node] = await addStream(stage);
  await stage.operator.admin.request('S', 'first');
  node.kill();
  if (start === 'emptied') node.replaceDisk();
  await fill(stage, leader, PACKED_MESSAGES, 1500);
  await world.sleep(5000);
  const path = Object.assign(world.network.path(leader.host, node.host), { bytesPerMs: 400, sentBytes: 0 });
  node.start();
  await stage.eventually('most is sent', () => path.sentBytes > 0.8 * PACKED_MESSAGES * 1500);
  assert.equal(await operator.areHealthy([node]), false);
  return { node, path };
}

for (const start of ['emptied', 'away'] as const) {
  scenario(
    `a node that was ${start} gets packs as they are, and keeps them through a power cut`,
    { ...PACKED, ...(start === 'away' && THIRD_TIER) },
    async (stage) => {
      const { node, path } = await copyOfPacks(stage, start);
      node.cutPower();
      node.start();
      await stage.healthy();
      // The leader sends the chunks again that were in flight.
      assert.ok(path.sentBytes < 1.55 * PACKED_MESSAGES * 1500, `${path.sentBytes} bytes were sent`);
      const { host, handle } = stage.inspector.replicaOn('S', node);
      assert.ok(handle.packOf(100 as LogIndex) !== undefined && handle.packOf(500 as LogIndex) !== undefined);
      const { records, damaged } = await host.care(handle.id)!.checkRecords(1 as LogIndex, Infinity);
      assert.ok(records > PACKED_MESSAGES && damaged.length === 0);
    },
  );
}
