/**
 * `npm run bench -- age`: one node in 256 MiB stores COUNT messages (default 20,000,000) in batches of one to three over 50
 * streams. Prints its memory and disk, its start after `kill -9`, the replay of a stream (with PEER also the reference
 * server's), and its longest stalls during requests and cleaning. Fails if a figure misses its bound. Linux only.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'nats';
import { MILLRACE, startServers, type ServerProcess } from '../test/harness/server-process.ts';
import { StallProbe } from '../test/harness/stall-probe.ts';
import { storeSize } from '../test/harness/store-size.ts';
import { memoryCgroups } from '../test/rig/clusters/cgroups.ts';
import { MAX_STALL_YARDSTICKS, yardstickMs } from '../test/rig/yardstick.ts';
import { median } from './contest.ts';
import { runLoad } from './load-generator.ts';
import { GROUPS, PAYLOAD_BYTES, SmallBatches } from './small-batches.ts';

const MIB = 2 ** 20;
const COUNT = Number(process.env['COUNT'] ?? 20_000_000);
const REST_MS = Number(process.env['REST'] ?? 30) * 1000;
/** Syncing each batch changes nothing that is measured here, but takes much longer. */
const JETSTREAM = process.env['JETSTREAM'] ?? 'sync_interval: "2m"';
const LIMIT_BYTES = 256 * MIB;
const STREAMS = Array.from({ length: 50 }, (_, number) => number);
/** Half of the messages of this many streams are purged: enough garbage that every segment is cleaned. */
const THINNED_STREAMS = 15;
const REPLAYS = 3;
const PULL_BATCH = 500;
const TIMEOUT_MS = 600_000;
const SAMPLE_MS = 250;
const MOST = { growthBytes: 2, startYardsticks: 500, diskPerLiveByte: 1.5, extraDiskBytes: 128 * MIB };

const mib = (bytes: number): string => `${(bytes / MIB).toFixed(1)} MiB`;

function report(what: string, value: string, isWithinBound = true): void {
  console.log(`${what.padEnd(50)}${value}${isWithinBound ? '' : '   MISSED'}`);
  if (!isWithinBound) process.exitCode = 1;
}

/** A number from /proc/<pid>/status. */
function kernelFigure({ pid }: ServerProcess, name: string): number {
  return Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]);
}

/** Makes the same request for each of `calls`, one after the other. Returns the last answer. */
async function api<T extends object>(node: ServerProcess, calls: readonly string[], body: object = {}): Promise<T> {
  const connection = await connect({ servers: node.url });
  try {
    let answer = {};
    for (const call of calls) {
      answer = (await connection.request(`$JS.API.${call}`, JSON.stringify(body), { timeout: TIMEOUT_MS })).json();
      if ('error' in answer) throw new Error(`${call}: ${JSON.stringify(answer.error)}`);
    }
    return answer as T;
  } finally {
    await connection.close();
  }
}

async function addStreams(node: ServerProcess, streams: readonly number[]): Promise<void> {
  for (const n of streams) await api(node, [`STREAM.CREATE.S${n}`], { name: `S${n}`, subjects: [`s${n}.>`] });
}

function addConsumer(node: ServerProcess, name: string, config: object): Promise<object> {
  return api(node, [`CONSUMER.CREATE.S0.${name}`], {
    stream_name: 'S0',
    config: { name, ack_policy: 'none', ...config },
  });
}

/** Returns the number of messages. Memory swings with collections, so each tenth is given as the median of its samples. */
async function fill(node: ServerProcess): Promise<number> {
  // Two publishers keep the server busy while one of them waits for the disk.
  const halves = [0, 1].map((half) => STREAMS.filter((number) => number % 2 === half));
  const publishers = await Promise.all(halves.map((streams) => SmallBatches.open(node.url, streams)));
  const tenths: { all: number; anonymous: number }[] = [];
  let samples: typeof tenths = [];
  const sample = (): void => {
    const [all, anonymous] = ['VmRSS', 'RssAnon'].map((name) => kernelFigure(node, name) * 1024);
    samples.push({ all: all!, anonymous: anonymous! });
  };
  const timer = setInterval(sample, SAMPLE_MS);
  try {
    for (let tenth = 1; tenth <= 10; tenth++) {
      await Promise.all(publishers.map((each) => each.publishUntil((COUNT * tenth) / 10 / publishers.length)));
      sample();
      const [all, anonymous] = [median(samples.map((one) => one.all)), median(samples.map((one) => one.anonymous))];
      tenths.push({ all, anonymous });
      samples = [];
      const memory = `VmRSS ${mib(all)}, RssAnon ${mib(anonymous)}`;
      report(`${(COUNT * tenth) / 10} messages`, `${memory}, ${await node.cpuSeconds()} s of processor time`);
    }
  } finally {
    clearInterval(timer);
    for (const each of publishers) each.close();
  }
  const growth = (kind: 'all' | 'anonymous'): number => (tenths[9]![kind] - tenths[4]![kind]) / (COUNT / 2);
  const growths = `VmRSS ${growth('all').toFixed(2)} B, RssAnon ${growth('anonymous').toFixed(2)} B`;
  report('growth for each message of the second half', growths, growth('anonymous') <= MOST.growthBytes);
  return publishers.reduce((sum, { published }) => sum + published, 0);
}

async function reportBatches(node: ServerProcess, messages: number): Promise<void> {
  type Raftz = Record<string, Record<string, { applied: number }>>;
  const groups = Object.values((await node.document<Raftz>('/raftz?acc=$G'))['$G'] ?? {});
  const entries = groups.reduce((sum, { applied }) => sum + applied, 0);
  report('messages in a log entry', (messages / entries).toFixed(2));
}

async function reportDisk(node: ServerProcess): Promise<void> {
  const { diskBytes, liveBytes } = await storeSize(node);
  const isSmall = diskBytes <= liveBytes * MOST.diskPerLiveByte + MOST.extraDiskBytes;
  report(`disk ${REST_MS / 1000} s after the last change`, `${mib(diskBytes)} for ${mib(liveBytes)} live`, isSmall);
}

async function reportWrites(node: ServerProcess): Promise<void> {
  const writtenBytes = await node.writtenBytes();
  report('bytes written for each live byte', (writtenBytes / (await storeSize(node)).liveBytes).toFixed(2));
}

async function killAndStart(node: ServerProcess, messages: number): Promise<void> {
  await node.kill('SIGKILL');
  const begin = performance.now();
  node.start();
  await node.ready();
  await api(
    node,
    STREAMS.map((n) => `STREAM.MSG.GET.S${n}`),
    { seq: 1 },
  );
  const tookMs = performance.now() - begin;
  const usedSeconds = await node.cpuSeconds();
  const used = (usedSeconds * 1000) / yardstickMs();
  const took = `${tookMs.toFixed(0)} ms, ${usedSeconds} s of processor time, ${used.toFixed(0)} yardsticks`;
  report('from kill -9 until every stream has served a read', took, used <= MOST.startYardsticks);
  const found = (await node.document<{ messages: number }>('/jsz')).messages;
  report('messages after the start', `${found} of ${messages}`, found === messages);
}

/** Messages per second with which new consumers read the first `count` messages of S0. */
async function replayRates(node: ServerProcess, count: number): Promise<number[]> {
  const rates = [];
  for (let run = 0; run < REPLAYS; run++) {
    await addConsumer(node, `replay${run}`, {});
    rates.push((await runLoad('pull', node.port, 'S0', `replay${run}`, count, PULL_BATCH, 0)).rate);
  }
  return rates;
}

async function reportReplay(node: ServerProcess): Promise<void> {
  const count = (await api<{ state: { messages: number } }>(node, ['STREAM.INFO.S0'])).state.messages;
  const ours = await replayRates(node, count);
  report(`${REPLAYS} replays of ${count} messages, per second`, ours.join(', '));
  const binary = process.env['PEER'];
  if (binary === undefined) return;
  const peer = await startServers({ nodes: 1, binary });
  try {
    await addStreams(peer.first, [0]);
    // The reference server stores messages one by one, however they arrive.
    const publisher = await SmallBatches.open(peer.first.url, new Array<number>(STREAMS.length).fill(0));
    await publisher.publishUntil(count);
    publisher.close();
    const theirs = await replayRates(peer.first, count);
    report('the same on the reference server', theirs.join(', '), median(ours) >= median(theirs));
  } finally {
    await peer.stop('SIGKILL');
  }
}

async function reportStalls(node: ServerProcess): Promise<void> {
  const purges = (streams: number): string[] => STREAMS.slice(0, streams).map((n) => `STREAM.PURGE.S${n}`);
  const purgeHalf = async (): Promise<void> => {
    for (let group = 0; group < GROUPS / 2; group++)
      await api(node, purges(THINNED_STREAMS), { filter: `*.${group}.*` });
  };
  const steps: Record<string, () => Promise<unknown>> = {
    'purge of one subject in each stream': () => api(node, purges(STREAMS.length), { filter: `*.${GROUPS - 1}.7` }),
    'listing of subjects': () => api(node, ['STREAM.INFO.S0'], { subjects_filter: '>' }),
    'listing of deleted messages': () => api(node, ['STREAM.INFO.S0'], { deleted_details: true }),
    'new watcher': () => addConsumer(node, 'watcher', { deliver_policy: 'last_per_subject', filter_subject: 's0.*.*' }),
    'new consumer with a filter': () => addConsumer(node, 'filtered', { filter_subject: 's0.*.9' }),
    [`purge of half of ${THINNED_STREAMS} streams`]: purgeHalf,
    cleaning: () => delay(REST_MS),
  };
  const probe = new StallProbe(node);
  try {
    await probe.take();
    for (const [name, run] of Object.entries(steps)) {
      const begin = performance.now();
      await run();
      const took = `${((performance.now() - begin) / 1000).toFixed(1)} s`;
      const stallMs = await probe.take();
      const stall = stallMs / yardstickMs();
      const words = `${stallMs.toFixed(0)} ms, ${stall.toFixed(1)} yardsticks, within ${took}`;
      report(`stall: ${name}`, words, stall <= MAX_STALL_YARDSTICKS);
    }
  } finally {
    await probe.stop();
  }
}

async function measure(node: ServerProcess): Promise<void> {
  await addStreams(node, STREAMS);
  const messages = await fill(node);
  await reportBatches(node, messages);
  await delay(REST_MS);
  await reportDisk(node);
  await reportWrites(node);
  report('most resident memory', mib(kernelFigure(node, 'VmHWM') * 1024));
  await killAndStart(node, messages);
  await reportReplay(node);
  await reportStalls(node);
  await reportDisk(node);
}

const group = memoryCgroups(['n1'], LIMIT_BYTES);
const limiter = group === undefined ? 'MILLRACE_MEMORY_LIMIT, which the kernel does not enforce' : 'a cgroup';
console.log(`${COUNT} messages of ${PAYLOAD_BYTES} B; ${JETSTREAM}; limit of ${mib(LIMIT_BYTES)} by ${limiter}`);
try {
  const env = { MILLRACE_MEMORY_LIMIT: String(LIMIT_BYTES) };
  const servers = await startServers({ nodes: 1, jetstream: JETSTREAM, binary: group?.launcher ?? MILLRACE, env });
  try {
    await measure(servers.first);
  } catch (error) {
    console.error((await servers.first.log()).slice(-2000));
    throw error;
  } finally {
    await servers.stop('SIGKILL');
  }
} finally {
  group?.remove();
}
