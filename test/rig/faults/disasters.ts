/**
 * The faults of the durability run, for five nodes. They follow Jepsen's analysis of NATS 2.12.1
 * (https://jepsen.io/analyses/nats-2.12.1). Each one strikes, and ends with all nodes running again.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { ServerProcess } from '../../harness/server-process.ts';
import type { Random } from '../../sim/random.ts';
import type { LocalCluster } from '../clusters/local-nodes.ts';
import { type FileKind, StoreFiles } from '../clusters/store-files.ts';
import { replace } from './node-recovery.ts';
import { cutPower, OUTAGES, signal } from './outages.ts';

/** From shorter than an election of Millrace to longer than one of `nats-server`. */
const DOWN_MS = [200, 2000, 10_000];
/** Time in which a majority that has lost its leader may elect another one, and continue. */
const TAKEOVER_MS = 12_000;
/** From hardly noticed to longer than the time limit of a read. */
const STALL_MS = [700, 3000, 12_000];
const STALLED_DISKS = [1, 1, 2, 2, 3, 5];
const MINORITY = 2;
/** The places that a fault damages in as many bytes as all payloads of the run have. */
const PLACES = { flip: 10, cut: 3 };

export interface Scene {
  readonly cluster: LocalCluster;
  readonly leader: ServerProcess;
  readonly random: Random;
  /** Counts from 1. */
  readonly round: number;
  /** The bytes of all payloads that the run is to publish. */
  readonly runBytes: number;
  /** Resolves when the stream has acknowledged more messages, or after `limitMs`. */
  readonly progress: (limitMs?: number) => Promise<unknown>;
  readonly damaged: (files: number) => void;
}

export interface Disaster {
  /** Whether disks lose power. */
  readonly needsVolumes?: true;
  /** Whether they also stall. */
  readonly needsStalls?: true;
  strike(scene: Scene): Promise<void>;
}

/** Makes nodes unreachable for the others. Resolves with the function that ends it. */
type Absence = (nodes: readonly ServerProcess[], cluster: LocalCluster) => Promise<() => void>;

function together(ends: readonly (() => void)[]): () => void {
  return () => {
    for (const end of ends) end();
  };
}

const paused: Absence = async (nodes, cluster) =>
  together(await Promise.all(nodes.map((node) => OUTAGES.freeze.begin(node, cluster))));

const killed: Absence = async (nodes) => together(await Promise.all(nodes.map((node) => signal(node, 'SIGKILL'))));

const partitioned: Absence = (nodes, { network }) => {
  network!.split(nodes.map(({ name }) => name));
  return Promise.resolve(() => {
    network!.heal();
  });
};

const blackout: Disaster = {
  needsVolumes: true,
  async strike({ cluster }) {
    (await cutPower(cluster.nodes, cluster))();
  },
};

/**
 * Two followers fall behind, and a third loses power. Then these three are the majority, so the latest messages survive
 * only if that one disk had synced them.
 */
function forgetfulMajority(absence: Absence): Disaster {
  return {
    needsVolumes: true,
    async strike({ cluster, leader, random, progress }) {
      const [forgetful, witness, ...behind] = random.shuffled(cluster.nodes.filter((node) => node !== leader));
      const bringBack = await absence(behind, cluster);
      await progress();
      const restart = await cutPower([forgetful!], cluster);
      // The nodes that are behind must not catch up in between, so no turn of the event loop may pass.
      const absent = absence([leader, witness!], cluster);
      // A new partition has replaced the former one.
      if (absence !== partitioned) bringBack();
      restart();
      await progress(TAKEOVER_MS);
      (await absent)();
    },
  };
}

/** Damages the first two nodes only, so that a majority of the disks stays intact. */
function damage(kind: FileKind, how: 'flip' | 'cut' | 'old'): Disaster {
  return {
    async strike({ cluster, random, round, runBytes, progress, damaged }) {
      const victims = cluster.nodes.slice(0, MINORITY);
      const stores = victims.map(({ name }) => new StoreFiles(cluster.storeOf(name), kind));
      // Both servers write checkpoints when they stop cleanly.
      const whileDown = async <T>(act: (store: StoreFiles, at: number) => T, isClean = round % 2 === 1) => {
        const restart = together(
          await Promise.all(victims.map((node) => signal(node, isClean ? 'SIGTERM' : 'SIGKILL'))),
        );
        const results = stores.map(act);
        restart();
        return results;
      };
      const copies = how === 'old' ? await whileDown((store) => store.read(), true) : [];
      if (how === 'old') {
        await Promise.allSettled(victims.map((node) => node.ready()));
        await progress();
      }
      const counts = await whileDown((store, at) => {
        if (how === 'old') return store.putBack(copies[at]!);
        const dose = { everyBytes: runBytes / PLACES[how] };
        return how === 'cut' ? store.cut(dose, random) : store.flipBits(dose, random);
      });
      for (const count of counts) damaged(count);
      // The others are killed while the victims start, which gives a damaged node the chance to lead.
      (await killed(cluster.nodes.slice(MINORITY), cluster))();
    },
  };
}

/** Any nodes are absent for a while, from one to all. */
function anyNodes(absences: readonly Absence[]): Disaster {
  return {
    async strike({ cluster, leader, random, round }) {
      const absence = absences[round % absences.length]!;
      const others = random.shuffled(cluster.nodes.filter((node) => node !== leader));
      const order = random.chance(0.5) ? [leader, ...others] : [...others, leader];
      // A side with all nodes would be no partition.
      const count = random.integer(1, order.length + (absence === partitioned ? 0 : 1));
      const end = await absence(order.slice(0, count), cluster);
      await delay(random.pick(DOWN_MS));
      end();
    },
  };
}

/** A node leaves, and an empty one joins under a new name. Another node is killed or cut off during both. */
const replacement: Disaster = {
  async strike({ cluster, leader, random, round, progress }) {
    const leaving = round % 3 === 1 ? leader : random.pick(cluster.nodes);
    const [absent, ...staying] = random.shuffled(cluster.nodes.filter((node) => node !== leaving));
    const end = await (round % 2 === 1 ? killed : partitioned)([absent!], cluster);
    await replace(leaving, staying[0]!, cluster);
    await progress(TAKEOVER_MS);
    end();
  },
};

/**
 * The disks of one to all nodes stall, mostly the leader's too. Every other stall ends in a power cut of all nodes, which
 * takes whatever was acknowledged while it only waited for a disk.
 */
const stalls: Disaster = {
  needsVolumes: true,
  needsStalls: true,
  async strike({ cluster, leader, random, round }) {
    const others = random.shuffled(cluster.nodes.filter((node) => node !== leader));
    const order = random.chance(0.75) ? [leader, ...others] : [...others, leader];
    const end = cluster.volumes!.stall(order.slice(0, random.pick(STALLED_DISKS)).map(({ name }) => name));
    const losesPower = round % 2 === 0;
    await delay(random.pick(STALL_MS));
    // A process can't end while it waits for its disk, so the stall ends first. Paused nodes write nothing more.
    try {
      if (losesPower) await paused(cluster.nodes, cluster);
    } finally {
      end();
    }
    if (losesPower) (await cutPower(cluster.nodes, cluster))();
  },
};

const mixed = anyNodes([killed, partitioned, paused]);

/** The last three have the same faults, and each adds clients of its own to the load. */
export const DISASTERS = {
  blackout,
  'crash-pause': forgetfulMajority(paused),
  'crash-split': forgetfulMajority(partitioned),
  'flip-log': damage('log', 'flip'),
  'cut-log': damage('log', 'cut'),
  'old-log': damage('log', 'old'),
  'flip-checkpoint': damage('checkpoint', 'flip'),
  'cut-checkpoint': damage('checkpoint', 'cut'),
  'old-checkpoint': damage('checkpoint', 'old'),
  kill: anyNodes([killed]),
  members: replacement,
  stalls,
  duplicates: mixed,
  order: mixed,
  cas: mixed,
} satisfies Record<string, Disaster>;

export type DisasterName = keyof typeof DISASTERS;
