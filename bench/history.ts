/**
 * `npm run bench -- history`: what clients notice when a stream with a long history changes its leader, beside an empty
 * stream. Three nodes have 1 GiB each, and MESSAGES (default 120,000,000) on a million subjects. 200 consumers have 20
 * filters of eight shapes, and half of them stand in the middle of the stream. Fails if a figure misses its bound.
 *
 * The fill takes about an hour and 36 GB. STORE names a folder that keeps it for the next run. TRIES (default 5) is the
 * number of changes of each kind.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { startServers, type ServerOptions, type ServerProcess, type Servers } from '../test/harness/server-process.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { OUTAGES } from '../test/rig/faults/outages.ts';
import { SteadyClient } from '../test/rig/steady-client.ts';
import { median, PATIENCE_MS, untilCalm, withMemoryLimit } from './contest.ts';
import { CONFIG, fillOrders, LIMIT_BYTES, MESSAGES, PAYLOAD_BYTES, REGIONS, STREAM } from './orders.ts';

const TRIES = Number(process.env['TRIES'] ?? 5);
const SHAPES = ['orders.%.>', 'orders.%.*.log', 'orders.%.*.*', '*.%.>', '*.%.*.log', '*.%.*.*'];
const FILTERS = [
  ...SHAPES.flatMap((shape) => REGIONS.slice(0, 3).map((region) => shape.replace('%', region))),
  'orders.*.*.log',
  '*.*.*.log',
];
const CONSUMERS = 200;
/** Each region gets messages faster than a worker takes them, so no worker waits for a publisher. */
const PUBLISH_EVERY_MS = 25;
const WORK_EVERY_MS = 1_000;
const PULL_EXPIRES_MS = 30_000;
/** A publish without an answer is repeated after this time. */
const ATTEMPT_MS = 200;
/** Before each change. A returning node makes its peers more patient, and they need some seconds to forget that. */
const WARM_UP_MS = 5_000;
const AFTERMATH_MS = 5_000;
const CALM = { calmMs: 5_000, cores: 0.2 };
const MOST_PAUSE_RATIO = 1.5;

interface StreamInfo {
  readonly state: { readonly last_seq: number };
  readonly cluster: { readonly leader?: string; readonly replicas?: readonly { readonly current: boolean }[] };
}

/** The pauses are the longest that any publish or pull took, with its repetitions. */
interface Observed {
  readonly publishMs: number;
  readonly pullMs: number;
  readonly elections: number;
}

/** Takes the leadership away. Resolves with the function that undoes the change. */
type Change = (leader: ServerProcess, servers: Servers) => Promise<() => void>;

const CHANGES: Readonly<Record<string, Change>> = {
  'step-down': (leader) => api(leader, `STREAM.LEADER.STEPDOWN.${STREAM}`).then(() => () => undefined),
  kill: (leader, servers) => OUTAGES.kill.begin(leader, servers),
};

async function api<T extends object>(node: ServerProcess, call: string, body: object = {}): Promise<T> {
  const connection = await connect({ servers: node.url });
  try {
    const answer = (await connection.request(`$JS.API.${call}`, JSON.stringify(body), { timeout: 60_000 })).json<T>();
    if ('error' in answer) throw new Error(`${call}: ${JSON.stringify(answer.error)}`);
    return answer;
  } finally {
    await connection.close();
  }
}

/** Resolves when the stream has a leader and `followers` current replicas beside it. */
function settled({ first }: Servers, followers: number): Promise<StreamInfo> {
  const ask = async (): Promise<StreamInfo | undefined> => {
    await delay(500);
    const info = await api<StreamInfo>(first, `STREAM.INFO.${STREAM}`);
    const current = info.cluster.replicas?.filter((replica) => replica.current).length ?? 0;
    return info.cluster.leader !== undefined && current >= followers ? info : undefined;
  };
  return waitFor('all replicas being current', ask, PATIENCE_MS);
}

/** Filling one replica and copying it is quicker than filling three. Resolves with the last sequence. */
async function fill(servers: Servers, messages: number): Promise<number> {
  const { streams } = await api<{ streams: string[] | null }>(servers.first, 'STREAM.NAMES');
  if (!streams?.includes(STREAM)) await api(servers.first, `STREAM.CREATE.${STREAM}`, CONFIG);
  const { state, cluster } = await settled(servers, 0);
  await fillOrders(servers.byName(cluster.leader!), messages - state.last_seq);
  await api(servers.first, `STREAM.UPDATE.${STREAM}`, { ...CONFIG, num_replicas: 3 });
  return (await settled(servers, 2)).state.last_seq;
}

async function addConsumers(node: ServerProcess, lastSeq: number): Promise<void> {
  const { consumers } = await api<{ consumers: string[] | null }>(node, `CONSUMER.NAMES.${STREAM}`);
  const beginMs = performance.now();
  for (let number = 0; number < CONSUMERS; number++) {
    if (consumers?.includes(`C${number}`)) continue;
    const isBehind = number < CONSUMERS / 2;
    const config = {
      durable_name: `C${number}`,
      ack_policy: 'explicit',
      filter_subject: FILTERS[number % FILTERS.length],
      deliver_policy: 'by_start_sequence',
      opt_start_seq: 1 + (isBehind ? Math.floor(lastSeq * (0.25 + number / CONSUMERS)) : lastSeq),
    };
    const create = (): Promise<object> =>
      api(node, `CONSUMER.CREATE.${STREAM}.C${number}`, { stream_name: STREAM, config });
    await waitFor('a consumer', create, PATIENCE_MS);
  }
  console.log(`  creating the missing consumers took ${((performance.now() - beginMs) / 1000).toFixed(1)} s`);
}

function startPublisher(connection: NatsConnection): SteadyClient {
  const client = new SteadyClient({ retryMs: 10 });
  const publish = async (subject: string): Promise<void> => {
    const answer = await connection.request(subject, 'x'.repeat(PAYLOAD_BYTES), { timeout: ATTEMPT_MS });
    if ('error' in answer.json<object>()) throw new Error(answer.string());
  };
  client.repeat(PUBLISH_EVERY_MS, (turn) =>
    client.persist('publish', () => publish(`orders.${REGIONS[turn % REGIONS.length]}.customer-0.log`)),
  );
  return client;
}

/** Each worker takes one message at a time, and their turns are spread evenly. */
function startWorkers(connection: NatsConnection): SteadyClient {
  const client = new SteadyClient({ retryMs: 10 });
  const request = JSON.stringify({ batch: 1, expires: PULL_EXPIRES_MS * 1e6 });
  for (let number = 0; number < CONSUMERS; number++) {
    const reply = `_INBOX.workers.${number}`;
    const answers = connection.subscribe(reply)[Symbol.asyncIterator]();
    const work = async (): Promise<void> => {
      connection.publish(`$JS.API.CONSUMER.MSG.NEXT.${STREAM}.C${number}`, request, { reply });
      const answer = await answers.next();
      if (answer.done === true || !answer.value.respond()) throw new Error('no message came');
    };
    const begin = (): void => {
      client.repeat(WORK_EVERY_MS, () => client.persist('pull', work));
    };
    client.inBackground(delay((WORK_EVERY_MS * number) / CONSUMERS).then(begin));
  }
  return client;
}

async function countElections({ nodes }: Servers): Promise<number> {
  const logs = await Promise.all(nodes.map((node) => node.log()));
  return logs.join('').match(new RegExp(`role=leader .*stream=${STREAM}$`, 'gm'))?.length ?? 0;
}

async function observe(servers: Servers, change: Change): Promise<Observed> {
  const leader = servers.byName((await settled(servers, 2)).cluster.leader!);
  const entry = servers.nodes.find((node) => node !== leader)!;
  const connection = await connect({ servers: entry.url, ignoreClusterUpdates: true });
  const [publisher, workers] = [startPublisher(connection), startWorkers(connection)];
  await delay(WARM_UP_MS + Math.random() * 100);
  const before = await countElections(servers);
  publisher.takeTally();
  workers.takeTally();
  const undo = await change(leader, servers);
  await delay(AFTERMATH_MS);
  // A call that still waits would be missing from the figures.
  const marks = [publisher.tally.answered, workers.tally.answered + CONSUMERS * 2] as const;
  await waitFor('progress', () => publisher.tally.answered > marks[0] && workers.tally.answered > marks[1]);
  const elections = (await countElections(servers)) - before;
  await Promise.all([publisher.stop(), workers.stop()]);
  await connection.close();
  undo();
  await leader.ready(PATIENCE_MS);
  return { publishMs: publisher.tally.slowestMs, pullMs: workers.tally.slowestMs, elections };
}

/** Returns the observations by the kind of change. */
async function measure(options: ServerOptions, messages: number, storeRoot?: string): Promise<Map<string, Observed[]>> {
  console.log(`${messages} messages`);
  const servers = await startServers({ ...options, ...(storeRoot !== undefined && { storeRoot }) });
  try {
    await addConsumers(servers.first, await fill(servers, messages));
    // New replicas build their spans, and all count for new consumers. The benchmark is about the time after that.
    await untilCalm(servers, CALM);
    const results = new Map<string, Observed[]>();
    for (const [kind, change] of Object.entries(CHANGES)) {
      const all: Observed[] = [];
      while (all.length < TRIES) all.push(await observe(servers, change));
      const list = (key: keyof Observed): string => all.map((each) => each[key].toFixed(0)).join(', ');
      console.log(
        `  ${kind}: publish ${list('publishMs')} ms; pull ${list('pullMs')} ms; elections ${list('elections')}`,
      );
      results.set(kind, all);
    }
    const resident = await Promise.all(servers.nodes.map((node) => node.residentBytes()));
    console.log(`  resident memory: ${resident.map((bytes) => (bytes / 2 ** 20).toFixed(0)).join(', ')} MiB`);
    return results;
  } finally {
    await servers.stop();
  }
}

function compare(kind: string, empty: readonly Observed[], long: readonly Observed[]): void {
  for (const key of ['publishMs', 'pullMs'] as const) {
    const [emptyMs, longMs] = [empty, long].map((all) => median(all.map((each) => each[key]))) as [number, number];
    const isWithinBound = longMs <= emptyMs * MOST_PAUSE_RATIO && long.every(({ elections }) => elections === 1);
    const figures = `${longMs.toFixed(0)} ms, empty ${emptyMs.toFixed(0)} ms, ratio ${(longMs / emptyMs).toFixed(2)}`;
    console.log(`${kind}, median pause of a ${key.slice(0, -2)}: ${figures}${isWithinBound ? '' : '   MISSED'}`);
    if (!isWithinBound) process.exitCode = 1;
  }
}

await withMemoryLimit({ nodes: 3 }, LIMIT_BYTES, async (options) => {
  const empty = await measure(options, 0);
  const long = await measure(options, MESSAGES, process.env['STORE']);
  for (const [kind, observed] of long) compare(kind, empty.get(kind)!, observed);
});
