/** Listens for servers that connect to this one as leaf nodes, and handles TCP, TLS and the first INFO. */
import type { Duplex } from 'node:stream';
import type { Logger } from '../base/logger.ts';
import type { Runtime } from '../base/runtime.ts';
import type { PendingSlot } from '../base/logins/pending-connections.ts';
import {
  type Acceptor,
  ClientListener,
  type ConnectionSecurity,
  createNonce,
  TlsEntrance,
  type TlsHandshakes,
} from '../server/index.ts';
import type { LeafListenerOptions } from '../config/index.ts';

/** A connected server that has received its INFO. */
export interface Arrival {
  readonly transport: Duplex;
  readonly connectionType: 'LEAFNODE' | 'LEAFNODE_WS';
  readonly connectionId: number;
  readonly host: string;
  readonly port: number;
  /** The nonce in that INFO. */
  readonly nonce: string;
  readonly security: ConnectionSecurity | undefined;
  readonly pendingSlot?: PendingSlot | undefined;
}

type AdmitPlain = (transport: Duplex, address: Pick<Arrival, 'host' | 'port'>) => void;

export interface LeafListenerParts {
  readonly options: LeafListenerOptions;
  readonly tls: TlsHandshakes | undefined;
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly nextConnectionId: () => number;
  /** Returns the first line for a connecting server. */
  readonly greeting: (to: { readonly connectionId: number; readonly nonce: string }) => Buffer;
  readonly accept: (arrival: Arrival) => void;
  /** Replaces the TCP listener by another source of transports, which have no TLS. */
  readonly createAcceptor?: ((admit: AdmitPlain) => Acceptor) | undefined;
}

export class LeafListener {
  readonly #parts: LeafListenerParts;
  readonly #listener: Acceptor;

  constructor(parts: LeafListenerParts) {
    this.#parts = parts;
    this.#listener = parts.createAcceptor?.(this.#admitPlain) ?? this.#createListener();
  }

  readonly #admitPlain: AdmitPlain = (transport, address) => {
    const greeted = this.#greet(transport);
    this.#parts.accept({ transport, connectionType: 'LEAFNODE', ...address, ...greeted, security: undefined });
  };

  #createListener(): ClientListener {
    const { runtime, logger, tls, accept } = this.#parts;
    const entrance = new TlsEntrance({
      runtime,
      greet: (socket) => ({ greeted: this.#greet(socket) }),
      enter: (transport, { host, port, greeted, security, pendingSlot }) => {
        const { connectionId, nonce = '' } = greeted ?? this.#greet(transport);
        accept({ transport, connectionType: 'LEAFNODE', host, port, connectionId, nonce, security, pendingSlot });
      },
    });
    return new ClientListener('leafnode', {
      runtime,
      logger,
      onSocket: (socket, address, hasCapacity) => {
        if (!hasCapacity) socket.destroy();
        else if (tls !== undefined) entrance.admit(socket, address, { handshakes: tls, allowNonTls: false });
        else this.#admitPlain(socket, address);
      },
    });
  }

  /** 0 while not listening. */
  get port(): number {
    return this.#listener.port;
  }

  /** @throws errors of `listen`, e.g. EADDRINUSE */
  async listen(): Promise<void> {
    const { host, port } = this.#parts.options;
    await this.#listener.listen(host, port);
  }

  /** Open connections stay. */
  close(): void {
    this.#listener.close();
  }

  #greet(transport: Duplex): { readonly connectionId: number; readonly nonce: string } {
    const greeted = { connectionId: this.#parts.nextConnectionId(), nonce: createNonce() };
    transport.write(this.#parts.greeting(greeted));
    return greeted;
  }
}
