/**
 * Tests streams that get more, fewer or other replicas while messages are published: no acknowledged message is lost.
 */
import assert from 'node:assert/strict';
import { api, settledMembers, type StreamInfo, streamInfo, tryApi } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import { PublishHistory } from '../workloads/publish-history.ts';

const IN_FLIGHT = 20;
const BEAT_MS = 20;

/** Publishes until `stop` is called. */
class Load {
  /** The number of messages that were refused, or had to be repeated. */
  failures = 0;
  readonly #stage: Stage;
  readonly #publishes: PublishHistory;
  readonly #running: Promise<unknown>;
  #isStopped = false;

  constructor(stage: Stage, stream: string) {
    this.#stage = stage;
    this.#publishes = new PublishHistory(stage, stream);
    this.#running = this.#publish();
  }

  /** Waits for `count` more acknowledged messages. */
  async further(count: number): Promise<void> {
    const goal = this.#publishes.lastSeq + count;
    await this.#stage.eventually(`${goal} acknowledgements`, () => this.#publishes.lastSeq >= goal);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async assertAllThere(): Promise<void> {
    const { stream } = this.#publishes;
    const { state } = await this.#stage.eventually(`the state of ${stream}`, () =>
      streamInfo(this.#stage.operator.admin, stream),
    );
    const acked = this.#publishes.acknowledged().length;
    assert.deepEqual([state.messages, state.last_seq], [acked, acked]);
  }

  async #publish(): Promise<void> {
    const { world, operator } = this.#stage;
    const publish = async (): Promise<void> => {
      const { state, attempts } = await this.#publishes.publish(operator.admin, this.#publishes.stream);
      if (state !== 'acknowledged' || attempts > 1) this.failures++;
    };
    while (!this.#isStopped) await Promise.all([...Array.from({ length: IN_FLIGHT }, publish), world.sleep(BEAT_MS)]);
  }
}

/**
 * Waits until the stream's replicas are up to date, and their nodes are as `isWanted` says. Returns the leader first.
 */
function settled(stage: Stage, stream: string, isWanted: (members: string[]) => boolean): Promise<string[]> {
  return stage.eventually(`${stream} has the wanted replicas`, async () => {
    const members = await settledMembers(stage.operator.admin, stream);
    return members !== undefined && isWanted(members) && members;
  });
}

const are = (count: number) => (members: string[]) => members.length === count;

scenario(
  'a stream grows from one replica to five and shrinks back to one while messages are published',
  { nodes: 5 },
  async (stage) => {
    await createStream(stage, 'GROWS');
    const load = new Load(stage, 'GROWS');
    await load.further(200);
    for (const replicas of [3, 5, 1]) {
      assert.ok(await api(stage.operator.admin, 'STREAM.UPDATE.GROWS', { name: 'GROWS', num_replicas: replicas }));
      await settled(stage, 'GROWS', are(replicas));
      await load.further(200);
    }
    await load.stop();
    assert.equal(load.failures, 0, 'a change of members costs no failed publish');
    await load.assertAllThere();
  },
);

scenario(
  'a node that learns late that an idle stream left it and came back gets its replica again',
  { nodes: 3 },
  async (stage) => {
    const { world, operator } = stage;
    const [metaLeader, leader, late] = world.nodes;
    const client = stage.client('operator', { node: leader!, stays: true });
    const lead = (node: ServerNode): object => ({ placement: { preferred: node.name } });
    await createStream(stage, 'IDLE', { num_replicas: 3 });
    await settled(stage, 'IDLE', are(3));
    await api(operator.system, 'META.LEADER.STEPDOWN', lead(metaLeader!));
    await api(client, 'STREAM.LEADER.STEPDOWN.IDLE', lead(leader!));
    await settled(stage, 'IDLE', ([first]) => first === leader!.name);
    const mend = world.network.cut(metaLeader!.host, late!.host);
    for (const num_replicas of [1, 3]) {
      assert.ok(await api(client, 'STREAM.UPDATE.IDLE', { name: 'IDLE', num_replicas }));
      await world.sleep(200);
    }
    await world.sleep(1000);
    mend();
    await stage.eventually('the late node deletes its replica', () => late!.logged.has('stream.left'));
    await world.sleep(100);
    await stage.healthy();
  },
);

scenario('a dead node is replaced by another, which then has every message', { nodes: 4 }, async (stage) => {
  const { world, operator } = stage;
  await createStream(stage, 'HEALS', { num_replicas: 3 });
  const members = await settled(stage, 'HEALS', are(3));
  const load = new Load(stage, 'HEALS');
  await load.further(300);
  const dead = world.node(members[1]!);
  dead.kill();
  const removed = await stage.eventually('the call is accepted', () =>
    api<{ success: boolean }>(operator.admin, 'STREAM.PEER.REMOVE.HEALS', { peer: dead.name }),
  );
  assert.equal(removed.success, true);
  const replaced = await settled(stage, 'HEALS', (now) => now.length === 3 && !now.includes(dead.name));
  await load.further(100);
  await load.stop();
  await load.assertAllThere();
  // Now a quorum for all acknowledged messages needs the new replica, so this shows that it has them.
  world.node(replaced.find((node) => members.includes(node))!).kill();
  await load.assertAllThere();
  dead.start();
  await stage.eventually('the removed node is healthy', () => operator.areHealthy([dead]));
  await stage.eventually('the removed node deletes its replica', () => dead.logged.has('stream.left'));
});

scenario(
  'a stream with one replica moves to another node with all its messages, and no publish fails meanwhile',
  { nodes: 3 },
  async (stage) => {
    await createStream(stage, 'MOVES');
    const load = new Load(stage, 'MOVES');
    await load.further(200);
    const [before] = await settled(stage, 'MOVES', are(1));
    assert.ok(await api(stage.operator.system, 'ACCOUNT.STREAM.MOVE.APP.MOVES', { server: before }));
    await settled(stage, 'MOVES', ([now]) => now !== before);
    await load.further(200);
    await load.stop();
    assert.equal(load.failures, 0);
    await load.assertAllThere();
  },
);

scenario(
  'a leader that has lost its majority publishes an advisory for the stream and for its replicated consumers',
  { nodes: 3 },
  async (stage) => {
    const { world } = stage;
    await createStream(stage, 'LOST', { num_replicas: 3 });
    const [leader, ...others] = await settled(stage, 'LOST', are(3));
    await stage.addConsumer('LOST.three', {});
    await stage.addConsumer('LOST.one', { num_replicas: 1 });
    const beside = stage.client('listener', { node: world.node(leader!) });
    const heard: { type: string; stream: string; consumer?: string; replicas: object[] }[] = [];
    beside.subscribe('$JS.EVENT.ADVISORY.*.QUORUM_LOST.>', ({ payload }) => heard.push(JSON.parse(payload) as never));
    assert.ok(await streamInfo(beside, 'LOST'));
    for (const name of others) world.node(name).kill();
    await stage.eventually('both advisories arrive', () => heard.length > 1);
    const advisory = 'io.nats.jetstream.advisory.v1';
    assert.deepEqual(
      heard.map(({ type, stream, consumer, replicas }) => [type, stream, consumer, replicas.length]),
      [
        [`${advisory}.stream_quorum_lost`, 'LOST', undefined, 3],
        [`${advisory}.consumer_quorum_lost`, 'LOST', 'three', 3],
      ],
    );
  },
);

scenario(
  'a sixth node, which gets no vote in the catalogue, is healthy and holds streams',
  { nodes: 6 },
  async (stage) => {
    const names = stage.world.nodes.map(({ name }) => name);
    for (const name of names) await createStream(stage, name);
    const list = await api<{ streams: StreamInfo[] }>(stage.operator.admin, 'STREAM.LIST');
    assert.deepEqual(list?.streams.map(({ cluster }) => cluster?.leader).sort(), names);
    await stage.healthy();
  },
);

scenario('the info of a stream whose only node is down says that it is offline', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  await createStream(stage, 'ALONE');
  const [holder] = await settled(stage, 'ALONE', are(1));
  const client = stage.client('asker', { node: world.nodes.find(({ name }) => name !== holder)!, stays: true });
  assert.ok(await streamInfo(client, 'ALONE'));
  world.node(holder!).kill();
  await stage.eventually('the stream is called offline', async () => {
    const answer = await client.request('$JS.API.STREAM.INFO.ALONE', '', { timeoutMs: 6_000 });
    return answer?.payload.includes('"err_code":10118');
  });
});

scenario(
  'a stream can be moved or scaled as soon as its scale-down is answered',
  { nodes: 3, settings: 'server_tags: [any]' },
  async (stage) => {
    const update = async (config: object): Promise<void> => {
      const outcome = await tryApi(stage.operator.admin, 'STREAM.UPDATE.S', { name: 'S', ...config });
      assert.equal(outcome.kind, 'done', JSON.stringify(outcome));
    };
    await createStream(stage, 'S', { num_replicas: 3 });
    for (const replicas of [1, 3, 2]) await update({ num_replicas: replicas });
    await settled(stage, 'S', are(2));
    await update({ num_replicas: 1 });
    await update({ num_replicas: 1, placement: { tags: ['any'] } });
    await settled(stage, 'S', are(1));
  },
);
