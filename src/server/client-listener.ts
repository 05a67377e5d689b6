/**
 * Listens on a TCP port for clients or leaf links. It limits the connections that have not logged in, and refuses those
 * that would use too many file descriptors.
 */
import { createServer, type Server, type Socket } from 'node:net';
import { listenOn } from '../base/platform/listen-host.ts';
import type { Logger } from '../base/logger.ts';
import type { Runtime } from '../base/runtime.ts';
import { PendingConnections } from '../base/logins/pending-connections.ts';
import { type ListenerName, LISTENERS } from '../config/index.ts';
import type { Incoming } from './connection.ts';
import { DescriptorGuard } from './descriptor-guard.ts';
import { MAX_GATHER_MS } from './time-limits.ts';

/** Number of connections that the system may keep waiting. Thousands of clients reconnect at once after a restart. */
const BACKLOG = 4096;
/**
 * How many new clients are greeted per turn of the event loop, so that connected clients don't have to wait for all of
 * them.
 */
const GREETED_PER_TURN = 64;

/** `hasCapacity`: false if the client must be told that there are too many connections. */
type SocketHandler = (socket: Socket, incoming: Omit<Incoming, 'connectionId'>, hasCapacity: boolean) => void;

export interface ClientListenerOptions {
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** Returns the socket that carries the connection from now on. It is called right before `onSocket`. */
  readonly prepare?: (accepted: Socket) => Socket;
  readonly onSocket: SocketHandler;
  /** True if logins write to streams, so that they should start together: see `MAX_GATHER_MS`. */
  readonly gathers?: boolean;
}

interface WaitingSocket {
  readonly socket: Socket;
  readonly hasCapacity: boolean;
}

export class ClientListener {
  readonly #server: Server;
  readonly #runtime: Runtime;
  readonly #logger: Logger;
  readonly #prepare: ClientListenerOptions['prepare'];
  readonly #onSocket: SocketHandler;
  /** Accepted connections that have not been greeted yet. */
  #waiting: WaitingSocket[] = [];
  readonly #mayGather: boolean;
  #greeting = false;
  #hasNewArrival = false;
  #greetedAtMs = 0;
  #port = 0;
  readonly #pendingConnections: PendingConnections;

  constructor(name: ListenerName, options: ClientListenerOptions) {
    this.#runtime = options.runtime;
    this.#logger = options.logger;
    this.#prepare = options.prepare;
    this.#onSocket = options.onSocket;
    this.#mayGather = options.gathers === true;
    this.#pendingConnections = new PendingConnections(name, LISTENERS[name].pendingConnections, options);
    const guard = new DescriptorGuard(options.runtime, options.logger);
    this.#server = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
      // The connection may be reset while it waits. Without this listener, that error would end the process.
      socket.on('error', () => socket.destroy());
      const verdict = guard.judge(socket);
      if (verdict === 'drop') {
        socket.destroy();
        return;
      }
      this.#pendingConnections.add(socket);
      this.#waiting.push({ socket, hasCapacity: verdict === 'welcome' });
      this.#hasNewArrival = true;
      if (!this.#greeting) this.#greetSome();
    });
  }

  /** The port at which clients can connect; 0 while not listening. */
  get port(): number {
    return this.#port;
  }

  /** Resolves once clients can connect. @throws errors of `listen`, e.g. EADDRINUSE */
  async listen(host: string, port: number): Promise<void> {
    this.#port = await listenOn(this.#server, { host, port, backlog: BACKLOG }, (error) => {
      // Usually no file descriptors are left. Node.js continues to listen, and clients try again.
      this.#logger.error({ error: error.message }, 'client_accept_failed');
    });
  }

  /** Accepts no more connections. Open ones stay. */
  close(): void {
    if (this.#port === 0) return;
    this.#port = 0;
    this.#server.close();
    for (const { socket } of this.#waiting) socket.destroy();
    this.#waiting = [];
  }

  #greetSome(): void {
    this.#greeting = true;
    this.#greetedAtMs = this.#runtime.monotonicMs();
    for (const each of this.#waiting.splice(0, GREETED_PER_TURN)) this.#greet(each);
    this.#runtime.defer(this.#afterTurn);
  }

  readonly #afterTurn = (): void => {
    const gathers =
      this.#mayGather &&
      this.#hasNewArrival &&
      this.#waiting.length < GREETED_PER_TURN &&
      this.#runtime.monotonicMs() - this.#greetedAtMs < MAX_GATHER_MS;
    this.#hasNewArrival = false;
    if (gathers) this.#runtime.defer(this.#afterTurn);
    else if (this.#waiting.length > 0) this.#greetSome();
    else this.#greeting = false;
  };

  #greet({ socket: accepted, hasCapacity }: WaitingSocket): void {
    const { remoteAddress, remotePort } = accepted;
    if (accepted.destroyed || remoteAddress === undefined || remotePort === undefined) {
      accepted.destroy(); // The client has already disconnected, or was evicted.
      return;
    }
    const socket = this.#prepare?.(accepted) ?? accepted;
    if (socket !== accepted) {
      this.#pendingConnections.release(accepted);
      this.#pendingConnections.add(socket);
    }
    const pendingSlot = this.#pendingConnections.slotOf(socket);
    this.#onSocket(socket, { host: remoteAddress.replace(/^::ffff:/, ''), port: remotePort, pendingSlot }, hasCapacity);
  }
}
