/** A TCP relay through which tests hold up, delay, throttle or break the connections to a port on loopback. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

const LOOPBACK = '127.0.0.1';
/** A throttled connection forwards its bytes in slices that take at most this long. */
const SLICE_MS = 50;

export interface RelayOptions {
  /** The time that bytes take in each direction. */
  readonly delayMs?: number;
  /** The most that each connection carries in each direction. */
  readonly bytesPerSecond?: number;
  /** Names the origin of a new connection, so that `hold` can choose by it. The connection waits for that. */
  readonly originOf?: (incoming: Socket) => Promise<string | undefined>;
}

interface Connection {
  origin?: string | undefined;
  awaitsOrigin: boolean;
  readonly incoming: Socket;
  /** Undefined: the connection has been held since it arrived, so the target has not seen it. */
  outgoing?: Socket;
}

export class Relay {
  forwardedBytes = 0;
  readonly #listener = createServer({ noDelay: true, pauseOnConnect: true });
  readonly #connections = new Set<Connection>();
  readonly #targetPort: number;
  readonly #delayMs: number;
  readonly #bytesPerMs: number;
  #isHeld: (origin: string | undefined) => boolean = () => false;

  private constructor(targetPort: number, { delayMs = 0, bytesPerSecond = Infinity, originOf }: RelayOptions) {
    this.#targetPort = targetPort;
    this.#delayMs = delayMs;
    this.#bytesPerMs = bytesPerSecond / 1000;
    // A failed accept loses one connection, which its origin opens again.
    this.#listener.on('error', () => undefined);
    this.#listener.on('connection', (incoming) => {
      const connection: Connection = { awaitsOrigin: originOf !== undefined, incoming };
      this.#connections.add(connection);
      this.#closeWith(incoming, connection);
      this.#adjust(connection);
      void originOf?.(incoming).then((origin) => {
        connection.origin = origin;
        connection.awaitsOrigin = false;
        if (this.#connections.has(connection)) this.#adjust(connection);
      });
    });
  }

  static async to(targetPort: number, options: RelayOptions = {}): Promise<Relay> {
    const relay = new Relay(targetPort, options);
    await once(relay.#listener.listen(0, LOOPBACK), 'listening');
    return relay;
  }

  get port(): number {
    return (this.#listener.address() as AddressInfo).port;
  }

  /** The chosen connections, present and future, stay open and forward nothing, as if their packets were dropped. */
  hold(isChosen: (origin: string | undefined) => boolean = () => true): void {
    this.#isHeld = isChosen;
    for (const connection of this.#connections) this.#adjust(connection);
  }

  /** Forwards the backlog, as TCP does when the network returns. */
  release(): void {
    this.hold(() => false);
  }

  /** Closes the present connections. */
  disconnect(): void {
    for (const connection of this.#connections) this.#end(connection);
  }

  close(): void {
    this.#listener.close();
    this.disconnect();
  }

  #adjust(connection: Connection): void {
    const { origin, awaitsOrigin, incoming } = connection;
    if (awaitsOrigin || this.#isHeld(origin)) {
      incoming.pause();
      connection.outgoing?.pause();
    } else {
      connection.outgoing ??= this.#dial(connection);
      connection.outgoing.resume();
      incoming.resume();
    }
  }

  #dial(connection: Connection): Socket {
    const outgoing = connect({ host: LOOPBACK, port: this.#targetPort, noDelay: true });
    this.#closeWith(outgoing, connection);
    this.#forward(connection, { from: connection.incoming, to: outgoing });
    this.#forward(connection, { from: outgoing, to: connection.incoming });
    return outgoing;
  }

  #forward(connection: Connection, { from, to }: Record<'from' | 'to', Socket>): void {
    from.on('data', (read: Buffer) => {
      const bytes = this.#bytesPerMs === Infinity ? read : this.#takeSlice(connection, from, read);
      this.forwardedBytes += bytes.length;
      if (this.#delayMs === 0) to.write(bytes);
      else setTimeout(() => to.write(bytes), this.#delayMs);
    });
  }

  /** Returns the first slice of `read`, and pauses the socket for the time that the slice takes. */
  #takeSlice(connection: Connection, socket: Socket, read: Buffer): Buffer {
    const slice = read.subarray(0, Math.ceil(this.#bytesPerMs * SLICE_MS));
    socket.pause().unshift(read.subarray(slice.length));
    setTimeout(() => this.#isHeld(connection.origin) || socket.resume(), slice.length / this.#bytesPerMs);
    return slice;
  }

  #closeWith(socket: Socket, connection: Connection): void {
    // An error also closes the socket.
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.#end(connection);
    });
  }

  #end(connection: Connection): void {
    this.#connections.delete(connection);
    connection.incoming.destroy();
    connection.outgoing?.destroy();
  }
}
