/**
 * Describes this server and its cluster for clients: the fields of INFO, and the addresses to connect to.
 */
import { API_LEVEL } from '../../base/api/api-level.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import { COMPATIBLE_VERSION } from '../cli/index.ts';
import type { ServerIdentity } from '../../server/index.ts';
import { LISTENERS } from '../../config/index.ts';
import { connectUrls } from '../../monitoring/index.ts';
import type { ServerInfo } from '../../protocol/index.ts';
import type { Listeners } from './listeners.ts';
import type { ServerState } from './server-state.ts';

/** Where other nodes describe their listeners for clients. */
const URLS_OF_NODES = { client: 'clientUrls', websocket: 'webSocketUrls' } as const;
type ClientListenerName = keyof typeof URLS_OF_NODES;

export class Introduction {
  /** Undefined: this server is in no cluster, or has not joined it yet. */
  cluster: ClusterNode | undefined;
  readonly #state: ServerState;
  readonly #identity: ServerIdentity;
  readonly #listeners: Listeners;
  /** The fields of INFO at the last call of `noteChanges`. */
  #noted = '';

  constructor(state: ServerState, identity: ServerIdentity, listeners: Listeners) {
    this.#listeners = listeners;
    this.#state = state;
    this.#identity = identity;
  }

  get serverName(): string {
    return this.#state.options.serverName ?? this.#identity.serverId;
  }

  /** Returns the INFO for the clients of a listener. */
  info(name: ClientListenerName = 'client'): ServerInfo {
    const { options } = this.#state;
    const { host = '', tls } = LISTENERS[name].settings(options) ?? {};
    const isOptional = name === 'client' && options.allowNonTls;
    const advertised = parseAdvertised(
      (name === 'client' ? options.clientAdvertise : options.webSocket?.advertise) ?? '',
    );
    return {
      ...this.#common(),
      host: advertised.host ?? host,
      port: advertised.port ?? this.#listeners.port(name) ?? 0,
      tlsRequired: tls !== undefined && !isOptional,
      tlsAvailable: tls !== undefined && (isOptional || name === 'websocket'),
      tlsVerify: tls?.verify,
      connectUrls: this.#connectUrls(name),
    };
  }

  /** Returns whether the fields of INFO have changed since the last call. Clients report each INFO as a change. */
  noteChanges(): boolean {
    const before = this.#noted;
    // A planned stop chooses its own moment to announce lame duck mode.
    this.#noted = JSON.stringify(
      [this.info('client'), this.info('websocket')].map((info) => ({ ...info, lameDuck: false })),
    );
    return this.#noted !== before;
  }

  #common() {
    const { options, lameDuck } = this.#state;
    return {
      serverId: this.#identity.serverId,
      serverName: this.serverName,
      version: COMPATIBLE_VERSION,
      runtimeVersion: process.version,
      noHeaders: options.noHeaders,
      jetstream: options.jetStream !== undefined,
      cluster: options.clusterName,
      domain: options.jetStream?.domain,
      xkey: this.#identity.curveKey,
      apiLevel: API_LEVEL,
      lameDuck,
    };
  }

  /** All addresses that clients may use, this server's own first. In lame duck mode its own are left out. */
  #connectUrls(name: ClientListenerName): string[] {
    const own = this.#listeners.urls(name);
    const all = connectUrls(this.cluster, this.#state.options, URLS_OF_NODES[name]);
    const others = all.filter((url) => !own.includes(url));
    return this.#state.lameDuck || all.length === 0 ? others : [...own, ...others];
  }
}

/** Reads `host:port` or `host`. An empty text has neither. */
function parseAdvertised(written: string): { readonly host: string | undefined; readonly port: number | undefined } {
  const [, host, port] = /^\[?(.+?)\]?(?::(\d+))?$/.exec(written) ?? [];
  return { host, port: Number(port) || undefined };
}
