/** A minimal server for tests of leaf links, which sends and receives operations as text. */
import type { Duplex } from 'node:stream';
import { parseObject } from '../../src/base/text/json-fields.ts';
import { until } from '../server/harness.ts';
import { reach, startLinked, type LinkedServer } from './harness.ts';

export class Peer {
  received = '';
  closed = false;
  readonly #transport: Duplex;

  constructor(host: string) {
    this.#transport = reach({ host });
    this.#transport.on('data', (chunk: Buffer) => (this.received += chunk.toString('latin1')));
    this.#transport.on('end', () => {
      this.closed = true;
      this.#transport.end();
    });
  }

  send(text: string): void {
    this.#transport.write(text);
  }

  /** Sends `text` and closes the pipe. As with a socket, the other side notices that even while it is paused. */
  end(text: string): void {
    this.#transport.write(text);
    this.#transport.destroy();
  }

  /** Sends `text`, and waits until the server has handled it. */
  async roundTrip(text = ''): Promise<void> {
    const pongs = (): number => this.received.split('PONG\r\n').length;
    const before = pongs();
    this.send(`${text}PING\r\n`);
    await until(
      () => `PONG in ${this.received.slice(-300)}`,
      () => pongs() > before,
    );
  }

  /** Reads nothing more, like a server behind a full network. */
  stopReading(): void {
    this.#transport.pause();
  }

  resumeReading(): void {
    this.#transport.resume();
  }

  async expect(pattern: RegExp): Promise<RegExpExecArray> {
    await until(
      () => `${pattern} in ${this.received}`,
      () => pattern.test(this.received),
    );
    return pattern.exec(this.received)!;
  }

  async info(nth: number): Promise<Record<string, unknown>> {
    await until(`INFO ${nth}`, () => this.received.split('INFO ').length - 1 >= nth);
    const line = this.received.split('INFO ')[nth]!.split('\r\n')[0]!;
    return parseObject(Buffer.from(line)) as Record<string, unknown>;
  }

  async refused(error: string): Promise<void> {
    await until(
      () => `${error} in ${this.received}`,
      () => this.received.includes(`-ERR '${error}'\r\n`) && this.closed,
    );
  }
}

export async function withServer(config: string, run: (server: LinkedServer) => Promise<void>): Promise<void> {
  const server = startLinked('hub', config);
  try {
    await run(server);
  } finally {
    await server.stop();
  }
}
