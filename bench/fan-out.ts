/**
 * `npm run bench -- fan-out [ROW…]`: how long a burst for many readers takes, and how long the calls of other clients wait
 * meanwhile. RUNS and SCALE apply.
 *
 * One client publishes the burst on one node of three, and the readers are on another. A bystander in the same account,
 * and one in another, each ask a service on the burst's node from the readers' node, one request after the other. The
 * readers have a process of their own, which only counts bytes. A run fails unless each of them gets the whole burst.
 */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect as connectSocket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { waitFor } from '../test/harness/wait-for.ts';
import { RawClient } from '../test/rig/raw-client.ts';
import { type Contestant, type Figure, repeatedContest, runParts, scaled, sumOf } from './contest.ts';

interface Row {
  readonly readers: number;
  readonly messages: number;
  readonly bytes: number;
  /** The number of different subscription ids, and of subjects. */
  readonly ids: number;
  readonly subjects: number;
  /** True if the publisher is on the readers' node. */
  readonly isLocal: boolean;
}

const WIDE: Row = { readers: 250, messages: scaled(8000), bytes: 1024, ids: 1, subjects: 1, isLocal: false };
const ROWS: Readonly<Record<string, Row>> = {
  wide: WIDE,
  ids: { ...WIDE, ids: 50 },
  small: { ...WIDE, messages: scaled(40_000), bytes: 128, subjects: 20 },
  local: { ...WIDE, isLocal: true },
  few: { ...WIDE, readers: 8, messages: scaled(100_000) },
};
/** A burst of this part of the size comes first, so that neither server is measured while it warms up. */
const WARM_UP_SHARE = 1 / 2;
const MIB = 1024 * 1024;
const CALL_PAUSE_MS = 5;
/** A request may get lost while the nodes are still connecting. */
const FIRST_CALL_MS = 500;
const PATIENCE_MS = 120_000;
/** The reference server spreads accounts over three connections by a hash of their names. These two get different ones. */
const CONFIG = `accounts {
    BUSY { jetstream: enabled, users: [{ user: busy, password: busy }] }
    QUIET { users: [{ user: other, password: other }] }
  }
  no_auth_user: busy`;
const BYSTANDERS = { 'the same account': 'busy', 'another account': 'other' };

type Call = (timeoutMs?: number) => Promise<boolean>;

/** The sizes of the two bursts, in messages. */
function burstsOf({ messages }: Row): [warmUp: number, measured: number] {
  return [Math.ceil(messages * WARM_UP_SHARE), messages];
}

/** All subjects have the same length. */
function lineOf({ subjects, bytes }: Row, at: number, sid = ''): string {
  return `wide.${`${at % subjects}`.padStart(2, '0')} ${sid === '' ? '' : `${sid} `}${bytes}\r\n`;
}

/** Runs in the readers' process. It reports when all have subscribed, and when all have each of the bursts. */
async function read(url: string, row: Row): Promise<void> {
  process.on('disconnect', () => process.exit());
  const buffer = Buffer.alloc(MIB);
  const [warmUp, measured] = burstsOf(row);
  const { hostname: host, port } = new URL(url);
  let reached = 0;
  for (let at = 0; at < row.readers; at++) {
    const sid = `${(at % row.ids) + 1}`;
    const messageBytes = `MSG ${lineOf(row, 0, sid)}\r\n`.length + row.bytes;
    const goals = [warmUp * messageBytes, (warmUp + measured) * messageBytes];
    const subscribed = Promise.withResolvers<undefined>();
    let bytes: number | undefined;
    const callback = (length: number): boolean => {
      if (bytes !== undefined) bytes += length;
      else if (buffer.subarray(0, length).includes('PONG\r\n')) bytes = 0;
      if (bytes === 0) subscribed.resolve(undefined);
      if ((bytes ?? 0) < (goals[0] ?? Infinity)) return true;
      goals.shift();
      if (++reached % row.readers === 0) process.send!('done');
      return true;
    };
    const socket = connectSocket({ host, port: Number(port), onread: { buffer, callback } });
    socket.on('close', () => process.send!('a reader was closed'));
    socket.write(`CONNECT {"verbose":false}\r\nSUB wide.* ${sid}\r\nPING\r\n`);
    await subscribed.promise;
  }
  process.send!('done');
}

async function measure(name: string, { servers }: Contestant): Promise<Figure[]> {
  const row = ROWS[name]!;
  const { url: to, pid } = servers.nodes[1]!;
  const from = row.isLocal ? to : servers.first.url;
  const readers = fork(import.meta.filename, ['--readers', to, name]);
  const readersDone = async (): Promise<void> => {
    assert.deepEqual((await once(readers, 'message', { signal: AbortSignal.timeout(PATIENCE_MS) }))[0], 'done');
  };
  const clients: RawClient[] = [];
  const connect = async (url: string, user: string): Promise<RawClient> => {
    clients.push(await RawClient.connect(url, { user, pass: user }));
    return clients.at(-1)!;
  };
  try {
    await readersDone();
    const calls = new Map<string, Call>();
    for (const [account, user] of Object.entries(BYSTANDERS)) {
      const [service, bystander] = [await connect(from, user), await connect(to, user)];
      service.listen('service', ({ replyTo }) => {
        service.publish(replyTo, 'answer');
      });
      const call: Call = async (timeoutMs = PATIENCE_MS) =>
        (await bystander.request('service', '', { timeoutMs }))[0]?.payload === 'answer';
      await waitFor('the service', () => call(FIRST_CALL_MS));
      calls.set(account, call);
    }
    const sender = await connect(from, 'busy');
    const [warmUp, measured] = burstsOf(row).map((count) => operationsOf(row, count)) as [Buffer, Buffer];
    await burst(sender, warmUp, { calls, delivered: readersDone() });
    const cpuMs = async (): Promise<number> => 1000 * (await sumOf(servers, (node) => node.cpuSeconds()));
    const cpuBeforeMs = await cpuMs();
    const figures = await burst(sender, measured, { calls, delivered: readersDone() });
    figures.push(['CPU time of all nodes, ms', (await cpuMs()) - cpuBeforeMs]);
    const peakKib = Number(/VmHWM:\s*(\d+)/.exec(await readFile(`/proc/${pid!}/status`, 'utf8'))![1]);
    return [...figures, ["peak memory of the readers' node, MiB", peakKib / 1024]];
  } finally {
    for (const client of clients) client.close();
    readers.kill();
  }
}

function operationsOf(row: Row, messages: number): Buffer {
  const payload = 'x'.repeat(row.bytes);
  return Buffer.from(Array.from({ length: messages }, (_, at) => `PUB ${lineOf(row, at)}${payload}\r\n`).join(''));
}

async function burst(
  sender: RawClient,
  operations: Buffer,
  { calls, delivered }: { readonly calls: ReadonlyMap<string, Call>; readonly delivered: Promise<void> },
): Promise<Figure[]> {
  const beginMs = performance.now();
  const ended = new AbortController();
  const timed = async (step: Promise<void>): Promise<number> => step.then(() => performance.now() - beginMs);
  const keepCalling = async ([name, call]: [string, Call]): Promise<Figure> => {
    let longestMs = 0;
    while (!ended.signal.aborted) {
      const calledMs = performance.now();
      assert.ok(await call(), 'a call has failed');
      longestMs = Math.max(longestMs, performance.now() - calledMs);
      await delay(CALL_PAUSE_MS);
    }
    return [`longest wait in ${name}, ms`, longestMs];
  };
  sender.send(operations);
  const whole = timed(delivered).finally(() => {
    ended.abort();
  });
  const [waits, flushMs, burstMs] = await Promise.all([
    Promise.all([...calls].map(keepCalling)),
    timed(sender.flush()),
    whole,
  ]);
  return [...waits, ["the sender's flush, ms", flushMs], ['the whole burst, ms', burstMs]];
}

function contestOf([name, { messages, bytes, readers }]: [string, Row]): [string, () => Promise<void>] {
  const title = `${name}: ${messages} messages of ${bytes} B, ${readers} readers`;
  return [name, () => repeatedContest(title, { nodes: 3, config: CONFIG }, (at) => measure(name, at))];
}

if (process.argv[2] === '--readers') await read(process.argv[3]!, ROWS[process.argv[4]!]!);
else await runParts(Object.fromEntries(Object.entries(ROWS).map(contestOf)));
