/**
 * Tests what the servers do while a fault lasts. Random runs ask for progress only when their faults are over, and by
 * then other mechanisms have made up for a missing one.
 */
import assert from 'node:assert/strict';
import type { RaftCore } from '../../../src/raft/core/core.ts';
import type { Client } from '../clients/client.ts';
import { ackConfirmed, api, fetch, outcomeOf, settledMembers, streamInfo } from '../clients/jetstream.ts';
import { isolate } from '../faults.ts';
import { groupOf } from '../inspector.ts';
import { falsifyDigests } from '../operations.ts';
import { createStream, restart, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

const INSPECTED = { nodes: 3, inspected: {} };
/** Time for an election, and a second one if the votes are split. */
const FAILOVER_MS = 2500;

/** Creates the stream S with a consumer. Returns its nodes, the leader first, and then the other nodes. */
async function castOf(stage: Stage, config: object = {}): Promise<ServerNode[]> {
  const { world, operator } = stage;
  await createStream(stage, 'S', { num_replicas: 3, allow_direct: true, ...config });
  await stage.addConsumer('S.C', {});
  const members = await stage.eventually('S is settled', () => settledMembers(operator.admin, 'S'));
  return [...new Set([...members.map((name) => world.node(name)), ...world.nodes])];
}

/** Publishes a message, reads it back, and works it off, each at the first attempt. */
async function assertServed({ world }: Stage, client: Client): Promise<void> {
  const payload = `from ${client.name} at ${world.nowMs}`;
  assert.equal(outcomeOf(await client.request('S', payload)).kind, 'done');
  assert.equal((await client.request('$JS.API.DIRECT.GET.S.S', ''))?.payload, payload);
  const [job] = await fetch(world, client, { consumer: 'S.C', batch: 1, expiresMs: 3000 });
  assert.equal(job?.payload, payload);
  assert.ok(await ackConfirmed(client, job));
}

for (const [state, pauseMs] of [
  ['busy', 0],
  ['hibernating', 5000],
] as const) {
  scenario(
    `a ${state} leader that is cut off steps down, and deposes no leader when it is back`,
    INSPECTED,
    async (stage) => {
      const { world } = stage;
      const [leader, follower] = await castOf(stage);
      await world.sleep(pauseMs);
      const mend = isolate(world, [leader!]);
      await world.sleep(FAILOVER_MS);
      assert.notEqual(stage.inspector.replicaOn('S', leader!).handle.status.role, 'leader');
      await assertServed(stage, stage.client('user', { node: follower! }));
      const { term } = stage.inspector.replicaOn('S', follower!).handle.status;
      mend();
      await stage.healthy();
      await world.sleep(FAILOVER_MS);
      await assertServed(stage, stage.client('user', { node: leader! }));
      assert.equal(stage.inspector.replicaOn('S', leader!).handle.status.term, term);
    },
  );
}

scenario(
  'a node without a replica serves a stream after its restart, and while followers lag',
  { nodes: 5 },
  async (stage) => {
    const { world } = stage;
    const [leader, , slow, ...others] = await castOf(stage);
    await restart(stage, others);
    const clients = others.map((node) => stage.client('user', { node }));
    const startMs = world.nowMs;
    for (const client of clients) await assertServed(stage, client);
    assert.ok(world.nowMs - startMs < 200, 'the nodes have had to search for the leader');
    world.network.path(leader!.host, slow!.host).extraDelayMs = 150;
    for (let round = 0; round < 10; round++) for (const client of clients) await assertServed(stage, client);
  },
);

scenario('a stream whose nodes restart serves while the catalogue has no majority', { nodes: 5 }, async (stage) => {
  const { world } = stage;
  const [first, second] = await castOf(stage);
  for (const node of world.nodes) node.beginStop('stop');
  await stage.eventually('all nodes have stopped', () => !world.nodes.some(({ isRunning }) => isRunning));
  for (const node of [first!, second!]) node.start();
  const client = stage.client('user', { node: second!, stays: true });
  await stage.eventually('S has a leader', async () => (await streamInfo(client, 'S'))?.cluster?.leader);
  await assertServed(stage, client);
});

for (const [position, role] of ['leader', 'follower'].entries()) {
  scenario(`a ${role} whose state has gone wrong rebuilds it, and the others keep theirs`, INSPECTED, async (stage) => {
    const { world, operator } = stage;
    const wrong = (await castOf(stage))[position]!;
    for (const { volume } of world.nodes) volume.isDamaged = true;
    const { handle } = stage.inspector.replicaOn('S', wrong);
    const digests = falsifyDigests(handle);
    // A leader's core sends its digests to the followers. The rebuilt replica gets a new core.
    const core = groupOf(handle).core as RaftCore;
    const step = core.step.bind(core);
    core.step = (input, now, effects) => {
      step(input.kind === 'digest' ? { ...input, digest: ~input.digest >>> 0 } : input, now, effects);
    };
    const rebuilt = () =>
      world.nodes.filter(({ logged }) => logged.has('group.digestMismatch')).map(({ name }) => name);
    await stage.eventually('a replica is found wrong', async () => {
      for (let left = 20; left > 0; left--) await operator.admin.request('S', 'x');
      return rebuilt().length > 0;
    });
    await world.sleep(FAILOVER_MS);
    assert.deepEqual([rebuilt(), digests.mend()], [[wrong.name], true]);
    await stage.eventually('the replicas agree', () => operator.replicasAgree());
  });
}

scenario(
  'a follower gets one checkpoint over a thin link, while its stream changes',
  { nodes: 3, inspected: { afterEntries: 10, trailingEntries: 2 } },
  async (stage) => {
    const { world, random } = stage;
    const [leader, behind] = await castOf(stage, { subjects: ['s.*'], max_msgs_per_subject: 1 });
    const client = stage.client('writer', { node: leader! });
    behind!.kill();
    for (let key = 0; key < 100; key++) await client.request(`s.${key}`, 'x'.repeat(10_000));
    await world.sleep(FAILOVER_MS);
    const path = Object.assign(world.network.path(leader!.host, behind!.host), { bytesPerMs: 400, sentBytes: 0 });
    behind!.start();
    await stage.eventually('the follower has caught up', async () => {
      for (let left = 3; left > 0; left--) await client.request(`s.${random.below(10)}`, 'x');
      return path.sentBytes > 800_000 && settledMembers(client, 'S');
    });
    assert.ok(path.sentBytes < 1_300_000, `${path.sentBytes} bytes were sent`);
    assert.deepEqual(
      [...leader!.logged].filter((event) => /^snapshot\.(timedOut|unreadable)/.test(event)),
      [],
    );
  },
);

scenario('a handover to a follower that lags takes no longer than its catching up', INSPECTED, async (stage) => {
  const { world } = stage;
  const [leader, slow] = await castOf(stage);
  const client = stage.client('user', { node: leader! });
  world.network.path(leader!.host, slow!.host).extraDelayMs = 20;
  await client.request('S', 'x');
  void api(client, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: slow!.name } });
  await world.within(200, 'the follower leads', () => stage.inspector.replicaOn('S', slow!).handle.status.ready, 10);
});
