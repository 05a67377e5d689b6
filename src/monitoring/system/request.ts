/**
 * Parses requests to system services: which servers should answer, and the options of the requested document. Some
 * options have other names than the same document's HTTP parameters.
 */
import type { ServerOptions } from '../../config/index.ts';
import { BadRequest, list, text } from '../request-fields.ts';

/** HTTP parameter names by option names, where they differ. */
const PARAMETERS: Readonly<Record<string, string>> = {
  account: 'acc',
  consumer: 'consumers',
  direct_consumer: 'direct-consumers',
  leader_only: 'leader-only',
  stream_leader_only: 'stream-leader-only',
  subscriptions: 'subs',
  include_unused: 'unused',
};
/** Documents whose options have the same names as their HTTP parameters. */
const SAME_NAMES = new Set(['HEALTHZ']);
const CONNECTION_STATES = ['open', 'closed', 'all'];
const FILTERS = new Set(['server_name', 'cluster', 'host', 'exact_match', 'tags', 'domain']);

type Body = Readonly<Record<string, unknown>>;

/** An empty body counts as an empty object. @throws {BadRequest} */
export function parseBody(payload: Buffer): Body {
  if (payload.length === 0) return {};
  let parsed: unknown;
  try {
    parsed = JSON.parse(payload.toString('utf8'));
  } catch (error) {
    throw new BadRequest(error instanceof Error ? error.message : 'invalid JSON');
  }
  if (parsed === null) return {};
  if (typeof parsed !== 'object' || Array.isArray(parsed)) throw new BadRequest('the request must be a JSON object');
  return parsed as Body;
}

/** True if this server should answer the request. @throws {BadRequest} */
export function isMeant(body: Body, server: { readonly name: string; readonly options: ServerOptions }): boolean {
  const { options } = server;
  const exact = body['exact_match'] === true;
  const matches = (key: string, own: string): boolean => {
    const wanted = text(body, key);
    return wanted === '' || (exact ? own === wanted : own.includes(wanted));
  };
  const tags = list(body, 'tags').map((tag) => tag.toLowerCase());
  const ownTags = new Set(options.serverTags.map((tag) => tag.toLowerCase()));
  const domain = text(body, 'domain');
  return (
    matches('server_name', server.name) &&
    matches('cluster', options.clusterName ?? '') &&
    matches('host', options.host) &&
    tags.every((tag) => ownTags.has(tag)) &&
    (domain === '' || domain === options.jetStream?.domain)
  );
}

/** True if the caller wants to learn which servers should answer. With filters, no single server knows that. */
export function asksForMembers(body: Body): boolean {
  return body['millrace_members'] === true && !Object.keys(body).some((key) => FILTERS.has(key));
}

/** Converts the options to the document's HTTP parameters. @throws {BadRequest} */
export function parametersOf(document: string, body: Body): URLSearchParams {
  const parameters = new URLSearchParams();
  for (const [key, value] of Object.entries(body)) {
    if (FILTERS.has(key) || value === null) continue;
    if (typeof value !== 'string' && typeof value !== 'number' && typeof value !== 'boolean') {
      throw new BadRequest(`"${key}" must be a text, a number or a boolean`);
    }
    const name = SAME_NAMES.has(document) ? key : (PARAMETERS[key] ?? key);
    if (name === 'state' && typeof value === 'number') parameters.set(name, CONNECTION_STATES[value] ?? String(value));
    else parameters.set(name, String(value));
  }
  if (body['subscriptions_detail'] === true) parameters.set('subs', 'detail');
  return parameters;
}
