/** The faults of an ordinary day: disks that pause, and planned restarts of one node at a time. */
import { streamInfo } from '../clients/jetstream.ts';
import { type Fault, stopInOrder, type Storm } from '../faults.ts';
import { healthy } from '../operations.ts';
import type { ServerNode } from '../server-node.ts';
import { allOf, stallDisk } from '../sick/ailments.ts';
import type { Stage } from '../stage.ts';

/** Two pauses without this time between them would be one long pause to a call that needs several syncs. */
const BETWEEN_PAUSES_MS = 500;
/** A stop counts as a failure if a majority's disks stall for longer (docs/rare-cases.md). */
const STOPPING_MS = 4000;

function leaderOf(stage: Stage, stream: string): Promise<string> {
  const ask = async () => (await streamInfo(stage.operator.admin, stream))?.cluster?.leader;
  return stage.eventually(`${stream} has a leader`, ask);
}

/** Mostly the disk of a stream's leader stands still. Otherwise those of the other nodes do, or any one, or all. */
function pauseDisks(storm: Storm, durationsMs: readonly number[]): Promise<void> {
  const { stage } = storm;
  const { world, random } = stage;
  return storm.alone(async () => {
    const leader = world.node(await leaderOf(stage, random.pick(stage.streams)));
    const others = world.nodes.filter((node) => node !== leader);
    const nodes = random.chance(0.5) ? [leader] : random.pick([others, [random.pick(world.nodes)], world.nodes]);
    const calls = random.pick(['all', 'syncs'] as const);
    const resume = allOf(nodes.map((node) => stallDisk(stage, node, calls)));
    const [durationMs, servers] = [random.pick(durationsMs), world.nodes.map((node) => node.server)];
    await world.sleep(durationMs);
    const hasOneStopped = world.nodes.some(({ server }, at) => servers[at] !== undefined && servers[at] !== server);
    const holdsMajority = 2 * nodes.length >= (stage.shape?.num_replicas ?? 3);
    if (hasOneStopped && holdsMajority && durationMs > STOPPING_MS) world.excuses.note('failure');
    resume();
    await world.sleep(BETWEEN_PAUSES_MS);
  }, 'pausing');
}

/** A lone replica in memory loses its messages with its process, so its node is left out. */
async function restartableNodes(stage: Stage): Promise<readonly ServerNode[]> {
  const { world, streams, shape } = stage;
  if (shape?.storage !== 'memory' || shape.num_replicas > 1) return world.nodes;
  const holders = await Promise.all(streams.map((stream) => leaderOf(stage, stream)));
  return world.nodes.filter(({ name }) => !holders.includes(name));
}

export const GENTLE_FAULTS = {
  /** Shorter than a leader's default patience, so clients may notice nothing but the delay. */
  diskPause: (storm) => pauseDisks(storm, [300, 700, 1000, 1500, 1500]),

  diskStall: (storm) => pauseDisks(storm, [800, 1500, 3000, 4500]),

  /** As docs/operations.md asks, each node is ready again before the next one stops. */
  rollingRestart: (storm) =>
    storm.alone(async () => {
      const { stage } = storm;
      const restart = async (node: ServerNode): Promise<void> => {
        await healthy(stage);
        await stopInOrder(node, stage, stage.random.chance(0.15) ? 'lameDuck' : 'stop');
        await storm.lasts();
        node.start();
        if (stage.shape?.num_replicas === 2) stage.world.excuses.note('lost quorum');
        await healthy(stage);
        stage.history.count('planned restarts');
      };
      await storm.withNode(restart, await restartableNodes(stage));
    }),
} satisfies Record<string, Fault>;
