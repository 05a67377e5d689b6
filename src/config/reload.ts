/** Decides whether a reload may change the options that differ. A reload applies all changes or none. */
import { goDurationText } from '../base/time/go-duration.ts';
import { withoutLogins } from '../base/text/withheld.ts';
import type { ListenerName } from './listeners/listeners.ts';
import { MQTT } from './listeners/mqtt.ts';
import { GLOBAL_ACCOUNT, type SecurityOptions } from './accounts/options.ts';
import { type ServerOptions, CLUSTER, JETSTREAM, LIMITS, LOG, SERVER } from './server-options.ts';
import { firstName, type OptionTable, type ValuesOf } from './tables/table.ts';
import { describeDialingTls, describeTls } from './tls/tls.ts';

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

function withoutSecrets(shown: string): string {
  return shown.replace(SECRET, '"$1":"[redacted]"').replace(/(?<="url":")[^"]*/g, withoutLogins);
}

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
function growing(name: string, limit: (options: ServerOptions) => unknown): ReloadRule {
  return {
    ...live(name, limit),
    refusal: (running, loaded) => {
      const [before, after] = [limit(running), limit(loaded)];
      if (typeof before !== 'number' || typeof after !== 'number') return 'jetstream max memory and max store';
      const isLess = after >= 0 && (before < 0 || after < before);
      return isLess ? 'decreasing jetstream max memory and store' : undefined;
    },
  };
}

/** Returns the rules of a table's options. `valuesIn` returns undefined if the configuration lacks the block. */
function rulesOf<T extends OptionTable>(
  table: T,
  valuesIn: (options: ServerOptions) => ValuesOf<T> | undefined,
  prefix = '',
): Readonly<Record<keyof T, ReloadRule>> {
  const rules = Object.entries(table).map(([key, row]) => {
    const show = (options: ServerOptions): unknown => {
      const value = valuesIn(options)?.[key];
      return value === undefined || row.show === undefined ? value : row.show(value);
    };
    if (row.fixedAs !== undefined) return [key, fixed(row.fixedAs, show)];
    const rule = row.reload === undefined ? live : { secret, growing }[row.reload];
    return [key, rule(prefix + (row.loggedAs ?? firstName(row.names)), show)];
  });
  return Object.fromEntries(rules) as Record<keyof T, ReloadRule>;
}

/** Returns the part of a listener's logins that its own block has set. */
function ownLogin(security: SecurityOptions | undefined): unknown {
  const { token, anonymous, accounts } = security ?? {};
  return [token, anonymous, accounts?.find(({ name }) => name === GLOBAL_ACCOUNT)?.users];
}

const OF_SERVER = rulesOf(SERVER, (options) => options);
const OF_JETSTREAM = rulesOf(JETSTREAM, (options) => options.jetStream, 'JetStream ');
const OF_CLUSTER = rulesOf(CLUSTER, (options) => options.cluster, 'cluster ');
const OF_LIMITS_AND_LOG = Object.values({
  ...rulesOf(LIMITS, (options) => options),
  ...rulesOf(LOG, ({ log }) => log),
});

/** The order in which a reload checks and logs options. Rules for whole blocks and for combined options stand here. */
const ORDERED: readonly ReloadRule[] = [
  OF_SERVER.serverName,
  OF_SERVER.host,
  OF_SERVER.port,
  fixed('HTTPHost', (options) => options.monitoring?.host),
  fixed('HTTPPort', (options) => options.monitoring?.port ?? 0),
  fixed('HTTPS', (options) => options.monitoring?.secure),
  fixed('HTTPBasePath', (options) => options.monitoring?.basePath),
  fixed('HTTPAllowedOrigins', (options) => options.monitoring?.allowedOrigins),
  fixed('JetStream', (options) => options.jetStream !== undefined),
  fixed('StoreDir', (options) => options.jetStream?.storeDir),
  OF_JETSTREAM.domain,
  OF_JETSTREAM.sync,
  OF_JETSTREAM.strict,
  OF_JETSTREAM.uniqueTag,
  OF_JETSTREAM.balanceLeaders,
  OF_JETSTREAM.sickLeaderPatienceMs,
  OF_JETSTREAM.scrubIntervalMs,
  fixed('JetStreamKey', ({ jetStream }) => jetStream?.encryption && { passphrase: jetStream.encryption.passphrase }),
  fixed('JetStreamCipher', (options) => options.jetStream?.encryption?.cipher),
  // Only a start needs this key. It may be removed from the configuration after that.
  secret('jetstream prev_key', (options) => options.jetStream?.encryption?.previousPassphrase),
  fixed('JetStreamLimits', ({ jetStream }) => jetStream && [jetStream.limits.maxHaAssets, jetStream.limits.batch]),
  live(
    'JetStream limits',
    ({ jetStream }) => jetStream && { ...jetStream.limits, maxHaAssets: undefined, batch: undefined },
  ),
  OF_JETSTREAM.maxMemoryBytes,
  OF_JETSTREAM.maxFileBytes,
  fixed('Cluster', (options) => ({
    name: options.cluster?.name,
    host: options.cluster?.host,
    port: options.cluster?.port,
  })),
  live('cluster name', ({ clusterName }) => clusterName),
  OF_CLUSTER.authorization,
  fixed('Websocket', ({ webSocket }) => {
    const { tls, security, ...others } = webSocket ?? {};
    return webSocket && { ...others, tls: tls !== undefined, hasOwnLogin: security !== undefined };
  }),
  secret('websocket authorization', ({ webSocket }) => ownLogin(webSocket?.security)),
  live('websocket tls', (options) => describeTls(options.webSocket?.tls)),
  fixed('MQTT', ({ mqtt }) => {
    if (mqtt === undefined) return undefined;
    const { host, port, tls, loginTimeoutMs } = mqtt;
    return { host, port, tls: tls !== undefined, loginTimeoutMs };
  }),
  ...Object.values(rulesOf(MQTT, ({ mqtt }) => mqtt, 'MQTT ')),
  secret('MQTT authorization', ({ mqtt }) => ownLogin(mqtt?.security)),
  fixed('LeafNode', ({ leafNodes }) => {
    if (leafNodes?.listener === undefined) return undefined;
    const { listener, minVersion, isolate } = leafNodes;
    const { tls, login, ...settings } = listener;
    return { minVersion, isolate, listener: { ...settings, tls: tls !== undefined, account: login.account } };
  }),
  secret('leafnodes remotes', ({ leafNodes }) =>
    (leafNodes?.remotes ?? []).map((remote) => ({ ...remote, tls: describeDialingTls(remote.tls) })),
  ),
  live('leafnodes reconnect', ({ leafNodes }) => leafNodes && goDurationText(leafNodes.reconnectMs)),
  live(
    'leafnodes write_deadline',
    ({ leafNodes }) => leafNodes?.writeDeadlineMs && goDurationText(leafNodes.writeDeadlineMs),
  ),
  live(
    'leafnodes ping_interval',
    ({ leafNodes }) => leafNodes?.pingIntervalMs && goDurationText(leafNodes.pingIntervalMs),
  ),
  live('leafnodes ping_max', ({ leafNodes }) => leafNodes?.pingMax),
  live('leafnodes tls', (options) => describeTls(options.leafNodes?.listener?.tls)),
  secret('leafnodes authorization', ({ leafNodes }) => {
    const { security, timeoutMs } = leafNodes?.listener?.login ?? {};
    return [security?.accounts.map(({ name, users }) => [name, users]), timeoutMs];
  }),
  OF_SERVER.defaultDomains,
  fixed('SystemAccount', (options) => options.security.systemAccount),
  fixed(
    'TrustedOperators',
    ({ security: { operator } }) => operator && [operator.trustedKeys, operator.strictSigningKeys],
  ),
  fixed('AccountResolver', ({ security: { operator } }) => operator && { ...operator.resolver, url: undefined }),
  secret('resolver', ({ security }) => security.operator?.resolver),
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
  OF_CLUSTER.advertise,
  OF_CLUSTER.pingIntervalMs,
  OF_CLUSTER.pingMax,
  ...OF_LIMITS_AND_LOG.filter(({ reloadable }) => !reloadable),
  OF_CLUSTER.routes,
  OF_SERVER.pidFile,
  OF_SERVER.portsFileDir,
  OF_SERVER.featureFlags,
  live('hold_apply_level', ({ featureFlags }) => featureFlags.hold_apply_level === true),
  OF_SERVER.serverTags,
  OF_SERVER.tls,
  OF_SERVER.allowNonTls,
  fixed('ClusterTLS', (options) => options.cluster?.tls !== undefined),
  OF_CLUSTER.tls,
  OF_CLUSTER.noAdvertise,
  OF_SERVER.clientAdvertise,
  live('console', ({ monitoring }) => monitoring?.console),
  ...OF_LIMITS_AND_LOG.filter(({ reloadable }) => reloadable),
];

/** Rows of the tables that are not in `ORDERED` come last. */
export const RULES = new Set([
  ...ORDERED,
  ...[OF_SERVER, OF_JETSTREAM, OF_CLUSTER].flatMap((rules) => Object.values(rules)),
]);

/**
 * Returns `loaded` with the running value of each port that is only written differently: as -1, or as the port that -1
 * has led to. `portInUse` returns undefined for a listener that is not open.
 */
export function withRunningPorts(
  running: ServerOptions,
  loaded: ServerOptions,
  portInUse: (listener: ListenerName) => number | undefined,
): ServerOptions {
  const kept = <T extends { readonly port: number } | undefined>(name: ListenerName, before: T, after: T): T => {
    if (before === undefined || after === undefined) return after;
    return after.port === -1 || after.port === portInUse(name) ? { ...after, port: before.port } : after;
  };
  const { leafNodes } = loaded;
  return {
    ...kept('client', running, loaded),
    monitoring: kept('monitoring', running.monitoring, loaded.monitoring),
    cluster: kept('cluster', running.cluster, loaded.cluster),
    webSocket: kept('websocket', running.webSocket, loaded.webSocket),
    mqtt: kept('mqtt', running.mqtt, loaded.mqtt),
    leafNodes: leafNodes && {
      ...leafNodes,
      listener: kept('leafnode', running.leafNodes?.listener, leafNodes.listener),
    },
  };
}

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
      const [old, now] = [before, after].map((shown) => withoutSecrets(shown));
      return { kind: 'refuse', reason: `config reload not supported for ${rule.name}: old=${old}, new=${now}` };
    }
    const value = rule.isSecret === true ? undefined : withoutSecrets(after);
    changes.push({ option: rule.name, value });
  }
  return { kind: 'apply', changes };
}
