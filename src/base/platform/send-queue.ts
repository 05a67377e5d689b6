/**
 * Looks at the bytes that wait to leave a TCP socket, first in Node.js and then in the kernel. Node.js itself reports only
 * the end of a whole write.
 */
import { createReadStream, fstatSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

/** These members are not documented. With a runtime that lacks them, the functions below report nothing. */
interface Handle {
  /** The TCP handle below a TLS handle. */
  readonly _parent?: Handle;
  readonly fd?: number;
  readonly bytesWritten?: number;
  readonly writeQueueSize?: number;
}

function handleOf(socket: Duplex): Handle {
  const handle = (socket as { readonly _handle?: Handle | null })._handle;
  return handle?._parent ?? handle ?? {};
}

/** True for a TCP or TLS socket with bytes for which the kernel has no room. */
export function isFull(socket: Duplex): boolean {
  return (handleOf(socket).writeQueueSize ?? 0) > 0;
}

/** Returns how many bytes the kernel has accepted so far; 0 unless `socket` is a TCP or TLS socket. */
export function acceptedBytes(socket: Duplex): number {
  const { bytesWritten = 0, writeQueueSize = 0 } = handleOf(socket);
  return bytesWritten - writeQueueSize;
}

/** A row of a socket table, with its send queue in hexadecimal and its inode. */
const ROW = /^ *\d+: \S+ \S+ \S+ (\w+):\S+ \S+ \S+ +\S+ +\S+ (\d+) /gm;
/** A table lists all sockets of the machine, so a pause of this many times its duration follows each read. */
const REST_FACTOR = 4;
/** A read may also have been slow because the process stood still. */
const MAX_REST_MS = 2_000;

/** One of the tables in which Linux lists TCP sockets. One read answers all questions that came before it. */
class SocketTable {
  readonly #path: string;
  #asked = new Map<number, (bytes: number) => void>();
  #isScheduled = false;
  #restsUntilMs = 0;

  constructor(path: string) {
    this.#path = path;
  }

  ask(inode: number, answer: (bytes: number) => void): void {
    this.#asked.set(inode, answer);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#asked.size === 0) return;
    this.#isScheduled = true;
    setTimeout(() => void this.#read(), Math.max(0, this.#restsUntilMs - performance.now())).unref();
  }

  async #read(): Promise<void> {
    const [asked, startMs] = [this.#asked, performance.now()];
    this.#asked = new Map();
    let text = '';
    try {
      for await (const piece of createReadStream(this.#path, 'latin1')) {
        text += piece as string;
        const end = text.lastIndexOf('\n') + 1;
        for (const [, queue, inode] of text.slice(0, end).matchAll(ROW))
          asked.get(Number(inode))?.(parseInt(queue!, 16));
        text = text.slice(end);
      }
    } catch {
      // The table is hidden, or no file descriptor is free. The questions get no answer.
    }
    this.#restsUntilMs = performance.now() + Math.min(MAX_REST_MS, REST_FACTOR * (performance.now() - startMs));
    this.#isScheduled = false;
    this.#schedule();
  }
}

const IPV4 = new SocketTable('/proc/self/net/tcp');
const IPV6 = new SocketTable('/proc/self/net/tcp6');

/** Calls `answer` later with the bytes in the kernel that the peer has not acknowledged, or never if that is unknown. */
export function askUnacknowledgedBytes(socket: Duplex, answer: (bytes: number) => void): void {
  const { fd = -1 } = handleOf(socket);
  if (process.platform !== 'linux' || fd < 0 || !(socket instanceof Socket)) return;
  (socket.localFamily === 'IPv6' ? IPV6 : IPV4).ask(fstatSync(fd).ino, answer);
}
