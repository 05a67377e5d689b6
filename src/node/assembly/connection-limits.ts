/** Derives the limits for client connections from the server's options. */
import type { ConnectionLimits } from '../../server/index.ts';
import type { ServerOptions } from '../../config/index.ts';

export function connectionLimits(options: ServerOptions): Partial<ConnectionLimits> {
  return {
    maxPayload: options.maxPayloadBytes,
    maxControlLine: options.maxControlLineBytes,
    maxConnectLine: options.maxConnectLineBytes,
    maxPending: options.maxPendingBytes,
    maxConnections: options.maxConnections === -1 ? Number.MAX_SAFE_INTEGER : options.maxConnections,
    maxSubscriptions: options.maxSubscriptions,
    maxSubscriptionTokens: options.maxSubscriptionTokens,
    noHeaders: options.noHeaders,
    pingIntervalMs: options.pingIntervalMs,
    pingMax: options.pingMax,
    writeDeadlineMs: options.writeDeadlineMs,
    authTimeoutMs: options.security.timeoutMs,
    maxClosedClients: options.maxClosedClients,
  };
}
