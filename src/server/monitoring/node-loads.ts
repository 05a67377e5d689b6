/**
 * Owns collecting the figures for metrics and the console from the front end, the cluster and JetStream of this node.
 */
import type { ClusterNode, StreamAssignment } from '../../cluster/index.ts';
import type { ConsumerInfo } from '../../consumer/index.ts';
import type { GroupId, GroupStatus, Role } from '../../raft/index.ts';
import type { FrontEnd } from '../client/front-end.ts';
import { configuredListeners } from '../config/index.ts';
import type { LocalStream } from '../jetstream/local-streams.ts';
import { summaryOf } from '../jetstream/stream-summary.ts';
import { expiryOf } from '../tls/index.ts';
import { contactProblem, replicaProblem } from './group-contact.ts';
import { jobLoad } from './job-load.ts';
import type {
  ConsumerLoad,
  FollowerLoad,
  LoadSources,
  OriginLoad,
  ReplicaLoad,
  ReplicaRole,
  StreamLoad,
} from './loads.ts';
import { openConnection } from './connection-facts.ts';
import type { MonitoredParts, RunningJetStream } from './node-parts.ts';

const ROLES: Readonly<Record<Role, ReplicaRole>> = {
  leader: 'leader',
  candidate: 'candidate',
  preCandidate: 'candidate',
  follower: 'follower',
  learner: 'follower',
};

const MQTT_STREAM_PREFIX = '$MQTT_';
const NO_ORIGINS: readonly OriginLoad[] = [];
const NO_FOLLOWERS: readonly FollowerLoad[] = [];
/** Most streams have no consumers, and there may be thousands of them. */
const noConsumers = (): readonly ConsumerLoad[] => [];

export function createLoadSources(parts: MonitoredParts): LoadSources {
  const { frontEnd } = parts;
  const running = parts.jetStream;
  const nowUs = (): number => parts.runtime.wallUs();
  return {
    version: parts.version,
    connectionCount: () => frontEnd.connectionCount,
    *connections() {
      for (const connection of frontEnd.connections()) yield openConnection(connection);
    },
    subscriptionCount: () => subscriptionCount(frontEnd),
    refusedLogins: () => frontEnd.refusals.logins,
    refusedPublishes: () => frontEnd.refusals.publishes,
    storage: () => {
      const { budget } = parts;
      const jetStream = running();
      if (budget === undefined || jetStream === undefined) return undefined;
      const { service, storage, cluster } = jetStream;
      return {
        disk: storage.space,
        usage: () => cluster.host.usage(),
        limitBytes: { file: budget.maxFileBytes, memory: budget.maxMemoryBytes },
        isFull: { file: service.holder.limits.isFull('file'), memory: service.holder.limits.isFull('memory') },
      };
    },
    memory: () => {
      const guard = running()?.service.holder.memory;
      return guard && { used: guard.used(), limits: guard.limits };
    },
    heldMemory: () => parts.frontEnd.memoryBudget.held(),
    certificateSecondsLeft: () =>
      Object.fromEntries(
        configuredListeners(parts.options()).flatMap(({ name, tls }) =>
          tls === undefined || tls.pairs.length === 0 ? [] : [[name, expiryOf(tls).getTime() / 1000 - nowUs() / 1e6]],
        ),
      ),
    mqtt: parts.mqtt,
    accountQuotas: () => [...(running()?.service.holder.quotas.usage() ?? [])],
    nodes: () => {
      const cluster = running()?.cluster;
      if (cluster?.clustered !== true) return [];
      // A removed node is expected to be gone, and must not keep an alert firing.
      const expected = cluster.nodes().filter(({ node, up }) => up || !cluster.catalogue.wasRemoved(node));
      return expected.map(({ node, version, up, jetstream }) => ({
        name: node,
        version,
        isUp: up,
        jetStream: jetstream,
      }));
    },
    metaLeader: () => {
      if (parts.options().cluster === undefined || parts.options().jetStream === undefined) return undefined;
      return { name: metaLeader(running()?.cluster) };
    },
    metaRole: () => {
      const role = running()?.cluster.metaStatus()?.role;
      return role && ROLES[role];
    },
    apiCalls: () => running()?.service.requests.api.totals() ?? { total: 0, errors: 0 },
    linearizableGets: () =>
      running()?.service.requests.backend.replicas.confirmations.counts ?? { confirmed: 0, refused: 0, questions: 0 },
    streams: () => streamLoads(running(), () => parts.runtime.wallUs()),
    stream: (id) => {
      const jetStream = running();
      const assignment = jetStream?.cluster.catalogue.streamOfGroup(id as GroupId);
      if (jetStream === undefined || assignment === undefined) return undefined;
      const { cluster, service } = jetStream;
      return streamLoad(
        { cluster, nowUs: () => parts.runtime.wallUs() },
        assignment,
        service.streams.get(id as GroupId),
      );
    },
  };
}

function subscriptionCount(frontEnd: FrontEnd): number {
  let count = 0;
  for (const { subscriptions } of frontEnd.router.accounts()) count += subscriptions;
  return count;
}

function metaLeader(cluster: ClusterNode | undefined): string | undefined {
  const status = cluster?.metaStatus();
  if (cluster === undefined || status === undefined) return undefined;
  return contactProblem(cluster, status) === undefined ? status.leader : undefined;
}

function* streamLoads(running: RunningJetStream | undefined, nowUs: () => number): Iterable<StreamLoad> {
  if (running === undefined) return;
  const { cluster, service } = running;
  for (const account of cluster.catalogue.accounts()) {
    for (const assignment of cluster.catalogue.streams(account)) {
      const local = service.streams.get(assignment.group);
      yield streamLoad({ cluster, nowUs }, assignment, local);
    }
  }
}

interface Dependencies {
  readonly cluster: ClusterNode;
  readonly nowUs: () => number;
}

function streamLoad(
  dependencies: Dependencies,
  { account, name, storage, members, group }: StreamAssignment,
  local: LocalStream | undefined,
): StreamLoad {
  const { cluster } = dependencies;
  const status = local?.instance.status;
  const leader = status?.leader ?? cluster.leaderOf(group);
  const hasLeader =
    leader !== undefined &&
    (status === undefined ? cluster.isUp(leader) : contactProblem(cluster, status) === undefined);
  return {
    id: group,
    account,
    name,
    storage,
    members,
    leader: hasLeader ? leader : undefined,
    isHere: members.includes(cluster.node),
    replica: local && status && replicaLoad(dependencies, local, status),
  };
}

function replicaLoad({ cluster, nowUs }: Dependencies, local: LocalStream, status: GroupStatus): ReplicaLoad {
  const { instance } = local;
  const { leads, messages, bytes, firstSeq, lastSeq, consumerCount, maxBytes } = summaryOf(local);
  const { maxMsgs, discard } = instance.config;
  return {
    role: ROLES[status.role],
    problem: replicaProblem(cluster, status),
    messages,
    bytes,
    firstSeq,
    lastSeq,
    consumerCount,
    maxMessages: Math.max(0, maxMsgs),
    maxBytes,
    refusesWhenFull: discard === 'new',
    followers: leads && status.peers.length > 0 ? followerLoads(cluster, status) : NO_FOLLOWERS,
    origins: leads ? originLoads(local) : NO_ORIGINS,
    consumers: consumerCount === 0 ? noConsumers : () => consumerLoads(local, nowUs()),
  };
}

function* consumerLoads({ assignment, consumers }: LocalStream, nowUs: number): Iterable<ConsumerLoad> {
  const isOfBroker = assignment.name.startsWith(MQTT_STREAM_PREFIX);
  for (const info of consumers.led()) yield consumerLoad(info, isOfBroker, nowUs);
}

function followerLoads(cluster: ClusterNode, { peers }: GroupStatus): FollowerLoad[] {
  return peers.map(({ node, keepsUp, lag }) => ({ name: node, isOffline: !cluster.isUp(node), keepsUp, lag }));
}

function originLoads({ instance, sourcing }: LocalStream): readonly OriginLoad[] {
  const { mirror, sources } = instance.config;
  if (mirror === undefined && sources.length === 0) return NO_ORIGINS;
  return sourcing.info().map(({ source, lag, activeMs, error, isStopped }) => ({
    kind: mirror === undefined ? 'source' : 'mirror',
    name: source.name,
    lag,
    silentMs: activeMs,
    error: error?.description,
    isStopped,
  }));
}

function consumerLoad(info: ConsumerInfo, isOfBroker: boolean, nowUs: number): ConsumerLoad {
  const { config, workers } = info;
  const isPush = config.deliverSubject !== '';
  const hasPace = config.jobs?.rate !== undefined || config.replayPolicy === 'original';
  const exempt = Math.min(info.jobs?.numDelayed ?? 0, config.jobs?.maxDelayed ?? 0);
  return {
    name: info.name,
    isPaused: (config.pauseUntilUs ?? 0) > nowUs,
    isPush,
    isBound: info.pushBound,
    isAbsentDevice: isOfBroker && isPush && !info.pushBound,
    isPaced: hasPace && (info.pushBound || info.numWaiting > 0),
    isAtAckLimit: config.maxAckPending > 0 && info.numAckPending - exempt >= config.maxAckPending,
    deliveries: info.delivered.consumerSeq,
    deliveredUs: info.delivered.lastActiveUs ?? info.createdUs,
    ackedUs: Math.max(info.ackFloor.lastActiveUs ?? info.createdUs, workers?.inProgressUs ?? 0),
    putOffUs: workers?.putOffUs ?? 0,
    pending: info.numPending,
    ackPending: info.numAckPending,
    overdue: workers?.numOverdue ?? 0,
    redelivered: info.numRedelivered,
    waiting: info.numWaiting,
    maxAckPending: config.maxAckPending,
    deliveredSeq: info.delivered.streamSeq,
    ackFloorSeq: info.ackFloor.streamSeq,
    jobs: jobLoad(info),
  };
}
