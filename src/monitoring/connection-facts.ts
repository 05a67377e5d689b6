/** Collects the facts about a connection that monitoring shows. */
import type { SignedUser } from '../base/logins/signed-user.ts';
import type {
  ClientType,
  ConnectionReport,
  ConnectionSecurity,
  FrontEnd,
  SubscriptionReport,
} from '../server/index.ts';
import type { OpenLink } from '../leafnode/index.ts';
import type { RoutePeer, SubjectRouter } from '../router/index.ts';

export interface ConnectionFacts {
  readonly cid: number;
  /** Undefined for a leaf link. */
  readonly type: ClientType | undefined;
  /** The client id of an MQTT client. */
  readonly mqttClient?: string | undefined;
  readonly ip: string;
  readonly port: number;
  readonly startUs: number;
  readonly lastActivityUs: number;
  /** Undefined until it is known. */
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
  const report = connection.report();
  return connectionFacts(report, () => subscriptionFacts(report, connection.subscriptionReports()));
}

export function connectionSubscriptions(connection: Connection): SubscriptionFacts[] {
  return subscriptionFacts(connection.report(), connection.subscriptionReports());
}

export function subscriptionFacts(
  { account, connectionId }: ConnectionReport,
  subscriptions: readonly SubscriptionReport[],
): SubscriptionFacts[] {
  return subscriptions.map(({ subject, queue, sid, delivered, max }) => ({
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
  report: Omit<ConnectionReport, 'clientType'> & { readonly clientType?: ClientType },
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

export function openLink(link: OpenLink): ConnectionFacts {
  const { connection, account, traffic, wanted, settings, pendingBytes } = link;
  const { connectionId, host: ip, port } = connection.address;
  const report = {
    ...link.description,
    ...traffic,
    connectionId,
    ip,
    port,
    account,
    pendingBytes,
    lastActivityUs: connection.lastActivityUs,
    subscriptionCount: wanted.size,
    signed: settings.identity?.signed,
    stalls: 0,
    security: undefined,
    stopUs: undefined,
    reason: undefined,
  };
  return connectionFacts(report, () => Array.from(wanted.keys(), (key) => farSubscription(key, account, connectionId)));
}

/** Describes the interest of another node. `peer` is undefined until its link carries messages. */
export function routeSubscriptions(router: SubjectRouter, peer: RoutePeer | undefined, rid: number) {
  const accounts =
    peer === undefined ? [] : Array.from(router.accounts(), (each) => [each.name, each.subscriptionsOf(peer)] as const);
  return {
    subscriptionCount: accounts.reduce((sum, [, { size }]) => sum + size, 0),
    subscriptions: () =>
      accounts.flatMap(([name, all]) => Array.from(all.keys(), (key) => farSubscription(key, name, rid))),
  };
}

/** `key`: `subject`, or `subject queue`. */
function farSubscription(key: string, account: string, cid: number): SubscriptionFacts {
  const [subject = '', queue] = key.split(' ');
  return { account, subject, queue, sid: key, msgs: 0, max: 0, cid };
}
