/**
 * Runs a benchmark on a cluster of Millrace and, with PEER=/path/to/nats-server, on the reference server in the same
 * way. It prints the results side by side in a table.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { connect, type JetStreamManager, type NatsConnection } from 'nats';
import { startServers, type ServerOptions, type ServerProcess, type Servers } from '../test/harness/server-process.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { memoryCgroups } from '../test/rig/clusters/cgroups.ts';

export const RUNS = Number(process.env['RUNS'] ?? 3);
const SCALE = Number(process.env['SCALE'] ?? 1);
const IDLE_MS = 10_000;
/** Longer than Millrace waits before it compacts a quiet stream, or cleans the log of an idle node. */
export const CALM_MS = 6_000;
const CALM_CORES = 0.1;
/** For work that grows with the size of a store. */
export const PATIENCE_MS = 3_600_000;
/** Go doesn't read its cgroup's memory limit, so the reference server is told to stay below this share of it. */
const GO_MEMORY_SHARE = 0.9;

/** A measured quantity, and its value in words. */
export type Result = readonly [quantity: string, value: string];

export interface Contestant {
  readonly servers: Servers;
  readonly connection: NatsConnection;
  readonly jsm: JetStreamManager;
}

interface LineUp extends Pick<ServerOptions, 'relay' | 'config'> {
  /** Adds the reference server with `sync_interval: always`, unless ALWAYS is 0. */
  readonly withAlways?: boolean;
}

/** The kinds of server that take part, by the label of their column. */
function kindsOf(nodes: 1 | 3, { withAlways = false, ...options }: LineUp): Map<string, ServerOptions> {
  const { PEER: binary, ALWAYS } = process.env;
  const own = { nodes, ...options };
  const kinds = new Map<string, ServerOptions>([['millrace', own]]);
  if (binary === undefined) return kinds;
  kinds.set('peer', { ...own, binary });
  if (withAlways && ALWAYS !== '0') kinds.set('peer always', { ...own, binary, jetstream: 'sync_interval: always' });
  return kinds;
}

/** Runs `measure` on fresh nodes of each kind of server, one kind after the other, and prints what it returns. */
export async function contest(
  title: string,
  measure: (at: Contestant) => Promise<readonly Result[]>,
  nodes: 1 | 3 = 3,
  lineUp: LineUp = {},
): Promise<void> {
  const kinds = kindsOf(nodes, lineUp);
  const columns: (readonly Result[])[] = [];
  for (const options of kinds.values()) columns.push(await runOne(options, measure));
  console.log(row([title, ...kinds.keys()]));
  for (const [at, [quantity]] of columns[0]!.entries()) {
    console.log(row([quantity, ...columns.map((results) => results[at]![1])]));
  }
}

/** One measurement of a quantity, whose name includes the unit. */
export type Figure = readonly [quantity: string, value: number];

interface Rules extends Pick<LineUp, 'withAlways' | 'config'> {
  readonly nodes: 1 | 3;
  readonly runs?: number;
  /** The limit for each node. */
  readonly memoryBytes?: number;
}

/** Like `contest`, but RUNS times in alternation. It prints the median and the range of each quantity. */
export async function repeatedContest(
  title: string,
  { nodes, runs = RUNS, memoryBytes, ...lineUp }: Rules,
  measure: (at: Contestant) => Promise<readonly Figure[]>,
): Promise<void> {
  const kinds = kindsOf(nodes, lineUp);
  const columns = [...kinds.values()].map((options) => ({ options, figures: [] as Figure[] }));
  const run = (options: ServerOptions): Promise<readonly Figure[]> =>
    memoryBytes === undefined
      ? runOne(options, measure)
      : withMemoryLimit(options, memoryBytes, (limited) => runOne(limited, measure));
  try {
    for (let round = 0; round < runs; round++) {
      for (const { options, figures } of columns) figures.push(...(await run(options)));
    }
  } finally {
    // The runs before a failure may have taken an hour, so their figures are printed too.
    console.log(row([title, ...kinds.keys()]));
    for (const quantity of new Set(columns[0]!.figures.map(([name]) => name))) {
      console.log(row([quantity, ...columns.map(({ figures }) => summary(quantity, figures))]));
    }
  }
}

function summary(quantity: string, figures: readonly Figure[]): string {
  const values = figures.filter(([name]) => name === quantity).map(([, value]) => value);
  const round = (value: number): number => Number(value.toPrecision(3));
  if (values.length < 2) return values.map(round).join('');
  return `${round(median(values))} (${round(Math.min(...values))} to ${round(Math.max(...values))})`;
}

/** Calls `use` with options that limit the memory of each node. It must stop the nodes that it starts. */
export async function withMemoryLimit<T>(
  options: ServerOptions,
  limitBytes: number,
  use: (limited: ServerOptions) => Promise<T>,
): Promise<T> {
  const names = Array.from({ length: options.nodes }, (_, at) => `n${at + 1}`);
  const group = memoryCgroups(names, limitBytes, options.binary);
  if (group === undefined)
    console.log('This process may not create a cgroup, so the kernel does not enforce the limit.');
  const env = { MILLRACE_MEMORY_LIMIT: `${limitBytes}`, GOMEMLIMIT: `${Math.round(limitBytes * GO_MEMORY_SHARE)}` };
  try {
    return await use({ ...options, env, ...(group && { binary: group.launcher }) });
  } finally {
    group?.remove();
  }
}

async function runOne<T>(options: ServerOptions, measure: (at: Contestant) => Promise<T>): Promise<T> {
  const servers = await startServers(options);
  try {
    const connection = await connect({ servers: servers.urls, maxReconnectAttempts: -1, reconnectTimeWait: 50 });
    const jsm = await waitFor('JetStream', () => connection.jetstreamManager());
    const results = await measure({ servers, connection, jsm });
    await connection.close();
    return results;
  } finally {
    await servers.stop('SIGKILL');
  }
}

/** Runs the parts that the command line names, or else the `usual` ones. */
export async function runParts(
  parts: Readonly<Record<string, () => Promise<void>>>,
  usual = Object.keys(parts),
): Promise<void> {
  const chosen = process.argv.length > 2 ? process.argv.slice(2) : usual;
  const unknown = chosen.find((name) => !Object.hasOwn(parts, name));
  if (unknown !== undefined)
    throw new Error(`no part is called ${unknown}; there are ${Object.keys(parts).join(', ')}`);
  for (const name of chosen) await parts[name]!();
}

/** Multiplies a number of messages by SCALE. */
export function scaled(count: number): number {
  return Math.max(1, Math.round(count * SCALE));
}

function row(cells: readonly string[]): string {
  return cells.map((cell, at) => (at === 0 ? cell.padEnd(52) : cell.padStart(28))).join('');
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!;
}

/** Measures each of `contestants` `runs` times, in alternation, and returns their medians. */
export async function alternate<T>(
  contestants: readonly T[],
  runs: number,
  measure: (contestant: T) => Promise<number>,
): Promise<number[]> {
  const results = contestants.map((): number[] => []);
  for (let round = 0; round < runs; round++) {
    for (const [at, contestant] of contestants.entries()) results[at]!.push(await measure(contestant));
  }
  return results.map(median);
}

/** The node that leads the stream. */
export async function leaderOf(stream: string, { servers, jsm }: Contestant): Promise<ServerProcess> {
  const name = await waitFor('a stream leader', async () => (await jsm.streams.info(stream)).cluster?.leader);
  return servers.byName(name);
}

/** Runs `task` for the numbers from 0 to below `count`, with `inFlight` of them running at a time. */
export async function times(
  count: number,
  inFlight: number,
  task: (number: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await task(next++);
  };
  await Promise.all(Array.from({ length: inFlight }, work));
}

export async function sumOf({ nodes }: Servers, of: (node: ServerProcess) => Promise<number>): Promise<number> {
  return (await Promise.all(nodes.map(of))).reduce((sum, each) => sum + each);
}

/** Cores in use by all nodes together, while the caller sends them nothing. */
export async function idleCores({ servers }: Contestant): Promise<number> {
  const before = await sumOf(servers, (node) => node.cpuSeconds());
  await delay(IDLE_MS);
  return ((await sumOf(servers, (node) => node.cpuSeconds())) - before) / (IDLE_MS / 1000);
}

/** Resolves when the nodes have ended their background work, which is when all have been nearly idle for `calmMs`. */
export async function untilCalm({ nodes }: Servers, { calmMs = CALM_MS, cores = CALM_CORES } = {}): Promise<void> {
  const samples: { readonly atMs: number; readonly used: readonly number[] }[] = [];
  const isCalm = async (): Promise<boolean> => {
    const used = await Promise.all(nodes.map((node) => node.cpuSeconds()));
    const atMs = performance.now();
    samples.push({ atMs, used });
    const before = samples.findLast((sample) => sample.atMs <= atMs - calmMs);
    return before !== undefined && used.every((seconds, at) => seconds - before.used[at]! < (cores * calmMs) / 1000);
  };
  const hasEnded = (): boolean => nodes.some((node) => !node.isRunning);
  await waitFor('calm nodes', () => hasEnded() || isCalm(), PATIENCE_MS);
  if (hasEnded()) throw new Error('a node has ended');
}

export interface Timed {
  readonly ms: number;
  /** The longest that a request of another client took meanwhile. */
  readonly worstMs: number;
}

/** Runs `task` while another client sends PINGs, with `pauseMs` between them. */
export async function timed(at: Contestant, task: () => Promise<unknown>, pauseMs = 1): Promise<Timed> {
  const probe = await connect({ servers: at.servers.urls });
  let worstMs = 0;
  const ended = new AbortController();
  const probing = (async (): Promise<void> => {
    while (!ended.signal.aborted) {
      const begin = performance.now();
      await probe.flush();
      worstMs = Math.max(worstMs, performance.now() - begin);
      await delay(pauseMs);
    }
  })();
  const begin = performance.now();
  await task();
  const ms = performance.now() - begin;
  ended.abort();
  await probing;
  await probe.close();
  return { ms, worstMs };
}

/** Resident memory of each node, rounded. */
export function residentMiB({ nodes }: Servers): Promise<number[]> {
  return Promise.all(nodes.map(async (node) => Math.round((await node.residentBytes()) / 2 ** 20)));
}
