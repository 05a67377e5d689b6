/** Tests that a sick leader hands over and says why, and that nothing moves where a move would not help. */
import assert from 'node:assert/strict';
import { SECOND_TIER, THIRD_TIER } from '../../harness/seeds.ts';
import { api, fetch, readStream, settledMembers, tryApi } from '../clients/jetstream.ts';
import { pathsOf } from '../faults.ts';
import { createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import {
  allOf,
  type Cure,
  cutLink,
  cutOneWay,
  losePackets,
  slowDisk,
  stallDisk,
  thinLinks,
  throttleProcessor,
} from '../sick/ailments.ts';
import type { Stage } from '../stage.ts';
import { PublishHistory } from '../workloads/publish-history.ts';

/** These measure times, which the rare events of random runs would change. */
const THREE = { nodes: 3, inspected: {}, isTestOnly: true };

interface Places {
  readonly leader: ServerNode;
  /** The follower that has the clients. */
  readonly door: ServerNode;
  readonly third: ServerNode;
}

async function membersOf(stage: Stage, stream = 'S'): Promise<ServerNode[]> {
  const names = await stage.eventually(`${stream} is settled`, () => settledMembers(stage.operator.admin, stream));
  return names.map((name) => stage.world.node(name));
}

function leadership({ inspector }: Stage, stream = 'S'): { leader: string | undefined; term: number } {
  const statuses = inspector.replicasOf(stream).map(({ handle }) => handle.status);
  return { leader: statuses.find(({ ready }) => ready)?.leader, term: Math.max(...statuses.map(({ term }) => term)) };
}

async function health({ operator }: Stage, node: ServerNode, query: object = {}): Promise<Record<string, unknown>> {
  return ((await operator.askNode(node, 'HEALTHZ', query)) as { data: Record<string, unknown> }).data;
}

/** Starts a publisher and a worker of the stream S. `finish` checks it, and returns the longest wait of either. */
async function startLoad(stage: Stage, replicas = 3, pauseMs = 30): Promise<Places & { finish(): Promise<number> }> {
  const { world } = stage;
  await stage.addStream('S', { num_replicas: replicas });
  await stage.addConsumer('S.W', { ack_policy: 'explicit' });
  const [leader, door, third] = (await membersOf(stage)) as [ServerNode, ServerNode, ServerNode];
  const client = stage.client('app', { node: door });
  const publishes = new PublishHistory(stage, 'S');
  let [longestMs, lastJobMs, open] = [0, world.nowMs, 0];
  stage.repeat('publishing', pauseMs, () => {
    open++;
    void publishes.publish(client, 'S').then(({ state, sentMs }) => {
      open--;
      longestMs = Math.max(longestMs, state === 'acknowledged' ? world.nowMs - sentMs : Infinity);
    });
    return Promise.resolve();
  });
  stage.repeat('working', 1, async () => {
    const [job] = await fetch(world, client, { consumer: 'S.W', batch: 1, expiresMs: 5000 });
    if (job === undefined) return;
    client.publish(job.reply, '');
    longestMs = Math.max(longestMs, world.nowMs - lastJobMs);
    lastJobMs = world.nowMs;
  });
  await world.sleep(1000);
  const finish = async (): Promise<number> => {
    longestMs = Math.max(longestMs, world.nowMs - lastJobMs);
    stage.endFaults();
    await stage.eventually('all publishes are answered', () => open === 0);
    publishes.checkContent(await stage.eventually('S is read', () => readStream(world, client, 'S')));
    return longestMs;
  };
  return { leader, door, third, finish };
}

type Strike = (stage: Stage, places: Places) => Cure;

const SICK_LEADERS: Record<string, readonly [cause: RegExp, Strike]> = {
  'whose disk stalls': [/its disk has stalled/, (stage, { leader }) => stallDisk(stage, leader)],
  'whose disk limps': [/its disk is far slower/, (stage, { leader }) => slowDisk(stage, leader)],
  'with 3 % of a core': [/too little processor time/, (stage, { leader }) => throttleProcessor(stage, leader)],
  'that loses packets': [/loses or delays packets/, (stage, { leader }) => losePackets(stage, leader)],
  'that is cut off from one follower': [/no link to/, (stage, { leader, door }) => cutLink(stage, leader, door)],
  'that one follower does not hear': [/no link to/, (stage, at) => cutOneWay(stage, { from: at.leader, to: at.door })],
};

const LONGEST_WAITS_MS: Record<string, number> = {
  'whose disk stalls': 3000,
  // TCP doubles its pause with each loss in a row, so a publish may time out and be repeated, as if the leader had died.
  'that loses packets': 2500,
};

for (const [title, [cause, strike]] of Object.entries(SICK_LEADERS)) {
  scenario(`a leader ${title} hands over, says why, and needs no command afterwards`, THREE, async (stage) => {
    const load = await startLoad(stage);
    const lines: string[] = [];
    load.leader.onLog = (event, { msg }) => {
      if (/^node\.(unfit|well)/.test(event)) lines.push(String(msg));
    };
    const cure = strike(stage, load);
    await stage.world.sleep(3000);
    const after = leadership(stage);
    assert.ok([load.door.name, load.third.name].includes(after.leader!));
    await stage.world.sleep(4000);
    const longestMs = await load.finish();
    assert.ok(longestMs < (LONGEST_WAITS_MS[title] ?? 2000), `clients waited for ${longestMs} ms`);
    cure();
    await stage.healthy();
    assert.deepEqual(leadership(stage), after);
    // By chance, a node may lose no packet for long enough to count as well.
    if (title !== 'that loses packets') assert.equal(lines.length, 2);
    assert.match(lines[0]!, cause);
    assert.match(lines.at(-1)!, /is well again/);
  });
}

scenario('a leader whose packets are late hands over while one follower gets none of them', THREE, async (stage) => {
  const { leader, door, third } = await startLoad(stage);
  const { world } = stage;
  // The link to the other follower holds up beats, but never for long enough to cause an election.
  world.network.path(leader.host, door.host).burstMs = 200;
  cutOneWay(stage, { from: leader, to: third });
  await world.within(3000, 'the other follower leads', () => leadership(stage).leader === door.name);
});

scenario(
  'a node with a stalled disk is not ready, shows the wait, and gets no stream and no leadership',
  THREE,
  async (stage) => {
    const { leader, door, third } = await startLoad(stage);
    stallDisk(stage, third);
    await stage.world.sleep(5500);
    assert.equal(
      (await health(stage, third, { ready: true }))['error'],
      'this server is unfit to lead: its disk has stalled',
    );
    assert.match((await third.scrape())!, /^millrace_disk_wait_seconds 5\./m);
    assert.match((await third.scrape())!, /^millrace_unfit\{cause="diskStalled"\} 1$/m);
    const client = stage.client('admin', { node: door });
    for (const name of ['A', 'B', 'C']) {
      await createStream(stage, name, { num_replicas: 1 }, client);
      assert.notEqual((await membersOf(stage, name))[0], third);
    }
    const refusal = await tryApi(client, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: third.name } });
    assert.match(JSON.stringify(refusal), /is unfit to lead: its disk has stalled/);
    assert.deepEqual(leadership(stage), { leader: leader.name, term: 1 });
  },
);

scenario('a single server reports a stalled disk, and stays ready', { ...THREE, nodes: 1 }, async (stage) => {
  const [node] = stage.world.nodes as [ServerNode];
  await createStream(stage, 'S');
  const cure = stallDisk(stage, node);
  stage.operator.admin.publish('S', 'x');
  await stage.world.sleep(2500);
  assert.match(String((await health(stage, node))['error']), /its disk has stalled/);
  assert.match(String((await health(stage, node, { ready: true }))['warning']), /its disk has stalled/);
  cure();
  await stage.healthy();
  assert.ok(node.logged.has('node.unfit') && node.logged.has('node.wellAgain'));
});

scenario('a leader with a stalled disk gives away its hibernating groups too', THREE, async (stage) => {
  const streams = ['A', 'B', 'C', 'D', 'E', 'F'];
  for (const stream of streams) await stage.addStream(stream, {});
  const { leader } = await startLoad(stage);
  const led = (): string[] =>
    streams.filter((stream) => (leadership(stage, stream).leader ?? leader.name) === leader.name);
  assert.notDeepEqual(led(), []);
  stallDisk(stage, leader);
  await stage.world.sleep(3000);
  assert.deepEqual(led(), []);
});

scenario(
  'clients wait less than three seconds when the disks of a leader and a follower of five stall',
  { ...THREE, nodes: 5 },
  async (stage) => {
    const load = await startLoad(stage, 5);
    for (const node of [load.leader, load.third]) stallDisk(stage, node);
    await stage.world.sleep(4000);
    assert.ok((await load.finish()) < 3000);
  },
);

scenario(
  'a leader resigns if a follower needs entries that only its stalled disk has',
  { ...THREE, ...THIRD_TIER },
  async (stage) => {
    const load = await startLoad(stage);
    const { leader, door, third } = load;
    third.kill();
    await stage.world.sleep(5000);
    leader.kill();
    leader.start();
    await stage.eventually(`${leader.name} leads again`, async () => {
      if (leadership(stage).leader === leader.name) return true;
      await api(stage.operator.admin, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: leader.name } });
      return false;
    });
    await stage.world.sleep(15_000);
    stallDisk(stage, leader);
    third.start();
    await stage.world.within(4000, 'another node leads', () =>
      [door.name, third.name].includes(leadership(stage).leader!),
    );
    await load.finish();
  },
);

const onAll =
  (strike: (stage: Stage, node: ServerNode) => Cure): Strike =>
  (stage) =>
    allOf(stage.world.nodes.map((node) => strike(stage, node)));

const NO_REASONS_TO_MOVE: Record<string, Strike> = {
  'all disks stall': onAll(stallDisk),
  'all disks limp': onAll(slowDisk),
  'all nodes are throttled': onAll(throttleProcessor),
  'the disks of the leader and of a follower limp': (stage, { leader, third }) =>
    allOf([slowDisk(stage, leader), slowDisk(stage, third)]),
  'the leader is far from its followers': ({ world }, { leader }) => {
    for (const path of pathsOf(world, leader)) path.extraDelayMs = 80;
    return () => undefined;
  },
};

for (const [title, strike] of Object.entries(NO_REASONS_TO_MOVE)) {
  scenario(
    `no leadership moves, and all nodes stay ready, while ${title}`,
    { ...THREE, ...SECOND_TIER },
    async (stage) => {
      const load = await startLoad(stage, 3, 100);
      const cure = strike(stage, load);
      await stage.world.sleep(8000);
      for (const node of stage.world.nodes) assert.equal((await health(stage, node, { ready: true }))['status'], 'ok');
      cure();
      await stage.world.sleep(3000);
      assert.equal(leadership(stage).term, 1);
      await load.finish();
    },
  );
}

scenario(
  'idle groups stay where they are when all disks stall and only one node has anything to write',
  THREE,
  async (stage) => {
    const streams = ['A', 'B', 'C'];
    for (const stream of streams) await stage.addStream(stream, {});
    await createStream(stage, 'ALONE', { num_replicas: 1 });
    await stage.world.sleep(3000);
    const cure = allOf(stage.world.nodes.map((node) => stallDisk(stage, node)));
    stage.operator.admin.publish('ALONE', 'x');
    await stage.world.sleep(4000);
    cure();
    await stage.healthy();
    assert.deepEqual(
      streams.map((stream) => leadership(stage, stream).term),
      [1, 1, 1],
    );
  },
);

scenario('an unfit node leads if no other can', THREE, async (stage) => {
  const load = await startLoad(stage, 3, 100);
  load.third.kill();
  slowDisk(stage, load.leader);
  await stage.world.sleep(6000);
  assert.deepEqual(leadership(stage), { leader: load.leader.name, term: 1 });
  assert.ok((await load.finish()) < 2000);
});

scenario(
  'a disk that stalls for 3 s in every 10 costs its stream one change of leader in five minutes',
  { ...THREE, ...THIRD_TIER, patienceMs: 100_000 },
  async (stage) => {
    const load = await startLoad(stage, 3, 100);
    for (let round = 0; round < 30; round++) {
      const cure = stallDisk(stage, load.leader);
      await stage.world.sleep(3000);
      cure();
      await stage.world.sleep(7000);
    }
    assert.equal(leadership(stage).term, 2);
    assert.ok((await load.finish()) < 3000);
  },
);

scenario('a restarted node takes no late acknowledgement of its former process for its own', THREE, async (stage) => {
  const { world } = stage;
  await createStream(stage, 'S', { num_replicas: 1 });
  const [leader] = (await membersOf(stage)) as [ServerNode];
  const door = world.nodes.find((node) => node !== leader)!;
  const publishes = new PublishHistory(stage, 'S');
  const cure = stallDisk(stage, leader);
  void publishes.publish(stage.client('app', { node: door }), 'S');
  await world.sleep(1500);
  door.kill();
  door.start();
  await world.sleep(4000);
  const second = publishes.publish(stage.client('app', { node: door }), 'S');
  await world.sleep(500);
  cure();
  assert.equal((await second).seq, 2);
});

for (const [syncMs, interval] of [
  [1500, 'always'],
  [6000, 'always'],
  [3000, '2m'],
] as const) {
  scenario(
    `all nodes stay ready if each sync takes ${syncMs} ms and only one node has work, with sync_interval ${interval}`,
    { ...THREE, ...SECOND_TIER, jetstream: `sync_interval: "${interval}"`, patienceMs: 100_000 },
    async (stage) => {
      const { world, operator } = stage;
      for (const stream of ['A', 'B', 'C']) await stage.addStream(stream, {});
      await createStream(stage, 'S', { num_replicas: 1 });
      for (const node of world.nodes) slowDisk(stage, node, syncMs);
      stage.repeat('publishing', syncMs / 5, () => {
        operator.admin.publish('S', 'x');
        return Promise.resolve();
      });
      for (let second = 0; second < 15; second++) {
        await world.sleep(1000);
        for (const node of world.nodes) assert.equal((await health(stage, node, { ready: true }))['error'], undefined);
      }
    },
  );
}

scenario(
  'a leader hands over if its disk stays stalled after a stall of all disks',
  { ...THREE, ...SECOND_TIER },
  async (stage) => {
    const { leader, door, third } = await startLoad(stage, 3, 100);
    stallDisk(stage, leader);
    const cure = allOf([stallDisk(stage, door), stallDisk(stage, third)]);
    await stage.world.sleep(5000);
    cure();
    await stage.world.within(4000, 'another node leads', () =>
      [door.name, third.name].includes(leadership(stage).leader!),
    );
  },
);

scenario(
  'a load that fills the links of any leader stops moving when each node has tried it',
  { ...THREE, ...THIRD_TIER, patienceMs: 100_000 },
  async (stage) => {
    const { world } = stage;
    await stage.addStream('S', { max_msgs: 50 });
    const client = stage.client('app', { node: (await membersOf(stage))[1]! });
    for (const node of world.nodes) thinLinks(stage, node, 250);
    const payload = 'x'.repeat(30_000);
    // A steady load may leave a steady queue, which delays no beat more than the one before. Waves never do.
    stage.repeat('publishing', 200, () => Promise.all([1, 2, 3, 4].map(() => client.request('S', payload))));
    await world.sleep(50_000);
    assert.ok(leadership(stage).term <= 3, `term ${leadership(stage).term}`);
    for (const node of world.nodes) assert.equal((await health(stage, node, { ready: true }))['status'], 'ok');
  },
);

scenario(
  'with handovers turned off, a follower gets a message that makes its slow link look cut',
  { ...THREE, ...THIRD_TIER, jetstream: 'sick_leader_patience: off' },
  async (stage) => {
    await stage.addStream('S', { num_replicas: 3 });
    const [leader, door, third] = (await membersOf(stage)) as [ServerNode, ServerNode, ServerNode];
    thinLinks(stage, third, 32);
    await stage.client('app', { node: door }).request('S', 'x'.repeat(200_000));
    await stage.world.sleep(20_000);
    assert.deepEqual([leader.logged.has('node.unfit'), leadership(stage).term], [true, 1]);
    assert.equal(stage.inspector.replicaOn('S', third).instance.state().messages, 1);
  },
);

scenario(
  'an idle node behind a thin link is given streams with one replica, and these work',
  { ...THREE, ...THIRD_TIER },
  async (stage) => {
    await stage.addStream('S', { num_replicas: 3 });
    const [, door, third] = (await membersOf(stage)) as [ServerNode, ServerNode, ServerNode];
    thinLinks(stage, third, 8);
    await stage.world.sleep(20_000);
    const client = stage.client('app', { node: door });
    const holders: ServerNode[] = [];
    for (const name of ['A', 'B', 'C']) {
      await createStream(stage, name, { num_replicas: 1 }, client);
      assert.equal((await new PublishHistory(stage, name).publish(client, name)).state, 'acknowledged', name);
      holders.push(...(await membersOf(stage, name)));
    }
    assert.ok(holders.includes(third));
  },
);

scenario(
  'no leadership moves on a network that has been losing a few packets everywhere',
  { ...THREE, ...THIRD_TIER, patienceMs: 100_000 },
  async (stage) => {
    const { world } = stage;
    await startLoad(stage, 3, 100);
    for (const node of world.nodes) losePackets(stage, node, 0.05);
    await world.sleep(15_000);
    const causes: unknown[] = [];
    for (const node of world.nodes)
      node.onLog = (event, { facts }) => {
        if (event === 'node.unfit') causes.push(facts);
      };
    await world.sleep(60_000);
    assert.deepEqual(causes, []);
  },
);

scenario(
  'a leader with a cut link does not hand over again to a node that has fallen ill as its successor',
  { ...THREE, ...THIRD_TIER, nodes: 5 },
  async (stage) => {
    const { world } = stage;
    const { leader, door, third } = await startLoad(stage, 5, 100);
    const remote = world.nodes.find((node) => ![leader, door, third].includes(node))!;
    for (const node of world.nodes) if (node !== remote && node !== third) cutLink(stage, remote, node);
    await stage.eventually(`${third.name} leads`, () => leadership(stage).leader === third.name);
    const cure = throttleProcessor(stage, third);
    await world.sleep(4000);
    const after = leadership(stage);
    assert.notEqual(after.leader, third.name);
    cure();
    await world.sleep(8000);
    assert.deepEqual(leadership(stage), after);
  },
);

scenario(
  'with one link cut, the only node that reaches both ends keeps leading, although its disk limps',
  THREE,
  async (stage) => {
    const { leader, door, third } = await startLoad(stage, 3, 100);
    cutLink(stage, door, third);
    await stage.world.sleep(2000);
    slowDisk(stage, leader);
    await stage.world.sleep(6000);
    assert.deepEqual(leadership(stage), { leader: leader.name, term: 1 });
  },
);

scenario(
  "a node whose clock runs a quarter faster than its peers' stays fit",
  { ...THREE, ...SECOND_TIER },
  async (stage) => {
    const { world, operator } = stage;
    for (const [at, node] of world.nodes.entries()) {
      node.kill();
      node.clockRate = at === 0 ? 10 / 9 : 8 / 9;
      node.start();
    }
    await world.sleep(5000);
    assert.ok(await operator.areHealthy());
  },
);
