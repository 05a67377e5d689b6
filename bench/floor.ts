/**
 * `PEER=/path/to/nats-server npm run bench -- floor`: awaited publishes on Millrace, on the reference server with the same
 * `sync_interval`, and on a bare server (bare-server.ts), in alternation. The bare server shows what Node.js, gRPC and
 * the disk allow on this machine, and so how much of a publish is Millrace's own work.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { connect } from 'nats';
import { MILLRACE, startServers, type Servers } from '../test/harness/server-process.ts';
import { temporaryDirectory } from '../test/harness/temporary-directory.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { alternate, leaderOf } from './contest.ts';
import { runLoad } from './load-generator.ts';

const RUNS = Number(process.env['RUNS'] ?? 9);
const PEER = process.env['PEER'];
const DIRECTORY = temporaryDirectory('bench');

const CASES = [
  { name: 'R1, 1 in flight', nodes: 1, clients: 1, count: 5_000, isRelaxed: false },
  { name: 'R1, 1 in flight, relaxed', nodes: 1, clients: 1, count: 10_000, isRelaxed: true },
  { name: 'R3, 1 in flight', nodes: 3, clients: 1, count: 3_000, isRelaxed: false },
  { name: 'R3, 16 clients', nodes: 3, clients: 16, count: 16_000, isRelaxed: false },
] as const;
type FloorCase = (typeof CASES)[number];

/** Creates the stream, and returns the port of its leader. */
async function prepare(servers: Servers): Promise<number> {
  const connection = await connect({ servers: servers.urls });
  try {
    const jsm = await waitFor('JetStream', () => connection.jetstreamManager());
    const config = { name: 'BENCH', subjects: ['bench'], num_replicas: servers.nodes.length };
    await waitFor('the stream', () => jsm.streams.add(config));
    return (await leaderOf('BENCH', { servers, connection, jsm })).port;
  } finally {
    await connection.close();
  }
}

/** Starts the bare processes, adds them to `children`, and returns the port of their leader. */
async function startBare({ nodes, isRelaxed }: FloorCase, children: ChildProcess[]): Promise<number> {
  const start = async (role: string, followers: readonly number[]): Promise<number> => {
    const file = join(DIRECTORY, `bare-${children.length}`);
    const child = fork(join(import.meta.dirname, 'bare-server.ts'), [role, file, ...followers.map(String)]);
    children.unshift(child);
    return ((await once(child, 'message')) as [number])[0];
  };
  const followers = await Promise.all(Array.from({ length: nodes - 1 }, () => start('follower', [])));
  return start(isRelaxed ? 'relaxed' : 'synced', followers);
}

/** The median rate at each port. */
function ratesAt(ports: readonly number[], { count, clients }: FloorCase): Promise<number[]> {
  const mode = clients === 1 ? 'js' : 'each';
  return alternate(ports, RUNS, async (port) => (await runLoad(mode, port, 'bench', count, 128, clients)).rate);
}

function print(name: string, cells: readonly string[]): void {
  console.log(name.padEnd(28) + cells.map((cell) => cell.padStart(18)).join(''));
}

async function measure(floorCase: FloorCase): Promise<void> {
  const jetstream = `sync_interval: ${floorCase.isRelaxed ? '"2m"' : 'always'}`;
  const started: Servers[] = [];
  const children: ChildProcess[] = [];
  try {
    const ports = [await startBare(floorCase, children)];
    for (const binary of PEER === undefined ? [MILLRACE] : [MILLRACE, PEER]) {
      started.push(await startServers({ nodes: floorCase.nodes, jetstream, binary }));
      ports.push(await prepare(started.at(-1)!));
    }
    const rates = await ratesAt(ports, floorCase);
    const cells = rates.map((rate) => `${Math.round(rate)} (${(rate / rates.at(-1)!).toFixed(2)}x)`);
    print(floorCase.name, cells);
  } finally {
    for (const child of children) child.kill('SIGKILL');
    for (const servers of started) await servers.stop('SIGKILL');
  }
}

print('128 B, messages/s', ['bare', 'millrace', ...(PEER === undefined ? [] : ['peer'])]);
for (const each of CASES) if (each.name.includes(process.argv[2] ?? '')) await measure(each);
