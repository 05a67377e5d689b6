/**
 * Tests direct gets through every node: linearizable ones, plain ones, and those that a mirror answers for its origin.
 */
import assert from 'node:assert/strict';
import { SECOND_TIER, THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { api, outcomeOf, type PubAck, settledMembers, streamInfo } from '../clients/jetstream.ts';
import { headerOf, type Message } from '../clients/message-reader.ts';
import { contentOf, createStream, leaderOf, restart, scenario, watchCalls } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

const PLAIN = { metadata: { 'millrace.reads': 'plain' } };

type Get = (client: Client, stream: string, seq: number) => Promise<Message | undefined>;

function getBy(body: (subject: string, seq: number) => object): Get {
  return (client, stream, seq) =>
    client.request(`$JS.API.DIRECT.GET.${stream}`, JSON.stringify(body(`${stream}.key`, seq)));
}

const getLast: Get = (client, stream) => client.request(`$JS.API.DIRECT.GET.${stream}.${stream}.key`);

/** Every form of a direct get. Each answers first with the message `seq`, which is the last one of the stream. */
const GETS: readonly Get[] = [
  getLast,
  (client, stream) => client.request(`$JS.API.DIRECT.GET.${stream}.${stream}.*`, '', { headers: { Trace: 1 } }),
  getBy((_, seq) => ({ seq })),
  getBy((subject) => ({ last_by_subj: subject })),
  getBy((subject, seq) => ({ seq, next_by_subj: subject })),
  getBy((_, seq) => ({ seq, batch: 10 })),
  getBy((subject) => ({ multi_last: [subject] })),
];

function clientOnEachNode(stage: Stage): Client[] {
  return stage.world.nodes.map((node) => stage.client('reader', { node, stays: true }));
}

async function write(client: Client, stream: string, value: string): Promise<number> {
  const outcome = outcomeOf<PubAck>(await client.request(`${stream}.key`, value));
  assert.ok(outcome.kind === 'done');
  return outcome.value.seq;
}

/** Creates a stream with the message `first`, and resolves with its leader. */
async function addStream(stage: Stage, name: string, config: object): Promise<ServerNode> {
  await createStream(stage, name, { subjects: [`${name}.*`], allow_direct: true, ...config });
  await write(stage.operator.admin, name, 'first');
  return leaderOf(stage, name);
}

/** Waits until `stream` is the one that answers the client's gets for ORIGIN. */
function comesToAnswer(stage: Stage, client: Client, stream: string): Promise<boolean> {
  return stage.eventually(`${stream} answers through ${client.node.name}`, async () => {
    const answer = await getLast(client, 'ORIGIN', 1);
    return answer?.payload === 'first' && headerOf(answer, 'Nats-Stream') === stream;
  });
}

for (const replicas of [3, 1]) {
  const title = `by default, gets of every form see a write through any other node, with ${replicas} replicas`;
  scenario(title, { nodes: 3 }, async (stage) => {
    await addStream(stage, 'S', { num_replicas: replicas });
    const clients = clientOnEachNode(stage);
    for (const writer of clients) {
      const seq = await write(writer, 'S', writer.name);
      const answers = clients.flatMap((reader) => GETS.map((get) => get(reader, 'S', seq)));
      for (const answer of await Promise.all(answers)) assert.equal(answer?.payload, writer.name);
    }
  });
}

scenario(
  'linearizable gets are refused without a leader, also if a mirror has the message; plain gets are still answered',
  { nodes: 3 },
  async (stage) => {
    const { world } = stage;
    await addStream(stage, 'PLAIN', { ...PLAIN, num_replicas: 3 });
    await addStream(stage, 'EDITED', { ...PLAIN, num_replicas: 3 });
    const originNode = await addStream(stage, 'ORIGIN', {});
    const client = clientOnEachNode(stage).find(({ node }) => node !== originNode)!;
    const edited = { ...(await streamInfo(client, 'EDITED'))?.config, metadata: { 'millrace.reads': '' } };
    assert.ok(await api(client, 'STREAM.UPDATE.EDITED', edited));
    const direct = { allow_direct: true, mirror_direct: true };
    await createStream(stage, 'MIRROR', { mirror: { name: 'ORIGIN' }, num_replicas: 3, ...direct });
    await stage.eventually('the mirror has its copy', async () => {
      return (await client.request('$JS.API.DIRECT.GET.MIRROR.ORIGIN.key'))?.payload === 'first';
    });

    for (const node of world.nodes) if (node !== client.node) node.kill();
    // The survivor may be a leader whose lease lasts a moment longer.
    await world.sleep(1000);
    const answers = ['EDITED', 'ORIGIN'].flatMap((stream) => GETS.map((get) => get(client, stream, 1)));
    for (const answer of await Promise.all(answers)) assert.equal(answer?.status, 503);
    assert.equal((await getLast(client, 'PLAIN', 1))?.payload, 'first');
  },
);

scenario(
  'if the only node of a stream with plain gets is killed, its mirror answers direct gets on every remaining node',
  { nodes: 3 },
  async (stage) => {
    const originNode = await addStream(stage, 'ORIGIN', PLAIN);
    await createStream(stage, 'MIRROR', { mirror: { name: 'ORIGIN' }, num_replicas: 3 });
    await contentOf(stage, 'MIRROR', 1);
    const clients = clientOnEachNode(stage);
    const atOrigin = clients.find(({ node }) => node === originNode)!;
    await comesToAnswer(stage, atOrigin, 'ORIGIN');
    originNode.kill();
    for (const client of clients) if (client !== atOrigin) await comesToAnswer(stage, client, 'MIRROR');
    originNode.start();
    await comesToAnswer(stage, atOrigin, 'ORIGIN');
  },
);

scenario(
  'a mirror answers plain gets on its own node while its origin is up, and on every node once that is deleted',
  { nodes: 3 },
  async (stage) => {
    const originNode = await addStream(stage, 'ORIGIN', PLAIN);
    await createStream(stage, 'MIRROR', { mirror: { name: 'ORIGIN' } });
    await contentOf(stage, 'MIRROR', 1);
    const mirrorNode = await leaderOf(stage, 'MIRROR');
    const clients = clientOnEachNode(stage);
    for (const client of clients) {
      await comesToAnswer(stage, client, client.node === mirrorNode && mirrorNode !== originNode ? 'MIRROR' : 'ORIGIN');
    }
    assert.ok(await api(stage.operator.admin, 'STREAM.DELETE.ORIGIN'));
    for (const client of clients) await comesToAnswer(stage, client, 'MIRROR');
  },
);

scenario(
  'a mirror answers for an origin that has no direct gets, until that allows them',
  { nodes: 3 },
  async (stage) => {
    await addStream(stage, 'ORIGIN', {});
    await createStream(stage, 'MIRROR', { mirror: { name: 'ORIGIN' }, num_replicas: 3 });
    await contentOf(stage, 'MIRROR', 1);
    const { admin } = stage.operator;
    const { config } = (await streamInfo(admin, 'ORIGIN'))!;
    const clients = clientOnEachNode(stage);
    for (const allowsGets of [true, false, true]) {
      assert.ok(await api(admin, 'STREAM.UPDATE.ORIGIN', { ...config, allow_direct: allowsGets }));
      for (const client of clients) await comesToAnswer(stage, client, allowsGets ? 'ORIGIN' : 'MIRROR');
    }
  },
);

scenario('gets through every node wait for the next leader, and see the last write', { nodes: 4 }, async (stage) => {
  const leader = await addStream(stage, 'S', { num_replicas: 3 });
  const clients = clientOnEachNode(stage).filter(({ node }) => node !== leader);
  const seq = await write(clients[0]!, 'S', 'last');
  leader.kill();
  const answers = clients.flatMap((reader) => GETS.map((get) => get(reader, 'S', seq)));
  for (const answer of await Promise.all(answers)) assert.equal(answer?.payload, 'last');
});

scenario(
  'a node without a replica passes on the gets of one turn in one call',
  { nodes: 3, isTestOnly: true },
  async (stage) => {
    const leader = await addStream(stage, 'S', {});
    const client = clientOnEachNode(stage).find(({ node }) => node !== leader)!;
    await getLast(client, 'S', 1);
    const made = watchCalls(client.node);
    const answers = await Promise.all(Array.from({ length: 50 }, () => getLast(client, 'S', 1)));
    for (const answer of answers) assert.equal(answer?.payload, 'first');
    assert.deepEqual(new Set(made), new Set(['directGets']));
    assert.ok(made.length < answers.length);
  },
);

for (const [replicas, allowsAtFirst, settings] of [
  [3, true, {}],
  [3, true, PLAIN],
  [2, true, PLAIN],
  [3, false, PLAIN],
] as const) {
  const gets = `${settings === PLAIN ? 'plain' : 'linearizable'} gets${allowsAtFirst ? '' : ' that are allowed later'}`;
  const title = `every node answers ${gets} after a memory stream with ${replicas} replicas has started again`;
  scenario(title, { nodes: replicas + 2, skip: replicas === 2 && THIRD_TIER.skip }, async (stage) => {
    await addStream(stage, 'S', {
      ...settings,
      storage: 'memory',
      num_replicas: replicas,
      allow_direct: allowsAtFirst,
    });
    const clients = clientOnEachNode(stage);
    for (let round = 0; round < 5; round++) for (const client of clients) await write(client, 'S', 'gone');
    const members = await stage.eventually('S is settled', () => settledMembers(stage.operator.admin, 'S'));
    await restart(
      stage,
      members.slice(0, 2).map((name) => stage.world.node(name)),
    );
    await stage.eventually('S stores again', async () => {
      return outcomeOf<PubAck>(await stage.operator.admin.request('S.key', 'first')).kind === 'done';
    });
    const { config } = (await streamInfo(stage.operator.admin, 'S'))!;
    assert.ok(await api(stage.operator.admin, 'STREAM.UPDATE.S', { ...config, allow_direct: true }));
    await stage.world.sleep(1000);
    for (const client of clients) {
      if (!allowsAtFirst) await getLast(client, 'S', 1);
      assert.equal((await getLast(client, 'S', 1))?.payload, 'first', client.node.name);
    }
  });
}

for (const [where, replicas] of [
  ['a follower', 3],
  ['a node without a replica', 1],
] as const) {
  const title = `a burst of gets at ${where} waits for a leader that pauses, and is answered whole`;
  scenario(title, { nodes: 3, isTestOnly: true, ...SECOND_TIER }, async (stage) => {
    const { world } = stage;
    const gets = 6000;
    const leader = await addStream(stage, 'S', { num_replicas: replicas });
    const node = world.nodes.find((each) => each !== leader)!;
    const client = stage.client('reader', { node, stays: true });
    let values = 0;
    client.subscribe('answers', ({ payload }) => (values += payload === 'first' ? 1 : 0));
    await world.sleep(100);
    const { frontEnd } = node.server!.controlled;
    leader.freeze(200);
    for (let sent = 0; sent < gets; sent++) client.publish('$JS.API.DIRECT.GET.S.S.key', '', { reply: 'answers' });
    await world.sleep(100);
    assert.ok(values === 0 && frontEnd.memoryBudget.shares.requests.heldBytes > 0);
    // The confirmed gets must wait for room, and not overfill the normal path.
    const { output } = frontEnd.memoryBudget.shares;
    const takenBytes = output.fullBytes + 1;
    output.reserve(takenBytes);
    await world.sleep(500);
    output.release(takenBytes);
    await stage.eventually('all gets are answered', () => values === gets);
    await stage.eventually('the memory is free', () => node.bytesInTransit().length === 0);
  });
}

scenario(
  'once a stream has been down for a while, a crowd of gets is refused at once',
  { nodes: 3, isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    const leader = await addStream(stage, 'S', { num_replicas: 3 });
    const [node, other] = world.nodes.filter((each) => each !== leader);
    const client = stage.client('reader', { node: node!, stays: true });
    let refusals = 0;
    client.subscribe('answers', ({ status }) => (refusals += status === 503 ? 1 : 0));
    await world.sleep(100);
    for (const each of [leader, other!]) each.kill();
    const ask = async (gets: number, thenMs: number): Promise<void> => {
      for (let sent = 0; sent < gets; sent++) client.publish('$JS.API.DIRECT.GET.S.S.key', '', { reply: 'answers' });
      await world.sleep(thenMs);
    };
    await ask(1, 2000);
    await ask(300, 2200);
    assert.equal(refusals, 1);
    await ask(100, 10);
    assert.equal(refusals, 101);
    // The outage is not forgotten when all waiting gets expire at once.
    for (let round = 0; round < 30; round++) await ask(100, 100);
    assert.ok(refusals >= 401 + 3000 - 256, 'later gets are refused at once too');
  },
);

scenario(
  'an outage is remembered after all waiting gets were refused together',
  { nodes: 3, isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    const leader = await addStream(stage, 'S', { num_replicas: 3 });
    const [node, other] = world.nodes.filter((each) => each !== leader);
    const client = stage.client('reader', { node: node!, stays: true });
    await world.sleep(100);
    for (const each of [leader, other!]) each.kill();
    assert.equal((await getLast(client, 'S', 1))?.status, 503);
    let refusals = 0;
    client.subscribe('answers', () => refusals++);
    for (let sent = 0; sent < 300; sent++) client.publish('$JS.API.DIRECT.GET.S.S.key', '', { reply: 'answers' });
    await world.sleep(10);
    assert.equal(refusals, 300 - 256);
  },
);
