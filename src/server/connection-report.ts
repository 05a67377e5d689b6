/** The report on one connection for monitoring. It has the same form for open and closed connections. */
import type { TimestampUs } from '../base/brand.ts';
import type { SignedUser } from '../base/logins/signed-user.ts';
import type { ConnectionType } from '../config/index.ts';
import type { ConnectionSecurity } from './tls/index.ts';
import type { CloseReason } from '../protocol/index.ts';

/** How the client connects, as monitoring and events name it. */
export type ClientType = 'nats' | 'websocket' | 'mqtt';

export function clientTypeOf(connectionType: ConnectionType): ClientType {
  if (connectionType === 'MQTT' || connectionType === 'MQTT_WS') return 'mqtt';
  return connectionType === 'WEBSOCKET' ? 'websocket' : 'nats';
}

export interface SubscriptionReport {
  readonly subject: string;
  readonly queue: string | undefined;
  readonly sid: string;
  readonly delivered: number;
  readonly max: number;
}

/** Counts of messages, and bytes of headers and payloads. `in` counts what the client sent. */
export interface TrafficCounters {
  inMessages: number;
  inBytes: number;
  outMessages: number;
  outBytes: number;
}

export function noTraffic(): TrafficCounters {
  return { inMessages: 0, inBytes: 0, outMessages: 0, outBytes: 0 };
}

export function addTraffic(sum: TrafficCounters, more: Readonly<TrafficCounters>): void {
  sum.inMessages += more.inMessages;
  sum.inBytes += more.inBytes;
  sum.outMessages += more.outMessages;
  sum.outBytes += more.outBytes;
}

export interface ConnectionReport extends Readonly<TrafficCounters> {
  readonly connectionId: number;
  readonly clientType: ClientType;
  /** The client id of an MQTT client. */
  readonly mqttClient?: string | undefined;
  readonly ip: string;
  readonly port: number;
  readonly startUs: TimestampUs;
  readonly lastActivityUs: TimestampUs;
  readonly stopUs: TimestampUs | undefined;
  readonly reason: CloseReason | undefined;
  readonly roundTripMs: number | undefined;
  readonly pendingBytes: number;
  readonly stalls: number;
  readonly subscriptionCount: number;
  readonly name: string;
  readonly lang: string;
  readonly version: string;
  readonly account: string;
  readonly user: string;
  readonly signed?: SignedUser | undefined;
  /** Undefined: the connection is not encrypted. */
  readonly security: ConnectionSecurity | undefined;
}

/** Describes a client that got no further than its TLS handshake. */
export function failedHandshake(
  known: Pick<ConnectionReport, 'connectionId' | 'ip' | 'port' | 'startUs' | 'stopUs'>,
): ConnectionReport {
  const traffic = { ...noTraffic(), pendingBytes: 0, stalls: 0 };
  const names = { name: '', lang: '', version: '', account: '', user: '' };
  return {
    ...known,
    ...traffic,
    ...names,
    clientType: 'nats',
    reason: 'TLS Handshake Failure',
    lastActivityUs: known.startUs,
    subscriptionCount: 0,
    roundTripMs: undefined,
    security: undefined,
  };
}
