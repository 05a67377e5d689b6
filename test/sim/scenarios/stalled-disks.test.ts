/** Tests that a node whose disk stalls keeps its event loop away from the disk, and still serves its clients. */
import assert from 'node:assert/strict';
import { DISK_PAUSE_MS } from '../../../src/base/time-limits.ts';
import type { Effects } from '../../../src/raft/core/effects.ts';
import { META_GROUP } from '../../../src/raft/index.ts';
import { WARM_PAGE_MS } from '../../../src/storage/index.ts';
import { Stream } from '../../../src/stream/stream.ts';
import { SECOND_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import {
  ackConfirmed,
  addConsumer,
  addStream,
  api,
  fetch,
  outcomeOf,
  type PubAck,
  settledMembers,
  streamInfo,
} from '../clients/jetstream.ts';
import { groupOf } from '../inspector.ts';
import { privateOf } from '../probed.ts';
import { createStream, restart, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import { stallDisk } from '../sick/ailments.ts';
import type { Stage } from '../stage.ts';

const MESSAGES = 300;
const KNOWN_MS = DISK_PAUSE_MS + 200;
const OPTIONS = { inspected: { afterEntries: 40, trailingEntries: 8 }, isTestOnly: true, ...SECOND_TIER };

async function store(client: Client, subject: string, payload = 'old'): Promise<number> {
  const outcome = outcomeOf<PubAck>(await client.request(subject, payload));
  assert.ok(outcome.kind === 'done', `a publish to ${subject} is ${outcome.kind}`);
  return outcome.value.seq;
}

async function get(client: Client, body: object): Promise<string | undefined> {
  return (await client.request('$JS.API.DIRECT.GET.S', JSON.stringify(body)))?.payload;
}

/** Fills the stream S, whose blocks are small. Resolves with its members, the leader first. */
async function coldStream(stage: Stage, config: object = {}): Promise<ServerNode[]> {
  const { world, operator, inspector } = stage;
  inspector.watch('S', () => ({}));
  const replicas = world.nodes.length;
  await createStream(stage, 'S', { subjects: ['S.*'], allow_direct: true, num_replicas: replicas, ...config });
  await stage.addConsumer('S.ALL', { ack_policy: 'explicit' });
  await stage.addConsumer('S.SOME', { ack_policy: 'explicit', filter_subject: 'S.7' });
  for (let sent = 0; sent < MESSAGES; sent++) await store(operator.admin, `S.${sent % 50}`);
  // Monitoring must count the messages that this one has yet to get.
  await stage.addConsumer('S.MIDDLE', {
    deliver_policy: 'by_start_sequence',
    opt_start_seq: 203,
    filter_subject: 'S.8',
  });
  await restart(stage, world.nodes);
  if (replicas === 1) return [...world.nodes];
  const names = await stage.eventually('S is settled', () => settledMembers(operator.admin, 'S'));
  return names.map((name) => world.node(name));
}

/** Stalls the disk. From `graceMs` on, the blocks of S have left memory, and a synchronous read is a violation. */
function stallAndWatch(stage: Stage, node: ServerNode, graceMs: number): () => void {
  const { world, inspector, history } = stage;
  const { disk, instance } = inspector.replicaOn('S', node);
  const [getNow, fromMs] = [disk.getNow.bind(disk), world.nowMs + graceMs];
  disk.getNow = (key) => {
    const isAllowed = node.volume.stall === undefined || world.nowMs < fromMs;
    history.check(isAllowed, () => new Error(`${node.name} reads its stalled disk on the event loop`).stack!);
    return getNow(key);
  };
  assert.ok(instance instanceof Stream);
  const emptyCache = (): void => {
    for (const block of instance.store.table.blocks) if (!block.isOpen) block.unload();
  };
  void world.sleep(graceMs).then(emptyCache);
  return stallDisk(stage, node);
}

async function monitor({ operator }: Stage, node: ServerNode): Promise<void> {
  assert.ok(await node.scrape());
  assert.ok(await operator.askNode(node, 'JSZ', { accounts: true, streams: true, consumer: true }));
  assert.ok(await operator.askNode(node, 'HEALTHZ', {}));
}

for (const [at, role] of ['leader', 'follower'].entries()) {
  scenario(`a ${role} whose disk stalls passes on all work of its clients`, { ...OPTIONS, nodes: 3 }, async (stage) => {
    const node = (await coldStream(stage, { max_msgs: MESSAGES - 3 }))[at]!;
    const client = stage.client('app', { node, stays: true });
    await stage.eventually('the client is connected', () => streamInfo(client, 'S'));
    const cure = stallAndWatch(stage, node, KNOWN_MS);
    for (let round = 0; round < 60; round++) {
      const seq = await store(client, 'S.new', `${round}`);
      assert.equal(await get(client, { last_by_subj: 'S.new' }), `${round}`);
      assert.equal(await get(client, { seq: seq - 200 }), 'old');
      const [job] = await fetch(stage.world, client, { consumer: 'S.ALL', batch: 1, expiresMs: 2000 });
      assert.ok(job !== undefined && (await ackConfirmed(client, job)));
      assert.ok(await api(client, 'STREAM.MSG.GET.S', { seq: seq - 100 }));
      await stage.world.sleep(100);
    }
    assert.ok(await addConsumer(client, 'S.NEW', { ack_policy: 'explicit', filter_subject: 'S.3' }));
    await monitor(stage, node);
    await stage.world.sleep(10_000);
    const effects = privateOf(groupOf(stage.inspector.replicaOn('S', node).handle), '#effects') as Effects;
    assert.ok(effects.sendOncePersisted.length < 20, 'replies that wait for the disk must not pile up');
    cure();
    await stage.healthy();
  });
}

scenario(
  'changes of consumers are answered although their leader hands over',
  { ...OPTIONS, nodes: 3 },
  async (stage) => {
    const [leader, follower] = await coldStream(stage);
    const clients = [leader!, follower!].map((node) => stage.client(node.name, { node, stays: true }));
    await stage.world.sleep(2000);
    const cure = stallDisk(stage, leader!);
    clients[0]!.publish('S.new', 'x');
    await stage.world.sleep(KNOWN_MS + 100);
    const create = { stream_name: 'S', config: { filter_subject: 'S.3' } };
    const calls = clients.flatMap((client, at) => [
      api<{ num_pending: number }>(client, `CONSUMER.CREATE.S.NEW${at}`, create),
      api<{ num_pending: number }>(client, 'CONSUMER.CREATE.S', create),
      api<{ num_pending: number }>(client, 'CONSUMER.CREATE.S', {
        ...create,
        config: { ...create.config, name: `IN_BODY${at}` },
      }),
      api<{ num_pending: number }>(client, 'CONSUMER.RESET.S.MIDDLE', { seq: 210 }),
    ]);
    const pending = (await Promise.all(calls)).map((info) => info?.num_pending);
    assert.deepEqual(pending, [6, 6, 6, 1, 6, 6, 6, 1]);
    cure();
    await stage.healthy();
  },
);

scenario('the first get to meet a stall is answered by another replica', { ...OPTIONS, nodes: 3 }, async (stage) => {
  const [, node] = await coldStream(stage);
  const client = stage.client('app', { node: node!, stays: true });
  await stage.world.sleep(WARM_PAGE_MS);
  stallAndWatch(stage, node!, 0);
  const answers = await Promise.all([get(client, { seq: 30 }), get(client, { seq: 90, batch: 1 })]);
  assert.deepEqual(answers, ['old', 'old']);
});

scenario(
  'a node whose disk stalls learns of new streams, also from a new meta leader',
  { ...OPTIONS, nodes: 3 },
  async (stage) => {
    const [node] = await coldStream(stage);
    const client = stage.client('app', { node: node!, stays: true });
    const cure = stallAndWatch(stage, node!, KNOWN_MS);
    await store(stage.operator.admin, 'S.new');
    await stage.world.sleep(3000);
    const meta = stage.inspector.processes.map(({ host }) => host.group(META_GROUP)!);
    const follower = stage.inspector.processes.find((each, at) => each.node !== node!.name && !meta[at]!.status.ready);
    assert.ok(await meta.find(({ status }) => status.ready)!.transferLeadership(follower!.node));
    for (let round = 0; round < 40; round++) {
      assert.ok(await addStream(client, `NEW${round}`, { num_replicas: round % 10 === 0 ? 3 : 1 }));
      await store(client, `NEW${round}`);
      assert.ok(await api(client, `STREAM.DELETE.NEW${round}`));
    }
    cure();
    await stage.healthy();
  },
);

scenario(
  'a single server whose disk stalls reads none of it on the event loop',
  { ...OPTIONS, nodes: 1 },
  async (stage) => {
    const { world } = stage;
    const [node] = await coldStream(stage, { max_msgs: MESSAGES - 3, max_age: 8e9 });
    const client = stage.client('app');
    const jobs = await fetch(world, client, { consumer: 'S.SOME', batch: 3, expiresMs: 1000 });
    const last = await store(client, 'S.new', 'new');
    const cure = stallAndWatch(stage, node!, KNOWN_MS);
    client.publish('S.new', 'late');
    await world.sleep(KNOWN_MS);
    assert.equal(await get(client, { seq: last }), 'new');
    const info = await client.request('$JS.API.CONSUMER.INFO.S.SOME', '', { headers: { 'Millrace-Open-Jobs': 5 } });
    assert.equal(outcomeOf(info).kind, 'done');
    for (const { reply } of jobs) client.publish(reply, '');
    await Promise.all([
      ...['S.ALL', 'S.SOME'].map((consumer) => fetch(world, client, { consumer, batch: 100, expiresMs: 1000 })),
      ...[{ seq: 100 }, { seq: 60, next_by_subj: 'S.1' }, { start_time: '2000-01-01T00:00:00Z' }].map((body) =>
        get(client, body),
      ),
      addConsumer(client, 'S.NEW', { ack_policy: 'explicit', filter_subject: 'S.3' }),
      api(client, 'CONSUMER.INFO.S.SOME'),
      api(client, 'CONSUMER.LIST.S'),
      ...[{ seq: 100 }, { last_by_subj: 'S.1' }, { last_by_subj: '*.1' }, { next_by_subj: 'S.1' }].map((body) =>
        api(client, 'STREAM.MSG.GET.S', body),
      ),
      api(client, 'STREAM.PURGE.S', { filter: 'S.9' }),
      api(client, 'STREAM.PURGE.S', { keep: 200 }),
      api(client, 'CONSUMER.RESET.S.MIDDLE', { seq: 210 }),
      addConsumer(client, 'S.SOME', { ack_policy: 'explicit', filter_subject: 'S.*' }),
      api(client, 'STREAM.MSG.DELETE.S', { seq: 120 }),
    ]);
    await world.sleep(10_000);
    assert.ok(await streamInfo(client, 'S'));
    await monitor(stage, node!);
    cure();
    await stage.eventually(
      'all messages have expired',
      async () => (await streamInfo(client, 'S'))?.state.messages === 0,
    );
  },
);

scenario(
  'a get that waits for a page ends when its stream is deleted meanwhile',
  { ...OPTIONS, nodes: 1 },
  async (stage) => {
    const [node] = await coldStream(stage);
    const { disk, instance } = stage.inspector.replicaOn('S', node!);
    assert.ok(instance instanceof Stream);
    instance.store.table.blocks[0]!.unload();
    const read = disk.get.bind(disk);
    disk.get = (key) => stage.world.sleep(500).then(() => read(key));
    const answer = stage.operator.admin.request('$JS.API.DIRECT.GET.S', '{"seq":1}');
    await stage.world.sleep(100);
    assert.ok(await api(stage.operator.admin, 'STREAM.DELETE.S'));
    assert.equal((await answer)?.status, 500);
  },
);
