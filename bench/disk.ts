/**
 * `npm run bench -- disk [flood|awaited|compression]`: what one node writes for each byte of payload, with 1,000 messages in
 * flight and with one, and the room that JSON events take with `compression: s2`. The figures are taken after the node's
 * background work. RUNS and SCALE apply. Linux only.
 *
 * Writes are counted twice. The device's count includes the file system's journal, and other programs unless VOLUMES is
 * set. The process's count can be far too high: for each change, the kernel charges a whole folio of its cache, which
 * may have many pages.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { StoreCompression } from 'nats';
import { SPACE_POLL_MS } from '../src/storage/time-limits.ts';
import type { ServerProcess } from '../test/harness/server-process.ts';
import { dataBytes } from '../test/harness/store-size.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { Random } from '../test/sim/random.ts';
import { CALM_MS, PATIENCE_MS, repeatedContest, runParts, scaled, type Contestant, type Figure } from './contest.ts';
import { stateAt } from './fill.ts';
import { runLoad } from './load-generator.ts';

const MIB = 2 ** 20;
const STREAM = 'DISK';
const SUBJECT = 'disk';
const PAYLOAD_BYTES = 128;
const IN_FLIGHT = 1000;
const EVENTS_BYTES = scaled(99 * MIB);
/** A new store begins to write its reserve when it first polls the free space. */
const NEW_STORE_MS = 2 * SPACE_POLL_MS;
const SECTOR_BYTES = 512;
const WRITTEN_SECTORS_FIELD = 6;

/** Syncs the store's file system, and returns the bytes written to its device so far. @throws if it has no device */
function deviceBytes({ storeDir }: ServerProcess): number {
  execFileSync('sync', ['--file-system', storeDir]);
  const device = execFileSync('stat', ['--format=%Hd:%Ld', storeDir], { encoding: 'utf8' }).trim();
  const fields = readFileSync(`/sys/dev/block/${device}/stat`, 'utf8').trim().split(/\s+/);
  return Number(fields[WRITTEN_SECTORS_FIELD]) * SECTOR_BYTES;
}

/** Waits until the node has written nothing for `quietMs`, and returns the bytes that it has written since its start. */
async function finishWrites({ servers }: Contestant, quietMs: number): Promise<number> {
  let last = { bytes: -1, atMs: 0 };
  await waitFor(
    'the last write',
    async () => {
      const bytes = await servers.first.writtenBytes();
      if (bytes !== last.bytes) last = { bytes, atMs: performance.now() };
      return performance.now() - last.atMs >= quietMs;
    },
    PATIENCE_MS,
  );
  return last.bytes;
}

async function writes(
  at: Contestant,
  { messages, inFlight }: { messages: number; inFlight: number },
): Promise<Figure[]> {
  const node = at.servers.first;
  await at.jsm.streams.add({ name: STREAM, subjects: [SUBJECT] });
  const before = { process: await finishWrites(at, NEW_STORE_MS), device: deviceBytes(node) };
  await runLoad('js', node.port, SUBJECT, messages, PAYLOAD_BYTES, inFlight);
  assert.equal((await stateAt(node, STREAM)).messages, messages);
  const after = { process: await finishWrites(at, CALM_MS), device: deviceBytes(node) };
  return (['device', 'process'] as const).map((counter) => [
    `bytes written for each byte of payload: ${counter}`,
    (after[counter] - before[counter]) / (messages * PAYLOAD_BYTES),
  ]);
}

/** A shop's event of about 230 bytes. */
function event(number: number, random: Random): string {
  return JSON.stringify({
    id: number,
    type: random.pick(['order.created', 'order.paid', 'order.shipped', 'order.cancelled']),
    time: new Date(Date.UTC(2026, 0) + number * 50 + random.below(50)).toISOString(),
    customer: { id: `customer-${random.below(100_000)}`, region: random.pick(['eu', 'us', 'asia', 'africa']) },
    items: Array.from({ length: 1 + random.below(3) }, () => ({
      sku: `sku-${random.below(5000)}`,
      quantity: 1 + random.below(5),
      cents: random.below(10_000),
    })),
  });
}

async function compression(at: Contestant): Promise<Figure[]> {
  await at.jsm.streams.add({ name: STREAM, subjects: [SUBJECT], compression: StoreCompression.S2 });
  const [js, random] = [at.connection.jetstream(), new Random(1)];
  let [messages, bytes] = [0, 0];
  while (bytes < EVENTS_BYTES) {
    const payload = event(messages++, random);
    bytes += payload.length;
    if (messages % IN_FLIGHT === 0 || bytes >= EVENTS_BYTES) await js.publish(SUBJECT, payload);
    else at.connection.publish(SUBJECT, payload);
  }
  assert.equal((await stateAt(at.servers.first, STREAM)).messages, messages);
  await finishWrites(at, CALM_MS);
  return [
    ['payloads, MiB', bytes / MIB],
    ['on disk without the reserve, MiB', dataBytes(at.servers.first) / MIB],
  ];
}

await runParts({
  flood: () =>
    repeatedContest(`${PAYLOAD_BYTES} B, ${IN_FLIGHT} in flight`, { nodes: 1 }, (at) =>
      writes(at, { messages: scaled(1_000_000), inFlight: IN_FLIGHT }),
    ),
  awaited: () =>
    repeatedContest(`${PAYLOAD_BYTES} B, 1 in flight`, { nodes: 1, withAlways: true }, (at) =>
      writes(at, { messages: scaled(5_000), inFlight: 1 }),
    ),
  compression: () => repeatedContest('JSON events, compression: s2', { nodes: 1 }, compression),
});
