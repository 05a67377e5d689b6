/** Busy workers of every kind, on a node that stays up, while their stream is away. */
import assert from 'node:assert/strict';
import { THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import {
  api,
  type ConsumerInfo,
  fetch,
  type Delivery,
  deliveryOf,
  outcomeOf,
  type PubAck,
  settledMembers,
  type StreamInfo,
} from '../clients/jetstream.ts';
import { DefaultConsume } from '../clients/default-consume.ts';
import { isolate } from '../faults.ts';
import { leaderOf, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import { Worker, WORKER_KINDS, type WorkerKind } from '../workloads/workers.ts';

/** From the first publish that the stream accepts again, until every worker has that job. */
const RESUME_MS = 2_000;
const BACKLOG = 12;

async function moveLeader(stage: Stage, node: ServerNode): Promise<void> {
  await stage.eventually(`${node.name} leads`, async () => {
    if ((await leaderOf(stage, 'S')) === node) return true;
    await api(stage.operator.admin, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: node.name } });
    return false;
  });
}

async function store(stage: Stage, client: Client): Promise<number> {
  return stage.eventually('a job is stored', async () => {
    const outcome = outcomeOf<PubAck>(await client.request('job', 'x', { timeoutMs: 500 }));
    return outcome.kind === 'done' && outcome.value.seq;
  });
}

interface Places {
  readonly leader: ServerNode;
  /** The node of the workers, and the one that is neither that nor the leader. */
  readonly home: ServerNode;
  readonly third: ServerNode;
}

/** Strikes, and resolves when the stream can work again. */
type Outage = (stage: Stage, places: Places) => Promise<void> | void;

async function killFor({ world }: Stage, nodes: readonly ServerNode[], durationMs: number): Promise<void> {
  for (const node of nodes) node.kill();
  await world.sleep(durationMs);
  for (const node of nodes) node.start();
}

const OUTAGES: Record<string, readonly [replicas: number, outage: Outage, tier?: typeof THIRD_TIER]> = {
  'their leader is killed': [3, (stage, { leader }) => void killFor(stage, [leader], 3_000)],
  'their leader freezes': [
    3,
    (_stage, { leader }) => {
      leader.freeze(3_000);
    },
  ],
  'the majority is killed for 10 s': [3, (stage, { leader, third }) => killFor(stage, [leader, third], 10_000)],
  'the majority loses power for 45 s': [
    3,
    async ({ world }, { leader, third }) => {
      for (const node of [leader, third]) node.cutPower();
      await world.sleep(45_000);
      for (const node of [leader, third]) node.start();
    },
    THIRD_TIER,
  ],
  'their own node leads, and loses its majority for 45 s': [
    3,
    (stage, { home }) =>
      killFor(
        stage,
        stage.world.nodes.filter((node) => node !== home),
        45_000,
      ),
    THIRD_TIER,
  ],
  'their node is cut off for 20 s': [
    3,
    async ({ world }, { home }) => {
      const mend = isolate(world, [home]);
      await world.sleep(20_000);
      mend();
    },
  ],
  'the only replica is killed for 45 s': [1, (stage, { leader }) => killFor(stage, [leader], 45_000), THIRD_TIER],
  'the only replica restarts as planned': [
    1,
    async (stage, { leader }) => {
      leader.beginStop('stop');
      await stage.eventually('it has stopped', () => !leader.isRunning);
      await stage.world.sleep(6_000);
      leader.start();
    },
  ],
};

for (const [what, [replicas, outage, tier]] of Object.entries(OUTAGES)) {
  scenario(`workers go on at once, and lose no attempt, when ${what}`, { nodes: 3, ...tier }, async (stage) => {
    const { world } = stage;
    await stage.addStream('S', { subjects: ['job'], num_replicas: replicas });
    const first = await leaderOf(stage, 'S');
    const [home, third] = world.nodes.filter((node) => node !== first) as [ServerNode, ServerNode];
    const leader = what.includes('own node leads') ? home : first;
    const kinds = Object.keys(WORKER_KINDS) as WorkerKind[];
    const crew = await Promise.all(kinds.map((kind) => Worker.start(stage, 'S', kind, home)));
    const publisher = stage.client('publisher', { node: home, stays: true });
    for (let round = 0; round < 2; round++) {
      await stage.healthy();
      await moveLeader(stage, leader);
      const stored = await Promise.all(Array.from({ length: BACKLOG }, () => store(stage, publisher)));
      await world.sleep(15 * stage.random.next());
      await outage(stage, { leader, home, third });
      const seqs = [...stored, await store(stage, publisher)];
      const waiting = (): string[] =>
        crew.filter(({ got }) => !seqs.every((seq) => got.has(seq))).map(({ client }) => client.name);
      await world.within(
        RESUME_MS,
        () => `${waiting().join(', ')} get all jobs`,
        () => waiting().length === 0,
      );
    }
    assert.deepEqual(
      crew.filter(({ highestAttempt }) => highestAttempt > 1).map(({ client }) => client.name),
      [],
    );
  });
}

/** Creates the stream and a push consumer for one job at a time, and returns what a subscriber on a follower gets. */
async function oneSubscriber(stage: Stage): Promise<Places & { readonly client: Client; readonly got: Delivery[] }> {
  await stage.addStream('S', { subjects: ['job'] });
  await stage.addConsumer('S.C', { deliver_subject: 'to', max_ack_pending: 1, max_deliver: 2 });
  const leader = await leaderOf(stage, 'S');
  const [home, third] = stage.world.nodes.filter((node) => node !== leader) as [ServerNode, ServerNode];
  const client = stage.client('worker', { node: home, stays: true });
  const got: Delivery[] = [];
  client.subscribe('to', (message) => got.push(deliveryOf(message)));
  await client.connected();
  await stage.world.sleep(100);
  return { leader, home, third, client, got };
}

const attemptsOf = (got: readonly Delivery[]): number[][] => got.map(({ seq, attempt }) => [seq, attempt]);

scenario(
  'a delivery that arrives after its delivering node has reported it missing is dropped',
  { nodes: 3 },
  async (stage) => {
    const { world } = stage;
    const { leader, home, third, got } = await oneSubscriber(stage);
    const publisher = stage.client('publisher', { node: third, stays: true });
    const mend = world.network.cut(leader.host, home.host);
    await store(stage, publisher);
    await world.sleep(100);
    leader.freeze(2_000);
    await world.within(2_000, 'the next leader delivers', () => got.length > 0);
    mend();
    await world.sleep(5_000);
    assert.deepEqual(attemptsOf(got), [[1, 1]]);
  },
);

scenario('a delivery that a broken link has lost is made again by the same leader', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  const { leader, home, third, got } = await oneSubscriber(stage);
  const publisher = stage.client('publisher', { node: third, stays: true });
  await api(publisher, 'CONSUMER.CREATE.S.C', {
    stream_name: 'S',
    config: { durable_name: 'C', ack_policy: 'explicit', deliver_subject: 'to', max_deliver: 2, ack_wait: 3600e9 },
  });
  // If the third node still reached the worker's node, it would take over.
  const mend = isolate(world, [home]);
  await store(stage, publisher);
  await world.sleep(70_000);
  mend();
  await world.within(10_000, 'the job arrives', () => got.length > 0);
  assert.deepEqual([attemptsOf(got), await leaderOf(stage, 'S')], [[[1, 1]], leader]);
});

scenario(
  'a slow delivering node is heard, although later deliveries have passed it since',
  { nodes: 4 },
  async (stage) => {
    const { world, operator } = stage;
    await stage.addStream('S', { subjects: ['job'] });
    await stage.addConsumer('S.C', { deliver_subject: 'to', max_deliver: 2 });
    const members = await stage.eventually('S is settled', () => settledMembers(operator.admin, 'S'));
    const [leader, ...followers] = members.map((name) => world.node(name)) as [ServerNode, ServerNode, ServerNode];
    const home = world.nodes.find(({ name }) => !members.includes(name))!;
    const got: Delivery[] = [];
    stage.client('worker', { node: home, stays: true }).subscribe('to', (message) => got.push(deliveryOf(message)));
    const publisher = stage.client('publisher', { node: followers[0], stays: true });
    // The delay grows in steps, so that the link never seems silent.
    for (let delayMs = 100; delayMs <= 1_200; delayMs += 100) {
      for (const { host } of followers) world.network.path(home.host, host).extraDelayMs = delayMs;
      await world.sleep(200);
    }
    world.network.cut(leader.host, home.host);
    await store(stage, publisher);
    await world.sleep(100);
    leader.cutPower();
    await store(stage, publisher);
    await world.within(5_000, 'the first job arrives', () => got.some(({ seq }) => seq === 1));
    assert.deepEqual(attemptsOf(got).slice(0, 2), [
      [2, 1],
      [1, 1],
    ]);
  },
);

scenario('a node that has restarted cannot report: the job waits for its ack wait', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  const { leader, home, client, got } = await oneSubscriber(stage);
  await store(stage, client);
  await stage.eventually('the job arrives', () => got.length > 0);
  await killFor(stage, [home, leader], 200);
  await world.sleep(25_000);
  assert.deepEqual(attemptsOf(got), [[1, 1]]);
  await world.sleep(7_000);
  assert.deepEqual(attemptsOf(got).slice(1), [[1, 2]]);
});

scenario(
  'a job that has reached a worker which came after its record is not sent twice',
  { nodes: 3 },
  async (stage) => {
    const { world } = stage;
    const { leader, third, client, got } = await oneSubscriber(stage);
    const late = stage.client('worker', { node: third, stays: true });
    const publisher = stage.client('publisher', { node: third, stays: true });
    await Promise.all([late.connected(), publisher.connected()]);
    for (const node of world.nodes) node.volume.syncMs = 200;
    await store(stage, publisher);
    await world.sleep(5);
    late.subscribe('to', (message) => got.push(deliveryOf(message)));
    client.close();
    await stage.eventually('the job arrives', () => got.length > 0);
    for (const node of world.nodes) node.volume.syncMs = 1;
    leader.kill();
    await world.sleep(10_000);
    assert.deepEqual(attemptsOf(got), [[1, 1]]);
  },
);

scenario('a last attempt times out as usual while the node of its worker stays down', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  const { home, third, client, got } = await oneSubscriber(stage);
  await store(stage, client);
  await stage.eventually('the job arrives', () => got.length === 1);
  client.publish(got[0]!.reply, '-NAK');
  await stage.eventually('the job comes again', () => got.length === 2);
  home.kill();
  await world.sleep(31_000);
  const observer = stage.client('observer', { node: third, stays: true });
  assert.equal((await api<ConsumerInfo>(observer, 'CONSUMER.INFO.S.C'))?.num_ack_pending, 0);
});

for (const reads of ['pull', 'push'] as const) {
  scenario(
    `workers on two nodes that ${reads} from one consumer get each attempt once`,
    { nodes: 3 },
    async (stage) => {
      const { world } = stage;
      await stage.addStream('S', { subjects: ['job'] });
      const target = reads === 'push' ? { deliver_subject: 'to', deliver_group: 'g' } : {};
      await stage.addConsumer('S.C', { ...target, max_ack_pending: 1, max_deliver: 1 });
      const leader = await leaderOf(stage, 'S');
      const got: Delivery[] = [];
      const clients = world.nodes
        .filter((node) => node !== leader)
        .map((node) => stage.client('worker', { node, stays: true }));
      for (const client of clients) {
        const work = (job: Delivery): void => {
          got.push(job);
          client.publish(job.reply, '+ACK');
        };
        await client.connected();
        if (reads === 'pull') new DefaultConsume(world, client, 'S.C', work);
        else
          client.subscribe(
            'to',
            (message) => {
              work(deliveryOf(message));
            },
            'g',
          );
      }
      for (let round = 1; round <= 3; round++) {
        await moveLeader(stage, leader);
        await Promise.all(Array.from({ length: BACKLOG }, () => store(stage, clients[0]!)));
        await world.sleep(5 * stage.random.next());
        await killFor(stage, [leader], 1_000);
        await world.within(RESUME_MS, 'all jobs are done', () => got.length >= round * BACKLOG);
      }
      assert.deepEqual(
        attemptsOf(got),
        Array.from({ length: 3 * BACKLOG }, (_, at) => [at + 1, 1]),
      );
    },
  );
}

scenario('a nak that a silent leader has swallowed counts once at the next one', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  const { leader, client, got } = await oneSubscriber(stage);
  await store(stage, client);
  await stage.eventually('the job arrives', () => got.length > 0);
  leader.cutPower();
  client.publish(got[0]!.reply, '-NAK');
  await world.within(3_000, 'the job comes again', () => got.length > 1);
  await world.sleep(10_000);
  const info = await api<ConsumerInfo>(client, 'CONSUMER.INFO.S.C');
  assert.deepEqual([attemptsOf(got).slice(1), info?.num_ack_pending], [[[1, 2]], 1]);
});

scenario(
  'a job that arrives just after its worker has left goes to the next one at once',
  { nodes: 3 },
  async (stage) => {
    const { world } = stage;
    const { leader, home, third, client, got } = await oneSubscriber(stage);
    const next = stage.client('worker', { node: third, stays: true });
    world.network.path(home.host, leader.host).extraDelayMs = 100;
    client.close();
    await store(stage, next);
    await world.sleep(500);
    next.subscribe('to', (message) => got.push(deliveryOf(message)));
    await world.within(100, 'the job arrives', () => got.length > 0);
    assert.deepEqual(attemptsOf(got), [[1, 1]]);
  },
);

scenario(
  'a worker that has kept its job through a reconnect is watched at its new node',
  { nodes: 3 },
  async (stage) => {
    const { world, operator } = stage;
    await stage.addStream('S', { subjects: ['job'] });
    await stage.addConsumer('S.C', { metadata: { 'millrace.release_after_disconnect': '1s' } });
    await store(stage, operator.admin);
    const take = (client: Client): Promise<Delivery[]> =>
      fetch(world, client, { consumer: 'S.C', batch: 1, expiresMs: 3_000 });
    const [before, after] = world.nodes.map((node) => stage.client('worker', { node, stays: true })) as [
      Client,
      Client,
    ];
    const [job] = await take(before);
    before.close();
    await world.sleep(200);
    after.publish(job!.reply, '+WPI');
    assert.deepEqual(await take(operator.admin), []);
    after.close();
    assert.deepEqual(attemptsOf(await take(operator.admin)), [[1, 2]]);
  },
);

scenario(
  'a list does not wait for a stream whose node is down, and has each stream once',
  { nodes: 3 },
  async (stage) => {
    const { world } = stage;
    await stage.addStream('S', { num_replicas: 1 });
    await stage.addStream('T', {});
    const down = await leaderOf(stage, 'S');
    const client = stage.client('operator', { node: world.nodes.find((node) => node !== down)!, stays: true });
    down.kill();
    await world.sleep(3_000);
    const askedMs = world.nowMs;
    const list = await api<{ streams: StreamInfo[]; missing: string[] }>(client, 'STREAM.LIST');
    assert.ok(world.nowMs - askedMs < 100);
    assert.deepEqual([list?.streams.map(({ config }) => config.name), list?.missing], [['S', 'T'], ['S']]);
  },
);

scenario('an ordered reader gets what a failed leader had recorded, and then lost', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  await stage.addStream('S', { subjects: ['job'] });
  const leader = await leaderOf(stage, 'S');
  const [home, third] = world.nodes.filter((node) => node !== leader) as [ServerNode, ServerNode];
  const reader = await Worker.start(stage, 'S', 'orderedPull', home);
  const publisher = stage.client('publisher', { node: third, stays: true });
  await store(stage, publisher);
  await stage.eventually('the first message arrives', () => reader.got.size === 1);
  world.network.cut(leader.host, home.host);
  for (let count = 0; count < 3; count++) await store(stage, publisher);
  await world.sleep(200);
  leader.cutPower();
  await world.within(3_000, 'the others arrive', () => reader.got.size === 4);
  assert.deepEqual([...reader.got], [1, 2, 3, 4]);
});

scenario('workers get jobs from a single replica that has begun again on a new disk', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  await stage.addStream('S', { subjects: ['job'], num_replicas: 1 });
  const leader = await leaderOf(stage, 'S');
  const home = world.nodes.find((node) => node !== leader)!;
  const work = async (): Promise<void> => {
    await stage.healthy();
    const worker = await Worker.start(stage, 'S', 'consumeLimited', home);
    const seq = await store(stage, worker.client);
    await world.within(RESUME_MS, 'the job arrives', () => worker.got.has(seq));
    worker.client.close();
  };
  await killFor(stage, [leader], 200);
  await work();
  leader.kill();
  leader.replaceDisk();
  leader.start();
  await work();
});

scenario('a node that wakes up passes on a waiting message before it ends its request', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  await stage.addStream('S', { subjects: ['job'], num_replicas: 1 });
  await stage.addConsumer('S.c', {});
  const leader = await leaderOf(stage, 'S');
  const home = world.nodes.find((node) => node !== leader)!;
  const [worker, publisher] = [home, leader].map((node) => stage.client('client', { node, stays: true }));
  const fetched = fetch(world, worker!, { consumer: 'S.c', batch: 1, expiresMs: 3_000 });
  await world.sleep(100);
  const mend = isolate(world, [home]);
  await store(stage, publisher!);
  await world.sleep(2_000);
  home.freeze(1_600);
  await world.sleep(500);
  mend();
  assert.equal((await fetched).length, 1);
});

scenario(
  'a request outlasts the subscriptions that its former leader sent before its message',
  { nodes: 3 },
  async (stage) => {
    const { world } = stage;
    await stage.addStream('S', { subjects: ['job'], num_replicas: 3 });
    await stage.addConsumer('S.c', { ack_policy: 'none' });
    const leader = await leaderOf(stage, 'S');
    const [home, successor] = world.nodes.filter((node) => node !== leader);
    const [worker, publisher] = [home!, leader].map((node) => stage.client('client', { node, stays: true }));
    const fetched = fetch(world, worker!, { consumer: 'S.c', batch: 1, expiresMs: 500 });
    await world.sleep(100);
    home!.freeze(700);
    for (let at = 0; at < 5_000; at++) publisher!.subscribe(`other.${at}`, () => undefined);
    await store(stage, publisher!);
    await world.sleep(50);
    await api(publisher!, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: successor!.name } });
    assert.equal((await fetched).length, 1);
  },
);

scenario(
  'a job that a frozen node passes to an abandoned pull is sent once, and the next job follows its ack',
  { nodes: 3, isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    await stage.addStream('S', { subjects: ['job'] });
    const leader = await leaderOf(stage, 'S');
    const [home, third] = world.nodes.filter((node) => node !== leader) as [ServerNode, ServerNode];
    const publisher = stage.client('publisher', { node: third, stays: true });
    const worker = await Worker.start(stage, 'S', 'fetchOnce', home);
    await world.sleep(100);
    const mend = world.network.cut(leader.host, home.host);
    await store(stage, publisher);
    await world.sleep(100);
    // A new leader would ask the delivering node, and make the delivery again.
    third.kill();
    // The pull expires after 5 s, and the worker gives it up after 7 s.
    await world.sleep(4_500);
    home.freeze(2_800);
    mend();
    await world.sleep(2_800);
    third.start();
    await store(stage, worker.client);
    await world.within(RESUME_MS, 'both jobs arrive', () => worker.got.size === 2);
    assert.deepEqual([worker.highestAttempt, worker.client.hasStayed], [1, true]);
  },
);
