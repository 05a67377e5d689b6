/** Lists all JetStream API calls, and finds the one that matches a request's subject. */
import { ACCOUNT_INFO } from './account-info.ts';
import { ACCOUNT_PURGE } from './account-purge.ts';
import type { ApiRequest } from './backend.ts';
import type { Endpoint } from './call.ts';
import {
  CONSUMER_CREATE,
  CONSUMER_CREATE_FILTERED,
  CONSUMER_CREATE_NAMED,
  CONSUMER_DURABLE_CREATE,
} from './consumers/consumer-create.ts';
import { CONSUMER_DELETE } from './consumers/consumer-delete.ts';
import { CONSUMER_INFO } from './consumers/consumer-info.ts';
import { CONSUMER_PAUSE } from './consumers/consumer-pause.ts';
import { CONSUMER_LIST } from './consumers/consumer-list.ts';
import { CONSUMER_NAMES } from './consumers/consumer-names.ts';
import { CONSUMER_UNPIN } from './consumers/consumer-unpin.ts';
import { CONSUMER_REDRIVE } from './consumers/consumer-redrive.ts';
import { CONSUMER_RESET } from './consumers/consumer-reset.ts';
import { DIRECT_GET, DIRECT_GET_LAST } from './messages/direct-get.ts';
import { MESSAGE_DELETE } from './messages/message-delete.ts';
import { MESSAGE_GET } from './messages/message-get.ts';
import { META_RESCUE, SERVER_EVACUATE, SERVER_REMOVE } from './server-members.ts';
import { CONSUMER_LEADER_STEPDOWN, META_LEADER_STEPDOWN, STREAM_LEADER_STEPDOWN } from './stepdown.ts';
import { STREAM_CREATE } from './streams/stream-create.ts';
import { STREAM_DELETE } from './streams/stream-delete.ts';
import { STREAM_INFO } from './streams/stream-info.ts';
import { STREAM_LIST } from './streams/stream-list.ts';
import { ACCOUNT_STREAM_CANCEL_MOVE, ACCOUNT_STREAM_MOVE, STREAM_CANCEL_MOVE } from './streams/stream-move.ts';
import { STREAM_NAMES } from './streams/stream-names.ts';
import {
  CONSUMER_PEER_EVACUATE,
  CONSUMER_PEER_REMOVE,
  STREAM_PEER_EVACUATE,
  STREAM_PEER_REMOVE,
} from './streams/stream-peers.ts';
import { STREAM_PURGE } from './streams/stream-purge.ts';
import { STREAM_RESTORE } from './streams/stream-restore.ts';
import { STREAM_SNAPSHOT } from './streams/stream-snapshot.ts';
import { STREAM_UPDATE } from './streams/stream-update.ts';

const API_PREFIX = '$JS.API.';

export const ENDPOINTS: readonly Endpoint[] = [
  ACCOUNT_INFO,
  ACCOUNT_PURGE,
  STREAM_CREATE,
  STREAM_UPDATE,
  STREAM_INFO,
  STREAM_NAMES,
  STREAM_LIST,
  STREAM_DELETE,
  STREAM_PURGE,
  STREAM_SNAPSHOT,
  STREAM_RESTORE,
  MESSAGE_GET,
  MESSAGE_DELETE,
  DIRECT_GET,
  DIRECT_GET_LAST,
  STREAM_LEADER_STEPDOWN,
  META_LEADER_STEPDOWN,
  CONSUMER_CREATE,
  CONSUMER_CREATE_NAMED,
  CONSUMER_CREATE_FILTERED,
  CONSUMER_DURABLE_CREATE,
  CONSUMER_INFO,
  CONSUMER_PAUSE,
  CONSUMER_NAMES,
  CONSUMER_LIST,
  CONSUMER_DELETE,
  CONSUMER_REDRIVE,
  CONSUMER_RESET,
  CONSUMER_UNPIN,
  CONSUMER_LEADER_STEPDOWN,
  STREAM_PEER_REMOVE,
  STREAM_PEER_EVACUATE,
  CONSUMER_PEER_REMOVE,
  CONSUMER_PEER_EVACUATE,
  STREAM_CANCEL_MOVE,
  ACCOUNT_STREAM_MOVE,
  ACCOUNT_STREAM_CANCEL_MOVE,
  SERVER_REMOVE,
  SERVER_EVACUATE,
  META_RESCUE,
];

const PATTERNS = ENDPOINTS.map((endpoint) => ({ endpoint, tokens: endpoint.subject.split('.') }));

export interface FoundEndpoint {
  readonly endpoint: Endpoint;
  readonly args: readonly string[];
}

/** A request with the endpoint that its subject names. */
export type RoutedRequest = ApiRequest & FoundEndpoint;

/** Returns undefined if there is no such call. It gets no answer. */
export function routed(request: ApiRequest): RoutedRequest | undefined {
  const found = findEndpoint(request.subject);
  return found && { ...request, ...found };
}

/** True if the call may go to the next leader although the previous one may have carried it out. */
export function mayRepeat({ endpoint }: FoundEndpoint): boolean {
  return endpoint.onlyReads === true || endpoint.idempotent === true;
}

/** Returns undefined if there is no such call. */
export function findEndpoint(subject: string): FoundEndpoint | undefined {
  if (!subject.startsWith(API_PREFIX)) return undefined;
  const tokens = subject.slice(API_PREFIX.length).split('.');
  for (const pattern of PATTERNS) {
    if (pattern.tokens[0] !== tokens[0]) continue;
    const args = matchTokens(pattern.tokens, tokens);
    if (args !== undefined) return { endpoint: pattern.endpoint, args };
  }
  return undefined;
}

function matchTokens(pattern: readonly string[], tokens: readonly string[]): string[] | undefined {
  const args: string[] = [];
  for (let index = 0; index < pattern.length; index++) {
    const expected = pattern[index];
    const token = tokens[index];
    if (token === undefined || token === '') return undefined;
    if (expected === '>') return [...args, tokens.slice(index).join('.')];
    if (expected === '*') args.push(token);
    else if (expected !== token) return undefined;
  }
  return tokens.length === pattern.length ? args : undefined;
}
