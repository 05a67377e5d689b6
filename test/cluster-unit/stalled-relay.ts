/** Owns a TCP relay that can stop forwarding without closing connections, like a network that drops all packets. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

export class StallingRelay {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #held: (readonly [to: Socket, bytes: Buffer])[] = [];
  #stalled = false;

  private constructor(targetPort: number) {
    this.#server = createServer((incoming) => {
      const outgoing = connect(targetPort, '127.0.0.1');
      this.#forward(incoming, outgoing);
      this.#forward(outgoing, incoming);
    });
  }

  static async start(targetPort: number): Promise<StallingRelay> {
    const relay = new StallingRelay(targetPort);
    relay.#server.listen(0, '127.0.0.1');
    await once(relay.#server, 'listening');
    return relay;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  stall(): void {
    this.#stalled = true;
  }

  /** Forwards what was held up, as TCP does when the network returns. */
  resume(): void {
    this.#stalled = false;
    for (const [to, bytes] of this.#held.splice(0)) to.write(bytes);
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #forward(from: Socket, to: Socket): void {
    this.#sockets.add(from);
    from.on('data', (bytes: Buffer) => {
      if (this.#stalled) this.#held.push([to, bytes]);
      else to.write(bytes);
    });
    from.on('close', () => {
      this.#sockets.delete(from);
      to.destroy();
    });
    // Any error also closes the connection, and `close` then closes the other side.
    from.on('error', () => undefined);
  }
}
