/** Tests that a request doesn't wait for a sick node which it can do without. */
import assert from 'node:assert/strict';
import type { NodeId } from '../../../src/base/brand.ts';
import { ELECTION_TIMEOUT_MS, SICK_NODE_ANSWER_MS, SLOW_NODE_ANSWER_MS } from '../../../src/base/time-limits.ts';
import { Host } from '../../../src/raft/host/host.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { Device } from '../clients/device.ts';
import { addStream, api, settledMembers } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import { cutLink, cutOneWay, stallDisk, throttleProcessor } from '../sick/ailments.ts';
import { tagNodes } from '../sick/sick-run.ts';
import type { Stage } from '../stage.ts';
import type { World } from '../world.ts';

function prepare(world: World): void {
  tagNodes(world.nodes);
}

const THREE = { nodes: 3, inspected: {}, isTestOnly: true, prepare };

async function promptly<T>({ world }: Stage, work: Promise<T>): Promise<T> {
  const beganMs = world.nowMs;
  const result = await work;
  assert.ok(world.nowMs - beganMs < 500, `it took ${world.nowMs - beganMs} ms`);
  return result;
}

function clientOn(stage: Stage, name: string): Client {
  return stage.client('app', { node: stage.world.node(name), stays: true });
}

async function membersOf(stage: Stage, stream: string): Promise<ServerNode[]> {
  const names = await stage.eventually(`${stream} is settled`, () => settledMembers(stage.operator.admin, stream));
  return names.map((name) => stage.world.node(name));
}

/** Returns the meta leader, and another node. */
function metaLeaderAndOther({ inspector, world }: Stage): readonly [ServerNode, ServerNode] {
  const { leader } = [...inspector.processes[0]!.host.groups()][0]!.status;
  return [world.node(leader!), world.nodes.find(({ name }) => name !== leader)!];
}

/** The others still hear the node. */
function deafen(stage: Stage, to: ServerNode): Promise<void> {
  for (const from of stage.world.nodes) if (from !== to) cutOneWay(stage, { from, to });
  return stage.world.sleep(2000);
}

async function missingFromList(client: Client): Promise<readonly string[]> {
  return (await api<{ missing?: string[] }>(client, 'STREAM.LIST'))!.missing ?? [];
}

for (const reads of ['plain', 'linearizable']) {
  scenario(
    `${reads} gets avoid a replica whose disk stalls, even on its own node`,
    { ...THREE, nodes: 4 },
    async (stage) => {
      const metadata = reads === 'plain' ? { 'millrace.reads': reads } : {};
      await stage.addStream('KV', { allow_direct: true, metadata, placement: { tags: ['!n4'] } });
      const [sick] = await membersOf(stage, 'KV');
      const clients = [clientOn(stage, sick!.name), clientOn(stage, 'n4')];
      stallDisk(stage, sick!);
      await clients[1]!.request('KV', 'first');
      await stage.world.sleep(1500);
      for (let round = 0; round < 24; round++) {
        const client = clients[round % 2]!;
        await client.request('KV', `${round}`);
        const body = JSON.stringify(round < 12 ? { last_by_subj: 'KV' } : { multi_last: ['KV'] });
        assert.equal((await promptly(stage, client.request('$JS.API.DIRECT.GET.KV', body)))?.payload, `${round}`);
      }
    },
  );
}

scenario('lists and the info of an account do not wait for a node that hears no peer', THREE, async (stage) => {
  await stage.addStream('SHARED', {});
  await createStream(stage, 'ALONE', { placement: { tags: ['n3'] } });
  await deafen(stage, stage.world.node('n3'));
  const client = clientOn(stage, 'n1');
  assert.deepEqual(await promptly(stage, missingFromList(client)), ['ALONE']);
  assert.ok(await promptly(stage, api(client, 'INFO')));
});

scenario('a list does not wait for a stream whose majority needs a cut link', { ...THREE, nodes: 5 }, async (stage) => {
  const { world, inspector } = stage;
  const [metaLeader, other] = metaLeaderAndOther(stage);
  await stage.addStream('SPLIT', { placement: { tags: [`!${metaLeader.name}`, `!${other.name}`] } });
  const [bridge, a, b] = (await membersOf(stage, 'SPLIT')) as [ServerNode, ServerNode, ServerNode];
  const client = clientOn(stage, metaLeader.name);
  cutLink(stage, a, b);
  await stage.eventually('both ends report the cut', () => [a, b].every(({ logged }) => logged.has('node.unfit')));
  // A leader that reaches both ends is still worth the wait.
  bridge.freeze(300);
  assert.deepEqual(await missingFromList(client), []);

  bridge.kill();
  await world.sleep(2500);
  assert.equal(inspector.replicaOn('SPLIT', a).handle.status.leader, undefined);
  assert.deepEqual(await promptly(stage, missingFromList(client)), ['SPLIT']);
});

scenario('a publish soon follows a leadership away from a node that does not hear its sender', THREE, async (stage) => {
  await stage.addStream('S', {});
  const [leader, door] = (await membersOf(stage, 'S')) as [ServerNode, ServerNode];
  await stage.world.sleep(500);
  cutOneWay(stage, { from: door, to: leader });
  const publishing = clientOn(stage, door.name).request('S', '', { headers: { 'Nats-Msg-Id': 1 } });
  await stage.eventually('the leader hands over', () => stage.inspector.replicaOn('S', door).handle.status.term > 1);
  assert.match((await promptly(stage, publishing))!.payload, /"seq": ?1/);
});

scenario(
  'a publish does not wait behind one that a deaf former leader missed',
  { ...THREE, ...THIRD_TIER },
  async (stage) => {
    await stage.addStream('S', {});
    const [leader, door] = (await membersOf(stage, 'S')) as [ServerNode, ServerNode];
    const client = clientOn(stage, door.name);
    await client.request('S', 'first');
    const deafening = deafen(stage, leader);
    client.publish('S', 'has no id, and so is not repeated');
    await deafening;
    assert.match((await promptly(stage, client.request('S', 'second')))!.payload, /"seq": ?2/);
  },
);

scenario('a leader that loses packets resigns if its handover reaches no successor', THREE, async (stage) => {
  const { world, inspector } = stage;
  await stage.addStream('S', {});
  const [leader, ...followers] = (await membersOf(stage, 'S')) as [ServerNode, ...ServerNode[]];
  const { handle } = inspector.replicaOn('S', leader);
  // Each step holds up a beat, but for less than an election timeout. Even the short delay outlasts a step, so that the
  // handover can't succeed before the links are cut.
  for (let step = 0; !leader.logged.has('node.unfit'); step++) {
    assert.ok(step < 2000);
    for (const { host } of followers) world.network.path(leader.host, host).extraDelayMs = step % 200 < 100 ? 155 : 5;
    await world.sleep(2);
  }
  assert.equal(handle.status.role, 'leader');
  // The followers' beats still arrive, but their disks let them elect no leader that would depose this one.
  for (const to of followers) {
    cutOneWay(stage, { from: leader, to });
    stallDisk(stage, to);
  }
  await world.within(700, 'the leader resigns', () => handle.status.role !== 'leader');
});

scenario('a list waits for the stream of a node that only pauses', THREE, async (stage) => {
  const [leader, other] = metaLeaderAndOther(stage);
  await createStream(stage, 'ALONE', { placement: { tags: [other.name] } });
  other.freeze(1500);
  assert.deepEqual(await missingFromList(clientOn(stage, leader.name)), []);
});

scenario('a list waits for a silent node only until it has been silent for two seconds', THREE, async (stage) => {
  const { world } = stage;
  const [leader, other] = metaLeaderAndOther(stage);
  await createStream(stage, 'ALONE', { placement: { tags: [other.name] } });
  const client = clientOn(stage, leader.name);
  const silentSinceMs = world.nowMs;
  other.freeze(3 * SLOW_NODE_ANSWER_MS);
  await world.sleep(1000);
  assert.deepEqual(await missingFromList(client), ['ALONE']);
  const silentMs = world.nowMs - silentSinceMs;
  assert.ok(silentMs < SLOW_NODE_ANSWER_MS + 2 * SICK_NODE_ANSWER_MS, `the answer came after ${silentMs} ms`);
  assert.deepEqual(await promptly(stage, missingFromList(client)), ['ALONE']);
});

scenario('a list does not wait for a stream that is deleted meanwhile', THREE, async (stage) => {
  const [leader, other] = metaLeaderAndOther(stage);
  await createStream(stage, 'GONE', { placement: { tags: [other.name] } });
  const client = clientOn(stage, leader.name);
  other.freeze(1500);
  const listing = promptly(stage, missingFromList(client));
  await stage.world.sleep(50);
  assert.ok(await api(client, 'STREAM.DELETE.GONE'));
  await listing;
});

scenario('an MQTT subscription does not wait for a node that hears no peer', { ...THREE, mqtt: '' }, async (stage) => {
  const { world } = stage;
  const node = world.node('n1');
  const publisher = new Device(world, 'publisher', { node, version: 5 });
  await new Promise<void>((resolve) => {
    publisher.publish('door', 'open', 1, resolve, { retain: true });
  });
  await deafen(stage, world.node('n3'));
  const retained = new Promise((receive) => {
    new Device(world, 'subscriber', { node, version: 5, filters: [{ topic: 'door', qos: 1 }], receive });
  });
  await promptly(stage, retained);
});

scenario(
  'a node that pauses too long to judge itself gets no new stream, until it is steady again',
  THREE,
  async (stage) => {
    const { world } = stage;
    const [leader, other] = metaLeaderAndOther(stage);
    const client = clientOn(stage, leader.name);
    const placeOf = async (name: string) => (await addStream(client, name, {}))!.cluster!.leader;
    await world.sleep(500);
    other.freeze(1300);
    await world.sleep(1500);
    for (const name of ['A', 'B', 'C']) assert.notEqual(await placeOf(name), other.name);
    await world.sleep(3000);
    assert.equal(await placeOf('D'), other.name);
    assert.ok(!other.logged.has('node.unfit'));
  },
);

scenario('late beats earn no longer election timeout for a node that calls itself starved', THREE, async (stage) => {
  const { world, inspector } = stage;
  const [leader, other] = metaLeaderAndOther(stage);
  const { host } = inspector.processes.find(({ node }) => node === leader.name)!;
  assert(host instanceof Host);
  await world.sleep(500);
  other.freeze(1500);
  await world.sleep(1800);
  assert.ok(host.failureTimeoutMs(other.name as NodeId) > 3 * ELECTION_TIMEOUT_MS);
  throttleProcessor(stage, other);
  await stage.eventually(`${other.name} is unfit`, () => host.fitness.isSick(other.name as NodeId));
  assert.equal(host.failureTimeoutMs(other.name as NodeId), ELECTION_TIMEOUT_MS);
});
