/** Owns a client that speaks just enough of the protocol for a benchmark, so that it leaves the processor to the servers. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

export interface Received {
  readonly subject: string;
  /** Empty if the message has no reply subject. */
  readonly reply: string;
  readonly payload: string;
}

/** Subject, reply subject, size of the headers, and total size. */
const MESSAGE = /^(?:MSG (\S+) \S+ (?:(\S+) +)?()|HMSG (\S+) \S+ (?:(\S+) )?(\d+) )(\d+)$/;

export class LineClient {
  readonly #socket: Socket;
  readonly #onMessage: (message: Received) => void;
  #input = '';
  #output = '';

  private constructor(socket: Socket, onMessage: (message: Received) => void) {
    this.#socket = socket;
    this.#onMessage = onMessage;
    socket.on('data', (text: string) => {
      this.#read(text);
      this.flush();
    });
  }

  /** Connects, and subscribes to `inbox`. Messages that `onMessage` publishes are sent after each read. */
  static async open(port: number, inbox: string, onMessage: (message: Received) => void): Promise<LineClient> {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true }).setEncoding('latin1');
    await once(socket, 'data');
    socket.write(`CONNECT {"verbose":false,"headers":true}\r\nSUB ${inbox} 1\r\n`);
    return new LineClient(socket, onMessage);
  }

  /** Queues a message until `flush`. `header` is one line, such as `Name: value`. */
  publish(
    subject: string,
    { reply = '', header = '', payload }: { reply?: string; header?: string; payload: string },
  ): void {
    const address = reply === '' ? subject : `${subject} ${reply}`;
    if (header === '') {
      this.#output += `PUB ${address} ${payload.length}\r\n${payload}\r\n`;
    } else {
      const block = `NATS/1.0\r\n${header}\r\n\r\n`;
      this.#output += `HPUB ${address} ${block.length} ${block.length + payload.length}\r\n${block}${payload}\r\n`;
    }
  }

  flush(): void {
    if (this.#output !== '') this.#socket.write(this.#output, 'latin1');
    this.#output = '';
  }

  close(): void {
    this.#socket.destroy();
  }

  #read(text: string): void {
    const input = this.#input + text;
    let at = 0;
    for (let lineEnd = input.indexOf('\r\n'); lineEnd >= 0; lineEnd = input.indexOf('\r\n', at)) {
      const line = input.slice(at, lineEnd);
      const parts = MESSAGE.exec(line);
      const start = lineEnd + 2;
      if (parts === null) {
        if (line === 'PING') this.#output += 'PONG\r\n';
        at = start;
        continue;
      }
      const end = start + Number(parts[7]);
      if (end + 2 > input.length) break;
      const payload = input.slice(start + Number(parts[6] ?? 0), end);
      this.#onMessage({ subject: parts[1] ?? parts[4]!, reply: parts[2] ?? parts[5] ?? '', payload });
      at = end + 2;
    }
    this.#input = input.slice(at);
  }
}
