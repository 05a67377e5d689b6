/**
 * `npm run bench -- healing [small|large]`: the time from a follower's start until it is healthy and has all that its leader
 * has, while a client publishes 2,000 messages a second. It first returns after it has missed a tenth of the stream, and
 * then with an empty disk. RUNS and SCALE apply.
 */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from '@nats-io/transport-node';
import { STORE_FOLDER } from '../src/base/files/store-files.ts';
import type { ServerProcess } from '../test/harness/server-process.ts';
import { dataBytes } from '../test/harness/store-size.ts';
import { waitFor } from '../test/harness/wait-for.ts';
import { BurstPublisher } from '../test/rig/loads/burst-publisher.ts';
import { leaderOf, repeatedContest, runParts, scaled, type Contestant, type Figure } from './contest.ts';
import { fill, stateAt } from './fill.ts';

const STREAM = 'HEALING';
const SUBJECTS = 1000;
const LIVE = { perSecond: 2000, everyMs: 5, maxPayloadBytes: 1024, timeoutMs: 5_000 };
/** The leader keeps storing messages, so a follower has caught up when it is less than this behind. */
const MAX_LAG_MS = 1_000;
const HEALING_PATIENCE_MS = 600_000;
/** A healed node has at least this share of the payloads in its files. The rest may be in a buffer. */
const MIN_STORED_SHARE = 0.95;

interface Shape {
  readonly messages: number;
  readonly payloadBytes: number;
}

interface Roles {
  readonly leader: ServerProcess;
  readonly follower: ServerProcess;
}

interface LivePublisher {
  acknowledged(): number;
  /** Resolves when all its messages are acknowledged. */
  stop(): Promise<void>;
}

let nextId = 0;

async function startPublisher({ url }: ServerProcess, payloadBytes: number): Promise<LivePublisher> {
  const connection = await connect({ servers: url });
  const payload = 'x'.repeat(Math.min(payloadBytes, LIVE.maxPayloadBytes));
  let [sent, acknowledged] = [0, 0];
  const publisher = new BurstPublisher(connection, {
    subject: 'healing.live',
    timeoutMs: LIVE.timeoutMs,
    payloadOf: () => payload,
    onAck: () => acknowledged++,
  });
  const beginMs = performance.now();
  const timer = setInterval(() => {
    for (; sent < ((performance.now() - beginMs) / 1000) * LIVE.perSecond; sent++) publisher.publish(nextId++);
  }, LIVE.everyMs);
  return {
    acknowledged: () => acknowledged,
    async stop() {
      clearInterval(timer);
      await waitFor('the last acks', () => {
        publisher.repeatOverdue();
        return publisher.open === 0;
      });
      await connection.close();
    },
  };
}

async function catchUp({ leader, follower }: Roles): Promise<void> {
  const keepsUp = async (): Promise<boolean> => {
    const { messages } = await stateAt(leader, STREAM);
    return waitFor('the same messages', async () => (await stateAt(follower, STREAM)).messages >= messages, MAX_LAG_MS);
  };
  await follower.ready(HEALING_PATIENCE_MS);
  await waitFor(`${follower.name} catching up`, keepsUp, HEALING_PATIENCE_MS);
  // An empty node may have been healthy only because it didn't know of the stream yet.
  await follower.ready(HEALING_PATIENCE_MS);
}

/** Starts the follower, which is down. */
async function heal(name: string, roles: Roles, { messages, payloadBytes }: Shape): Promise<Figure[]> {
  const { leader, follower } = roles;
  const before = await stateAt(leader, STREAM);
  const publisher = await startPublisher(leader, payloadBytes);
  const beginMs = performance.now();
  follower.start();
  await catchUp(roles);
  const seconds = (performance.now() - beginMs) / 1000;
  const rate = publisher.acknowledged() / seconds;
  assert.ok(dataBytes(follower) >= messages * payloadBytes * MIN_STORED_SHARE, 'the follower lacks payloads');
  await publisher.stop();
  const expected = before.messages + publisher.acknowledged();
  await waitFor('a complete replica', async () => (await stateAt(follower, STREAM)).messages === expected);
  return [
    [`${name}: time, s`, seconds],
    [`${name}: acks per second meanwhile`, rate],
  ];
}

async function measure(at: Contestant, shape: Shape): Promise<Figure[]> {
  await waitFor('the stream', () => at.jsm.streams.add({ name: STREAM, subjects: ['healing.*'], num_replicas: 3 }));
  const leader = await leaderOf(STREAM, at);
  // Stopping the leader of the metadata would add an election to some of the runs.
  const { meta_cluster: meta } = await leader.document<{ meta_cluster: { leader: string } }>('/jsz');
  const follower = at.servers.nodes.find((node) => node !== leader && node.name !== meta.leader)!;
  const roles = { leader, follower };
  const add = (messages: number): Promise<void> =>
    fill(leader, { ...shape, stream: STREAM, subjects: ['healing.#'], keys: SUBJECTS, messages });

  const tenth = Math.ceil(shape.messages / 10);
  await add(shape.messages - tenth);
  await catchUp(roles);
  await follower.kill('SIGTERM');
  await add(tenth);
  const afterAbsence = await heal('missed a tenth', roles, shape);

  await follower.kill('SIGKILL');
  await rm(join(follower.storeDir, STORE_FOLDER), { recursive: true });
  return [...(await heal('empty disk', roles, shape)), ...afterAbsence];
}

function compare(shape: Shape): Promise<void> {
  const title = `${shape.messages} messages of ${shape.payloadBytes} B`;
  return repeatedContest(title, { nodes: 3, withAlways: true }, (at) => measure(at, shape));
}

await runParts({
  small: () => compare({ messages: scaled(2_000_000), payloadBytes: 128 }),
  large: () => compare({ messages: scaled(64_000), payloadBytes: 16 * 1024 }),
});
