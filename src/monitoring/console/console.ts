/** Serves the web console on the monitoring port: the page, its data, and the actions of logged-in users. */
import type { IncomingHttpHeaders } from 'node:http';
import { JETSTREAM_UNAVAILABLE } from '../../base/api/api-errors.ts';
import { parseObject } from '../../base/text/json-fields.ts';
import { LimitedLog } from '../../base/limited-log.ts';
import type { Logger } from '../../base/logger.ts';
import type { ConsoleOptions } from '../../config/index.ts';
import type { EndpointAnswer } from '../endpoints.ts';
import type { History } from '../history/index.ts';
import type { MonitoringSources } from '../sources.ts';
import { BadRequest, text } from '../request-fields.ts';
import { ACTIONS, withoutContent, type ActionInput } from './actions/index.ts';
import { findAsset, PAGE_HEADERS } from './assets.ts';
import { ConsentNeeded, ConsoleError, Unanswered } from './console-error.ts';
import { Gathering, type ConsolePeers } from './gathering.ts';
import { isListInDoubt } from './rows.ts';
import { UserSession, type SessionParts } from './user-session.ts';
import { viewRequest } from './view-request.ts';
import { Views } from './views.ts';

const DATA = '/console/data/';
const DO = '/console/do/';
const DATA_HEADERS = { 'Cache-Control': 'no-store', 'X-Content-Type-Options': 'nosniff' };

export interface ConsoleRequest {
  readonly method: string;
  /** Path without the base path. */
  readonly path: string;
  readonly parameters: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  readonly remoteAddress: string;
  /** Reads the request's body. Undefined: it is too long. */
  readonly body: () => Promise<Buffer | undefined>;
}

export interface ConsoleParts extends Omit<SessionParts, 'maxPayloadBytes'> {
  readonly sources: MonitoringSources;
  readonly peers: ConsolePeers;
  readonly logger: Logger;
  readonly options: () => ConsoleOptions;
  /** Called when a login was refused. */
  readonly loginRefused: () => void;
}

export class Console {
  readonly #parts: ConsoleParts;
  readonly #gathering: Gathering;
  readonly #log: LimitedLog;

  constructor(parts: ConsoleParts, history: History) {
    this.#parts = parts;
    this.#log = new LimitedLog(parts.runtime, parts.logger);
    const { sources, peers } = parts;
    const views = new Views({ sources, history });
    this.#gathering = new Gathering({ self: sources.identity.serverName, views, peers });
  }

  /** Answers a request. Undefined: there is no such page. */
  async answer(request: ConsoleRequest): Promise<EndpointAnswer | undefined> {
    const { path } = request;
    if (path.startsWith(DO)) return this.#do(path.slice(DO.length), request);
    if (!path.startsWith(DATA)) return findAsset(path);
    const view = viewRequest(path.slice(DATA.length), (name) => request.parameters.get(name));
    // Keys are parts of messages, so only an action shows them.
    if (view === undefined || view.view === 'blockedKeys' || view.view === 'jobKeys') return undefined;
    const { messages, actions } = this.#parts.options();
    const { sources } = this.#parts;
    const { clusterName } = sources.jetStream()?.meta ?? { clusterName: undefined };
    const hasMqtt = sources.options().mqtt !== undefined;
    const ofServer = { clusterName, isListInDoubt: isListInDoubt(sources), hasMqtt, may: { messages, actions } };
    return json(200, { ...(await this.#gathering.view(view)), ...ofServer });
  }

  answerPeer(body: Buffer): Promise<Buffer> {
    return this.#gathering.answerPeer(body);
  }

  async #do(name: string, request: ConsoleRequest): Promise<EndpointAnswer> {
    try {
      return json(200, await this.#run(name, request));
    } catch (error) {
      if (error instanceof BadRequest) return json(400, { error: error.message });
      if (error instanceof ConsentNeeded) return json(error.status, { error: error.message, consent: error.consent });
      if (!(error instanceof ConsoleError)) throw error;
      const isInDoubt = error instanceof Unanswered || error.apiCode === JETSTREAM_UNAVAILABLE.errCode;
      return json(error.status, { error: error.message, ...(isInDoubt && { isInDoubt }) });
    }
  }

  async #run(name: string, request: ConsoleRequest): Promise<object> {
    const { options, logger, sources } = this.#parts;
    const action = Object.hasOwn(ACTIONS, name) ? ACTIONS[name] : undefined;
    if (action === undefined) throw new ConsoleError(404, 'There is no such action');
    const { messages, actions } = options();
    if (!(action.changes ? actions : messages)) {
      throw new ConsoleError(403, 'Switched off: see "console" in the configuration');
    }
    const input = await readInput(request);
    const { remoteAddress } = request;
    const session = await this.#logIn(request);
    const { account, user } = session.identity;
    if (action.isInAccount) checkAccount(input, account, request);
    if (action.changes) {
      logger.info(
        { account, user, address: remoteAddress, action: name, input: withoutContent(input) },
        'console.action',
      );
    }
    try {
      return await action.run(session.expecting(text(input, 'created')), input, {
        gathering: this.#gathering,
        maxPayloadBytes: sources.options().maxPayloadBytes,
        // A server without JetStream doesn't know what the others allow.
        hasJetStream: (wanted) =>
          sources.options().jetStream === undefined ||
          !sources.accountOptions().some((each) => each.name === wanted && each.jetStream === undefined),
      });
    } catch (error) {
      if (error instanceof ConsoleError && error.status === 403) {
        const fields = { account, user, address: remoteAddress, action: name, reason: error.message };
        this.#log.write('warn', { kind: 'action', source: remoteAddress }, 'console.actionRefused', () => fields);
      }
      throw error;
    }
  }

  async #logIn({ headers: { authorization }, remoteAddress: address }: ConsoleRequest): Promise<UserSession> {
    const { sources, loginRefused } = this.#parts;
    const maxPayloadBytes = (): number => sources.options().maxPayloadBytes;
    const session = await UserSession.open(authorization, address, { ...this.#parts, maxPayloadBytes });
    if (session instanceof UserSession) return session;
    const fields = { address, user: session.user || undefined, reason: session.why };
    this.#log.write('warn', { kind: 'login', source: address }, 'console.loginRefused', () => fields);
    if (authorization === undefined) throw new ConsoleError(401, 'Log in first');
    if (session.reason === 'Authentication Timeout') throw new ConsoleError(503, "The login can't be checked now");
    loginRefused();
    throw new ConsoleError(401, 'User, password or token is wrong');
  }
}

/**
 * Reads the input of an action. The checks ensure that it comes from the console's own page: browsers do not let pages
 * of other origins set this type and header without asking.
 */
async function readInput({ method, headers, body }: ConsoleRequest): Promise<ActionInput> {
  const site = headers['sec-fetch-site'] ?? 'same-origin';
  if (method !== 'POST' || headers['content-type'] !== 'application/json' || site !== 'same-origin') {
    throw new ConsoleError(400, 'Expected a POST request with JSON from the console itself');
  }
  const sent = await body();
  if (sent === undefined) throw new ConsoleError(413, 'The request is too long: the console takes up to 64 KiB');
  const input = parseObject(sent);
  if (input === undefined) throw new ConsoleError(400, 'The request is not a JSON object');
  return input;
}

/**
 * Refuses an action on a stream of another account than the login's. The JetStream API knows a stream only by its name,
 * so it would act on the stream with that name in the login's account.
 */
function checkAccount(input: ActionInput, loginAccount: string, { headers }: ConsoleRequest): void {
  // A program that names no account means its own. A browser, which sends `Origin`, shows the streams of all accounts.
  const named = input['account'] ?? (headers.origin === undefined ? loginAccount : undefined);
  if (typeof named !== 'string') throw new ConsoleError(400, 'The request names no account: load the page again');
  if (named !== loginAccount) {
    throw new ConsoleError(403, `You are logged in to ${loginAccount}, but this stream belongs to ${named}`);
  }
}

function json(status: number, value: object): EndpointAnswer {
  const headers = { ...PAGE_HEADERS, ...DATA_HEADERS };
  return { status, contentType: 'application/json', body: JSON.stringify(value), headers };
}
