/** Owns the facts about a client connection that monitoring shows. */
import type { SignedUser } from '../../base/signed-user.ts';
import type { ClientType, ConnectionReport } from '../client/connection-report.ts';
import type { FrontEnd } from '../client/front-end.ts';
import type { ConnectionSecurity } from '../tls/index.ts';

export interface ConnectionFacts {
  readonly cid: number;
  readonly type: ClientType;
  /** The client id of an MQTT client. */
  readonly mqttClient?: string | undefined;
  readonly ip: string;
  readonly port: number;
  readonly startUs: number;
  readonly lastActivityUs: number;
  /** Undefined until the first ping was answered. */
  readonly rttUs: number | undefined;
  readonly pendingBytes: number;
  readonly inMsgs: number;
  readonly inBytes: number;
  readonly outMsgs: number;
  readonly outBytes: number;
  readonly stalls: number;
  readonly subscriptionCount: number;
  /** Called only if the list is requested. */
  readonly subscriptions: () => readonly SubscriptionFacts[];
  readonly name: string;
  readonly lang: string;
  readonly version: string;
  readonly account: string;
  readonly user: string;
  readonly signed?: SignedUser | undefined;
  /** Undefined: the connection is not encrypted. */
  readonly security: ConnectionSecurity | undefined;
  /** Undefined: the connection is open. */
  readonly closed: { readonly atUs: number; readonly reason: string } | undefined;
}

export interface SubscriptionFacts {
  readonly account: string;
  readonly subject: string;
  readonly queue: string | undefined;
  readonly sid: string;
  readonly msgs: number;
  /** 0: no limit. */
  readonly max: number;
  readonly cid: number;
}

type Connection = ReturnType<FrontEnd['connections']> extends Iterable<infer T> ? T : never;

export function openConnection(connection: Connection): ConnectionFacts {
  return connectionFacts(connection.report(), () => connectionSubscriptions(connection));
}

export function connectionSubscriptions(connection: Connection): SubscriptionFacts[] {
  const { account, connectionId } = connection.report();
  return connection.subscriptionReports().map(({ subject, queue, sid, delivered, max }) => ({
    account,
    subject,
    queue,
    sid,
    msgs: delivered,
    max,
    cid: connectionId,
  }));
}

export function connectionFacts(
  report: ConnectionReport,
  subscriptions: () => readonly SubscriptionFacts[],
): ConnectionFacts {
  return {
    cid: report.connectionId,
    type: report.clientType,
    mqttClient: report.mqttClient,
    ip: report.ip,
    port: report.port,
    startUs: report.startUs,
    lastActivityUs: report.lastActivityUs,
    rttUs: report.roundTripMs === undefined ? undefined : report.roundTripMs * 1000,
    pendingBytes: report.pendingBytes,
    inMsgs: report.inMessages,
    inBytes: report.inBytes,
    outMsgs: report.outMessages,
    outBytes: report.outBytes,
    stalls: report.stalls,
    subscriptionCount: report.subscriptionCount,
    subscriptions,
    name: report.name,
    lang: report.lang,
    version: report.version,
    account: report.account,
    user: report.user,
    signed: report.signed,
    security: report.security,
    closed: report.stopUs === undefined ? undefined : { atUs: report.stopUs, reason: report.reason ?? 'Client Closed' },
  };
}
