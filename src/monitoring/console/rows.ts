/** Builds the rows in which the console describes a server, a stream, a consumer or a connection. */
import { condition, worstFirst } from '../../base/api/conditions.ts';
import { formatAddress } from '../../base/text/address.ts';
import { formatRfc3339 } from '../../base/time/rfc3339.ts';
import { memoryUsage } from '../../base/platform/memory-usage.ts';
import { SliceClock } from '../../base/concurrency/slices.ts';
import type { ConnectionFacts } from '../connection-facts.ts';
import { consumerConditions, nodeConditions, replicaTrouble, streamConditions } from '../conditions/index.ts';
import type { ConsumerLoad, StrandedJobs, StreamLoad } from '../loads.ts';
import type { MonitoringSources } from '../sources.ts';
import type { Condition, ConnectionRow, ConsumerRow, ReplicaRow, ServerRow, StreamRow } from '../../console/shapes.ts';
import type { TrafficRates } from './connection-rates.ts';
import type { Row } from './view-request.ts';
import { rankOf, RANKS } from './ranks.ts';

/** A client with this many bytes waiting for it reads too slowly. */
const SLOW_PENDING_BYTES = 1024 * 1024;

export async function serverRow(sources: MonitoringSources): Promise<Row> {
  const { identity } = sources;
  const slice = new SliceClock(sources.runtime);
  const troubles: string[] = [];
  const counts = { streams: 0, led: 0, leaderless: 0, consumers: 0, fileBytes: 0, memoryBytes: 0 };
  for (const stream of sources.streams()) {
    if (slice.isOver()) await slice.next();
    const { storage, isHere, leader, replica } = stream;
    if (leader === undefined) counts.leaderless++;
    if (!isHere) continue;
    const trouble = replicaTrouble(stream);
    if (trouble !== undefined) troubles.push(trouble);
    if (replica === undefined) continue;
    counts.streams++;
    if (replica.role === 'leader') {
      counts.led++;
      counts.consumers += replica.consumerCount;
    }
    counts[storage === 'file' ? 'fileBytes' : 'memoryBytes'] += replica.bytes;
  }
  const { inClientMsgs, outClientMsgs, inClientBytes, outClientBytes } = sources.traffic();
  const storage = sources.storage();
  const conditions = nodeConditions(sources, troubles);
  return {
    name: identity.serverName,
    version: sources.version,
    isUp: true,
    consoleUrl: consoleUrl(sources),
    isListInDoubt: isListInDoubt(sources),
    isMetaLeader: sources.metaLeader()?.name === identity.serverName,
    conditions,
    ...counts,
    fileLimitBytes: storage?.limitBytes.file,
    memoryLimitBytes: storage?.limitBytes.memory,
    diskFreeBytes: storage?.disk?.freeBytes,
    diskTotalBytes: storage?.disk?.totalBytes,
    connections: sources.connectionCount(),
    inMessages: inClientMsgs,
    outMessages: outClientMsgs,
    inBytes: inClientBytes,
    outBytes: outClientBytes,
    residentBytes: memoryUsage().rss,
    uptimeSeconds: Math.floor((sources.nowUs() - identity.startedUs) / 1e6),
    atMs: Date.now(),
    rank: rankOf(conditions),
  } satisfies ServerRow;
}

/** Whether this server can't tell that it knows all streams. After a start it knows none until it has found a majority. */
export function isListInDoubt(sources: MonitoringSources): boolean {
  const { jetStream, meta } = sources.readiness();
  return jetStream !== 'off' && (jetStream === 'down' || (meta !== 'current' && meta !== 'standalone'));
}

/** A listener on all interfaces is reached by the host that the server advertises to clients. */
function consoleUrl(sources: MonitoringSources): string | undefined {
  const { monitoring } = sources.options();
  if (monitoring?.console.enabled !== true) return undefined;
  const port = sources.listeners().port('monitoring');
  const clientUrl = sources.nodes().find(({ name }) => name === sources.identity.serverName)?.clientUrl;
  if (port === undefined) return undefined;
  const address = ['0.0.0.0', '::', ''].includes(monitoring.host)
    ? clientUrl?.replace(/:\d+$/, `:${port}`)
    : formatAddress({ host: monitoring.host, port });
  return address && `${monitoring.secure ? 'https' : 'http'}://${address}${monitoring.basePath}/console`;
}

/** `down`: the servers that this one can't reach. `shared`: the conditions that the stream shares with its node. */
export function streamRow(
  stream: StreamLoad,
  rate: number,
  down: ReadonlySet<string>,
  shared: readonly Condition[],
): Row {
  const { account, name, storage, members, leader, replica } = stream;
  const conditions = silence(stream) ?? worstFirst([...streamConditions(stream, replica?.strandedJobs()), ...shared]);
  return {
    account,
    name,
    created: formatRfc3339(stream.createdUs),
    storage,
    leader,
    replicas: members.map((member) => replicaState(member, stream, down)),
    origins: replica?.origins ?? [],
    conditions,
    ...(replica && {
      messages: replica.messages,
      bytes: replica.bytes,
      firstSeq: replica.firstSeq,
      lastSeq: replica.lastSeq,
      consumers: replica.consumerCount,
      maxBytes: replica.maxBytes,
      maxMessages: replica.maxMessages,
      refusesWhenFull: replica.refusesWhenFull,
    }),
    atMs: Date.now(),
    rank: leader === undefined ? RANKS.stopped : rankOf(conditions) + rate,
  } satisfies StreamRow;
}

/** A server describes a stream that it doesn't lead only if no leader has answered. */
function silence({ leader, replica }: StreamLoad): Condition[] | undefined {
  if (leader === undefined) return [condition('no_leader', {})];
  return replica?.role === 'leader' ? undefined : [condition('leader_silent', {})];
}

function replicaState(name: string, { leader, replica }: StreamLoad, down: ReadonlySet<string>): ReplicaRow {
  const follower = replica?.followers.find((candidate) => candidate.name === name);
  if (name === leader) return { name, state: 'leader', lag: 0 };
  if (follower === undefined) return { name, state: down.has(name) ? 'offline' : 'unknown', lag: 0 };
  const isUnknown = follower.isLagUnknown === true && follower.copy === undefined;
  const lagging = isUnknown ? 'unknown' : 'behind';
  const state = follower.keepsUp ? 'current' : lagging;
  return {
    name,
    state: follower.isOffline || follower.isSilent === true ? 'offline' : state,
    lag: isUnknown ? 0 : follower.lag,
    ...(follower.copy !== undefined && { copy: follower.copy }),
  };
}

export function consumerRow(
  of: StreamLoad,
  load: ConsumerLoad,
  {
    rate,
    nowUs,
    stranded,
  }: { readonly rate: number; readonly nowUs: number; readonly stranded: StrandedJobs | undefined },
): Row {
  const { account, name: stream, createdUs } = of;
  const conditions = silence(of) ?? consumerConditions(load, nowUs, stranded);
  const working = load.pending + load.ackPending > 0 ? 'working' : 'up to date';
  const identity = { created: formatRfc3339(createdUs), consumerCreated: formatRfc3339(load.createdUs) };
  return {
    account,
    stream,
    ...identity,
    ...load,
    conditions,
    activity: load.isAbsentDevice ? 'device away' : working,
    atMs: Date.now(),
    rank: rankOf(conditions) + rate,
  } satisfies ConsumerRow;
}

export function connectionRow(node: string, connection: ConnectionFacts, rates?: TrafficRates): Row {
  const { cid, account, user, name, lang, version, ip, port, startUs, pendingBytes, subscriptionCount } = connection;
  const { inMsgs, outMsgs, inBytes, outBytes, security, rttUs } = connection;
  const isSlow = pendingBytes >= SLOW_PENDING_BYTES;
  return {
    node,
    id: cid,
    account,
    user,
    name: connection.mqttClient ?? name,
    program: `${lang} ${version}`.trim(),
    address: formatAddress({ host: ip, port }),
    isEncrypted: security !== undefined,
    sinceMs: startUs / 1000,
    roundTripMs: rttUs === undefined ? undefined : rttUs / 1000,
    subscriptions: subscriptionCount,
    pendingBytes,
    inMessages: inMsgs,
    outMessages: outMsgs,
    inBytes,
    outBytes,
    atMs: Date.now(),
    isSlow,
    ...rates,
    rank: (isSlow ? RANKS.warn : 0) + (rates === undefined ? 0 : rates.inRate + rates.outRate),
  } satisfies Omit<ConnectionRow, 'serverId'>;
}
