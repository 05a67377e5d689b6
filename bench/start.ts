/**
 * `npm run bench -- start`: the processor time until a server with JetStream and an empty store greets a client, beside
 * Node.js with nothing but a listener, and with PEER=/path/to/nats-server beside the reference server. Linux only.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../test/harness/free-ports.ts';
import { MILLRACE } from '../test/harness/server-process.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { alternate } from './contest.ts';

const RUNS = Number(process.env['RUNS'] ?? 15);
const PEER = process.env['PEER'];

type Command = (port: number, store: string) => readonly [program: string, ...args: string[]];

const server =
  (binary: string): Command =>
  (port, store) => [binary, '-a', '127.0.0.1', '-p', String(port), '-js', '-sd', store];

const listener: Command = (port) => [
  process.execPath,
  '-e',
  `require('net').createServer((socket) => socket.end('INFO')).listen(${port}, '127.0.0.1')`,
];

async function isGreeted(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'data');
  socket.destroy();
  return true;
}

/** Processor time of all threads. The totals of the process only count in steps of 10 ms. */
function processorMs(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`);
  const each = threads.map((thread) => parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8')));
  return each.reduce((sum, nanoseconds) => sum + nanoseconds, 0) / 1e6;
}

async function startMs(command: Command): Promise<number> {
  const [port = 0] = await freePorts(1);
  const store = mkdtempSync(join(tmpdir(), 'millrace-bench-'));
  const [program, ...args] = command(port, store);
  const child = spawn(program, args, { stdio: 'ignore' });
  const gone = once(child, 'exit');
  try {
    await waitFor('a greeting', () => isGreeted(port));
    return processorMs(child.pid!);
  } finally {
    child.kill();
    await gone;
    rmSync(store, { recursive: true, force: true });
  }
}

const commands = new Map([
  ['millrace', server(MILLRACE)],
  ['Node.js', listener],
]);
if (PEER !== undefined) commands.set('peer', server(PEER));
const medians = await alternate([...commands.values()], RUNS, startMs);
for (const [at, name] of [...commands.keys()].entries()) console.log(`${name.padEnd(12)}${medians[at]!.toFixed(0)} ms`);
