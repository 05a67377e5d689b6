/**
 * Measures messages of 128 bytes through a leaf link: `npm run bench -- leaf`. With PEER=/path/to/nats-server a link between two
 * of those is measured in turn with ours.
 */
import { LinkedProcesses, interested, type Sides } from '../test/leafnode/linked-processes.ts';
import { RawClient } from '../test/rig/raw-client.ts';
import { expectBytes, sendRepeatedly } from './byte-flow.ts';
import { median } from './contest.ts';

const MESSAGES = 1_000_000;
const RUNS = Number(process.env['RUNS'] ?? 3);
const PAYLOAD_BYTES = 128;
const OPERATION = `PUB bench ${PAYLOAD_BYTES}\r\n${'x'.repeat(PAYLOAD_BYTES)}\r\n`;
const RECEIVED_BYTES = `MSG bench 1 ${PAYLOAD_BYTES}\r\n`.length + PAYLOAD_BYTES + 2;

/** Messages per second from a client of the hub to one of the leaf. */
async function measure(sides: Sides): Promise<number> {
  const linked = await LinkedProcesses.start(sides);
  try {
    const [sender, receiver] = [
      await RawClient.connect(linked.hub.first.url),
      await RawClient.connect(linked.leaf.first.url),
    ];
    const { arrived } = await expectBytes(receiver, 'bench', MESSAGES * RECEIVED_BYTES);
    await interested(linked.hub, 'bench');
    const startMs = performance.now();
    await Promise.all([sendRepeatedly(sender, OPERATION, MESSAGES), arrived]);
    const rate = (MESSAGES / (performance.now() - startMs)) * 1000;
    for (const client of [sender, receiver]) client.close();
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
