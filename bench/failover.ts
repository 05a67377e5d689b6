/**
 * `npm run bench:failover [PART…]`: what a publisher and a worker at another node notice when the leader of their stream
 * changes, and whether it changes without need. TRIES (default 20) changes of each kind; SECONDS (default 60) of calm.
 *
 * | Part | What happens |
 * |---|---|
 * | killed, frozen, black-holed | the leader gets SIGKILL or SIGSTOP, or its links to other nodes forward nothing |
 * | step-down, stop | the leader is asked to step down, or gets SIGTERM |
 * | starved | three nodes share 15 % of a core; needs the right to create a cgroup |
 * | distant | a round trip between nodes takes 80 ms |
 */
import { setTimeout as delay } from 'node:timers/promises';
import { waitFor } from '../test/harness/wait-for.ts';
import type { ServerProcess, Servers } from '../test/harness/server-process.ts';
import { CuttableNetwork } from '../test/trials/cuttable-network.ts';
import { contest, leaderOf, median, type Contestant, type Result } from './contest.ts';
import { FailoverClients, type Observed } from './failover-clients.ts';
import { limitProcessorTime } from './processor-group.ts';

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

/** Takes the leader away. Resolves with the function that brings it back. */
type Change = (
  leader: ServerProcess,
  at: Contestant,
) => Promise<() => Promise<void> | void> | (() => Promise<void> | void);

const network = new CuttableNetwork();
const relayed = { relay: (node: string, port: number) => network.relay(node, port) };

function restart(node: ServerProcess): Promise<void> {
  node.start();
  return node.ready();
}

const kill: Change = (leader) => {
  const killed = leader.kill('SIGKILL');
  return () => killed.then(() => restart(leader));
};

const freeze: Change = ({ pid }) => {
  process.kill(pid!, 'SIGSTOP');
  return () => void process.kill(pid!, 'SIGCONT');
};

const blackHole: Change = ({ name }) => {
  network.cut(name);
  return () => {
    network.heal();
  };
};

const stepDown: Change = async (_leader, { connection }) => {
  await connection.request(`$JS.API.STREAM.LEADER.STEPDOWN.${STREAM}`, '', { timeout: 5_000 });
  return () => undefined;
};

const stop: Change = async (leader) => {
  await leader.kill('SIGTERM');
  return () => restart(leader);
};

async function addStream({ jsm }: Contestant, name: string): Promise<void> {
  await waitFor(`stream ${name}`, () => jsm.streams.add({ name, subjects: [name], num_replicas: 3 }));
}

async function isWhole({ jsm, servers }: Contestant): Promise<boolean> {
  const { cluster } = await jsm.streams.info(STREAM);
  const current = cluster?.replicas?.filter((replica) => replica.current).length;
  return cluster?.leader !== undefined && current === servers.nodes.length - 1;
}

/** Makes one change, and returns what the clients saw from then on. */
async function observe(at: Contestant, change: Change, isPlanned: boolean, number: number): Promise<Observed> {
  await waitFor('all replicas being current', () => isWhole(at));
  const leader = await leaderOf(STREAM, at);
  const entry = at.servers.nodes.filter((node) => node !== leader)[number % 2]!;
  const clients = await FailoverClients.start(entry.url, STREAM);
  try {
    // Not in step with heartbeats, which would give each election the same time.
    await delay(WARM_UP_MS + Math.random() * 100);
    clients.mark();
    const undo = await change(leader, at);
    if (isPlanned) await delay(AFTERMATH_MS);
    await waitFor('an ack and a delivery', () => clients.hasRecovered);
    const observed = await clients.finish(isPlanned);
    await undo();
    return observed;
  } finally {
    await clients.close();
  }
}

async function observeAll(at: Contestant, change: Change, isPlanned: boolean): Promise<Observed[]> {
  await addStream(at, STREAM);
  const all: Observed[] = [];
  for (let number = 0; number < TRIES; number++) all.push(await observe(at, change, isPlanned, number));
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

async function failures(at: Contestant, change: Change): Promise<Result[]> {
  const all = await observeAll(at, change, false);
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
  const clients: FailoverClients[] = [];
  for (const [number, stream] of streams.entries()) {
    await addStream(at, stream);
    clients.push(await FailoverClients.start(nodes[number % nodes.length]!.url, stream, CALM_PUBLISH_EVERY_MS));
  }
  await delay(WARM_UP_MS);
  const before = await sumOfTerms(at.servers);
  for (const each of clients) each.mark();
  const relieve = hamper();
  await delay(SECONDS * 1000);
  relieve();
  const all = await Promise.all(clients.map((each) => each.finish(true)));
  await Promise.all(clients.map((each) => each.close()));
  return [['elections', String((await sumOfTerms(at.servers)) - before)], ...harm(all)];
}

async function throughRelays(
  title: string,
  delayMs: number,
  measure: (at: Contestant) => Promise<Result[]>,
): Promise<void> {
  network.delayMs = delayMs;
  const identified = (at: Contestant): Promise<Result[]> => {
    if (delayMs === 0) network.identify(at.servers.nodes);
    return measure(at);
  };
  await contest(title, identified, 3, relayed);
}

const PARTS: Record<string, () => Promise<void>> = {
  killed: () => contest(`leader killed, ${TRIES} times`, (at) => failures(at, kill)),
  frozen: () => contest(`leader frozen, ${TRIES} times`, (at) => failures(at, freeze)),
  'black-holed': () => throughRelays(`leader black-holed, ${TRIES} times`, 0, (at) => failures(at, blackHole)),
  'step-down': () =>
    contest(`leader steps down, ${TRIES} times`, async (at) => harm(await observeAll(at, stepDown, true))),
  stop: () => contest(`leader is stopped, ${TRIES} times`, async (at) => harm(await observeAll(at, stop, true))),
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
};

const chosen = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS);
const unknown = chosen.find((name) => !Object.hasOwn(PARTS, name));
if (unknown !== undefined) throw new Error(`no part is called ${unknown}; there are ${Object.keys(PARTS).join(', ')}`);
try {
  for (const name of chosen) await PARTS[name]!();
} finally {
  network.close();
}
