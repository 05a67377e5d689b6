/**
 * Parses the `leafnodes` block: which servers may connect to this one as leaf nodes, and to which servers this one
 * connects.
 */
import { isNkey, readUserSeed } from '../../base/logins/nkey.ts';
import { isValidSubject } from '../../base/matching/subjects.ts';
import { GLOBAL_ACCOUNT, type SecurityOptions, type UserOptions } from '../accounts/options.ts';
import type { Position, Problems } from '../tables/problems.ts';
import {
  accountHashProblem,
  secret,
  duration,
  flag,
  integer,
  port,
  text,
  texts,
  timeout,
  type Reader,
  type Reading,
  decodeCredential,
  DEFAULT_HOST,
  withoutSecret,
} from '../tables/readers.ts';
import { inert, nested, section, set, unsupported, listen, readMap } from '../tables/section.ts';
import { option, optional, rowsOf, valuesOf, type DraftOf, type ValuesOf } from '../tables/table.ts';
import { DEFAULT_LEAF_HANDSHAKE_MS, DEFAULT_PROXY_TIMEOUT_MS, MIN_PING_INTERVAL_MS } from '../time-limits.ts';
import { dialingTls, hubTls } from '../tls/tls.ts';
import { kindName } from '../syntax/values.ts';

const DEFAULT_PORT = 7422;
const DEFAULT_COMPRESSION = 's2_auto';
const DEFAULT_PROXY_PORT = 80;
/** The first version of the reference server that can refuse older ones. */
const LEAST_MIN_VERSION = [2, 8, 0];

const interval = duration({ min: 1, seconds: 'allowed' });

const LEAF_NODES = {
  /** Pause between rounds of attempts. */
  reconnectMs: option('reconnect reconnect_delay reconnect_interval', interval, 1000),
  dialTimeoutMs: option('dial_timeout', interval, 1000), // First time limit for connecting.
  minVersion: optional('min_version minimum_version', minVersion), // Older servers are refused.
  /** Spokes don't see each other's subscriptions; also applies to `remotes`. */
  isolate: option('isolate_leafnode_interest isolate', flag, false),
  /** Closes a link that neither reads nor sends for this long; a `nats-server` gets this time for each 64 KiB. */
  writeDeadlineMs: optional('write_deadline', interval),
  /** Time between pings on a leaf link; a reload changes it for new links. */
  pingIntervalMs: optional('ping_interval', duration({ min: MIN_PING_INTERVAL_MS, seconds: 'allowed' })),
  pingMax: optional('ping_max', integer({ min: 1 })), // Unanswered pings after which a link is closed.
};

const LISTENER = {
  host: option('host net', text, DEFAULT_HOST), // Host part of `listen`.
  port: option('port', port, 0), // Port part of `listen`; `-1`: any free port.
  advertise: optional('advertise leafnode_advertise', text), // `host:port` or `host` that spokes get for reconnecting.
  noAdvertise: option('no_advertise', flag, false), // Spokes get no addresses.
  tls: optional('tls', hubTls), // See [`tls`](#tls); certificates are reloaded, and `timeout` is `10` by default.
  /**
   * `s2_auto` compresses links with a round trip above 10 ms; `s2_fast`, `s2_better` and `s2_best` all links; `accept`
   * follows the other side; `off`; or `{ mode }`.
   */
  compression: option('compression', compression, DEFAULT_COMPRESSION),
};

const REMOTE = {
  /**
   * Servers of one cluster, tried in turn from a random one: `tls://`, `ws://`, `wss://`, or plain TCP with any other
   * scheme. The default port is 7422, and the URL may hold a user.
   */
  urls: option('url urls', urls, []),
  account: option('account local', text, GLOBAL_ACCOUNT), // The local account.
  credentialsFile: optional('credentials creds', text), // Credentials file, which is read for each attempt.
  seed: optional('nkey seed', seed), // Seed of a user's key.
  /**
   * See [`tls`](#tls); a client certificate is optional. With `insecure: true` that of the other side is not checked.
   */
  tls: optional('tls', dialingTls),
  compression: option('compression', compression, DEFAULT_COMPRESSION), // As in `leafnodes`.
  hub: option('hub', flag, false), // This side acts as the hub, although it opens the link.
  /** Subjects that this side doesn't accept from the link. */
  denyImports: option('deny_imports deny_import', subjects, []),
  denyExports: option('deny_exports deny_export', subjects, []), // Subjects that this side doesn't send over the link.
  /** The other side doesn't see the subscriptions of this side's spokes. */
  isolate: option('isolate isolate_leafnode_interest', flag, false),
  /** This side doesn't see the subscriptions of the other side's spokes. */
  requestIsolation: option('request_isolation', flag, false),
  keepOrder: option('no_randomize dont_randomize', flag, false), // URLs are tried in their order.
  ignoreDiscovered: option('ignore_discovered_servers ignore_discovered', flag, false), // Ignores advertised URLs.
  proxy: optional('proxy', proxy), // HTTP proxy for `ws://` and `wss://` URLs, see below.
  /**
   * While this link is down, the node hands the leadership of the account's streams to nodes with a link; `true`, or `{
   * leader_migrate_delay: "5s" }`.
   */
  migrateAfterMs: optional('jetstream_cluster_migrate js_cluster_migrate', migrationDelay),
  firstInfoTimeoutMs: option('first_info_timeout', interval, 1000), // First time limit for the other side's INFO.
  dialTimeoutMs: optional('dial_timeout', interval), // First time limit for connecting.
};

/** Links to servers outside this server's cluster. */
export interface LeafNodeOptions extends ValuesOf<typeof LEAF_NODES> {
  /** Undefined: this server opens links, but accepts none. */
  readonly listener: LeafListenerOptions | undefined;
  readonly remotes: readonly LeafRemoteOptions[];
}

export interface LeafListenerOptions extends ValuesOf<typeof LISTENER> {
  readonly login: LeafLoginOptions;
}

/** A server, or several in one cluster, to which this server opens a leaf link. */
export interface LeafRemoteOptions extends ValuesOf<typeof REMOTE> {
  /** The block's `dial_timeout`, unless the remote has its own. */
  readonly dialTimeoutMs: number;
}

/**
 * How a side of a link compresses its output. `accept`: as the other side asks. `s2_auto`: only if the link is slow.
 * `s2_uncompressed`: in the compressed format, but without compression. The others compress with different effort.
 */
export type LeafCompression = 'off' | 'accept' | 's2_auto' | 's2_uncompressed' | 's2_fast' | 's2_better' | 's2_best';

export interface LeafLoginOptions {
  /** Users that may open leaf links. Undefined: all users that may connect as clients. */
  readonly security: SecurityOptions | undefined;
  /** Account of servers that need no credentials. Undefined: the global one. */
  readonly account: string | undefined;
  readonly timeoutMs: number;
}

export interface LeafProxy {
  readonly host: string;
  readonly port: number;
  /** `user:password`. Undefined: the proxy needs none. */
  readonly credentials: string | undefined;
  readonly timeoutMs: number;
}

export interface LeafUrl {
  /** IPv6 addresses have no brackets. */
  readonly host: string;
  readonly port: number;
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly secure: boolean;
  readonly webSocket: boolean;
  /** Path before that of leaf links, only for WebSockets. */
  readonly path: string;
}

interface LeafUser {
  user?: string;
  password?: string;
  account?: string;
}

interface LoginDraft extends LeafUser {
  nkey?: string;
  users?: readonly LeafUser[];
  timeoutMs?: number;
}

interface RemoteDraft extends DraftOf<typeof REMOTE> {
  disabled?: boolean;
  readonly position: Position;
}

export interface LeafNodesDraft extends DraftOf<typeof LEAF_NODES & typeof LISTENER> {
  login?: LoginDraft;
  readonly remotes: RemoteDraft[];
  position?: Position;
}

const user = section<LeafUser>([
  ['user username', set('user', text)], // Name of the user.
  ['pass password', set('password', secret)], // Its password.
  ['account', set('account', text)], // Account of this user's links.
  ['proxy_required', unsupported()],
]);

/** An array of maps. */
function maps<T>(read: (reading: Reading) => T): Reader<readonly T[]> {
  return ({ name, value, position, problems }) => {
    if (value.kind !== 'array') {
      problems.error(position, `${name}: expected an array of maps, got ${kindName(value.kind)}`);
      return undefined;
    }
    return value.items.map((item) => read({ name, value: item, position: item.position, problems }));
  };
}

const users = maps((reading) => {
  const draft = readMap(user, {}, reading);
  if (draft.user === undefined) reading.problems.error(reading.position, `${reading.name}: a user needs a name`);
  return draft;
});

const login = section<LoginDraft>([
  ['user username', set('user', text)], // The only user.
  ['pass password', set('password', secret)], // Its password.
  ['nkey', set('nkey', userKey)], // Public key, instead of name and password.
  ['account', set('account', text)], // Account of these links.
  ['users', set('users', users)], // `[{ user, password, account }, …]`.
  ['proxy_required', unsupported()],
  ['timeout', set('timeoutMs', timeout)], // Seconds, or a duration.
]);

function userKey(reading: Reading): string | undefined {
  const key = text(reading);
  if (key === undefined || isNkey('user', key)) return key;
  reading.problems.error(reading.position, `${reading.name}: not a valid public nkey for a user`);
  return undefined;
}

/** One URL or an array of them. */
function urls(reading: Reading): readonly LeafUrl[] | undefined {
  const read: LeafUrl[] = [];
  for (const written of texts(reading) ?? []) {
    const url = parseLeafUrl(written);
    if (url !== undefined) read.push(url);
    else
      reading.problems.error(
        reading.position,
        `${reading.name}: ${withoutSecret(written)} is not the URL of a leaf listener`,
      );
  }
  if (new Set(read.map(({ webSocket }) => webSocket)).size > 1) {
    reading.problems.error(reading.position, `${reading.name}: WebSocket URLs can not be mixed with others`);
  }
  return read;
}

/** Parses `nats-leaf://[user[:password]@]host[:port]`, with any scheme or none. Only `tls`, `ws` and `wss` have an effect. */
export function parseLeafUrl(written: string, defaultPort = DEFAULT_PORT): LeafUrl | undefined {
  const given = written.trim().replace(/^\/\//, 'nats://');
  if (!URL.canParse(given)) return undefined;
  const { protocol, hostname, port: portText, username, password, pathname } = new URL(given);
  if (hostname === '') return undefined;
  // The URL class drops a port that is the scheme's default.
  const ownPort = /:(\d+)(?:\/|$)/.exec(given.slice(given.lastIndexOf('@') + 1).replace(/^[^/]+:\/\//, ''))?.[1];
  return {
    host: hostname.replace(/^\[(.*)\]$/, '$1'),
    port: Number(portText || ownPort || defaultPort),
    user: decodeCredential(username),
    password: decodeCredential(password),
    secure: protocol === 'tls:' || protocol === 'wss:',
    webSocket: protocol === 'ws:' || protocol === 'wss:',
    path: pathname.replace(/\/+$/, ''),
  };
}

function subjects(reading: Reading): readonly string[] | undefined {
  const read = texts(reading);
  for (const subject of read ?? []) {
    if (!isValidSubject(subject))
      reading.problems.error(reading.position, `${reading.name}: "${subject}" is not a valid subject`);
    const problem = accountHashProblem(subject);
    if (problem !== undefined) reading.problems.error(reading.position, `${reading.name}: ${problem}`);
  }
  return read;
}

function seed(reading: Reading): string | undefined {
  const written = text(reading);
  if (written === undefined || readUserSeed(written) !== undefined) return written;
  reading.problems.error(reading.position, `${reading.name}: not the seed of a user's nkey`);
  return undefined;
}

const COMPRESSION: Readonly<Record<string, LeafCompression>> = {
  off: 'off',
  disable: 'off',
  disabled: 'off',
  'not supported': 'off',
  accept: 'accept',
  on: 's2_auto',
  enable: 's2_auto',
  enabled: 's2_auto',
  auto: 's2_auto',
  s2_auto: 's2_auto',
  s2_uncompressed: 's2_uncompressed',
  uncompressed: 's2_uncompressed',
  fast: 's2_fast',
  better: 's2_better',
  best: 's2_best',
  s2_fast: 's2_fast',
  s2_better: 's2_better',
  s2_best: 's2_best',
};

const compressionSection = section<{ compression?: LeafCompression }>([
  ['mode', set('compression', compression)], // One of the modes of `compression`.
  // Accepted and ignored: there is one level of compression.
  ['rtt_thresholds thresholds rtts rtt', inert()],
]);

/** A mode, a boolean, or a map that contains the mode. */
function compression(reading: Reading): LeafCompression | undefined {
  const { name, value, position, problems } = reading;
  if (value.kind === 'map') return readMap(compressionSection, {}, reading).compression;
  if (value.kind === 'boolean') return value.value ? 's2_auto' : 'off';
  const written = text(reading)?.toLowerCase();
  if (written === undefined) return undefined;
  const mode = Object.hasOwn(COMPRESSION, written) ? COMPRESSION[written] : undefined;
  if (mode === undefined) problems.error(position, `${name}: unsupported compression mode "${written}"`);
  return mode;
}

const migration = section<{ delayMs: number }>([
  /** Time without a link before leaders move. */
  ['leader_migrate_delay', set('delayMs', duration({ min: 0, seconds: 'allowed' }))],
]);

/** A boolean, or a map with the delay. */
function migrationDelay(reading: Reading): number | undefined {
  if (reading.value.kind === 'map') return readMap(migration, { delayMs: 0 }, reading).delayMs;
  return flag(reading) === true ? 0 : undefined;
}

interface ProxyDraft {
  url?: string;
  user?: string;
  password?: string;
  timeoutMs?: number;
}

const proxySection = section<ProxyDraft>([
  ['url', set('url', text)], // `http://host:port`.
  ['username', set('user', text)], // User name for the proxy.
  ['password', set('password', text)], // Its password.
  ['timeout', set('timeoutMs', interval)], // Time limit for the proxy's answer.
]);

function proxy(reading: Reading): LeafProxy | undefined {
  const draft = readMap(proxySection, {}, reading);
  const { url = '', user: name, password = '', timeoutMs = DEFAULT_PROXY_TIMEOUT_MS } = draft;
  if (url === '') return undefined;
  const parsed = /^http:/i.test(url) ? parseLeafUrl(url, DEFAULT_PROXY_PORT) : undefined;
  if (parsed === undefined) {
    reading.problems.error(reading.position, `${reading.name}: ${withoutSecret(url)} is not an http:// URL`);
    return undefined;
  }
  return { host: parsed.host, port: parsed.port, credentials: name && `${name}:${password}`, timeoutMs };
}

const remote = section<RemoteDraft>([
  ...rowsOf(REMOTE),
  ['disabled', set('disabled', flag)], // Doesn't open the link.
  // Accepted and ignored: both sides work without what is only offered.
  ['ws_compression ws_compress websocket_compress websocket_compression', inert()],
  // Accepted and ignored: leaving out the mask only saves work.
  ['ws_no_masking websocket_no_masking', inert()],
]);

const remotes = maps((reading) => readMap(remote, { position: reading.position }, reading));

export const leafNodes = section<LeafNodesDraft>([
  ...rowsOf({ ...LEAF_NODES, ...LISTENER }),
  ['listen', listen], // Address of the listener, which is off without a port.
  ['authorization', nested(login, (draft: LeafNodesDraft) => (draft.login ??= {}))], // See below.
  // Accepted and ignored: after the write deadline, connections are always closed and opened again.
  ['write_timeout', inert()],
  /** A list, see below. */
  [
    'remotes',
    (draft, reading) => {
      draft.remotes.push(...(remotes(reading) ?? []));
    },
  ],
]);

function minVersion(reading: Reading): string | undefined {
  const written = text(reading);
  if (written === undefined) return undefined;
  const parts = /^v?(\d+)\.(\d+)\.(\d+)/.exec(written)?.slice(1).map(Number);
  if (parts !== undefined && !isBefore(parts, LEAST_MIN_VERSION)) return written;
  reading.problems.error(
    reading.position,
    `${reading.name}: "${written}" is not a version from ${LEAST_MIN_VERSION.join('.')} on`,
  );
  return undefined;
}

function isBefore(version: readonly number[], other: readonly number[]): boolean {
  const at = version.findIndex((part, i) => part !== other[i]);
  return at >= 0 && version[at]! < other[at]!;
}

/**
 * Returns undefined if no leaf connections are configured. Adds errors to `problems`; the result is only valid if there
 * are none.
 */
export function assembleLeafNodes(
  draft: LeafNodesDraft,
  security: SecurityOptions,
  problems: Problems,
): LeafNodeOptions | undefined {
  const { position } = draft;
  const remotesWanted = draft.remotes.filter(({ disabled }) => disabled !== true);
  const listens = draft.port !== undefined && draft.port !== 0;
  if (!listens && remotesWanted.length === 0) return undefined;
  const shared = valuesOf(LEAF_NODES, draft);
  const assembled = remotesWanted.map((each) => assembleRemote(each, shared.dialTimeoutMs, security, problems));
  const seen = new Set<string>();
  for (const { urls: hubs, account, credentialsFile, seed: key } of assembled) {
    const same = JSON.stringify([hubs, account, credentialsFile, key]);
    if (seen.has(same)) problems.error(position, 'leafnodes: two remotes have the same URLs, account and credentials');
    seen.add(same);
  }
  const listener = listens
    ? { ...valuesOf(LISTENER, draft), login: assembleLogin(draft, security, problems) }
    : undefined;
  return { ...shared, listener, remotes: assembled };
}

function assembleRemote(
  draft: RemoteDraft,
  dialTimeoutMs: number,
  { accounts, operator }: SecurityOptions,
  problems: Problems,
): LeafRemoteOptions {
  const { position } = draft;
  const values = valuesOf(REMOTE, draft);
  const { urls: hubs, account, credentialsFile, seed: key } = values;
  const fail = (message: string): void => {
    problems.error(position, `leafnodes.remotes: ${message}`);
  };
  if (hubs.length === 0) fail('a remote needs a url');
  if (credentialsFile !== undefined && key !== undefined) fail('a remote has either credentials or an nkey');
  if (draft.proxy !== undefined && hubs[0]?.webSocket === false) {
    problems.advise(position, 'leafnodes.remotes: a proxy is only used for ws:// and wss:// URLs');
  }
  if (operator === undefined) {
    if (!accounts.some(({ name }) => name === account)) fail(`there is no account "${account}"`);
  } else if (!isNkey('account', account)) {
    fail('with an operator, "account" must name one by its public key');
  }
  return { ...values, dialTimeoutMs: values.dialTimeoutMs ?? dialTimeoutMs };
}

function assembleLogin(
  { login: draft = {}, position }: LeafNodesDraft,
  security: SecurityOptions,
  problems: Problems,
): LeafLoginOptions {
  const { nkey, users: several = [], account, timeoutMs = DEFAULT_LEAF_HANDSHAKE_MS } = draft;
  const fail = (message: string): void => {
    problems.error(position, `leafnodes.authorization: ${message}`);
  };
  const named: (UserOptions & { readonly account: string })[] = several.map((each) => ({
    user: each.user ?? '',
    password: each.password ?? '',
    account: each.account ?? GLOBAL_ACCOUNT,
  }));
  const only = { account: account ?? GLOBAL_ACCOUNT };
  if (draft.user !== undefined) named.push({ ...only, user: draft.user, password: draft.password ?? '' });
  if (nkey !== undefined) named.push({ ...only, user: nkey, isNkey: true, password: '' });
  if (draft.user === undefined && draft.password !== undefined) fail('a password needs a user');
  if (named.length > 1 && several.length < named.length) fail('there is one user, one nkey, or a list of users');
  if (new Set(named.map(({ user: name }) => name)).size < named.length) fail('two users have the same name');
  for (const name of new Set([account ?? GLOBAL_ACCOUNT, ...named.map((each) => each.account)])) {
    if (security.operator === undefined && !security.accounts.some((each) => each.name === name)) {
      fail(`there is no account "${name}"`);
    }
  }
  if (security.operator !== undefined && (named.length > 0 || (account !== undefined && !isNkey('account', account)))) {
    problems.warn(position, 'leafnodes.authorization: with an operator, servers should log in with credentials');
  }
  if (named.length === 0) return { account, security: undefined, timeoutMs };
  return {
    account,
    timeoutMs,
    security: {
      ...security,
      accounts: security.accounts.map((each) => ({ ...each, users: named.filter((one) => one.account === each.name) })),
      operator: undefined,
      callout: undefined,
      token: undefined,
      anonymous: { kind: 'nobody' },
    },
  };
}
