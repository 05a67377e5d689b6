/**
 * Lets a stream's leader ask the nodes that pass its deliveries to clients which deliveries have
 * arrived. It also names these *delivering nodes*. Each keeps its high-water marks in memory (delivering-node.ts), so
 * its name is that of a process: a restarted node has another.
 */
import type { NodeId } from '../../base/brand.ts';
import { settleAll } from '../../base/caught-bugs.ts';
import { NO_DELIVERING_NODES, NODE_SEPARATOR } from '../../base/delivery/delivery-stamp.ts';
import { UnavailableError } from '../../base/errors.ts';
import type { Runtime } from '../../base/runtime.ts';
import { NODE_ANSWER_MS } from '../../base/time-limits.ts';
import { type ClusterNode, peersToAsk } from '../../cluster/index.ts';
import type { DeliveringNodePort } from '../../consumer/index.ts';
import type { GroupId } from '../../raft/index.ts';
import type { RouteHandle, Router } from '../../router/index.ts';
import type { LocalStreams } from '../local-streams.ts';
import { ARRIVAL_ANSWER_MS } from '../time-limits.ts';
import { DeliveringNode } from './delivering-node.ts';

/** Names stand in the log, so they have only the first characters of a process's random id. */
const NAME_CHARS = 7;

interface Options {
  readonly cluster: ClusterNode;
  readonly router: Pick<Router, 'watchStamps'>;
  readonly streams: LocalStreams;
  readonly runtime: Pick<Runtime, 'soon'>;
}

export class DeliveringNodes {
  readonly #cluster: ClusterNode;
  readonly #own: DeliveringNode;
  /** The name of each node's present process. */
  readonly #names = new Map<NodeId, string>();
  /** The nodes whose link has been up since it last broke. Every failed attempt to connect is reported as a loss too. */
  readonly #linked = new Set<NodeId>();

  constructor({ cluster, router, streams, runtime }: Options) {
    this.#cluster = cluster;
    this.#own = new DeliveringNode({
      isGone: (group) => cluster.catalogue.isGone(group as GroupId),
      // This is called in the middle of a delivery.
      review: (group, consumerIds) => {
        runtime.soon(() => void this.#forgetDeleted(group as GroupId, consumerIds));
      },
    });
    cluster.calls.serve('deletedConsumers', ({ group, consumerIds }) => {
      const registry = streams.get(group)?.consumers.registry;
      return registry && { group, consumerIds: consumerIds.filter((id) => registry.hasRetired(id)) };
    });
    cluster.calls.serve('sentPositions', ({ group, term, positions }) => {
      streams.get(group)?.consumers.offered(term, positions);
    });
    router.watchStamps(this.#own);
    this.#readNames();
    let reachable = '';
    cluster.onNodesChange(() => {
      const before = reachable;
      reachable = this.#readNames();
      if (reachable !== before) for (const { consumers } of streams.all()) consumers.term?.deliveringNodesChanged();
    });
    cluster.interest?.onLost((node) => {
      const name = this.#names.get(node);
      if (!this.#linked.delete(node) || name === undefined) return;
      this.#own.linkBroke(node);
      for (const { consumers } of streams.all()) consumers.term?.deliveringNodesChanged(name);
    });
    cluster.catalogue.onChange(({ previous, current }) => {
      if (previous !== undefined && previous.group !== current?.group) this.#own.forget(previous.group);
    });
  }

  /**
   * Answers the questions of leaders. `acksSent` resolves when the acks that wait here for the stream have left: the
   * leader must have them before it gives their messages to other workers.
   */
  serve(acksSent: (group: GroupId) => Promise<void>): void {
    this.#cluster.calls.serve('arrivals', async ({ deliveringNode, group, term, consumerIds }) => {
      const isAsked = deliveringNode === this.#names.get(this.#cluster.node);
      const answers = isAsked ? this.#own.report(group, term, consumerIds) : [];
      await acksSent(group);
      return {
        highWaterMarks: answers.map(({ highWaterMark }) => highWaterMark),
        gaps: answers.flatMap(({ gapAfter, gapBefore }) => [gapAfter, gapBefore]),
      };
    });
  }

  /** The delivering nodes of a message that takes this route now. */
  along(route: RouteHandle): string {
    const names = route.lastNodes().map((node) => this.#names.get(node ?? this.#cluster.node));
    return names.includes(undefined) ? NO_DELIVERING_NODES : names.sort().join(NODE_SEPARATOR);
  }

  portFor(group: GroupId): DeliveringNodePort {
    const cluster = this.#cluster;
    return {
      group,
      presenceOf: (deliveringNode) => {
        const node = this.#nodeOf(deliveringNode);
        if (node === undefined || !cluster.isUp(node)) return 'away';
        return cluster.isResponsive(node) ? 'responsive' : 'silent';
      },
      ask: async (deliveringNode, term, consumerIds) => {
        const question = { deliveringNode, group, term, consumerIds };
        const { highWaterMarks, gaps } = await cluster.calls.call(
          this.#nodeOf(deliveringNode)!,
          'arrivals',
          question,
          ARRIVAL_ANSWER_MS,
        );
        return consumerIds.map((_id, at) => ({
          highWaterMark: highWaterMarks[at] ?? Infinity,
          gapAfter: gaps[2 * at] ?? 0,
          gapBefore: gaps[2 * at + 1] ?? 0,
        }));
      },
      reachedNodes: (deliveringNodes) => this.#reached(deliveringNodes),
      passOn: async (voters, term, positions) => {
        const followers = peersToAsk(cluster, NODE_ANSWER_MS).filter(({ node }) => voters.includes(node));
        const question = { group, term, positions };
        const answered: NodeId[] = [];
        // A follower that is only late must still get its time: if it is elected without the positions, it repeats.
        const tell = async ({ node, timeoutMs }: (typeof followers)[number]): Promise<void> => {
          await cluster.calls.call(node, 'sentPositions', question, timeoutMs);
          answered.push(node);
        };
        await settleAll(followers.map(tell));
        return answered;
      },
    };
  }

  /** An echo takes the same link as the messages. */
  async #reached(deliveringNodes: ReadonlySet<string>): Promise<Set<string>> {
    const cluster = this.#cluster;
    const nodes = [cluster.node];
    const echo = async ({ node, timeoutMs }: { node: NodeId; timeoutMs: number }): Promise<void> => {
      await cluster.calls.call(node, 'echo', {}, timeoutMs);
      nodes.push(node);
    };
    const peers = peersToAsk(cluster, NODE_ANSWER_MS).filter(({ node }) =>
      deliveringNodes.has(this.#names.get(node) ?? ''),
    );
    await settleAll(peers.map(echo));
    return new Set(nodes.flatMap((node) => this.#names.get(node) ?? []));
  }

  /** Without an answer, this node keeps the consumers until its next review. */
  async #forgetDeleted(group: GroupId, consumerIds: readonly number[]): Promise<void> {
    const { leaders, calls } = this.#cluster;
    const leader = leaders.leaderOf(group);
    if (leader === undefined) return;
    try {
      const deleted = await calls.call(leader, 'deletedConsumers', { group, consumerIds }, ARRIVAL_ANSWER_MS);
      if (deleted !== undefined) this.#own.forgetConsumers(group, deleted.consumerIds);
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
    }
  }

  #nodeOf(deliveringNode: string): NodeId | undefined {
    for (const [node, name] of this.#names) if (name === deliveringNode) return node;
    return undefined;
  }

  /** Returns a text that changes whenever the reachable delivering nodes do. */
  #readNames(): string {
    const reachable: string[] = [];
    this.#names.clear();
    for (const { node, instance, up } of this.#cluster.nodes()) {
      if (instance === undefined) continue;
      this.#names.set(node, instance.slice(0, NAME_CHARS));
      if (!up) continue;
      reachable.push(instance);
      this.#linked.add(node);
    }
    return reachable.join();
  }
}
