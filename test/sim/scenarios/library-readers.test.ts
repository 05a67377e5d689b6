/**
 * Tests what the official JavaScript client returns to a reader while leaders change and nodes fail. The library
 * answers a repeat or a gap with a new consumer, so faults that are harmless on the wire can be wrong answers above it.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { Consumer, JetStreamClient } from '@nats-io/jetstream';
import type { KV } from '@nats-io/kv';
import { FAILOVER_MS } from '../../../src/base/time-limits.ts';
import { SECOND_TIER, THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { api, settledMembers, streamInfo } from '../clients/jetstream.ts';
import type * as Library from '../clients/official-client.ts';
import { NodeProgram } from '../machine/node-program.ts';
import { leaderOf, scenario, type ScenarioOptions } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import { HUB, startEdge } from '../sites.ts';
import { RECOVERY_MS, type Stage } from '../stage.ts';
import { CLIENT_PORT } from '../world.ts';

const program = new NodeProgram<typeof Library>(join(import.meta.dirname, '..', 'clients', 'official-client.ts'));

/** The library takes its names from the system's random numbers, so no seed repeats its traffic. */
const CLUSTER: ScenarioOptions = { nodes: 3, isTestOnly: true, ...HUB };

interface Members {
  readonly leader: ServerNode;
  readonly follower: ServerNode;
  /** A client of the third node. */
  readonly admin: Client;
}

async function addStream(stage: Stage, name: string, config: object): Promise<Members> {
  await stage.addStream(name, config);
  const names = await stage.eventually(`${name} is settled`, () => settledMembers(stage.operator.admin, name));
  const [leader, follower, third] = names.map((each) => stage.world.node(each));
  const admin = stage.client('admin', { node: third!, stays: true });
  await admin.connected();
  return { leader: leader!, follower: follower!, admin };
}

/** Connects to the first of `nodes`, and after a failure to the next. */
async function connect(
  { world }: Stage,
  ...nodes: ServerNode[]
): Promise<{ js: JetStreamClient; bucket: () => Promise<KV> }> {
  const library = program.start({ world, process: world.clients });
  const connection = await library.connect({
    servers: nodes.map(({ host }) => `${host}:${CLIENT_PORT}`),
    ...{ user: 'app', pass: 'secret', noRandomize: true, ignoreClusterUpdates: true },
  });
  const js = library.jetstream(connection, { domain: 'hub' });
  return { js, bucket: () => new library.Kvm(js).open('B') };
}

async function linkedEdge(stage: Stage): Promise<ServerNode> {
  const edge = startEdge(stage.world, 'west');
  await stage.eventually('the edge has a link', () => edge.logged.has('leaf.created'));
  await stage.world.sleep(100);
  return edge;
}

async function stepDown(stage: Stage, admin: Client, stream: string): Promise<void> {
  await stage.eventually('the leader steps down', () => api(admin, `STREAM.LEADER.STEPDOWN.${stream}`));
}

// ---- buckets --------------------------------------------------------------------------------------------------

const KEYS = 700;
const ALL_KEYS = Array.from({ length: KEYS }, (_, at) => `k${at}`);
/** With this header in each entry, the list exceeds the first window of flow control, 2 MiB. */
const PADDED = { headers: { Padding: 'x'.repeat(4000) } };
const isDeleted = (key: string): boolean => key.endsWith('0');
const LIVE_KEYS = ALL_KEYS.filter((key) => !isDeleted(key));

const BUCKET = { subjects: ['$KV.B.>'], max_msgs_per_subject: 5, allow_rollup_hdrs: true };

function addBucket(stage: Stage): Promise<Members> {
  return addStream(stage, 'KV_B', BUCKET);
}

/** Puts each key twice in a row, and then deletes every tenth. So old revisions lie between the latest ones. */
async function fill(admin: Client, keys: readonly string[]): Promise<void> {
  for (const key of keys) for (const value of ['old', 'new']) admin.publish(`$KV.B.${key}`, value, PADDED);
  const headers = { 'KV-Operation': 'DEL' };
  await Promise.all(keys.filter(isDeleted).map((key) => admin.request(`$KV.B.${key}`, '', { headers })));
}

/** Returns an array that grows with the items of `iterable`. */
function gather<T>(iterable: AsyncIterable<T>): T[] & { isComplete?: boolean } {
  const items: T[] & { isComplete?: boolean } = [];
  void (async () => {
    for await (const item of iterable) items.push(item);
    items.isComplete = true;
  })();
  return items;
}

type Place = (stage: Stage, members: Members) => ServerNode | Promise<ServerNode>;
type Handover = (stage: Stage, members: Members) => Promise<void> | void;

const stepsDown: Handover = (stage, { admin }) => stepDown(stage, admin, 'KV_B');
const stepsDownTwice: Handover = async (stage, members) => {
  await stepsDown(stage, members);
  await stepsDown(stage, members);
};
const stops: Handover = (_, { leader }) => {
  leader.beginStop('stop');
};
const drains: Handover = (_, { leader }) => {
  leader.beginStop('lameDuck');
};

const crashes: Handover = (_, { leader }) => {
  leader.kill();
};
const freezes: Handover = (_, { leader }) => {
  leader.freeze(3 * FAILOVER_MS);
};
/** The first key that the list has returned is gone, so a leader that starts from the log would number the others anew. */
const stepsDownAfterPurge: Handover = async (stage, members) => {
  assert.ok(await api(members.admin, 'STREAM.PURGE.KV_B', { filter: `$KV.B.${LIVE_KEYS[0]!}` }));
  await stepsDown(stage, members);
};

const LISTINGS: readonly (readonly [string, Place, Handover, object])[] = [
  ['on another node while the leader steps down', (_, { follower }) => follower, stepsDown, {}],
  ["on the leader's node while it steps down", (_, { leader }) => leader, stepsDown, THIRD_TIER],
  ['behind a leaf link while the leader steps down', linkedEdge, stepsDown, THIRD_TIER],
  ['through two step-downs', (_, { follower }) => follower, stepsDownTwice, THIRD_TIER],
  ["on another node while the leader's node stops", (_, { follower }) => follower, stops, SECOND_TIER],
  ["on another node while the leader's node drains", (_, { follower }) => follower, drains, THIRD_TIER],
  [
    'while a listed key is purged and the leader steps down',
    (_, { follower }) => follower,
    stepsDownAfterPurge,
    THIRD_TIER,
  ],
  ['on another node while the leader crashes', (_, { follower }) => follower, crashes, SECOND_TIER],
  ['on another node while the leader is frozen', (_, { follower }) => follower, freezes, THIRD_TIER],
  ["on the leader's node while that is frozen", (_, { leader }) => leader, freezes, THIRD_TIER],
];

for (const [title, place, handOver, tier] of LISTINGS) {
  scenario(`a slow reader lists each live key once, ${title}`, { ...CLUSTER, ...tier }, async (stage) => {
    const { world } = stage;
    const members = await addBucket(stage);
    await fill(members.admin, ALL_KEYS);
    const home = await place(stage, members);
    const bucket = await (await connect(stage, home)).bucket();
    // The reader answers flow control only after the handover.
    world.network.path(home.host, world.clients.host).bytesPerMs = 500;
    const keys = gather(await bucket.keys());
    await world.sleep(100);
    await handOver(stage, members);
    await stage.eventually('the list ends', () => keys.isComplete);
    assert.deepEqual([...keys], LIVE_KEYS);
  });
}

scenario(
  'a list continues if its reader answers flow control in a handover that fails',
  { ...CLUSTER, ...SECOND_TIER },
  async (stage) => {
    const { world } = stage;
    const { leader, follower, admin } = await addBucket(stage);
    await fill(admin, ALL_KEYS);
    const bucket = await (await connect(stage, leader)).bucket();
    const keys = gather(await bucket.keys());
    const mend = world.network.cut(leader.host, world.clients.host);
    await world.sleep(100);
    follower.freeze(2 * RECOVERY_MS);
    void api(admin, 'STREAM.LEADER.STEPDOWN.KV_B', { placement: { preferred: follower.name } });
    await world.sleep(10);
    mend();
    await stage.eventually('the list ends', () => keys.isComplete);
    assert.deepEqual([...keys], LIVE_KEYS);
    assert.equal((await streamInfo(admin, 'KV_B'))?.cluster?.leader, leader.name);
  },
);

scenario('a follower that has just frozen delays a handover by one time limit only', CLUSTER, async (stage) => {
  const { world } = stage;
  const { leader, follower, admin } = await addBucket(stage);
  const successor = world.nodes.find((node) => node !== leader && node !== follower)!;
  const entries = gather(await (await (await connect(stage, leader)).bucket()).watch());
  await admin.request('$KV.B.before', 'x');
  await world.within(100, 'the first entry arrives', () => entries.length === 1);
  follower.freeze(2 * RECOVERY_MS);
  void api(admin, 'STREAM.LEADER.STEPDOWN.KV_B', { placement: { preferred: successor.name } });
  await world.sleep(10);
  admin.publish('$KV.B.after', 'x');
  await world.within(1500, 'the second entry arrives', () => entries.length === 2);
});

/** Each makes a replica lead that skips terms, and so takes over no position. With the bucket's number of replicas. */
const FIRST_LEADS: readonly (readonly [string, number, Handover])[] = [
  [
    'its only replica is moved',
    1,
    async (stage, { leader, admin }) => {
      const operator = stage.client('operator', { node: admin.node, user: 'operator', stays: true });
      await operator.connected();
      assert.ok(await api(operator, 'ACCOUNT.STREAM.MOVE.APP.KV_B', { server: leader.name }));
      await stage.eventually('the bucket has moved', async () => {
        return (await settledMembers(admin, 'KV_B'))?.includes(leader.name) === false;
      });
    },
  ],
  [
    'a replica with a new disk takes the lead',
    3,
    async (stage, { admin }) => {
      const { node } = admin;
      node.kill();
      node.replaceDisk();
      node.start();
      await stage.eventually('the new replica leads', async () => {
        await api(admin, 'STREAM.LEADER.STEPDOWN.KV_B', { placement: { preferred: node.name } });
        return (await streamInfo(admin, 'KV_B'))?.cluster?.leader === node.name;
      });
    },
  ],
];

for (const [title, replicas, change] of FIRST_LEADS) {
  scenario(`a slow reader lists each live key once while ${title}`, { ...CLUSTER, ...THIRD_TIER }, async (stage) => {
    const { world } = stage;
    await stage.addStream('KV_B', { ...BUCKET, num_replicas: replicas });
    const leader = await leaderOf(stage, 'KV_B');
    const [follower, third] = world.nodes.filter((node) => node !== leader);
    const admin = stage.client('admin', { node: third!, stays: true });
    await admin.connected();
    await fill(admin, ALL_KEYS);
    const keys = gather(await (await (await connect(stage, follower!)).bucket()).keys());
    // The first window of messages waits in the reader's socket, so it confirms none.
    const mend = world.network.cut(follower!.host, world.clients.host);
    await world.sleep(100);
    await change(stage, { leader, follower: follower!, admin });
    await world.sleep(FAILOVER_MS);
    mend();
    await stage.eventually('the list ends', () => keys.isComplete);
    assert.deepEqual([...keys], LIVE_KEYS);
  });
}

const LOSSES: readonly (readonly [string, Place, Handover, object])[] = [
  ['its own node hands over and stops', (_, { leader }) => leader, stops, {}],
  ['its own node hands over and drains', (_, { leader }) => leader, drains, THIRD_TIER],
  ['its connection breaks after a step-down', (_, { follower }) => follower, stepsDown, SECOND_TIER],
];

for (const [title, place, handOver, tier] of LOSSES) {
  scenario(
    `a watcher gets the updates that were in its socket when ${title}`,
    { ...CLUSTER, ...tier },
    async (stage) => {
      const { network, clients } = stage.world;
      const members = await addBucket(stage);
      const { admin } = members;
      const home = await place(stage, members);
      const updates = gather(await (await (await connect(stage, home, admin.node)).bucket()).watch());
      await admin.request('$KV.B.a', 'first');
      await stage.eventually('the first update arrives', () => updates.length > 0);
      network.cut(home.host, clients.host);
      for (const value of ['second', 'last']) await admin.request('$KV.B.a', value);
      await handOver(stage, members);
      await stage.world.sleep(1000);
      network.reset(home.host, clients.host);
      await stage.eventually('the last update arrives', () => updates.length >= 3);
      assert.deepEqual(
        updates.map((entry) => entry.string()),
        ['first', 'second', 'last'],
      );
    },
  );
}

const FEW_KEYS = ALL_KEYS.slice(0, 20);
/** Long enough for a client to reconnect, and too short for an election. */
const SHORT_DELAY_MS = 200;
/** The library waits this long after a connection before it tries the same server again. */
const RECONNECT_WAIT_MS = 3000;

/** Each names the nodes that a reader knows, and keeps the leader from seeing a moment without its subscription. */
type Move = readonly [string, (members: Members) => ServerNode[], (stage: Stage, members: Members) => void, object];

const delaysOldNode: Move[2] = ({ world }, { leader, follower }) => {
  void world.sleep(SHORT_DELAY_MS).then(world.network.cut(follower.host, leader.host));
};
const pausesLeader: Move[2] = (_, { leader }) => {
  leader.freeze(SHORT_DELAY_MS);
};

const MOVES: readonly Move[] = [
  ["to the leader's node before its old node reports", ({ follower, leader }) => [follower, leader], delaysOldNode, {}],
  [
    'to a third node before its old node reports',
    ({ follower, admin }) => [follower, admin.node],
    delaysOldNode,
    THIRD_TIER,
  ],
  ['to the same node while the leader pauses', ({ follower }) => [follower], pausesLeader, SECOND_TIER],
];

for (const [title, nodesOf, hideAbsence, tier] of MOVES) {
  scenario(
    `a list has the keys that were in its socket when its reader reconnects ${title}`,
    { ...CLUSTER, ...tier },
    async (stage) => {
      const { world } = stage;
      const members = await addBucket(stage);
      const { follower, admin } = members;
      for (const key of FEW_KEYS) await admin.request(`$KV.B.${key}`, 'value');
      const bucket = await (await connect(stage, ...nodesOf(members))).bucket();
      await world.sleep(RECONNECT_WAIT_MS);
      const keys = gather(await bucket.keys());
      const mend = world.network.cut(follower.host, world.clients.host);
      await world.sleep(100);
      assert.equal(keys.length, 0);
      hideAbsence(stage, members);
      world.network.reset(follower.host, world.clients.host);
      mend();
      await world.within(2 * RECOVERY_MS, 'the list ends', () => keys.isComplete === true);
      assert.deepEqual([...keys], FEW_KEYS);
    },
  );
}

scenario(
  'a list has the keys that reach its stopping node after that has closed the connection',
  { ...CLUSTER, ...SECOND_TIER },
  async (stage) => {
    const { world } = stage;
    const { leader, follower, admin } = await addBucket(stage);
    for (const key of FEW_KEYS) await admin.request(`$KV.B.${key}`, 'value');
    const bucket = await (await connect(stage, follower, leader)).bucket();
    await world.sleep(RECONNECT_WAIT_MS);
    follower.beginStop('stop');
    await world.sleep(SHORT_DELAY_MS);
    const keys = gather(await bucket.keys());
    // The node has seen no delivery when it closes the connection, and so does not withdraw the subscription first.
    const mendDeliveries = world.network.cut(leader.host, follower.host);
    await world.sleep(10);
    const mendReports = world.network.cut(follower.host, leader.host);
    await world.sleep(2 * SHORT_DELAY_MS);
    mendDeliveries();
    mendReports();
    await world.within(2 * RECOVERY_MS, 'the list ends', () => keys.isComplete === true);
    assert.deepEqual([...keys], FEW_KEYS);
  },
);

// ---- ordered pull consumers -----------------------------------------------------------------------------------

const MESSAGES = 1500;
/** The library notices a stall after 30 s at the earliest. */
const STALL_MS = 15_000;
/** Enough to serve a pull request, but not to record its deliveries. */
const FILL_MS = 1;

/** Calls `received` with the sequence of each message, until that returns false. */
type Reading = (consumer: Consumer, received: (seq: number) => boolean) => Promise<void>;

function consuming(options: { max_messages: number } | { max_bytes: number }): Reading {
  return async (consumer, received) => {
    for await (const { seq } of await consumer.consume(options)) if (!received(seq)) return;
  };
}

function fetching(options: { max_messages: number }): Reading {
  return async (consumer, received) => {
    for (;;) for await (const { seq } of await consumer.fetch(options)) if (!received(seq)) return;
  };
}

const nextByNext: Reading = async (consumer, received) => {
  for (;;) {
    const message = await consumer.next();
    if (message !== null && !received(message.seq)) return;
  }
};

/** Each with the number of messages that it reads: more than its buffer can hold at the crash. */
const READINGS: readonly (readonly [string, Reading, number])[] = [
  ['consume 1', consuming({ max_messages: 1 }), 30],
  ['consume 2', consuming({ max_messages: 2 }), 30],
  ['consume 10', consuming({ max_messages: 10 }), 100],
  ['consume 100', consuming({ max_messages: 100 }), 500],
  ['consume 1000', consuming({ max_messages: 1000 }), MESSAGES],
  ['consume 4 kB', consuming({ max_bytes: 4000 }), 500],
  ['consume 1 MB', consuming({ max_bytes: 1_000_000 }), 500],
  ['fetch 100', fetching({ max_messages: 100 }), 500],
  ['next', nextByNext, 30],
];

scenario(
  'the library still asks a replacement for less than its buffer, so replaced-readers.ts is still needed',
  { ...CLUSTER, ...SECOND_TIER },
  async (stage) => {
    const { follower, admin } = await addStream(stage, 'S', {});
    for (let sent = 0; sent < 3; sent++) await admin.request('S');
    const consumer = await (await connect(stage, follower)).js.consumers.get('S');
    const messages = await consumer.consume({ max_messages: 100 });
    const [got, statuses] = [gather(messages), gather(messages.status())];
    await stage.eventually('the messages arrive', () => got.length === 3);
    assert.ok(await api(admin, `CONSUMER.RESET.S.${(await consumer.info(true)).name}`, { seq: 1 }));
    const { options } = await stage.eventually('the library pulls from a replacement', () => {
      const at = statuses.findIndex(({ type }) => type === 'ordered_consumer_recreated');
      return at < 0 ? undefined : statuses.slice(at).find((status) => status.type === 'next');
    });
    assert.ok(options.batch < 100);
  },
);

type Victim = (members: Members, home: ServerNode, stage: Stage) => ServerNode;

const theLeader: Victim = ({ leader }) => leader;
const theirNode: Victim = (_, home) => home;
const theLinkedNode: Victim = (_, __, { world }) => world.nodes.find(({ logged }) => logged.has('leaf.created'))!;

const CRASHES: readonly (readonly [string, Place, Victim, object])[] = [
  ['their own node is killed', (_, { follower }) => follower, theirNode, {}],
  ['their leader is killed', (_, { follower }) => follower, theLeader, THIRD_TIER],
  ['their leader is killed, which is their own node', (_, { leader }) => leader, theLeader, THIRD_TIER],
  ['their leader is killed beyond a leaf link', linkedEdge, theLeader, THIRD_TIER],
  ['the node that has their leaf link is killed', linkedEdge, theLinkedNode, THIRD_TIER],
];

for (const [title, place, choose, tier] of CRASHES) {
  scenario(`ordered consumers of any buffer size don't stall when ${title}`, { ...CLUSTER, ...tier }, async (stage) => {
    const { world } = stage;
    const members = await addStream(stage, 'S', {});
    const { admin } = members;
    for (let sent = 1; sent < MESSAGES; sent++) admin.publish('S');
    await admin.request('S');
    const home = await place(stage, members);
    const victim = choose(members, home, stage);
    const { js } = await connect(stage, home, admin.node);
    const readers = await Promise.all(
      READINGS.map(async ([name, read, goal]) => {
        return { name, read, goal, consumer: await js.consumers.get('S'), seqs: [] as number[] };
      }),
    );
    for (const { read, goal, consumer, seqs } of readers) void read(consumer, (seq) => seqs.push(seq) < goal);
    await world.within(STALL_MS, 'all have begun', () => readers.every(({ seqs }) => seqs.length > 2), FILL_MS);
    // At the crash the last requests are filled, their messages are still in the socket, and the log lacks them.
    const mend = world.network.cut(home.host, world.clients.host);
    await world.sleep(FILL_MS);
    if (victim === home) world.network.reset(home.host, world.clients.host);
    victim.kill();
    await world.sleep(FAILOVER_MS);
    mend();
    const stalled = (): string[] => readers.filter(({ seqs, goal }) => seqs.length < goal).map(({ name }) => name);
    await world.within(
      STALL_MS,
      () => `${stalled().join(', ')} continue`,
      () => stalled().length === 0,
    );
    for (const { name, seqs } of readers)
      assert.ok(
        seqs.every((seq, at) => seq === at + 1),
        name,
      );
  });
}
