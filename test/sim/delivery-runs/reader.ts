/** A client that keeps every byte that it gets, and acts only when it is told to, so that timing changes none of them. */
import { type Message, MessageReader } from '../clients/message-reader.ts';
import { frameOf, FrameReader, HANDSHAKE } from '../clients/websocket-framing.ts';
import type { Socket } from '../machine/network.ts';
import type { ServerNode } from '../server-node.ts';
import { CLIENT_PORT, WEBSOCKET_PORT, type World } from '../world.ts';
import type { ReaderPlan } from './plan.ts';

const USERS: Partial<Record<ReaderPlan['way'], string>> = { denyRule: 'limited', import: 'importer' };

export class Reader {
  connectionId = 0;
  /** When each message has arrived. */
  readonly arrivalsMs: number[] = [];
  /** The acks and flow-control requests that wait for an answer. */
  #unanswered: string[] = [];
  #text = '';
  readonly #socket: Socket;
  readonly #isWebSocket: boolean;

  constructor(world: World, node: ServerNode, { way, wantsHeaders, config }: ReaderPlan) {
    this.#isWebSocket = way === 'webSocket';
    const frames = this.#isWebSocket ? new FrameReader() : undefined;
    const parser = new MessageReader({
      message: (_, { reply, status }: Message) => {
        if (status === 0) this.arrivalsMs.push(world.nowMs);
        if (reply !== '' && (status !== 0 || config['ack_policy'] !== 'none')) this.#unanswered.push(reply);
      },
      line: (line) => {
        if (line === 'PING') this.send('PONG');
        if (!line.startsWith('INFO ') || this.connectionId !== 0) return;
        this.connectionId = (JSON.parse(line.slice('INFO '.length)) as { client_id: number }).client_id;
        const login = { user: USERS[way] ?? 'app', pass: 'secret', verbose: false, headers: wantsHeaders };
        this.send(`CONNECT ${JSON.stringify(login)}`);
      },
    });
    this.#socket = world.network.connect(world.clients, `${node.host}:${frames ? WEBSOCKET_PORT : CLIENT_PORT}`);
    if (frames !== undefined) this.#socket.write(Buffer.from(HANDSHAKE));
    this.#socket.events = {
      data: (received) => {
        const bytes = frames?.read(received) ?? received;
        this.#text += bytes.toString('latin1');
        parser.read(bytes);
      },
      ended: () => undefined,
    };
  }

  /** Sends these lines in one write. */
  send(...lines: readonly string[]): void {
    if (lines.length === 0) return;
    const bytes = Buffer.from(`${lines.join('\r\n')}\r\n`);
    this.#socket.write(this.#isWebSocket ? frameOf(bytes) : bytes);
  }

  answer(): void {
    this.send(...this.#unanswered.splice(0).map((reply) => `PUB ${reply} 0\r\n`));
  }

  /** The lines since the last call, without those of the connection itself, and without random names. */
  takeLines(): string[] {
    const lines = this.#text.replace(/(\$JS\.FC\.\S+\.)\S+/g, '$1*').split('\r\n');
    this.#text = '';
    return lines.filter((line) => line !== 'PING' && !line.startsWith('INFO '));
  }

  close(): void {
    this.#socket.close();
  }
}
