/** Owns what clients are told about this server and its cluster: the facts in INFO, and the addresses to connect to. */
import { API_LEVEL } from '../../base/api-level.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import { COMPATIBLE_VERSION } from '../cli/index.ts';
import { clientUrls } from '../client/client-urls.ts';
import type { ServerIdentity } from '../client/server-identity.ts';
import { connectUrls } from '../monitoring/node-sources.ts';
import type { ServerInfo } from '../protocol/index.ts';
import type { ServerState } from './server-state.ts';

export class Introduction {
  /** Undefined: this server is in no cluster, or has not joined it yet. */
  cluster: ClusterNode | undefined;
  readonly #state: ServerState;
  readonly #identity: ServerIdentity;
  /** The addresses in INFO at the last call of `noteUrls`. */
  #notedUrls = '';

  constructor(state: ServerState, identity: ServerIdentity) {
    this.#state = state;
    this.#identity = identity;
  }

  get serverName(): string {
    return this.#state.options.serverName ?? this.#identity.serverId;
  }

  get clientUrls(): string[] {
    const { options, clientPort: port } = this.#state;
    return clientUrls({ host: options.host, port, advertise: options.clientAdvertise });
  }

  /** Addresses for WebSocket clients. Empty without a listener for them. */
  get webSocketUrls(): string[] {
    const { options, webSocketPort: port } = this.#state;
    if (options.webSocket === undefined || port === undefined) return [];
    const { host, advertise } = options.webSocket;
    return clientUrls({ host, port, advertise });
  }

  /** INFO for clients that connect over plain TCP or TLS, without WebSocket. */
  info(): ServerInfo {
    const { options, clientPort: port } = this.#state;
    const { host, tls, allowNonTls } = options;
    return {
      ...this.#common(),
      host,
      port,
      tlsRequired: tls !== undefined && !allowNonTls,
      tlsAvailable: tls !== undefined && allowNonTls,
      tlsVerify: tls?.verify,
      connectUrls: this.#withOthers(this.clientUrls, 'clientUrls'),
    };
  }

  infoForWebSocket(): ServerInfo {
    const { options, webSocketPort: port = 0 } = this.#state;
    const { host = '', tls } = options.webSocket ?? {};
    return {
      ...this.#common(),
      host,
      port,
      tlsRequired: tls !== undefined,
      tlsAvailable: false,
      tlsVerify: tls?.verify,
      connectUrls: this.#withOthers(this.webSocketUrls, 'webSocketUrls'),
    };
  }

  /** Returns whether the addresses in INFO have changed since the last call. Clients report each INFO as a change. */
  noteUrls(): boolean {
    const before = this.#notedUrls;
    this.#notedUrls = JSON.stringify([this.info().connectUrls, this.infoForWebSocket().connectUrls]);
    return this.#notedUrls !== before;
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
      cluster: options.cluster?.name || undefined,
      domain: options.jetStream?.domain,
      xkey: this.#identity.curveKey,
      apiLevel: API_LEVEL,
      lameDuck,
    };
  }

  /** All addresses that clients may use, this server's own first. In lame duck mode its own are left out. */
  #withOthers(own: readonly string[], listener: 'clientUrls' | 'webSocketUrls'): string[] {
    const all = connectUrls(this.cluster, this.#state.options, listener);
    const others = all.filter((url) => !own.includes(url));
    return this.#state.lameDuck || all.length === 0 ? others : [...own, ...others];
  }
}
