/**
 * Owns the network between real nodes, in which a trial can cut links. Each node is reached through a TCP relay. A cut
 * link forwards nothing and stays open, as if its packets were dropped, and delivers the backlog when it is healed. All
 * links can also be given a delay.
 */
import { once } from 'node:events';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import type { ServerProcess } from '../harness/server-process.ts';

/** Columns of /proc/net/tcp. */
const LOCAL_ADDRESS = 1;
const REMOTE_ADDRESS = 2;
const INODE = 9;

/** A connection between two nodes. */
interface Link {
  readonly ends: readonly [from: string | undefined, to: string];
  readonly sockets: readonly [Socket, Socket];
}

export class CuttableNetwork {
  /** Time that bytes take in each direction. Set it before nodes connect. */
  delayMs = 0;
  #nodes: readonly ServerProcess[] = [];
  readonly #relays: Server[] = [];
  readonly #links = new Set<Link>();
  #isCut: (ends: Link['ends']) => boolean = () => false;

  /** Starts the relay for a node, and resolves with its port. */
  async relay(node: string, clusterPort: number): Promise<number> {
    const relay = createServer({ noDelay: true, pauseOnConnect: true }, (incoming) => {
      const outgoing = connect({ host: '127.0.0.1', port: clusterPort, noDelay: true });
      this.#open({ ends: [this.#ownerOf(incoming), node], sockets: [incoming, outgoing] });
    });
    this.#relays.push(relay);
    await once(relay.listen(0, '127.0.0.1'), 'listening');
    return (relay.address() as AddressInfo).port;
  }

  /** Names the running nodes. Connections that they opened earlier are closed, so that each link has known ends. */
  identify(nodes: readonly ServerProcess[]): void {
    this.#nodes = nodes;
    this.#closeLinks();
  }

  /** Cuts one node off from all others, or two nodes from each other. */
  cut(...nodes: readonly string[]): void {
    this.#isCut = (ends) => nodes.every((node) => ends.includes(node));
    for (const link of this.#links) this.#adjust(link);
  }

  heal(): void {
    this.#isCut = () => false;
    for (const link of this.#links) this.#adjust(link);
  }

  close(): void {
    for (const relay of this.#relays) relay.close();
    this.#closeLinks();
  }

  #closeLinks(): void {
    for (const { sockets } of this.#links) for (const socket of sockets) socket.destroy();
  }

  #open(link: Link): void {
    const [incoming, outgoing] = link.sockets;
    this.#links.add(link);
    for (const [from, to] of [link.sockets, [outgoing, incoming]] as const) {
      from.on('data', (bytes) => {
        if (this.delayMs === 0) to.write(bytes);
        else setTimeout(() => to.write(bytes), this.delayMs);
      });
      // Any error also closes the socket.
      from.on('error', () => undefined);
      from.on('close', () => {
        this.#links.delete(link);
        to.destroy();
      });
    }
    this.#adjust(link);
  }

  #adjust({ ends, sockets }: Link): void {
    for (const socket of sockets) {
      if (this.#isCut(ends)) socket.pause();
      else socket.resume();
    }
  }

  /** Returns the node that has opened the connection. All nodes have the same address, so only the kernel knows. */
  #ownerOf({ remotePort, localPort }: Socket): string | undefined {
    // Reading the table of sockets can take so long on a busy machine that new nodes give up.
    if (this.#nodes.length === 0) return undefined;
    const inode = inodeOf({ localPort: remotePort, remotePort: localPort });
    return this.#nodes.find(({ pid }) => pid !== undefined && filesOf(pid).includes(`socket:[${inode}]`))?.name;
  }
}

function inodeOf(ports: Record<'localPort' | 'remotePort', number | undefined>): string | undefined {
  const portOf = (address = ''): number => parseInt(address.slice(address.indexOf(':') + 1), 16);
  return readFileSync('/proc/net/tcp', 'utf8')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .find(
      (row) => portOf(row[LOCAL_ADDRESS]) === ports.localPort && portOf(row[REMOTE_ADDRESS]) === ports.remotePort,
    )?.[INODE];
}

function filesOf(pid: number): string[] {
  return readdirSync(`/proc/${pid}/fd`).flatMap((descriptor) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${descriptor}`);
    } catch {
      // The process has closed the descriptor meanwhile.
      return [];
    }
  });
}
