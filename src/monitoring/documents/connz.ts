/** Builds the monitoring document `/connz`: clients and leaf links, sorted and paginated. */
import { signedUserJson } from '../../base/logins/signed-user.ts';
import { subjectsCollide } from '../../base/matching/subjects.ts';
import { accountTitle } from './account-titles.ts';
import { LazyList } from '../document-text.ts';
import { formatRtt, formatTime, formatUptime, unlessEmpty } from '../format.ts';
import { BadParameter, cut, type Query } from '../query.ts';
import type { ClientCertificate } from '../../server/index.ts';
import type { ConnectionFacts } from '../connection-facts.ts';
import type { MonitoringSources } from '../sources.ts';
import { subscriptionFields } from './subscription-list.ts';

const DEFAULT_ACCOUNT = '$G';

type Order = (a: ConnectionFacts, b: ConnectionFacts, nowUs: number) => number;

const descending =
  (key: (connection: ConnectionFacts) => number): Order =>
  (a, b) =>
    key(b) - key(a);

const byReason: Order = (a, b) => compareText(a.closed?.reason ?? '', b.closed?.reason ?? '');

function uptimeUs({ startUs, closed }: ConnectionFacts, nowUs: number): number {
  return (closed?.atUs ?? nowUs) - startUs;
}

function compareText(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

const ORDERS: Readonly<Record<string, Order>> = {
  cid: (a, b) => a.cid - b.cid,
  start: (a, b) => a.startUs - b.startUs,
  subs: descending((connection) => connection.subscriptionCount),
  pending: descending((connection) => connection.pendingBytes),
  msgs_to: descending((connection) => connection.outMsgs),
  msgs_from: descending((connection) => connection.inMsgs),
  bytes_to: descending((connection) => connection.outBytes),
  bytes_from: descending((connection) => connection.inBytes),
  last: descending((connection) => connection.lastActivityUs),
  // The longest idle connections come first.
  idle: (a, b) => a.lastActivityUs - b.lastActivityUs,
  // The youngest connections come first.
  uptime: (a, b, nowUs) => uptimeUs(a, nowUs) - uptimeUs(b, nowUs),
  rtt: descending((connection) => connection.rttUs ?? 0),
  stop: descending((connection) => connection.closed?.atUs ?? 0),
  reason: byReason,
};

/** Chooses connections by the names in a list of open jobs (base/api/open-jobs.ts), with commas between them. */
const WORKERS = 'millrace_workers';
const CLOSED_ONLY = new Set(['stop', 'reason']);

/** @throws {BadParameter} */
export function connz(sources: MonitoringSources, query: Query) {
  const nowUs = sources.nowUs();
  const titleOf = (account: string): string => accountTitle(sources, account);
  const options = { auth: query.boolean('auth') ? titleOf : undefined, subs: query.detail('subs') };
  const cid = query.id('cid');
  const page = cid > 0 ? { offset: 0, limit: 1 } : query.page();
  const matching = select(sources, query, cid);
  const shown = cut(withInterest(matching, query), page);
  return {
    server_id: sources.identity.serverId,
    now: formatTime(nowUs),
    num_connections: shown.length,
    total: matching.length,
    offset: page.offset,
    limit: page.limit,
    connections: LazyList.of(shown, (connection) => ({
      ...describe(connection, nowUs, options),
      ...(query.text(WORKERS) !== '' && { millrace_worker: sources.workerName(connection.cid) }),
    })),
  };
}

function select(sources: MonitoringSources, query: Query, cid: number): readonly ConnectionFacts[] {
  const state = readState(query);
  const order = readOrder(query, state);
  const nowUs = sources.nowUs();
  const [user, account, mqttClient] = [query.text('user'), query.text('acc'), query.text('mqtt_client')];
  const workers = query.text(WORKERS) === '' ? undefined : new Set(query.text(WORKERS).split(','));
  const all = [
    ...(state === 'closed' ? [] : [...sources.connections(), ...sources.leafConnections()]),
    ...(state === 'open' ? [] : sources.closedConnections()),
  ];
  return all
    .filter(
      (connection) =>
        (cid === 0 || connection.cid === cid) &&
        workers?.has(sources.workerName(connection.cid) ?? '') !== false &&
        (user === '' || connection.user === user) &&
        (account === '' || connection.account === account) &&
        (mqttClient === '' || connection.mqttClient === mqttClient),
    )
    .sort((a, b) => order(a, b, nowUs));
}

/** Keeps the connections with a subscription that shares a subject with `filter_subject`. */
function withInterest(connections: readonly ConnectionFacts[], query: Query): readonly ConnectionFacts[] {
  const filter = query.text('filter_subject');
  if (filter === '' || filter === '>') return connections;
  if (query.text('acc') === '') throw new BadParameter('filter by subject only valid with account filtering');
  return connections.filter((each) => each.subscriptions().some(({ subject }) => subjectsCollide(subject, filter)));
}

function readState(query: Query): 'open' | 'closed' | 'any' {
  const state = query.text('state').toLowerCase();
  if (state === '' || state === 'open') return 'open';
  if (state === 'closed') return 'closed';
  if (state === 'any' || state === 'all') return 'any';
  throw new BadParameter(`Error decoding state for ${query.text('state')}`);
}

function readOrder(query: Query, state: 'open' | 'closed' | 'any'): Order {
  const name = query.text('sort') === '' ? 'cid' : query.text('sort');
  const order = Object.hasOwn(ORDERS, name) ? ORDERS[name] : undefined;
  if (order === undefined) throw new BadParameter(`invalid sorting option: ${name}`);
  if (CLOSED_ONLY.has(name) && state !== 'closed') {
    throw new BadParameter(`sort by ${name} only valid on closed connections`);
  }
  return order;
}

function describe(
  connection: ConnectionFacts,
  nowUs: number,
  options: {
    /** If set, the client's identity is included, with the title of its account. */
    readonly auth: ((account: string) => string) | undefined;
    readonly subs: 'none' | 'list' | 'detail';
  },
) {
  const endUs = connection.closed?.atUs ?? nowUs;
  return {
    cid: connection.cid,
    kind: connection.type === undefined ? 'Leafnode' : 'Client',
    type: connection.type,
    ip: connection.ip,
    port: connection.port,
    start: formatTime(connection.startUs),
    last_activity: formatTime(connection.lastActivityUs),
    ...(connection.closed === undefined
      ? {}
      : { stop: formatTime(connection.closed.atUs), reason: connection.closed.reason }),
    ...(connection.rttUs === undefined ? {} : { rtt: formatRtt(connection.rttUs) }),
    uptime: formatUptime(uptimeUs(connection, nowUs)),
    idle: formatUptime(endUs - connection.lastActivityUs),
    pending_bytes: connection.pendingBytes,
    in_msgs: connection.inMsgs,
    out_msgs: connection.outMsgs,
    in_bytes: connection.inBytes,
    out_bytes: connection.outBytes,
    ...unlessEmpty('stalls', connection.stalls),
    subscriptions: connection.subscriptionCount,
    ...unlessEmpty('name', connection.name),
    ...unlessEmpty('lang', connection.lang),
    ...unlessEmpty('version', connection.version),
    ...securityFields(connection.security),
    ...subscriptionFields(connection, options.subs),
    ...unlessEmpty('mqtt_client', connection.mqttClient),
    ...(options.auth ? authFields(connection, options.auth(connection.account)) : {}),
  };
}

function securityFields(security: ConnectionFacts['security']) {
  if (security === undefined) return {};
  const { version, cipherSuite, first } = security;
  return { tls_version: version, tls_cipher_suite: cipherSuite, ...unlessEmpty('tls_first', first) };
}

function authFields(connection: ConnectionFacts, title: string) {
  return {
    ...unlessEmpty('authorized_user', connection.user),
    ...(connection.account === DEFAULT_ACCOUNT ? {} : { account: connection.account }),
    ...signedUserJson(connection.signed),
    name_tag: title,
    ...certificateFields(connection.security?.certificate),
  };
}

function certificateFields(certificate: ClientCertificate | undefined) {
  if (certificate === undefined) return {};
  const { subject, keyDigest, digest } = certificate;
  return { tls_peer_certs: [{ subject, spki_sha256: keyDigest, cert_sha256: digest }] };
}
