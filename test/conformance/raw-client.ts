/**
 * Owns a client for the plain protocol. It sends exactly the bytes of a scenario and collects the answers. An official
 * client would correct or hide what these tests are about.
 */
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';

export interface Reply {
  /** The header block as text. Empty: there was none. */
  readonly headers: string;
  readonly payload: string;
  /** The payload in bytes. */
  readonly bytes: Buffer;
  readonly subject: string;
  /** The reply subject. Empty: there is none. */
  readonly replyTo: string;
}

/** A subscription, which collects its messages until it is closed. */
export interface Subscription {
  readonly received: Reply[];
  /** Asks the server to end the subscription after this number of messages. */
  endAfter(messages: number): void;
  close(): void;
}

interface Waiter {
  readonly replies: Reply[];
  readonly isComplete: (replies: readonly Reply[]) => boolean;
  readonly finish: () => void;
}

const CRLF = '\r\n';
/** Long, because a test machine may be busy. No test waits for it to pass. */
const ANSWER_TIMEOUT_MS = 30_000;

export class RawClient {
  /** The user's name in capitals, which is how tests name accounts; the default account without a user. */
  readonly account: string;
  readonly #socket: Duplex;
  readonly #inbox = `_INBOX.conf.${process.pid}.${Math.floor(performance.now() * 1000)}`;
  readonly #waiters = new Map<string, Waiter>();
  readonly #open = new Set<() => void>();
  #received: Buffer = Buffer.alloc(0);
  #nextSid = 1;
  #onPong: (() => void) | undefined;
  #info: { readonly server_name?: string; readonly cluster?: string } = {};

  /** Connects. `options` are added to CONNECT, with user and password from the URL. */
  static connect(url: string, options: object = {}): Promise<RawClient> {
    const { hostname, port, username, password } = new URL(url);
    const socket = connect({ host: hostname, port: Number(port), noDelay: true });
    return RawClient.over(socket, username === '' ? undefined : { user: username, pass: password }, options);
  }

  /** Like `connect`, on a stream that leads to a server. */
  static async over(
    socket: Duplex,
    credentials?: { readonly user: string; readonly pass: string },
    options: object = {},
  ): Promise<RawClient> {
    const client = new RawClient(socket, credentials?.user.toUpperCase() ?? '$G');
    const ready = client.#pong();
    const plain = { verbose: false, pedantic: false, headers: true, no_responders: true };
    socket.write(`CONNECT ${JSON.stringify({ ...plain, ...credentials, ...options })}${CRLF}`);
    socket.write(`PING${CRLF}`);
    await ready;
    return client;
  }

  private constructor(socket: Duplex, account: string) {
    this.account = account;
    this.#socket = socket;
    socket.on('data', (chunk) => {
      this.#received = Buffer.concat([this.#received, chunk]);
      this.#parse();
    });
    // After an error the answers are missing, and every scenario limits how long it waits.
    socket.on('error', () => undefined);
  }

  /** Whether the server's INFO names a cluster. */
  get clustered(): boolean {
    return this.#info.cluster !== undefined;
  }

  get serverName(): string | undefined {
    return this.#info.server_name;
  }

  /**
   * Sends a request and collects answers until `isComplete` returns true, or until `timeoutMs` have passed, which is
   * not an error. By default the first answer is enough.
   */
  request(
    subject: string,
    body: string | Buffer = '',
    options: {
      readonly headers?: string | undefined;
      readonly timeoutMs?: number;
      readonly isComplete?: (replies: readonly Reply[]) => boolean;
    } = {},
  ): Promise<readonly Reply[]> {
    // Each request has its own subscription. Stored messages arrive with their own subject, so only its id shows to
    // which request they belong.
    const sid = String(this.#nextSid++);
    const reply = `${this.#inbox}.${sid}`;
    const { timeoutMs = ANSWER_TIMEOUT_MS, isComplete = (replies: readonly Reply[]) => replies.length > 0 } = options;
    return new Promise((resolve) => {
      const replies: Reply[] = [];
      const finish = (): void => {
        clearTimeout(timer);
        this.#waiters.delete(sid);
        this.#socket.write(`UNSUB ${sid}${CRLF}`);
        resolve(replies);
      };
      const timer = setTimeout(finish, timeoutMs);
      this.#waiters.set(sid, { replies, isComplete, finish });
      this.#socket.write(`SUB ${reply} ${sid}${CRLF}`);
      this.#publish(subject, reply, body, options.headers);
    });
  }

  /** `onMessage` is called with each message when it arrives. */
  subscribe(subject: string, queue?: string, onMessage?: (message: Reply) => void): Subscription {
    const sid = String(this.#nextSid++);
    const received: Reply[] = [];
    const finish = (): void => onMessage?.(received.at(-1)!);
    this.#waiters.set(sid, { replies: received, isComplete: () => true, finish });
    this.#socket.write(`SUB ${subject} ${queue === undefined ? '' : `${queue} `}${sid}${CRLF}`);
    const close = (): void => {
      if (this.#waiters.delete(sid)) this.#socket.write(`UNSUB ${sid}${CRLF}`);
    };
    this.#open.add(close);
    return {
      received,
      endAfter: (messages) => this.#socket.write(`UNSUB ${sid} ${messages}${CRLF}`),
      close,
    };
  }

  /** Closes all open subscriptions. */
  closeSubscriptions(): void {
    for (const close of this.#open) close();
    this.#open.clear();
  }

  publish(
    subject: string,
    body: string | Buffer = '',
    options: { readonly reply?: string; readonly headers?: string } = {},
  ): void {
    this.#publish(subject, options.reply ?? '', body, options.headers);
  }

  /** Resolves when the server has read everything sent so far. */
  async flush(): Promise<void> {
    const pong = this.#pong();
    this.#socket.write(`PING${CRLF}`);
    await pong;
  }

  close(): void {
    this.#socket.destroy();
  }

  #publish(subject: string, reply: string, body: string | Buffer, headers: string | undefined): void {
    const target = reply === '' ? subject : `${subject} ${reply}`;
    const payload = Buffer.from(body);
    const block = headers === undefined ? '' : `NATS/1.0${CRLF}${headers}${CRLF}${CRLF}`;
    const bytes = Buffer.byteLength(block);
    const line =
      headers === undefined ? `PUB ${target} ${payload.length}` : `HPUB ${target} ${bytes} ${bytes + payload.length}`;
    this.#socket.write(Buffer.concat([Buffer.from(`${line}${CRLF}${block}`), payload, Buffer.from(CRLF)]));
  }

  #pong(): Promise<void> {
    return new Promise((resolve) => {
      this.#onPong = resolve;
    });
  }

  #parse(): void {
    for (;;) {
      const lineEnd = this.#received.indexOf(CRLF);
      if (lineEnd < 0) return;
      const line = this.#received.toString('utf8', 0, lineEnd);
      const [verb, ...args] = line.split(' ');
      if (verb === 'MSG' || verb === 'HMSG') {
        const total = Number(args.at(-1));
        const start = lineEnd + CRLF.length;
        if (this.#received.length < start + total + CRLF.length) return;
        const headersBytes = verb === 'HMSG' ? Number(args.at(-2)) : 0;
        const content = this.#received.subarray(start, start + total);
        this.#received = this.#received.subarray(start + total + CRLF.length);
        // MSG <subject> <sid> [reply] <bytes>. HMSG has one more number.
        const replyTo = args.length > (verb === 'HMSG' ? 4 : 3) ? args[2]! : '';
        this.#take({ subject: args[0]!, sid: args[1]!, replyTo, content, headersBytes });
        continue;
      }
      this.#received = this.#received.subarray(lineEnd + CRLF.length);
      if (verb === 'INFO') this.#info = JSON.parse(line.slice('INFO '.length)) as object;
      if (verb === 'PING') this.#socket.write(`PONG${CRLF}`);
      if (verb === 'PONG') this.#onPong?.();
    }
  }

  #take(message: {
    readonly subject: string;
    readonly sid: string;
    readonly replyTo: string;
    readonly content: Buffer;
    readonly headersBytes: number;
  }): void {
    const waiter = this.#waiters.get(message.sid);
    if (waiter === undefined) return;
    const { subject, replyTo, content, headersBytes } = message;
    const headers = content.toString('utf8', 0, headersBytes);
    const bytes = Buffer.from(content.subarray(headersBytes));
    waiter.replies.push({ subject, replyTo, headers, bytes, payload: bytes.toString('utf8') });
    if (waiter.isComplete(waiter.replies)) waiter.finish();
  }
}
