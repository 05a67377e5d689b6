/**
 * Owns what an operator does to a running cluster, among the other faults: new disks, moved leaders, and changes of
 * membership. The operator follows docs/operations.md, and takes a copy of the data away only from a healthy cluster.
 */
import { api, settledMembers, streamInfo } from './clients/jetstream.ts';
import type { Fault } from './faults.ts';
import type { Stage } from './stage.ts';

/** Time for one step. It includes waiting for the end of the other faults. */
const STEP_MS = 90_000;

function healthy({ world, operator }: Stage, nodes = world.nodes): Promise<boolean> {
  return world.within(
    STEP_MS,
    () => `the nodes are healthy (${operator.problem})`,
    () => operator.areHealthy(nodes),
  );
}

/** Waits until the stream's replicas are up to date, and their nodes are as `isWanted` says. */
function settled(stage: Stage, stream: string, isWanted?: (members: string[]) => boolean): Promise<string[]> {
  return stage.world.within(STEP_MS, `${stream} has its new replicas`, async () => {
    const members = await settledMembers(stage.operator.admin, stream);
    return members !== undefined && isWanted?.(members) !== false && members;
  });
}

async function scale(stage: Stage, stream: string, replicas: number): Promise<void> {
  const { world, operator, history } = stage;
  history.note('OPERATOR', `scales ${stream} to ${replicas}`);
  await world.within(STEP_MS, `${stream} has ${replicas} replicas`, async () => {
    const info = await streamInfo(operator.admin, stream);
    if (info?.config.num_replicas === replicas) return settledMembers(operator.admin, stream);
    if (info !== undefined)
      await api(operator.admin, `STREAM.UPDATE.${stream}`, { ...info.config, num_replicas: replicas });
    return false;
  });
}

export const OPERATIONS = {
  /** Up to three nodes get a new disk, each when the previous one has been repaired. */
  newDisks: (storm) =>
    storm.alone(async () => {
      const { stage } = storm;
      for (let round = stage.random.integer(1, 4); round > 0; round--) {
        await healthy(stage);
        await storm.withNode(async (node) => {
          stage.hasLostNode = true;
          node.cutPower();
          node.replaceDisk();
          await stage.world.sleep(storm.durationMs() / 4);
          node.start();
          if (stage.random.chance(0.7)) return;
          // The process that finds the loss ends before it has repaired it.
          await stage.world.sleep(300 * stage.random.next());
          node.kill();
          node.start();
        });
      }
      await healthy(stage);
    }),

  async moveLeaders({ stage }) {
    const { world, random, operator, history } = stage;
    const stream = random.pick(stage.streams);
    for (let round = random.integer(1, 4); round > 0; round--) {
      history.note('OPERATOR', `moves the leader of ${stream}`);
      await api(operator.admin, `STREAM.LEADER.STEPDOWN.${stream}`);
      await world.sleep(random.pick([0, 300]) * random.next());
    }
  },

  async moveMetaLeader({ stage }) {
    stage.history.note('OPERATOR', 'moves the meta leader');
    await api(stage.operator.system, 'META.LEADER.STEPDOWN');
  },

  /** A stream gets fewer or more replicas, and then three again. */
  rescale: (storm) =>
    storm.alone(async () => {
      const { stage } = storm;
      const stream = stage.random.pick(stage.streams);
      await scale(stage, stream, stage.random.pick([1, 2, stage.world.nodes.length]));
      await storm.lasts();
      await scale(stage, stream, 3);
    }),

  /** One replica of a stream moves to a node that has none. */
  replaceReplica: (storm) =>
    storm.alone(async () => {
      const { stage } = storm;
      const stream = stage.random.pick(stage.streams);
      const members = await settled(stage, stream);
      if (members.length === stage.world.nodes.length) return;
      const peer = stage.random.pick(members);
      stage.history.note('OPERATOR', `moves ${stream} away from ${peer}`);
      const isAccepted = await api(stage.operator.admin, `STREAM.PEER.REMOVE.${stream}`, { peer });
      await settled(stage, stream, (now) => !isAccepted || !now.includes(peer));
    }),

  /** One of five nodes fails and is removed. Later it joins again, with its old disk or with a new one. */
  removeNode: (storm) =>
    storm.alone(async () => {
      const { stage } = storm;
      const { world, operator, random } = stage;
      if (world.nodes.length < 5) return;
      await healthy(stage);
      await storm.withNode(async (node) => {
        stage.hasLostNode = true;
        node.cutPower();
        stage.history.note('OPERATOR', `removes ${node.name}`);
        await api(operator.system, 'SERVER.REMOVE', { peer: node.name });
        await storm.lasts();
        if (random.chance(0.5)) node.replaceDisk();
        node.start();
      });
      await healthy(stage);
    }),
} satisfies Record<string, Fault>;
