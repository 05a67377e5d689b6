/**
 * Runs the scenarios on a simulated server and on a simulated cluster, directly and by each other way in. Their clock
 * is virtual, so a scenario that waits for an expiry costs no time, and doesn't depend on the speed of the machine.
 */
import { join } from 'node:path';
import { test } from '../harness/computing-test.ts';
import { byTier } from '../harness/seeds.ts';
import type { RawClient } from '../rig/raw-client.ts';
import type * as Questioner from '../sim/answers/questioner.ts';
import { NodeProgram } from '../sim/machine/node-program.ts';
import { streamOf } from '../sim/machine/simulated-door.ts';
import { assertNoViolation } from '../sim/scenario.ts';
import type { ServerNode } from '../sim/server-node.ts';
import { HUB, startEdge } from '../sim/sites.ts';
import { Stage } from '../sim/stage.ts';
import { CLIENT_PORT, World, type WorldOptions } from '../sim/world.ts';
import { decoysFor, NEEDING_LOCAL_LEADER, obstacleTo } from './obstacles.ts';
import { TOPICS } from './topics.ts';
import { edgesOf, EXPORTS, GUEST_ACCOUNT, isThroughImports, type Side, userAt, type Way, WAYS } from './ways-in.ts';

/** A tier plays one of this many scenarios, by the number of nodes. */
const EVERY = byTier({ sample: { 1: 6, 3: 40 }, merge: { 1: 1, 3: 5 }, all: { 1: 1, 3: 1 } });
/** For each other way in, a tier plays one of this many scenarios, by the number of nodes in the hub. */
const EVERY_BY_WAY = byTier<{ 1?: number; 3?: number }>({ sample: {}, merge: { 1: 25 }, all: { 1: 1, 3: 4 } });

const program = new NodeProgram<typeof Questioner>(join(import.meta.dirname, '..', 'sim', 'answers', 'questioner.ts'));
const scenarios = Object.values(TOPICS).flat();

interface Servers {
  readonly world: World;
  /** Has its own copy of the scenarios, whose timers are virtual. */
  readonly questioner: typeof Questioner;
  readonly edges: readonly ServerNode[];
}

function settingsFor(way: Way | undefined): Partial<WorldOptions> {
  if (way === undefined) return {};
  return isThroughImports(way) ? { app: EXPORTS, accounts: GUEST_ACCOUNT } : HUB;
}

async function start(nodes: number, way: Way | undefined): Promise<Servers> {
  const world = new World({ nodes, seed: Number(process.env['SIM_SEED'] ?? 1), ...settingsFor(way) });
  const edges: ServerNode[] = [];
  await world.run(async () => {
    const stage = new Stage(world);
    for (const node of world.nodes) node.start();
    await stage.healthy();
    if (way !== undefined) edges.push(...edgesOf(way).map((name) => startEdge(world, name)));
    await stage.eventually('the edges have links', () => edges.every(({ logged }) => logged.has('leaf.created')));
  });
  return { world, edges, questioner: program.start({ world, process: world.clients }) };
}

async function play({ world, questioner, edges }: Servers, at: number, way: Way | undefined): Promise<void> {
  const connect = (side: Side): Promise<RawClient> => {
    const { host } = edges.find(({ name }) => name === side) ?? world.nodes[0]!;
    return questioner.logIn(streamOf(world.network.connect(world.clients, `${host}:${CLIENT_PORT}`)), userAt(side));
  };
  await world.run(async () => {
    const scenario = questioner.SCENARIOS[at]!;
    if (way !== undefined)
      return questioner.playThrough(way, decoysFor(scenario), connect, (client) => questioner.play(scenario, client));
    const client = await connect('hub');
    await questioner.play(scenario, client);
    client.close();
  });
  assertNoViolation(world.history);
}

function testScenarios(nodes: number, every: number, way?: Way): void {
  const isCluster = nodes > 1 && (way?.to ?? 'hub') === 'hub';
  const fitting = scenarios
    .filter((each) => !(isCluster ? each.singleServerOnly : each.clusterOnly))
    .filter((each) => way === undefined || obstacleTo(each, way) === undefined)
    .filter(({ title }) => !(isCluster && way && isThroughImports(way) && NEEDING_LOCAL_LEADER.has(title)));
  // Each way gets another sample.
  const offset = way === undefined ? 0 : WAYS.indexOf(way);
  const place = `${nodes > 1 ? 'a cluster' : 'a single server'}${way === undefined ? '' : `, ${way.title}`}`;
  /** The scenarios share these servers, until one of them fails. */
  let servers: Servers | undefined;
  for (const scenario of fitting.filter((_, at) => (at + offset) % every === 0)) {
    test(`${place}: ${scenario.title}`, async () => {
      if (servers?.world.history.violations.length !== 0) servers = await start(nodes, way);
      await play(servers, scenarios.indexOf(scenario), way);
    });
  }
}

for (const nodes of [1, 3] as const) {
  testScenarios(nodes, EVERY[nodes]);
  const every = EVERY_BY_WAY[nodes];
  if (every !== undefined) for (const way of WAYS) testScenarios(nodes, every, way);
}
