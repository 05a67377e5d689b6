/**
 * Owns writing log lines to a syslog daemon, in the reference server's formats. The daemon never slows the server down:
 * lines that can't be handed to it go to stderr.
 */
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { existsSync } from 'node:fs';
import { connect, isIPv6, Socket } from 'node:net';
import { hostname } from 'node:os';
import type { SyslogAddress } from '../config/index.ts';
import { type LogSink, stderrSink } from './log-file.ts';
import { formatText, levelOf, type LevelName, type LineFormat, type LogRecord } from './log-line.ts';

const LOCAL_SOCKETS = ['/dev/log', '/var/run/syslog', '/var/run/log'];
const DAEMON_FACILITY = 3 << 3;
/** RFC 5424, table 2. Traces are notices, as in the reference server. */
const SEVERITIES: Readonly<Record<LevelName, number>> = { fatal: 2, error: 3, warn: 4, info: 5, trace: 5, debug: 7 };
/** Most bytes that wait for a slow daemon. */
const MAX_PENDING_BYTES = 1024 * 1024;
/** A longer line is cut, so that it fits into a datagram. */
const MAX_LINE_BYTES = 60_000;
const RECONNECT_MS = 1_000;

/** One connection to the daemon. */
interface Channel {
  readonly pendingBytes: number;
  write(line: string): void;
  close(): void;
}

interface ChannelEvents {
  opened(): void;
  failed(reason: string): void;
}

interface Daemon {
  open(events: ChannelEvents): Channel;
  /** Returns the line that the daemon gets. */
  frame(severity: number, text: string): string;
}

/** `tag`: the program's name in each line. */
export function remoteSyslog(address: SyslogAddress, tag: string): LogSink {
  const host = hostname();
  return new Syslog({
    open: (events) => {
      if (address.kind === 'udp') return datagramChannel(address, events);
      return streamChannel(
        address.kind === 'unix' ? connect(address.path) : connect(address.port, address.host),
        events,
      );
    },
    frame: (severity, text) => {
      const now = new Date();
      const origin = address.kind === 'unix' ? localStamp(now) : `${now.toISOString().slice(0, 19)}Z ${host}`;
      return `<${severity}>${origin} ${tag}[${process.pid}]: ${text}\n`;
    },
  });
}

/**
 * The daemon of this machine listens on a datagram socket in the file system, which Node.js can't open. So the lines
 * pass through util-linux's `logger`, which also delivers the last ones after the server has ended.
 * @throws {Error} if none of `sockets` exists.
 */
export function localSyslog(tag: string, sockets: readonly string[] = LOCAL_SOCKETS): LogSink {
  const socket = sockets.find((path) => existsSync(path));
  if (socket === undefined) throw new Error(`error connecting to syslog: there is no socket at ${sockets.join(', ')}`);
  const flags = ['--socket', socket, '--socket-errors=on', '--prio-prefix', '--size', String(MAX_LINE_BYTES)];
  return new Syslog({
    open: (events) => loggerChannel([...flags, '--tag', `${tag}[${process.pid}]`], events),
    frame: (severity, text) => `<${DAEMON_FACILITY | severity}>${text}\n`,
  });
}

class Syslog implements LogSink {
  readonly #daemon: Daemon;
  readonly #stderr = stderrSink();
  /** Undefined after a failure, until the next attempt. */
  #channel: Channel | undefined;
  /** Lines that wait until the channel is open. Undefined: it is open, or there is none. */
  #waiting: { readonly line: string; readonly record: LogRecord; readonly format: LineFormat }[] | undefined;
  #waitingBytes = 0;
  #retryAtMs = 0;
  #hasFailed = false;
  readonly #spill = (): void => {
    for (const { record, format } of this.#waiting ?? []) this.#stderr.write(record, format);
    this.#waiting = undefined;
  };

  constructor(daemon: Daemon) {
    this.#daemon = daemon;
    this.#open();
    process.on('exit', this.#spill);
  }

  write(record: LogRecord, format: LineFormat): void {
    if (this.#channel === undefined && performance.now() >= this.#retryAtMs) this.#open();
    const pendingBytes = this.#waiting === undefined ? this.#channel?.pendingBytes : this.#waitingBytes;
    if (pendingBytes === undefined || pendingBytes > MAX_PENDING_BYTES) {
      this.#stderr.write(record, format);
      return;
    }
    const line = this.#daemon.frame(SEVERITIES[levelOf(record)], oneLine(formatText(record)));
    if (this.#waiting === undefined) {
      this.#channel!.write(line);
    } else {
      this.#waiting.push({ line, record, format });
      this.#waitingBytes += line.length;
    }
  }

  reopen(): boolean {
    return false;
  }

  close(): void {
    process.off('exit', this.#spill);
    this.#spill();
    this.#channel?.close();
    this.#channel = undefined;
    this.#retryAtMs = Infinity;
  }

  #open(): void {
    this.#waiting = [];
    this.#waitingBytes = 0;
    const channel = this.#daemon.open({
      opened: () => {
        if (this.#channel !== channel) return;
        for (const { line } of this.#waiting ?? []) channel.write(line);
        this.#waiting = undefined;
      },
      failed: (reason) => {
        if (this.#channel !== channel) return;
        if (!this.#hasFailed) process.stderr.write(`syslog: ${reason}; lines go to stderr while it can't be reached\n`);
        this.#hasFailed = true;
        this.#spill();
        channel.close();
        this.#channel = undefined;
        this.#retryAtMs = performance.now() + RECONNECT_MS;
      },
    });
    this.#channel = channel;
  }
}

/** A line end would begin another message, with a priority and a sender of the writer's choice. */
function oneLine(text: string): string {
  const line = text.replace(/[\r\n]/g, ' ');
  return Buffer.byteLength(line) > MAX_LINE_BYTES ? Buffer.from(line).toString('utf8', 0, MAX_LINE_BYTES) : line;
}

/** Formats `Jan  2 15:04:05` (RFC 3164). */
function localStamp(now: Date): string {
  return `${now.toDateString().slice(4, 7)} ${String(now.getDate()).padStart(2)} ${now.toTimeString().slice(0, 8)}`;
}

function datagramChannel({ host, port }: { host: string; port: number }, events: ChannelEvents): Channel {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4').unref();
  socket.on('error', ({ message }) => {
    events.failed(message);
  });
  socket.once('connect', () => {
    events.opened();
  });
  socket.connect(port, host);
  return {
    get pendingBytes() {
      return socket.getSendQueueSize();
    },
    write: (line) => {
      socket.send(line);
    },
    close: () => socket.close(),
  };
}

function streamChannel(socket: Socket, events: ChannelEvents): Channel {
  socket.unref().resume();
  socket.once('connect', () => {
    events.opened();
  });
  socket.on('error', ({ message }) => {
    events.failed(message);
  });
  socket.once('end', () => {
    events.failed('the daemon has closed the connection');
  });
  return channelOf(socket);
}

function loggerChannel(flags: readonly string[], events: ChannelEvents): Channel {
  // In a process group of its own, `logger` outlives a Ctrl-C for the server.
  const child = spawn('logger', flags, { stdio: ['pipe', 'ignore', 'inherit'], detached: true });
  child.unref();
  child.once('spawn', () => {
    events.opened();
  });
  child.on('error', ({ message }) => {
    events.failed(`${message} (the program comes with util-linux)`);
  });
  child.once('exit', () => {
    events.failed('logger has ended');
  });
  // A process that is out of file descriptors gets no pipe. The events above report that, and every failure of the pipe.
  const pipe = child.stdin instanceof Socket ? child.stdin : new Socket();
  return channelOf(pipe.on('error', () => undefined).unref());
}

function channelOf(socket: Socket): Channel {
  return {
    get pendingBytes() {
      return socket.writableLength;
    },
    write: (line) => socket.write(line),
    close: () => {
      if (socket.connecting) socket.destroy();
      else socket.destroySoon();
    },
  };
}
