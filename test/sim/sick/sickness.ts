/** Draws the faults of a run with sick nodes, and says which clients must not notice them. */
import type { Random } from '../random.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import * as ailments from './ailments.ts';

interface Ailment {
  /**
   * What the node's own clients can still expect. `forwarded`: the use of existing streams. `all`: the node is sound,
   * and only one of its links is not.
   */
  readonly serves?: 'forwarded' | 'all';
  /** Factor for the time limits, where docs/rare-cases.md says that the cluster needs longer. */
  readonly slack?: number;
  /** The time to adapt, if it is not that of a failover. */
  readonly adaptsInMs?: number;
  /** `peers`: the nodes of the healthy majority. */
  begin(stage: Stage, node: ServerNode, peers: readonly ServerNode[]): ailments.Cure;
}

/** A leader is patient with its disk. */
const SICK_DISK_MS = 3000;

const TABLE = {
  stalledDisk: {
    adaptsInMs: SICK_DISK_MS,
    serves: 'forwarded',
    begin: (stage, node) => ailments.stallDisk(stage, node, stage.random.pick(['all', 'syncs'])),
  },
  slowDisk: {
    adaptsInMs: SICK_DISK_MS,
    serves: 'forwarded',
    begin: (stage, node) =>
      ailments.slowDisk(stage, node, stage.random.pick([300, 300, 1500]), stage.random.pick(['all', 'syncs'])),
  },
  starved: { begin: (stage, node) => ailments.starveProcessor(stage, node, stage.random.pick([300, 900, 1500])) },
  throttled: { begin: (stage, node) => ailments.throttleProcessor(stage, node) },
  lossy: { begin: (stage, node) => ailments.losePackets(stage, node, stage.random.pick([0.2, 0.4])) },
  thin: { slack: 4, begin: (stage, node) => ailments.thinLinks(stage, node, stage.random.pick([8, 32])) },
  deaf: { begin: (stage, to, peers) => ailments.allOf(peers.map((from) => ailments.cutOneWay(stage, { from, to }))) },
  mute: { begin: (stage, from, peers) => ailments.allOf(peers.map((to) => ailments.cutOneWay(stage, { from, to }))) },
  cutLink: { serves: 'all', begin: (stage, node, [peer]) => ailments.cutLink(stage, node, peer!) },
  oneWayLink: {
    serves: 'all',
    begin(stage, node, [peer]) {
      const [from, to] = stage.random.shuffled([node, peer!]);
      return ailments.cutOneWay(stage, { from: from!, to: to! });
    },
  },
  /** The yardstick: a run must ask no more of a cluster with a sick node than it gets with a dead one. */
  dead: {
    begin(_stage, node) {
      node.cutPower();
      return node.start.bind(node);
    },
  },
} satisfies Record<string, Ailment>;

export type AilmentName = keyof typeof TABLE;
export const AILMENTS: Readonly<Record<AilmentName, Ailment>> = TABLE;
export const AILMENT_NAMES = Object.keys(TABLE) as AilmentName[];

/** Returns one ailment for each sick node. A cut link has two ends, and so leaves no room for another fault. */
export function drawAilments(random: Random, nodes: number): AilmentName[] {
  const names: AilmentName[] = [...AILMENT_NAMES, 'stalledDisk', 'stalledDisk', 'slowDisk', 'cutLink'];
  const ofNodes = names.filter((name) => AILMENTS[name].serves !== 'all');
  return nodes >= 5 && random.chance(0.6) ? [random.pick(ofNodes), random.pick(ofNodes)] : [random.pick(names)];
}
