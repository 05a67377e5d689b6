/**
 * Handles the three LEADER.STEPDOWN calls, which move leadership to another member, to the preferred one if possible.
 */
import { list, struct, text, strings } from '../base/api/api-decoder.ts';
import { CLUSTER_REQUIRED, CONSUMER_NOT_FOUND, noSuitablePeers } from '../base/api/api-errors.ts';
import type { ApiError } from '../base/api/api-errors.ts';
import type { NodeId } from '../base/brand.ts';
import { reportIfBug } from '../base/caught-bugs.ts';
import { hasTag } from '../cluster/index.ts';
import type { ApiBackend } from './backend.ts';
import { decodeOptionalBody, failure, success } from './call.ts';
import type { Answer, Call, Endpoint, StreamCall } from './call.ts';

const REQUEST = {
  rootType: 'JSApiLeaderStepdownRequest',
  fields: { placement: struct('Placement', { cluster: text, tags: list(text), preferred: text }) },
} as const;

const NO_REPLACEMENT = noSuitablePeers('no replacement peer connected');

type Successor =
  | { readonly ok: true; readonly node: NodeId | undefined }
  | { readonly ok: false; readonly error: ApiError };

const needsCluster = (call: Call): ApiError | undefined => (call.backend.clustered ? undefined : CLUSTER_REQUIRED);

export const STREAM_LEADER_STEPDOWN: Endpoint = {
  subject: 'STREAM.LEADER.STEPDOWN.*',
  responseType: 'stream_leader_stepdown_response',
  answeredBy: 'streamLeader',
  precheck: needsCluster,
  handle: stepDownStream,
};

/** Consumers always have the same leader as their stream, so the stream's leader steps down. */
export const CONSUMER_LEADER_STEPDOWN: Endpoint = {
  subject: 'CONSUMER.LEADER.STEPDOWN.*.*',
  responseType: 'consumer_leader_stepdown_response',
  answeredBy: 'streamLeader',
  precheck: needsCluster,
  handle: (call) =>
    call.consumers.info(call.args[1]!) === undefined ? failure(CONSUMER_NOT_FOUND) : stepDownStream(call),
};

export const META_LEADER_STEPDOWN: Endpoint = {
  subject: 'META.LEADER.STEPDOWN',
  responseType: 'meta_leader_stepdown_response',
  answeredBy: 'metaLeader',
  systemOnly: true,

  handle(call) {
    const { backend } = call;
    if (!backend.clustered) return failure(CLUSTER_REQUIRED);
    const successor = chooseSuccessor(call, backend.catalogue.nodes());
    if (!successor.ok) return failure(successor.error);
    return begin(() => backend.transferMetaLeadership(successor.node));
  },
};

function stepDownStream(call: StreamCall): Answer {
  const successor = chooseSuccessor(call, call.assignment.members);
  if (!successor.ok) return failure(successor.error);
  if (call.assignment.members.length === 1) return success({ success: true });
  call.backend.balancer.operatorChooses(call.assignment, call.stream.status.term);
  return begin(() => call.stream.transferLeadership(successor.node));
}

/** Starts the transfer. The answer does not wait for the new leader. */
function begin(transfer: () => Promise<boolean>): Answer {
  // The transfer failed, or there already is another leader. The group keeps the leader that it has.
  transfer().catch(reportIfBug);
  return success({ success: true });
}

/** Chooses the next leader from the group's members. `undefined` means any of them, if the request has no wish. */
function chooseSuccessor(call: Call, candidates: readonly NodeId[]): Successor {
  const body = decodeOptionalBody(call, REQUEST);
  if (!body.ok) return body;
  const { backend } = call;
  const { preferred = '', cluster = '', tags } = body.value.placement ?? {};
  if (preferred !== '') return preferredSuccessor(backend, candidates, preferred);
  const wanted = strings(tags);
  if (cluster === '' && wanted.length === 0) return { ok: true, node: undefined };
  const fitting = backend.cluster
    .nodes()
    .filter(({ node, up }) => up && node !== backend.node && candidates.includes(node))
    .filter(({ node }) => backend.cluster.host.fitness.whyUnfit(node) === undefined)
    .find((info) => wanted.every((tag) => hasTag(info, tag)));
  if (fitting === undefined || (cluster !== '' && cluster !== backend.clusterName)) {
    return { ok: false, error: NO_REPLACEMENT };
  }
  return { ok: true, node: fitting.node };
}

function preferredSuccessor(backend: ApiBackend, candidates: readonly NodeId[], preferred: string): Successor {
  const node = candidates.find((candidate) => candidate === preferred);
  const shown = JSON.stringify(preferred);
  if (node === undefined) return { ok: false, error: noSuitablePeers(`preferred server ${shown} not known`) };
  if (node === backend.node) {
    return { ok: false, error: noSuitablePeers(`preferred server ${shown} is already leader`) };
  }
  const cause = backend.cluster.host.fitness.whyUnfit(node);
  if (cause !== undefined)
    return { ok: false, error: noSuitablePeers(`preferred server ${shown} is unfit to lead: ${cause}`) };
  return backend.isUp(node) ? { ok: true, node } : { ok: false, error: NO_REPLACEMENT };
}
