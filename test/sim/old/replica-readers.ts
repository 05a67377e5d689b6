/**
 * Owns the clients that read linearizably at any replica, through the product's confirmations and requests between
 * nodes. The model: a confirmed read is at least as new as everything that any client knew when it began, every read
 * gets one outcome, and a healthy cluster confirms reads at every replica.
 */
import type { NodeId } from '../../../src/base/brand.ts';
import { FRAME } from '../../../src/cluster/links.ts';
import { Requests } from '../../../src/cluster/requests.ts';
import type { GroupId } from '../../../src/raft/index.ts';
import { LeaderRoute } from '../../../src/jetstream/leader-route.ts';
import { ReadConfirmations } from '../../../src/jetstream/requests/read-confirmations.ts';
import type { StreamInstance } from '../../../src/stream/index.ts';
import type { EventLog } from './event-log.ts';
import type { SimulatedNetwork } from '../../storage/simulated-network.ts';
import type { Random } from '../random.ts';
import type { Interference, SimulatedNode } from './simulated-node.ts';
import type { SimulatedRuntime } from '../virtual-time.ts';

/** A stream, and what its clients know about it. */
export interface ReadStream {
  readonly group: GroupId;
  /** Starts a read. Call the returned function with the last sequence that it saw. */
  beginRead(): (lastSeq: number) => void;
}

interface Surroundings {
  readonly nodes: readonly SimulatedNode[];
  readonly streams: readonly ReadStream[];
  readonly network: SimulatedNetwork;
  readonly random: Random;
  readonly log: EventLog;
  readonly interference: Interference;
}

/** The parts of one process of a node. */
interface Process {
  readonly runtime: SimulatedRuntime;
  readonly requests: Requests;
  readonly confirmations: ReadConfirmations;
  /** Reads without an outcome. */
  open: number;
}

export class ReplicaReaders {
  /** Reads that a replica answered while another node led. */
  followerReads = 0;
  readonly #surroundings: Surroundings;
  readonly #processes = new WeakMap<SimulatedRuntime, Process>();
  /** Streams for which each node has answered since `readEverywhere`. */
  readonly #answered = new Map<SimulatedNode, Set<GroupId>>();

  constructor(surroundings: Surroundings) {
    this.#surroundings = surroundings;
  }

  /** Reads one stream at one node. */
  act(): void {
    const { random, nodes, streams } = this.#surroundings;
    this.#read(random.pick(nodes), random.pick(streams));
  }

  /** Reads once at each replica. */
  readEverywhere(): void {
    const { nodes, streams } = this.#surroundings;
    this.#answered.clear();
    for (const node of nodes) for (const stream of streams) this.#read(node, stream);
  }

  /** Whether every read has an outcome, and every replica has answered since `readEverywhere`. */
  get isServed(): boolean {
    return this.#surroundings.nodes.every(
      (node) =>
        (this.#processOf(node)?.open ?? 0) === 0 &&
        [...node.streams.keys()].every(
          (group) => this.#replica(node, group) === undefined || this.#answered.get(node)?.has(group),
        ),
    );
  }

  #read(node: SimulatedNode, stream: ReadStream): void {
    const process = this.#processOf(node);
    const { group } = stream;
    const finish = stream.beginRead();
    const answer = (replica: StreamInstance): void => {
      finish(replica.state().lastSeq);
      if (replica.status.role !== 'leader') this.followerReads++;
      this.#answered.set(node, (this.#answered.get(node) ?? new Set<GroupId>()).add(group));
    };
    process?.runtime.whenAwake(() => {
      const replica = this.#replica(node, group);
      if (replica === undefined) return;
      if (replica.hasReadLease()) {
        answer(replica);
        return;
      }
      let isSettled = false;
      process.open++;
      process.confirmations.add(group, {
        bytes: 0,
        settle: (outcome) => {
          if (isSettled) this.#surroundings.log.complain(`a read at ${node.id} got a second outcome`);
          isSettled = true;
          process.open--;
          if (outcome === 'confirmed' && node.runtime === process.runtime) answer(this.#replica(node, group)!);
        },
      });
    });
  }

  #replica(node: SimulatedNode, group: GroupId): StreamInstance | undefined {
    const instance = node.streams.get(group)?.instance;
    if (instance?.status.current !== true) return undefined;
    return this.#surroundings.interference.readReplica?.(instance) ?? instance;
  }

  #processOf(node: SimulatedNode): Process | undefined {
    const { runtime } = node;
    if (runtime === undefined) return undefined;
    const process = this.#processes.get(runtime) ?? this.#start(node, runtime);
    this.#processes.set(runtime, process);
    return process;
  }

  #start(node: SimulatedNode, runtime: SimulatedRuntime): Process {
    const { network, interference } = this.#surroundings;
    const isAlive = (): boolean => node.runtime === runtime;
    const requests = new Requests(
      node.id,
      (to, kind, body) => isAlive() && this.#send(node.id, to, kind, body),
      runtime,
    );
    const leaders = {
      node: node.id,
      // The route also looks for leaders by itself.
      leaders: {
        leaderOf: (group: GroupId) => node.streams.get(group)?.handle.status.leader,
        termOf: () => 0,
        onChange: () => undefined,
      },
      isResponsive: (other: NodeId) => other === node.id || network.isLinked(node.id, other),
    };
    const confirmations = new ReadConfirmations({
      cluster: interference.readRequests?.(requests) ?? requests,
      route: new LeaderRoute(leaders, runtime),
      runtime,
      replica: (group) => (isAlive() ? this.#replica(node, group) : undefined),
    });
    return { runtime, requests, confirmations, open: 0 };
  }

  #send(from: NodeId, to: NodeId, kind: number, body: Buffer): true {
    const { network, nodes } = this.#surroundings;
    const peer = nodes.find(({ id }) => id === to)!;
    network.carry(from, to, () => {
      const process = this.#processOf(peer);
      process?.runtime.whenAwake(() => {
        if (kind === FRAME.request) process.requests.received(from, body);
        else process.requests.replied(from, body);
      });
    });
    return true;
  }
}
