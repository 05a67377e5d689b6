/** The kinds of outages: ways to take a local node down and bring it back. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ServerProcess } from '../../harness/server-process.ts';
import type { Random } from '../../sim/random.ts';
import type { LocalCluster, Need } from '../clusters/local-nodes.ts';
import { StoreFiles } from '../clusters/store-files.ts';
import type { Rig } from '../trial.ts';

const FLIPPED_BITS = 5;
/** A node that ends by itself is started again, as a supervisor would. */
const STARTS = 3;

export type Surroundings = Pick<LocalCluster, 'nodes'> &
  Partial<Pick<LocalCluster, 'network' | 'volumes' | 'storeOf'>> & {
    readonly random?: Random;
  };

export interface Outage {
  readonly needs?: Need;
  /** Whether the outage should end at once, and not when the other nodes have taken over. */
  readonly isBrief?: boolean;
  /** Resolves with the function that ends the outage. That starts the nodes again, but doesn't wait for them. */
  begin(victim: ServerProcess, surroundings: Surroundings): Promise<() => void>;
}

export async function signal(victim: ServerProcess, name: NodeJS.Signals): Promise<() => void> {
  await victim.kill(name);
  return () => {
    victim.start();
  };
}

export async function cutPower(victims: readonly ServerProcess[], { volumes }: Surroundings): Promise<() => void> {
  for (const { pid, isRunning } of victims) if (isRunning) process.kill(pid!, 'SIGSTOP');
  volumes!.losePower(victims.map(({ name }) => name));
  await Promise.all(victims.map((node) => node.kill('SIGKILL')));
  for (const { name } of victims) await volumes!.regainPower(name);
  return () => {
    for (const node of victims) node.start();
  };
}

export type OutageName = 'stop' | 'kill' | 'freeze' | 'cut' | 'power' | 'blackout' | 'flip';

export const OUTAGES: Readonly<Record<OutageName, Outage>> = {
  stop: { begin: (victim) => signal(victim, 'SIGTERM') },

  kill: { begin: (victim) => signal(victim, 'SIGKILL') },

  freeze: {
    begin({ pid }) {
      process.kill(pid!, 'SIGSTOP');
      return Promise.resolve(() => void process.kill(pid!, 'SIGCONT'));
    },
  },

  cut: {
    needs: 'network',
    begin({ name }, { network }) {
      network!.cut(name);
      return Promise.resolve(() => {
        network!.heal();
      });
    },
  },

  power: { needs: 'volumes', begin: (victim, surroundings) => cutPower([victim], surroundings) },

  blackout: { needs: 'volumes', isBrief: true, begin: (_, surroundings) => cutPower(surroundings.nodes, surroundings) },

  flip: {
    isBrief: true,
    // The victim is always the first node, so that a majority of the disks stays intact.
    async begin(_, { nodes: [node], storeOf, random }) {
      const end = await signal(node!, 'SIGKILL');
      new StoreFiles(storeOf!(node!.name)).flipBits({ count: FLIPPED_BITS }, random!);
      await delay(1000);
      return end;
    },
  },
};

/** Kills a node, and resolves when it is healthy again. */
export async function crash(node: ServerProcess): Promise<void> {
  (await signal(node, 'SIGKILL'))();
  await node.ready();
}

export async function becomesHealthy(node: ServerProcess, say: Rig['say'], patienceMs?: number): Promise<boolean> {
  for (let start = 1; start <= STARTS; start++) {
    const [{ status }] = await Promise.allSettled([node.ready(patienceMs)]);
    if (status === 'fulfilled') return true;
    if (node.isRunning) break;
    say(`${node.name} ended by itself, and is started again`);
    await node.kill('SIGKILL');
    node.start();
  }
  return false;
}
