/**
 * Simulates what an operator does to a running cluster, alongside the other faults: new disks, moved leaders, and
 * changes of membership. The operator follows docs/operations.md, and takes a copy of the data away only from a healthy
 * cluster. So do the other faults here, which damage a disk or empty a node's memory.
 *
 * One disk at a time may be damaged: it gets a hole or a flipped bit, even while its node runs, or it loses its index,
 * or it goes back by half a second or more. A smaller step back can escape every node (docs/recovery.md).
 */
import assert from 'node:assert/strict';
import { DigestRing } from '../../src/raft/group/repair/digest-ring.ts';
import type { GroupHandle } from '../../src/raft/index.ts';
import { api, settledMembers, streamInfo, type StreamInfo } from './clients/jetstream.ts';
import { type Fault, outage, SUDDEN_ENDS } from './faults.ts';
import { groupOf } from './inspector.ts';
import { DAMAGES, flushIndex } from './machine/damage.ts';
import { privateOf } from './probed.ts';
import type { ServerNode } from './server-node.ts';
import type { Stage } from './stage.ts';

/** Time for one step. It includes waiting for the end of the other faults. */
const STEP_MS = 90_000;
/** Within this time peers hear of a node's writes, and a node that starts hears from them which ones it has lost. */
const NEWS_MS = 500;
/** A difference of digests is decided within this time, unless other faults hold that up. */
const DIGEST_VOTE_MS = 1500;

export type DamageName = keyof typeof DAMAGES | 'lostEnd';
export const DAMAGE_NAMES = [...Object.keys(DAMAGES), 'lostEnd'] as readonly DamageName[];

/** Until its state is replaced, the replica remembers wrong digests. `mend` ends that, and returns true if it was. */
export function falsifyDigests(handle: GroupHandle): { mend: () => boolean } {
  const ring = privateOf(privateOf(groupOf(handle), '#applier') as object, '#digests');
  assert(ring instanceof DigestRing);
  const [add, clear] = [ring.add.bind(ring), ring.clear.bind(ring)];
  let wasReplaced = false;
  ring.add = (index, digest) => {
    add(index, wasReplaced ? digest : ~digest >>> 0);
  };
  ring.clear = () => {
    wasReplaced = true;
    clear();
  };
  return {
    mend() {
      const was = wasReplaced;
      ring.clear();
      return was;
    },
  };
}

export function healthy({ world, operator }: Stage, nodes = world.nodes): Promise<boolean> {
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

/** Waits until the cluster is healthy. Returns false if a stream has too few replicas to lose one. */
async function canSpareNode(stage: Stage): Promise<boolean> {
  await healthy(stage);
  for (const stream of stage.streams) if ((await settled(stage, stream)).length < 3) return false;
  return true;
}

/** A stream whose only replica is damaged waits for an operator, as the scenarios of salvage.test.ts show. */
function withoutOnlyCopies({ world, inspector }: Stage): ServerNode[] {
  const holders = inspector.processes.filter(({ host }) =>
    [...host.groups()].some(({ status }) => status.voters.length === 1),
  );
  return world.nodes.filter(({ name }) => !holders.some(({ node }) => node === name));
}

/**
 * Waits until a removed node that still runs has handed over the streams that have no other replica. If its disk goes
 * sooner, they wait for a rescue, as a scenario of rescue.long.test.ts shows.
 */
function onlyCopiesHaveLeft({ world, operator }: Stage, node: ServerNode): Promise<boolean> {
  const isOnlyThere = ({ config, cluster }: StreamInfo): boolean =>
    config.num_replicas === 1 && cluster?.leader === node.name;
  return world.within(STEP_MS, `the only copies have left ${node.name}`, async () => {
    if (!node.isRunning) return true;
    const listed = await api<{ streams: StreamInfo[] }>(operator.admin, 'STREAM.LIST');
    return listed?.streams.some(isOnlyThere) === false;
  });
}

/** Waits until the streams have replaced their replicas on a removed node, as far as other nodes are left. */
async function replicasHaveLeft(stage: Stage, { name }: ServerNode): Promise<void> {
  for (const stream of stage.streams) {
    const replicas = (await streamInfo(stage.operator.admin, stream))?.config.num_replicas;
    if (replicas === 3) await settled(stage, stream, (members) => !members.includes(name));
  }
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
  /** A node restarts while all others have their memory. */
  loneCrash: (storm) =>
    storm.alone(async () => {
      await healthy(storm.stage);
      await outage(storm, storm.stage.random.pick(SUDDEN_ENDS), storm.pair()[0]);
    }),

  /** After a power cut, a node's disk has a hole or a flipped bit, or lacks its index or its latest synced writes. */
  damage: (storm) =>
    storm.alone(async () => {
      const { stage } = storm;
      const { world, random, history } = stage;
      // No node can notice a loss while the only peer that knows of it is away.
      const calm = () => world.within(STEP_MS, 'the other faults have ended', () => storm.isAbating);
      if (!(await canSpareNode(stage))) return;
      await storm.withNode(async (node) => {
        const name = storm.damage ?? random.pick(DAMAGE_NAMES);
        const damage = name === 'lostEnd' ? undefined : DAMAGES[name];
        flushIndex(node.volume);
        const earlier = node.volume.copy();
        await (damage === undefined ? calm().then(() => world.sleep(NEWS_MS)) : world.sleep(100 * random.next()));
        node.cutPower();
        earlier.syncMs = node.volume.syncMs;
        node.volume = damage === undefined ? earlier : node.volume.copy();
        damage?.(node.volume, random);
        node.volume.isDamaged = true;
        history.note('DISK', `of ${node.name} is damaged: ${name}`);
        history.count(`damage ${name}`);
        await calm();
        node.start();
        await world.sleep(NEWS_MS);
      }, withoutOnlyCopies(stage));
    }),

  /** A bit flips on the disk of a running node, where no client may ever read it. */
  rot: (storm) =>
    storm.alone(async () => {
      const { stage } = storm;
      const { world, random, history } = stage;
      if (!(await canSpareNode(stage))) return;
      await storm.withNode(async (node) => {
        history.note('DISK', `of ${node.name} rots`);
        node.volume.isDamaged = true;
        DAMAGES[random.pick(['flipInLog', 'flipInIndex'] as const)](node.volume, random);
        await world.sleep(storm.durationMs());
      }, withoutOnlyCopies(stage));
    }),

  /** Up to three nodes get a new disk, each when the previous one has been repaired. */
  newDisks: (storm) =>
    storm.alone(async () => {
      const { stage } = storm;
      for (let round = stage.random.integer(1, 4); round > 0; round--) {
        await healthy(stage);
        await storm.withNode(async (node) => {
          stage.lostNodes.add(node.name);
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

  /** A user is added or removed, on every node that serves. No other client may notice. */
  async reload(storm) {
    const [guest, anchor] = ['{ user: guest, password: secret }, ', '{ user: app,'];
    const edit = (config: string) =>
      config.includes(guest) ? config.replace(guest, '') : config.replace(anchor, guest + anchor);
    for (const node of storm.stage.world.nodes) node.reloadSoon(edit);
    await storm.lasts();
  },

  /** An operator asks each node what it holds, which must harm nothing. */
  async lookAround({ stage }) {
    const { world, random, operator } = stage;
    const requests = [
      ['JSZ', { accounts: true, streams: true, consumer: true, config: true, raft: true }],
      ['MILLRACE.UNSETTLED', { node: random.pick(['', random.pick(world.nodes).name]) }],
      ['MILLRACE.CHECK', { group: random.integer(1, 5), from: 0 }],
      ['RAFTZ', {}],
    ] as const;
    for (const node of world.nodes) {
      for (const [request, body] of requests) await operator.askNode(node, request, body);
      void node.scrape();
    }
  },

  /** A follower's state goes wrong, as by a flipped bit in memory. It must notice that, and get the state again. */
  wrongState: (storm) =>
    storm.alone(async () => {
      const { stage } = storm;
      const { world, random, history, inspector } = stage;
      if (!(await canSpareNode(stage))) return;
      const replicas = inspector.replicasOf(random.pick(stage.streams));
      const followers = replicas.filter(
        ({ handle, instance }) => handle.status.role === 'follower' && instance.config.storage === 'file',
      );
      if (followers.length === 0) return;
      const { node, handle } = random.pick(followers);
      await storm.withNode(
        async ({ volume }) => {
          history.note('MEMORY', `of ${node} is damaged in group ${handle.id}`);
          volume.isDamaged = true;
          const digests = falsifyDigests(handle);
          await world.sleep(DIGEST_VOTE_MS);
          if (digests.mend()) history.count('wrong states rebuilt');
          await healthy(stage);
        },
        [world.node(node)],
      );
    }),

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

  /** An impatient operator scales and moves streams, and cancels that, without waiting for the results. */
  reshuffle: (storm) =>
    storm.alone(async () => {
      const { world, random, operator, history, streams } = storm.stage;
      if (world.nodes.some(({ isDamaged }) => isDamaged)) await healthy(storm.stage);
      for (let round = random.integer(2, 6); round > 0; round--) {
        const stream = random.pick(streams);
        const info = await streamInfo(operator.admin, stream);
        if (info?.cluster?.leader === undefined) continue;
        const { leader, replicas = [], desired } = info.cluster;
        const scaling = ['UPDATE', { ...info.config, num_replicas: random.pick([1, 3, 3, 5]) }] as const;
        const moving = ['PEER.REMOVE', { peer: random.pick([leader, ...replicas.map(({ name }) => name)]) }] as const;
        const [call, body] = desired && random.chance(0.4) ? ['CANCEL_MOVE'] : random.pick([scaling, moving]);
        history.note('OPERATOR', `calls ${call} for ${stream}`);
        if (await api(operator.admin, `STREAM.${call}.${stream}`, body)) history.count(`calls of ${call}`);
        await world.sleep(random.pick([5, 400]) * random.next());
      }
    }),

  /** One of five nodes is removed, mostly after it has failed. Later it joins again, with its old disk or with a new one. */
  removeNode: (storm) =>
    storm.alone(async () => {
      const { stage } = storm;
      const { world, operator, random } = stage;
      if (world.nodes.length < 5 || !(await canSpareNode(stage))) return;
      await storm.withNode(async (node) => {
        stage.lostNodes.add(node.name);
        if (random.chance(0.7)) node.cutPower();
        stage.history.note('OPERATOR', `removes ${node.name}`);
        const isRemoved = await api(operator.system, 'SERVER.REMOVE', { peer: node.name });
        if (isRemoved) stage.history.count('nodes removed');
        await storm.lasts();
        if (isRemoved && !node.isRunning && random.chance(0.5)) await replicasHaveLeft(stage, node);
        const losesDisk = random.chance(0.5);
        if (losesDisk) await onlyCopiesHaveLeft(stage, node);
        if (node.isRunning) node.kill();
        if (losesDisk) node.replaceDisk();
        node.start();
      });
      await healthy(stage);
    }),
} satisfies Record<string, Fault>;
