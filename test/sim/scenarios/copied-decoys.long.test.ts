/**
 * The ways in, with decoys that are copies: every other side has the queue Q with the same sequences and times, and the
 * same open deliveries. Each decoy has lived through a restart, and in the hub through a failover. None may change.
 */
import assert from 'node:assert/strict';
import { EXPORTS, GUEST_ACCOUNT, type Side, userAt, type Way, WAYS } from '../../conformance/ways-in.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { press } from '../clients/console.ts';
import { ackConfirmed, addConsumer, api, type ConsumerInfo, fetch, streamInfo } from '../clients/jetstream.ts';
import type { Message } from '../clients/message-reader.ts';
import { createStream, restart, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import { apiOf, HUB, startEdge } from '../sites.ts';
import type { Stage } from '../stage.ts';

const JOBS = 12;
/** This many jobs are in work on every side. */
const OPEN = 3;
const LONG_LAYOUT = 'feature_flags { js_ack_fc_v2: true }';
/** Time for a stray ack to reach any side, and for links to return. */
const SETTLE_MS = 3000;
const AT_THE_IMPORTER: Way = { title: 'inside an importing account', from: ['guest'], to: 'guest' };

interface Sites {
  readonly stage: Stage;
  readonly way: Way;
  readonly isLong: boolean;
  /** Clients at the beginning of the way, at its end, and at each decoy. */
  readonly worker: Client;
  readonly resident: Client;
  readonly keepers: readonly Client[];
  /** The jobs that are in work at the end of the way. */
  readonly open: readonly Message[];
}

function take(client: Client, batch: number, prefix = '$JS.API'): Promise<Message[]> {
  const [reply, jobs] = [client.newInbox(), [] as Message[]];
  return new Promise((resolve) => {
    client.subscribe(reply, (job) => {
      if (jobs.push(job) === batch) resolve(jobs);
    });
    client.publish(`${prefix}.CONSUMER.MSG.NEXT.Q.w`, String(batch), { reply });
  });
}

function nodesAt({ world }: Stage, { node }: Client): readonly ServerNode[] {
  return world.nodes.includes(node) ? world.nodes : [node];
}

function leaderAt(stage: Stage, client: Client): Promise<ServerNode> {
  const nodes = nodesAt(stage, client);
  return stage.eventually(`Q has a leader at ${client.name}`, async () => {
    const leader = (await streamInfo(client, 'Q'))?.cluster?.leader;
    return nodes.find(({ name }) => nodes.length === 1 || name === leader);
  });
}

/** The numbers of jobs that are in work, and that were never delivered. */
async function jobsAt(stage: Stage, client: Client): Promise<[number, number]> {
  const info = await stage.eventually(`w answers ${client.name}`, () => api<ConsumerInfo>(client, 'CONSUMER.INFO.Q.w'));
  return [info.num_ack_pending, info.num_pending];
}

async function copyQueue(stage: Stage, from: Client, to: Client): Promise<void> {
  const [deliver_subject, chunks] = [from.newInbox(), [] as string[]];
  from.subscribe(deliver_subject, ({ payload, reply }) => {
    chunks.push(payload);
    if (reply !== '') from.publish(reply);
  });
  const snapshot = await api<{ config: object; state: object }>(from, 'STREAM.SNAPSHOT.Q', { deliver_subject });
  await stage.eventually('the snapshot ends', () => chunks.at(-1) === '');
  const config = { ...snapshot!.config, subjects: [to.name], num_replicas: nodesAt(stage, to).length };
  const restore = await api<{ deliver_subject: string }>(to, 'STREAM.RESTORE.Q', { config, state: snapshot!.state });
  for (const chunk of chunks) await to.request(restore!.deliver_subject, chunk);
}

async function setUp(stage: Stage, way: Way, isLong: boolean): Promise<Sites> {
  const { world } = stage;
  const sides: Side[] = way.from[0] === 'guest' ? ['hub', 'guest'] : ['hub', 'west', 'east'];
  const clients = sides.map((side) => {
    const isEdge = side === 'west' || side === 'east';
    const node = isEdge ? startEdge(world, side, isLong ? LONG_LAYOUT : '') : world.random.pick(world.nodes);
    return stage.client(side, { node, user: userAt(side), stays: true });
  });
  const [worker, resident] = [clients[sides.indexOf(way.from[0])]!, clients[sides.indexOf(way.to)]!];
  const keepers = clients.filter((client) => client !== resident);
  await world.sleep(SETTLE_MS);
  await createStream(stage, 'Q', { max_msgs: JOBS, num_replicas: nodesAt(stage, resident).length }, resident);
  for (let count = 0; count < JOBS; count++) await resident.request('Q', 'job');
  for (const keeper of keepers) await copyQueue(stage, resident, keeper);
  for (const client of clients)
    await stage.eventually('w exists', () => addConsumer(client, 'Q.w', { ack_wait: 3600e9 }));
  for (const keeper of keepers) await take(keeper, OPEN);
  await world.sleep(SETTLE_MS);
  for (const keeper of keepers) await restart(stage, [await leaderAt(stage, keeper)]);
  await world.sleep(SETTLE_MS);
  return { stage, way, isLong, worker, resident, keepers, open: await take(resident, OPEN) };
}

async function useConsole({ stage, way, resident }: Sites): Promise<void> {
  const identity = { account: way.to === 'guest' ? 'GUEST' : 'APP', user: resident.user, isSystemAccount: false };
  const nodes = nodesAt(stage, resident);
  for (const [at, action] of ['terminateJob', 'terminateJob', 'retryJob'].entries()) {
    const job = { stream: 'Q', consumer: 'w', seq: at + 1, deliveries: 1 };
    assert.equal(await press(stage.world, { node: nodes[at % nodes.length]!, identity }, action, job), 200);
  }
  await stage.world.sleep(SETTLE_MS);
  await take(resident, 1);
  assert.deepEqual(await jobsAt(stage, resident), [1, JOBS - OPEN]);
}

/** The leader stalls with two unrecorded acks. The message of the first has left the full stream meanwhile. */
async function deposeLeader({ stage, resident, open }: Sites): Promise<void> {
  const node = await leaderAt(stage, resident);
  const client = stage.client('local', { node, stays: true });
  await stage.world.sleep(SETTLE_MS);
  for (const { reply } of open.slice(0, 2)) client.publish(reply);
  await client.request('Q', 'job');
  node.freeze(SETTLE_MS);
  await stage.eventually('the acks count', async () => (await jobsAt(stage, resident))[0] === 1);
}

async function finishJobs({ stage, way, worker, resident, keepers, open }: Sites): Promise<void> {
  const farApi = way.from[0] === 'guest' ? 'imported.$JS.API' : apiOf(way.to);
  const jobs = await take(worker, JOBS - OPEN - 1, worker === resident ? undefined : farApi);
  // The second ack stands for one whose confirmation was lost.
  for (const job of [...jobs, ...jobs]) assert.ok(await ackConfirmed(worker, job));
  // These workers have moved to a decoy's side, which has the same deliveries open.
  const moved = [...(await take(resident, 1)), ...open];
  for (const client of [...keepers, resident]) for (const { reply } of moved) client.publish(reply);
  await stage.world.sleep(SETTLE_MS);
  assert.deepEqual(await jobsAt(stage, resident), [0, 0]);
}

/** Sends short acks without leading zeros, which equal an open delivery or differ from it in one number. */
async function sendNearMisses({ stage, isLong, resident, open }: Sites): Promise<void> {
  const time = open[1]!.reply.split('.').at(isLong ? -3 : -2)!;
  const misses = ['1.2.2.0', '1.2.2.x', '1.2.2.1700000000', `2.2.2.${time}`, `1.2.1.${time}`, `1.2.3.${time}`];
  // A link keeps back the acks for a stream of its own side.
  await api(resident, 'STREAM.DELETE.Q');
  for (const node of nodesAt(stage, resident)) {
    const client = stage.client('stray', { node, user: resident.user, stays: true });
    await client.connected();
    for (const numbers of [`1.2.2.${time}`, ...misses]) client.publish(`$JS.ACK.Q.w.${numbers}.0`);
  }
}

const ACTS = {
  "the console's actions": useConsole,
  'the acks of a deposed leader': deposeLeader,
  'the acks of workers': finishJobs,
  'acks for unknown deliveries': sendNearMisses,
};

function testWay(way: Way, isLong: boolean): void {
  const flag = isLong ? LONG_LAYOUT : '';
  const sites =
    way.from[0] === 'guest'
      ? { app: EXPORTS, accounts: GUEST_ACCOUNT, settings: flag }
      : { ...HUB, settings: `${HUB.settings}\n${flag}` };
  const isSampled = way === AT_THE_IMPORTER || (way === WAYS[0] && !isLong);
  const options = { ...sites, ...(!isSampled && THIRD_TIER), nodes: 3, isTestOnly: true };
  for (const [name, act] of Object.entries(ACTS)) {
    if (act === deposeLeader && way.to !== 'hub') continue;
    scenario(
      `${name} leave copies alone, ${way.title}${isLong ? ', with long subjects' : ''}`,
      options,
      async (stage) => {
        const { world } = stage;
        const all = await setUp(stage, way, isLong);
        await act(all);
        await world.sleep(SETTLE_MS);
        for (const keeper of all.keepers) {
          assert.deepEqual({ [keeper.name]: await jobsAt(stage, keeper) }, { [keeper.name]: [OPEN, JOBS - OPEN] });
          const [next] = await fetch(world, keeper, { consumer: 'Q.w', batch: 1, expiresMs: 1000 });
          assert.equal(next?.seq, OPEN + 1, `the next job at ${keeper.name}`);
        }
      },
    );
  }
}

for (const way of [...WAYS, AT_THE_IMPORTER]) for (const isLong of [false, true]) testWay(way, isLong);
