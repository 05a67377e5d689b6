/**
 * A NATS client on the simulated network. Like the official ones, it reconnects to another server and subscribes again.
 * Unlike them, it drops what is published while it has no connection, so that a checker knows what was sent.
 */
import type { Timer } from '../../../src/base/runtime.ts';
import type { Socket } from '../machine/network.ts';
import type { ServerNode } from '../server-node.ts';
import { CLIENT_PORT, WEBSOCKET_PORT, type World } from '../world.ts';
import { type Message, MessageReader } from './message-reader.ts';
import { frameOf, FrameReader, HANDSHAKE } from './websocket-framing.ts';

/** A server that has sent nothing for two of these intervals is given up. */
const PING_MS = 2000;
const RECONNECT_MS = 100;
export const REQUEST_MS = 5000;
/** A request that waits this long has failed if it gets no answer. So has one that finds JetStream unavailable. */
const PATIENT_MS = 1000;
const UNAVAILABLE = '"err_code":10008';

export interface ClientOptions {
  /** The first server. Default: any. */
  readonly node?: ServerNode;
  /** True if the client never moves to another server. */
  readonly stays?: boolean;
  /** Pause between attempts to connect. */
  readonly reconnectMs?: number;
  /** Default: `app`. */
  readonly user?: string;
  readonly overWebSocket?: boolean;
  /** Replaces `PING_MS`. */
  readonly pingMs?: number;
}

export interface PublishOptions {
  readonly reply?: string;
  readonly headers?: Readonly<Record<string, string | number>>;
}

interface Subscription {
  readonly line: string;
  readonly receive: (message: Message) => void;
}

export class Client {
  readonly name: string;
  readonly user: string;
  /** The server of the current connection, or of the next attempt. */
  node: ServerNode;
  /** Number of connections so far. */
  connections = 0;
  isConnected = false;
  /** Called for each INFO after the login. */
  onInfo: ((info: Record<string, unknown>) => void) | undefined;
  /** Called for a message that arrives after an `UNSUB` which the server could not read, because it was frozen. */
  onCrossed: ((message: Message) => void) | undefined;
  readonly #world: World;
  readonly #options: ClientOptions;
  readonly #subscriptions = new Map<number, Subscription>();
  /** The ids of the subscriptions that ended while the server was frozen. */
  readonly #endedInFreeze = new Set<number>();
  readonly #requests = new Map<string, (answer: Message) => void>();
  readonly #reconnectListeners: (() => void)[] = [];
  readonly #waiting: (() => void)[] = [];
  #socket: Socket | undefined;
  #timer: Timer | undefined;
  #silentIntervals = 0;
  #lastNumber = 0;

  /** `name` must be unique in the world, and a valid token of a subject. */
  constructor(world: World, name: string, options: ClientOptions = {}) {
    this.name = name;
    this.user = options.user ?? 'app';
    this.#world = world;
    this.#options = options;
    this.node = options.node ?? world.random.pick(world.nodes);
    this.subscribe(`_INBOX.${name}.answer.*`, (answer) => this.#requests.get(answer.subject)?.(answer));
    this.#connect();
  }

  /** True while its first connection lasts. */
  get hasStayed(): boolean {
    return this.isConnected && this.connections === 1;
  }

  newInbox(): string {
    return `_INBOX.${this.name}.${++this.#lastNumber}`;
  }

  /** Resolves when the client has a connection. */
  async connected(): Promise<void> {
    if (!this.isConnected) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  onReconnect(listener: () => void): void {
    this.#reconnectListeners.push(listener);
  }

  /** Returns a function that unsubscribes. */
  subscribe(subject: string, receive: (message: Message) => void, queue?: string): () => void {
    const sid = ++this.#lastNumber;
    const line = `SUB ${subject} ${queue === undefined ? '' : `${queue} `}${sid}\r\n`;
    this.#subscriptions.set(sid, { line, receive });
    if (this.isConnected) this.#write(line);
    return () => {
      if (!this.#subscriptions.delete(sid) || !this.isConnected) return;
      if (this.node.frozenUntilMs > this.#world.nowMs) this.#endedInFreeze.add(sid);
      this.#write(`UNSUB ${sid}\r\n`);
    };
  }

  publish(subject: string, payload = '', { reply, headers }: PublishOptions = {}): void {
    if (!this.isConnected) return;
    const address = reply === undefined ? subject : `${subject} ${reply}`;
    if (headers === undefined) {
      this.#write(`PUB ${address} ${payload.length}\r\n${payload}\r\n`);
      return;
    }
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    const block = `NATS/1.0\r\n${lines.join('')}\r\n`;
    this.#write(`HPUB ${address} ${block.length} ${block.length + payload.length}\r\n${block}${payload}\r\n`);
  }

  /** Waits for a connection, and sends the request. Resolves with undefined after `timeoutMs` without an answer. */
  async request(
    subject: string,
    payload = '',
    { timeoutMs = REQUEST_MS, ...options }: Pick<PublishOptions, 'headers'> & { readonly timeoutMs?: number } = {},
  ): Promise<Message | undefined> {
    if (!this.isConnected) await this.connected();
    const reply = `_INBOX.${this.name}.answer.${++this.#lastNumber}`;
    const sentMs = this.#world.nowMs;
    return new Promise((resolve) => {
      const settle = (answer?: Message): void => {
        timer.cancel();
        this.#requests.delete(reply);
        const isServed = answer === undefined ? timeoutMs < PATIENT_MS : !answer.payload.includes(UNAVAILABLE);
        if (!isServed)
          this.#world.excuses.judge('failed call', sentMs, `${subject} is not served by ${this.node.name}`);
        resolve(answer);
      };
      const timer = this.#world.clients.after(timeoutMs, settle);
      this.#requests.set(reply, settle);
      this.publish(subject, payload, { ...options, reply });
    });
  }

  /** Leaves all further input of the current connection unread, like a frozen process. */
  stopReading(): void {
    this.#socket!.pause();
  }

  resumeReading(): void {
    this.#socket!.resume();
  }

  /** Ends the connection, and makes no other. */
  close(): void {
    this.isConnected = false;
    this.#timer?.cancel();
    this.#socket?.close();
  }

  /** Sends another CONNECT on the open connection, which no official client does. */
  logInAgain(settings: object): void {
    this.#write(`CONNECT ${JSON.stringify(settings)}\r\n`);
  }

  /** Like `close`, and loses what the server has not read. A real socket does that when the server next writes to it. */
  abort(): void {
    this.close();
    this.#socket?.vanish();
  }

  #write(text: string): void {
    this.#world.history.traffic?.(this.name, `> ${this.node.name}`, text);
    const bytes = Buffer.from(text, 'latin1');
    this.#socket!.write(this.#options.overWebSocket === true ? frameOf(bytes) : bytes);
  }

  #connect(): void {
    const { network, clients, history } = this.#world;
    const reader = new MessageReader({
      message: (sid, message) => {
        if (this.#endedInFreeze.has(sid)) this.onCrossed?.(message);
        else this.#subscriptions.get(sid)?.receive(message);
      },
      line: (line) => {
        this.#line(line);
      },
    });
    const frames = this.#options.overWebSocket === true ? new FrameReader() : undefined;
    this.#socket = network.connect(clients, `${this.node.host}:${frames ? WEBSOCKET_PORT : CLIENT_PORT}`);
    if (frames !== undefined) this.#socket.write(Buffer.from(HANDSHAKE));
    this.#socket.events = {
      data: (bytes) => {
        this.#silentIntervals = 0;
        history.received(bytes);
        history.traffic?.(this.name, `< ${this.node.name}`, bytes.toString('latin1'));
        reader.read(frames?.read(bytes) ?? bytes);
      },
      ended: () => {
        this.#reconnect();
      },
    };
    this.#silentIntervals = 1;
    this.#pingLater();
  }

  #line(line: string): void {
    if (line === 'PING') this.#write('PONG\r\n');
    else if (line.startsWith('INFO ') && !this.isConnected) this.#logIn();
    else if (line.startsWith('INFO ')) this.onInfo?.(JSON.parse(line.slice('INFO '.length)) as Record<string, unknown>);
    else if (line.startsWith('-ERR')) this.#world.history.note(this.name, line);
  }

  #logIn(): void {
    const settings = {
      user: this.user,
      pass: 'secret',
      verbose: false,
      protocol: 1,
      headers: true,
      no_responders: true,
    };
    const subscriptions = Array.from(this.#subscriptions.values(), ({ line }) => line).join('');
    this.#write(`CONNECT ${JSON.stringify(settings)}\r\nPING\r\n${subscriptions}`);
    this.isConnected = true;
    this.#world.history.note(this.name, `is connected to ${this.node.name}`);
    if (++this.connections > 1) for (const listener of this.#reconnectListeners) listener();
    for (const resume of this.#waiting.splice(0)) resume();
  }

  #pingLater(): void {
    this.#timer = this.#world.clients.after(this.#options.pingMs ?? PING_MS, () => {
      if (++this.#silentIntervals > 2 || !this.isConnected) {
        this.#reconnect();
        return;
      }
      if (this.#silentIntervals === 2) this.#write('PING\r\n');
      this.#pingLater();
    });
  }

  #reconnect(): void {
    const { nodes, clients, random } = this.#world;
    this.close();
    if (this.#options.stays !== true) this.node = random.pick(nodes);
    this.#timer = clients.after(this.#options.reconnectMs ?? RECONNECT_MS, () => {
      this.#connect();
    });
  }
}
