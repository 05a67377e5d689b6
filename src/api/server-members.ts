/**
 * Handles the operator's calls about servers: SERVER.REMOVE, SERVER.EVACUATE and META.RESCUE.
 *
 * Differs from the reference server: META.RESCUE is refused. It reduces the meta group's quorum without the group's
 * consent. If both halves of a divided cluster were rescued, both would continue, each with its own catalogue.
 */
import { int, text } from '../base/api/api-decoder.ts';
import { BAD_REQUEST, CLUSTER_REQUIRED, NOT_A_CLUSTER_MEMBER, rescueRefused } from '../base/api/api-errors.ts';
import type { NodeId } from '../base/brand.ts';
import { reportIfBug } from '../base/caught-bugs.ts';
import type { ApiBackend } from './backend.ts';
import { decodeBody, failure, isEmptyBody, success } from './call.ts';
import type { Answer, Call, Endpoint } from './call.ts';
import { replaceMember } from './streams/stream-members.ts';
import { peerId } from './wire.ts';

const REQUEST = { rootType: 'JSApiMetaServerRemoveRequest', fields: { peer: text, peer_id: text } } as const;
const RESCUE_REQUEST = { rootType: 'JSApiMetaRescueRequest', fields: { quorum_needed: int } } as const;

function serverCall(
  subject: string,
  responseType: string,
  carryOut: (call: Call, server: NodeId) => Promise<void>,
): Endpoint {
  return {
    subject,
    responseType,
    answeredBy: 'metaLeader',
    systemOnly: true,
    async handle(call): Promise<Answer> {
      const { backend, request } = call;
      if (!backend.clustered) return failure(CLUSTER_REQUIRED);
      if (isEmptyBody(request.body)) return failure(BAD_REQUEST);
      const body = decodeBody(call, REQUEST);
      if (!body.ok) return failure(body.error);
      await backend.cluster.meta.writer.barrier();
      const { peer = '', peer_id: id = '' } = body.value;
      const server = findServer(backend, peer) ?? findServer(backend, id);
      if (server === undefined) return failure(NOT_A_CLUSTER_MEMBER);
      await carryOut(call, server);
      return success({ success: true });
    },
  };
}

/** Finds a server by its name, or by the short name in answers. */
export function findServer(backend: ApiBackend, name: string): NodeId | undefined {
  return backend.catalogue.nodes().find((node) => node === name || peerId(node) === name);
}

/** Removes a server. The meta leader then moves the server's streams to other servers. */
export const SERVER_REMOVE = serverCall('SERVER.REMOVE', 'meta_server_remove_response', async ({ backend }, server) => {
  await backend.removeNode(server);
});

export const SERVER_EVACUATE = serverCall('SERVER.EVACUATE', 'meta_server_evacuate_response', (call, server) => {
  void evacuate(call, server);
  return Promise.resolve();
});

/**
 * Moves all streams away from the server, one after the other and in order with other changes of their accounts. A
 * stream stays if no other server has room for it.
 */
async function evacuate({ backend, locks }: Call, server: NodeId): Promise<void> {
  const { catalogue } = backend;
  for (const account of catalogue.accounts()) {
    for (const { name } of catalogue.streams(account)) {
      const move = async (): Promise<void> => {
        const assignment = catalogue.stream(account, name);
        if (assignment?.members.includes(server) === true) await replaceMember(backend, assignment, server);
      };
      // There is a new meta leader. The operator can see what is left, and repeat the call.
      await locks.run(account, move).catch(reportIfBug);
    }
  }
}

export const META_RESCUE: Endpoint = {
  subject: 'META.RESCUE',
  responseType: 'meta_rescue_response',
  answeredBy: 'metaLeader',
  systemOnly: true,
  handle(call) {
    if (isEmptyBody(call.request.body)) return failure(BAD_REQUEST);
    const body = decodeBody(call, RESCUE_REQUEST);
    return failure(body.ok ? rescueRefused('not supported by this server') : body.error);
  },
};
