/** Replays at the original pace keep their schedule. */
import assert from 'node:assert/strict';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { api, type Delivery, deliveryOf, settledMembers } from '../clients/jetstream.ts';
import { scenario, type ScenarioOptions } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const MESSAGES = 300;
const GAP_MS = 20.4;
const TOLERANCE_MS = 30;
/** The leader's clock paces a replay, and its drift would count as lateness. */
const EXACT_CLOCKS: ScenarioOptions = {
  nodes: 3,
  prepare({ nodes }) {
    for (const node of nodes) node.clockRate = 1;
  },
};

/** Records messages, and replays them. Returns a function that waits for the end, and tells how late that was. */
async function replay(stage: Stage, config: object, received: (delivery: Delivery, ack: () => void) => void) {
  const { world, operator } = stage;
  await stage.addStream('S', { subjects: ['reading'] });
  const [leader, follower] = await stage.eventually('S is settled', () => settledMembers(operator.admin, 'S'));
  const client = stage.client('reader', { node: world.node(follower!), stays: true });
  await client.connected();
  for (let sent = 0; sent < MESSAGES; sent++) {
    client.publish('reading', 'x');
    await world.sleep(GAP_MS);
  }
  await world.sleep(5_000);
  const arrivalsMs = new Map<number, number>();
  client.subscribe('to', (message) => {
    const delivery = deliveryOf(message);
    arrivalsMs.set(delivery.seq, world.nowMs);
    received(delivery, () => {
      client.publish(message.reply, '+ACK');
    });
  });
  await stage.addConsumer('S.C', { ...config, deliver_subject: 'to', replay_policy: 'original' });
  const latenessMs = async (): Promise<number> => {
    await stage.eventually('the replay ends', () => arrivalsMs.has(MESSAGES));
    return arrivalsMs.get(MESSAGES)! - arrivalsMs.get(1)! - (MESSAGES - 1) * GAP_MS;
  };
  return { client, leader: world.node(leader!), arrivalsMs, latenessMs };
}

function assertNear(actualMs: number, expectedMs: number): void {
  assert.ok(Math.abs(actualMs - expectedMs) < TOLERANCE_MS, `${actualMs} ms late, not ${expectedMs}`);
}

scenario(
  'a replay makes up for a slow reader and a failed leader, and then turns live',
  EXACT_CLOCKS,
  async (stage) => {
    const { world } = stage;
    const run = await replay(stage, { max_ack_pending: 1 }, ({ seq }, ack) => {
      void world.sleep(seq === 20 ? 1_000 : 0).then(ack);
    });
    await world.sleep(2_000);
    await run.client.request('reading', 'live');
    run.leader.cutPower();
    assertNear(await run.latenessMs(), 0);
    await world.within(100, 'the live message follows at once', () => run.arrivalsMs.has(MESSAGES + 1));
  },
);

scenario(
  'a replay goes on after a pause where it stopped, also at another leader',
  { ...EXACT_CLOCKS, ...THIRD_TIER },
  async (stage) => {
    const { world } = stage;
    const run = await replay(stage, { ack_policy: 'none' }, () => undefined);
    await world.sleep(1_000);
    await api(run.client, 'CONSUMER.PAUSE.S.C', { pause_until: '2100-01-01T00:00:00Z' });
    await world.sleep(1_000);
    run.leader.kill();
    await world.sleep(3_000);
    await api(run.client, 'CONSUMER.PAUSE.S.C');
    assertNear(await run.latenessMs(), 4_000);
  },
);
