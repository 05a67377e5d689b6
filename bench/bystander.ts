/**
 * `npm run bench -- bystander`: how long the calls of other clients wait while a burst from one node of three fans
 * out on another. RUNS and SCALE apply.
 *
 * A bystander in the same account, and one in another, each ask a service on the burst's node from the readers' node, one
 * request after the other. The readers have a process of their own, so that they don't delay them. A run fails unless each of them gets the whole burst.
 */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { waitFor } from '../test/harness/wait-for.ts';
import { RawClient } from '../test/rig/raw-client.ts';
import { type Contestant, type Figure, repeatedContest, scaled } from './contest.ts';

const READERS = 250;
const MESSAGES = scaled(8000);
/** A smaller burst comes first, so that neither server is measured while it warms up. */
const WARM_UP_MESSAGES = Math.ceil(MESSAGES / 8);
const PAYLOAD = 'x'.repeat(1024);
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

/** Runs in the readers' process. It reports when all have subscribed, and when all have each of the bursts. */
async function read(url: string): Promise<void> {
  process.on('disconnect', () => process.exit());
  const messageBytes = `MSG wide 1 ${PAYLOAD.length}\r\n${PAYLOAD}\r\n`.length;
  const goals = [WARM_UP_MESSAGES, WARM_UP_MESSAGES + MESSAGES].map((messages) => messages * messageBytes);
  let reached = 0;
  for (let count = 0; count < READERS; count++) {
    const reader = await RawClient.connect(url);
    reader.send('SUB wide 1\r\n');
    await reader.flush();
    const ahead = [...goals];
    let bytes = 0;
    const socket = reader.detach();
    socket.on('close', () => process.send!('a reader was closed'));
    socket.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes < (ahead[0] ?? Infinity)) return;
      ahead.shift();
      if (++reached % READERS === 0) process.send!('done');
    });
  }
  process.send!('done');
}

async function measure({ servers }: Contestant): Promise<Figure[]> {
  const [from, to] = servers.nodes.map(({ url }) => url) as [string, string];
  const readers = fork(import.meta.filename, ['--readers', to]);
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
    for (const [name, user] of Object.entries(BYSTANDERS)) {
      const [service, bystander] = [await connect(from, user), await connect(to, user)];
      service.listen('service', ({ replyTo }) => {
        service.publish(replyTo, 'answer');
      });
      const call: Call = async (timeoutMs = PATIENCE_MS) =>
        (await bystander.request('service', '', { timeoutMs }))[0]?.payload === 'answer';
      await waitFor('the service', () => call(FIRST_CALL_MS));
      calls.set(name, call);
    }
    const sender = await connect(from, 'busy');
    await burst(sender, WARM_UP_MESSAGES, { calls, delivered: readersDone() });
    return await burst(sender, MESSAGES, { calls, delivered: readersDone() });
  } finally {
    for (const client of clients) client.close();
    readers.kill();
  }
}

async function burst(
  sender: RawClient,
  messages: number,
  { calls, delivered }: { readonly calls: ReadonlyMap<string, Call>; readonly delivered: Promise<void> },
): Promise<Figure[]> {
  const operations = Buffer.from(`PUB wide ${PAYLOAD.length}\r\n${PAYLOAD}\r\n`.repeat(messages));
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

if (process.argv[2] === '--readers') await read(process.argv[3]!);
else
  await repeatedContest(`${MESSAGES} messages of 1 KiB to ${READERS} readers`, { nodes: 3, config: CONFIG }, measure);
