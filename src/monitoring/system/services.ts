/**
 * Answers the requests of operators and their tools in the system account, `$SYS.REQ.SERVER…` and `$SYS.REQ.ACCOUNT…`,
 * and the few that clients of other accounts may send about their own account. The answers contain monitoring
 * documents.
 */
import { excerpt, SENTENCE_BYTES } from '../../base/text/excerpt.ts';
import type { Logger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { AccountRegistry } from '../../auth/index.ts';
import { GLOBAL_ACCOUNT } from '../../config/index.ts';
import { ClientConnection, type FrontEnd } from '../../server/index.ts';
import { BadParameter } from '../query.ts';
import { documentText, TOO_LONG } from '../document-text.ts';
import { CpuMeter } from '../documents/varz.ts';
import type { MonitoringEndpoints } from '../endpoints.ts';
import type { MonitoringSources } from '../sources.ts';
import type { ReceivedMessage, Router } from '../../router/index.ts';
import { BadRequest, connectionId, list } from '../request-fields.ts';
import { asksForMembers, isMeant, parametersOf, parseBody } from './request.ts';
import type { ServerHeader } from './server-header.ts';
import { statsz } from './statsz.ts';
import { SubscriberCount } from './subscriber-count.ts';
import { UserInfo } from './user-info.ts';

/** Paths of the monitoring documents by name. */
const SERVER_DOCUMENTS: Readonly<Record<string, string>> = {
  VARZ: '/varz',
  CONNZ: '/connz',
  ROUTEZ: '/routez',
  SUBSZ: '/subsz',
  GATEWAYZ: '/gatewayz',
  LEAFZ: '/leafz',
  ACCOUNTZ: '/accountz',
  JSZ: '/jsz',
  HEALTHZ: '/healthz',
  CONDITIONZ: '/conditionz',
  EXPVARZ: '/debug/vars',
  IPQUEUESZ: '/ipqueuesz',
  RAFTZ: '/raftz',
};
const NOT_LEADER = 'filtered response: not leader';

type Body = ReturnType<typeof parseBody>;
/** Undefined if this server does not answer. */
type Reply = object | undefined;
type Respond = (body: Body, subject: string) => Reply | Promise<Reply>;

export interface SystemServicesOptions {
  readonly sources: MonitoringSources;
  readonly endpoints: MonitoringEndpoints;
  readonly header: ServerHeader;
  readonly frontEnd: FrontEnd;
  readonly accounts: AccountRegistry;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** Reloads the configuration. Returns an error text if it was refused. */
  readonly reload: () => string | undefined;
  /** Returns the event with the number of the account's clients on this server. */
  readonly accountConnections: (account: string) => object | undefined;
}

export class SystemServices {
  readonly #options: SystemServicesOptions;
  readonly #router: Router;
  readonly #systemAccount: string;
  readonly #cpu: CpuMeter;

  constructor(options: SystemServicesOptions) {
    this.#options = options;
    this.#router = options.frontEnd.router;
    this.#systemAccount = options.sources.options().security.systemAccount;
    this.#cpu = new CpuMeter();
  }

  start(): void {
    this.#serveServers();
    this.#serveAccounts();
    const subscribers = new SubscriberCount(this.#options.frontEnd);
    const userInfo = new UserInfo(this.#options.header, this.#options.frontEnd, this.#options.sources);
    const served = new Set<string>();
    this.#options.accounts.follow({
      accountChanged: ({ name }) => {
        if (served.has(name)) return;
        served.add(name);
        this.#router.addService(name, '$SYS.REQ.USER.INFO', userInfo);
        this.#router.addService(name, '$SYS.DEBUG.SUBSCRIBERS', subscribers);
        if (name !== this.#systemAccount) this.#serveOwnAccount(name);
      },
    });
  }

  #serveServers(): void {
    const { serverId } = this.#options.sources.identity;
    for (const server of ['PING', serverId]) {
      const prefix = `$SYS.REQ.SERVER.${server}`;
      this.#answer(`${prefix}.STATSZ`, () => this.#statsz());
      this.#answer(`${prefix}.IDZ`, () => this.#options.header.identity);
      this.#answer(`${prefix}.PROFILEZ`, async (body) => {
        const { takeProfile } = await import('./profile.ts');
        return this.#enveloped(await takeProfile(body));
      });
      for (const document of Object.keys(SERVER_DOCUMENTS)) {
        this.#answer(`${prefix}.${document}`, (body) => this.#document(document, parametersOf(document, body)));
      }
    }
    this.#answer('$SYS.REQ.SERVER.PING', () => this.#statsz());
    const own = `$SYS.REQ.SERVER.${serverId}`;
    this.#answer(`${own}.RELOAD`, () => {
      const refused = this.#options.reload();
      return refused === undefined ? this.#enveloped() : this.#failed(500, refused);
    });
    this.#answer(`${own}.KICK`, (body) => {
      const id = connectionId(body);
      const connection = this.#options.frontEnd.rightsHolders().find((holder) => holder.connectionId === id);
      connection?.kick();
      return connection === undefined ? this.#failed(500, 'no such client or leafnode id') : this.#enveloped();
    });
    this.#answer(`${own}.LDM`, (body) => {
      const connection = this.#options.frontEnd.connection(connectionId(body));
      if (connection instanceof ClientConnection) connection.sendInfo({ lameDuck: true });
      return connection === undefined ? this.#failed(500, 'no such client id') : this.#enveloped();
    });
  }

  /** Answers requests that are addressed to this server only, in the usual envelope. */
  answerOwn(subject: string, respond: (body: Body) => object | Promise<object>): void {
    this.#answer(subject, async (body) => this.#enveloped(await respond(body)));
  }

  /** Like `answerOwn`, for clients of the global account while `isAllowed` returns true. */
  answerGlobally(subject: string, isAllowed: () => boolean, respond: (body: Body) => object | Promise<object>): void {
    const refusal = 'this needs a user of the system account';
    const reply: Respond = async (body) =>
      isAllowed() ? this.#enveloped(await respond(body)) : this.#failed(403, refusal);
    this.#answer(subject, reply, GLOBAL_ACCOUNT);
  }

  #serveAccounts(): void {
    for (const document of ['CONNZ', 'LEAFZ', 'SUBSZ', 'JSZ', 'INFO', 'STATZ', 'CONNS']) {
      this.#answer(`$SYS.REQ.ACCOUNT.*.${document}`, (body, subject) => {
        const account = Buffer.from(subject.split('.')[3]!, 'latin1').toString('utf8');
        const isForAll = account === 'PING' && document === 'STATZ';
        return isForAll
          ? this.#accountStatistics(list(body, 'accounts'), body)
          : this.#ofAccount(document, account, body);
      });
    }
  }

  /** Answers requests of an account's clients about their own account. */
  #serveOwnAccount(account: string): void {
    const connections = (body: Body): Promise<Reply> => this.#ofAccount('CONNZ', account, body);
    this.#answer('$SYS.REQ.ACCOUNT.PING.CONNZ', connections, account);
    this.#answer('$SYS.REQ.SERVER.PING.CONNZ', connections, account);
    this.#answer('$SYS.REQ.ACCOUNT.PING.STATZ', (body) => this.#accountStatistics([account], body), account);
  }

  #answer(subject: string, reply: Respond, account = this.#systemAccount): void {
    this.#router.subscribe(account, subject, (message) => {
      void this.#handle(message, reply, account);
    });
  }

  async #handle(message: ReceivedMessage, reply: Respond, account: string): Promise<void> {
    let answer: Reply;
    try {
      const body = parseBody(message.payload);
      const { identity, options } = {
        identity: this.#options.sources.identity,
        options: this.#options.sources.options(),
      };
      if (!isMeant(body, { name: identity.serverName, options })) return;
      answer = await reply(body, message.subject);
      if (answer !== undefined && asksForMembers(body))
        answer = { ...answer, millrace_members: this.#options.sources.nodes().map(({ name }) => name) };
    } catch (error) {
      answer = this.#failure(error, message.subject);
    }
    if (answer === undefined || message.reply === '') return;
    const { sources } = this.#options;
    const text = (await documentText(answer, 0, sources)) ?? JSON.stringify(this.#failed(503, TOO_LONG));
    this.#router.publish(account, { subject: message.reply, payload: Buffer.from(text) });
    this.#router.flushSoon();
  }

  #failure(error: unknown, subject: string): Reply {
    if (error instanceof BadRequest) return this.#failed(400, error.message);
    if (error instanceof BadParameter) {
      return error.message === NOT_LEADER ? undefined : { ...this.#failed(500, error.message), data: null };
    }
    this.#options.logger.error({ subject, error: String(error) }, 'system.requestFailed');
    return this.#failed(500, 'the server could not answer');
  }

  #enveloped(data?: unknown): object {
    return { server: this.#options.header.next(), data };
  }

  #failed(code: number, description: string): object {
    return { server: this.#options.header.next(), error: { code, description: excerpt(description, SENTENCE_BYTES) } };
  }

  #statsz(): object {
    return { server: this.#options.header.next(), statsz: statsz(this.#options.sources, this.#cpu) };
  }

  async #document(name: string, parameters: URLSearchParams): Promise<object> {
    const { status, value } = await this.#options.endpoints.document(SERVER_DOCUMENTS[name]!, parameters);
    return this.#enveloped(name === 'HEALTHZ' ? { ...value, status_code: status } : value);
  }

  async #ofAccount(document: string, account: string, body: Body): Promise<Reply> {
    const { endpoints, sources } = this.#options;
    // Lists are just empty for an unknown account. Under an operator, a server knows only the accounts in use there.
    const isList = !['INFO', 'JSZ'].includes(document);
    if (!isList && !sources.accounts().some(({ name }) => name === account)) {
      return { ...this.#failed(500, `Account ${account} does not exist`), data: null };
    }
    const parameters = parametersOf(document, body);
    parameters.set('acc', account);
    switch (document) {
      case 'CONNS':
        return this.#options.accountConnections(account);
      case 'STATZ':
        return this.#accountStatistics([account], { include_unused: true });
      case 'INFO': {
        const { value } = await endpoints.document('/accountz', parameters);
        return this.#enveloped((value as { account_detail?: object }).account_detail);
      }
      case 'JSZ': {
        parameters.set('accounts', 'true');
        const { value } = await endpoints.document('/jsz', parameters);
        const [detail] = (value as { account_details?: Iterable<object> }).account_details ?? [];
        return this.#enveloped(detail);
      }
      default:
        if (document === 'SUBSZ') parameters.set('subs', 'true');
        return this.#document(document, parameters);
    }
  }

  /** Statistics of the named accounts, or of all if none are named. */
  async #accountStatistics(accounts: readonly string[], body: Body): Promise<object> {
    const parameters = new URLSearchParams({ unused: String(body['include_unused'] === true) });
    const { value } = await this.#options.endpoints.document('/accstatz', parameters);
    const { account_statz: all, ...head } = value as { account_statz: { readonly acc: string }[] };
    const chosen = accounts.length === 0 ? all : all.filter(({ acc }) => accounts.includes(acc));
    return this.#enveloped({ ...head, account_statz: chosen });
  }
}
