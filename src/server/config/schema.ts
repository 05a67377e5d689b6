/**
 * Owns the table of all options: names, aliases, types and bounds. Defaults and checks across options are in
 * assemble.ts. The limits of connections have a table of their own in limits.ts.
 */
import { goDurationText } from '../../base/time/go-duration.ts';
import type { CipherName } from '../../raft/index.ts';
import {
  CONSOLE_LEVELS,
  type ClusterDraft,
  type ConsoleLevel,
  type JetStreamDraft,
  type OptionsDraft,
} from './draft.ts';
import { gateway } from './gateway.ts';
import { leafNodesOption } from './leafnodes.ts';
import { LIMIT_ROWS, MIN_PING_INTERVAL_MS } from './limits.ts';
import { mappings } from './mappings.ts';
import { operatorRows } from './operator.ts';
import type { ClusterCredentials } from './options.ts';
import {
  address,
  duration,
  flag,
  integer,
  nameText,
  port,
  routes,
  storageSize,
  text,
  textMap,
  texts,
  timeout,
  type Reading,
} from './readers.ts';
import { inert, nested, readSection, section, set, unsupported, type OptionHandler } from './section.ts';
import { accountsOption, authorizationOption, type SecurityDraft } from './security.ts';
import { tls } from './tls.ts';
import { kindName } from './values.ts';
import { webSocket } from './websocket.ts';

const MAX_ROUTE_PING_INTERVAL_MS = 30_000;
const DEFAULT_CLUSTER_AUTH_TIMEOUT_MS = 2000;

/** A negative limit means none. The limit then depends on the machine. */
const ANY_SIZE = { min: -Number.MAX_SAFE_INTEGER };

const jetStreamBatchLimits = section<JetStreamDraft>([
  ['max_inflight_per_stream', set('batchMaxOpenPerStream', integer({}))],
  ['max_inflight_total', set('batchMaxOpen', integer({}))],
  ['max_msgs', set('batchMaxMsgs', integer({}))],
  ['timeout', set('batchTimeoutMs', duration({}))],
]);

const jetStreamLimits = section<JetStreamDraft>([
  ['max_ack_pending', set('maxAckPending', limit)],
  ['max_ha_assets', set('maxHaAssets', limit)],
  ['max_request_batch', set('maxRequestBatch', limit)],
  ['default_max_consumers', set('defaultMaxConsumers', limit)],
  ['duplicate_window', set('duplicateWindowMs', duration({ max: Number.MAX_SAFE_INTEGER }))],
  ['batch', nested(jetStreamBatchLimits, (draft) => draft)],
]);

const jetStream = section<JetStreamDraft>([
  ['enabled enable', set('enabled', flag)],
  ['store_dir store storedir', set('storeDir', text)],
  ['max_memory_store max_mem_store max_mem', set('maxMemoryBytes', storageSize(ANY_SIZE))],
  ['max_file_store max_file', set('maxFileBytes', storageSize(ANY_SIZE))],
  ['domain', set('domain', domain)],
  ['sync_interval sync', set('sync', syncInterval)],
  ['strict', set('strict', flag)],
  ['balance_leaders', set('balanceLeaders', flag)],
  ['unique_tag', set('uniqueTag', text)],
  ['limits', nested(jetStreamLimits, (draft) => draft)],
  ['max_outstanding_catchup max_buffered_msgs max_buffered_size request_queue_limit info_queue_limit', inert()],
  ['meta_compact meta_compact_size meta_compact_sync max_concurrent_io extension_hint', inert()],
  ['encryption_key key ek', set('encryptionKey', text)],
  ['prev_encryption_key prev_ek prev_key', set('previousEncryptionKey', text)],
  ['cipher', set('cipher', cipher)],
  ['tpm', unsupported('remove it, and set `key`, such as from an environment variable')],
]);

/** Reads a limit for which both -1 and 0 mean none, and returns 0 for that. */
function limit(reading: Reading): number | undefined {
  const value = integer({ min: -1 })(reading);
  return value === -1 ? 0 : value;
}

function cipher(reading: Reading): CipherName | undefined {
  const value = text(reading)?.toLowerCase();
  if (value === undefined) return undefined;
  if (value === 'aes') return 'aes';
  if (value === 'chacha' || value === 'chachapoly') return 'chacha';
  reading.problems.error(reading.position, `${reading.name}: expected "chacha" or "aes"`);
  return undefined;
}

function domain(reading: Reading): string | undefined {
  const value = text(reading);
  if (value === undefined || /^[^.*>\s]+$/.test(value)) return value;
  reading.problems.error(
    reading.position,
    `${reading.name}: invalid domain name "${value}", it may not hold ". * >" or blanks`,
  );
  return undefined;
}

function syncInterval(reading: Reading): 'always' | number | undefined {
  if (reading.value.kind === 'string' && reading.value.value.toLowerCase() === 'always') return 'always';
  return duration({ min: 1, seconds: 'allowed' })(reading);
}

/** Reads a boolean, `enabled`/`disabled`, or a map, which also enables JetStream. */
function jetStreamOption(draft: OptionsDraft, reading: Reading): void {
  const { value, position, problems } = reading;
  if (value.kind === 'map') {
    draft.jetStream.enabled = true;
    readSection(value, jetStream, draft.jetStream, problems, 'jetstream.');
    if (draft.jetStream.storeDir !== undefined) draft.positions.set('jetstream.store_dir', position);
  } else if (value.kind === 'boolean') {
    draft.jetStream.enabled = value.value;
  } else if (value.kind === 'string' && /^(enabled?|disabled?)$/i.test(value.value)) {
    draft.jetStream.enabled = value.value.toLowerCase().startsWith('enable');
  } else {
    problems.error(
      position,
      `jetstream: expected a map, a boolean, "enabled" or "disabled", got ${kindName(value.kind)}`,
    );
  }
}

type CredentialsDraft = { -readonly [K in keyof ClusterCredentials]?: ClusterCredentials[K] };

const clusterAuthorization = section<CredentialsDraft>([
  ['user username', set('user', text)],
  ['password pass', set('password', text)],
  ['timeout', set('timeoutMs', timeout)],
  [
    'users token nkey permissions default_permission default_permissions auth_callout auth_hook proxy_required',
    unsupported(),
  ],
]);

function clusterAuthorizationOption(draft: ClusterDraft, reading: Reading): void {
  const { value, position, problems } = reading;
  const credentials: CredentialsDraft = {};
  nested(clusterAuthorization, () => credentials)(undefined, reading);
  if (value.kind !== 'map') return;
  const { user, password, timeoutMs = DEFAULT_CLUSTER_AUTH_TIMEOUT_MS } = credentials;
  if (user === undefined || password === undefined) {
    problems.error(position, 'cluster.authorization: both "user" and "password" are needed');
  } else {
    draft.authorization = { user, password, timeoutMs };
  }
}

const cluster = section<ClusterDraft>([
  ['name', set('name', nameText('cluster name'))],
  ['listen', listen],
  ['host net', set('host', text)],
  ['port', set('port', port)],
  ['routes', set('routes', routes)],
  ['authorization', clusterAuthorizationOption],
  ['advertise cluster_advertise', set('advertise', text)],
  ['no_advertise', set('noAdvertise', flag)],
  ['ping_interval', clusterPingInterval],
  ['ping_max', set('pingMax', integer({ min: 1 }))],
  ['pool_size accounts compression connect_retries connect_backoff write_deadline write_timeout', inert()],
  ['tls', clusterTls],
  ['permissions', unsupported()],
]);

function listen(draft: { host?: string; port?: number }, reading: Reading): void {
  const value = address(reading);
  if (value === undefined) return;
  if (value.host !== undefined) draft.host = value.host;
  draft.port = value.port;
}

/** Every node is a client as well as a server, so both sides always verify certificates. */
function clusterTls(draft: ClusterDraft, reading: Reading): void {
  const options = tls(reading);
  if (options === undefined) return;
  if (options.pinnedKeys !== undefined) {
    reading.problems.error(reading.position, `"${reading.name}.pinned_certs" is not supported by this version`);
  }
  draft.tls = { ...options, verify: true };
}

function clusterPingInterval(draft: ClusterDraft, reading: Reading): void {
  const value = duration({ min: MIN_PING_INTERVAL_MS, seconds: 'allowed' })(reading);
  if (value === undefined) return;
  if (value > MAX_ROUTE_PING_INTERVAL_MS) {
    const most = goDurationText(MAX_ROUTE_PING_INTERVAL_MS);
    reading.problems.warn(reading.position, `cluster ping_interval will be ${most}, which is the most for routes`);
  }
  draft.pingIntervalMs = Math.min(value, MAX_ROUTE_PING_INTERVAL_MS);
}

/** Stores the position of an option that is later checked against others. */
function located(handler: OptionHandler<OptionsDraft>, as: string): OptionHandler<OptionsDraft> {
  return (draft, reading) => {
    draft.positions.set(as, reading.position);
    handler(draft, reading);
  };
}

function http(draft: OptionsDraft, reading: Reading): void {
  const value = address(reading);
  if (value === undefined) return;
  if (value.host !== undefined) draft.httpHost = value.host;
  draft.httpPort = value.port;
}

function https(draft: OptionsDraft, reading: Reading): void {
  const value = address(reading);
  if (value === undefined) return;
  if (value.host !== undefined) draft.httpsHost = value.host;
  draft.httpsPort = value.port;
}

/** Reads the level of the web console. `true` and `false` mean `view` and `off`. */
function consoleLevel(reading: Reading): ConsoleLevel | undefined {
  const { value, name, position, problems } = reading;
  if (value.kind === 'boolean') return value.value ? 'view' : 'off';
  const given = text(reading);
  const level = CONSOLE_LEVELS.find((known) => known === given?.toLowerCase());
  if (given !== undefined && level === undefined) {
    problems.error(position, `${name}: expected one of ${CONSOLE_LEVELS.join(', ')}, got "${given}"`);
  }
  return level;
}

const limitRows = LIMIT_ROWS.map(([key, { names, read }]) => {
  const handler = set<Partial<Record<typeof key, number | boolean>>, typeof key>(key, read);
  return [names.join(' '), located(handler, names[0])] as const;
});

/** Reads feature flags. Unknown names belong to other versions and are ignored. */
function featureFlags(draft: OptionsDraft, { name, value, position, problems }: Reading): void {
  if (value.kind !== 'map') {
    problems.error(position, `${name}: expected a map, got ${kindName(value.kind)}`);
    return;
  }
  for (const entry of value.entries.values()) {
    const on = flag({ name: `${name}.${entry.key}`, value: entry.value, position: entry.position, problems });
    if (entry.key === 'js_ack_fc_v2' && on !== undefined) draft.featureFlags = { js_ack_fc_v2: on };
  }
}

export const topLevel = section<OptionsDraft>([
  ['server_name', set('serverName', nameText('server name'))],
  ['listen', listen],
  ['host net', set('host', text)],
  ['port', set('port', port)],
  ['client_advertise', set('clientAdvertise', text)],
  ['tls', set('tls', tls)],
  ['allow_non_tls', set('allowNonTls', flag)],
  ['http', http],
  ['http_port monitor_port', set('httpPort', port)],
  ['https', located(https, 'https')],
  ['https_port', located(set('httpsPort', port), 'https')],
  ['http_base_path', set('httpBasePath', text)],
  ['console', located(set('console', consoleLevel), 'console')],
  ['store_dir storedir', located(set('storeDir', text), 'store_dir')],
  ['jetstream', located(jetStreamOption, 'jetstream')],
  [
    'cluster',
    located(
      nested(cluster, (draft: OptionsDraft) => {
        draft.cluster.defined = true;
        return draft.cluster;
      }),
      'cluster',
    ),
  ],
  ['websocket ws', nested(webSocket, (draft: OptionsDraft, position) => Object.assign(draft.webSocket, { position }))],
  ...limitRows,
  ['debug', set('debug', flag)],
  ['trace', setIfOn('trace')],
  ['trace_verbose', setIfOn('trace', 'traceVerbose')],
  ['trace_headers', setIfOn('trace', 'traceHeaders')],
  ['max_traced_msg_len', set('maxTracedBytes', integer({ min: Number.MIN_SAFE_INTEGER }))],
  ['log_file logfile', set('logFile', text)],
  ['log_size_limit logfile_size_limit', set('logSizeLimitBytes', integer({}))],
  ['log_max_num logfile_max_num log_max_files', set('logMaxFiles', integer({}))],
  ['logtime', set('logTime', flag)],
  ['logtime_utc', set('logTimeUtc', flag)],
  ['pid_file pidfile', set('pidFile', text)],
  ['ports_file_dir', set('portsFileDir', text)],
  ['server_tags', set('serverTags', texts)],
  ['server_metadata', set('serverMetadata', textMap)],
  ['feature_flags', featureFlags],

  ['authorization', authorizationOption],
  ['accounts', accountsOption],
  [
    'system_account system sys_acc',
    (draft, reading) => {
      set<SecurityDraft, 'systemAccount'>('systemAccount', text)(draft.security, reading);
    },
  ],
  [
    'no_auth_user',
    (draft, reading) => {
      set<SecurityDraft, 'noAuthUser'>('noAuthUser', text)(draft.security, reading);
    },
  ],

  // Accepted without effect: these options tune Go, or the transport and the logs of the reference server.
  ['prof_port prof_block_rate disable_sublist_cache no_sublist_cache', inert()],
  ['connect_error_reports reconnect_error_reports no_fast_producer_stall', inert()],
  ['write_timeout', inert()],

  // Refused, because ignoring them would affect security, or would silently drop a listener or a feature.
  ['no_system_account no_system no_sys_acc', unsupported()],
  ['ocsp ocsp_cache', unsupported()],
  ...operatorRows,
  ['auth_callout proxies proxy_protocol', unsupported()],
  [
    'mqtt',
    unsupported(
      'remove it, and link a nats-server as a leaf node, with mqtt { js_domain } naming the jetstream.domain of this server',
    ),
  ],
  ['leaf leafnodes', leafNodesOption],
  ['gateway', nested(gateway, (draft: OptionsDraft, position) => Object.assign(draft.gateway, { position }))],
  [
    'mappings maps',
    (draft, reading) => {
      set<SecurityDraft, 'mappings'>('mappings', mappings)(draft.security, reading);
    },
  ],
  ['default_js_domain', located(set('defaultDomains', textMap), 'default_js_domain')],
  ['syslog remote_syslog', unsupported()],
]);

/**
 * Sets members that several options share. `false` has no effect, so no option switches off what another one has
 * switched on.
 */
function setIfOn(...keys: readonly ('trace' | 'traceVerbose' | 'traceHeaders')[]): OptionHandler<OptionsDraft> {
  return (draft, reading) => {
    if (flag(reading) === true) for (const key of keys) draft[key] = true;
  };
}
