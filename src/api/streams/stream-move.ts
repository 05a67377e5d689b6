/**
 * Handles ACCOUNT.STREAM.MOVE, which moves a stream to other nodes, and the calls that cancel a change of members:
 * STREAM.CANCEL_MOVE and ACCOUNT.STREAM.CANCEL_MOVE.
 */
import { list, text, strings } from '../../base/api/api-decoder.ts';
import {
  ACCOUNT_NOT_FOUND,
  CLUSTER_REQUIRED,
  NO_RECONFIGURATION,
  noSuitablePeers,
  NOT_A_CLUSTER_MEMBER,
  PEER_NOT_A_MEMBER,
  STREAM_NOT_FOUND,
} from '../../base/api/api-errors.ts';
import type { NodeId } from '../../base/brand.ts';
import type { StreamAssignment } from '../../cluster/index.ts';
import { decodeOptionalBody, failure } from '../call.ts';
import type { Answer, Call, Endpoint } from '../call.ts';
import { assignedConfig } from './stream-info-json.ts';
import { moveObstacle, newMembers, reassign, type Reassigned } from './stream-members.ts';
import { memberNamed } from './stream-peers.ts';
import { answerWithInfo } from './stream-request.ts';
import { findServer } from '../server-members.ts';

const MOVE_REQUEST = {
  rootType: 'JSApiMetaServerStreamMoveRequest',
  fields: { server: text, cluster: text, domain: text, tags: list(text) },
} as const;

/**
 * Makes an endpoint for a call that names an account. The system account may name any account, others only themselves.
 * All other calls get no answer.
 */
function accountCall(
  subject: string,
  responseType: string,
  handle: (call: Call, account: string, name: string) => Promise<Answer>,
): Endpoint {
  return {
    subject,
    responseType,
    answeredBy: 'metaLeader',
    fromSystemAccount: true,
    handle(call) {
      const [account, name] = call.args as [string, string];
      const isSystem = call.account === call.backend.systemAccount;
      if (!isSystem && account !== call.account) return { kind: 'raw', response: { kind: 'none' } };
      if (!call.backend.clustered) return failure(CLUSTER_REQUIRED);
      if (call.backend.accounts.get(account) === undefined) return failure(ACCOUNT_NOT_FOUND);
      return handle(call, account, name);
    },
  };
}

export const ACCOUNT_STREAM_MOVE = accountCall('ACCOUNT.STREAM.MOVE.*.*', 'stream_update_response', moveStream);

async function moveStream(call: Call, account: string, name: string): Promise<Answer> {
  const { backend, locks } = call;
  const body = decodeOptionalBody(call, MOVE_REQUEST);
  if (!body.ok) return failure(body.error);
  const { server = '', cluster = '', tags } = body.value;
  const moved = await locks.run(account, async (): Promise<Reassigned> => {
    await backend.cluster.meta.writer.barrier();
    if (server !== '' && findServer(backend, server) === undefined) return { ok: false, error: NOT_A_CLUSTER_MEMBER };
    const assignment = backend.catalogue.stream(account, name);
    if (assignment === undefined) return { ok: false, error: STREAM_NOT_FOUND };
    const source = server === '' ? anyMember(call, assignment) : memberNamed(assignment, server);
    if (source === undefined) return { ok: false, error: PEER_NOT_A_MEMBER };
    const obstacle = await moveObstacle(backend, assignment);
    if (obstacle !== undefined) return { ok: false, error: obstacle };
    return moveAway(call, assignment, source, { cluster, tags: strings(tags) });
  });
  return moved.ok ? answerWithInfo(call, moved.assignment, {}) : failure(moved.error);
}

/** Chooses a member to replace, if possible a follower, because that disturbs the stream least. */
function anyMember({ backend }: Call, assignment: StreamAssignment): NodeId | undefined {
  const leader = backend.cluster.leaders.leaderOf(assignment.group);
  return assignment.members.find((member) => member !== leader) ?? assignment.members[0];
}

/**
 * Moves the replica on `source` to another node. The placement in the request applies only to this move; the stream
 * keeps its own.
 */
async function moveAway(
  { backend }: Call,
  assignment: StreamAssignment,
  source: NodeId,
  wanted: { readonly cluster: string; readonly tags: readonly string[] },
): Promise<Reassigned> {
  const config = assignedConfig(assignment);
  const isAsked = wanted.cluster !== '' || wanted.tags.length > 0;
  const placement = isAsked ? wanted : config.placement;
  const found = await newMembers(backend, assignment, config, { without: [source], placement });
  if (!found.ok) return found;
  return reassign(backend, assignment, config, found.members);
}

export const ACCOUNT_STREAM_CANCEL_MOVE = accountCall(
  'ACCOUNT.STREAM.CANCEL_MOVE.*.*',
  'stream_cancel_move_response',
  cancel,
);

export const STREAM_CANCEL_MOVE: Endpoint = {
  subject: 'STREAM.CANCEL_MOVE.*',
  responseType: 'stream_cancel_move_response',
  answeredBy: 'metaLeader',
  handle: (call) => (call.backend.clustered ? cancel(call, call.account, call.args[0]!) : failure(CLUSTER_REQUIRED)),
};

async function cancel(call: Call, account: string, name: string): Promise<Answer> {
  const { backend, locks } = call;
  const cancelled = await locks.run(account, async (): Promise<Reassigned> => {
    await backend.cluster.meta.writer.barrier();
    const assignment = backend.catalogue.stream(account, name);
    if (assignment === undefined) return { ok: false, error: STREAM_NOT_FOUND };
    if (assignment.reconfiguration === undefined) return { ok: false, error: NO_RECONFIGURATION };
    const { origin } = assignment.reconfiguration;
    const gone = origin.members.find((node) => backend.catalogue.wasRemoved(node));
    if (gone !== undefined) return { ok: false, error: noSuitablePeers(`${gone} was removed from the cluster`) };
    const { numReplicas, placement } = assignedConfig(origin);
    return reassign(backend, assignment, { ...assignedConfig(assignment), numReplicas, placement }, origin.members);
  });
  return cancelled.ok ? answerWithInfo(call, cancelled.assignment, {}) : failure(cancelled.error);
}
