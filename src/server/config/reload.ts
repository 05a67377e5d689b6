/** Owns which options a reload may change. It applies all changes or none. */
import { goDurationText } from '../../base/time/go-duration.ts';
import { LIMIT_ROWS } from './limits.ts';
import { GLOBAL_ACCOUNT, type ServerOptions } from './options.ts';
import { describeDialingTls, describeTls } from './tls.ts';

/** One accepted change for the log: `Reloaded: max_payload = 5242880`. `value` undefined: the value is secret. */
export interface OptionChange {
  readonly option: string;
  readonly value: string | undefined;
}

export type ReloadPlan =
  | { readonly kind: 'apply'; readonly changes: readonly OptionChange[] }
  /** The running options stay in force. */
  | { readonly kind: 'refuse'; readonly reason: string };

interface ReloadRule {
  readonly name: string;
  readonly reloadable: boolean;
  readonly isSecret?: boolean;
  readonly show: (options: ServerOptions) => string;
  /** Returns how the log describes a change that is not possible. Undefined: it is possible. */
  readonly refusal?: (running: ServerOptions, loaded: ServerOptions) => string | undefined;
}

/** Matches credentials. They are compared, but never shown. */
const SECRET = /"(password|token|jwt|seed|passphrase)":"(?:[^"\\]|\\.)*"/g;

function json(value: unknown): string {
  return value === undefined ? '""' : JSON.stringify(value);
}

function live(name: string, show: (options: ServerOptions) => unknown): ReloadRule {
  return { name, reloadable: true, show: (options) => json(show(options)) };
}

/** An option that a reload may change, but whose value must not be in the log. */
function secret(name: string, show: (options: ServerOptions) => unknown): ReloadRule {
  return { ...live(name, show), isSecret: true };
}

/** An option that needs a restart. `name` is its name in the refusals of the reference server. */
function fixed(name: string, show: (options: ServerOptions) => unknown): ReloadRule {
  return { name, reloadable: false, show: (options) => json(show(options)) };
}

/** A JetStream limit in bytes. A reload may raise it, but not add it to a configuration without one. */
function growing(name: string, limit: (options: ServerOptions) => number | undefined): ReloadRule {
  return {
    ...live(name, limit),
    refusal: (running, loaded) => {
      const [before, after] = [limit(running), limit(loaded)];
      if (before === undefined || after === undefined) return 'jetstream max memory and max store';
      const isLess = after >= 0 && (before < 0 || after < before);
      return isLess ? 'decreasing jetstream max memory and store' : undefined;
    },
  };
}

const LIMIT_RULES = LIMIT_ROWS.map(([key, row]) => {
  const show = (options: ServerOptions): unknown => row.show?.(options[key]) ?? options[key];
  return row.fixedAs === undefined ? live(row.names[0], show) : fixed(row.fixedAs, show);
});

const RULES: readonly ReloadRule[] = [
  fixed('ServerName', (options) => options.serverName),
  fixed('Host', (options) => options.host),
  fixed('Port', (options) => options.port),
  fixed('HTTPHost', (options) => options.monitoring?.host),
  fixed('HTTPPort', (options) => options.monitoring?.port ?? 0),
  fixed('HTTPS', (options) => options.monitoring?.secure),
  fixed('HTTPBasePath', (options) => options.monitoring?.basePath),
  fixed('JetStream', (options) => options.jetStream !== undefined),
  fixed('StoreDir', (options) => options.jetStream?.storeDir),
  fixed('JetStreamDomain', (options) => options.jetStream?.domain),
  fixed('SyncInterval', (options) => options.jetStream?.sync),
  fixed('JetStreamStrict', (options) => options.jetStream?.strict),
  fixed('JetStreamUniqueTag', (options) => options.jetStream?.uniqueTag),
  live('JetStream balance_leaders', (options) => options.jetStream?.balanceLeaders),
  fixed('JetStreamKey', ({ jetStream }) => jetStream?.encryption && { passphrase: jetStream.encryption.passphrase }),
  fixed('JetStreamCipher', (options) => options.jetStream?.encryption?.cipher),
  // Only a start needs this key. It may be removed from the configuration after that.
  secret('jetstream prev_key', (options) => options.jetStream?.encryption?.previousPassphrase),
  fixed('JetStreamLimits', ({ jetStream }) => jetStream && [jetStream.limits.maxHaAssets, jetStream.limits.batch]),
  live('JetStream limits', ({ jetStream }) => {
    if (jetStream === undefined) return undefined;
    const { maxAckPending, maxRequestBatch, defaultMaxConsumers, duplicateWindowMs } = jetStream.limits;
    return { maxAckPending, maxRequestBatch, defaultMaxConsumers, duplicateWindowMs };
  }),
  growing('JetStream max_mem_store', (options) => options.jetStream?.maxMemoryBytes),
  growing('JetStream max_file_store', (options) => options.jetStream?.maxFileBytes),
  fixed('Cluster', (options) => ({
    name: options.cluster?.name,
    host: options.cluster?.host,
    port: options.cluster?.port,
  })),
  secret('cluster authorization', (options) => options.cluster?.authorization),
  fixed('Websocket', ({ webSocket }) => {
    const { tls, security, ...others } = webSocket ?? {};
    return webSocket && { ...others, tls: tls !== undefined, authTimeoutMs: security?.timeoutMs };
  }),
  secret('websocket authorization', ({ webSocket }) => {
    const { token, anonymous, accounts } = webSocket?.security ?? {};
    return [token, anonymous, accounts?.find(({ name }) => name === GLOBAL_ACCOUNT)?.users];
  }),
  live('websocket tls', (options) => describeTls(options.webSocket?.tls)),
  fixed('LeafNode', ({ leafNodes }) => {
    if (leafNodes?.listener === undefined) return undefined;
    const { listener, minVersion, isolate } = leafNodes;
    const { tls, login, ...terms } = listener;
    return { minVersion, isolate, listener: { ...terms, tls: tls !== undefined, account: login.account } };
  }),
  secret('leafnodes remotes', ({ leafNodes }) =>
    (leafNodes?.remotes ?? []).map((remote) => ({ ...remote, tls: describeDialingTls(remote.tls) })),
  ),
  live('leafnodes reconnect', ({ leafNodes }) => leafNodes && goDurationText(leafNodes.reconnectMs)),
  live(
    'leafnodes write_deadline',
    ({ leafNodes }) => leafNodes?.writeDeadlineMs && goDurationText(leafNodes.writeDeadlineMs),
  ),
  live('leafnodes tls', (options) => describeTls(options.leafNodes?.listener?.tls)),
  secret('leafnodes authorization', ({ leafNodes }) => {
    const { security, timeoutMs } = leafNodes?.listener?.login ?? {};
    return [security?.accounts.map(({ name, users }) => [name, users]), timeoutMs];
  }),
  fixed('JsAccDefaultDomain', (options) => options.defaultDomains),
  fixed('SystemAccount', (options) => options.security.systemAccount),
  fixed(
    'TrustedOperators',
    ({ security: { operator } }) => operator && [operator.trustedKeys, operator.strictSigningKeys],
  ),
  fixed('AccountResolver', ({ security }) => security.operator?.resolver),
  secret('resolver_tls', ({ security }) => describeDialingTls(security.operator?.resolverTls)),
  secret('resolver_preload', ({ security: { operator } }) => {
    return operator && [operator.preload, operator.pinnedAccounts, operator.sentinel];
  }),
  fixed('AuthCallout', ({ security }) => security.callout),
  secret('authorization users', ({ security }) => security.accounts.map(({ name, users }) => [name, users])),
  secret('authorization token', ({ security }) => [security.token, security.tokenPermissions]),
  secret('accounts', ({ security }) => security.accounts.map((account) => ({ ...account, users: undefined }))),
  live('authorization timeout', (options) => goDurationText(options.security.timeoutMs)),
  live('no_auth_user', ({ security: { anonymous } }) => (anonymous.kind === 'user' ? anonymous.user : undefined)),
  fixed('ClusterAdvertise', (options) => options.cluster?.advertise),
  live('cluster ping_interval', (options) => options.cluster && goDurationText(options.cluster.pingIntervalMs)),
  live('cluster ping_max', (options) => options.cluster?.pingMax),
  ...LIMIT_RULES.filter(({ reloadable }) => !reloadable),
  fixed('LogSizeLimit', (options) => options.log.sizeLimitBytes),
  fixed('LogMaxFiles', (options) => options.log.maxFiles),
  secret('cluster routes', (options) => options.cluster?.routes),
  live('pid_file', (options) => options.pidFile),
  live('ports_file_dir', (options) => options.portsFileDir),
  fixed('FeatureFlags', (options) => options.featureFlags),
  live('tags', (options) => options.serverTags),
  live('tls', (options) => describeTls(options.tls)),
  live('allow_non_tls', (options) => options.allowNonTls),
  fixed('ClusterTLS', (options) => options.cluster?.tls !== undefined),
  live('cluster tls', (options) => describeTls(options.cluster?.tls)),
  live('cluster no_advertise', (options) => options.cluster?.noAdvertise),
  live('client_advertise', (options) => options.clientAdvertise),
  live('console', ({ monitoring }) => monitoring?.console),
  ...LIMIT_RULES.filter(({ reloadable }) => reloadable),
  live('debug', (options) => options.log.debug),
  live('trace', (options) => options.log.trace),
  live('trace_verbose', (options) => options.log.traceVerbose),
  live('trace_headers', (options) => options.log.traceHeaders),
  live('max_traced_msg_len', (options) => options.log.maxTracedBytes),
  live('log_file', (options) => options.log.file),
  live('logtime', (options) => options.log.time),
  live('logtime_utc', (options) => options.log.timeUtc),
  live('metadata', (options) => options.serverMetadata),
];

/** Compares the running options with those just loaded. One change that needs a restart is enough to refuse all. */
export function planReload(running: ServerOptions, loaded: ServerOptions): ReloadPlan {
  const changes: OptionChange[] = [];
  for (const rule of RULES) {
    const before = rule.show(running);
    const after = rule.show(loaded);
    if (before === after) continue;
    const refusal = rule.refusal?.(running, loaded);
    if (refusal !== undefined) return { kind: 'refuse', reason: `config reload not supported for ${refusal}` };
    if (!rule.reloadable) {
      const [old, now] = [before, after].map((shown) => shown.replace(SECRET, '"$1":"[redacted]"'));
      return { kind: 'refuse', reason: `config reload not supported for ${rule.name}: old=${old}, new=${now}` };
    }
    const value = rule.isSecret === true ? undefined : after.replace(SECRET, '"$1":"[redacted]"');
    changes.push({ option: rule.name, value });
  }
  return { kind: 'apply', changes };
}
