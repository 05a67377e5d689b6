/**
 * Owns reading the `leafnodes` block: which servers may connect to this one as leaf nodes, and to which servers this
 * one connects.
 */
import { isNkey, readUserSeed } from '../../base/nkey.ts';
import { isValidSubject } from '../../base/subjects.ts';
import {
  GLOBAL_ACCOUNT,
  type LeafCompression,
  type LeafLoginOptions,
  type LeafNodeOptions,
  type LeafProxy,
  type LeafRemoteOptions,
  type LeafUrl,
  type SecurityOptions,
  type UserOptions,
} from './options.ts';
import type { Position, Problems } from './problems.ts';
import { address, duration, flag, port, text, texts, timeout, type Reader, type Reading } from './readers.ts';
import { inert, nested, readSection, section, set, unsupported, type Draft } from './section.ts';
import type { DialingTlsOptions, TlsOptions } from './tls-options.ts';
import { dialingTls, tls } from './tls.ts';
import { kindName } from './values.ts';

const DEFAULT_HOST = '0.0.0.0';
const DEFAULT_PORT = 7422;
const DEFAULT_LOGIN_TIMEOUT_MS = 2000;
const DEFAULT_RECONNECT_MS = 1000;
const DEFAULT_DIAL_TIMEOUT_MS = 1000;
const DEFAULT_COMPRESSION = 's2_auto';
const DEFAULT_PROXY_PORT = 80;
const DEFAULT_PROXY_TIMEOUT_MS = 5000;
const DEFAULT_FIRST_INFO_TIMEOUT_MS = 1000;
/** The first version of the reference server that can refuse older ones. */
const LEAST_MIN_VERSION = [2, 8, 0];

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

interface RemoteDraft extends Draft<Omit<LeafRemoteOptions, 'urls' | 'tls'>> {
  urls?: readonly LeafUrl[];
  tls?: DialingTlsOptions;
  disabled?: boolean;
  readonly position: Position;
}

export interface LeafNodesDraft extends Draft<Omit<LeafNodeOptions, 'listener' | 'remotes'>> {
  host?: string;
  port?: number;
  advertise?: string;
  noAdvertise?: boolean;
  compression?: LeafCompression;
  tls?: TlsOptions;
  login?: LoginDraft;
  readonly remotes: RemoteDraft[];
  position?: Position;
}

const user = section<LeafUser>([
  ['user username', set('user', text)],
  ['pass password', set('password', text)],
  ['account', set('account', text)],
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
  const draft: LeafUser = {};
  nested(user, () => draft)(undefined, reading);
  if (draft.user === undefined) reading.problems.error(reading.position, `${reading.name}: a user needs a name`);
  return draft;
});

const login = section<LoginDraft>([
  ['user username', set('user', text)],
  ['pass password', set('password', text)],
  ['nkey', set('nkey', userKey)],
  ['account', set('account', text)],
  ['users', set('users', users)],
  ['proxy_required', unsupported()],
  ['timeout', set('timeoutMs', timeout)],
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

function withoutSecret(written: string): string {
  return `"${written.trim().replace(/^([^/]*\/\/)?.*@/s, '$1[REDACTED]@')}"`;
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
    user: username === '' ? undefined : decoded(username),
    password: password === '' ? undefined : decoded(password),
    secure: protocol === 'tls:' || protocol === 'wss:',
    webSocket: protocol === 'ws:' || protocol === 'wss:',
    path: pathname.replace(/\/+$/, ''),
  };
}

/** Text that is not percent-encoded is used unchanged. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part; // a single "%" may be part of a password
  }
}

function subjects(reading: Reading): readonly string[] | undefined {
  const read = texts(reading);
  for (const subject of read ?? []) {
    if (!isValidSubject(subject))
      reading.problems.error(reading.position, `${reading.name}: "${subject}" is not a valid subject`);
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
  ['mode', set('compression', compression)],
  // Accepted and ignored: there is one level of compression.
  ['rtt_thresholds thresholds rtts rtt', inert()],
]);

/** A mode, a boolean, or a map that contains the mode. */
function compression(reading: Reading): LeafCompression | undefined {
  const { name, value, position, problems } = reading;
  if (value.kind === 'map') {
    const draft: { compression?: LeafCompression } = {};
    readSection(value, compressionSection, draft, problems, `${name}.`);
    return draft.compression;
  }
  if (value.kind === 'boolean') return value.value ? 's2_auto' : 'off';
  const written = text(reading)?.toLowerCase();
  if (written === undefined) return undefined;
  const mode = Object.hasOwn(COMPRESSION, written) ? COMPRESSION[written] : undefined;
  if (mode === undefined) problems.error(position, `${name}: unsupported compression mode "${written}"`);
  return mode;
}

const migration = section<{ delayMs: number }>([
  ['leader_migrate_delay', set('delayMs', duration({ min: 0, seconds: 'allowed' }))],
]);

/** A boolean, or a map with the delay. */
function migrationDelay(reading: Reading): number | undefined {
  const { name, value, problems } = reading;
  if (value.kind !== 'map') return flag(reading) === true ? 0 : undefined;
  const draft = { delayMs: 0 };
  readSection(value, migration, draft, problems, `${name}.`);
  return draft.delayMs;
}

interface ProxyDraft {
  url?: string;
  user?: string;
  password?: string;
  timeoutMs?: number;
}

const proxySection = section<ProxyDraft>([
  ['url', set('url', text)],
  ['username', set('user', text)],
  ['password', set('password', text)],
  ['timeout', set('timeoutMs', duration({ min: 1, seconds: 'allowed' }))],
]);

function proxy(reading: Reading): LeafProxy | undefined {
  const draft: ProxyDraft = {};
  nested(proxySection, () => draft)(undefined, reading);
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
  ['url urls', set('urls', urls)],
  ['account local', set('account', text)],
  ['credentials creds', set('credentialsFile', text)],
  ['nkey seed', set('seed', seed)],
  ['tls', set('tls', dialingTls)],
  ['hub', set('hub', flag)],
  ['deny_imports deny_import', set('denyImports', subjects)],
  ['deny_exports deny_export', set('denyExports', subjects)],
  ['isolate isolate_leafnode_interest', set('isolate', flag)],
  ['request_isolation', set('requestIsolation', flag)],
  ['no_randomize dont_randomize', set('keepOrder', flag)],
  ['ignore_discovered_servers ignore_discovered', set('ignoreDiscovered', flag)],
  ['disabled', set('disabled', flag)],
  ['first_info_timeout', set('firstInfoTimeoutMs', duration({ min: 1, seconds: 'allowed' }))],
  ['dial_timeout', set('dialTimeoutMs', duration({ min: 1, seconds: 'allowed' }))],
  ['compression', set('compression', compression)],
  // Accepted and ignored: both sides work without what is only offered.
  ['ws_compression ws_compress websocket_compress websocket_compression', inert()],
  // Accepted and ignored: leaving out the mask only saves work.
  ['ws_no_masking websocket_no_masking', inert()],
  ['jetstream_cluster_migrate js_cluster_migrate', set('migrateAfterMs', migrationDelay)],
  ['proxy', set('proxy', proxy)],
]);

const remotes = maps((reading) => {
  const draft: RemoteDraft = { position: reading.position };
  nested(remote, () => draft)(undefined, reading);
  return draft;
});

export const leafNodes = section<LeafNodesDraft>([
  ['listen', listen],
  ['host net', set('host', text)],
  ['port', set('port', port)],
  ['advertise leafnode_advertise', set('advertise', text)],
  ['no_advertise', set('noAdvertise', flag)],
  ['authorization', nested(login, (draft: LeafNodesDraft) => (draft.login ??= {}))],
  ['tls', set('tls', tls)],
  ['compression', set('compression', compression)],
  ['reconnect reconnect_delay reconnect_interval', set('reconnectMs', duration({ min: 1, seconds: 'allowed' }))],
  ['dial_timeout', set('dialTimeoutMs', duration({ min: 1, seconds: 'allowed' }))],
  ['min_version minimum_version', set('minVersion', minVersion)],
  ['isolate_leafnode_interest isolate', set('isolate', flag)],
  ['write_deadline', set('writeDeadlineMs', duration({ min: 1, seconds: 'allowed' }))],
  // Accepted and ignored: after the write deadline, connections are always closed and opened again.
  ['write_timeout', inert()],
  [
    'remotes',
    (draft, reading) => {
      draft.remotes.push(...(remotes(reading) ?? []));
    },
  ],
]);

/** Reads `leafnodes { … }`. */
export function leafNodesOption(draft: { readonly leafNodes: LeafNodesDraft }, reading: Reading): void {
  draft.leafNodes.position = reading.position;
  if (reading.value.kind === 'map') {
    readSection(reading.value, leafNodes, draft.leafNodes, reading.problems, `${reading.name}.`);
  } else {
    reading.problems.error(reading.position, `${reading.name}: expected a map, got ${kindName(reading.value.kind)}`);
  }
}

function listen(draft: LeafNodesDraft, reading: Reading): void {
  const value = address(reading);
  if (value === undefined) return;
  if (value.host !== undefined) draft.host = value.host;
  draft.port = value.port;
}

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
  const assembled = remotesWanted.map((each) => assembleRemote(each, draft, security, problems));
  const seen = new Set<string>();
  for (const { urls: hubs, account, credentialsFile, seed: key } of assembled) {
    const same = JSON.stringify([hubs, account, credentialsFile, key]);
    if (seen.has(same)) problems.error(position, 'leafnodes: two remotes have the same URLs, account and credentials');
    seen.add(same);
  }
  return {
    listener: listens
      ? {
          host: draft.host ?? DEFAULT_HOST,
          port: draft.port!,
          advertise: draft.advertise,
          noAdvertise: draft.noAdvertise ?? false,
          tls: draft.tls,
          compression: draft.compression ?? DEFAULT_COMPRESSION,
          login: assembleLogin(draft, security, problems),
        }
      : undefined,
    remotes: assembled,
    reconnectMs: draft.reconnectMs ?? DEFAULT_RECONNECT_MS,
    minVersion: draft.minVersion,
    isolate: draft.isolate ?? false,
    writeDeadlineMs: draft.writeDeadlineMs,
    dialTimeoutMs: draft.dialTimeoutMs ?? DEFAULT_DIAL_TIMEOUT_MS,
  };
}

function assembleRemote(
  draft: RemoteDraft,
  { dialTimeoutMs }: LeafNodesDraft,
  { accounts, operator }: SecurityOptions,
  problems: Problems,
): LeafRemoteOptions {
  const { position, urls: hubs = [], account = GLOBAL_ACCOUNT, credentialsFile, seed: key } = draft;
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
  return {
    urls: hubs,
    account,
    credentialsFile,
    seed: key,
    tls: draft.tls,
    compression: draft.compression ?? DEFAULT_COMPRESSION,
    hub: draft.hub ?? false,
    denyImports: draft.denyImports ?? [],
    denyExports: draft.denyExports ?? [],
    isolate: draft.isolate ?? false,
    requestIsolation: draft.requestIsolation ?? false,
    keepOrder: draft.keepOrder ?? false,
    ignoreDiscovered: draft.ignoreDiscovered ?? false,
    proxy: draft.proxy,
    migrateAfterMs: draft.migrateAfterMs,
    firstInfoTimeoutMs: draft.firstInfoTimeoutMs ?? DEFAULT_FIRST_INFO_TIMEOUT_MS,
    dialTimeoutMs: draft.dialTimeoutMs ?? dialTimeoutMs ?? DEFAULT_DIAL_TIMEOUT_MS,
  };
}

function assembleLogin(
  { login: draft = {}, position }: LeafNodesDraft,
  security: SecurityOptions,
  problems: Problems,
): LeafLoginOptions {
  const { nkey, users: several = [], account, timeoutMs = DEFAULT_LOGIN_TIMEOUT_MS } = draft;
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
  if (named.length === 0) return { account, security: undefined, timeoutMs };
  return {
    account,
    timeoutMs,
    security: {
      ...security,
      accounts: security.accounts.map((each) => ({ ...each, users: named.filter((one) => one.account === each.name) })),
      token: undefined,
      anonymous: { kind: 'nobody' },
    },
  };
}
