/**
 * Injects faults of machines and of the network into a simulated run, many at a time in a storm. Each fault begins,
 * lasts a while and ends by itself. The faults of a storm overlap, so any number of nodes may be out of service at
 * once.
 */
import { api, streamInfo } from './clients/jetstream.ts';
import type { Trouble } from './excuses.ts';
import { NO_FRAME_FAULTS } from './machine/frame-faults.ts';
import type { DamageName } from './operations.ts';
import type { FaultName } from './plan.ts';
import type { ServerNode } from './server-node.ts';
import type { Stage } from './stage.ts';
import type { World } from './world.ts';

const MIB = 1024 * 1024;
/** No planned stop may take longer, even among other faults. */
const STOP_MS = 60_000;
const HOUR_MS = 3_600_000;
/** A node writes within this time, unless it is idle. */
const NEXT_SYNC_MS = 500;
/** A node looks at its free space every second, unless it stalls. */
const NOTICING_MS = 5000;
/** Longer than an election and the first writes under the new leader. */
const DEPOSING_MS = 1000;
/** Nodes that have just started find each other and elect within this time. */
const STARTING_MS = 1000;
/** How long processor time stays scarce, and how long a process runs between two pauses meanwhile. */
const SCARCE_MS = 2000;
const RUNNING_MS = 2;

/** The faults that are less than a failure. `plannedStop` is not, because it may take a majority away. */
const TROUBLES: Partial<Record<FaultName, Trouble | 'none'>> = {
  diskPause: 'none',
  reload: 'none',
  lookAround: 'none',
  clockJump: 'none',
  moveLeaders: 'handover',
  moveMetaLeader: 'handover',
  rollingRestart: 'restart',
  diskStall: 'stall',
  slowDisk: 'stall',
};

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
  /** Undefined: each damage of a disk is drawn at random. */
  readonly damage: DamageName | undefined;
  readonly #taken = new Set<ServerNode>();
  readonly #scale: number;
  readonly #exclusive = new Set<string>();
  #faults = 0;

  /** `scale`: factor for the durations of faults, and for the pauses before them. */
  constructor(stage: Stage, scale = 1, damage?: DamageName) {
    this.stage = stage;
    this.damage = damage;
    this.#scale = scale;
  }

  /** True if the caller's fault is the only one that has not ended. */
  get isAbating(): boolean {
    return this.#faults === 1;
  }

  /** Runs a fault after a random pause. */
  async strike(name: FaultName, fault: Fault): Promise<void> {
    const { world, random, history } = this.stage;
    this.#faults++;
    await world.sleep(random.pick([50, 1000, 3000]) * random.next() * this.#scale);
    history.count(`fault ${name}`);
    const trouble = TROUBLES[name] ?? 'failure';
    await (trouble === 'none' ? fault(this) : world.excuses.during(trouble, () => fault(this)));
    this.#faults--;
  }

  /** Waits for a blink, for about an election, or for longer than a link may be silent. */
  lasts(): Promise<void> {
    return this.stage.world.sleep(this.durationMs());
  }

  durationMs(): number {
    const { random } = this.stage;
    return random.pick([100, 1000, 1000, 4000, 4000, 7000]) * (0.2 + random.next()) * this.#scale;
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

  /** Runs a fault unless another of its sort is in progress. Two that take copies of data away could lose it. */
  async alone(fault: () => Promise<void>, sort: 'takingCopies' | 'pausing' = 'takingCopies'): Promise<void> {
    if (this.#exclusive.has(sort)) return;
    this.#exclusive.add(sort);
    await fault();
    this.#exclusive.delete(sort);
  }
}

export type Fault = (storm: Storm) => Promise<void>;

/** Ends a node's process in some way, and starts it again later. */
export function outage(
  storm: Storm,
  end: (node: ServerNode, stage: Stage) => Promise<unknown> | undefined,
  node: ServerNode,
): Promise<void> {
  const run = async (): Promise<void> => {
    await end(node, storm.stage);
    await storm.lasts();
    node.start();
  };
  return storm.withNode(run, [node]);
}

export function stopInOrder(
  node: ServerNode,
  { world, random }: Stage,
  how = random.pick(['stop', 'lameDuck'] as const),
): Promise<unknown> {
  node.beginStop(how);
  return world.within(STOP_MS, `${node.name} has stopped`, () => !node.isRunning);
}

function kill(node: ServerNode): undefined {
  node.kill();
}

function cutPower(node: ServerNode): undefined {
  node.cutPower();
}

/** All machines lose power. Often none of them has written any of its cache, or one disk is slow afterwards. */
async function blackout(storm: Storm): Promise<void> {
  const { world, random } = storm.stage;
  const keptShare = random.pick([0, 0.5]);
  const cut = (node: ServerNode): undefined => {
    node.cutPower(keptShare);
  };
  await Promise.all(world.nodes.map((node) => outage(storm, cut, node)));
  if (random.chance(0.6)) return;
  await world.sleep(STARTING_MS * random.next());
  await slowDown(storm, 1000, 2 * DEPOSING_MS);
}

async function slowDown(storm: Storm, extraMs: number, forMs: number): Promise<void> {
  const { history, world } = storm.stage;
  const [node] = storm.pair();
  history.note('DISK', `of ${node.name} is slow`, { extraMs });
  node.volume.syncMs += extraMs;
  await world.sleep(forMs);
  // A disk that has replaced this one meanwhile is as slow.
  node.volume.syncMs -= extraMs;
}

/** The node stops by itself when a sync fails. */
async function failSync(node: ServerNode, { world, random, history }: Stage): Promise<void> {
  history.note('DISK', `of ${node.name} fails`);
  node.volume.failingSync = random.pick(['applied', 'lost'] as const);
  await world.sleep(NEXT_SYNC_MS);
  node.volume.failingSync = undefined;
  if (node.isRunning) node.kill();
}

/** The ways in which a process ends without a warning. */
export const SUDDEN_ENDS = [kill, cutPower, failSync];

function freezeFor({ world }: Stage, node: ServerNode, durationMs: number): Promise<void> {
  node.freeze(durationMs);
  return world.sleep(durationMs);
}

/** As under a quota, the process runs for short times. Most pauses between them are short, and a few much longer. */
export async function starve(stage: Stage, node: ServerNode, longestPauseMs: number, forMs: number): Promise<void> {
  const { world, random } = stage;
  const endMs = world.nowMs + forMs;
  while (world.nowMs < endMs) {
    await freezeFor(stage, node, random.next() ** 3 * longestPauseMs);
    await world.sleep(RUNNING_MS);
  }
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
  failedSync: (storm) => outage(storm, failSync, storm.pair()[0]),

  blackout,

  /** The votes for a new leader are on disk, and its first entry may not be. */
  async blackoutAfterElection(storm) {
    const { world, random, history, operator, streams } = storm.stage;
    const sinceMs = world.nowMs;
    void api(operator.admin, `STREAM.LEADER.STEPDOWN.${random.pick(streams)}`);
    while (world.nowMs < sinceMs + DEPOSING_MS && !history.hasNoted('group.leader', sinceMs)) await world.sleep(2);
    await blackout(storm);
  },

  /** Most nodes restart, often too quickly for a surviving leader to notice. */
  async majorityLoss(storm) {
    const { world, random } = storm.stage;
    const lost = random.shuffled(world.nodes).slice(0, Math.ceil(world.nodes.length / 2));
    await Promise.all(lost.map((node) => outage(storm, random.pick([kill, cutPower]), node)));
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

  plannedStop: (storm) => outage(storm, stopInOrder, storm.pair()[0]),

  freeze: (storm) => storm.withNode((node) => freezeFor(storm.stage, node, storm.durationMs())),

  async freezeAll(storm) {
    const { world, random } = storm.stage;
    const longestMs = random.pick([400, 1500]);
    const freeze = (node: ServerNode) => freezeFor(storm.stage, node, random.integer(longestMs / 2, longestMs));
    await Promise.all(world.nodes.map((node) => storm.withNode(freeze, [node])));
  },

  async scarceTime(storm) {
    const { world, random } = storm.stage;
    const nodes = random.chance(0.7) ? world.nodes : [random.pick(world.nodes)];
    const longestPauseMs = random.pick([300, 900, 1500]);
    const pause = (node: ServerNode) => starve(storm.stage, node, longestPauseMs, SCARCE_MS);
    await Promise.all(nodes.map((node) => storm.withNode(pause, [node])));
  },

  /** A stream's leader is frozen and cut off, so that it wakes up deposed and doesn't know it. */
  async frozenLeader(storm) {
    const { stage } = storm;
    const { world, random, operator } = stage;
    const leader = (await streamInfo(operator.admin, random.pick(stage.streams)))?.cluster?.leader;
    const depose = async (node: ServerNode): Promise<void> => {
      const mend = isolate(world, [node]);
      await freezeFor(stage, node, DEPOSING_MS);
      await duringCut(storm, `${node.name} cut off`, mend);
    };
    if (leader !== undefined) await storm.withNode(depose, [world.node(leader)]);
  },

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

  badFrames(storm) {
    const { world, random } = storm.stage;
    const { frameFaults } = world.network;
    frameFaults.receiver = random.pick([undefined, undefined, random.pick(world.nodes).name]);
    frameFaults.lossChance = random.pick([0.05, 0.3]);
    frameFaults.duplicateChance = random.pick([0, 0.3]);
    frameFaults.maxDelayMs = random.pick([2, 20, 100]);
    return duringCut(storm, `bad frames ${JSON.stringify(frameFaults)}`, () =>
      Object.assign(frameFaults, NO_FRAME_FAULTS),
    );
  },

  /** For a while, the disk of one node or of all fails every read of the log, or lets it hang. Only copies are hit too. */
  async readErrors(storm) {
    const { world, random, history } = storm.stage;
    const fail = async ({ name, volume }: ServerNode): Promise<void> => {
      const fault = { kind: random.pick(['error', 'error', 'hang'] as const), ending: '.log' };
      const before = volume.faultyReads;
      history.note('DISK', `of ${name} fails reads`, { kind: fault.kind });
      volume.readFaults.add(fault);
      await storm.lasts();
      volume.readFaults.delete(fault);
      if (volume.faultyReads > before) history.count('reads failed');
    };
    // A node that is still replaying its log would refuse to start. The sweep of disk faults has that moment.
    const serving = world.nodes.filter(({ starts }) => world.nowMs - starts.at(-1)!.atMs > STARTING_MS);
    const failOn = (node: ServerNode): Promise<void> => storm.withNode(fail, [node]);
    await (random.chance(0.3) ? Promise.all(serving.map(failOn)) : storm.withNode(fail, serving));
  },

  slowDisk: (storm) => slowDown(storm, storm.stage.random.pick([30, 200, 1000]), storm.durationMs()),

  /**
   * Another program fills the disk, up to the low-water mark or completely. It also takes the reserve when that goes.
   */
  fullDisk: (storm) =>
    storm.withNode(async (node) => {
      const { world, history, random } = storm.stage;
      const { volume } = node;
      const leftBytes = random.pick([20 * MIB, 0, 0]);
      const before = { server: leftBytes === 0 ? node.server : undefined, sinceMs: world.nowMs };
      history.note('DISK', `of ${node.name} is full`, { leftBytes });
      for (let round = random.integer(1, 3); round > 0; round--) {
        volume.foreignBytes += Math.max(0, volume.freeBytes - leftBytes);
        await world.sleep(storm.durationMs());
      }
      const { server } = node;
      const isWatched = server === before.server && world.nowMs - before.sinceMs > NOTICING_MS;
      history.check(
        server === undefined || !isWatched || node.logged.has('disk.space'),
        () => `${node.name} has not noticed its full disk`,
      );
      history.note('DISK', `of ${node.name} has room`);
      volume.foreignBytes = 0;
      if (!node.isRunning) node.start();
    }),

  /** The process has nearly reached its memory limit. */
  async memoryPressure(storm) {
    const [node] = storm.pair();
    storm.stage.history.note('MEMORY', `of ${node.name} is short`);
    node.isShortOfMemory = true;
    await storm.lasts();
    node.isShortOfMemory = false;
  },

  /** The connections between two nodes are reset, several times, while both run and can reach each other. */
  async brokenLinks(storm) {
    const { world, random, history } = storm.stage;
    for (let round = random.integer(1, 4); round > 0; round--) {
      const [a, b] = storm.pair();
      history.note('NETWORK', `resets the connections of ${a.name} and ${b.name}`);
      world.network.reset(a.host, b.host);
      await world.sleep(storm.durationMs() / 4);
    }
  },

  clockJump: settingClock([-600_000, -3000, 3000, 600_000]),
  clockLeap: settingClock([-2 * HOUR_MS, -1000, 0, 2000, 2 * HOUR_MS]),
} satisfies Record<string, Fault>;

/** The node's clock stays wrong by one of these offsets. */
function settingClock(offsetsMs: readonly number[]): Fault {
  return (storm) => {
    storm.pair()[0].setClock(storm.stage.random.pick(offsetsMs));
    return Promise.resolve();
  };
}

/** The paths between one node and the others, in both directions. */
export function pathsOf({ nodes, network }: World, { host }: ServerNode) {
  const others = nodes.filter((node) => node.host !== host);
  return others.flatMap((other) => [network.path(host, other.host), network.path(other.host, host)]);
}
