/**
 * Listens for WebSocket clients. It limits the time and size of their HTTP handshakes, and refuses all other HTTP
 * requests.
 */
import { createServer, type IncomingMessage, type Server, STATUS_CODES } from 'node:http';
import { isIPv4, isIPv6 } from 'node:net';
import type { Duplex } from 'node:stream';
import { LimitedLog } from '../../base/limited-log.ts';
import { type Logger, logSentence } from '../../base/logger.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import type { WebSocketOptions } from '../../config/index.ts';
import { printable } from '../../logging/index.ts';
import { connectionSecurity, type TlsHandshakes } from '../tls/index.ts';
import { ClientListener } from '../client-listener.ts';
import type { Client } from '../client.ts';
import type { Incoming } from '../connection.ts';
import type { AcceptConnection, Acceptor } from '../front-end.ts';
import { answerHandshake, isLeafPath, isMqttPath, type HandshakeAnswer } from './handshake.ts';
import { WebSocketStream } from './websocket-stream.ts';

/** Limit for the request line and headers, including cookies with JWTs. */
const MAX_HEADER_BYTES = 16 * 1024;
/** Size limit for a compressed message before the client has logged in: CONNECT, and operations sent with it. */
const MAX_BYTES_BEFORE_LOGIN = 64 * 1024;
/** Allowance above `max_payload`: after a reconnect, clients send all their buffered operations as one message. */
const GATHERED_BYTES = 8 * 1024 * 1024;

/** Takes over the connection of a leaf server, which is open once it has logged in. */
export type AdmitLeaf = (
  transport: Duplex,
  incoming: Pick<Incoming, 'host' | 'port' | 'security' | 'pendingSlot'>,
) => { readonly isOpen: boolean };

/** Replaces the TCP listener by another source of transports. */
export type CreateWebSocketAcceptor = (accept: (socket: Duplex, incoming: Handshake['incoming']) => void) => Acceptor;

interface WebSocketListenerOptions {
  readonly options: WebSocketOptions;
  /** Undefined if clients connect without TLS. */
  readonly tls: TlsHandshakes | undefined;
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly maxPayload: () => number;
  readonly accept: AcceptConnection;
  /** Returns undefined if leaf servers may not connect. */
  readonly admitLeaf: () => AdmitLeaf | undefined;
  /** Returns undefined if MQTT clients may not connect. */
  readonly acceptMqtt?: () => AcceptConnection<Client> | undefined;
  readonly createAcceptor?: CreateWebSocketAcceptor | undefined;
}

/** A connection whose handshake has not finished. */
interface Handshake {
  readonly incoming: Pick<Incoming, 'host' | 'port' | 'security' | 'pendingSlot'>;
  readonly hasCapacity: boolean;
  readonly timer: Timer;
}

export class WebSocketListener {
  readonly #parts: WebSocketListenerOptions;
  readonly #listener: Acceptor;
  readonly #http: Server;
  readonly #log: LimitedLog;
  /** Undefined if clients connect without TLS. */
  readonly #tls: TlsHandshakes | undefined;
  readonly #handshakes = new Map<Duplex, Handshake>();

  constructor(parts: WebSocketListenerOptions) {
    this.#parts = parts;
    const { runtime, logger } = parts;
    this.#log = new LimitedLog(runtime, logger);
    this.#tls = parts.tls;
    // This HTTP server does not listen itself. It gets its sockets from the listener that also limits file descriptors.
    this.#http = createServer({ maxHeaderSize: MAX_HEADER_BYTES }, (request) => {
      this.#refuse(request.socket, this.#answer(request));
    });
    this.#http.on('upgrade', (request, socket, head) => {
      this.#upgrade(request, socket, head);
    });
    this.#listener =
      parts.createAcceptor?.(this.#awaitRequest.bind(this)) ??
      new ClientListener('websocket', {
        runtime,
        logger,
        onSocket: (socket, address, hasCapacity) => {
          const tls = this.#tls;
          if (tls === undefined) {
            this.#awaitRequest(socket, address, hasCapacity);
            return;
          }
          tls.begin(socket, (stream) => {
            const security = connectionSecurity(stream, tls.options, true);
            this.#awaitRequest(stream, { ...address, security }, hasCapacity);
          });
        },
      });
  }

  get port(): number {
    return this.#listener.port;
  }

  /** Resolves once clients can connect. @throws errors of `listen`, e.g. EADDRINUSE */
  async listen(): Promise<void> {
    const { host, port } = this.#parts.options;
    await this.#listener.listen(host, port);
  }

  /** Accepts no more connections. Open ones stay. */
  close(): void {
    this.#listener.close();
    for (const socket of this.#handshakes.keys()) socket.destroy();
  }

  #awaitRequest(socket: Duplex, incoming: Handshake['incoming'], hasCapacity = true): void {
    const { runtime, options } = this.#parts;
    const timer = runtime.after(options.handshakeTimeoutMs, () => {
      this.#logRefusal(socket, 'handshake timeout');
      socket.destroy();
    });
    this.#handshakes.set(socket, { incoming, hasCapacity, timer });
    // Without this listener, an error of a client that disconnects during the handshake would end the process.
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      this.#endHandshake(socket);
    });
    this.#http.emit('connection', socket);
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const handshake = this.#handshakes.get(socket);
    const answer = this.#answer(request);
    if (handshake === undefined || answer.kind === 'refused') {
      this.#refuse(socket, answer);
      return;
    }
    this.#endHandshake(socket);
    socket.write(`HTTP/1.1 101 Switching Protocols\r\n${answer.headers.join('\r\n')}\r\n\r\n`, 'latin1');
    const admitLeaf = isLeafPath(request.url ?? '') ? this.#parts.admitLeaf() : undefined;
    let link: ReturnType<AdmitLeaf> | undefined;
    const isLoggedIn = (): boolean => link?.isOpen ?? stream.user?.identity !== undefined;
    const stream: WebSocketStream = new WebSocketStream(socket, head, {
      runtime: this.#parts.runtime,
      compression: answer.compression,
      unmasked: answer.unmasked,
      allowHalfOpen: admitLeaf !== undefined,
      maxCompressedBytes: () => (isLoggedIn() ? this.#parts.maxPayload() + GATHERED_BYTES : MAX_BYTES_BEFORE_LOGIN),
    });
    const { incoming, hasCapacity } = handshake;
    if (admitLeaf !== undefined) {
      link = admitLeaf(stream, incoming);
      return;
    }
    const acceptMqtt = isMqttPath(request.url ?? '') ? this.#parts.acceptMqtt?.() : undefined;
    if (acceptMqtt !== undefined) {
      stream.user = acceptMqtt(stream, { ...incoming, forwardedFor: forwardedFor(request) }, hasCapacity);
      return;
    }
    const facts = { credentials: answer.credentials, forwardedFor: forwardedFor(request) };
    stream.user = this.#parts.accept(stream, { ...incoming, ...facts }, hasCapacity);
  }

  #answer(request: IncomingMessage): HandshakeAnswer {
    const { method = '', url = '', headers } = request;
    const answer = answerHandshake(
      {
        method,
        path: url,
        headers,
        takesLeafs: this.#parts.admitLeaf() !== undefined,
        takesMqtt: this.#parts.acceptMqtt?.() !== undefined,
      },
      this.#parts.options,
      this.#tls === undefined ? 'http' : 'https',
    );
    if (answer.kind === 'refused') this.#logRefusal(request.socket, answer.reason);
    return answer;
  }

  /** The handshake's time limit also applies to clients that don't read the answer. */
  #refuse(socket: Duplex, answer: HandshakeAnswer): void {
    const status = answer.kind === 'refused' ? answer.status : 400;
    const text = STATUS_CODES[status]!;
    const headers = [
      `HTTP/1.1 ${status} ${text}`,
      'Content-Type: text/plain; charset=utf-8',
      `Content-Length: ${text.length}`,
      'Sec-WebSocket-Version: 13',
      'Connection: close',
    ];
    socket.resume();
    socket.end(`${headers.join('\r\n')}\r\n\r\n${text}`);
  }

  #endHandshake(socket: Duplex): void {
    this.#handshakes.get(socket)?.timer.cancel();
    this.#handshakes.delete(socket);
  }

  #logRefusal(socket: Duplex, reason: string): void {
    const { host, port } = this.#handshakes.get(socket)?.incoming ?? { host: '', port: 0 };
    const cause = { kind: 'handshake', source: host };
    this.#log.write('warn', cause, 'websocket.refused', () =>
      logSentence(`${host}:${port} - websocket handshake error: ${printable(reason)}`, { host, port, reason }),
    );
  }
}

/** Returns the first address in `X-Forwarded-For`, as the log shows it. Undefined: there is no valid one. */
function forwardedFor({ headers }: IncomingMessage): string | undefined {
  const address = String(headers['x-forwarded-for'] ?? '')
    .split(/[,%]/, 1)[0]!
    .trim();
  return isIPv6(address) ? `[${address}]` : isIPv4(address) ? address : undefined;
}
