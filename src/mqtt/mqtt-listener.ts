/** Accepts MQTT clients on a port, with or without TLS, and on a path of the WebSocket port. */
import { type Logger, logSentence } from '../base/logger.ts';
import type { Runtime } from '../base/runtime.ts';
import type { MqttOptions, ServerOptions } from '../config/index.ts';
import {
  type AcceptConnection,
  type Authenticator,
  type Client,
  type Acceptor,
  ClientListener,
  type Incoming,
  type CreateClient,
  type FrontEnd,
  TlsEntrance,
  type TlsHandshakes,
} from '../server/index.ts';

export interface MqttListenerParts {
  /** As at the start. A reload changes neither the address nor the time for the login. */
  readonly options: MqttOptions;
  readonly serverOptions: () => ServerOptions;
  readonly frontEnd: FrontEnd;
  readonly authenticator: Authenticator;
  readonly tls: TlsHandshakes | undefined;
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly createClient: CreateClient;
  /** Replaces the TCP listener by another source of transports. */
  readonly createAcceptor?: ((accept: AcceptConnection<Client>) => Acceptor) | undefined;
}

type Unnumbered = Omit<Incoming, 'connectionId'>;

export class MqttListener {
  readonly #parts: MqttListenerParts;
  readonly #acceptor: Acceptor;
  readonly #acceptWebSocket: AcceptConnection<Client>;

  constructor(parts: MqttListenerParts) {
    this.#parts = parts;
    const { options, frontEnd, authenticator, createClient, serverOptions } = parts;
    const limits = options.loginTimeoutMs === undefined ? {} : { authTimeoutMs: options.loginTimeoutMs };
    const accept = frontEnd.addProtocol({ connectionType: 'MQTT', authenticator, limits }, createClient);
    const overWebSocket = frontEnd.addProtocol({ connectionType: 'MQTT_WS', authenticator, limits }, createClient);
    this.#acceptWebSocket = (transport, incoming, hasCapacity) =>
      overWebSocket(transport, withMqttMapping(incoming, serverOptions()), hasCapacity);
    this.#acceptor = parts.createAcceptor?.(accept) ?? this.#createListener(accept);
  }

  /** 0 while not listening. */
  get port(): number {
    return this.#acceptor.port;
  }

  /** Takes over a client of the WebSocket listener. Undefined while not listening. */
  get acceptWebSocket(): AcceptConnection<Client> | undefined {
    return this.port === 0 ? undefined : this.#acceptWebSocket;
  }

  /** Resolves once clients can connect. @throws errors of `listen`, e.g. EADDRINUSE */
  async listen(): Promise<void> {
    const { options, logger } = this.#parts;
    await this.#acceptor.listen(options.host, options.port);
    const scheme = options.tls === undefined ? 'mqtt' : 'tls';
    const facts = { listener: 'mqtt', host: options.host, port: this.port };
    logger.info(
      logSentence(`Listening for MQTT clients on ${scheme}://${options.host}:${this.port}`, facts),
      'listener.opened',
    );
  }

  /** Accepts no more connections. Open ones stay. */
  close(): void {
    this.#acceptor.close();
  }

  #createListener(accept: AcceptConnection<Client>): Acceptor {
    const { runtime, logger, frontEnd, tls, serverOptions } = this.#parts;
    const entrance = new TlsEntrance({
      runtime,
      greet: () => ({}),
      enter: (transport, incoming) => {
        // The listener was closed during the handshake.
        if (this.port === 0) transport.destroy();
        else accept(transport, incoming);
      },
    });
    return new ClientListener('mqtt', {
      runtime,
      logger,
      gathers: true,
      prepare: (socket) => (tls === undefined ? frontEnd.withSharedReads(socket) : socket),
      onSocket: (socket, incoming, hasCapacity) => {
        if (!hasCapacity || tls === undefined) accept(socket, incoming, hasCapacity);
        else entrance.admit(socket, incoming, { handshakes: tls, allowNonTls: serverOptions().allowNonTls });
      },
    });
  }
}

/**
 * Applies `verify_and_map` of the MQTT block to a client whose TLS the WebSocket listener has handled. Its certificate
 * names a user only if an authority that may name users has signed it.
 */
function withMqttMapping(incoming: Unnumbered, { mqtt, webSocket }: ServerOptions): Unnumbered {
  const { security } = incoming;
  if (mqtt?.tls?.mapUsers !== true)
    return security ? { ...incoming, security: { ...security, mapsUser: false } } : incoming;
  const isTrusted = security !== undefined && (security.mapsUser || webSocket?.tls?.ca === mqtt.tls.ca);
  return isTrusted
    ? { ...incoming, security: { ...security, mapsUser: true } }
    : { ...incoming, needsCertificate: true };
}
