/** The interface that the front end needs from a client's connection, whichever protocol the client speaks. */
import type { PendingSlot } from '../base/logins/pending-connections.ts';
import type { CloseReason } from '../protocol/index.ts';
import type { ConnectionReport, SubscriptionReport, TrafficCounters } from './connection-report.ts';
import type { RightsHolder } from './rights/rights-holder.ts';

export interface Client extends RightsHolder {
  /** Empty until the client has logged in, if it must. */
  readonly account: string;
  readonly closed: boolean;
  /** Undefined while the connection is open. */
  readonly closeReason: CloseReason | undefined;
  /** From the listener. The front end releases it after the login. */
  readonly pendingSlot: PendingSlot | undefined;
  /** True if the other side has left without an operation, as a health probe does. */
  readonly wasProbe: boolean;
  readonly traffic: Readonly<TrafficCounters>;
  /** Starts reading. */
  open(): void;
  /** Does what depends on time. It is called at least once a second. */
  tick(nowMs: number): void;
  /** A reload has changed the limits. */
  settingsChanged(): void;
  /** A reload may have changed which lines about clients are logged. */
  protocolLogChanged(): void;
  report(): ConnectionReport;
  subscriptionReports(): SubscriptionReport[];
}

/** A client that doesn't speak the NATS protocol. */
export interface ForeignClient extends Client {
  /** Closes the connection in a planned stop, after the client's open packets are answered. Resolves within seconds. */
  leave(reason: CloseReason): Promise<void>;
}
