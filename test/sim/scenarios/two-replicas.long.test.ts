/** Tests streams with two replicas, of which one is emptied or removed. */
import assert from 'node:assert/strict';
import { api, storedPayloads, streamInfo } from '../clients/jetstream.ts';
import { COMMAND, day, type Day, LONG_MS } from '../disasters/day.ts';
import { isolate } from '../faults.ts';
import { flipText } from '../machine/damage.ts';
import type { Volume } from '../machine/volume.ts';
import { restart } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';

const MESSAGES = 10;
const CHECKPOINTS = { afterEntries: 10, trailingEntries: 2 };

/** Creates `S`, and resolves with its leader and its follower. */
async function createPair(day: Day, storage = 'file'): Promise<[ServerNode, ServerNode]> {
  return (await day.create('S', MESSAGES, { num_replicas: 2, storage })) as [ServerNode, ServerNode];
}

async function identityOf({ ledger, client }: Day): Promise<unknown> {
  return (await ledger.lineageOf(client, 'S')).identity;
}

async function assertContinues(day: Day, replicas = 2): Promise<void> {
  assert.equal((await day.members('S')).length, replicas);
  await day.fill('S', 1);
  assert.equal(await day.count('S'), MESSAGES + 1);
  assert.ok(!day.hasLogged('rescue.begun'));
}

async function assertWaits(day: Day, survivor: ServerNode): Promise<void> {
  await day.stage.world.sleep(LONG_MS);
  await day.healthSays(survivor, COMMAND);
  assert.equal((await streamInfo(day.client, 'S'))?.cluster?.leader, undefined);
}

/** The ways in which the cluster learns that the replica of a stopped node is gone. */
const LOSSES = {
  emptied: (day: Day, node: ServerNode): Promise<unknown> => {
    node.replaceDisk();
    node.start();
    return day.stage.world.sleep(1000);
  },
  removed: ({ stage, nodes }: Day, lost: ServerNode): Promise<unknown> => {
    // A client would stay with a node that is only cut off from its peers.
    const operator = stage.client('remover', { user: 'operator', node: nodes.find((node) => node !== lost)! });
    return stage.eventually(`${lost.name} is removed`, () => api(operator, 'SERVER.REMOVE', { peer: lost.name }));
  },
};

for (const downMs of [0, 6000]) {
  day(`a memory stream with two replicas outlives restarts of ${downMs} ms, one at a time`, {}, async (day) => {
    const [first, second] = await createPair(day, 'memory');
    const identity = await identityOf(day);
    for (const node of [first, second, second, first]) {
      node.kill();
      await day.stage.world.sleep(downMs);
      node.start();
      await day.healthy();
    }
    await assertContinues(day);
    assert.equal(await identityOf(day), identity);
  });
}

day('a memory stream with two replicas begins again if both restart', {}, async (day) => {
  const nodes = await createPair(day, 'memory');
  day.cutPower(nodes);
  day.start(nodes);
  await day.healthy();
  assert.equal(await day.count('S'), 0);
});

day('a memory stream with four replicas outlives the restart of two', { nodes: 4 }, async (day) => {
  const nodes = (await day.create('S', MESSAGES, { num_replicas: 4, storage: 'memory' })).slice(0, 2);
  day.cutPower(nodes);
  day.start(nodes);
  await assertContinues(day, 4);
});

for (const [how, lose] of Object.entries(LOSSES)) {
  for (const storage of ['file', 'memory']) {
    for (const [at, role] of ['leader', 'follower'].entries()) {
      day(`a ${storage} stream with two replicas continues when its ${role} is ${how}, not before`, {}, async (day) => {
        const nodes = await createPair(day, storage);
        const identity = await identityOf(day);
        nodes[at]!.kill();
        await assertWaits(day, nodes[1 - at]!);
        await lose(day, nodes[at]!);
        await assertContinues(day);
        assert.equal(await identityOf(day), identity);
      });
    }
  }

  for (const [at, role] of ['leader', 'follower'].entries()) {
    day(`a stream that has been idle since a rolling restart continues when its ${role} is ${how}`, {}, async (day) => {
      await createPair(day);
      const identity = await identityOf(day);
      for (const node of day.nodes) {
        node.beginStop('stop');
        await day.stage.eventually(`${node.name} has stopped`, () => Promise.resolve(!node.isRunning));
        node.start();
        await day.healthy();
      }
      const lost = (await day.members('S'))[at]!;
      await day.stage.world.sleep(LONG_MS);
      lost.kill();
      await lose(day, lost);
      await assertContinues(day);
      assert.equal(await identityOf(day), identity);
    });
  }

  day(`a stream that was scaled down to two replicas continues when one is ${how}`, {}, async (day) => {
    await day.create('S', MESSAGES);
    assert.ok(await api(day.client, 'STREAM.UPDATE.S', { name: 'S', num_replicas: 2 }));
    await day.stage.world.sleep(3000);
    const [lost] = await day.members('S');
    lost!.kill();
    await lose(day, lost!);
    await assertContinues(day);
  });

  day(`a replica that has restarted since the ${how} one failed waits for a rescue`, {}, async (day) => {
    const [lost, survivor] = await createPair(day);
    const identity = await identityOf(day);
    day.cutPower([lost, survivor]);
    survivor.start();
    await lose(day, lost);
    await assertWaits(day, survivor);
    if (!lost.isRunning) day.operator.gone.add(lost);
    await day.rescue(survivor);
    assert.equal(await day.count('S'), MESSAGES);
    assert.notEqual(await identityOf(day), identity);
  });

  day(
    `with relaxed syncs, a replica that has crashed does not continue without the ${how} one`,
    { jetstream: 'sync_interval: "2m"' },
    async (day) => {
      const [lost, survivor] = await createPair(day);
      lost.kill();
      survivor.kill();
      survivor.start();
      await lose(day, lost);
      await assertWaits(day, survivor);
      if (!lost.isRunning) day.operator.gone.add(lost);
      await day.rescue(survivor);
      assert.equal(await day.count('S'), MESSAGES);
    },
  );
}

/** Rots one message on the survivor, and starts the other replica on an empty store. Resolves with that node's disk. */
async function rotAndEmpty(
  day: Day,
  downMs: number,
): Promise<{ survivor: ServerNode; other: ServerNode; disks: Volume[] }> {
  await createPair(day);
  await day.client.request('S', 'the rotten one');
  await day.fill('S', 3 * CHECKPOINTS.afterEntries);
  const [survivor, other] = (await day.members('S')) as [ServerNode, ServerNode];
  await restart(day.stage, [survivor]);
  await day.fill('S', 1);
  await day.stage.world.sleep(LONG_MS);
  flipText(survivor.volume, 'the rotten one');
  other.kill();
  await day.stage.world.sleep(downMs);
  const disks = day.empty([other]);
  other.start();
  await assertWaits(day, survivor);
  assert.ok(!day.hasLogged('messages.lost'));
  return { survivor, other, disks };
}

for (const downMs of [0, 3000]) {
  day(
    `a survivor that can not read a message waits for the store of a node that was down for ${downMs} ms`,
    { inspected: CHECKPOINTS },
    async (day) => {
      const { other, disks } = await rotAndEmpty(day, downMs);
      other.kill();
      day.mount([other], disks);
      other.start();
      await day.healthy();
      assert.ok((await storedPayloads(day.client, 'S')).includes('the rotten one'));
      assert.ok(!day.hasLogged('messages.lost'));
    },
  );
}

day('a survivor that can not read a message continues after a rescue', { inspected: CHECKPOINTS }, async (day) => {
  const { survivor } = await rotAndEmpty(day, 3000);
  await day.rescue(survivor);
  await day.fill('S', 1);
  assert.ok(day.hasLogged('messages.lost'));
});

day('a replica that was rolled back unnoticed waits for the other one, whose store is unmounted', {}, async (day) => {
  const [rolledBack, unmounted] = await createPair(day);
  const witness = day.nodes.find((node) => node !== rolledBack && node !== unmounted)!;
  witness.kill();
  const snapshots = await day.snapshots([rolledBack]);
  const acknowledged = await day.count('S');
  day.cutPower([rolledBack, unmounted]);
  day.mount([rolledBack], snapshots);
  const disks = day.empty([unmounted]);
  day.start();
  await assertWaits(day, rolledBack);
  unmounted.kill();
  day.mount([unmounted], disks);
  unmounted.start();
  await day.healthy();
  assert.equal(await day.count('S'), acknowledged);
});

day(
  'a replaced replica that returns does not lead its former peer, whose disk was emptied',
  { nodes: 5 },
  async (day) => {
    const [replaced, survivor] = await createPair(day);
    const reconnectReplaced = isolate(day.stage.world, [replaced]);
    await LOSSES.removed(day, replaced);
    await assertContinues(day);
    const successor = (await day.members('S')).find((node) => node !== survivor)!;
    survivor.kill();
    await day.stage.world.sleep(3000);
    reconnectReplaced();
    await day.stage.world.sleep(5000);
    const reconnectSuccessor = isolate(day.stage.world, [successor]);
    await LOSSES.emptied(day, survivor);
    await assertWaits(day, survivor);
    reconnectSuccessor();
    await day.members('S');
    assert.equal(await day.count('S'), MESSAGES + 1);
  },
);
