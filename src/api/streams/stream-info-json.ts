/**
 * Builds the JSON that describes a stream, as its leader sees it, or as another member sees it if there is no leader.
 */
import type { CopyProgress } from '../../base/api/copy-progress.ts';
import type { NodeId, TimestampUs } from '../../base/brand.ts';
import { writeFields } from '../../base/config/field.ts';
import { PLACEMENT, SOURCE } from '../../base/config/stream-fields.ts';
import { invariant } from '../../base/errors.ts';
import { CURRENT_WITHIN_MS } from '../../base/time-limits.ts';
import { msToNanos } from '../../base/time/go-duration.ts';
import type { ClusterNode, StreamAssignment } from '../../cluster/index.ts';
import type { GroupStatus, PeerStatus } from '../../raft/index.ts';
import type { OriginInfo } from '../../sourcing/index.ts';
import { streamSettingsOf, type StreamConfig, type StreamDrops } from '../../stream/index.ts';
import type { ApiBackend, ApiStream } from '../backend.ts';
import { dynamicMetadata, streamConfigJson, streamStateJson } from './stream-wire.ts';
import type { StateDetails } from './stream-wire.ts';
import { formatRfc3339 } from '../../base/time/rfc3339.ts';
import { peerId } from '../wire.ts';

const NEVER_ACTIVE = -1;

/** Returns all fields of a stream's info except those for paging. */
export function streamInfoJson(
  backend: ApiBackend,
  assignment: StreamAssignment,
  local: ApiStream,
  details: StateDetails,
  state = local.stream.state(),
): object {
  const { stream } = local;
  const { dropped, isRemoving } = stream;
  return {
    config: streamConfigJson(stream.config, dynamicMetadata(streamSettingsOf(stream.config), backend.serverVersion)),
    created: formatRfc3339(assignment.createdUs),
    state: streamStateJson(state, details),
    domain: backend.domain || undefined,
    cluster: clusterInfoJson(backend, assignment, { status: stream.status, leaderSinceUs: local.leaderSinceUs }),
    ...originsJson(local),
    millrace:
      dropped || isRemoving
        ? { dropped: dropped && droppedJson(dropped), removing: isRemoving || undefined }
        : undefined,
    ts: formatRfc3339(backend.runtime.wallUs()),
  };
}

function droppedJson({ count, schedules, cause, lastUs }: StreamDrops): object {
  return { count, schedules, cause, last: formatRfc3339(lastUs) };
}

/** Returns the configuration of a stream in the catalogue. Only the API stores it there, so it always has this type. */
export function assignedConfig({ config }: Pick<StreamAssignment, 'config'>): StreamConfig {
  return config as StreamConfig;
}

/** A replica's view of its group. */
export interface ReplicaView {
  readonly status: GroupStatus;
  readonly leaderSinceUs: TimestampUs | undefined;
}

/**
 * Returns the `cluster` field. On a standalone server it has only the leader, for a stream with one replica also the
 * cluster's name.
 */
export function clusterInfoJson(backend: ApiBackend, assignment: StreamAssignment, view: ReplicaView): object {
  if (!backend.clustered) return { leader: backend.node };
  const { status, leaderSinceUs } = view;
  const base = { name: backend.clusterName, leader: status.leader };
  if (assignment.members.length <= 1 && assignment.reconfiguration === undefined) return base;
  const replicas = replicasJson(backend.cluster, assignment, status).filter(({ name }) => name !== status.leader);
  return {
    name: backend.clusterName,
    raft_group: assignment.groupName,
    leader: status.leader,
    leader_since: leaderSinceUs && formatRfc3339(leaderSinceUs),
    system_account: backend.systemAccount !== '' || undefined,
    traffic_account: backend.systemAccount || undefined,
    replicas: replicas.length > 0 ? replicas : undefined,
    desired: desiredJson(backend, assignment, status),
  };
}

export interface ReplicaJson {
  readonly name: NodeId;
  readonly [member: string]: unknown;
}

/** The answering node, and its knowledge of the others. */
export type NodeKnowledge = Pick<ClusterNode, 'node' | 'nodes'>;

/** Returns all members of a stream's group, including its leader and members that are still joining, sorted by name. */
export function replicasJson(cluster: NodeKnowledge, assignment: StreamAssignment, status: GroupStatus): ReplicaJson[] {
  return peersJson(cluster, [...status.voters, ...status.learners, ...assignment.members], status);
}

/** Returns the state of the given members of a group, sorted by name. */
export function peersJson(cluster: NodeKnowledge, members: readonly NodeId[], status: GroupStatus): ReplicaJson[] {
  return [...new Set(members)].sort().map((member) => replicaJson(cluster, status, member));
}

function replicaJson(cluster: NodeKnowledge, status: GroupStatus, member: NodeId): ReplicaJson {
  const peer = status.peers.find(({ node }) => node === member);
  const info = cluster.nodes().find(({ node }) => node === member);
  const isUp = info?.up === true;
  const silentForMs = peer?.silentForMs ?? (member === cluster.node ? 0 : info?.silentForMs);
  return {
    name: member,
    current: member === cluster.node ? isCurrentHere(status) : isUp && isCurrent(peer),
    offline: !isUp || undefined,
    active: msToNanos(silentForMs ?? 0),
    lag: peer?.lag || undefined,
    copy: peer?.copy && copyJson(peer.copy),
    pending: (status.voters.length > 0 && !status.voters.includes(member)) || undefined,
    peer: peerId(member),
  };
}

/** The reference server has no such field. */
function copyJson({ bytes, rest }: CopyProgress): object {
  return { bytes, remaining_bytes: rest?.bytes, remaining_time: rest && msToNanos(rest.ms) };
}

function isCurrent(peer: PeerStatus | undefined): boolean {
  return peer?.keepsUp === true && (peer.silentForMs ?? Infinity) < CURRENT_WITHIN_MS;
}

/**
 * Whether this node's own replica is current, as far as it can tell: it leads, or has applied everything that it knows
 * to be committed.
 */
function isCurrentHere({ role, current, lastApplied, commitIndex }: GroupStatus): boolean {
  return role === 'leader' || (current && lastApplied === commitIndex);
}

/** Returns the future members of a group that is being changed. Undefined if it is not. */
function desiredJson(backend: ApiBackend, assignment: StreamAssignment, status: GroupStatus): object | undefined {
  const { reconfiguration, members } = assignment;
  if (reconfiguration === undefined) return undefined;
  const { numReplicas, placement } = assignedConfig(reconfiguration.origin);
  return {
    created: formatRfc3339(reconfiguration.startedUs),
    name: backend.clusterName,
    replicas: [...members].sort().map((name) => ({ name, peer: peerId(name) })),
    origin: { replicas: numReplicas, placement: placement && writeFields(PLACEMENT, placement) },
    status: status.role === 'leader' ? progressJson(backend, members, status) : undefined,
  };
}

function progressJson(backend: ApiBackend, members: readonly NodeId[], status: GroupStatus): object {
  const waiting = members.filter((member) => !status.voters.includes(member));
  if (waiting.some((member) => !backend.isUp(member))) {
    return { description: 'waiting for desired peers to come online', type: 'unavailable' };
  }
  if (waiting.length > 0) return { description: 'waiting for desired peers to catch up', type: 'catchup' };
  if (status.voters.length !== members.length) {
    return { description: 'waiting for the membership to change', type: 'membership' };
  }
  return { description: 'recording the members with the meta leader', type: 'meta' };
}

/** Fields of the answer that do not describe the stream itself. */
const ENVELOPE: ReadonlySet<string> = new Set(['type', 'total', 'offset', 'limit', 'alternates']);
const INFO_TYPE = 'io.nats.jetstream.api.v1.stream_info_response';

/**
 * Fetches the info of a stream from its leader, without paging and type. Several other answers have it as their body.
 * Undefined: there was no leader in time.
 */
export async function askForStreamInfo(
  backend: ApiBackend,
  assignment: StreamAssignment,
  timeoutMs: number,
  headers: Buffer = Buffer.alloc(0),
): Promise<Record<string, unknown> | undefined> {
  const subject = `$JS.API.STREAM.INFO.${assignment.name}`;
  const request = { account: assignment.account, subject, headers, body: Buffer.alloc(0) };
  const answer = await backend.askStreamLeader(assignment, request, timeoutMs);
  if (answer === undefined) return undefined;
  const info = JSON.parse(answer.body.toString()) as Record<string, unknown>;
  invariant(info['type'] === INFO_TYPE, `STREAM.INFO answered with ${String(info['type'])}`);
  if ('error' in info) return undefined;
  return Object.fromEntries(Object.entries(info).filter(([member]) => !ENVELOPE.has(member)));
}

/** Returns the stream and its mirrors, from each of which its messages can be read. Undefined if it has no mirrors. */
export function alternatesJson(backend: ApiBackend, assignment: StreamAssignment): readonly object[] | undefined {
  if (!backend.clustered) return undefined;
  const { account, name } = assignment;
  const mirrors = backend.catalogue.mirrorsOf(account, name);
  if (mirrors.length === 0) return undefined;
  const domain = backend.domain || undefined;
  return [name, ...mirrors.map((mirror) => mirror.name)].map((each) => ({
    name: each,
    domain,
    cluster: backend.clusterName,
  }));
}

/** Returns `mirror` or `sources`, with each origin's lag, silence and last error. Only the leader knows them. */
function originsJson({ stream, origins }: ApiStream): object {
  const infos = origins();
  if (infos.length === 0) return {};
  return stream.config.mirror === undefined ? { sources: infos.map(originJson) } : { mirror: originJson(infos[0]!) };
}

function originJson({ source, lag, activeMs, seq, error }: OriginInfo): object {
  const { name, external, filter_subject, subject_transforms } = writeFields(SOURCE, source);
  return {
    name,
    external,
    lag,
    seq: seq || undefined,
    active: activeMs === undefined ? NEVER_ACTIVE : msToNanos(activeMs),
    error: error && { code: error.code, err_code: error.errCode, description: error.description },
    filter_subject,
    subject_transforms,
  };
}
