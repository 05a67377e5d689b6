/** Collects the figures of loads.ts from the front end, the cluster and JetStream of this node. */
import { FAILOVER_MS } from '../base/time-limits.ts';
import { describeCopy } from '../base/api/copy-progress.ts';
import { subjectsCollide } from '../base/matching/subjects.ts';
import { consumerGroupName } from '../api/index.ts';
import { US_PER_MS } from '../base/time/units.ts';
import type { ClusterNode, StreamAssignment } from '../cluster/index.ts';
import type { ConsumerInfo } from '../consumer/index.ts';
import type { GroupId, GroupStatus, Role } from '../raft/index.ts';
import { expiryOf, type FrontEnd, isFaultOfStream } from '../server/index.ts';
import { configuredListeners } from '../config/index.ts';
import { type LocalStream, summaryOf } from '../jetstream/index.ts';
import type { StreamConfig } from '../stream/index.ts';
import { contactProblem, replicaProblem } from './group-contact.ts';
import { consumerDocument, streamDocument } from './info-documents.ts';
import type {
  ConsumerLoad,
  FollowerLoad,
  InspectedConsumer,
  JobLoad,
  LoadSources,
  OrderLoad,
  OriginLoad,
  ReplicaLoad,
  ReplicaRole,
  StreamLoad,
} from './loads.ts';
import { openConnection } from './connection-facts.ts';
import type { MonitoredParts, RunningJetStream } from './node-parts.ts';
import { strandedJobs } from './stranded-jobs.ts';
import { LASTING_AFTER_MS } from './time-limits.ts';

const ROLES: Readonly<Record<Role, ReplicaRole>> = {
  leader: 'leader',
  candidate: 'candidate',
  preCandidate: 'candidate',
  follower: 'follower',
  learner: 'follower',
};

const MQTT_STREAM_PREFIX = '$MQTT_';
/** In an emptier window the fullest key changes all the time and says little. */
const REPORTED_FROM_SHARE = 0.5;
const NO_ORIGINS: readonly OriginLoad[] = [];
const NO_FOLLOWERS: readonly FollowerLoad[] = [];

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
    workerName: (connectionId) => running()?.service.requests.workerName(connectionId),
    refusedLogins: () => frontEnd.refusals.logins,
    refusedPublishes: () => frontEnd.refusals.publishes,
    storage: () => {
      const { budget } = parts;
      const jetStream = running();
      if (budget === undefined || jetStream === undefined) return undefined;
      const { service, storage, cluster } = jetStream;
      const { limits } = service.holder;
      return {
        disk: storage.space,
        usage: () => cluster.host.usage(),
        scrub: cluster.host.scrubStatus(),
        limitBytes: { file: budget.maxFileBytes, memory: budget.maxMemoryBytes },
        fullness: { file: limits.fullness('file'), memory: limits.fullness('memory') },
        isFull: { file: limits.isFull('file'), memory: limits.isFull('memory') },
      };
    },
    memory: () => {
      const guard = running()?.memory;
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
    accountQuotas: (only) => [...(running()?.service.holder.quotas.usage(only) ?? [])],
    nodes: () => {
      const cluster = running()?.cluster;
      if (cluster?.clustered !== true) return [];
      // A removed node is expected to be gone, and must not keep an alert firing.
      const expected = cluster.nodes().filter(({ node, up }) => up || !cluster.catalogue.wasRemoved(node));
      const peers = new Map(Array.from(parts.frontEnd.router.peers(), (peer) => [peer.node, peer]));
      return expected.map(({ node, version, up, jetstream, droppedFrames = 0, clientUrls }) => ({
        name: node,
        version,
        isUp: up,
        dropped: { messages: peers.get(node)?.statistics.dropped ?? 0, frames: droppedFrames },
        jetStream: jetstream,
        clientUrl: parts.options().cluster?.noAdvertise === true ? undefined : clientUrls[0],
      }));
    },
    metaLeader: () => {
      if (parts.options().cluster === undefined || parts.options().jetStream === undefined) return undefined;
      return { name: metaLeader(running()?.cluster) };
    },
    applyLevel: () => running()?.cluster.levelStatus(),
    metaRole: () => {
      const role = running()?.cluster.meta.status?.role;
      return role && ROLES[role];
    },
    apiCalls: (account) => running()?.service.requests.api.totals(account) ?? { total: 0, errors: 0, inflight: 0 },
    linearizableGets() {
      const replicas = running()?.service.requests.backend.replicas;
      return {
        confirmed: 0,
        refused: 0,
        ...replicas?.confirmations.counts,
        questions: replicas?.readIndex.questions ?? 0,
      };
    },
    *streams() {
      const node = running();
      if (node === undefined) return;
      const { catalogue } = node.cluster;
      for (const account of catalogue.accounts()) {
        for (const assignment of catalogue.streams(account)) yield streamLoad(node, assignment);
      }
    },
    stream: (id) => {
      const node = running();
      const assignment = node?.cluster.catalogue.streamOfGroup(id as GroupId);
      return node && assignment && streamLoad(node, assignment);
    },
    *replicas() {
      const node = running();
      if (node === undefined) return;
      for (const local of node.service.streams.all()) yield replicaLoad(node, local);
    },
    ledReplica: (account, name) => {
      const node = running();
      const local = node?.service.streams.find(account, name);
      return node && local?.instance.status.role === 'leader' ? replicaLoad(node, local) : undefined;
    },
  };
}

function subscriptionCount(frontEnd: FrontEnd): number {
  let count = 0;
  for (const { subscriptions } of frontEnd.router.accounts()) count += subscriptions;
  return count;
}

function metaLeader(cluster: ClusterNode | undefined): string | undefined {
  const status = cluster?.meta.status;
  if (cluster === undefined || status === undefined) return undefined;
  return contactProblem(cluster, status) === undefined ? status.leader : undefined;
}

function streamLoad(node: RunningJetStream, assignment: StreamAssignment): StreamLoad {
  const { account, name, storage, members, group, createdUs } = assignment;
  const { cluster, service } = node;
  const local = service.streams.get(group);
  const status = local?.instance.status;
  const leader = status?.leader ?? cluster.leaders.leaderOf(group);
  const hasLeader =
    leader !== undefined &&
    (status === undefined ? cluster.isUp(leader) : contactProblem(cluster, status) === undefined);
  return {
    id: group,
    createdUs,
    account,
    name,
    storage,
    members,
    leader: hasLeader ? leader : undefined,
    isHere: members.includes(cluster.node),
    replica: local && replicaLoad(node, local),
    whyClosed: local === undefined ? service.holder.opener.groups.whyClosed(group) : undefined,
  };
}

function replicaLoad(node: RunningJetStream, local: LocalStream): ReplicaLoad {
  const { cluster } = node;
  const { assignment, instance, consumers } = local;
  const { status, config } = instance;
  const leads = status.role === 'leader';
  const dropped = leads ? instance.dropped : undefined;
  // Spreading the summary would take longer than everything else here.
  return Object.assign(summaryOf(local), {
    groupName: assignment.groupName,
    isReplicated: assignment.members.length > 1,
    role: ROLES[status.role],
    hasLeader: contactProblem(cluster, status) === undefined,
    problem: replicaProblem(cluster, status),
    maxMessages: Math.max(0, config.maxMsgs),
    refusesWhenFull: config.discard === 'new',
    dropped: dropped && { ...dropped, secondsAgo: secondsBetween(dropped.lastUs, instance.runtime.wallUs()) },
    followers: leads && status.peers.length > 0 ? followerLoads(cluster, status) : NO_FOLLOWERS,
    origins: leads ? originLoads(local) : NO_ORIGINS,
    consumers: () => consumerLoads(local, consumers.led()),
    recordedConsumers: () => consumerLoads(local, recordedInfos(local)),
    loadOf: (info: ConsumerInfo) => consumerLoad(local, info),
    progress: (consumer?: string) => consumers.progress(consumer),
    refusals: () =>
      [...instance.refusals]
        // The broker relies on a refusal to recognise a repeated message of QoS 2.
        .filter(([errCode]) => isFaultOfStream(errCode) && !assignment.name.startsWith(MQTT_STREAM_PREFIX))
        .map(([, { description, atUs }]) => ({
          reason: description,
          secondsAgo: secondsBetween(atUs, instance.runtime.wallUs()),
        })),
    strandedJobs: () => (leads && !assignment.name.startsWith(MQTT_STREAM_PREFIX) ? strandedJobs(local) : undefined),
    inspect: (consumer: string, limit: number) => inspected(node, local, consumer, limit),
    info: () => streamDocument(node, local),
    consumerDocuments: () => consumerDocuments(node, local),
  });
}

function secondsBetween(timeUs: number, nowUs: number): number {
  return Math.max(0, Math.floor((nowUs - timeUs) / 1e6));
}

function* consumerLoads(local: LocalStream, infos: Iterable<ConsumerInfo>): Iterable<ConsumerLoad> {
  for (const info of infos) yield consumerLoad(local, info);
}

function* recordedInfos({ consumers }: LocalStream): Iterable<ConsumerInfo> {
  for (const name of consumers.registry.names()) {
    const info = consumers.info(name);
    if (info !== undefined) yield info;
  }
}

function* consumerDocuments(node: RunningJetStream, local: LocalStream): ReturnType<ReplicaLoad['consumerDocuments']> {
  for (const info of recordedInfos(local)) {
    yield {
      name: info.name,
      groupName: consumerGroupName(local.assignment, info),
      info: () => consumerDocument(node, local, info),
    };
  }
}

function inspected(
  node: RunningJetStream,
  local: LocalStream,
  name: string,
  limit: number,
): InspectedConsumer | undefined {
  const [info, inspection] = [local.consumers.info(name), local.consumers.inspect(name, limit)];
  if (info === undefined || inspection === undefined) return undefined;
  const termination = info.config.jobs?.deadLetter?.onTerm === true ? 'deadLetter' : local.instance.config.retention;
  return { ...inspection, termination, info: consumerDocument(node, local, info) };
}

function followerLoads(cluster: ClusterNode, { peers }: GroupStatus): FollowerLoad[] {
  return peers.map(({ node, keepsUp, lag, matchIndex, copy, silentForMs = 0 }) => ({
    name: node,
    isOffline: !cluster.isUp(node),
    isSilent: silentForMs > FAILOVER_MS && !cluster.isResponsive(node),
    keepsUp,
    lag,
    isLagUnknown: matchIndex === 0,
    ...(copy && { copy: describeCopy(copy) }),
  }));
}

function originLoads({ instance, sourcing }: LocalStream): readonly OriginLoad[] {
  const { mirror, sources } = instance.config;
  if (mirror === undefined && sources.length === 0) return NO_ORIGINS;
  return sourcing.info().map(({ source, lag, activeMs, error, isStopped }) => ({
    kind: mirror === undefined ? 'source' : 'mirror',
    name: source.name,
    api: source.external?.api ?? '',
    lag,
    silentMs: activeMs,
    error: error?.description,
    isStopped,
  }));
}

function consumerLoad(local: LocalStream, info: ConsumerInfo): ConsumerLoad {
  const { assignment, instance, consumers, leaderSinceUs = 0 } = local;
  const isOfBroker = assignment.name.startsWith(MQTT_STREAM_PREFIX);
  const nowUs = instance.runtime.wallUs();
  const { config, workers, dropped } = info;
  const isPush = config.deliverSubject !== '';
  const hasPace = config.jobs?.rate !== undefined || config.replayPolicy === 'original';
  const exempt = Math.min(info.jobs?.numDelayed ?? 0, config.jobs?.maxDelayed ?? 0);
  const isLasting = outlastsClient(config, isOfBroker) || nowUs - info.createdUs >= LASTING_AFTER_MS * US_PER_MS;
  // The broker has a consumer for each device, and most of those may sleep with messages that wait.
  const hasAges = isLasting && !isOfBroker && info.numPending + info.numAckPending > 0;
  const ages = hasAges ? consumers.ages(info.name) : undefined;
  const secondsSince = (timeUs: number): number => secondsBetween(timeUs, nowUs);
  return {
    name: info.name,
    createdUs: info.createdUs,
    isLasting,
    isTransient: config.inactiveThresholdMs > 0 && config.inactiveThresholdMs < LASTING_AFTER_MS,
    isOfBroker,
    keepsFinished: instance.config.retention === 'limits',
    unmatchedFilter: isOfBroker ? undefined : unmatchedFilter(instance.config, config.filterSubjects),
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
    retryingSinceUs: workers?.retryingSinceUs ?? 0,
    servingSinceUs: Math.max(leaderSinceUs, config.pauseUntilUs ?? 0),
    pending: info.numPending,
    ackPending: info.numAckPending,
    overdue: workers?.numOverdue ?? 0,
    redelivered: info.numRedelivered,
    exhausted: workers?.numExhausted ?? 0,
    waiting: info.numWaiting,
    maxAckPending: config.maxAckPending,
    deliveredSeq: info.delivered.streamSeq,
    ackFloorSeq: info.ackFloor.streamSeq,
    unreadableSeq: info.unavailableSeq,
    dropped: dropped && { ...dropped, secondsAgo: secondsSince(dropped.lastUs) },
    oldestOpenSeconds: ages?.oldestOpenUs && secondsSince(ages.oldestOpenUs),
    oldestUndeliveredSeconds: ages?.oldestUndeliveredUs && secondsSince(ages.oldestUndeliveredUs),
    heldSeconds: ages?.longestHeldMs && Math.floor(ages.longestHeldMs / 1000),
    mostTried: ages?.mostTried,
    jobs: jobLoad(info),
  };
}

/** Mirrors, sources and transforms store other subjects than those on which the stream listens. */
function unmatchedFilter(stream: StreamConfig, filters: readonly string[]): string | undefined {
  const { subjects, mirror, sources, subjectTransform } = stream;
  if (subjects.length === 0 || (mirror ?? sources[0] ?? subjectTransform) !== undefined) return undefined;
  return filters.find((filter) => !subjects.some((subject) => subjectsCollide(filter, subject)));
}

/** The broker's consumers are all durable. Those of clean sessions are the only ones with neither attempts nor a group. */
function outlastsClient(config: ConsumerInfo['config'], isOfBroker: boolean): boolean {
  if (isOfBroker) return config.maxDeliver > 0 || config.deliverGroup !== '';
  const { durableName, inactiveThresholdMs } = config;
  return durableName !== '' && (inactiveThresholdMs === 0 || inactiveThresholdMs >= LASTING_AFTER_MS);
}

/** Returns undefined if the consumer has no job settings. */
function jobLoad({ config, jobs, deadLetters }: ConsumerInfo): JobLoad | undefined {
  if (jobs === undefined) return undefined;
  const window = config.jobs?.order?.window;
  return {
    delayed: jobs.numDelayed,
    timedOutInBuffer: jobs.numTimedOutInBuffer,
    order: window === undefined ? undefined : orderLoad(jobs, window),
    deadLetters: deadLetters && {
      waiting: jobs.numDead,
      sent: deadLetters.sent,
      failed: deadLetters.failed,
      isFailing: deadLetters.problem !== undefined,
    },
  };
}

function orderLoad(jobs: NonNullable<ConsumerInfo['jobs']>, window: number): OrderLoad {
  const windowShare = jobs.numPassedOver / window;
  const fullest = windowShare >= REPORTED_FROM_SHARE ? jobs.fullestKey : undefined;
  return {
    passedOver: jobs.numPassedOver,
    blockedKeys: jobs.numBlockedKeys,
    windowShare,
    fullestKeyMessages: fullest?.count,
  };
}
