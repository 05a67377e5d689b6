/**
 * The schema of the configuration file. Its sections combine the tables of server-options.ts, the options that
 * assemble.ts combines into others, and those that are refused or have no effect.
 */
import type { CipherName } from '../storage/index.ts';
import {
  CONSOLE_LEVELS,
  type ClusterDraft,
  type ConsoleLevel,
  type JetStreamDraft,
  type OptionsDraft,
} from './draft.ts';
import { gateway } from './listeners/gateway.ts';
import { leafNodes } from './listeners/leafnodes.ts';
import { mappings } from './accounts/mappings.ts';
import { mqtt } from './listeners/mqtt.ts';
import { operatorRows } from './accounts/operator.ts';
import { isOrigin, texts, address, flag, nameText, oneOf, port, text, type Reading } from './tables/readers.ts';
import {
  inert,
  nested,
  readSection,
  section,
  set,
  unsupported,
  type OptionHandler,
  listen,
  within,
  unlessFalse,
} from './tables/section.ts';
import { accountsOption, authorizationOption } from './accounts/security.ts';
import { BATCH_LIMITS, CLUSTER, JETSTREAM, JETSTREAM_LIMITS, LIMITS, LOG, SERVER } from './server-options.ts';
import { firstName, rowsOf } from './tables/table.ts';
import { kindName } from './syntax/values.ts';
import { webSocket } from './listeners/websocket.ts';

const jetStreamBatchLimits = section<JetStreamDraft>(rowsOf(BATCH_LIMITS));

const jetStreamLimits = section<JetStreamDraft>([
  ...rowsOf(JETSTREAM_LIMITS),
  ['batch', nested(jetStreamBatchLimits, (draft) => draft)], // See [`jetstream.limits.batch`](#jetstreamlimitsbatch).
]);

export const jetStream = section<JetStreamDraft>([
  ...rowsOf(JETSTREAM),
  ['enabled enable', set('enabled', flag)], // Switches JetStream on.
  ['store_dir store storedir', set('storeDir', text)], // The server stores its data in the subdirectory `jetstream`.
  ['limits', nested(jetStreamLimits, (draft) => draft)], // See [`jetstream.limits`](#jetstreamlimits).
  ['max_outstanding_catchup max_buffered_msgs max_buffered_size request_queue_limit info_queue_limit', inert()],
  ['meta_compact meta_compact_size meta_compact_sync max_concurrent_io extension_hint', inert()],
  ['encryption_key key ek', set('encryptionKey', text)], // Key for [encryption at rest](tls.md#encryption-at-rest).
  /** The previous key, while the key is changed. */
  ['prev_encryption_key prev_ek prev_key', set('previousEncryptionKey', text)],
  ['cipher', set('cipher', cipher)], // `chacha` for ChaCha20-Poly1305, or `aes` for AES-256-GCM.
  ['tpm', unsupported('remove it, and set `key`, such as from an environment variable')],
]);

function cipher(reading: Reading): CipherName | undefined {
  const value = text(reading)?.toLowerCase();
  if (value === undefined) return undefined;
  if (value === 'aes') return 'aes';
  if (value === 'chacha' || value === 'chachapoly') return 'chacha';
  reading.problems.error(reading.position, `${reading.name}: expected "chacha" or "aes"`);
  return undefined;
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

export const cluster = section<ClusterDraft>([
  ['name', set('name', nameText('cluster name'))], // Needed for JetStream in a cluster.
  ['listen', listen], // Address for other servers; without a port there is no cluster.
  ['host net', set('host', text)], // Host part of `listen`.
  ['port', set('port', port)], // Port part of `listen`; `-1`: any free port.
  ...rowsOf(CLUSTER),
  ['pool_size accounts compression connect_retries connect_backoff write_deadline write_timeout', inert()],
  ['permissions', unsupported()],
]);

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

/** Reads origins, or `*`, and returns them as browsers send them: in lower case, and without a default port. */
function origins(reading: Reading): readonly string[] | undefined {
  return texts(reading)?.map((written) => {
    if (isOrigin(written)) return written.toLowerCase().replace(/^(http:.*):80$|^(https:.*):443$/, '$1$2');
    if (written !== '*')
      reading.problems.error(
        reading.position,
        `${reading.name}: "${written}" is not an origin such as "https://example.com"`,
      );
    return written;
  });
}

/** Reads the level of the web console. `true` and `false` mean `view` and `off`. */
function consoleLevel(reading: Reading): ConsoleLevel | undefined {
  const { value } = reading;
  if (value.kind === 'boolean') return value.value ? 'view' : 'off';
  return oneOf(CONSOLE_LEVELS)(reading);
}

export const topLevel = section<OptionsDraft>([
  ...rowsOf({ ...SERVER, ...LIMITS }).map(([names, handler]) => [names, located(handler, firstName(names))] as const),
  ...rowsOf(LOG).map(([names, handler]) => [names, within<OptionsDraft, 'log'>('log', handler)] as const),
  ['listen', listen], // Address for clients.
  ['http', http], // Address for monitoring and metrics.
  ['http_port monitor_port', set('httpPort', port)], // `http` as a port number.
  /** Address for monitoring over TLS, with the certificate of `tls`; excludes `http`. */
  ['https', located(https, 'https')],
  ['https_port', located(set('httpsPort', port), 'https')], // `https` as a port number.
  ['http_base_path', set('httpBasePath', text)], // Prefix of all paths.
  /**
   * `["https://dashboard.example", …]`: [web pages that may read monitoring](monitoring.md#browsers-and-proxies);
   * `"*"`: all.
   */
  ['http_allowed_origins', set('httpAllowedOrigins', origins)],
  /** Web console: `off`, `view`, `messages` or `actions`, see [the console](console.md). */
  ['console', located(set('console', consoleLevel), 'console')],
  ['store_dir storedir', located(set('storeDir', text), 'store_dir')], // Same as `jetstream.store_dir`.
  ['jetstream', located(jetStreamOption, 'jetstream')], // A switch, or see [`jetstream`](#jetstream).
  /** See [`cluster`](#cluster). */
  [
    'cluster',
    located(
      nested(cluster, (draft: OptionsDraft) => draft.cluster),
      'cluster',
    ),
  ],
  /** See [`websocket`](#websocket). */
  ['websocket ws', nested(webSocket, (draft: OptionsDraft, position) => Object.assign(draft.webSocket, { position }))],
  /** See [`mqtt`](#mqtt). */
  ['mqtt', unlessFalse(nested(mqtt, (draft, position) => Object.assign(draft.mqtt, { position })))],

  ['authorization', authorizationOption], // See [`authorization`](#authorization).
  ['accounts', accountsOption], // A list of names, or `{ NAME { … } }`, see [`accounts.NAME`](#accountsname).
  /** Account whose users see all servers. */
  ['system_account system sys_acc', within('security', set('systemAccount', text))],
  /**
   * Without `system_account` and JetStream, the server has no system account: it publishes no events, and answers no
   * `$SYS` requests.
   */
  ['no_system_account no_system no_sys_acc', within('security', set('noSystemAccount', flag))],
  ['no_auth_user', within('security', set('noAuthUser', text))], // Clients without credentials log in as this user.

  // Accepted without effect: these options tune Go, or the transport and the logs of the reference server.
  ['prof_port prof_block_rate disable_sublist_cache no_sublist_cache', inert()],
  ['connect_error_reports reconnect_error_reports no_fast_producer_stall', inert()],
  ['write_timeout', inert()],

  // Refused, because ignoring them would affect security, or would silently drop a listener or a feature.
  ['ocsp ocsp_cache', unsupported()],
  ['allowed_algorithms', unsupported('remove it, since only Ed25519 keys are accepted')],
  ...operatorRows,
  ['auth_callout proxies proxy_protocol', unsupported()], // `auth_callout` belongs in `authorization`.
  /** See [`leafnodes`](#leafnodes). */
  [
    'leaf leafnodes',
    nested(leafNodes, (draft: OptionsDraft, position) => Object.assign(draft.leafNodes, { position })),
  ],
  /** Only for a single cluster, see [`gateway`](#gateway). */
  ['gateway', unlessFalse(nested(gateway, (draft, position) => Object.assign(draft.gateway, { position })))],
  /** Rewrites the subjects of published messages; see [`mappings`](#mappings). */
  ['mappings maps', within('security', set('mappings', mappings))],
]);
