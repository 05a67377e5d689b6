/**
 * Owns the faults of machines and of the network, and storms of them. Each fault begins, lasts a while and ends by
 * itself. The faults of a storm overlap, so any number of nodes may be out of service at once.
 */
import type { ServerNode } from './server-node.ts';
import type { Stage } from './stage.ts';
import type { World } from './world.ts';

const MIB = 1024 * 1024;
/** No planned stop may take longer, even among other faults. */
const STOP_MS = 60_000;

/** Cuts the nodes off from the other nodes, but not from clients. Returns a function that mends the cuts. */
export function isolate(world: World, nodes: readonly ServerNode[]): () => void {
  const { network } = world;
  const others = world.nodes.filter((node) => !nodes.includes(node));
  const mends = nodes.flatMap((a) => others.flatMap((b) => [network.cut(a.host, b.host), network.cut(b.host, a.host)]));
  return () => {
    for (const mend of mends) mend();
  };
}

/** State that the faults of one run share. */
export class Storm {
  readonly stage: Stage;
  readonly #taken = new Set<ServerNode>();
  #isReshaping = false;

  constructor(stage: Stage) {
    this.stage = stage;
  }

  /** Waits for a blink, for about an election, or for longer than a link may be silent. */
  lasts(): Promise<void> {
    return this.stage.world.sleep(this.durationMs());
  }

  durationMs(): number {
    const { random } = this.stage;
    return random.pick([100, 1000, 1000, 4000, 4000, 7000]) * (0.2 + random.next());
  }

  /** A random node, and another one. */
  pair(): readonly [ServerNode, ServerNode] {
    const [a, b] = this.stage.random.shuffled(this.stage.world.nodes);
    return [a!, b!];
  }

  /** Runs `fault` on a node whose process no other fault is handling, if there is one. */
  async withNode(fault: (node: ServerNode) => Promise<void>, among = this.stage.world.nodes): Promise<void> {
    const free = among.filter((node) => !this.#taken.has(node));
    if (free.length === 0) return;
    const node = this.stage.random.pick(free);
    this.#taken.add(node);
    await fault(node);
    this.#taken.delete(node);
  }

  /** Runs a fault that takes copies of data away, unless another such fault is in progress. Two could lose data. */
  async alone(fault: () => Promise<void>): Promise<void> {
    if (this.#isReshaping) return;
    this.#isReshaping = true;
    await fault();
    this.#isReshaping = false;
  }
}

export type Fault = (storm: Storm) => Promise<void>;

/** Ends a node's process in some way, and starts it again later. */
function outage(
  storm: Storm,
  end: (node: ServerNode) => Promise<unknown> | undefined,
  node: ServerNode,
): Promise<void> {
  const run = async (): Promise<void> => {
    await end(node);
    await storm.lasts();
    node.start();
  };
  return storm.withNode(run, [node]);
}

function kill(node: ServerNode): undefined {
  node.kill();
}

function cutPower(node: ServerNode): undefined {
  node.cutPower();
}

async function duringCut(storm: Storm, what: string, mend: () => void): Promise<void> {
  storm.stage.history.note('NETWORK', what);
  await storm.lasts();
  storm.stage.history.note('NETWORK', `mended: ${what}`);
  mend();
}

export const MACHINE_FAULTS = {
  crash: (storm) => outage(storm, kill, storm.pair()[0]),
  powerCut: (storm) => outage(storm, cutPower, storm.pair()[0]),

  async blackout(storm) {
    await Promise.all(storm.stage.world.nodes.map((node) => outage(storm, cutPower, node)));
  },

  /** A node loses power again while it starts, or while it catches up. */
  crashLoop: (storm) =>
    storm.withNode(async (node) => {
      const { world, random } = storm.stage;
      for (let round = 0; round < 3; round++) {
        random.pick([kill, cutPower])(node);
        await world.sleep(100 * random.next());
        node.start();
        await world.sleep(random.pick([10, 300]) * random.next());
      }
    }),

  plannedStop(storm) {
    const { world, random } = storm.stage;
    const stop = (node: ServerNode): Promise<unknown> => {
      node.beginStop(random.pick(['stop', 'lameDuck']));
      return world.within(STOP_MS, `${node.name} has stopped`, () => !node.isRunning);
    };
    return outage(storm, stop, storm.pair()[0]);
  },

  freeze: (storm) =>
    storm.withNode((node) => {
      const durationMs = storm.durationMs();
      node.freeze(durationMs);
      return storm.stage.world.sleep(durationMs);
    }),

  partition(storm) {
    const { world, random } = storm.stage;
    const nodes = random.shuffled(world.nodes).slice(0, random.integer(1, world.nodes.length / 2 + 1));
    return duringCut(storm, `${nodes.map(({ name }) => name).join()} cut off`, isolate(world, nodes));
  },

  /** Two nodes lose each other, and both still reach the others. */
  cutPair(storm) {
    const { network } = storm.stage.world;
    const [a, b] = storm.pair();
    const mends = [network.cut(a.host, b.host), network.cut(b.host, a.host)];
    return duringCut(storm, `cut between ${a.name} and ${b.name}`, () => {
      for (const mend of mends) mend();
    });
  },

  oneWayCut(storm) {
    const [from, to] = storm.pair();
    return duringCut(storm, `cut from ${from.name} to ${to.name}`, storm.stage.world.network.cut(from.host, to.host));
  },

  delay(storm) {
    const { world, random } = storm.stage;
    const [slow] = storm.pair();
    const delayMs = random.pick([40, 150, 600]);
    const paths = pathsOf(world, slow);
    for (const path of paths) path.extraDelayMs += delayMs;
    return duringCut(storm, `${slow.name} delayed by ${delayMs} ms`, () => {
      for (const path of paths) path.extraDelayMs -= delayMs;
    });
  },

  thinLink(storm) {
    const { world, random } = storm.stage;
    const [thin] = storm.pair();
    const bytesPerMs = random.pick([32, 125, 1250]);
    const paths = pathsOf(world, thin);
    for (const path of paths) path.bytesPerMs = bytesPerMs;
    return duringCut(storm, `${thin.name} limited to ${bytesPerMs * 8} kbit/s`, () => {
      for (const path of paths) path.bytesPerMs = Infinity;
    });
  },

  async slowDisk(storm) {
    const { history, random } = storm.stage;
    const [{ name, volume }] = storm.pair();
    const extraMs = random.pick([30, 200, 1000]);
    history.note('DISK', `of ${name} is slow`, { extraMs });
    volume.syncMs += extraMs;
    await storm.lasts();
    volume.syncMs -= extraMs;
  },

  /**
   * Another program fills the disk, up to the low-water mark or completely. It also takes the reserve when that goes.
   */
  fullDisk: (storm) =>
    storm.withNode(async (node) => {
      const { world, history, random } = storm.stage;
      const { volume } = node;
      const leftBytes = random.pick([20 * MIB, 0, 0]);
      history.note('DISK', `of ${node.name} is full`, { leftBytes });
      for (let round = random.integer(1, 3); round > 0; round--) {
        volume.foreignBytes += Math.max(0, volume.freeBytes - leftBytes);
        await world.sleep(storm.durationMs());
      }
      history.note('DISK', `of ${node.name} has room`);
      volume.foreignBytes = 0;
      if (!node.isRunning) node.start();
    }),

  clockJump(storm) {
    storm.pair()[0].setClock(storm.stage.random.pick([-600_000, -3000, 3000, 600_000]));
    return Promise.resolve();
  },
} satisfies Record<string, Fault>;

/** The paths between one node and the others, in both directions. */
function pathsOf({ nodes, network }: World, { host }: ServerNode) {
  const others = nodes.filter((node) => node.host !== host);
  return others.flatMap((other) => [network.path(host, other.host), network.path(other.host, host)]);
}
