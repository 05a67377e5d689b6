/** A server without ports for tests of the front end, and clients that are connected to it through pipes. */
import assert from 'node:assert/strict';
import { type Duplex, duplexPair } from 'node:stream';
import { silentLogger } from '../../src/base/logger.ts';
import type { FrontEnd } from '../../src/server/front-end.ts';
import type { ServerInfo } from '../../src/protocol/index.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';
import { connectLine } from '../rig/raw-client.ts';
import { createFrontEnd, type LoneFrontEndOptions } from './lone-front-end.ts';

/**
 * How many turns of the event loop a condition may take. That is far more than any needs, and does not depend on time.
 */
const MAX_TURNS = 5_000;

export const SERVER_INFO: ServerInfo = {
  serverId: 'NTEST',
  serverName: 'test',
  version: '2.11.0',
  runtimeVersion: process.version,
  host: '127.0.0.1',
  port: 4222,
  jetstream: false,
  xkey: '',
  apiLevel: 0,
  connectUrls: [],
  lameDuck: false,
};

export const CONNECT = connectLine({ protocol: 1, lang: 'test' });

export interface TestServer {
  readonly frontEnd: FrontEnd;
  readonly runtime: ManualRuntime;
}

export function startServer(options: Partial<LoneFrontEndOptions> = {}): TestServer {
  const runtime = new ManualRuntime();
  const frontEnd = createFrontEnd({ runtime, logger: silentLogger, serverInfo: () => SERVER_INFO, ...options });
  return { frontEnd, runtime };
}

/** Waits until `condition` is true, and checks it in each turn of the event loop. */
export async function until(what: string | (() => string), condition: () => boolean): Promise<void> {
  for (let turn = 0; turn < MAX_TURNS; turn++) {
    if (condition()) return;
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.fail(`never came true: ${typeof what === 'string' ? what : what()}`);
}

/** One client. It records what it receives as a byte string. */
export class TestClient {
  received = '';
  closed = false;
  readonly transport: Duplex;
  #pings = 0;

  constructor({ frontEnd }: TestServer) {
    const [near, far] = duplexPair();
    this.transport = near;
    near.on('data', (chunk: Buffer) => {
      this.received += chunk.toString('latin1');
    });
    near.on('end', () => {
      this.closed = true;
      near.end();
    });
    near.on('close', () => {
      this.closed = true;
    });
    // Unlike those of a socket, the ends of a pipe do not notice when the other one closes.
    far.on('close', () => {
      near.destroy();
    });
    near.on('close', () => {
      far.destroy();
    });
    frontEnd.accept(far, { host: '127.0.0.1', port: 50_000 });
  }

  /** Returns a client that has sent CONNECT. The output so far is dropped. */
  static async connected(server: TestServer, connect = CONNECT): Promise<TestClient> {
    const client = new TestClient(server);
    await client.roundTrip(connect);
    client.received = '';
    return client;
  }

  send(text: string | Buffer): void {
    this.transport.write(typeof text === 'string' ? Buffer.from(text, 'latin1') : text);
  }

  /**
   * Sends `text` and a PING, waits for the PONG or the end of the connection, and returns everything received since the
   * last call.
   */
  async roundTrip(text: string | Buffer = ''): Promise<string> {
    const from = this.received.length;
    const before = this.#pongs();
    this.send(text);
    this.send('PING\r\n');
    this.#pings++;
    await until(`PONG ${this.#pings} to ${JSON.stringify(String(text).slice(0, 200))}`, () => {
      return this.closed || this.#pongs() > before;
    });
    return this.received.slice(from);
  }

  async expect(text: string): Promise<void> {
    const what = (): string => `receiving ${JSON.stringify(text)}, got ${JSON.stringify(this.received.slice(-500))}`;
    await until(what, () => this.received.includes(text));
  }

  async expectClosed(): Promise<void> {
    await until('the connection closes', () => this.closed);
  }

  #pongs(): number {
    return this.received.split('PONG\r\n').length - 1;
  }
}

/** Shortens INFO lines to their verb, because most tests do not depend on the rest. */
export function withoutInfo(output: string): string {
  return output.replace(/INFO \{.*\} \r\n/g, (line) => (line.includes('"connect_info":true') ? '<INFO+>' : '<INFO>'));
}
