/**
 * Measures messages of 128 bytes through a leaf link: `tsx bench/leaf.ts`. With PEER=/path/to/nats-server a link between two
 * of those is measured in turn with ours.
 */
import { connect, type Socket } from 'node:net';
import { LinkedProcesses, interested, type Sides } from '../test/leafnode/linked-processes.ts';
import { median } from './contest.ts';

const MESSAGES = 1_000_000;
const RUNS = Number(process.env['RUNS'] ?? 3);
const PAYLOAD_BYTES = 128;
const WRITE_BYTES = 64 * 1024;
const CONNECT = 'CONNECT {"verbose":false,"pedantic":false,"headers":true,"protocol":1}\r\nPING\r\n';
const OPERATION = `PUB bench ${PAYLOAD_BYTES}\r\n${'x'.repeat(PAYLOAD_BYTES)}\r\n`;
const RECEIVED_BYTES = `MSG bench 1 ${PAYLOAD_BYTES}\r\n`.length + PAYLOAD_BYTES + 2;

/** Connected, and past the first PONG. */
function client(port: number, hello: string): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1');
    let seen = '';
    const look = (chunk: Buffer): void => {
      seen += chunk.toString('latin1');
      if (!seen.includes('PONG\r\n')) return;
      socket.off('data', look);
      resolve(socket);
    };
    socket.on('data', look).once('error', reject);
    socket.write(CONNECT + hello);
  });
}

/** Messages per second from a client of the hub to one of the leaf. */
async function measure(sides: Sides): Promise<number> {
  const linked = await LinkedProcesses.start(sides);
  try {
    const receiver = await client(linked.leaf.first.port, 'SUB bench 1\r\n');
    await interested(linked.hub, 'bench');
    const sender = await client(linked.hub.first.port, '');
    let bytes = 0;
    const all = new Promise<void>((resolve) => {
      receiver.on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes >= MESSAGES * RECEIVED_BYTES) resolve();
      });
    });
    const perWrite = Math.floor(WRITE_BYTES / OPERATION.length);
    const block = Buffer.from(OPERATION.repeat(perWrite));
    const startMs = performance.now();
    for (let sent = 0; sent < MESSAGES; sent += perWrite) {
      const part = block.subarray(0, Math.min(perWrite, MESSAGES - sent) * OPERATION.length);
      if (!sender.write(part)) await new Promise((resolve) => sender.once('drain', resolve));
    }
    await all;
    const rate = (MESSAGES / (performance.now() - startMs)) * 1000;
    sender.destroy();
    receiver.destroy();
    return rate;
  } finally {
    await linked.stop();
  }
}

const peer = process.env['PEER'];
const contestants: [string, Sides][] = [['millrace', {}]];
if (peer !== undefined) contestants.push(['peer', { hub: peer, leaf: peer }]);
const rates = new Map<string, number[]>(contestants.map(([name]) => [name, []]));
for (let round = 0; round < RUNS; round++) {
  for (const [name, sides] of contestants) {
    const rate = Math.round(await measure(sides));
    rates.get(name)!.push(rate);
    console.log(`${name.padEnd(10)} ${rate} messages/s`);
  }
}
for (const [name, all] of rates) {
  console.log(`${name.padEnd(10)} median ${median(all)} messages/s`);
}
