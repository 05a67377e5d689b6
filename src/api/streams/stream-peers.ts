/**
 * Handles the calls that move a stream's replica away from a node: STREAM.PEER.REMOVE and STREAM.PEER.EVACUATE, and the
 * same calls for consumers.
 *
 * Differs from the reference server: removing and evacuating are the same here. Another node takes over the replica,
 * and replaces the old member as soon as it has caught up, even if the old one does not answer. A stream whose only
 * replica can't be reached stays where it is; the reference server would continue it elsewhere without its messages.
 */
import { text } from '../../base/api/api-decoder.ts';
import {
  BAD_REQUEST,
  CLUSTER_REQUIRED,
  CONSUMER_NOT_FOUND,
  PEER_NOT_A_MEMBER,
  PEER_REMAP_FAILED,
  STREAM_NOT_FOUND,
} from '../../base/api/api-errors.ts';
import type { ApiError } from '../../base/api/api-errors.ts';
import type { NodeId } from '../../base/brand.ts';
import type { StreamAssignment } from '../../cluster/index.ts';
import { decodeBody, failure, isEmptyBody, success } from '../call.ts';
import type { Answer, Call, Endpoint } from '../call.ts';
import { replaceMember } from './stream-members.ts';
import { peerId } from '../wire.ts';

const REQUEST = { rootType: 'JSApiStreamRemovePeerRequest', fields: { peer: text } } as const;

type Peer = { readonly ok: true; readonly peer: string } | { readonly ok: false; readonly error: ApiError };

function streamCall(subject: string, responseType: string): Endpoint {
  return { subject, responseType, answeredBy: 'metaLeader', handle: replacePeer };
}

export const STREAM_PEER_REMOVE = streamCall('STREAM.PEER.REMOVE.*', 'stream_remove_peer_response');
export const STREAM_PEER_EVACUATE = streamCall('STREAM.PEER.EVACUATE.*', 'stream_evacuate_peer_response');

async function replacePeer(call: Call): Promise<Answer> {
  const { backend, account, locks } = call;
  const asked = readPeer(call);
  if (!asked.ok) return failure(asked.error);
  return locks.run(account, async () => {
    await backend.cluster.meta.writer.barrier();
    const assignment = backend.catalogue.stream(account, call.args[0]!);
    if (assignment === undefined) return failure(STREAM_NOT_FOUND);
    const member = memberNamed(assignment, asked.peer);
    if (member === undefined) return failure(PEER_NOT_A_MEMBER);
    const replaced = await replaceMember(backend, assignment, member);
    return replaced.ok ? success({ success: true }) : failure(replaced.error);
  });
}

function readPeer(call: Call): Peer {
  if (!call.backend.clustered) return { ok: false, error: CLUSTER_REQUIRED };
  if (isEmptyBody(call.request.body)) return { ok: false, error: BAD_REQUEST };
  const body = decodeBody(call, REQUEST);
  if (!body.ok) return body;
  const { peer = '' } = body.value;
  return peer === '' ? { ok: false, error: BAD_REQUEST } : { ok: true, peer };
}

/** Finds a member by its name, or by the short name in answers. */
export function memberNamed(assignment: StreamAssignment, peer: string): NodeId | undefined {
  return assignment.members.find((member) => member === peer || peerId(member) === peer);
}

/** Makes an endpoint for a consumer. Consumers have no replicas of their own, so nothing can be moved. */
function consumerCall(subject: string, responseType: string): Endpoint {
  return {
    subject,
    responseType,
    answeredBy: 'streamLeader',
    precheck(call) {
      const asked = readPeer(call);
      return asked.ok ? undefined : asked.error;
    },
    handle(call) {
      if (call.consumers.info(call.args[1]!) === undefined) return failure(CONSUMER_NOT_FOUND);
      const asked = readPeer(call);
      if (!asked.ok) return failure(asked.error);
      return failure(memberNamed(call.assignment, asked.peer) === undefined ? PEER_NOT_A_MEMBER : PEER_REMAP_FAILED);
    },
  };
}

export const CONSUMER_PEER_REMOVE = consumerCall('CONSUMER.PEER.REMOVE.*.*', 'consumer_remove_peer_response');
export const CONSUMER_PEER_EVACUATE = consumerCall('CONSUMER.PEER.EVACUATE.*.*', 'consumer_evacuate_peer_response');
