/**
 * A network between local nodes in which links can be cut or slowed down. Each node is reached through a relay. The
 * relays have a thread of their own, or each long garbage collection of the rig would cut all links and cause an election.
 */
import { readdirSync, readlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { ServerProcess } from '../../harness/server-process.ts';
import type { Change, Order, RelaySettings, Report } from './relay-thread.ts';

const THREAD_PROGRAM = join(import.meta.dirname, 'relay-thread.ts');
const CHANGE_PATIENCE_MS = 60_000;
/** A line of /proc/net/tcp for an open connection: its local port, its remote port and its inode. */
const ESTABLISHED = /: \w+:(\w+) \w+:(\w+) 01(?: +\S+){5} +(\d+)/g;

export class Network {
  readonly #thread: Worker;
  readonly #changes = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  readonly #awaitedPorts = new Map<string, (port: number) => void>();
  #nodes: readonly ServerProcess[] = [];
  /** The latest read of the table of sockets, and the one that has not begun yet. */
  #owners = Promise.resolve<Owners>(new Map());
  #nextOwners: Promise<Owners> | undefined;
  #isClosed = false;

  /** `delayMs`: the time that bytes take in each direction. */
  constructor(delayMs = 0) {
    const workerData: RelaySettings = { delayMs, changes: this.#changes };
    this.#thread = new Worker(THREAD_PROGRAM, { execArgv: [], workerData });
    this.#thread.on('message', (report: Report) => {
      if (report.kind === 'opened') this.#awaitedPorts.get(report.node)!(report.port);
      else void this.#nameOrigin(report.ports);
    });
  }

  /** Starts the relay for a node, and resolves with its port. It is the option `relay` of `startServers`. */
  readonly relay = (node: string, clusterPort: number): Promise<number> => {
    this.#order({ kind: 'open', node, clusterPort });
    return new Promise((resolve) => this.#awaitedPorts.set(node, resolve));
  };

  /** Names the running nodes. Connections that they opened earlier are closed, so that each link has known ends. */
  identify(nodes: readonly ServerProcess[]): void {
    this.#nodes = nodes;
    this.#change({ kind: 'disconnect' });
  }

  /** Cuts one node off from all others, or two nodes from each other. */
  cut(...names: readonly string[]): void {
    this.#change({ kind: 'cut', names });
  }

  /** Cuts the links between these nodes and the others, instead of any earlier cut. */
  split(side: readonly string[]): void {
    this.#change({ kind: 'split', names: side });
  }

  /** Closes all links, so that the nodes notice at once, and lets no new one through. */
  dissolve(): void {
    this.#change({ kind: 'dissolve' });
  }

  heal(): void {
    this.#change({ kind: 'heal' });
  }

  close(): void {
    this.#isClosed = true;
    void this.#thread.terminate();
  }

  #order(order: Order): void {
    this.#thread.postMessage(order);
  }

  /** Returns when the change is in effect, because checkers go by the time of a fault. */
  #change(change: Change): void {
    if (this.#isClosed) return;
    const before = Atomics.load(this.#changes, 0);
    this.#order(change);
    const outcome = Atomics.wait(this.#changes, 0, before, CHANGE_PATIENCE_MS);
    if (outcome === 'timed-out') throw new Error(`the relays have not carried out the change "${change.kind}"`);
  }

  async #nameOrigin(ports: string): Promise<void> {
    this.#order({ kind: 'origin', ports, origin: await this.#ownerOf(ports) });
  }

  /**
   * Resolves with the node that has opened the connection. All nodes have the same address, so only the kernel knows.
   * Its table of sockets is slow to read on a busy machine, so the connections that arrive meanwhile share the next read.
   */
  async #ownerOf(ports: string): Promise<string | undefined> {
    if (this.#nodes.length === 0) return undefined;
    this.#nextOwners ??= this.#owners.then(() => {
      this.#nextOwners = undefined;
      return (this.#owners = readOwners(this.#nodes));
    });
    return (await this.#nextOwners).get(ports);
  }
}

/** The names of nodes, by the local and the remote port of their sockets. */
type Owners = ReadonlyMap<string, string>;

async function readOwners(nodes: readonly ServerProcess[]): Promise<Owners> {
  const table = await readFile('/proc/net/tcp', 'latin1');
  const byFile = new Map(nodes.flatMap(({ name, pid }) => filesOf(pid).map((file) => [file, name])));
  const owners = new Map<string, string>();
  for (const [, local, remote, inode] of table.matchAll(ESTABLISHED)) {
    const owner = byFile.get(`socket:[${inode}]`);
    if (owner !== undefined) owners.set(`${parseInt(local!, 16)} ${parseInt(remote!, 16)}`, owner);
  }
  return owners;
}

function filesOf(pid: number | undefined): string[] {
  const descriptors = pid === undefined ? [] : unlessGone(() => readdirSync(`/proc/${pid}/fd`));
  return descriptors.flatMap((descriptor) => unlessGone(() => [readlinkSync(`/proc/${pid}/fd/${descriptor}`)]));
}

function unlessGone(read: () => string[]): string[] {
  try {
    return read();
  } catch {
    // The process has ended, or closed the descriptor, meanwhile.
    return [];
  }
}
