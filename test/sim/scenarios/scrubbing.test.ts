/** Tests that nodes find and mend damage that no client reads. */
import assert from 'node:assert/strict';
import type { LogIndex } from '../../../src/raft/index.ts';
import { REPAIR_REVIEW_MS } from '../../../src/raft/time-limits.ts';
import { SECOND_TIER, THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { api, settledMembers } from '../clients/jetstream.ts';
import { groupOf } from '../inspector.ts';
import { flipText, holdsText, indexIn } from '../machine/damage.ts';
import { createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

const INTERVAL_MS = 20_000;
const SCRUBBING = { jetstream: `scrub_interval: ${INTERVAL_MS / 1000}s` };
/** Small records are packed within a few checkpoints. */
const PACKED = { afterEntries: 20, trailingEntries: 4, packBytes: 4096 };
const MESSAGES = 120;

/** Every tenth message has a record that is too large for a pack. */
const payloadOf = (seq: number): string => `payload ${seq} `.padEnd(seq % 10 === 0 ? 6000 : 100, '.');

/** Resolves with the stream's nodes, its leader first, when they are idle. */
async function fill(stage: Stage, payload = payloadOf): Promise<ServerNode[]> {
  const { world, operator } = stage;
  await createStream(stage, 'S', {
    num_replicas: world.nodes.length,
    allow_direct: true,
    metadata: { 'millrace.reads': 'plain' },
  });
  for (let seq = 1; seq <= MESSAGES; seq++) await operator.admin.request('S', payload(seq));
  await world.sleep(5000);
  if (world.nodes.length === 1) return [...world.nodes];
  return (await stage.eventually('S is settled', () => settledMembers(operator.admin, 'S'))).map((name) =>
    world.node(name),
  );
}

async function metric(node: ServerNode, name: string): Promise<number> {
  const [, value] = new RegExp(`^millrace_storage_${name}\\S* (\\S+)`, 'm').exec(await node.scrape()!)!;
  return Number(value);
}

async function stop(stage: Stage, node: ServerNode): Promise<void> {
  node.beginStop('stop');
  await stage.eventually(`${node.name} has stopped`, () => !node.isRunning);
}

function cutOff({ world }: Stage, node: ServerNode): () => void {
  const others = world.nodes.filter((other) => other !== node);
  const mends = others.flatMap(({ host }) => [world.network.cut(host, node.host), world.network.cut(node.host, host)]);
  return () => {
    for (const mend of mends) mend();
  };
}

async function unreadable(client: Client): Promise<number[]> {
  const seqs = Array.from({ length: MESSAGES }, (_, at) => at + 1);
  const answers = await Promise.all(seqs.map((seq) => client.request('$JS.API.DIRECT.GET.S', JSON.stringify({ seq }))));
  return seqs.filter((seq, at) => answers[at]?.payload !== payloadOf(seq));
}

/** Empties the node's caches, and reads its replica while no peer can help. */
async function unreadableAlone(stage: Stage, node: ServerNode): Promise<number[]> {
  await stop(stage, node);
  node.reload((config) => config.replace(SCRUBBING.jetstream, 'scrub_interval: 0s'));
  node.start();
  await stage.healthy();
  const client = stage.client('reader', { node, stays: true });
  await client.connected();
  const mend = cutOff(stage, node);
  const seqs = await unreadable(client);
  mend();
  return seqs;
}

scenario(
  'bits that flip on all three replicas in turn, a pass apart, are mended without a client',
  { nodes: 3, ...SCRUBBING, inspected: PACKED },
  async (stage) => {
    const nodes = await fill(stage);
    for (const node of nodes) {
      for (const seq of [1, 10, MESSAGES]) flipText(node.volume, `payload ${seq} `);
      await stage.world.sleep(INTERVAL_MS + 5000);
      assert.ok((await metric(node, 'damage_found_total')) >= 3);
      assert.equal(await metric(node, 'damage_found_total'), await metric(node, 'repaired_records_total'));
      assert.equal(await metric(node, 'damaged_records'), 0);
    }
    for (const node of nodes) assert.deepEqual(await unreadableAlone(stage, node), [], node.name);
  },
);

scenario(
  'damage that is found while the peers are away is mended when they are back',
  { nodes: 3, ...SCRUBBING, ...THIRD_TIER, inspected: PACKED },
  async (stage) => {
    const [, node] = (await fill(stage)) as [ServerNode, ServerNode];
    flipText(node.volume, 'payload 10 ');
    const mend = cutOff(stage, node);
    await stage.world.sleep(INTERVAL_MS + 5000);
    assert.equal(await metric(node, 'damaged_records'), 1);
    node.reload((config) => config.replace(SCRUBBING.jetstream, 'scrub_interval: 0s'));
    mend();
    await stage.eventually('the record is mended', async () => (await metric(node, 'damaged_records')) === 0);
    assert.deepEqual(await unreadableAlone(stage, node), []);
  },
);

scenario(
  'much damage is mended as fast as the peers answer, once they are back',
  { nodes: 3, ...SCRUBBING, ...THIRD_TIER, inspected: PACKED },
  async (stage) => {
    const [, node] = (await fill(stage, (seq) => `payload ${seq} `.padEnd(30_000, '.'))) as [ServerNode, ServerNode];
    const mend = cutOff(stage, node);
    for (let seq = 1; seq <= 100; seq++) flipText(node.volume, `payload ${seq} `);
    await stage.world.sleep(2 * INTERVAL_MS);
    assert.equal(await metric(node, 'damaged_records'), 100);
    node.reload((config) => config.replace(SCRUBBING.jetstream, 'scrub_interval: 0s'));
    mend();
    await stage.world.sleep(3 * REPAIR_REVIEW_MS);
    assert.equal(await metric(node, 'damaged_records'), 0);
    assert.equal(await metric(node, 'repaired_records_total'), 100);
  },
);

scenario(
  'a leader that lacks a record or a page of its checkpoint gets it from its peers',
  { nodes: 3, ...SCRUBBING, ...SECOND_TIER, inspected: PACKED },
  async (stage) => {
    const [node] = (await fill(stage)) as [ServerNode];
    node.volume.isDamaged = true;
    const index = indexIn(node.volume.root);
    // The keys of the stream's records, and of its pages (src/storage/keys.ts).
    for (const [tag, event] of [
      [5, 'record.repaired'],
      [6, 'group.checkpointDamaged'],
    ] as const) {
      const keys = index.entries({ from: Buffer.of(1, 0, 0, 0, 2, tag), to: Buffer.of(1, 0, 0, 0, 2, tag + 1) });
      index.write([[(tag === 5 ? keys[0]! : keys.at(-1)!)[0], undefined]]);
      await stage.world.sleep(INTERVAL_MS + 5000);
      assert.ok(node.logged.has(event), event);
    }
    assert.equal(node.starts.length, 1);
    assert.deepEqual(await unreadableAlone(stage, node), []);
  },
);

scenario(
  'a single server names the lost sequences once, and serves the rest after a crash',
  { nodes: 1, ...SCRUBBING },
  async (stage) => {
    const [node] = (await fill(stage)) as [ServerNode];
    const lost: unknown[] = [];
    node.onLog = (event, { stream, sequences }) => event === 'messages.lost' && lost.push([stream, sequences]);
    flipText(node.volume, 'payload 110 ');
    await stage.world.sleep(3 * INTERVAL_MS);
    assert.deepEqual(lost, [['S', '110']]);
    node.kill();
    node.start();
    await stage.healthy();
    assert.deepEqual(await unreadable(stage.operator.admin), [110]);
  },
);

scenario(
  'a start continues an unfinished pass at its pace, and then reads everything again',
  { nodes: 1 },
  async (stage) => {
    const { world } = stage;
    const [node] = (await fill(stage, (seq) => `payload ${seq} `.padEnd(100_000, '.'))) as [ServerNode];
    await stop(stage, node);
    node.start();
    await stage.healthy();
    await stage.eventually('a part is read', async () => (await metric(node, 'scrubbed_bytes_total')) > 4e6);
    assert.ok((await metric(node, 'scrubbed_bytes_total')) < 5e6);
    const passed = await metric(node, 'scrub_passed_timestamp_seconds');
    await stop(stage, node);
    for (const seq of [1, MESSAGES]) flipText(node.volume, `payload ${seq} `);
    const lost: unknown[] = [];
    node.onLog = (event, { sequences }) => event === 'messages.lost' && lost.push(sequences);
    node.start();
    await world.sleep(15_000);
    assert.deepEqual(lost, [String(MESSAGES), '1']);
    assert.ok(passed > 0 && (await metric(node, 'scrub_passed_timestamp_seconds')) > passed);
  },
);

scenario(
  'a message is erased from a damaged pack of a follower, once a peer has repaired that',
  { nodes: 3, jetstream: 'scrub_interval: 0s', inspected: PACKED },
  async (stage) => {
    const [, node] = (await fill(stage)) as [ServerNode, ServerNode];
    await stop(stage, node);
    flipText(node.volume, 'payload 12 ');
    node.start();
    await stage.healthy();
    for (const seq of [13, 55]) assert.ok(await api(stage.operator.admin, 'STREAM.MSG.DELETE.S', { seq }));
    const holds = (seq: number): boolean => holdsText(node.volume, `payload ${seq} `);
    await stage.eventually('both are erased', () => holds(12) && !holds(13) && !holds(55));
    assert.ok(node.logged.has('record.repaired'));
    assert.deepEqual(await unreadableAlone(stage, node), [13, 55]);
  },
);

scenario(
  'a checkpoint that begins at any moment of a check is no damage',
  { nodes: 1, inspected: {} },
  async (stage) => {
    await createStream(stage, 'S', { num_replicas: 1 });
    const { host } = stage.inspector.processes[0]!;
    const handle = [...host.groups()].at(-1)!;
    const after = async <T>(microtasks: number, task: () => Promise<T>): Promise<T> => {
      for (let left = microtasks; left > 0; left--) await Promise.resolve();
      return task();
    };
    for (let ahead = -8; ahead <= 8; ahead++) {
      await stage.operator.admin.request('S', 'news');
      await stage.world.sleep(100);
      const [{ damaged }] = await Promise.all([
        after(ahead, () => host.care(handle.id)!.checkRecords(1 as LogIndex, Infinity)),
        after(-ahead, () => groupOf(handle).checkpoint()),
      ]);
      assert.deepEqual(damaged, []);
    }
  },
);
