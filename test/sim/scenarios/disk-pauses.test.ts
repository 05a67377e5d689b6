/** Tests that a pause of a disk moves nothing, and that neither it nor an orderly handover costs a message. */
import assert from 'node:assert/strict';
import type { RunningNode } from '../../../src/node/assembly/planned-stop.ts';
import { META_GROUP } from '../../../src/raft/index.ts';
import { SECOND_TIER, THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { addConsumer, api, outcomeOf, settledMembers } from '../clients/jetstream.ts';
import { pathsOf } from '../faults.ts';
import { privateOf, withSmallLimits } from '../probed.ts';
import { contentOf, createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import { allOf, slowDisk, stallDisk, throttleProcessor } from '../sick/ailments.ts';
import type { Stage } from '../stage.ts';
import { SMALL_SLICES } from '../workloads/backlogs.ts';

const THREE = { nodes: 3, inspected: { afterEntries: 40, trailingEntries: 8 }, isTestOnly: true };
const IMPATIENT = { ...THREE, jetstream: 'sick_leader_patience: "500ms"' };
const SLOW_TURNS = {
  ...THREE,
  ...SECOND_TIER,
  prepare: ({ nodes }: Stage['world']): void => {
    for (const node of nodes) node.turnMs = 8;
  },
};

interface Places {
  readonly leader: ServerNode;
  readonly others: readonly ServerNode[];
  /** Connected to one of the others, if there is one. */
  readonly client: Client;
}

async function leaderOf(stage: Stage): Promise<ServerNode> {
  const { world, operator } = stage;
  if (world.nodes.length === 1) return world.nodes[0]!;
  return world.node((await stage.eventually('S is settled', () => settledMembers(operator.admin, 'S')))[0]!);
}

/** Creates the stream S with that many messages. */
async function setUp(stage: Stage, messages: number, config: object = {}): Promise<Places> {
  const { nodes } = stage.world;
  await createStream(stage, 'S', { subjects: ['S.*'], num_replicas: nodes.length, ...config });
  const leader = await leaderOf(stage);
  const others = nodes.filter((node) => node !== leader);
  const client = stage.client('app', { node: others[0] ?? leader, stays: true });
  await client.connected();
  for (let sent = 1; sent < messages; sent++) client.publish('S.old', 'old');
  await client.request('S.old', 'old');
  return { leader, others, client };
}

async function pause(stage: Stage, nodes: readonly ServerNode[], ms: number): Promise<void> {
  const cure = allOf(nodes.map((node) => stallDisk(stage, node, 'syncs')));
  await stage.world.sleep(ms);
  cure();
}

function termOf({ inspector }: Stage): number {
  return Math.max(...inspector.replicasOf('S').map(({ handle }) => handle.status.term));
}

/** Sends one atomic batch after the other, and counts the outcomes. */
function sendBatches(stage: Stage, client: Client): { stored: number; failed: number } {
  const counts = { stored: 0, failed: 0 };
  stage.repeat('batches', 1, async () => {
    const id = { 'Nats-Batch-Id': counts.stored + counts.failed };
    client.publish('S.new', 'x', { headers: { ...id, 'Nats-Batch-Sequence': 1 } });
    await stage.world.sleep(50);
    const headers = { ...id, 'Nats-Batch-Sequence': 2, 'Nats-Batch-Commit': 1 };
    const { kind } = outcomeOf(await client.request('S.new', 'x', { headers }));
    counts[kind === 'done' ? 'stored' : 'failed']++;
  });
  return counts;
}

// --- Patience ---

scenario('pauses of under two seconds move no leader, and fail no batch', THREE, async (stage) => {
  const { leader, client } = await setUp(stage, 1, { allow_atomic: true });
  const batches = sendBatches(stage, client);
  for (const ms of [1000, 1500, 1900]) {
    await pause(stage, [leader], ms);
    await stage.world.sleep(700);
  }
  assert.deepEqual([termOf(stage), batches.failed, leader.logged.has('node.unfit')], [1, 0, false]);
  assert.ok(batches.stored > 10);
});

scenario(
  'pauses that are half a second apart move no leader, although a sync reaches into each',
  THREE,
  async (stage) => {
    const { leader, client } = await setUp(stage, 1);
    slowDisk(stage, leader, 20);
    stage.repeat('publishing', 1, () => client.request('S.new', 'x').then(() => undefined));
    // The odd length brings the ends of the pauses to different moments between two beats.
    for (let left = 12; left > 0; left--) {
      await pause(stage, [leader], 1509);
      await stage.world.sleep(500);
    }
    assert.deepEqual([termOf(stage), leader.logged.has('node.unfit')], [1, false]);
  },
);

for (const at of [0, 1]) {
  scenario(`a leader that steps down passes over follower ${at + 1} while its disk pauses`, THREE, async (stage) => {
    await createStream(stage, 'BUSY', { subjects: ['busy'], num_replicas: 3 });
    const { others, client } = await setUp(stage, 1);
    // Both followers have all of S, so only the disk tells them apart.
    await stage.world.sleep(2000);
    stallDisk(stage, others[at]!, 'syncs');
    client.publish('busy', 'x');
    await stage.world.sleep(1000);
    const wish = JSON.stringify({ placement: { preferred: others[at]!.name } });
    assert.match((await client.request('$JS.API.STREAM.LEADER.STEPDOWN.S', wish))!.payload, /its disk has paused/);
    await api(client, 'STREAM.LEADER.STEPDOWN.S');
    const successor = others[1 - at]!.name;
    await stage.world.within(300, `${successor} leads`, () =>
      stage.inspector.replicasOf('S').some(({ handle }) => handle.status.leader === successor),
    );
  });
}

scenario('a restore outlasts a pause of the disk of the meta leader', THREE, async (stage) => {
  const { client } = await setUp(stage, 3);
  const chunks: string[] = [];
  client.subscribe('chunks', ({ payload }) => chunks.push(payload));
  await api(client, 'STREAM.SNAPSHOT.S', { deliver_subject: 'chunks' });
  await stage.eventually('the backup has ended', () => chunks.at(-1) === '');
  const request = { config: { name: 'COPY', num_replicas: 3 }, state: {} };
  const begun = await api<{ deliver_subject: string }>(client, 'STREAM.RESTORE.COPY', request);
  const { leader } = stage.inspector.processes[0]!.host.group(META_GROUP)!.status;
  client.publish('S.new', 'x');
  await pause(stage, [stage.world.node(leader!)], 1900);
  for (const chunk of chunks) await client.request(begun!.deliver_subject, chunk);
  assert.equal((await contentOf(stage, 'COPY', 3)).length, 3);
});

for (const patienceMs of [500, 5000]) {
  scenario(
    `a reload makes a leader wait ${patienceMs} ms for its disk`,
    { ...THREE, jetstream: 'sick_leader_patience: off' },
    async (stage) => {
      const { leader, client } = await setUp(stage, 1);
      leader.reload((config) => config.replace('patience: off', `patience: "${patienceMs}ms"`));
      stallDisk(stage, leader);
      client.publish('S.new', 'x');
      await stage.world.sleep(0.8 * patienceMs);
      assert.deepEqual([termOf(stage), leader.logged.has('node.unfit')], [1, patienceMs > 2000]);
      await stage.world.within(0.4 * patienceMs + 500, 'another node leads', () => termOf(stage) === 2);
    },
  );
}

for (const strike of [stallDisk, slowDisk, throttleProcessor]) {
  const options = { ...THREE, ...SECOND_TIER, jetstream: 'sick_leader_patience: "off"' };
  scenario(`with handovers turned off, a leader reports ${strike.name} and stays`, options, async (stage) => {
    const { leader, client } = await setUp(stage, 1);
    stage.repeat('publishing', 30, () => client.request('S.new', 'x'));
    strike(stage, leader);
    await stage.world.sleep(6000);
    assert.deepEqual([termOf(stage), leader.logged.has('node.unfit')], [1, true]);
  });
}

scenario(
  'a recovered node gets its stream back between two batches',
  { ...THREE, ...THIRD_TIER, patienceMs: 100_000 },
  async (stage) => {
    const { leader, client } = await setUp(stage, 1, { allow_atomic: true });
    client.publish('S.new', 'x');
    await pause(stage, [leader], 3000);
    await stage.world.sleep(25_000);
    assert.notEqual((await leaderOf(stage)).name, leader.name);
    const batches = sendBatches(stage, client);
    await stage.world.within(80_000, 'the stream returns', () => termOf(stage) === 3);
    await stage.world.sleep(1000);
    assert.deepEqual([(await leaderOf(stage)).name, batches.failed], [leader.name, 0]);
  },
);

// --- Readers without acks ---

const BACKLOG = 12_000;

function stepDown({ client, others }: Places): void {
  void api(client, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: others[1]!.name } });
}

async function stop(stage: Stage, { leader }: Places): Promise<void> {
  leader.beginStop('stop');
  await stage.world.sleep(8000);
  leader.start();
}

const DEPARTURES: Record<string, readonly [replicas: number, (stage: Stage, places: Places) => Promise<unknown>]> = {
  'leaves its stalled disk': [3, (stage, { leader }) => pause(stage, [leader], 1500)],
  'steps down while the other disks pause': [
    3,
    (stage, places) => {
      stepDown(places);
      return pause(stage, places.others, 2200);
    },
  ],
  'stops while the other disks pause': [
    3,
    (stage, places) => Promise.all([stop(stage, places), pause(stage, places.others, 2200)]),
  ],
  'stops with the only replica': [1, stop],
};

for (const [title, [replicas, depart]] of Object.entries(DEPARTURES)) {
  scenario(
    `a reader without acks gets each message once if the leader ${title}`,
    { ...IMPATIENT, ...SECOND_TIER },
    async (stage) => {
      const places = await setUp(stage, BACKLOG, { num_replicas: replicas });
      const { client } = places;
      await stage.addConsumer('S.READER', { ack_policy: 'none' });
      const seqs: string[] = [];
      client.subscribe('inbox', ({ reply }) => {
        if (reply !== '') seqs.push(reply.split('.')[5]!);
      });
      const pull = (): void => {
        client.publish('$JS.API.CONSUMER.MSG.NEXT.S.READER', `{"batch":${BACKLOG}}`, { reply: 'inbox' });
      };
      pull();
      await stage.world.within(1000, 'the first message', () => seqs.length > 0, 0.1);
      await depart(stage, places);
      await stage.healthy();
      pull();
      await stage.world.sleep(2000);
      assert.deepEqual([seqs.length, new Set(seqs).size], [BACKLOG, BACKLOG]);
    },
  );
}

scenario(
  'a leader whose only follower restarts still sends what it has recorded for a reader without acks',
  SLOW_TURNS,
  async (stage) => {
    const messages = 600;
    const { leader, client } = await setUp(stage, messages, { num_replicas: 2 });
    client.close();
    const follower = stage.world.node(stage.inspector.replicasOf('S').find(({ node }) => node !== leader.name)!.node);
    let received = 0;
    stage.client('reader', { node: leader }).subscribe('inbox', () => received++);
    await withSmallLimits(SMALL_SLICES, async () => {
      await stage.addConsumer('S.READER', { ack_policy: 'none', deliver_subject: 'inbox' });
      await stage.eventually('the first messages', () => received > 20);
      follower.beginStop('stop');
      await stage.eventually('the follower has stopped', () => !follower.isRunning);
      assert.ok(received < messages);
      await stage.world.sleep(3000);
    });
    follower.start();
    await stage.healthy();
    await stage.world.sleep(1000);
    assert.equal(received, messages);
  },
);

/** Creates a push consumer without acks, and returns a list that collects the times at which its messages arrive. */
async function readWithoutAcks(stage: Stage, client: Client): Promise<number[]> {
  const arrivalsMs: number[] = [];
  client.subscribe('inbox', () => arrivalsMs.push(stage.world.nowMs));
  await addConsumer(client, 'S.READER', { ack_policy: 'none', deliver_subject: 'inbox' });
  return arrivalsMs;
}

scenario('a leader that steps down sends a recorded backlog over many turns', SLOW_TURNS, async (stage) => {
  const places = await setUp(stage, 600);
  await withSmallLimits(SMALL_SLICES, async () => {
    const arrivalsMs = await readWithoutAcks(stage, places.client);
    await stage.eventually('the first messages', () => arrivalsMs.length > 0);
    stepDown(places);
    await stage.eventually('all messages, and a new leader', () => arrivalsMs.length === 600 && termOf(stage) === 2);
    assert.ok(arrivalsMs.filter((ms) => ms === arrivalsMs[300]).length < 100);
  });
});

scenario('a leader that steps down records its last deliveries without its paused disk', THREE, async (stage) => {
  const places = await setUp(stage, 600);
  const cure = stallDisk(stage, places.leader, 'syncs');
  const arrivalsMs = await readWithoutAcks(stage, places.client);
  await stage.world.sleep(100);
  assert.equal(arrivalsMs.length, 0);
  stepDown(places);
  const isDone = (): boolean => arrivalsMs.length === 600 && termOf(stage) === 2;
  await stage.world.within(300, 'all messages, and a new leader', isDone);
  cure();
  await stage.world.sleep(1000);
  assert.deepEqual([arrivalsMs.length, termOf(stage)], [600, 2]);
});

// The inspector would let the publish be written beside the entry that waits.
scenario(
  'a leader whose step-down fails while its disk pauses takes publishes again',
  { nodes: 3, isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    const { leader, others } = await setUp(stage, 1);
    const client = stage.client('publisher', { node: leader });
    for (const node of world.nodes) for (const path of pathsOf(world, node)) path.extraDelayMs = 2;
    await client.request('S.new', 'x');
    await world.sleep(500);
    const cure = stallDisk(stage, leader, 'syncs');
    await client.request('S.new', 'x');
    const { host } = (privateOf(leader.server!, '#node') as RunningNode).cluster;
    const handle = [...host.groups()].find(({ id }) => id !== META_GROUP)!;
    stepDown({ leader, others, client });
    await world.within(500, 'the handover begins', () => privateOf(handle, '#handovers') !== 0, 0.01);
    others[1]!.kill();
    await world.within(3000, 'the handover fails', () => privateOf(handle, '#handovers') === 0, 0.1);
    // The group has no turn between the publish and the end of the pause.
    const answer = client.request('S.new', 'x');
    await world.sleep(1);
    cure();
    assert.deepEqual([outcomeOf(await answer).kind, handle.status.term], ['done', 1]);
  },
);

scenario('a reader without acks that begins while its only node stops misses nothing', SLOW_TURNS, async (stage) => {
  const { leader, client } = await setUp(stage, 600, { num_replicas: 1 });
  await stage.client('lingering', { node: leader, stays: true }).connected();
  await withSmallLimits(SMALL_SLICES, async () => {
    leader.beginStop('stop');
    const arrivalsMs = await readWithoutAcks(stage, client);
    await stage.eventually('the node has stopped', () => !leader.isRunning);
    leader.start();
    await stage.eventually('all messages', () => arrivalsMs.length === 600);
  });
});

// --- The order of calls and publishes ---

/** Enough for an index that is not all in memory. */
const LONG = 5000;

for (const [nodes, pauseMs] of [
  [1, 0],
  [1, 1500],
  [3, 1500],
  [3, 3000],
] as const) {
  const options = { ...THREE, ...SECOND_TIER, nodes };
  const when = `with ${nodes} replicas and a pause of ${pauseMs} ms`;
  const enterPause = async (stage: Stage): Promise<Client> => {
    const { leader, client } = await setUp(stage, LONG);
    await createStream(stage, 'OTHER', { num_replicas: nodes });
    void pause(stage, [leader], pauseMs);
    client.publish('OTHER', 'x');
    await stage.world.sleep(800);
    return client;
  };

  scenario(`purges remove exactly the earlier publishes of their connection, ${when}`, options, async (stage) => {
    const client = await enterPause(stage);
    await Promise.all([
      client.request('S.b', 'before both'),
      api(client, 'STREAM.PURGE.S'),
      client.request('S.a', 'between'),
      client.request('S.b', 'first'),
      api(client, 'STREAM.PURGE.S', { filter: 'S.a' }),
      client.request('S.a', 'second'),
      client.request('S.b', 'third'),
    ]);
    assert.deepEqual(
      (await contentOf(stage, 'S', 3)).map(([, payload]) => payload),
      ['first', 'second', 'third'],
    );
  });

  scenario(`a get sees nothing of what its connection does next, ${when}`, options, async (stage) => {
    const client = await enterPause(stage);
    const gets = [{ seq: LONG }, { last_by_subj: 'S.old' }].map((body) =>
      api<{ message: { seq: number } }>(client, 'STREAM.MSG.GET.S', body),
    );
    await stage.world.sleep(50);
    await Promise.all([
      api(client, 'STREAM.MSG.DELETE.S', { seq: LONG, no_erase: true }),
      client.request('S.old', 'x'),
    ]);
    for (const get of gets) assert.equal((await get)?.message.seq, LONG);
  });

  scenario(`a consumer of new messages gets what its connection publishes next, ${when}`, options, async (stage) => {
    const client = await enterPause(stage);
    const created = addConsumer(client, 'S.NEW', { deliver_policy: 'new', filter_subject: 'S.new' });
    await stage.world.sleep(50);
    await Promise.all([created, client.request('S.new', 'x')]);
    assert.equal((await api<{ num_pending: number }>(client, 'CONSUMER.INFO.S.NEW'))?.num_pending, 1);
  });
}

const SMALL_STEPS = ['MESSAGES_PER_STEP', 'MIN_MESSAGES_PER_STEP'].map((name) => `stream/removal/purge.ts ${name}`);

for (const [place, purge] of [
  ['leader', { filter: 'S.*' }],
  ['follower', { keep: 1 }],
] as const) {
  const title = `a long purge at a ${place} holds up no later publish, and spares them all through a handover`;
  scenario(title, { ...THREE, ...(place === 'leader' ? SECOND_TIER : THIRD_TIER) }, (stage) =>
    withSmallLimits(SMALL_STEPS, async () => {
      const { leader, others } = await setUp(stage, 2000);
      const client = stage.client('purger', { node: place === 'leader' ? leader : others[0]!, stays: true });
      await client.connected();
      let isAnswered = false;
      const purged = api(client, 'STREAM.PURGE.S', purge).finally(() => (isAnswered = true));
      assert.equal(outcomeOf(await client.request('S.new', 'first')).kind, 'done');
      assert.ok(await api(stage.operator.admin, 'STREAM.LEADER.STEPDOWN.S'));
      assert.equal(outcomeOf(await client.request('S.new', 'second')).kind, 'done');
      assert.equal(isAnswered, false);
      assert.ok(await purged);
      const left = [...('keep' in purge ? ['old'] : []), 'first', 'second'];
      assert.deepEqual(
        (await contentOf(stage, 'S', left.length)).map(([, payload]) => payload),
        left,
      );
    }),
  );
}

for (const subject of ['S.old', 'OTHER']) {
  const title = `a deletion stays ahead of the next publish through a handover, behind a write to ${subject}`;
  scenario(title, { ...THREE, ...SECOND_TIER }, async (stage) => {
    const { leader, others, client } = await setUp(stage, LONG);
    await createStream(stage, 'OTHER', { num_replicas: 3 });
    await client.request('S.key', 'old');
    await stage.world.sleep(2000);
    stallDisk(stage, leader, 'syncs');
    void stage.client('other', { node: others[1]! }).request(subject, 'x');
    await stage.world.sleep(800);
    const deleted = api(client, 'STREAM.MSG.DELETE.S', { seq: LONG + 1, no_erase: true });
    await stage.world.sleep(10);
    const answer = await client.request('S.key', 'new', { headers: { 'Nats-Expected-Last-Subject-Sequence': 0 } });
    assert.ok(await deleted);
    assert.equal(outcomeOf(answer).kind, 'done');
  });
}
