/**
 * `npm run bench -- history-single`: the processor time that one node in 1 GiB needs for a stream with MESSAGES (default
 * 120,000,000) on a million subjects. It is killed, started and read RUNS times, and a third is purged at the end. The
 * figures for a start and for the purge include the background work that follows them.
 */
import assert from 'node:assert/strict';
import { AckPolicy, DeliverPolicy, type ConsumerConfig } from 'nats';
import { PATIENCE_MS, repeatedContest, RUNS, timed, untilCalm, type Contestant, type Figure } from './contest.ts';
import { stateAt } from './fill.ts';
import { runLoad } from './load-generator.ts';
import { CONFIG, fillOrders, LIMIT_BYTES, MESSAGES, REGIONS, STREAM, SUBJECTS } from './orders.ts';

/** Long enough that the PINGs add little to the node's processor time. */
const PING_PAUSE_MS = 10;
const REQUEST_TIMEOUT_MS = 600_000;
const FIRST_BATCH = 100;
const READER = 'reader';

async function restart({ servers }: Contestant): Promise<Figure[]> {
  const node = servers.first;
  await node.kill('SIGKILL');
  node.start();
  await node.ready(PATIENCE_MS);
  const untilHealthy = await node.cpuSeconds();
  await untilCalm(servers);
  assert.equal((await stateAt(node, STREAM)).messages, MESSAGES);
  return [
    ['start until healthy: processor, s', untilHealthy],
    ['start with background work: processor, s', await node.cpuSeconds()],
  ];
}

async function cost(name: string, at: Contestant, work: () => Promise<void>): Promise<Figure[]> {
  const before = await at.servers.first.cpuSeconds();
  const { worstMs } = await timed(at, work, PING_PAUSE_MS);
  return [
    [`${name}: processor, s`, (await at.servers.first.cpuSeconds()) - before],
    [`${name}: longest PING, ms`, worstMs],
  ];
}

/** Pulls up to `most` messages from a new consumer. Resolves with the number that it had pending. */
async function read({ jsm, servers }: Contestant, config: Partial<ConsumerConfig>, most = Infinity): Promise<number> {
  const info = await jsm.consumers.add(STREAM, { durable_name: READER, ack_policy: AckPolicy.None, ...config });
  const count = Math.min(most, info.num_pending);
  assert.ok(count > 0, 'the consumer has no messages');
  await runLoad('pull', servers.first.port, STREAM, READER, count, count, 0);
  await jsm.consumers.delete(STREAM, READER);
  return info.num_pending;
}

async function readSubject(at: Contestant, subject: string): Promise<void> {
  const found = await read(at, { filter_subject: subject });
  assert.ok(Math.abs(found - MESSAGES / SUBJECTS) < 1, `${subject} has ${found} messages`);
}

async function readRegion(at: Contestant, region: string): Promise<void> {
  const fromMiddle = { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: Math.ceil(MESSAGES / 2) };
  const found = await read(at, { filter_subject: `orders.${region}.>`, ...fromMiddle }, FIRST_BATCH);
  // Within a round of the fill, the regions come in any order.
  assert.ok(Math.abs(found * REGIONS.length - MESSAGES / 2) < SUBJECTS, `${region} has ${found} messages`);
}

async function purgeThird({ jsm, servers }: Contestant): Promise<void> {
  const third = Math.ceil(MESSAGES / 3);
  await jsm.streams.purge(STREAM, { seq: third + 1 });
  await untilCalm(servers);
  assert.equal((await stateAt(servers.first, STREAM)).messages, MESSAGES - third);
}

async function measure(at: Contestant): Promise<Figure[]> {
  await at.jsm.streams.add(CONFIG);
  const beginMs = performance.now();
  await fillOrders(at.servers.first, MESSAGES);
  const figures: Figure[] = [['fill, s', (performance.now() - beginMs) / 1000]];
  for (let run = 0; run < RUNS; run++) {
    // Each run has its own subject, so that it doesn't find the messages in the kernel's cache.
    const { subject } = await at.jsm.streams.getMessage(STREAM, {
      seq: 1 + Math.floor((Math.min(MESSAGES, SUBJECTS) * run) / RUNS),
    });
    figures.push(
      ...(await restart(at)),
      ...(await cost('history of one subject', at, () => readSubject(at, subject))),
      ...(await cost('consumer for a quarter', at, () => readRegion(at, REGIONS[run % REGIONS.length]!))),
    );
  }
  return [...figures, ...(await cost('purge of a third', at, () => purgeThird(at)))];
}

await repeatedContest(`${MESSAGES} messages`, { nodes: 1, runs: 1, memoryBytes: LIMIT_BYTES }, async (at) =>
  measure({ ...at, jsm: await at.connection.jetstreamManager({ timeout: REQUEST_TIMEOUT_MS }) }),
);
