/**
 * Owns injecting faults at random times, within the limits that the cluster must survive. Synced data is lost only on a
 * minority of nodes. A node with lost data counts as faulty until it has caught up, as does a restarted memory replica.
 */
import type { NodeId } from '../../../src/base/brand.ts';
import type { LogIndex } from '../../../src/raft/index.ts';
import type { EventLog } from './event-log.ts';
import type { SimulatedNetwork } from '../../storage/simulated-network.ts';
import type { Fault } from './plan.ts';
import type { DiskPace } from './process-disk.ts';
import type { Random } from '../random.ts';
import type { OpenStream, SimulatedNode } from './simulated-node.ts';
import type { PowerCut } from '../../storage/simulated-disk.ts';
import type { ScarceTime } from './scarce-time.ts';

/** Longer than an election and the first writes under the new leader. */
const FROZEN_MS = 1000;
const HOUR_US = 3_600_000_000;
/** Time that a damaged node needs after its start to detect its losses. */
const SETTLING_MS = 1000;
/** The first batches, which create the node and its groups, are never lost. */
const FIRST_BATCHES = 12;

interface Options {
  readonly nodes: readonly SimulatedNode[];
  readonly network: SimulatedNetwork;
  readonly random: Random;
  readonly log: EventLog;
  readonly scarceTime: ScarceTime;
  readonly faults: readonly Fault[];
  readonly diskPace: DiskPace;
  /** Number of streams on each node. */
  readonly streams: number;
  /** Whether any stream is stored in memory, so that a restart loses data. */
  readonly hasMemory: boolean;
  /** Index of the last entry that any replica of the stream has applied. */
  readonly lastApplied: (stream: OpenStream) => LogIndex;
  /** Called when all nodes have lost their memory. */
  readonly memoryLost: () => void;
  /** Called when all nodes except `survivors` have lost their memory. */
  readonly majorityLost: (survivors: readonly NodeId[]) => void;
  /** If streams are on some of the nodes only: returns whether no stream depends on this node, or is being moved. */
  readonly mayLose?: (node: SimulatedNode) => boolean;
}

export class FaultInjector {
  readonly #options: Options;
  /** Nodes that may have lost synced data. */
  readonly #forgetful = new Set<SimulatedNode>();

  constructor(options: Options) {
    this.#options = options;
  }

  isForgetful(node: NodeId): boolean {
    this.#forgive();
    return [...this.#forgetful].some(({ id }) => id === node);
  }

  /** Injects or repairs a random fault. */
  strike(): void {
    const { nodes, random, faults, network } = this.#options;
    this.#forgive();
    const down = nodes.filter((node) => !node.isUp);
    if (down.length > 0 && random.chance(0.5)) {
      random.pick(down).start();
      return;
    }
    if (faults.length === 0 || random.chance(0.25)) {
      this.#mend();
      return;
    }
    const node = random.pick(nodes);
    switch (random.pick(faults)) {
      case 'crash':
        this.#crash(node, random.pick(['lose', 'keep', 1] as const));
        return;
      case 'powerCut':
        if (!this.#options.hasMemory) for (const each of nodes) this.#crash(each, 'lose');
        if (!this.#options.hasMemory) for (const each of nodes) each.start();
        return;
      case 'blackout':
        this.#blackOut();
        return;
      case 'majorityLoss':
        this.#loseMajority();
        return;
      case 'damage':
        this.#damage(node);
        return;
      case 'failedWrite':
        if (node.isUp && this.#mayForget(node)) {
          if (this.#options.hasMemory) this.#forgetful.add(node);
          node.failNextWrite(random.pick(['applied', 'lost']));
        }
        return;
      case 'slowDisk':
        node.pace = random.pick([
          { minMs: 5, maxMs: 30 },
          { minMs: 50, maxMs: 150 },
        ]);
        return;
      case 'clock':
        node.setWallOffset(random.pick([-2 * HOUR_US, -HOUR_US / 3600, 0, HOUR_US / 1800, 2 * HOUR_US]));
        return;
      case 'stall':
        node.runtime?.stall(random.pick([100, 400, 1500]));
        return;
      case 'stallOfAll': {
        const longestMs = random.pick([400, 1500]);
        for (const each of nodes) each.runtime?.stall(random.integer(longestMs / 2, longestMs));
        return;
      }
      case 'scarceTime':
        this.#options.scarceTime.begin(random.chance(0.7) ? nodes : [node], random.pick([300, 900, 1500]), 2000);
        return;
      case 'slowReading':
        if (network.faults.burstMs === 0) this.#options.scarceTime.slowDown(network.faults, 1200);
        return;
      case 'badNetwork':
        Object.assign(network.faults, {
          lossProbability: random.pick([0.05, 0.3]),
          duplicateProbability: random.pick([0, 0.3]),
          maxDelayMs: random.pick([2, 20, 100]),
        });
        return;
      case 'partition':
        this.#partition();
        return;
      case 'oneWayCut':
        network.cut(node.id, random.pick(nodes).id);
        return;
      case 'frozenLeader':
        this.#freezeLeader();
        return;
      case 'transfer':
        this.#transfer();
    }
  }

  /** Repairs all faults, and injects no further ones. */
  heal(): void {
    const { nodes, random, hasMemory } = this.#options;
    this.#mend();
    for (const node of nodes) delete node.disk.faults.failNextWrite;
    for (const node of nodes) node.setWallOffset(0);
    if (!hasMemory && random.chance(0.5)) for (const node of nodes) this.#crash(node, 'lose');
    this.revive();
  }

  revive(): void {
    for (const node of this.#options.nodes) if (!node.isUp) node.start();
  }

  #mend(): void {
    const { network, nodes, diskPace, scarceTime } = this.#options;
    network.heal();
    scarceTime.end();
    Object.assign(network.faults, { lossProbability: 0, duplicateProbability: 0, maxDelayMs: 2, burstMs: 0 });
    for (const node of nodes) node.pace = diskPace;
    this.#options.log.note('the network heals');
  }

  #crash(node: SimulatedNode, cut: PowerCut): void {
    if (!node.isUp || (this.#options.hasMemory && !this.#mayForget(node))) return;
    if (this.#options.hasMemory) this.#forgetful.add(node);
    node.crash(cut);
  }

  /** Restarts all nodes at once. Until memory streams have recovered, no other loss may follow. */
  #blackOut(): void {
    const { nodes, random, memoryLost } = this.#options;
    for (const node of nodes) {
      node.crash(random.pick(['lose', 'keep'] as const));
      this.#forgetful.add(node);
    }
    memoryLost();
    for (const node of nodes) if (random.chance(0.8)) node.start();
  }

  /** Restarts most nodes, often too quickly for a surviving leader to notice. */
  #loseMajority(): void {
    const { nodes, random, majorityLost } = this.#options;
    const survivors = new Set<SimulatedNode>();
    while ((survivors.size + 1) * 2 < nodes.length) survivors.add(random.pick(nodes));
    const lost = nodes.filter((node) => !survivors.has(node));
    for (const node of lost) {
      node.crash(random.pick(['lose', 'keep'] as const));
      this.#forgetful.add(node);
    }
    majorityLost([...survivors].map(({ id }) => id));
    for (const node of lost) if (random.chance(0.8)) node.start();
  }

  #damage(node: SimulatedNode): void {
    const { random, log } = this.#options;
    const { disk } = node;
    if (!this.#mayForget(node) || disk.syncedBatches < 2 * FIRST_BATCHES) return;
    node.crash('lose');
    this.#forgetful.add(node);
    node.damaged = true;
    const most = Math.min(12, disk.syncedBatches - FIRST_BATCHES);
    const kind = random.pick(['tail', 'hole', 'flip']);
    if (kind === 'tail') disk.loseTail(random.integer(1, most));
    else if (kind === 'hole') disk.loseSynced(random.integer(0, most));
    else flipBit(node, random);
    log.note(`${node.id} is damaged: ${kind}`);
  }

  #partition(): void {
    const { nodes, network, random, log } = this.#options;
    const ids = nodes.map(({ id }) => id);
    const some = ids.filter(() => random.chance(0.4));
    log.note(`partition of ${some.join(' ')}`);
    network.partition(
      some,
      ids.filter((id) => !some.includes(id)),
    );
  }

  #freezeLeader(): void {
    const { nodes, network, log } = this.#options;
    const leader = nodes.find(({ streams }) => [...streams.values()].some(({ handle }) => handle.status.ready));
    if (leader === undefined) return;
    log.note(`${leader.id} is frozen`);
    leader.runtime?.stall(FROZEN_MS);
    network.partition(
      [leader.id],
      nodes.filter((node) => node !== leader).map(({ id }) => id),
    );
  }

  #transfer(): void {
    const { nodes, random } = this.#options;
    for (const node of nodes) {
      for (const { handle } of node.streams.values()) {
        if (handle.status.role === 'leader')
          void handle.transferLeadership(random.pick([undefined, random.pick(nodes).id]));
      }
    }
  }

  /** Returns whether a majority still has all data if this node loses some. */
  #mayForget(node: SimulatedNode): boolean {
    const { mayLose } = this.#options;
    // If streams have fewer replicas than there are nodes, two nodes can already be a majority.
    if (mayLose !== undefined && (this.#forgetful.size > 0 || !mayLose(node))) return false;
    const others = [...this.#forgetful].filter((each) => each !== node).length;
    return (others + 1) * 2 < this.#options.nodes.length;
  }

  #forgive(): void {
    for (const node of this.#forgetful) if (this.#hasCaughtUp(node)) this.#forgetful.delete(node);
  }

  #hasCaughtUp(node: SimulatedNode): boolean {
    const { streams, lastApplied, mayLose } = this.#options;
    if (node.isDoomed || node.uptimeMs < SETTLING_MS) return false;
    if (mayLose === undefined ? node.streams.size < streams : node.catalogue?.meta.status?.repairing !== false)
      return false;
    return [...node.streams.values()].every((stream) => {
      const { status } = stream.handle;
      return !status.repairing && status.leader !== undefined && status.lastApplied >= lastApplied(stream);
    });
  }
}

/** Flips one bit of a stored value, except in the identity of the database. */
function flipBit(node: SimulatedNode, random: Random): void {
  const keys = node.disk.storedKeys().filter((key) => key[0] === 1 || key[1] === 3);
  node.disk.damage(random.pick(keys), (value) => {
    const at = random.integer(0, value.length);
    value[at] = value[at]! ^ (1 << random.integer(0, 8));
    return value;
  });
}
