/**
 * Keeps track of a running server's listeners, one for each row of the table of listeners: their TLS, the ports that
 * they got, and the addresses under which others reach them.
 */
import type { Logger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import { checkCertificates, clientUrls, TlsHandshakes } from '../../server/index.ts';
import { configuredListeners, type ListenerName, LISTENERS, type ServerOptions } from '../../config/index.ts';
import type { ServerState } from './server-state.ts';

export interface OpenListener {
  readonly port: number;
  /** Accepts no more connections. Undefined: its owner closes the listener in the course of its own stop. */
  readonly close?: () => void;
}

export class Listeners {
  readonly #state: ServerState;
  readonly #parts: { readonly runtime: Runtime; readonly logger: Logger };
  readonly #handshakes = new Map<ListenerName, TlsHandshakes>();
  readonly #open = new Map<ListenerName, OpenListener>();

  /** @throws the error from OpenSSL if a certificate is not valid */
  constructor(state: ServerState, parts: { readonly runtime: Runtime; readonly logger: Logger }) {
    this.#state = state;
    this.#parts = parts;
    this.checkTls(state.options);
    this.configureTls(state.options);
  }

  /** Undefined: the listener has no TLS. */
  handshakes(name: ListenerName): TlsHandshakes | undefined {
    return this.#handshakes.get(name);
  }

  /** @throws like the constructor */
  checkTls(options: ServerOptions): void {
    for (const { tls } of configuredListeners(options)) if (tls !== undefined) checkCertificates(tls);
  }

  /** Applies checked options to new connections on all listeners. */
  configureTls(options: ServerOptions): void {
    const listeners = configuredListeners(options);
    // On the cluster's port, gRPC does the handshakes.
    for (const { name, tls } of listeners.filter((each) => each.name !== 'cluster')) {
      const running = this.#handshakes.get(name);
      if (tls === undefined) this.#handshakes.delete(name);
      else if (running === undefined) this.#handshakes.set(name, new TlsHandshakes({ options: tls, ...this.#parts }));
      else running.reload(tls);
    }
  }

  opened(name: ListenerName, listener: OpenListener): void {
    this.#open.set(name, listener);
  }

  /** Undefined: the listener has not been opened. */
  port(name: ListenerName): number | undefined {
    return this.#open.get(name)?.port;
  }

  /** Returns `host:port` for each address that others are told. */
  urls(name: ListenerName): string[] {
    const [settings, port] = [LISTENERS[name].settings(this.#state.options), this.port(name)];
    return settings === undefined || port === undefined ? [] : clientUrls({ ...settings, port });
  }

  closeForClients(): void {
    for (const [name, { close }] of this.#open) if (LISTENERS[name].forClients !== undefined) close?.();
  }
}
