/**
 * Runs a program that was written for Node.js, such as the command-line tool, as a simulated process. Its bundle gets
 * the sockets of the simulated network and the timers of the virtual clock. Its files are real, but each call completes
 * at once, because virtual time waits for nothing else. When the process has ended, none of them has an effect any more.
 */
import { EventEmitter } from 'node:events';
import * as fs from 'node:fs';
import { createRequire } from 'node:module';
import * as net from 'node:net';
import * as os from 'node:os';
import { compileFunction } from 'node:vm';
import { buildSync } from 'esbuild';
import type { Timer } from '../../../src/base/runtime.ts';
import type { Process } from './process.ts';
import type { World } from '../world.ts';

const load = createRequire(import.meta.url);
const nothing = (): void => undefined;
const NEVER = new Promise<never>(() => undefined);

export interface ProgramMachine {
  readonly world: World;
  readonly process: Process;
  readonly temporaryDirectory?: string;
  /** Called with the bytes that the program writes to a server, and the function that sends them. */
  readonly write?: (bytes: Buffer, send: (bytes: Buffer) => void) => void;
  /** Called before each call of `fs/promises`, which has no effect if this ends the process. */
  readonly beforeFileCall?: () => void;
}

export class NodeProgram<Exports> {
  readonly #entry: string;
  #evaluate: ((...globals: unknown[]) => void) | undefined;

  constructor(entry: string) {
    this.#entry = entry;
  }

  /** Evaluates the program anew, so it remembers nothing of an earlier process. */
  start(machine: ProgramMachine): Exports {
    const module = { exports: {} as Exports };
    const globals = { module, ...globalsOf(machine) };
    this.#evaluate ??= compileFunction(this.#bundle(), Object.keys(globals), { filename: 'program.js' }) as () => void;
    this.#evaluate(...Object.values(globals));
    return module.exports;
  }

  #bundle(): string {
    // Virtual time doesn't wait for the module loader.
    load('snappy');
    return buildSync({
      entryPoints: [this.#entry],
      ...({
        bundle: true,
        write: false,
        format: 'cjs',
        platform: 'node',
        target: 'node26',
        logLevel: 'error',
      } as const),
      external: ['snappy', '@node-rs/crc32', 'bcryptjs'],
      supported: { 'dynamic-import': false },
    }).outputFiles[0]!.text;
  }
}

/** The values that take the place of Node's globals, `require` among them. */
function globalsOf(machine: ProgramMachine): Record<string, unknown> {
  const { process: own } = machine;
  const modules = modulesOf(machine);
  const nowMs = (): number => Math.floor(own.wallUs() / 1000);
  const start =
    (repeats: boolean) =>
    (task: (value: unknown) => void, delayMs = 0, value?: unknown): object => {
      const handle = {
        timer: undefined as Timer | undefined,
        unref: () => handle,
        [Symbol.dispose]: (): void => handle.timer?.cancel(),
      };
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
    process: Object.create(process, { pid: { value: 1 }, on: { value: nothing }, off: { value: nothing } }) as object,
  };
}

function modulesOf(machine: ProgramMachine): Record<string, object> {
  const { process: own, temporaryDirectory } = machine;
  return {
    net: { ...net, createConnection: connector(machine) },
    os: { ...os, tmpdir: () => temporaryDirectory },
    'timers/promises': { setTimeout: (delayMs: number) => own.sleep(delayMs) },
    'fs/promises': promisesOf(machine),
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

function promisesOf({ process: own, beforeFileCall }: ProgramMachine): object {
  const atOnce =
    <A extends unknown[]>(call: (...args: A) => unknown) =>
    (...args: A): Promise<unknown> => {
      beforeFileCall?.();
      if (!own.isAlive) return NEVER;
      return new Promise((resolve) => {
        resolve(call(...args));
      });
    };
  const names = [
    'access',
    'chmod',
    'mkdir',
    'mkdtemp',
    'readdir',
    'readFile',
    'rename',
    'rm',
    'rmdir',
    'stat',
    'utimes',
    'writeFile',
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
      return { fd, writeFile, close, [Symbol.asyncDispose]: close, sync: atOnce(() => undefined) };
    }),
  };
}

function connector({ world, process: own, write }: ProgramMachine) {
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
        const send = socket.write.bind(socket);
        if (write === undefined) send(Buffer.from(bytes));
        else write(Buffer.from(bytes), send);
        own.soon(written);
      },
    });
  };
}
