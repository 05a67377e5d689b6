/** Builds the monitoring document `/varz`: the server's identity, configuration and traffic. */
import { availableParallelism } from 'node:os';
import { formatAddress } from '../../base/text/address.ts';
import { decodedPayload } from '../../base/logins/nats-jwt.ts';
import { memoryUsage } from '../../base/platform/memory-usage.ts';
import {
  type LeafRemoteOptions,
  MQTT,
  type SecurityOptions,
  type ServerOptions,
  type TlsOptions,
} from '../../config/index.ts';
import { expiryOf } from '../../server/index.ts';
import { formatTime, formatUptime, unlessEmpty } from '../format.ts';
import { jetStreamConfig, jetStreamLimits, jetStreamUsage, metaCluster } from './jetstream-facts.ts';
import type { Listeners, MonitoringSources } from '../sources.ts';

/** The time that clients have for their login, in seconds. */
const AUTH_TIMEOUT_S = 2;
/** The value shown without TLS. */
const TLS_TIMEOUT_S = 2;

/** Measures the process's CPU usage since the last call, in percent of one core. */
export class CpuMeter {
  #lastCpuUs = 0;
  #lastUptimeUs = 0;
  #percent = 0;

  read(uptimeUs: number): number {
    const { user, system } = process.cpuUsage();
    const elapsed = uptimeUs - this.#lastUptimeUs;
    // After a shorter time, the result would be too inaccurate, so the last one is returned again.
    if (elapsed >= 100_000) {
      this.#percent = Math.round(((user + system - this.#lastCpuUs) / elapsed) * 1000) / 10;
      this.#lastCpuUs = user + system;
      this.#lastUptimeUs = uptimeUs;
    }
    return this.#percent;
  }
}

export function varz(sources: MonitoringSources, cpu: CpuMeter, requestCounts: Readonly<Record<string, number>>) {
  const options = sources.options();
  const { identity } = sources;
  const listeners = sources.listeners();
  const nowUs = sources.nowUs();
  const uptimeUs = nowUs - identity.startedUs;
  const cores = availableParallelism();
  const applyLevel = sources.applyLevel();
  return {
    server_id: identity.serverId,
    server_name: identity.serverName,
    version: identity.version,
    proto: 1,
    go: `node${process.version.slice(1)}`,
    host: options.host,
    port: listeners.port('client') ?? 0,
    ...unlessEmpty('connect_urls', listeners.connectUrls),
    ...unlessEmpty('auth_required', options.security.anonymous.kind !== 'anybody'),
    ...limitFields(options, listeners),
    cluster: clusterFields(options, listeners),
    gateway: {},
    leaf: leafFields(options, listeners),
    mqtt: mqttFields(options, listeners),
    websocket: webSocketFields(options, listeners),
    jetstream: jetStreamFields(sources, options),
    ...unlessEmpty('tls_required', options.tls !== undefined && !options.allowNonTls),
    ...tlsFields(options.tls),
    write_deadline: Math.round(options.writeDeadlineMs * 1e6),
    start: formatTime(nowUs - uptimeUs),
    now: formatTime(nowUs),
    uptime: formatUptime(uptimeUs),
    mem: memoryUsage().rss,
    cores,
    gomaxprocs: cores,
    cpu: cpu.read(uptimeUs),
    ...trafficFields(sources),
    http_req_stats: requestCounts,
    config_load_time: formatTime(sources.configLoadedUs()),
    config_digest: options.configDigest,
    ...unlessEmpty('tags', options.serverTags),
    ...(Object.keys(options.serverMetadata).length > 0 ? { metadata: options.serverMetadata } : {}),
    feature_flags: options.featureFlags,
    ...(applyLevel && { apply_level: applyLevel }),
    ...operatorFields(options.security),
    ...unlessEmpty('system_account', options.security.systemAccount),
    ...unlessEmpty('pinned_account_fails', sources.traffic().unpinnedLogins),
    disk_io_wait_stats: { waiters: 0, waits: 0, wait_time: 0, max_wait_time: 0 },
  };
}

function operatorFields({ operator }: SecurityOptions) {
  const jwts = operator?.jwts ?? [];
  return {
    ...unlessEmpty('trusted_operators_jwt', jwts),
    ...unlessEmpty('trusted_operators_claim', jwts.map(decodedPayload)),
  };
}

function limitFields(options: ServerOptions, listeners: Listeners) {
  return {
    max_connections: options.maxConnections,
    ...unlessEmpty('max_subscriptions', options.maxSubscriptions),
    ping_interval: Math.round(options.pingIntervalMs * 1e6),
    ping_max: options.pingMax,
    http_host: options.monitoring?.host ?? '',
    http_port: options.monitoring?.secure === true ? 0 : (listeners.port('monitoring') ?? 0),
    http_base_path: options.monitoring?.basePath ?? '',
    https_port: options.monitoring?.secure === true ? (listeners.port('monitoring') ?? 0) : 0,
    auth_timeout: options.security.timeoutMs / 1000,
    max_control_line: options.maxControlLineBytes,
    max_connect_line: options.maxConnectLineBytes,
    max_payload: options.maxPayloadBytes,
    max_pending: options.maxPendingBytes,
  };
}

function tlsFields(tls: TlsOptions | undefined) {
  if (tls === undefined) return { tls_timeout: TLS_TIMEOUT_S };
  return {
    ...unlessEmpty('tls_verify', tls.verify),
    tls_timeout: tls.timeoutMs / 1000,
    tls_cert_not_after: notAfter(tls),
  };
}

function notAfter(tls: TlsOptions): string {
  return expiryOf(tls).toISOString().replace('.000Z', 'Z');
}

function clusterFields(options: ServerOptions, listeners: Listeners) {
  const cluster = options.cluster;
  if (cluster === undefined) return unlessEmpty('name', options.clusterName);
  return {
    name: cluster.name,
    addr: cluster.host,
    cluster_port: listeners.port('cluster') ?? cluster.port,
    auth_timeout: (cluster.authorization?.timeoutMs ?? AUTH_TIMEOUT_S * 1000) / 1000,
    ...unlessEmpty('urls', cluster.routes.map(formatAddress)),
    ...unlessEmpty('tls_required', cluster.tls !== undefined),
    ...tlsFields(cluster.tls),
  };
}

function webSocketFields({ webSocket }: ServerOptions, listeners: Listeners) {
  if (webSocket === undefined) return {};
  return {
    host: webSocket.host,
    port: listeners.port('websocket') ?? webSocket.port,
    ...unlessEmpty('advertise', webSocket.advertise),
    ...unlessEmpty('no_auth_user', noAuthUser(webSocket.security)),
    ...unlessEmpty('jwt_cookie', webSocket.cookies.jwt),
    handshake_timeout: Math.round(webSocket.handshakeTimeoutMs * 1e6),
    ...unlessEmpty('no_tls', webSocket.tls === undefined),
    ...unlessEmpty('tls_cert_not_after', webSocket.tls && notAfter(webSocket.tls)),
    ...unlessEmpty('same_origin', webSocket.sameOrigin),
    ...unlessEmpty('allowed_origins', webSocket.allowedOrigins),
    ...unlessEmpty('compression', webSocket.compression),
  };
}

function mqttFields({ mqtt }: ServerOptions, listeners: Listeners) {
  if (mqtt === undefined) return {};
  const { tls } = mqtt;
  return {
    host: mqtt.host,
    port: listeners.port('mqtt') ?? mqtt.port,
    ...unlessEmpty('no_auth_user', noAuthUser(mqtt.security)),
    ...unlessEmpty('auth_timeout', (mqtt.loginTimeoutMs ?? 0) / 1000),
    ...unlessEmpty('tls_map', tls?.mapUsers),
    tls_timeout: tls === undefined ? TLS_TIMEOUT_S : tls.timeoutMs / 1000,
    ...unlessEmpty('tls_pinned_certs', tls?.pinnedKeys),
    ...unlessEmpty('js_domain', mqtt.jsDomain),
    // As in the reference server, defaults are left out.
    ...(mqtt.ackWaitMs !== MQTT.ackWaitMs.byDefault && { ack_wait: Math.round(mqtt.ackWaitMs * 1e6) }),
    ...(mqtt.maxAckPending !== MQTT.maxAckPending.byDefault && { max_ack_pending: mqtt.maxAckPending }),
    ...unlessEmpty('tls_cert_not_after', tls && notAfter(tls)),
  };
}

function leafFields({ leafNodes }: ServerOptions, listeners: Listeners) {
  if (leafNodes === undefined) return {};
  const { listener, remotes } = leafNodes;
  return {
    ...(listener !== undefined && {
      host: listener.host,
      port: listeners.port('leafnode') ?? listener.port,
      auth_timeout: listener.login.timeoutMs / 1000,
      ...unlessEmpty('tls_required', listener.tls !== undefined),
      ...tlsFields(listener.tls),
    }),
    ...unlessEmpty('remotes', remotes.map(remoteFields)),
  };
}

function remoteFields({ account, urls, denyImports, denyExports }: LeafRemoteOptions) {
  const denied = { ...unlessEmpty('exports', denyExports), ...unlessEmpty('imports', denyImports) };
  return {
    local_account: account,
    urls: urls.map(formatAddress),
    ...(Object.keys(denied).length > 0 && { deny: denied }),
  };
}

function noAuthUser(security: SecurityOptions | undefined): string | undefined {
  return security?.anonymous.kind === 'user' ? security.anonymous.user : undefined;
}

/** Returns `{}` without JetStream. */
export function jetStreamFields(sources: MonitoringSources, options: ServerOptions) {
  const facts = sources.jetStream();
  if (facts === undefined) return {};
  return {
    config: jetStreamConfig(facts, options),
    stats: jetStreamUsage(sources, facts),
    ...(facts.meta === undefined ? {} : { meta: metaCluster(facts.meta) }),
    limits: jetStreamLimits(options),
  };
}

function trafficFields(sources: MonitoringSources) {
  const traffic = sources.traffic();
  const routes = sources.routes().length;
  return {
    connections: sources.connectionCount(),
    total_connections: traffic.totalConnections,
    routes,
    remotes: routes,
    leafnodes: sources.leafs().length,
    in_msgs: traffic.inMsgs,
    in_bytes: traffic.inBytes,
    in_client_msgs: traffic.inClientMsgs,
    in_client_bytes: traffic.inClientBytes,
    out_msgs: traffic.outMsgs,
    out_bytes: traffic.outBytes,
    out_client_msgs: traffic.outClientMsgs,
    out_client_bytes: traffic.outClientBytes,
    slow_consumers: traffic.slowConsumers + traffic.slowLeafLinks,
    stale_connections: traffic.staleConnections + traffic.staleLeafLinks,
    stalled_clients: traffic.stalledClients,
    subscriptions: sources.subscriptions().count,
    slow_consumer_stats: { clients: traffic.slowConsumers, routes: 0, gateways: 0, leafs: traffic.slowLeafLinks },
    stale_connection_stats: {
      clients: traffic.staleConnections,
      routes: 0,
      gateways: 0,
      leafs: traffic.staleLeafLinks,
    },
  };
}
