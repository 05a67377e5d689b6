/**
 * One simulated machine that runs the product's `Server`, and what can happen to its process: start, stop, kill, freeze
 * and power cut.
 */
import { errorWithClass } from '../../src/base/text/error-text.ts';
import { StorageError } from '../../src/base/errors.ts';
import { emptyOverrides, type LoadedOptions, loadOptions } from '../../src/config/index.ts';
import { createConsumers } from '../../src/consumer/index.ts';
import type { ServerLog, ServerLogger } from '../../src/logging/log.ts';
import { OwnMetrics } from '../../src/monitoring/prometheus/index.ts';
import type { Factories } from '../../src/node/assembly/machine.ts';
import { Server } from '../../src/node/server.ts';
import { createRaftHost } from '../../src/raft/index.ts';
import { createStream } from '../../src/stream/index.ts';
import { exceptionsInFields } from '../harness/logged-exceptions.ts';
import type { Random } from './random.ts';
import type { VirtualTime } from './virtual-time.ts';
import type { History } from './history.ts';
import type { Network } from './machine/network.ts';
import { Process } from './machine/process.ts';
import { simulatedMachine } from './machine/simulated-machine.ts';
import type { TrueAges } from './models/true-ages.ts';
import { Volume } from './machine/volume.ts';

/** The store lies directly below the root, which is the only directory of a new volume. */
export const STORE_DIRECTORY = '/';
/** Clocks of machines differ in speed by up to twice this share. */
const MAX_DRIFT = 0.01;
/** Time after which a supervisor starts a process again that has stopped because of damaged data. */
const RESTART_MS = 100;
/** Events that report damage. Unless a fault has damaged the node's data, a repair would hide a bug. */
const DAMAGE = /damaged|digest|brokenChain|unreadable|readFailed|group\.failed|(frame|record)\.refused/i;

/** A follower that a majority needs gets its copy without a record that no reachable replica can read. */
const INHERITED_DAMAGE = /^(record\.damaged|messages\.unreadable)$/;

/** All that a running node may log because its disk has failed reads. */
const FAILED_READ = /^(storage\.readFailed|snapshot\.unreadable|group\.damagedLeaderHandsOver|record\.refused)$/;

function hasFaultyDisk({ volume }: ServerNode): boolean {
  return volume.isDamaged || volume.faultyReads > 0;
}

/** A node may give up on a disk that fails, or has no room for its small files. */
export function isDiskFailure(reason: string): boolean {
  return /EIO|ENOSPC/.test(reason);
}

export interface NodeSurroundings {
  readonly time: VirtualTime;
  readonly network: Network;
  readonly history: History;
  readonly trueAges: TrueAges;
  readonly nodes: readonly ServerNode[];
}

export class ServerNode {
  readonly name: string;
  readonly host: string;
  volume = new Volume();
  /** When each process was started, and on which disk. */
  readonly starts: { readonly atMs: number; readonly volume: Volume }[] = [];
  isShortOfMemory = false;
  /** The size of the process while it is short of memory, of a limit of 1024. */
  shortageMiB = 880;
  /** Speed of the monotonic clock. Undefined: nearly right, and a little different for each process. */
  clockRate: number | undefined;
  /** See `Process.turnMs`. */
  turnMs = 0;
  /** Set by the inspector. */
  factories: ((process: Process) => Factories) | undefined;
  /** The events that its processes have logged, and the wordings of those that have one. */
  readonly logged = new Set<string>();
  /** Called with each line of the log. */
  onLog: ((event: string, fields: Readonly<Record<string, unknown>>) => void) | undefined;
  /** If set, a process may refuse to run on its store. This is called with its last words. */
  onRefusal: ((reason: string) => void) | undefined;
  readonly #around: NodeSurroundings;
  readonly #random: Random;
  readonly #memoryMiB: number | undefined;
  #config: string;
  #running: { readonly process: Process; readonly server: Server; readonly started: Promise<void> } | undefined;
  readonly #metrics = new WeakMap<Server, OwnMetrics>();
  #wallOffsetUs = 0;

  constructor(
    place: { name: string; host: string; config: string; memoryMiB?: number | undefined },
    around: NodeSurroundings,
    random: Random,
  ) {
    this.name = place.name;
    this.host = place.host;
    this.#around = around;
    this.#random = random;
    this.#config = place.config;
    this.#memoryMiB = place.memoryMiB;
  }

  /** True if the data on the node's disk was damaged, so that the log may say so, and a process may stop because of that. */
  get isDamaged(): boolean {
    return this.volume.isDamaged;
  }

  get server(): Server | undefined {
    return this.#running?.server;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** The end of the process's latest stall. */
  get frozenUntilMs(): number {
    return this.#running?.process.frozenUntilMs ?? 0;
  }

  get fastestClockRate(): number {
    return this.clockRate ?? 1 + MAX_DRIFT;
  }

  /** The server's own part of `/metrics`. Undefined: no process runs. Never resolves if the process ends meanwhile. */
  scrape(): Promise<string> | undefined {
    if (this.#running === undefined) return undefined;
    const { server, process } = this.#running;
    if (!this.#metrics.has(server)) this.#metrics.set(server, new OwnMetrics(server.monitored, process));
    return this.#metrics.get(server)!.text();
  }

  /** The bytes that each share of the memory budget holds. */
  heldMemory(): Readonly<Record<string, number>> {
    return this.#running?.server.heldMemory() ?? {};
  }

  /** The shares of the memory budget that hold bytes on their way through the node, with their sizes. */
  bytesInTransit(): string[] {
    const held = Object.entries(this.heldMemory());
    return held.filter(([share, bytes]) => share !== 'kept' && bytes !== 0).map((entry) => entry.join(' '));
  }

  /** Puts another layer around the functions that create the parts of the processes that start from now on. */
  wrapFactories(wrap: (inner: Factories, process: Process) => Factories): void {
    const inner = this.factories;
    this.factories = (process) => wrap(inner?.(process) ?? { createRaftHost, createStream, createConsumers }, process);
  }

  /** Switches the machine on if it is off, and starts a process unless one runs. */
  start(): void {
    if (this.isRunning) return;
    const { time, network } = this.#around;
    const random = this.#random;
    this.#note('starts');
    this.starts.push({ atMs: time.nowMs, volume: this.volume });
    network.powerOn(this.host);
    const forked = random.fork();
    const process = new Process(this.host, time, forked, this.clockRate ?? 1 + MAX_DRIFT * (2 * random.next() - 1));
    process.wallOffsetUs = this.#wallOffsetUs;
    process.turnMs = this.turnMs;
    this.#around.trueAges.starts(process);
    const server = new Server({
      options: this.#readOptions().options,
      program: 'millrace',
      log: this.#log(process),
      machine: simulatedMachine({
        process,
        network,
        volume: this.volume,
        writesCanSync: random.chance(0.8),
        memoryMiB: this.#memoryMiB,
        processMiB: () => (this.isShortOfMemory ? this.shortageMiB : 64),
        factories: this.factories?.(process),
      }),
      readOptions: this.#readOptions.bind(this),
      drained: this.#exit.bind(this, process),
      fatal: this.#fail.bind(this, process),
    });
    this.#running = { process, server, started: server.start().catch(this.#fail.bind(this, process)) };
  }

  /** Edits the configuration file, and then acts like SIGHUP. */
  reload(edit: (config: string) => string): void {
    this.#note('reloads');
    this.#config = edit(this.#config);
    const problem = this.#running?.server.reload();
    if (problem !== undefined) this.#around.history.violation(`${this.name} can't reload: ${problem}`);
  }

  /** Like `reload`, for a process that may be starting or frozen. It gets the signal when it can handle it. */
  reloadSoon(edit: (config: string) => string): void {
    const running = this.#running;
    void running?.started.then(() => running.process.sleep(0)).then(this.reload.bind(this, edit));
  }

  /** Like SIGKILL. */
  kill(): void {
    this.#note('is killed');
    if (this.#running !== undefined) this.#exit(this.#running.process);
  }

  /** Each unsynced write survives with the chance `keptShare`. */
  cutPower(keptShare = 0.5): void {
    this.#note('loses power');
    this.#around.network.powerOff(this.host);
    if (this.#running !== undefined) this.#exit(this.#running.process);
    this.volume.root.losePower(this.#random, keptShare);
  }

  /** No process may be running. */
  replaceDisk(): void {
    this.#note('gets a new disk');
    this.volume = Object.assign(new Volume(), { syncMs: this.volume.syncMs });
  }

  freeze(durationMs: number): void {
    this.#note('freezes', { durationMs });
    this.#running?.process.stall(durationMs);
  }

  /** Like SIGTERM, or like SIGUSR2 with `lameDuck`. `isRunning` becomes false when the process has ended. */
  beginStop(how: 'stop' | 'lameDuck'): void {
    if (this.#running === undefined) return;
    const { process, server, started } = this.#running;
    this.#note(`is told to ${how === 'stop' ? 'stop' : 'drain'}`);
    void started.then(async () => {
      await process.sleep(0);
      await server[how]();
      this.#exit(process);
    });
  }

  /** Sets the system clock to the correct time plus `offsetMs`. */
  setClock(offsetMs: number): void {
    this.#note('has its clock set', { offsetMs });
    this.#around.trueAges.clockSet(offsetMs);
    this.#wallOffsetUs = offsetMs * 1000;
    if (this.#running !== undefined) this.#running.process.wallOffsetUs = this.#wallOffsetUs;
  }

  #readOptions(): LoadedOptions {
    return loadOptions({ file: 'server.conf', flags: emptyOverrides(), env: {}, readFile: () => this.#config });
  }

  #exit(process: Process): void {
    if (!process.isAlive) return;
    process.stop();
    this.#around.network.processEnded(process);
    this.#running = undefined;
  }

  #fail(process: Process, error: Error): void {
    if (!process.isAlive) return;
    const reason = errorWithClass(error);
    if (isDiskFailure(reason)) this.#note('gives up', { reason });
    else if (this.isDamaged && error instanceof StorageError) {
      this.#note('gives up', { reason });
      this.#around.time.schedule(RESTART_MS, this.start.bind(this));
    } else if (this.onRefusal !== undefined && error instanceof StorageError && error.code === 'STORAGE_IDENTITY') {
      this.#note('refuses its store', { reason });
      this.onRefusal(reason);
    } else this.#around.history.violation(`${this.name} gave up: ${reason}`);
    this.#exit(process);
  }

  #note(event: string, fields?: object): void {
    this.#around.history.note(this.name.toUpperCase(), event, fields);
  }

  #log(process: Process): ServerLog {
    const { history } = this.#around;
    const nothing = (): void => undefined;
    const loggerWith = (bound: object): ServerLogger => {
      const write = (fields: object, event: string): void => {
        if (!process.isAlive) return;
        this.logged.add(event);
        if ('msg' in fields) this.logged.add(String(fields.msg));
        history.note(this.name, event, { ...bound, ...fields });
        for (const bug of exceptionsInFields(fields)) history.violation(`${this.name} logged ${event}: ${bug}`);
        const isInherited = INHERITED_DAMAGE.test(event) && this.#around.nodes.some(hasFaultyDisk);
        const isRead = FAILED_READ.test(event) && this.volume.faultyReads > 0;
        if (DAMAGE.test(event) && !this.isDamaged && !isInherited && !isRead)
          history.violation(`${this.name} logged ${event}`);
        this.onLog?.(event, { ...bound, ...fields });
      };
      const child = (fields: object): ServerLogger => loggerWith({ ...bound, ...fields });
      return { trace: nothing, debug: nothing, info: write, warn: write, error: write, fatal: write, child };
    };
    return { logger: loggerWith({}), reopen: nothing, configure: nothing, close: nothing };
  }
}
