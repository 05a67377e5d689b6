/**
 * Tests a change of leader in the middle of a replay without acks, whose reader asks for each batch ahead of time. Its
 * requests are then not in the log yet, and the next batch of a durable consumer is being recorded.
 */
import assert from 'node:assert/strict';
import { SECOND_TIER, THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { api, deliveryOf, settledMembers } from '../clients/jetstream.ts';
import { scenario, type ScenarioOptions } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

const MESSAGES = 3000;
const BATCH = 500;
/** The reader asks again when it has this much of a batch. The leader leaves soon after the third request. */
const ASKS_AT = 100;
const LEAVES_AT = BATCH + ASKS_AT;

/** A slice takes long enough for a request, and for the departure, to arrive in the middle of a batch. */
const TURN_MS = 2;
const SLOW_TURNS: ScenarioOptions = {
  nodes: 3,
  prepare({ nodes }) {
    for (const node of nodes) node.turnMs = TURN_MS;
  },
};

const EPHEMERAL = { name: 'C', inactive_threshold: 60e9 };
const ORDERED = { ...EPHEMERAL, mem_storage: true, num_replicas: 1 };
const DURABLE = { durable_name: 'C' };

type Departure = (leader: ServerNode, client: Client) => void;

const DEPARTURES = {
  'steps down': (_, client) => void api(client, 'STREAM.LEADER.STEPDOWN.S'),
  stops: (leader) => {
    leader.beginStop('stop');
  },
  'is killed': (leader) => {
    leader.kill();
  },
  'loses power': (leader) => {
    leader.cutPower();
  },
} satisfies Record<string, Departure>;

/** Returns the sequences that a reader at a follower gets, in their order. */
async function replay(stage: Stage, config: object, depart: Departure): Promise<number[]> {
  const { world, operator } = stage;
  await stage.addStream('S', {});
  const members = await stage.eventually('S is settled', () => settledMembers(operator.admin, 'S'));
  const [leader, follower] = members.map((name) => world.node(name));
  const client = stage.client('reader', { node: follower!, stays: true });
  await client.connected();
  for (let sent = 1; sent < MESSAGES; sent++) client.publish('S');
  await client.request('S');
  const body = { stream_name: 'S', config: { ...config, ack_policy: 'none' } };
  await stage.eventually('C is created', () => api(client, 'CONSUMER.CREATE.S.C', body));
  const seqs: number[] = [];
  const pull = (): void => {
    client.publish('$JS.API.CONSUMER.MSG.NEXT.S.C', JSON.stringify({ batch: BATCH, expires: 30e9 }), {
      reply: 'inbox',
    });
  };
  client.subscribe('inbox', (message) => {
    if (message.status !== 0) return;
    seqs.push(deliveryOf(message).seq);
    if (seqs.length % BATCH === ASKS_AT) pull();
    if (seqs.length === LEAVES_AT)
      void world.sleep(3 * TURN_MS * world.random.next()).then(() => {
        depart(leader!, client);
      });
  });
  pull();
  await stage.eventually('the replay ends', () => seqs.includes(MESSAGES));
  await world.sleep(1000);
  return seqs;
}

/** Returns each step from one sequence to the next that is not 1. A repeat has a step below that, and a skip one above. */
function jumpsIn(seqs: readonly number[]): number[] {
  return seqs.map((seq, at) => seq - (seqs[at - 1] ?? 0)).filter((step) => step !== 1);
}

for (const [kind, config] of Object.entries({ 'an ephemeral': EPHEMERAL, 'an ordered': ORDERED })) {
  for (const how of ['is killed', 'loses power'] as const) {
    const tier = config === ORDERED && how === 'loses power' ? SECOND_TIER : THIRD_TIER;
    scenario(`${kind} consumer skips nothing if its leader ${how}`, { ...SLOW_TURNS, ...tier }, async (stage) => {
      assert.deepEqual(jumpsIn([...new Set(await replay(stage, config, DEPARTURES[how]))]), []);
    });
  }
}

for (const [kind, config] of Object.entries({ 'an ephemeral': EPHEMERAL, 'a durable': DURABLE })) {
  for (const how of ['steps down', 'stops'] as const) {
    const tier = config === DURABLE && how === 'steps down' ? SECOND_TIER : THIRD_TIER;
    const title = `${kind} consumer neither skips nor repeats if its leader ${how}`;
    scenario(title, { ...SLOW_TURNS, ...tier }, async (stage) => {
      assert.deepEqual(jumpsIn(await replay(stage, config, DEPARTURES[how])), []);
    });
  }
}

for (const how of ['is killed', 'loses power'] as const) {
  const title = `a durable consumer repeats nothing, and skips only what was asked for, if its leader ${how}`;
  scenario(title, { ...SLOW_TURNS, ...THIRD_TIER }, async (stage) => {
    const jumps = jumpsIn(await replay(stage, DURABLE, DEPARTURES[how]));
    assert.ok(jumps.length <= 1 && jumps.every((step) => step > 1 && step - 1 <= 2 * BATCH - ASKS_AT), jumps.join());
  });
}
