/**
 * Reserves TCP ports on loopback, so that they stay free before a node starts and while it is down.
 *
 * The ports lie below those that the system gives to outgoing connections. Launchers in different processes keep apart
 * by a convention: the owner of a TCP port holds the UDP port of the same number, which the system frees if it dies.
 */
import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { type EventEmitter, once } from 'node:events';
import { createServer } from 'node:net';
import { LOOPBACK } from '../base/launch-protocol.ts';
import { keepingAlive } from './waiting.ts';

const FIRST_PORT = 10_240;
const PORT_COUNT = 32_768 - FIRST_PORT;

export class PortReservation {
  readonly #claims: Socket[] = [];

  /** Resolves with a free port, which no other reservation gets until `release`. */
  async add(): Promise<number> {
    const start = randomInt(PORT_COUNT);
    for (let step = 0; step < PORT_COUNT; step++) {
      const port = FIRST_PORT + ((start + step) % PORT_COUNT);
      // Deno heeds `unref` only before the socket is bound.
      const claim = createSocket('udp4').unref().bind({ address: LOOPBACK, port, exclusive: true });
      if ((await keepingAlive(opens(claim))) && (await isFree(port))) {
        this.#claims.push(claim);
        return port;
      }
      claim.close();
    }
    throw new Error(`no port from ${FIRST_PORT} to ${FIRST_PORT + PORT_COUNT - 1} is free`);
  }

  release(): void {
    for (const claim of this.#claims.splice(0)) claim.close();
  }
}

/** Returns whether a node could listen on this TCP port now. */
export async function isFree(port: number): Promise<boolean> {
  const probe = createServer((socket) => socket.destroy()).listen({ host: LOOPBACK, port, exclusive: true });
  if (!(await opens(probe))) return false;
  await once(probe.close(), 'close');
  return true;
}

function opens(listener: EventEmitter): Promise<boolean> {
  return once(listener, 'listening').then(
    () => true,
    () => false,
  );
}
