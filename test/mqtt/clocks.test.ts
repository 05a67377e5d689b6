/** Tests that a wrong clock ends no session, publishes no will early, and drops no message that waits for a device. */
import assert from 'node:assert/strict';
import { DAY_MS } from '../../src/base/time/units.ts';
import { PROBE_WHEN_COMPLETE_MS } from '../../src/cluster/time-limits.ts';
import { scenario } from '../sim/scenario.ts';
import type { ServerNode } from '../sim/server-node.ts';
import type { Stage } from '../sim/stage.ts';
import { connect, type ProbeSettings } from './probe.ts';

const ONE = { nodes: 1, mqtt: '' };
const THREE = { nodes: 3, mqtt: '' };
const EXPIRY_MS = 40_000;
const EXPIRING = { version: 5, clean: false, properties: { sessionExpiryInterval: EXPIRY_MS / 1000 } } as const;

/** The device subscribes and leaves, and a message arrives for it. */
async function leave(stage: Stage, settings: ProbeSettings): Promise<void> {
  const device = await connect(stage, 'device', settings);
  await device.subscribe({ t: 1 });
  await device.disconnect();
  const publisher = await connect(stage, 'publisher', { version: 5 });
  const properties = settings.version === 5 ? { messageExpiryInterval: EXPIRY_MS / 1000 } : {};
  await publisher.publish('t', 'waits', { qos: 1, properties });
  await publisher.disconnect();
}

async function waiting(stage: Stage, settings: ProbeSettings): Promise<string[]> {
  const device = await connect(stage, 'device', settings);
  const messages = await device.drain();
  await device.disconnect();
  return messages.map(({ payload }) => payload.toString());
}

function setClocks({ world }: Stage, nodes: readonly ServerNode[], offsetMs: number): Promise<void> {
  for (const node of nodes) node.setClock(offsetMs);
  return world.sleep(100);
}

async function startWithClock(stage: Stage, node: ServerNode, offsetMs: number): Promise<void> {
  node.cutPower();
  node.setClock(offsetMs);
  node.start();
  await stage.healthy();
}

const brokerOf = ({ server }: ServerNode) => server!.monitored.sources.mqtt()!;
const expiredSessions = ({ world }: Stage): number =>
  world.nodes.reduce((sum, node) => sum + brokerOf(node).counters.expiredSessions, 0);

scenario('by default, a session outlasts a long absence, and then counts as abandoned', ONE, async (stage) => {
  const [node] = stage.world.nodes as [ServerNode];
  const abandoned = () =>
    brokerOf(node)
      .sessionCounts()
      .map((counts) => [counts.abandoned, Math.round(counts.abandonedForMs / DAY_MS)]);
  await leave(stage, { clean: false });
  node.setClock(100 * DAY_MS);
  await stage.world.sleep(2000);
  assert.deepEqual(abandoned(), [[0, 0]]);
  await startWithClock(stage, node, 500 * DAY_MS);
  await stage.world.sleep(5000);
  assert.deepEqual(abandoned(), [[1, 400]]);
  assert.deepEqual(await waiting(stage, { clean: false }), ['waits']);
  assert.deepEqual(abandoned(), [[0, 0]]);
});

interface WrongClock {
  readonly nodes?: number;
  /** Before the device leaves the first node, and while it is absent. */
  readonly before?: (stage: Stage, nodes: readonly ServerNode[]) => Promise<void>;
  readonly during?: (stage: Stage, nodes: readonly ServerNode[]) => Promise<void>;
}

const WRONG_CLOCKS: Readonly<Record<string, WrongClock>> = {
  'a single server that started behind gets the time': {
    nodes: 1,
    before: (stage, [node]) => startWithClock(stage, node!, -60 * DAY_MS),
    during: (stage, nodes) => setClocks(stage, nodes, 0),
  },
  'all clocks are set forward': {
    during: (stage, nodes) => setClocks(stage, nodes, DAY_MS),
  },
  'another node jumps ahead': { during: (stage, nodes) => setClocks(stage, nodes.slice(2), DAY_MS) },
  'another node starts ahead': { during: (stage, nodes) => startWithClock(stage, nodes[2]!, DAY_MS) },
  'another node has long been ahead': {
    before: ({ world }, nodes) => {
      nodes[2]!.setClock(EXPIRY_MS);
      return world.sleep(1.25 * EXPIRY_MS);
    },
  },
  'all nodes started ahead and have been corrected, and routes lead only to the last': {
    before: async (stage, nodes) => {
      for (const node of nodes) {
        node.cutPower();
        node.reload((config) => config.replace(/(?<=routes: \[).*, /, ''));
        node.setClock(DAY_MS);
      }
      for (const node of nodes) node.start();
      await stage.healthy();
      await setClocks(stage, nodes, 0);
      await stage.world.sleep(1.25 * PROBE_WHEN_COMPLETE_MS);
    },
  },
  "the device's node is behind": { before: (stage, nodes) => setClocks(stage, nodes.slice(0, 1), -DAY_MS) },
};

for (const [title, { nodes = 3, before, during }] of Object.entries(WRONG_CLOCKS)) {
  scenario(
    `a session expires after its real time, and is counted once, if ${title}`,
    { nodes, mqtt: '' },
    async (stage) => {
      const { world } = stage;
      await before?.(stage, world.nodes);
      await leave(stage, EXPIRING);
      await during?.(stage, world.nodes);
      await world.sleep(0.75 * EXPIRY_MS);
      assert.deepEqual([await waiting(stage, EXPIRING), expiredSessions(stage)], [['waits'], 0]);
      await world.sleep(1.25 * EXPIRY_MS);
      assert.equal(expiredSessions(stage), 1);
      assert.ok(world.nodes.some(({ logged }) => logged.has('mqtt.sessionExpired')));
      assert.equal((await connect(stage, 'device', EXPIRING)).connack!.sessionPresent, false);
    },
  );
}

for (const offsetMs of [DAY_MS, -DAY_MS]) {
  const where = offsetMs > 0 ? 'ahead' : 'behind';
  scenario(
    `a node that is ${where} ends sessions without an expiry at once, and delays wills rightly`,
    THREE,
    async (stage) => {
      const { world } = stage;
      const will = (name: string, willDelayInterval: number) =>
        ({ topic: `will/${name}`, payload: Buffer.from('gone'), qos: 1, properties: { willDelayInterval } }) as const;
      const watcher = await connect(stage, 'watcher', { at: 1 });
      await watcher.subscribe({ 'will/#': 0 });
      const topics = async () => (await watcher.drain()).map(({ topic }) => topic);
      world.nodes[0]!.setClock(offsetMs);
      (await connect(stage, 'brief', { version: 5, will: will('brief', 20) })).wire.close();
      (await connect(stage, 'lasting', { ...EXPIRING, will: will('lasting', 20) })).wire.close();
      assert.deepEqual(await topics(), ['will/brief']);
      world.nodes[2]!.setClock(2 * DAY_MS);
      await world.sleep(15_000);
      assert.deepEqual(await topics(), []);
      await world.sleep(10_000);
      assert.deepEqual([await topics(), expiredSessions(stage)], [['will/lasting'], 0]);
    },
  );
}
