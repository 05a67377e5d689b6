/** The limits, statistics and dependencies that all client connections of a server share. */
import type { ConnectionType } from '../config/index.ts';
import type { AccountClients } from './account-clients.ts';
import type { Authenticator } from './rights/connection-auth.ts';
import type { ProtocolLog } from '../logging/index.ts';
import type { ServerInfo } from '../protocol/index.ts';
import type { RefusalCounts } from './refusal-counts.ts';
import type { SubjectRouter } from '../router/index.ts';
import type { TransportContext } from './transport/transport.ts';

export interface ConnectionLimits {
  readonly maxPayload: number;
  readonly maxControlLine: number;
  /** Undefined: `maxControlLine` also applies to CONNECT. */
  readonly maxConnectLine?: number;
  /** Maximum bytes that may be pending for a client that does not read. */
  readonly maxPending: number;
  readonly maxConnections: number;
  /** Maximum number of subscriptions per connection. 0: no limit. */
  readonly maxSubscriptions: number;
  /** Maximum number of tokens in the subject of a subscription. 0: no limit. */
  readonly maxSubscriptionTokens: number;
  /** Whether every client counts as one without support for headers. */
  readonly noHeaders: boolean;
  readonly pingIntervalMs: number;
  readonly pingMax: number;
  /** Longest time that a write to a client may make no progress. */
  readonly writeDeadlineMs: number;
  readonly authTimeoutMs: number;
  readonly maxClosedClients: number;
}

/** The defaults of the reference server. */
export const DEFAULT_LIMITS: ConnectionLimits = {
  maxPayload: 1024 * 1024,
  maxControlLine: 4096,
  maxPending: 64 * 1024 * 1024,
  maxConnections: 65_536,
  maxSubscriptions: 0,
  maxSubscriptionTokens: 0,
  noHeaders: false,
  pingIntervalMs: 120_000,
  pingMax: 2,
  writeDeadlineMs: 10_000,
  authTimeoutMs: 2_000,
  maxClosedClients: 10_000,
};

/** Counts since the server's start that are not in the connections' own counters. */
export interface ConnectionStatistics {
  total: number;
  slowConsumers: number;
  staleConnections: number;
  stalledClients: number;
}

export interface ConnectionContext extends TransportContext {
  /** How clients reach the listener of these connections. */
  readonly connectionType: ConnectionType;
  readonly router: SubjectRouter;
  readonly limits: ConnectionLimits;
  readonly authenticator: Authenticator;
  readonly accountClients: AccountClients;
  readonly statistics: ConnectionStatistics;
  readonly refusals: RefusalCounts;
  readonly protocolLog: ProtocolLog;
  /** Returns the current INFO. Its URLs change with the nodes of the cluster. */
  serverInfo(): ServerInfo;
  /** Called when a client's CONNECT was accepted. */
  onConnected(connectionId: number): void;
  /** Called when the connection is closed. Its last output may still be on its way. */
  onClosed(connectionId: number): void;
}
