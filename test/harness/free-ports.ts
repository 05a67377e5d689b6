/**
 * Owns choosing ports on loopback for the nodes of tests. A port stays free while its node is stopped between two
 * starts: it is below the range that the system uses for outgoing connections, and no other test gets it.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

const LOOPBACK = '127.0.0.1';
const FIRST_BLOCK = 10_240;
const BLOCKS = 351;
/** This process keeps the first port of a block open. Holding that port reserves the rest of the block. */
const BLOCK_PORTS = 64;

const unused: number[] = [];

export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    if (unused.length === 0) await claimBlock();
    const port = unused.shift()!;
    const server = await listen(port);
    if (server === undefined) continue;
    server.close();
    await once(server, 'close');
    ports.push(port);
  }
  return ports;
}

async function claimBlock(): Promise<void> {
  const start = Math.floor(Math.random() * BLOCKS);
  for (let i = 0; i < BLOCKS; i++) {
    const first = FIRST_BLOCK + ((start + i) % BLOCKS) * BLOCK_PORTS;
    const claim = await listen(first);
    if (claim === undefined) continue;
    claim.unref();
    for (let port = first + 1; port < first + BLOCK_PORTS; port++) unused.push(port);
    return;
  }
  throw new Error('all ports for tests are taken');
}

/** Undefined: the port is in use. */
function listen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => {
      resolve(undefined);
    });
    server.listen(port, LOOPBACK, () => {
      resolve(server);
    });
  });
}
