/**
 * Changes which nodes hold a stream: chooses the nodes, and makes the change to the catalogue that starts the move. All
 * calls that scale or move streams use it.
 */
import { waitUntil } from '../../base/concurrency/wait-until.ts';
import {
  JETSTREAM_UNAVAILABLE,
  noSuitablePeers,
  PEER_REMAP_FAILED,
  RECONFIGURATION_IN_PROGRESS,
  MOVE_IN_PROGRESS,
  STREAM_NOT_FOUND,
} from '../../base/api/api-errors.ts';
import type { ApiError } from '../../base/api/api-errors.ts';
import type { NodeId } from '../../base/brand.ts';
import type { PlacementWish, StreamAssignment } from '../../cluster/index.ts';
import type { StreamConfig } from '../../stream/index.ts';
import type { ApiBackend } from '../backend.ts';
import { SCALE_DOWN_CHECK_MS, SCALE_DOWN_WAIT_MS, STANDING_TIMEOUT_MS } from '../time-limits.ts';
import { askForStreamInfo, assignedConfig } from './stream-info-json.ts';
import { plainConfig } from './stream-request.ts';

export type NewMembers =
  | { readonly ok: true; readonly members: readonly NodeId[] }
  | { readonly ok: false; readonly error: ApiError };

export type Reassigned =
  | { readonly ok: true; readonly assignment: StreamAssignment }
  | { readonly ok: false; readonly error: ApiError };

interface ReplicaStanding {
  readonly name: NodeId;
  readonly current: boolean;
  readonly offline?: boolean;
  readonly lag?: number;
}

/** Returns which change of a stream's members is in progress. */
function reconfigurationOf(assignment: StreamAssignment): 'none' | 'move' | 'scale' {
  const { reconfiguration } = assignment;
  if (reconfiguration === undefined) return 'none';
  const { numReplicas } = assignedConfig(reconfiguration.origin);
  return numReplicas === assignedConfig(assignment).numReplicas ? 'move' : 'scale';
}

/**
 * Like `reconfigurationOf`, but first lets a reduction of the replicas end. That copies no data, so clients take it to be
 * done when its call is answered.
 */
export async function lastingReconfiguration(
  { catalogue, runtime }: ApiBackend,
  assignment: StreamAssignment,
): Promise<ReturnType<typeof reconfigurationOf>> {
  const untilMs = runtime.monotonicMs() + SCALE_DOWN_WAIT_MS;
  let latest = assignment;
  const hasEnded = (): boolean => !isScalingDown((latest = catalogue.streamOfGroup(assignment.group) ?? latest));
  if (isScalingDown(assignment)) await waitUntil(runtime, hasEnded, { pollMs: SCALE_DOWN_CHECK_MS, untilMs });
  return reconfigurationOf(latest);
}

function isScalingDown({ reconfiguration, members }: StreamAssignment): boolean {
  return reconfiguration !== undefined && members.length < reconfiguration.origin.members.length;
}

/** Returns why a stream can't be moved now. Undefined: it can. */
export async function moveObstacle(backend: ApiBackend, assignment: StreamAssignment): Promise<ApiError | undefined> {
  const underWay = await lastingReconfiguration(backend, assignment);
  if (underWay === 'move') return MOVE_IN_PROGRESS;
  return underWay === 'scale' ? RECONFIGURATION_IN_PROGRESS : undefined;
}

/**
 * Chooses the nodes that will hold the stream with `config`. Of the present ones the leader is preferred, then those
 * that are up to date; the first `replicas` of them stay as long as they are suitable. Without a leader the call fails,
 * because only a leader, or the survivor of two voters, can change the members of the group.
 */
export async function newMembers(
  backend: ApiBackend,
  assignment: StreamAssignment,
  config: StreamConfig,
  wish: { readonly without?: readonly NodeId[]; readonly placement?: PlacementWish['placement'] } = {},
): Promise<NewMembers> {
  const { without = [], placement = config.placement } = wish;
  const standing = (await membersByStanding(backend, assignment)) ?? survivorOf(backend, assignment, without);
  if (standing === undefined) return { ok: false, error: JETSTREAM_UNAVAILABLE };
  const { numReplicas: replicas, storage, maxBytes } = config;
  const keep = standing.filter((node) => assignment.members.includes(node) && !without.includes(node));
  const placed = backend.cluster.meta.writer.place({ replicas, storage, maxBytes, placement, keep, without });
  if (placed.kind === 'noPeers') return { ok: false, error: noSuitablePeers(placed.reason) };
  return { ok: true, members: placed.members };
}

/** Returns the present members of the group, the best first. Undefined: there is no leader that knows. */
async function membersByStanding(backend: ApiBackend, assignment: StreamAssignment): Promise<NodeId[] | undefined> {
  const info = await askForStreamInfo(backend, assignment, STANDING_TIMEOUT_MS);
  if (info === undefined) return undefined;
  const { leader, replicas = [] } = info['cluster'] as { leader: NodeId; replicas?: readonly ReplicaStanding[] };
  const rank = ({ current, offline = false, lag = 0 }: ReplicaStanding): number =>
    offline ? Infinity : current ? 0 : 1 + lag;
  const others = [...replicas].sort((a, b) => compare(rank(a), rank(b)));
  return [leader, ...others.map(({ name }) => name)];
}

/** Returns the one of two members that stays, if the other is `leaving` because it was removed from the cluster. */
function survivorOf(
  backend: ApiBackend,
  { members, reconfiguration }: StreamAssignment,
  leaving: readonly NodeId[],
): NodeId[] | undefined {
  const [survivor, ...others] = members.filter((node) => !backend.catalogue.wasRemoved(node));
  if (members.length !== 2 || reconfiguration !== undefined || survivor === undefined || others.length > 0)
    return undefined;
  return leaving.length > 0 && !leaving.includes(survivor) && backend.isUp(survivor) ? [survivor] : undefined;
}

/** Compares two ranks. Subtracting them would not work: both may be infinite. */
function compare(a: number, b: number): number {
  return a === b ? 0 : a < b ? -1 : 1;
}

/** Starts moving a stream's replica from `node` to another node. */
export async function replaceMember(
  backend: ApiBackend,
  assignment: StreamAssignment,
  node: NodeId,
  placement?: PlacementWish['placement'],
): Promise<Reassigned> {
  const config = assignedConfig(assignment);
  const found = await newMembers(backend, assignment, config, {
    without: [node],
    placement: placement ?? config.placement,
  });
  if (!found.ok) return { ok: false, error: PEER_REMAP_FAILED };
  return reassign(backend, assignment, config, found.members);
}

export async function reassign(
  backend: ApiBackend,
  assignment: StreamAssignment,
  config: StreamConfig,
  members: readonly NodeId[],
): Promise<Reassigned> {
  const { account, name, revision } = assignment;
  const result = await backend.cluster.meta.writer.change({
    kind: 'updateStream',
    account,
    name,
    config: plainConfig(config),
    members,
    expectedRevision: revision,
  });
  switch (result.kind) {
    case 'applied':
      return { ok: true, assignment: result.assignment };
    case 'notFound':
      return { ok: false, error: STREAM_NOT_FOUND };
    case 'conflict':
    case 'noPeers':
      // Another meta leader has changed the stream meanwhile. The client's next attempt uses its new state.
      return { ok: false, error: JETSTREAM_UNAVAILABLE };
  }
}
