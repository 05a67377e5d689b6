/**
 * The JetStream service of this node. It joins the side that holds streams (stream-holder.ts) and the side that takes
 * requests (request-side.ts), and runs the repairs of the cluster, which need both. The server starts and stops all of
 * that through this class.
 */
import { waitUntil } from '../base/concurrency/wait-until.ts';
import { reportIfBug } from '../base/caught-bugs.ts';
import { SHORT_POLL_MS } from '../base/time-limits.ts';
import { META_GROUP } from '../raft/index.ts';
import { peersJson, replaceMember } from '../api/index.ts';
import { AwaitedStreams } from './awaited-streams.ts';
import { DeliveringNodes } from './consume/delivering-nodes.ts';
import { RequestSide } from './request-side.ts';
import type { JetStreamServiceOptions } from './service-parts.ts';
import { StreamHolder } from './stream-holder.ts';
import { LAST_COPIES_MS } from './time-limits.ts';
import { Advisories } from './upkeep/advisories.ts';
import { LeaderRoute } from './leader-route.ts';
import { LocalStreams } from './local-streams.ts';
import { Rehoming } from './upkeep/rehoming.ts';

export class JetStreamService {
  readonly streams: LocalStreams;
  readonly holder: StreamHolder;
  readonly requests: RequestSide;
  readonly #options: JetStreamServiceOptions;
  readonly #rehoming: Rehoming;
  #started = false;

  /** Connects to the cluster, which must not have been started yet. */
  constructor(options: JetStreamServiceOptions) {
    this.#options = options;
    const { cluster, runtime } = options;
    const { node, clusterName } = cluster;
    const awaited = new AwaitedStreams(cluster, runtime);
    const route = new LeaderRoute(cluster, runtime, {
      memoryLimitBytes: options.memoryBudget.limitBytes,
      isLate: (node) => cluster.host.fitness.isLate(node),
      isSick: (node) => cluster.host.fitness.isSick(node),
      awaited: (group) => {
        awaited.announce(group);
      },
    });
    const advisories = new Advisories({ ...options, node, clusterName: cluster.clustered ? clusterName : '' });
    this.streams = new LocalStreams(cluster, runtime);
    const deliveringNodes = cluster.clustered ? new DeliveringNodes({ ...options, streams: this.streams }) : undefined;
    const parts = { ...options, streams: this.streams, route, advisories, deliveringNodes };
    this.holder = new StreamHolder(parts);
    const { groups, setAside } = this.holder.opener;
    awaited.onAwaited((group) => {
      groups.prefer(group);
    });
    this.requests = new RequestSide(parts, this.holder);
    cluster.rescue?.listen({
      endOf: (group) => this.streams.get(group)?.instance.lastFork,
      weigh: (replica, asked) => setAside.weigh(replica, asked),
      giveUp: (replica, how) =>
        how.cutAfter === undefined ? groups.giveUp(replica, how) : setAside.addCutOff(replica, how.cutAfter),
      catalogueContinues: () => {
        groups.catalogueContinues();
      },
      rescued: (report, isAutomatic) => {
        advisories.rescued(report, isAutomatic);
      },
    });
    this.#rehoming = this.#makeRehoming();
    cluster.leaders.onChange((group, leader) => {
      if (group !== META_GROUP) return;
      this.#rehoming.review();
      const status = cluster.meta.status;
      if (leader !== node || status === undefined || !cluster.clustered) return;
      const voters = status.voters.filter((voter) => !cluster.catalogue.wasRemoved(voter));
      advisories.domainLeaderElected(peersJson(cluster, voters, status));
    });
  }

  /**
   * Opens the streams that the catalogue assigns to this node, and starts capturing messages for streams on all nodes.
   */
  start(): void {
    this.#started = true;
    for (const account of this.#options.accounts.keys()) this.requests.serve(account);
    this.holder.opener.start();
    this.requests.startCapturing();
    this.#rehoming.start();
    this.holder.startUpkeep();
    this.requests.backend.start();
  }

  /** Call this when `accounts` or `importsApi` have changed for this account. */
  accountChanged(account: string): void {
    this.holder.quotas.limitsChanged();
    if (this.#started) this.requests.accountChanged(account);
  }

  /** Resolves once the acks that arrived for streams led here are recorded, or a time limit has passed. */
  async acksRecorded(): Promise<void> {
    await Promise.all([...this.streams.all()].flatMap(({ consumers }) => consumers.term?.settled('progress') ?? []));
  }

  /** Resolves once no republished copy waits for the sockets. After a time limit, the rest is published at once. */
  async copiesRepublished(deadlineMs: number): Promise<void> {
    const { runtime, memoryBudget } = this.#options;
    const { republishes } = memoryBudget.shares;
    const untilMs = Math.min(deadlineMs, runtime.monotonicMs() + LAST_COPIES_MS);
    await waitUntil(runtime, () => republishes.heldBytes === 0, { pollMs: SHORT_POLL_MS, untilMs });
    for (const { instance } of this.streams.all()) instance.flushWatcher();
  }

  /**
   * Tells the clients of consumers that no other node will take over. Call this while the node is still their leader.
   */
  announceStop(): void {
    for (const { consumers } of this.streams.all()) consumers.term?.serverStopping();
  }

  stop(): void {
    this.#rehoming.stop();
    this.holder.stopUpkeep();
  }

  #makeRehoming(): Rehoming {
    const { cluster, runtime, logger } = this.#options;
    const { backend } = this.requests;
    return new Rehoming({
      runtime,
      catalogue: cluster.catalogue,
      leadsMeta: () => cluster.meta.status?.ready === true,
      replace: async (assignment, node) => {
        const { account, name: stream } = assignment;
        try {
          const replaced = await replaceMember(backend, assignment, node);
          const reason = replaced.ok ? undefined : replaced.error.description;
          logger.info({ account, stream, node, reason }, replaced.ok ? 'stream.rehomed' : 'stream.notRehomed');
        } catch (error) {
          reportIfBug(error);
          logger.debug({ account, stream, node, reason: String(error) }, 'stream.notRehomed');
        }
      },
    });
  }
}
