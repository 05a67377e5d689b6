/**
 * Gives a bundle of the command-line tool the modules and globals of a simulated process: sockets of the simulated
 * network, and timers of the virtual clock. Its files are real, but each call completes at once, because virtual time
 * waits for nothing else. When the process has ended, none of them has an effect any more.
 */
import { EventEmitter } from 'node:events';
import * as fs from 'node:fs';
import { createRequire } from 'node:module';
import * as net from 'node:net';
import * as os from 'node:os';
import type { Timer } from '../../../src/base/runtime.ts';
import type { Process } from '../machine/process.ts';
import type { World } from '../world.ts';

const load = createRequire(import.meta.url);
const NEVER = new Promise<never>(() => undefined);

export interface ToolMachine {
  readonly world: World;
  readonly process: Process;
  readonly temporaryDirectory: string;
  /** Called with the bytes that the tool writes to a server, and the function that sends them. */
  readonly write: (bytes: Buffer, send: (bytes: Buffer) => void) => void;
}

/** The values that take the place of Node's globals, `require` among them. */
export function globalsOf(machine: ToolMachine): Record<string, unknown> {
  const { process: own } = machine;
  const modules = modulesOf(machine);
  const nowMs = (): number => Math.floor(own.wallUs() / 1000);
  const start =
    (repeats: boolean) =>
    (task: (value: unknown) => void, delayMs = 0, value?: unknown): object => {
      const handle = { timer: undefined as Timer | undefined, unref: () => handle };
      const arm = (): void => {
        handle.timer = own.after(delayMs, () => {
          if (repeats) arm();
          task(value);
        });
      };
      arm();
      return handle;
    };
  const clear = (handle?: { readonly timer?: Timer }): void => handle?.timer?.cancel();
  return {
    require: (name: string): unknown => modules[name.replace(/^node:/, '')] ?? load(name),
    ...{ setTimeout: start(false), setInterval: start(true), clearTimeout: clear, clearInterval: clear },
    performance: { now: () => own.monotonicMs() },
    Math: Object.create(Math, { random: { value: () => own.random() } }) as Math,
    Date: class extends Date {
      constructor(time: number | string = nowMs()) {
        super(time);
      }
      static override now = nowMs;
    },
    // Each run is another process, and gets no signals.
    process: Object.create(process, { on: { value: () => undefined }, off: { value: () => undefined } }) as object,
  };
}

function modulesOf(machine: ToolMachine): Record<string, object> {
  const { process: own, temporaryDirectory } = machine;
  return {
    net: { ...net, createConnection: connector(machine) },
    os: { ...os, tmpdir: () => temporaryDirectory },
    'timers/promises': { setTimeout: (delayMs: number) => own.sleep(delayMs) },
    'fs/promises': promisesOf(own),
    fs: {
      ...fs,
      createReadStream: (path: string, { highWaterMark }: { readonly highWaterMark: number }) =>
        piecesOf(fs.readFileSync(path), highWaterMark),
      writev: (file: number, buffers: Buffer[], at: number, done: (error: null, bytes: number) => void) => {
        if (own.isAlive) done(null, fs.writevSync(file, buffers, at));
      },
    },
    'stream/consumers': {
      buffer: async (pieces: AsyncIterable<Buffer>) => {
        const all: Buffer[] = [];
        for await (const piece of pieces) all.push(piece);
        return Buffer.concat(all);
      },
    },
  };
}

function* piecesOf(content: Buffer, bytes: number): Generator<Buffer> {
  for (let at = 0; at < content.length; at += bytes) yield content.subarray(at, at + bytes);
}

function promisesOf(own: Process): object {
  const atOnce =
    <A extends unknown[]>(call: (...args: A) => unknown) =>
    (...args: A): Promise<unknown> =>
      own.isAlive
        ? new Promise((resolve) => {
            resolve(call(...args));
          })
        : NEVER;
  const names = [
    'access',
    'mkdir',
    'mkdtemp',
    'readdir',
    'readFile',
    'rename',
    'rm',
    'rmdir',
    'stat',
    'utimes',
  ] as const;
  return {
    constants: fs.constants,
    ...Object.fromEntries(names.map((name) => [name, atOnce(fs[`${name}Sync`] as () => unknown)])),
    open: atOnce((path: string, flags: fs.OpenMode) => {
      const fd = fs.openSync(path, flags);
      const writeFile = atOnce((data: Buffer | string) => {
        fs.writeFileSync(fd, data);
      });
      const close = atOnce(() => {
        fs.closeSync(fd);
      });
      return { fd, writeFile, close, sync: atOnce(() => undefined) };
    }),
  };
}

function connector({ world, process: own, write }: ToolMachine) {
  return (port: number, host: string, connected: () => void): EventEmitter => {
    const socket = world.network.connect(own, `${host}:${port}`);
    const events = new EventEmitter();
    socket.events = { data: (bytes) => events.emit('data', Buffer.from(bytes)), ended: () => events.emit('close') };
    own.soon(connected);
    return Object.assign(events, {
      setNoDelay: () => undefined,
      destroy: () => {
        socket.close();
      },
      write: (bytes: Uint8Array, written: () => void) => {
        write(Buffer.from(bytes), (part) => {
          socket.write(part);
        });
        own.soon(written);
      },
    });
  };
}
