/**
 * `npm run bench -- failover [PART…]`: what a publisher and a worker at another node notice when the leader of their stream
 * changes, and whether it changes without need. TRIES (default 20) changes of each kind; SECONDS (default 60) of calm.
 *
 * | Part | What happens |
 * |---|---|
 * | killed, frozen, black-holed | the leader gets SIGKILL or SIGSTOP, or its links to other nodes forward nothing |
 * | step-down, stop | the leader is asked to step down, or gets SIGTERM |
 * | starved | three nodes share 15 % of a core; needs the right to create a cgroup |
 * | distant | a round trip between nodes takes 80 ms |
 * | own-killed, own-frozen | the clients are connected to the leader that fails, and must find another node |
 * | own-killed-short, own-frozen-short | the same with the shorter timers of docs/clients.md |
 *
 * One try of `own-frozen` takes seven minutes, so that part runs only if it is named. TRIES is 1 for it by default, and 3
 * for the other `own-` parts.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { connect, type ConnectionOptions } from '@nats-io/transport-node';
import type { ServerProcess, Servers } from '../test/harness/server-process.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { limitProcessorTime } from '../test/rig/clusters/cgroups.ts';
import { Network } from '../test/rig/clusters/network.ts';
import { OUTAGES, type Outage } from '../test/rig/faults/outages.ts';
import { streamConfig, StreamLoad, type Mark, type StreamPlan } from '../test/rig/loads/stream-load.ts';
import { SteadyClient } from '../test/rig/steady-client.ts';
import { contest, leaderOf, median, runParts, type Contestant, type Result } from './contest.ts';

const TRIES = Number(process.env['TRIES'] ?? 20);
const SECONDS = Number(process.env['SECONDS'] ?? 60);
const STREAM = 'FAILOVER';
/** With a calm cluster, this many streams share the load. */
const CALM_STREAMS = 20;
const CALM_PUBLISH_EVERY_MS = 330;
const STARVED_CORES = 0.15;
const ROUND_TRIP_MS = 80;
/** Before each change. A returning node makes its peers more patient, and they need some seconds to forget that. */
const WARM_UP_MS = Number(process.env['WARM_UP_MS'] ?? 3_000);
/** A planned change is observed for this long after the next leader is known. */
const AFTERMATH_MS = 500;
const PUBLISH_EVERY_MS = 10;
/** After the last ack, the worker has this long for the remaining jobs. It is less than the ack wait. */
const LAST_JOBS_MS = 5_000;
/** Longer than the client stays with a silent node by default. */
const RECONNECT_PATIENCE_MS = 900_000;

/** Where the clients connect, and how they differ from the defaults of the official library. */
interface Setup {
  readonly node: 'follower' | 'leader';
  readonly connection?: ConnectionOptions;
  readonly plan: Pick<StreamPlan, 'publishes' | 'timeoutMs'>;
}

const AT_FOLLOWER: Setup = {
  node: 'follower',
  connection: { ignoreClusterUpdates: true },
  plan: { publishes: 'once' },
};
const AT_LEADER: Setup = { node: 'leader', plan: { publishes: 'awaited' } };
const SHORT_TIMERS: Setup = {
  node: 'leader',
  connection: { pingInterval: 1000, timeout: 2000, maxReconnectAttempts: -1 },
  plan: { publishes: 'awaited', timeoutMs: 1500 },
};

interface Trial {
  readonly isPlanned?: boolean;
  readonly setup?: Setup;
  readonly tries?: number;
}

/** Takes the leader away. Resolves with the function that brings it back. */
type Change = (leader: ServerProcess, at: Contestant) => Promise<() => void>;

/** A publisher and a worker, on one connection of the official client. */
interface Clients {
  readonly load: StreamLoad;
  /** Forgets what was observed until now. */
  mark(): Mark;
  /** Stops and closes the clients. Without `settles`, it doesn't wait for the last jobs, so `wasted` may be too high. */
  finish(mark: Mark, settles: boolean): Promise<Observed>;
}

/** Times count from the mark. */
interface Observed {
  /** Until a message that was published after the mark was acknowledged, and until one was delivered. */
  readonly nextAckMs: number;
  readonly nextDeliveryMs: number;
  readonly ackPauseMs: number;
  readonly deliveryPauseMs: number;
  /** Publishes that were refused or not answered. */
  readonly failed: number;
  /** Acknowledged messages that were delivered more than once, or not at all. */
  readonly wasted: number;
}

/** Resolves when the first job was delivered. */
async function startClients(
  { url }: ServerProcess,
  stream: string,
  pauseMs: number,
  setup = AT_FOLLOWER,
): Promise<Clients> {
  const connection = await connect({ servers: url, ...setup.connection });
  const client = new SteadyClient({ patienceMs: RECONNECT_PATIENCE_MS });
  const load = await StreamLoad.open(client, {
    stream,
    publishers: [connection],
    workers: [connection],
    ...setup.plan,
    pauseMs,
  });
  load.startPublishing();
  await load.progress(1);
  return {
    load,
    mark() {
      client.takeTally();
      load.restartCounts();
      return load.mark();
    },
    async finish(mark, settles) {
      await load.stop(settles ? LAST_JOBS_MS : 0);
      load.stopWorkers();
      await connection.flush();
      await connection.close();
      const { acksMs, deliveriesMs } = load.since(mark);
      return {
        nextAckMs: Math.min(...acksMs),
        nextDeliveryMs: Math.min(...deliveriesMs),
        ackPauseMs: load.pauses!.publishes.ms,
        deliveryPauseMs: load.pauses!.deliveries.ms,
        failed: client.tally.failures.length,
        wasted: load.redeliveries + load.ledger.undelivered().length,
      };
    },
  };
}

function by(outage: Outage, network?: Network): Change {
  return (leader, { servers }) => outage.begin(leader, { nodes: servers.nodes, network });
}

const stepDown: Change = async (_leader, { connection }) => {
  await connection.request(`$JS.API.STREAM.LEADER.STEPDOWN.${STREAM}`, '', { timeout: 5_000 });
  return () => undefined;
};

async function isWhole({ jsm, servers }: Contestant): Promise<boolean> {
  const { cluster } = await jsm.streams.info(STREAM);
  const current = cluster?.replicas?.filter((replica) => replica.current).length;
  return cluster?.leader !== undefined && current === servers.nodes.length - 1;
}

/** Makes one change, and returns what the clients saw from then on. */
async function observe(at: Contestant, change: Change, trial: Trial, number: number): Promise<Observed> {
  const { isPlanned = false, setup = AT_FOLLOWER } = trial;
  await waitFor('all replicas being current', () => isWhole(at));
  const leader = await leaderOf(STREAM, at);
  const entry = setup.node === 'leader' ? leader : at.servers.nodes.filter((node) => node !== leader)[number % 2]!;
  const clients = await startClients(entry, STREAM, PUBLISH_EVERY_MS, setup);
  // Not in step with heartbeats, which would give each election the same time.
  await delay(WARM_UP_MS + Math.random() * 100);
  const mark = clients.mark();
  const undo = await change(leader, at);
  if (isPlanned) await delay(AFTERMATH_MS);
  await clients.load.progress(1, { mark, ...(entry === leader && { patienceMs: RECONNECT_PATIENCE_MS }) });
  const observed = await clients.finish(mark, isPlanned);
  undo();
  await leader.ready();
  return observed;
}

async function observeAll(at: Contestant, change: Change, trial: Trial): Promise<Observed[]> {
  await waitFor('the stream', () => at.jsm.streams.add(streamConfig(STREAM) as { name: string }));
  const all: Observed[] = [];
  for (let number = 0; number < (trial.tries ?? TRIES); number++) all.push(await observe(at, change, trial, number));
  return all;
}

function spread(quantity: string, valuesMs: readonly number[]): Result {
  return [
    `${quantity}: median, longest`,
    `${Math.round(median(valuesMs))} ms, ${Math.round(Math.max(...valuesMs))} ms`,
  ];
}

function total(quantity: string, values: readonly number[]): Result {
  return [quantity, String(values.reduce((sum, value) => sum + value, 0))];
}

async function failures(at: Contestant, change: Change, trial: Trial = {}): Promise<Result[]> {
  const all = await observeAll(at, change, trial);
  return [
    spread(
      'to the next ack',
      all.map(({ nextAckMs }) => nextAckMs),
    ),
    spread(
      'to the next delivery',
      all.map(({ nextDeliveryMs }) => nextDeliveryMs),
    ),
  ];
}

function harm(all: readonly Observed[]): Result[] {
  return [
    spread(
      'longest pause of acks',
      all.map(({ ackPauseMs }) => ackPauseMs),
    ),
    spread(
      'longest pause of deliveries',
      all.map(({ deliveryPauseMs }) => deliveryPauseMs),
    ),
    total(
      'failed publishes',
      all.map(({ failed }) => failed),
    ),
    total(
      'jobs delivered again, or not in time',
      all.map(({ wasted }) => wasted),
    ),
  ];
}

/** The sum of the terms of all Raft groups, which each election increases. */
async function sumOfTerms({ nodes }: Servers): Promise<number> {
  const terms = new Map<string, number>();
  for (const node of nodes) {
    for (const account of ['$G', '$SYS']) {
      const accounts = await node.document<Record<string, Record<string, { readonly term: number }>>>(
        `/raftz?acc=${account}`,
      );
      for (const [name, { term }] of Object.values(accounts).flatMap((groups) => Object.entries(groups))) {
        terms.set(name, Math.max(term, terms.get(name) ?? 0));
      }
    }
  }
  return [...terms.values()].reduce((sum, term) => sum + term, 0);
}

/** Runs a light load without any failure. `hamper` makes the nodes slow, and returns the function that ends that. */
async function calm(at: Contestant, hamper: () => () => void): Promise<Result[]> {
  const { nodes } = at.servers;
  const streams = Array.from({ length: CALM_STREAMS }, (_, number) => `CALM${number}`);
  const clients: Clients[] = [];
  for (const [number, stream] of streams.entries()) {
    clients.push(await startClients(nodes[number % nodes.length]!, stream, CALM_PUBLISH_EVERY_MS));
  }
  await delay(WARM_UP_MS);
  const before = await sumOfTerms(at.servers);
  const marks = clients.map((each) => each.mark());
  const relieve = hamper();
  await delay(SECONDS * 1000);
  relieve();
  const all = await Promise.all(clients.map((each, number) => each.finish(marks[number]!, true)));
  return [['elections', String((await sumOfTerms(at.servers)) - before)], ...harm(all)];
}

async function throughRelays(
  title: string,
  delayMs: number,
  measure: (at: Contestant, network: Network) => Promise<Result[]>,
): Promise<void> {
  const network = new Network(delayMs);
  const identified = (at: Contestant): Promise<Result[]> => {
    if (delayMs === 0) network.identify(at.servers.nodes);
    return measure(at, network);
  };
  await contest(title, identified, 3, { relay: network.relay }).finally(() => {
    network.close();
  });
}

function ownNode(title: string, outage: Outage, setup: Setup, usualTries = 3): Promise<void> {
  const tries = Number(process.env['TRIES'] ?? usualTries);
  return contest(`own node ${title}, ${tries} times`, (at) => failures(at, by(outage), { setup, tries }));
}

const PARTS: Record<string, () => Promise<void>> = {
  killed: () =>
    contest(`leader killed, ${TRIES} times`, (at) => failures(at, by(OUTAGES.kill)), 3, { withAlways: true }),
  frozen: () => contest(`leader frozen, ${TRIES} times`, (at) => failures(at, by(OUTAGES.freeze))),
  'black-holed': () =>
    throughRelays(`leader black-holed, ${TRIES} times`, 0, (at, network) => failures(at, by(OUTAGES.cut, network))),
  'step-down': () =>
    contest(`leader steps down, ${TRIES} times`, async (at) =>
      harm(await observeAll(at, stepDown, { isPlanned: true })),
    ),
  stop: () =>
    contest(`leader is stopped, ${TRIES} times`, async (at) =>
      harm(await observeAll(at, by(OUTAGES.stop), { isPlanned: true })),
    ),
  starved: () =>
    contest(`${STARVED_CORES * 100} % of a core for three nodes, ${SECONDS} s`, (at) =>
      calm(at, () =>
        limitProcessorTime(
          at.servers.nodes.map(({ pid }) => pid!),
          STARVED_CORES,
        ),
      ),
    ),
  distant: () =>
    throughRelays(`${ROUND_TRIP_MS} ms between nodes, ${SECONDS} s`, ROUND_TRIP_MS / 2, (at) =>
      calm(at, () => () => undefined),
    ),
  'own-killed': () => ownNode('killed', OUTAGES.kill, AT_LEADER),
  'own-killed-short': () => ownNode('killed, short timers', OUTAGES.kill, SHORT_TIMERS),
  'own-frozen': () => ownNode('frozen', OUTAGES.freeze, AT_LEADER, 1),
  'own-frozen-short': () => ownNode('frozen, short timers', OUTAGES.freeze, SHORT_TIMERS),
};

await runParts(
  PARTS,
  Object.keys(PARTS).filter((name) => name !== 'own-frozen'),
);
