/**
 * Runs the scenarios on a simulated server and on a simulated cluster. Their clock is virtual, so a scenario that waits
 * for an expiry costs no time, and doesn't depend on the speed of the machine.
 */
import { join } from 'node:path';
import { test } from '../harness/computing-test.ts';
import { byTier } from '../harness/seeds.ts';
import type * as Questioner from '../sim/answers/questioner.ts';
import { NodeProgram } from '../sim/machine/node-program.ts';
import { streamOf } from '../sim/machine/simulated-door.ts';
import { assertNoViolation } from '../sim/scenario.ts';
import { Stage } from '../sim/stage.ts';
import { CLIENT_PORT, World } from '../sim/world.ts';
import { TOPICS } from './topics.ts';

/** A tier plays one of this many scenarios, by the number of nodes. */
const EVERY = byTier({ sample: { 1: 6, 3: 40 }, merge: { 1: 1, 3: 5 }, all: { 1: 1, 3: 1 } });

const program = new NodeProgram<typeof Questioner>(join(import.meta.dirname, '..', 'sim', 'answers', 'questioner.ts'));
const scenarios = Object.values(TOPICS).flat();

interface Servers {
  readonly world: World;
  /** Has its own copy of the scenarios, whose timers are virtual. */
  readonly questioner: typeof Questioner;
}

async function start(nodes: number): Promise<Servers> {
  const world = new World({ nodes, seed: Number(process.env['SIM_SEED'] ?? 1) });
  await world.run(async () => {
    for (const node of world.nodes) node.start();
    await new Stage(world).healthy();
  });
  return { world, questioner: program.start({ world, process: world.clients }) };
}

async function play({ world, questioner }: Servers, at: number): Promise<void> {
  await world.run(async () => {
    const socket = world.network.connect(world.clients, `${world.nodes[0]!.host}:${CLIENT_PORT}`);
    const client = await questioner.logIn(streamOf(socket));
    await questioner.play(questioner.SCENARIOS[at]!, client);
    client.close();
  });
  assertNoViolation(world.history);
}

for (const nodes of [1, 3] as const) {
  const fitting = scenarios.filter((each) => !(nodes > 1 ? each.singleServerOnly : each.clusterOnly));
  /** The scenarios share these servers, until one of them fails. */
  let servers: Servers | undefined;
  for (const scenario of fitting.filter((_, at) => at % EVERY[nodes] === 0)) {
    test(`${nodes > 1 ? 'a cluster' : 'a single server'}: ${scenario.title}`, async () => {
      if (servers?.world.history.violations.length !== 0) servers = await start(nodes);
      await play(servers, scenarios.indexOf(scenario));
    });
  }
}
