/**
 * Publishes the system account's events about clients and servers: connects and disconnects, failed logins, the number
 * of clients per account, and regular statistics of each server. An event without subscribers is not created.
 */
import { byteString } from '../../base/text/byte-string.ts';
import type { TimestampUs } from '../../base/brand.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import { randomToken } from '../../base/text/random-token.ts';
import { signedUserJson } from '../../base/logins/signed-user.ts';
import type { CalloutRefusal } from '../../auth/index.ts';
import type { ConnectionReport, ConnectionWatcher, FrontEnd } from '../../server/index.ts';
import { GLOBAL_ACCOUNT } from '../../config/index.ts';
import type { LinkWatcher, OpenLink, RefusedLogin } from '../../leafnode/index.ts';
import { accountStatistics } from '../documents/accounts.ts';
import { accountTitle } from '../documents/account-titles.ts';
import { CpuMeter } from '../documents/varz.ts';
import { formatTime } from '../format.ts';
import type { MonitoringSources } from '../sources.ts';
import { CONNECTIONS_EVENT_MS, FIRST_STATSZ_MS, STATSZ_MS } from '../time-limits.ts';
import type { ServerHeader } from './server-header.ts';
import { statsz } from './statsz.ts';

const ID_LENGTH = 22;
const TYPE_PREFIX = 'io.nats.server.advisory.v1.';
const NO_TRAFFIC = { msgs: 0, bytes: 0 };

export interface SystemEventsOptions {
  readonly sources: MonitoringSources;
  readonly header: ServerHeader;
  readonly frontEnd: FrontEnd;
  readonly runtime: Runtime;
}

/** Fields that describe one end of a connection in an event. */
type ClientFacts = Pick<
  ConnectionReport,
  'connectionId' | 'ip' | 'startUs' | 'stopUs' | 'roundTripMs' | 'name' | 'lang' | 'version' | 'account' | 'user'
> &
  Partial<Pick<ConnectionReport, 'clientType' | 'mqttClient' | 'signed'>>;

export class SystemEvents implements ConnectionWatcher, LinkWatcher {
  readonly #options: SystemEventsOptions;
  readonly #systemAccount: string;
  readonly #cpu: CpuMeter;
  /** Accounts whose number of clients changed in this turn. */
  readonly #changed = new Set<string>();
  readonly #timers = new Set<Timer>();

  constructor(options: SystemEventsOptions) {
    this.#options = options;
    this.#systemAccount = options.sources.options().security.systemAccount;
    this.#cpu = new CpuMeter();
  }

  start(): void {
    this.#options.frontEnd.watchConnections(this);
    this.#reportStatistics(FIRST_STATSZ_MS);
    this.#repeat(CONNECTIONS_EVENT_MS, () => {
      for (const { name, connections, leafNodes } of this.#options.sources.accounts()) {
        if (connections + leafNodes > 0) this.#publishConnections(name);
      }
    });
  }

  stop(): void {
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
    this.#publishServer('SHUTDOWN');
  }

  lameDuck(): void {
    this.#publishServer('LAMEDUCK');
  }

  connected(report: ConnectionReport): void {
    this.#publish(`$SYS.ACCOUNT.${report.account}.CONNECT`, 'client_connect', () => ({ client: this.#client(report) }));
    this.#connectionsChanged(report.account);
  }

  /** `loggedIn`: whether the client's login had been accepted. */
  disconnected(report: ConnectionReport, loggedIn: boolean): void {
    const fields = (): object => ({
      client: this.#client(report),
      sent: { msgs: report.inMessages, bytes: report.inBytes },
      received: { msgs: report.outMessages, bytes: report.outBytes },
      reason: report.reason,
    });
    if (!loggedIn && report.reason === 'Authentication Failure') {
      const { serverId } = this.#options.sources.identity;
      this.#publish(`$SYS.SERVER.${serverId}.CLIENT.AUTH.ERR`, 'client_disconnect', fields);
    }
    const account = loggedIn ? report.account : GLOBAL_ACCOUNT;
    this.#publish(`$SYS.ACCOUNT.${account}.DISCONNECT`, 'client_disconnect', fields);
    if (loggedIn) this.#connectionsChanged(account);
  }

  /** Tells the account of an auth callout service that a client was refused, and why. */
  calloutRefused({ account, attempt, user, reason }: CalloutRefusal): void {
    const { frontEnd, runtime } = this.#options;
    const { options, host: ip, connectionId = 0, connectionType, mqttClient } = attempt;
    const { name, lang, version } = options;
    const stopUs = runtime.wallUs();
    const { startUs = stopUs, roundTripMs, clientType } = frontEnd.connection(connectionId)?.report() ?? {};
    const facts = { connectionId, ip, startUs, stopUs, roundTripMs, name, lang, version, account, user };
    const client = connectionType.startsWith('LEAFNODE')
      ? this.#client(facts, 'Leafnode')
      : this.#client({ ...facts, clientType: clientType ?? 'nats', mqttClient });
    const fields = { client, sent: NO_TRAFFIC, received: NO_TRAFFIC, reason };
    this.#publishIfHeard('$SYS.ACCOUNT.CLIENT.AUTH.ERR', () => this.#event('client_disconnect', fields), account);
  }

  linked(link: OpenLink): void {
    const { account } = link;
    this.#publish(`$SYS.ACCOUNT.${account}.CONNECT`, 'client_connect', () => ({ client: this.#leafNode(link) }));
    this.#connectionsChanged(account);
  }

  linkRefused({ host, reason, ...facts }: RefusedLogin): void {
    if (reason !== 'Authentication Failure') return;
    const { runtime, sources } = this.#options;
    const nowUs = runtime.wallUs();
    const link = { ...facts, ip: host, account: '', lang: '', startUs: nowUs, stopUs: nowUs, roundTripMs: undefined };
    this.#publish(`$SYS.SERVER.${sources.identity.serverId}.CLIENT.AUTH.ERR`, 'client_disconnect', () => ({
      client: this.#client(link, 'Leafnode'),
      sent: { msgs: 0, bytes: 0 },
      received: { msgs: 0, bytes: 0 },
      reason,
    }));
  }

  unlinked(link: OpenLink, reason: string): void {
    const { account, traffic } = link;
    const stopUs = this.#options.runtime.wallUs();
    this.#publish(`$SYS.ACCOUNT.${account}.DISCONNECT`, 'client_disconnect', () => ({
      client: this.#leafNode(link, stopUs),
      sent: { msgs: traffic.inMessages, bytes: traffic.inBytes },
      received: { msgs: traffic.outMessages, bytes: traffic.outBytes },
      reason,
    }));
    this.#connectionsChanged(account);
  }

  /**
   * Returns the event about an account's clients on this server, as the answer to a request. Undefined: it has none.
   */
  accountConnections(account: string): object | undefined {
    const facts = this.#options.sources.accounts().find(({ name }) => name === account);
    if (facts === undefined || facts.connections + facts.leafNodes === 0) return undefined;
    return this.#event('account_connections', accountStatistics(this.#options.sources, facts));
  }

  #connectionsChanged(account: string): void {
    if (this.#changed.size === 0) {
      this.#options.runtime.defer(() => {
        for (const name of this.#changed) this.#publishConnections(name);
        this.#changed.clear();
      });
    }
    this.#changed.add(account);
  }

  #publishConnections(account: string): void {
    if (account === GLOBAL_ACCOUNT) return;
    const fields = (): object => {
      const facts = this.#options.sources.accounts().find(({ name }) => name === account);
      return facts === undefined ? { acc: account, conns: 0 } : accountStatistics(this.#options.sources, facts);
    };
    this.#publish(`$SYS.ACCOUNT.${account}.SERVER.CONNS`, 'account_connections', fields);
    this.#publish(`$SYS.SERVER.ACCOUNT.${account}.CONNS`, 'account_connections', fields);
  }

  #leafNode({ account, connectionId, description, settings }: OpenLink, stopUs?: TimestampUs): object {
    const { host, ...facts } = description;
    // As in the reference server, the server that began the link says nothing about the other one except its address.
    const hidden = settings.identity === undefined ? { name: '', version: '' } : {};
    return this.#client({ ...facts, ...hidden, connectionId, account, ip: host, stopUs }, 'Leafnode');
  }

  #client(report: ClientFacts, kind = 'Client'): object {
    return {
      start: formatTime(report.startUs),
      host: report.ip,
      id: report.connectionId,
      acc: report.account || GLOBAL_ACCOUNT,
      user: report.user || undefined,
      name: report.name || undefined,
      lang: report.lang || undefined,
      ver: report.version || undefined,
      rtt: report.roundTripMs === undefined ? undefined : Math.round(report.roundTripMs * 1e6),
      stop: report.stopUs === undefined ? undefined : formatTime(report.stopUs),
      ...signedUserJson(report.signed),
      name_tag: accountTitle(this.#options.sources, report.account || GLOBAL_ACCOUNT),
      kind,
      client_type: report.clientType,
      client_id: report.mqttClient || undefined,
    };
  }

  #reportStatistics(delayMs: number): void {
    const timer = this.#options.runtime.after(delayMs, () => {
      this.#timers.delete(timer);
      const { sources, header } = this.#options;
      this.#publishIfHeard(`$SYS.SERVER.${sources.identity.serverId}.STATSZ`, () => ({
        server: header.next(),
        statsz: statsz(sources, this.#cpu),
      }));
      this.#reportStatistics(Math.min(delayMs * 2, STATSZ_MS));
    });
    this.#timers.add(timer);
  }

  #repeat(periodMs: number, task: () => void): void {
    const timer = this.#options.runtime.after(periodMs, () => {
      this.#timers.delete(timer);
      task();
      this.#repeat(periodMs, task);
    });
    this.#timers.add(timer);
  }

  #publishServer(what: 'SHUTDOWN' | 'LAMEDUCK'): void {
    const { sources, header } = this.#options;
    this.#publishIfHeard(`$SYS.SERVER.${sources.identity.serverId}.${what}`, () => header.next());
  }

  #publish(subject: string, type: string, fields: () => object): void {
    this.#publishIfHeard(subject, () => this.#event(type, fields()));
  }

  #event(type: string, fields: object): object {
    const { runtime, header, sources } = this.#options;
    return {
      type: TYPE_PREFIX + type,
      id: randomToken(runtime, ID_LENGTH),
      timestamp: formatTime(sources.nowUs()),
      server: header.next(),
      ...fields,
    };
  }

  #publishIfHeard(subject: string, body: () => object, account = this.#systemAccount): void {
    if (account === '') return;
    const { router } = this.#options.frontEnd;
    const bytes = Buffer.from(byteString(subject), 'latin1');
    if (router.account(account).match(bytes, 0, bytes.length).empty) return;
    router.publish(account, { subject: byteString(subject), payload: Buffer.from(JSON.stringify(body())) });
    router.flushSoon();
  }
}
