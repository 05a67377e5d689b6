/**
 * Runs servers as real processes for tests and benchmarks: one node or a cluster, of Millrace or of the reference
 * server. The launcher runs the processes, reserves their ports, and ends them with the test. This file adds
 * configuration files that both servers read and that tests may edit, and log files that it checks for exceptions.
 */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { openSync, closeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { EXECUTABLE } from '../../src/launcher/executable.ts';
import { Guard } from '../../src/launcher/guard.ts';
import { askMonitor } from '../../src/launcher/monitor.ts';
import { NodeProcess } from '../../src/launcher/node-process.ts';
import { PortReservation } from '../../src/launcher/ports.ts';
import { addSparseReserve } from '../../src/launcher/sparse-reserve.ts';
import { freePorts } from './free-ports.ts';
import { serverStarted, serverStopped } from './log-ends.ts';
import { exceptionsInLog, failOnExceptions } from './logged-exceptions.ts';
import { volumeKind } from './modelled-device.ts';
import { fastTemporaryFolder, isTestRun } from './store-folders.ts';
import { Volumes } from './volumes.ts';
import { waitFor } from './wait-for.ts';

/** Path of the executable. MILLRACE can name another build. */
export const MILLRACE = process.env['MILLRACE'] ?? EXECUTABLE;
/** In a benchmark, VOLUMES names the kind of modelled volume that each node gets. */
const VOLUMES = isTestRun ? undefined : process.env['VOLUMES'];
const MORE_SERVERS = join(import.meta.dirname, 'more-servers.cjs');

/** Guards the nodes that tests put together by themselves, without `startServers`. */
let commonGuard: Guard | undefined;

export interface ServerOptions {
  readonly nodes: number;
  /** Prefix for the names of the servers and of their cluster. */
  readonly name?: string;
  /** How many of the servers, counted from the last, run without JetStream. */
  readonly withoutJetStream?: number;
  /** Path of the executable. Millrace by default. */
  readonly binary?: string;
  /** More lines for the `jetstream` block, for example `sync_interval: always`. */
  readonly jetstream?: string;
  /** More lines for the `cluster` block. */
  readonly cluster?: string;
  /** True: the first node has no routes, and those of the others lead only to it. */
  readonly hasOneSeed?: boolean;
  /** Gives each node an MQTT listener, with these further lines in its block. */
  readonly mqtt?: string;
  /** Resolves with the port through which the other nodes reach a node's cluster port. Default: that port itself. */
  readonly relay?: (node: string, clusterPort: number) => Promise<number>;
  /** More lines for the top level of the configuration. */
  readonly config?: string;
  /** Additional environment variables of the processes. */
  readonly env?: NodeJS.ProcessEnv;
  /** Directory for the data, if it must not be next to the logs. */
  readonly storeRoot?: string;
  /** Keeps the data on a disk, with its slow syncs, and lets the servers create their whole stores. */
  readonly onDisk?: boolean;
  /**
   * Runs all nodes in one process, where they share compiled code and need much less processor time. They still talk
   * gRPC, but can't be stopped one by one. Ignored for other executables than this build.
   */
  readonly oneProcess?: boolean;
}

interface NodeOptions {
  readonly name: string;
  readonly port: number;
  readonly monitorPort: number;
  readonly mqttPort?: number;
  readonly directory: string;
  readonly storeDir?: string;
  readonly binary: string;
  readonly env: NodeJS.ProcessEnv;
  readonly guard?: Guard;
}

/** One node: its addresses, and its process while that runs. */
export class ServerProcess {
  readonly name: string;
  readonly port: number;
  readonly monitorPort: number;
  /** 0: the node has no such listener. */
  readonly mqttPort: number;
  readonly directory: string;
  /** Its `store_dir`, which may be the mount point of a volume. */
  readonly storeDir: string;
  /** The executable for the next start. */
  binary: string;
  /** Further flags for the next start. */
  flags: readonly string[] = [];
  readonly #env: NodeJS.ProcessEnv;
  readonly #guard: Guard;
  #process: NodeProcess | undefined;
  /** The bugs of other builds, such as the last release, can't be mended here. */
  #runsThisBuild = false;
  /** Length of the log when the previous process had ended. */
  #checkedLogLength = 0;

  constructor(options: NodeOptions) {
    this.name = options.name;
    this.port = options.port;
    this.monitorPort = options.monitorPort;
    this.mqttPort = options.mqttPort ?? 0;
    this.directory = options.directory;
    this.storeDir = options.storeDir ?? join(options.directory, options.name);
    this.binary = options.binary;
    this.#env = { NODE_OPTIONS: process.env['NODE_OPTIONS'], ...options.env };
    this.#guard = options.guard ?? (commonGuard ??= new Guard());
  }

  get url(): string {
    return `nats://127.0.0.1:${this.port}`;
  }

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  get isRunning(): boolean {
    return this.#process?.state === 'running';
  }

  get logFile(): string {
    return join(this.directory, `${this.name}.log`);
  }

  get configFile(): string {
    return join(this.directory, `${this.name}.conf`);
  }

  /** `env`: further variables for this start. */
  start(env: NodeJS.ProcessEnv = {}): void {
    const output = openSync(this.logFile, 'a');
    const flags = ['-c', this.configFile, ...this.flags];
    this.#process = new NodeProcess(
      { executable: this.binary, flags, env: { ...this.#env, ...env }, output },
      this.#guard,
    );
    this.#runsThisBuild = this.binary === MILLRACE;
    closeSync(output);
    serverStarted(this);
  }

  /** Resolves once `/healthz` answers a startup probe with status 200. */
  async ready(patienceMs?: number): Promise<void> {
    const hasEnded = (): boolean => this.#process?.state === 'down';
    try {
      await waitFor(
        `${this.name} being healthy`,
        async () => hasEnded() || (await askMonitor(this.monitorPort, '/healthz?probe=1')) !== undefined,
        patienceMs,
      );
      if (hasEnded()) throw new Error(`ended with ${await this.#process!.ended()}`);
    } catch (error) {
      throw new Error(`${this.name} did not become ready; its log:\n${await this.log()}`, { cause: error });
    }
  }

  async log(): Promise<string> {
    return readFile(this.logFile, 'utf8').catch(() => '');
  }

  /** Returns the JSON document at `path` of the monitoring port. */
  async document<T = Record<string, unknown>>(path: string): Promise<T> {
    return (await (await fetch(`http://127.0.0.1:${this.monitorPort}${path}`)).json()) as T;
  }

  /** Resident memory in bytes, from the kernel. */
  async residentBytes(): Promise<number> {
    const status = await readFile(`/proc/${this.pid}/status`, 'utf8');
    return Number(/VmRSS:\s+(\d+) kB/.exec(status)?.[1]) * 1024;
  }

  /** Bytes that the process has sent to the disk, or left for the kernel to write. It counts whole folios of the cache. */
  async writtenBytes(): Promise<number> {
    return Number(/^write_bytes: (\d+)/m.exec(await readFile(`/proc/${this.pid}/io`, 'utf8'))?.[1]);
  }

  /** Processor time used so far, in seconds. */
  async cpuSeconds(): Promise<number> {
    const stat = await readFile(`/proc/${this.pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return (Number(fields[11]) + Number(fields[12])) / 100;
  }

  /**
   * Sends `signal`, waits until the process has ended, and resolves with its exit code. Null: the signal ended it.
   * The running test fails if the process has logged an unexpected exception.
   */
  async kill(signal: NodeJS.Signals): Promise<number | null> {
    const run = this.#process;
    if (run === undefined) return null;
    this.#process = undefined;
    const isChecked = this.#runsThisBuild;
    await run.end(signal);
    const log = await this.log();
    serverStopped(this, log);
    if (isChecked) failOnExceptions(this.name, exceptionsInLog(log.slice(this.#checkedLogLength)));
    this.#checkedLogLength = log.length;
    return run.exitCode;
  }
}

/** The servers of a test, and their directory. */
export class Servers {
  readonly nodes: readonly ServerProcess[];
  readonly directory: string;
  readonly #cleanUp: () => Promise<void>;

  constructor(
    nodes: readonly ServerProcess[],
    directory: string,
    cleanUp = () => rm(directory, { recursive: true, force: true }),
  ) {
    this.#cleanUp = cleanUp;
    this.nodes = nodes;
    this.directory = directory;
  }

  get first(): ServerProcess {
    return this.nodes[0]!;
  }

  get urls(): string[] {
    return this.nodes.map((node) => node.url);
  }

  byName(name: string): ServerProcess {
    const node = this.nodes.find((candidate) => candidate.name === name);
    if (node === undefined) throw new Error(`no node is called ${name}`);
    return node;
  }

  protected get processes(): readonly ServerProcess[] {
    return this.nodes;
  }

  /** Starts all nodes, and resolves once they are healthy. */
  async start(): Promise<void> {
    for (const each of this.processes) each.start();
    await Promise.all(this.nodes.map((node) => node.ready()));
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    await Promise.all(this.processes.map((node) => node.kill(signal)));
    await this.#cleanUp();
  }
}

/** A node in a process that it shares with the other nodes, as it does the log. */
class SharingNode extends ServerProcess {
  readonly #shared: ServerProcess;

  constructor(options: NodeOptions, shared: ServerProcess) {
    super(options);
    this.#shared = shared;
  }

  override get logFile(): string {
    return this.#shared.logFile;
  }

  override start(): never {
    throw new Error(`${this.name} shares its process: start the servers without oneProcess`);
  }

  override kill(): never {
    return this.start();
  }
}

class ServersInOneProcess extends Servers {
  readonly #shared: ServerProcess;

  constructor(nodes: readonly NodeOptions[], directory: string, cleanUp: () => Promise<void>) {
    const { env } = nodes[0]!;
    const preload = {
      NODE_OPTIONS: `${env['NODE_OPTIONS'] ?? process.env['NODE_OPTIONS'] ?? ''} --require ${JSON.stringify(MORE_SERVERS)}`,
      MORE_SERVERS: nodes
        .slice(1)
        .map(({ name }) => join(directory, `${name}.conf`))
        .join(delimiter),
    };
    const shared = new ServerProcess({ ...nodes[0]!, env: { ...env, ...preload } });
    super(
      nodes.map((node) => new SharingNode(node, shared)),
      directory,
      cleanUp,
    );
    this.#shared = shared;
  }

  protected override get processes(): readonly ServerProcess[] {
    return [this.#shared];
  }

  /** Kills the process: after another signal, the first node that has stopped would end it all the same. */
  override stop(): Promise<void> {
    return super.stop('SIGKILL');
  }
}

function modelledVolumes(options: ServerOptions, nameOf: (i: number) => string): Promise<Volumes> | undefined {
  if (VOLUMES === undefined || options.storeRoot !== undefined) return undefined;
  const names = Array.from({ length: options.nodes }, (_, i) => nameOf(i));
  return Volumes.create(names, volumeKind(VOLUMES));
}

/** Starts the nodes, and resolves once all of them are healthy. */
export async function startServers(options: ServerOptions): Promise<Servers> {
  const nameOf = (i: number): string => `${options.name ?? 'n'}${i + 1}`;
  const volumes = await modelledVolumes(options, nameOf);
  const isOnDisk = options.onDisk === true || options.storeRoot !== undefined || !isTestRun;
  const { guard, folder: directory } = Guard.withFolder(isOnDisk ? tmpdir() : fastTemporaryFolder());
  const reservation = new PortReservation();
  const cleanUp = async (): Promise<void> => {
    await guard.close();
    await volumes?.remove();
    reservation.release();
  };
  const ports = await freePorts(options.nodes * 3, reservation);
  const clusterPorts = ports.filter((_, i) => i % 3 === 2);
  const peerPorts = await Promise.all(clusterPorts.map(async (port, i) => options.relay?.(nameOf(i), port) ?? port));
  const allRoutes = peerPorts.map((port) => `nats://127.0.0.1:${port}`);
  const binary = options.binary ?? MILLRACE;
  const nodes: NodeOptions[] = [];
  for (let i = 0; i < options.nodes; i++) {
    const name = nameOf(i);
    const routes = options.hasOneSeed === true ? allRoutes.slice(0, i === 0 ? 0 : 1) : allRoutes;
    const advertise = options.relay === undefined ? '' : `advertise: "127.0.0.1:${peerPorts[i]}", `;
    const [port, monitorPort, clusterPort] = ports.slice(i * 3) as [number, number, number];
    const cluster =
      options.nodes === 1
        ? ''
        : `cluster { name: ${options.name ?? 'bench'}, listen: "127.0.0.1:${clusterPort}", ${advertise}routes: [${routes.map((r) => `"${r}"`).join(', ')}]\n${options.cluster ?? ''}\n}`;
    const [mqttPort = 0] = await freePorts(options.mqtt === undefined ? 0 : 1, reservation);
    const hasJetStream = i < options.nodes - (options.withoutJetStream ?? 0);
    if (hasJetStream && !isOnDisk && binary === MILLRACE) await addSparseReserve(join(directory, name));
    const storeDir = join(options.storeRoot ?? volumes?.root ?? directory, name);
    const config = [
      `server_name: ${name}`,
      `listen: "127.0.0.1:${port}"`,
      `http: "127.0.0.1:${monitorPort}"`,
      hasJetStream ? `jetstream { store_dir: "${storeDir}"\n${options.jetstream ?? ''}\n}` : '',
      cluster,
      mqttPort === 0 ? '' : `mqtt { listen: "127.0.0.1:${mqttPort}"\n${options.mqtt ?? ''}\n}`,
      options.config ?? '',
    ];
    await writeFile(join(directory, `${name}.conf`), config.join('\n'));
    nodes.push({ name, port, monitorPort, mqttPort, directory, storeDir, binary, env: options.env ?? {}, guard });
  }
  const isShared = options.oneProcess === true && nodes.length > 1 && binary === MILLRACE;
  const servers = isShared
    ? new ServersInOneProcess(nodes, directory, cleanUp)
    : new Servers(
        nodes.map((node) => new ServerProcess(node)),
        directory,
        cleanUp,
      );
  try {
    await servers.start();
  } catch (error) {
    await servers.stop('SIGKILL');
    throw error;
  }
  return servers;
}

/** Calls `use` with started servers, and stops them afterwards. */
export async function withServers(options: ServerOptions, use: (servers: Servers) => Promise<void>): Promise<void> {
  const servers = await startServers(options);
  try {
    await use(servers);
  } finally {
    await servers.stop();
  }
}
