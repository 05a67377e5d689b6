/** Owns the kinds of fault in a chaos run. Each resolves when its cause is gone, and its nodes are started again. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ServerProcess } from '../harness/server-process.ts';
import type { Random } from '../sim/random.ts';
import type { CuttableNetwork } from '../trials/cuttable-network.ts';
import type { Volumes } from './volumes.ts';

/** How long one node is away. A cluster that needs longer to replace it shows a pause of at least this time. */
const OUTAGE_MS = 12_000;
const FLIPPED_BITS = 5;

export interface Scene {
  readonly nodes: readonly ServerProcess[];
  /** The node that leads the stream now. */
  readonly leader: ServerProcess;
  readonly network: CuttableNetwork;
  /** Undefined unless the fault needs them. */
  readonly volumes: Volumes | undefined;
  readonly random: Random;
  /** Resolves when publishes and deliveries have worked for a while, but at the latest after `limitMs`. */
  readonly serviceResumed: (limitMs: number) => Promise<boolean>;
}

export interface Fault {
  readonly title: string;
  readonly needs?: 'network' | 'volumes';
  strike(scene: Scene): Promise<void>;
}

async function restartLeader({ leader, serviceResumed }: Scene, signal: NodeJS.Signals): Promise<void> {
  await leader.kill(signal);
  await serviceResumed(OUTAGE_MS);
  leader.start();
}

async function cutPower(volumes: Volumes, nodes: readonly ServerProcess[]): Promise<void> {
  for (const { pid } of nodes) process.kill(pid!, 'SIGSTOP');
  volumes.losePower(nodes.map(({ name }) => name));
  await Promise.all(nodes.map((node) => node.kill('SIGKILL')));
  for (const { name } of nodes) await volumes.regainPower(name);
}

export const FAULTS: Readonly<Record<string, Fault>> = {
  stop: { title: 'leader stopped', strike: (scene) => restartLeader(scene, 'SIGTERM') },

  kill: { title: 'leader killed', strike: (scene) => restartLeader(scene, 'SIGKILL') },

  freeze: {
    title: 'leader frozen',
    async strike({ leader, serviceResumed }) {
      process.kill(leader.pid!, 'SIGSTOP');
      await serviceResumed(OUTAGE_MS);
      process.kill(leader.pid!, 'SIGCONT');
    },
  },

  cut: {
    title: 'leader cut off',
    needs: 'network',
    async strike({ leader, network, serviceResumed }) {
      network.cut(leader.name);
      await serviceResumed(OUTAGE_MS);
      network.heal();
    },
  },

  power: {
    title: 'power cut, leader',
    needs: 'volumes',
    async strike({ leader, volumes, serviceResumed }) {
      await cutPower(volumes!, [leader]);
      await serviceResumed(OUTAGE_MS);
      leader.start();
    },
  },

  blackout: {
    title: 'power cut, all nodes',
    needs: 'volumes',
    async strike({ nodes, volumes }) {
      await cutPower(volumes!, nodes);
      for (const node of nodes) node.start();
    },
  },

  flip: {
    title: 'flipped bits, one node',
    needs: 'volumes',
    // Always the same node, so that a majority of the disks stays intact.
    async strike({ nodes: [node], volumes, random }) {
      await node!.kill('SIGKILL');
      volumes!.flipBits(node!.name, FLIPPED_BITS, random);
      await delay(1000);
      node!.start();
    },
  },
};
