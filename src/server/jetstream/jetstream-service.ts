/**
 * Owns JetStream on this node: its streams and consumers, the API, and passing publishes and acks to streams on all
 * nodes. The server starts, watches and stops all of that through this class.
 */
import type { Logger } from '../../base/logger.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import { META_GROUP, type GroupId } from '../../raft/index.ts';
import type { BatchLimits, StreamInstance } from '../../stream/index.ts';
import {
  Api,
  assignedConfig,
  peersJson,
  replaceMember,
  replicasJson,
  replicasOf,
  shrinkTo,
  type AccountLimits,
  type ApiMemory,
  type ServerLimits,
} from '../api/index.ts';
import type { RefusalCounts } from '../client/refusal-counts.ts';
import type { TurnEnd } from '../router/index.ts';
import type { Router } from '../router/types.ts';
import { AwaitedStreams } from './awaited-streams.ts';
import { AccountQuotas } from './upkeep/account-quotas.ts';
import { Advisories } from './upkeep/advisories.ts';
import { ClusterPressure } from './upkeep/cluster-pressure.ts';
import { ClusterRescue } from './upkeep/cluster-rescue.ts';
import { ApiGateway } from './requests/api-gateway.ts';
import { ConsumerGateway } from './consume/consumer-gateway.ts';
import { DeadLetterRoute } from './consume/dead-letter-route.ts';
import { DomainGateway, domainPrefix } from './requests/domain-gateway.ts';
import { LeaderRoute, PATIENCE_MS } from './leader-route.ts';
import { LeaderBalancer } from './upkeep/leader-balancer.ts';
import { RemoteGets } from './requests/remote-gets.ts';
import { LocalStreams } from './local-streams.ts';
import { NodeBackend } from './requests/node-backend.ts';
import { IdleCollector, processorMs } from './upkeep/idle-collector.ts';
import { MemoryGuard } from './upkeep/memory-guard.ts';
import type { MemoryMeter } from './upkeep/process-memory.ts';
import { NodeSpace } from './upkeep/node-space.ts';
import { Rehoming } from './upkeep/rehoming.ts';
import { type Storage, StoreLedger } from './upkeep/store-ledger.ts';
import { StoreLimits } from './upkeep/store-limits.ts';
import { StreamHandover } from './upkeep/stream-handover.ts';
import { StreamCaptures } from './publish/stream-captures.ts';
import { UpstreamNetwork } from './upkeep/upstream-network.ts';
import { SubmissionExchange } from './publish/submission-exchange.ts';
import { ToldProgress } from './requests/told-progress.ts';

/** Within this time, a publish is answered, or refused because there is no leader. */
const ANSWER_PATIENCE_MS = PATIENCE_MS + 500;
export const WHOLE_API = '$JS.API.>';

export interface JetStreamServiceOptions {
  readonly cluster: ClusterNode;
  readonly router: Router;
  readonly turnEnd: TurnEnd;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** JetStream domain. Empty: none. */
  readonly domain: string;
  /** Layout of the subjects on which clients answer consumers. */
  readonly replyLayout: 'short' | 'long';
  readonly serverVersion: string;
  readonly systemAccount: string;
  /**
   * The current accounts with their limits. Undefined: the account has no JetStream. Call `accountChanged` after a
   * change.
   */
  readonly accounts: ReadonlyMap<string, AccountLimits | undefined>;
  /** The accounts that currently use the API of another account instead of their own. */
  readonly importsApi: ReadonlySet<string>;
  /** See `ApiBackend.strict`. */
  readonly strict: boolean;
  readonly serverLimits: ServerLimits;
  /** Whether leaders of streams are spread over the nodes by load. */
  readonly balancesLeaders: () => boolean;
  /** False: `maxFileBytes` is what was free on the disk at the start. */
  readonly hasFileLimit: boolean;
  /** Whether the disk is almost full. */
  readonly lowOnSpace: () => boolean;
  readonly memoryMeter: MemoryMeter;
  readonly batchLimits: Partial<BatchLimits>;
  /** Counts refused publishes. */
  readonly refusals: RefusalCounts;
}

export class JetStreamService {
  readonly streams: LocalStreams;
  readonly api: Api;
  readonly backend: NodeBackend;
  /** Rebuilds the cluster if too many nodes are lost permanently. */
  readonly rescue: ClusterRescue;
  readonly memory: MemoryGuard;
  readonly balancer: LeaderBalancer;
  readonly #idleCollector: IdleCollector;
  readonly #route: LeaderRoute;
  readonly #captures: StreamCaptures;
  readonly #gateway: ApiGateway;
  readonly #consumers: ConsumerGateway;
  readonly #options: JetStreamServiceOptions;
  readonly #rehoming: Rehoming;
  readonly #space: NodeSpace;
  readonly #quotas: AccountQuotas;
  readonly #limits: StoreLimits;
  readonly #served = new Set<string>();
  /** By account: removes the account's own API, if it has one. */
  readonly #ownApis = new Map<string, () => void>();
  #started = false;

  /** Connects to the cluster, which must not have been started yet. */
  constructor(options: JetStreamServiceOptions) {
    this.#options = options;
    const { cluster, router, runtime, logger, domain, replyLayout } = options;
    const awaited = new AwaitedStreams(cluster, runtime, (group) => {
      this.streams.prefer(group);
    });
    const route = new LeaderRoute(cluster, runtime, (group) => {
      awaited.announce(group);
    });
    this.#route = route;
    const ledger = new StoreLedger();
    const changed = (): void => {
      this.#space.review();
    };
    this.memory = new MemoryGuard({ meter: options.memoryMeter, runtime, logger, changed });
    this.#idleCollector = new IdleCollector({
      runtime,
      collect: () => options.memoryMeter.collect(),
      usedMs: processorMs,
    });
    const pressure = new ClusterPressure(cluster, this.memory, runtime);
    const { node, clusterName } = cluster;
    const advisories = new Advisories({ ...options, node, clusterName: cluster.clustered ? clusterName : '' });
    const hasJetStream = (account: string): boolean => options.accounts.get(account) !== undefined;
    const localStream = (group: GroupId): StreamInstance | undefined => this.streams.get(group)?.instance;
    const deadLetters = new DeadLetterRoute({ cluster, route, localStream, hasJetStream });
    this.streams = new LocalStreams({
      cluster,
      host: cluster.host,
      router,
      runtime,
      logger,
      domain,
      replyLayout,
      upstream: new UpstreamNetwork({ router, runtime, cluster }),
      deadLetters: (account) => deadLetters.portFor(account),
      gate: ({ account, group, storage }) => {
        const replicas = (): number => {
          const assignment = cluster.catalogue.streamOfGroup(group);
          return assignment === undefined ? 1 : assignedConfig(assignment).numReplicas;
        };
        return this.#limits.gate({ account, group, storage, replicas });
      },
      batchLimits: options.batchLimits,
      batchAbandoned: (assignment, batch, reason) => {
        advisories.batchAbandoned(assignment, batch, reason);
      },
      statusChanged: (group, status) => {
        cluster.groupStatusChanged(group, status);
        this.#route.leaderChanged(group);
      },
      leads: (assignment, status) => {
        if (assignment.members.length === 1) return;
        advisories.leaderElected(assignment, replicasJson(this.backend, assignment, status));
      },
      leadsConsumer: (assignment, status, consumer, replicas) => {
        const place = { backend: this.backend, assignment, view: { status, leaderSinceUs: undefined } };
        advisories.consumerLeaderElected(assignment, consumer, replicasOf(place, replicas));
      },
      losesConsumer: (assignment, status, consumer, replicas) => {
        // The replicas include this node, which has been the leader until now.
        const view = { status: { ...status, leader: node }, leaderSinceUs: undefined };
        const place = { backend: this.backend, assignment, view };
        advisories.consumerQuorumLost(assignment, consumer, replicasOf(place, replicas));
      },
      losesQuorum: (assignment, status) => {
        advisories.quorumLost(assignment, replicasJson(this.backend, assignment, status));
      },
    });
    const told = new ToldProgress();
    const exchange = new SubmissionExchange({ cluster, localStream, told });
    this.#captures = new StreamCaptures({
      cluster,
      router,
      runtime,
      route,
      exchange,
      domain,
      refusals: options.refusals,
      hasJetStream,
    });
    this.#consumers = new ConsumerGateway({
      cluster,
      route,
      domain,
      router,
      turnEnd: options.turnEnd,
      runtime,
      localConsumers: (group) => this.streams.get(group)?.consumers,
    });
    const memory: ApiMemory = {
      pressureOf: (member) => pressure.ofNode(member),
      lend: (bytes, task) => this.memory.lend(bytes, task),
    };
    const { streams } = this;
    const balancer = new LeaderBalancer({ cluster, streams, runtime, logger, isEnabled: options.balancesLeaders });
    this.balancer = balancer;
    this.backend = new NodeBackend({ ...options, memory, route, streams, advisories, told, balancer });
    this.api = new Api(this.backend, logger);
    this.backend.serve(this.api);
    this.rescue = new ClusterRescue({
      cluster,
      runtime,
      logger,
      shrink: (assignment, members) => shrinkTo(this.backend, assignment, members),
    });
    this.#quotas = new AccountQuotas({
      runtime,
      limits: options.accounts,
      ledger,
      usedElsewhere: (account) => this.backend.usageElsewhere(account),
    });
    const handover = this.#makeHandover();
    cluster.onCatalogueChange(({ previous, current }) => {
      if (previous === undefined || previous.group === current?.group) return;
      handover.forget(previous.group);
      this.#consumers.forget(previous.group);
    });
    this.#limits = new StoreLimits({
      ...options,
      ledger,
      quotas: this.#quotas,
      pressureOf: (group) => pressure.ofGroup(group),
      seekRoom: (group, storage) => handover.seekRoom(group, storage),
    });
    this.#rehoming = this.#makeRehoming();
    this.#space = new NodeSpace({
      ...options,
      streams: this.streams,
      isFull: (storage) => this.#limits.isFull(storage),
      memoryPressure: () => this.memory.pressure,
      outOfSpace: () => {
        advisories.outOfStorage();
      },
    });
    cluster.onLeaderChange((group, leader) => {
      if (group !== META_GROUP) return;
      this.#rehoming.review();
      const status = cluster.metaStatus();
      if (leader !== node || status === undefined || !cluster.clustered) return;
      const voters = status.voters.filter((voter) => !cluster.catalogue.wasRemoved(voter));
      advisories.domainLeaderElected(peersJson(this.backend, voters, status));
    });
    const consumers = this.#consumers;
    this.#gateway = new ApiGateway({
      api: this.api,
      backend: this.backend,
      cluster,
      route,
      router,
      logger,
      advisories,
      consumers,
      captures: this.#captures,
      told,
      remoteGets: new RemoteGets({ cluster, backend: this.backend, router, runtime }),
    });
  }

  #makeHandover(): StreamHandover {
    const { cluster, runtime, logger } = this.#options;
    return new StreamHandover({
      runtime,
      membersWithRoom: (group, storage) => {
        // The other nodes must know that this node is full before they look for space themselves.
        this.#space.review();
        const members = cluster.catalogue.streamOfGroup(group)?.members ?? [];
        const others = cluster.nodes().filter(({ node, up }) => up && node !== cluster.node && members.includes(node));
        return others.filter(({ full = [] }) => !full.includes(storage)).map(({ node }) => node);
      },
      transfer: (group, to) => {
        logger.info({ group, to }, 'stream.seeksRoom');
        return this.streams.get(group)?.instance.transferLeadership(to) ?? Promise.resolve(false);
      },
    });
  }

  #makeRehoming(): Rehoming {
    const { cluster, runtime, logger } = this.#options;
    const { backend } = this;
    return new Rehoming({
      runtime,
      catalogue: cluster.catalogue,
      leadsMeta: () => cluster.metaStatus()?.ready === true,
      replace: async (assignment, node) => {
        const { account, name: stream } = assignment;
        try {
          const replaced = await replaceMember(backend, assignment, node);
          const reason = replaced.ok ? undefined : replaced.error.description;
          logger.info({ account, stream, node, reason }, replaced.ok ? 'stream.rehomed' : 'stream.notRehomed');
        } catch (error) {
          logger.debug({ account, stream, node, reason: String(error) }, 'stream.notRehomed');
        }
      },
    });
  }

  /** Resolves once all publishes that arrived at this node are answered, or no answer can be expected any more. */
  async publishesAnswered(): Promise<void> {
    let timer: Timer | undefined;
    const patience = new Promise<void>((resolve) => (timer = this.#options.runtime.after(ANSWER_PATIENCE_MS, resolve)));
    await Promise.race([this.#captures.allSettled(), patience]);
    timer?.cancel();
  }

  /** Resolves once the acks that arrived for streams led here are recorded, or a time limit has passed. */
  async acksRecorded(): Promise<void> {
    await Promise.all([...this.streams.all()].flatMap(({ consumers }) => consumers.settled('progress') ?? []));
  }

  /**
   * Tells the clients of consumers that no other node will take over. Call this while the node is still their leader.
   */
  announceStop(): void {
    for (const { consumers } of this.streams.all()) consumers.serverStopping();
  }

  stop(): void {
    this.#rehoming.stop();
    this.balancer.stop();
    this.#space.stop();
    this.memory.stop();
    this.#idleCollector.stop();
    this.#quotas.stop();
  }

  /** Whether this node stores no further messages of this kind because it is full. */
  isFull(storage: Storage): boolean {
    return this.#limits.isFull(storage);
  }

  accountUsage(): ReturnType<AccountQuotas['usage']> {
    return this.#quotas.usage();
  }

  /** Call this when `accounts` or `importsApi` have changed for this account. */
  accountChanged(account: string): void {
    this.#quotas.limitsChanged();
    if (!this.#started) return;
    this.#serve(account);
    this.#captures.accountChanged(account);
  }

  #serve(account: string): void {
    const { router, domain, importsApi } = this.#options;
    if (!this.#served.has(account)) {
      this.#served.add(account);
      router.addService(account, '$JS.ACK.>', this.#consumers);
      router.addService(account, '$JS.FC.>', this.#consumers);
      if (domain !== '') router.addService(account, `${domainPrefix(domain)}>`, new DomainGateway(router, domain));
    }
    const removeApi = this.#ownApis.get(account);
    if (importsApi.has(account)) {
      removeApi?.();
      this.#ownApis.delete(account);
    } else if (removeApi === undefined) {
      this.#ownApis.set(account, router.addService(account, WHOLE_API, this.#gateway));
    }
  }

  /**
   * Opens the streams that the catalogue assigns to this node, and starts capturing messages for streams on all nodes.
   */
  start(): void {
    this.#started = true;
    for (const account of this.#options.accounts.keys()) this.#serve(account);
    this.streams.start();
    this.#captures.start();
    this.#rehoming.start();
    if (this.#options.cluster.clustered) this.balancer.start();
    this.#space.start();
    this.memory.start();
    this.#idleCollector.start();
    this.#quotas.start();
    this.backend.start();
  }
}
