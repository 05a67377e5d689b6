/** Tests that the stored records of a stream follow its live messages, through power cuts, damage and absences. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { planCompaction } from '../../src/raft/group/upkeep/compaction-plan.ts';
import type { NodeView } from '../../src/raft/group/node-view.ts';
import type { LogIndex } from '../../src/raft/index.ts';
import { ColdRecords } from '../../src/storage/cold-records.ts';
import { packOfKey } from '../../src/storage/keys.ts';
import { OpenPack } from '../../src/storage/packs/pack-format.ts';
import { findErased } from '../sim/models/erasure-checker.ts';
import { GROUP, type TestNode } from './host-cluster.ts';
import { recordsOn, StreamCluster } from './stream-cluster.ts';
import { Host } from '../../src/raft/host/host.ts';

const PURGE_ONE_SUBJECT = { op: 'purge', filter: 's.0', seq: undefined, keep: undefined } as const;
/** More than two steps of the survey cover. */
const SURVEYED_ENTRIES = 2500;
const PURGE_ALL = { op: 'purge', filter: undefined, seq: undefined, keep: undefined } as const;

async function started(...options: ConstructorParameters<typeof StreamCluster>): Promise<StreamCluster> {
  const cluster = new StreamCluster(...options);
  await cluster.startAll();
  return cluster;
}

async function assertWhole(cluster: StreamCluster, node: TestNode, why: string = node.id): Promise<void> {
  assert.deepEqual(await cluster.read(node), [...cluster.expected.values()], why);
}

async function followerOf(cluster: StreamCluster): Promise<TestNode> {
  const leader = await cluster.untilLeader();
  return cluster.nodes.find((node) => node !== leader)!;
}

const flipped = (value: Buffer): Buffer => value.fill(value[20]! ^ 1, 20, 21);

test('small batches are packed, and take little more room than their messages, also after a purge', async () => {
  const cluster = await started(1);
  const [node] = cluster.nodes as [TestNode];
  await cluster.fill(600);
  await cluster.rest();
  const { loose, packs, bytes } = recordsOn(node);
  assert.ok(loose.length < 30 && packs.length < 45, `${loose.length} loose records and ${packs.length} packs`);
  assert.ok(bytes < cluster.liveBytes(node) * 1.1);
  await assertWhole(cluster, node);

  await cluster.remove(PURGE_ONE_SUBJECT, (seq) => seq % 3 === 0);
  await cluster.fill(100);
  await cluster.rest();
  assert.ok(recordsOn(node).bytes < cluster.liveBytes(node) * 1.2);
  cluster.crash(node);
  await cluster.start(node);
  await assertWhole(cluster, node);
});

test('large records stay as they were written, unless the stream asks for compression', async () => {
  const event = (seq: number): string => JSON.stringify({ seq, items: new Array(60).fill({ kind: 'order', seq }) });
  for (const compression of ['none', 's2'] as const) {
    const cluster = await started(1, { compression });
    const [node] = cluster.nodes as [TestNode];
    await cluster.fill(200, event);
    await cluster.rest();
    const { packs, bytes } = recordsOn(node);
    if (compression === 'none') assert.deepEqual(packs, []);
    else assert.ok(bytes < cluster.liveBytes(node) / 5, `${bytes} bytes`);
    await assertWhole(cluster, node);
  }
});

test('an idle stream gives back the room of a purge on every replica, whatever its number of entries', async () => {
  const cluster = await started(3, {}, { afterEntries: 50_000, trailingEntries: 1024 });
  await cluster.fill(30, () => 'x'.repeat(50_000));
  await cluster.remove(PURGE_ALL, () => true);
  await cluster.rest();
  for (const node of cluster.nodes) assert.ok(recordsOn(node).bytes < 100_000, node.id);
});

test('the log that a busy leader keeps for an absent follower is bounded in bytes', async () => {
  const policy = { afterBytes: 100_000, trailingBytes: 200_000, trailingEntries: 1024 };
  const cluster = await started(3, { maxMsgs: 1 }, policy);
  const absent = await followerOf(cluster);
  await cluster.until('both followers have answered', () =>
    cluster.leader()!.group!.status.peers.every(({ lag }) => lag === 0),
  );
  cluster.crash(absent);
  await cluster.fill(100, () => 'x'.repeat(10_000));
  await cluster.time.run(100);
  assert.ok(recordsOn(await cluster.untilLeader()).bytes < 400_000);
});

test('a follower that has been down since before the election does not keep its leader from compacting', async () => {
  const policy = { afterBytes: 100_000, trailingBytes: 200_000, trailingEntries: 1024 };
  const cluster = await started(3, { maxMsgs: 1 }, policy);
  const former = await cluster.untilLeader();
  cluster.crash(former);
  const leader = await cluster.untilLeader();
  assert.notEqual(leader, former);
  await cluster.fill(300, () => 'x'.repeat(10_000));
  await cluster.time.run(100);
  assert.ok(recordsOn(leader).bytes < 400_000, `${recordsOn(leader).bytes} bytes`);
});

test('a power cut at any write of packing, trimming or erasing loses nothing, and the work is finished', async () => {
  const cluster = await started(1, { compression: 's2' }, { afterEntries: 50_000 });
  const [node] = cluster.nodes as [TestNode];
  await cluster.fill(300);
  await cluster.remove(PURGE_ONE_SUBJECT, (seq) => seq % 3 === 0);
  await cluster.remove({ op: 'deleteMessage', seq: 301, erase: true }, (seq) => seq === 301);
  const first = node.disk.syncedBatches;
  await cluster.rest();
  await cluster.remove({ op: 'deleteMessage', seq: 1, erase: true }, () => false);
  await cluster.rest();
  const { disk } = node;
  assert.ok(disk.syncedBatches - first > 6 && recordsOn(node).packs.length > 0);
  for (let batches = first; batches <= disk.syncedBatches; batches++) {
    cluster.crash(node);
    node.scriptedDisk = disk.asOf(batches);
    await cluster.start(node);
    await cluster.rest();
    const messages = await cluster.read(node);
    const isFirstErased = !messages[0]!.startsWith('1 ');
    assert.deepEqual(messages, [...cluster.expected.values()].slice(Number(isFirstErased)), `${batches} batches`);
    const erased = isFirstErased ? ['message 301 ', 'message 1 '] : ['message 301 '];
    assert.deepEqual(await findErased(node.disk, GROUP, erased), [], `${batches} batches`);
  }
});

test('a replica that was away during an erasure carries it out when it gets a checkpoint', async () => {
  const cluster = await started(3);
  await cluster.fill(300);
  await cluster.rest();
  const away = await followerOf(cluster);
  cluster.crash(away);
  await cluster.remove({ op: 'deleteMessage', seq: 50, erase: true }, (seq) => seq === 50);
  await cluster.fill(300);
  assert.deepEqual(await findErased(away.disk, GROUP, ['message 50 ']), ['message 50 ']);
  await cluster.start(away);
  await cluster.rest();
  for (const node of cluster.nodes) {
    assert.deepEqual(await findErased(node.disk, GROUP, ['message 50 ']), [], node.id);
    await assertWhole(cluster, node);
  }
});

for (const storage of ['file', 'memory'] as const) {
  test(`a replica without data gets the packed records of a ${storage} stream`, async () => {
    const cluster = await started(3, { storage });
    await cluster.fill(400);
    await cluster.remove(PURGE_ONE_SUBJECT, (seq) => seq % 3 === 0);
    await cluster.rest();
    const emptied = await followerOf(cluster);
    cluster.empty(emptied);
    await cluster.start(emptied);
    await cluster.fill(10);
    await cluster.rest();
    await assertWhole(cluster, emptied);
    if (storage === 'file') assert.ok(recordsOn(emptied).loose.length < 60);
  });
}

test('a damaged pack is fetched from other replicas when it is read, and packed again', async () => {
  const cluster = await started(3);
  await cluster.fill(300);
  await cluster.rest();
  const node = await followerOf(cluster);
  const before = recordsOn(node);
  node.disk.damage(before.packs[3]!, flipped);
  await assertWhole(cluster, node);
  await cluster.rest();
  assert.equal(recordsOn(node).loose.length, before.loose.length);
  const check = await cluster.settle('the check', node.host!.care(GROUP)!.checkRecords(1 as never, Infinity));
  assert.deepEqual(check.damaged, []);
});

test('an erasure in a damaged pack is finished only when the pack was repaired and replaced', async () => {
  const cluster = await started(3);
  await cluster.fill(300);
  await cluster.rest();
  const node = await followerOf(cluster);
  const stored = node.disk.visible();
  const pack = recordsOn(node).packs.find((key) => stored.get(key.toString('hex'))!.includes('message 50 '))!;
  cluster.crash(node);
  node.disk.damage(pack, flipped);
  const erasures: boolean[] = [];
  const erase = (): Promise<void> => {
    erasures.push([...node.disk.visible().values()].some((value) => value.includes('message 50 ')));
    return Promise.resolve();
  };
  const mount = node.disk.mount.bind(node.disk);
  node.disk.mount = () => Object.assign(mount(), { erase });
  await cluster.start(node);
  await cluster.rest();
  await cluster.remove({ op: 'deleteMessage', seq: 50, erase: true }, (seq) => seq === 50);
  await cluster.rest();
  assert.equal(erasures.at(-1), false, 'the disk removes old copies after the last live one has gone');
  await assertWhole(cluster, node);
});

test('a pack that a replica has lost is found missing after a start, without a read', async () => {
  const cluster = await started(3);
  await cluster.fill(300);
  await cluster.rest();
  const node = await followerOf(cluster);
  cluster.crash(node);
  node.disk.damage(recordsOn(node).packs[3]!, () => undefined);
  await cluster.start(node);
  await cluster.rest();
  cluster.links.partition(
    [node.id],
    cluster.voters.filter((id) => id !== node.id),
  );
  await assertWhole(cluster, node);
});

test('after a start the survey of a long stream goes slowly, reaches its end, and lets new records go first', async () => {
  const cluster = await started(3);
  const node = await followerOf(cluster);
  await cluster.fill(SURVEYED_ENTRIES);
  await cluster.rest();
  cluster.crash(node);
  const lost = recordsOn(node).packs.at(-2)!;
  node.disk.damage(lost, () => undefined);
  await cluster.start(node);
  const steps: (() => void)[] = [];
  const host = node.host as unknown as NodeView;
  host.beforeSurveyStep = () => new Promise((resolve) => steps.push(resolve));
  await cluster.fill(300);
  await cluster.rest();
  assert.equal(steps.length, 1);
  const newest = packOfKey(recordsOn(node).packs.at(-1)!)!;
  assert.ok(newest.first > SURVEYED_ENTRIES, 'the new records are packed while the survey waits');
  assert.ok(!recordsOn(node).packs.some((key) => key.equals(lost)), 'the survey has not reached the lost pack');

  Reflect.deleteProperty(host, 'beforeSurveyStep');
  void host.beforeSurveyStep().then(steps[0]);
  await cluster.rest();
  cluster.links.partition(
    [node.id],
    cluster.voters.filter((id) => id !== node.id),
  );
  await assertWhole(cluster, node);
});

test('after a start even the first step of a survey waits for those of other groups', async (context) => {
  const cluster = await started(1);
  const [node] = cluster.nodes as [TestNode];
  await cluster.fill(300);
  await cluster.rest();
  cluster.crash(node);
  const steps: (() => void)[] = [];
  context.mock.method(Host.prototype, 'beforeSurveyStep', () => new Promise<void>((resolve) => steps.push(resolve)));
  const listing = context.mock.method(ColdRecords.prototype, 'list');
  await cluster.start(node);
  await cluster.rest();
  assert.equal(listing.mock.callCount(), 0);
  steps[0]!();
  await cluster.rest();
  assert.ok(listing.mock.callCount() > 0);
});

test('on a single replica a damaged pack is reported, and its neighbours are still compacted', async () => {
  const cluster = await started(1);
  const [node] = cluster.nodes as [TestNode];
  await cluster.fill(300);
  await cluster.rest();
  const damaged = recordsOn(node).packs[3]!;
  node.disk.damage(damaged, flipped);
  await cluster.remove(PURGE_ONE_SUBJECT, (seq) => seq % 3 === 0);
  await cluster.fill(100);
  await cluster.rest();
  assert.ok(node.events.includes('record.damaged'));
  assert.ok(recordsOn(node).packs.some((key) => key.equals(damaged)));
  assert.ok(recordsOn(node).bytes < cluster.liveBytes(node) * 1.25);
  const messages = await cluster.read(node);
  const intact = new Set(cluster.expected.values());
  assert.ok(messages.includes('lost') && messages.every((each) => each === 'lost' || intact.has(each)));
  assert.ok(messages.filter((each) => each !== 'lost').length > intact.size - 40);
});

test('a stream that is deleted in the middle of its survey reports no damage', async (context) => {
  const cluster = await started(1);
  const [node] = cluster.nodes as [TestNode];
  await cluster.fill(300);
  await cluster.rest();
  const listing = context.mock.method(ColdRecords.prototype, 'list');
  listing.mock.mockImplementationOnce(function (this: ColdRecords, from: number, through: number) {
    void node.host!.destroyGroup(GROUP);
    return this.list(from, through);
  });
  cluster.crash(node);
  await cluster.start(node);
  await cluster.rest();
  assert.ok(listing.mock.callCount() > 0);
  assert.ok(!node.events.includes('record.damaged'));
});

test('packs that are read together are taken apart in different turns of the event loop', async (context) => {
  const cluster = await started(1, {}, { afterEntries: 1 });
  const [node] = cluster.nodes as [TestNode];
  await cluster.fill(600);
  await cluster.rest();
  const { mock } = context.mock.method(OpenPack.prototype, 'entry');
  await cluster.remove(PURGE_ONE_SUBJECT, (seq) => seq % 3 === 0);
  const packsPerTurn: number[] = [];
  await cluster.rest(() => {
    if (mock.callCount() > 0) packsPerTurn.push(new Set(mock.calls.map((call) => call.this)).size);
    mock.resetCalls();
  });
  assert.ok(packsPerTurn.length > 10, `${packsPerTurn.length} turns`);
  assert.equal(Math.max(...packsPerTurn), 1);
  await assertWhole(cluster, node);
});

test('joining small records is spread over many writes, while large rewrites take few', () => {
  const packBytes = 64 * 1024;
  const plan = (storedBytes: number, bytes: number) => {
    const indexes = Array.from({ length: 2000 }, (_, at) => (at + 1) as LogIndex);
    return planCompaction({
      cells: indexes.map((index) => ({
        first: index,
        last: index,
        pack: undefined,
        loose: [{ index, bytes: storedBytes, record: undefined }],
      })),
      needed: indexes.map((index) => ({ index, bytes, shouldCompress: false })),
      through: indexes.length,
      isTail: false,
      isStrict: () => false,
      packBytes,
    });
  };
  const joined = plan(512, 512);
  assert.deepEqual([joined.rewrites.length, joined.through], [2, 256]);
  assert.equal(plan(2 * packBytes, packBytes).rewrites.length, 8);
  // A few live bytes in many large records: the cells of one pack are read at once, and must not fill the memory.
  assert.equal(plan(8 * packBytes, 100).rewrites[0]!.cells.length, 8);
});
