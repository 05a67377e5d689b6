/**
 * Spreads the leaders of streams over the nodes by load. Each node measures what it leads. If that has been much more
 * than another member leads for two periods, it hands a few streams over, as it would before a planned stop. It also
 * returns the streams that it has taken over from a sick node, once that is fit again.
 *
 * An operator's choice wins: a leader that a step-down has chosen stays for its term, and a node that was told to give
 * up its leaderships is handed none until it restarts.
 */
import type { NodeId } from '../../base/brand.ts';
import { fallBackTo, settleAll } from '../../base/caught-bugs.ts';
import type { Logger } from '../../base/logger.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import { NODE_ANSWER_MS } from '../../base/time-limits.ts';
import {
  hasTag,
  TRAFFIC,
  type Answer,
  type ClusterNode,
  type NodeInfo,
  type StreamAssignment,
} from '../../cluster/index.ts';
import type { GroupId, Term } from '../../raft/index.ts';
import type { LocalStream, LocalStreams } from '../local-streams.ts';
import { BALANCING_PERIOD_MS, MOVE_AGAIN_MS } from '../time-limits.ts';
import { DisplacedLeaders } from './displaced-leaders.ts';
import { chooseMoves, MIN_LOAD, type MovableStream } from './leader-moves.ts';

/** `u32 group | f64 term`: an operator chooses the leader of this term. */
const NOTICE_BYTES = 12;

export interface LeaderBalancerOptions {
  readonly cluster: Pick<ClusterNode, 'node' | 'nodes' | 'host' | 'leaders' | 'calls' | 'send' | 'onTraffic'>;
  readonly streams: Pick<LocalStreams, 'all' | 'get'>;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** False: this node neither gives nor takes leaderships for the sake of load. A reload may change it. */
  readonly isEnabled: () => boolean;
}

/** A stream that this node has led in one term since an earlier measurement. */
interface Led {
  readonly term: Term;
  /** Messages stored and delivered, at the latest measurement. */
  readonly messages: number;
  /** Messages a second in the latest two periods at most, newest first. */
  readonly loads: readonly number[];
}

export class LeaderBalancer {
  readonly #options: LeaderBalancerOptions;
  #led = new Map<GroupId, Led>();
  readonly #chosenTerms = new Map<GroupId, Term>();
  readonly #movedMs = new Map<GroupId, number>();
  readonly #displaced: DisplacedLeaders;
  #isReturning = false;
  #measuredMs = 0;
  /** Until this time the load is about to change, because another node has asked for it and may hand streams over. */
  #askedUntilMs = 0;
  #acceptsLeaderships = true;
  #timer: Timer | undefined;

  /** Connects to the cluster, which must not have been started yet. */
  constructor(options: LeaderBalancerOptions) {
    this.#options = options;
    this.#displaced = new DisplacedLeaders(options.cluster.host.fitness);
    options.cluster.leaders.onChange((group, leader) => {
      if (leader !== undefined) this.#displaced.noteLeader(group, leader);
    });
    options.cluster.calls.serve('leaderLoad', ({ isReturn = false }) => this.#describeLoad(isReturn));
    options.cluster.onTraffic(TRAFFIC.chosenLeader, (_from, notice) => {
      const group = notice.length === NOTICE_BYTES ? (notice.readUInt32BE(0) as GroupId) : undefined;
      if (group !== undefined) this.#chosenTerms.set(group, notice.readDoubleBE(4) as Term);
    });
  }

  start(): void {
    const { runtime } = this.#options;
    this.#measure();
    // Nodes that were started together must not ask each other at the same moment.
    this.#timer = runtime.after(BALANCING_PERIOD_MS * (0.9 + runtime.random() / 5), () => {
      this.start();
      void this.#review();
    });
  }

  stop(): void {
    this.declineLeaderships();
    this.#timer?.cancel();
  }

  /** This node is being emptied. */
  declineLeaderships(): void {
    this.#acceptsLeaderships = false;
  }

  /** An operator has this node, which leads the stream in `term`, step down. */
  operatorChooses({ group, members }: StreamAssignment, term: Term): void {
    const notice = Buffer.allocUnsafe(NOTICE_BYTES);
    notice.writeDoubleBE(term + 1, notice.writeUInt32BE(group));
    const { cluster } = this.#options;
    for (const member of members) if (member !== cluster.node) cluster.send(member, TRAFFIC.chosenLeader, notice);
  }

  #measure(): void {
    const { streams, runtime } = this.#options;
    const nowMs = runtime.monotonicMs();
    const seconds = (nowMs - this.#measuredMs) / 1000;
    const led = new Map<GroupId, Led>();
    for (const { assignment, instance, consumers } of streams.all()) {
      const { ready, term } = instance.status;
      if (!ready) continue;
      const messages = instance.state().lastSeq + (consumers.term?.deliveries ?? 0);
      const before = this.#led.get(assignment.group);
      const loads = before?.term === term ? [Math.max(0, messages - before.messages) / seconds, ...before.loads] : [];
      led.set(assignment.group, { term, messages, loads: loads.slice(0, 2) });
    }
    this.#led = led;
    this.#measuredMs = nowMs;
    this.#displaced.keepOnly((group) => streams.get(group) !== undefined);
    for (const group of this.#chosenTerms.keys()) if (streams.get(group) === undefined) this.#chosenTerms.delete(group);
    for (const [group, atMs] of this.#movedMs) if (nowMs - atMs >= MOVE_AGAIN_MS) this.#movedMs.delete(group);
  }

  /** Reports the higher of the latest loads, so that a pause is not taken for free capacity. */
  #describeLoad(isReturn: boolean): Answer<'leaderLoad'> {
    const { streams, runtime, isEnabled } = this.#options;
    const nowMs = runtime.monotonicMs();
    if (!this.#acceptsLeaderships || !isEnabled()) return undefined;
    if (isReturn) return { messagesPerSecond: 0 };
    if (nowMs < this.#askedUntilMs) return undefined;
    let load = 0;
    for (const { assignment, instance } of streams.all()) {
      const led = this.#led.get(assignment.group);
      const isMeasured = led?.term === instance.status.term && led.loads.length > 0;
      // The load of a stream that was just handed over is not known yet. A new stream has none.
      if (instance.status.role === 'leader' && !isMeasured && instance.status.term > 1) return undefined;
      if (isMeasured) load += Math.max(...led.loads);
    }
    this.#askedUntilMs = nowMs + NODE_ANSWER_MS;
    return { messagesPerSecond: load };
  }

  async #review(): Promise<void> {
    const { runtime, isEnabled } = this.#options;
    if (!isEnabled() || this.#isReturning) return;
    this.#isReturning = true;
    const hasReturned = await this.#returnStreams();
    this.#isReturning = false;
    const ownLoad = [...this.#led.values()].reduce((sum, led) => sum + sustainedLoad(led), 0);
    if (hasReturned || ownLoad < MIN_LOAD) return;
    const loads = await this.#askLoads(new Set(this.#movableStreams().flatMap(({ successors }) => successors)));
    for (const { group, to } of chooseMoves(ownLoad, this.#movableStreams(), loads)) {
      this.#movedMs.set(group, runtime.monotonicMs());
      await this.#move(group, to);
    }
  }

  /** Resolves with true if a stream has moved, which outdates the measured loads. */
  async #returnStreams(): Promise<boolean> {
    let hasReturned = false;
    for (const [group, to] of [...this.#displaced.byGroup]) {
      const local = this.#options.streams.get(group);
      if (local === undefined || !this.#successorsIn(local, this.#options.cluster.nodes()).includes(to)) continue;
      const willing = await this.#askLoads(new Set([to]), true);
      if (willing.has(to) && (await this.#move(group, to))) hasReturned = true;
    }
    return hasReturned;
  }

  async #move(group: GroupId, to: NodeId): Promise<boolean> {
    const local = this.#options.streams.get(group);
    if (local === undefined) return false;
    const { account, name: stream } = local.assignment;
    const isMoved = await local.instance.transferBetweenBatches(to).catch(fallBackTo(false));
    if (isMoved) this.#options.logger.info({ account, stream, to }, 'stream.leaderBalanced');
    return isMoved;
  }

  async #askLoads(nodes: ReadonlySet<NodeId>, isReturn = false): Promise<ReadonlyMap<NodeId, number>> {
    const loads = new Map<NodeId, number>();
    const questions = [...nodes].map(async (node) => {
      const answer = await this.#options.cluster.calls.call(node, 'leaderLoad', { isReturn }, NODE_ANSWER_MS);
      if (answer !== undefined) loads.set(node, answer.messagesPerSecond);
    });
    // A node that is too busy to answer gets nothing.
    await settleAll(questions);
    return loads;
  }

  #movableStreams(): MovableStream[] {
    const { cluster, streams } = this.#options;
    const nodes = cluster.nodes();
    return [...this.#led].flatMap(([group, led]) => {
      const local = streams.get(group);
      const isHeld = this.#movedMs.has(group) || sustainedLoad(led) === 0;
      if (local?.instance.status.term !== led.term || isHeld || allowsBatches(local)) return [];
      return { group, load: sustainedLoad(led), successors: this.#successorsIn(local, nodes) };
    });
  }

  /** The members to which this node may hand the stream now. */
  #successorsIn(local: LocalStream, nodes: readonly NodeInfo[]): NodeId[] {
    const { assignment, instance } = local;
    const { ready, term, peers, voters } = instance.status;
    if (!ready || this.#chosenTerms.get(assignment.group) === term || assignment.reconfiguration !== undefined)
      return [];
    const isFit = (node: NodeId): boolean =>
      this.#options.cluster.host.fitness.gradeOf(node, instance.config.storage) === 0 &&
      nodes.some((info) => info.node === node && fits(info, local));
    return peers.filter(({ node, keepsUp }) => keepsUp && voters.includes(node) && isFit(node)).map(({ node }) => node);
  }
}

/** The lower of the latest two loads, so that a burst moves nothing. */
function sustainedLoad({ loads }: Led): number {
  return loads.length < 2 ? 0 : Math.min(...loads);
}

/** Such a stream may have no moment without an open batch. */
function allowsBatches({ instance: { config } }: LocalStream): boolean {
  return config.allowAtomic || config.allowBatched;
}

function fits(node: NodeInfo, { instance: { config } }: LocalStream): boolean {
  if (!node.up) return false;
  return (
    (node.memoryPressure ?? 'normal') === 'normal' && (config.placement?.tags ?? []).every((tag) => hasTag(node, tag))
  );
}
