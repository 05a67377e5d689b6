/** Tests which clients wait for a reader while memory for output is short, and for how long. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SHORT_WRITE_DEADLINE_MS, STALL_MS } from '../../src/base/time-limits.ts';
import { assertAllReleased, crowd, KIB, MIB, type Node, pass, Peer, startNode } from './held-peers.ts';

const WRITE_DEADLINE_MS = 10_000;
const STEP_MS = 100;
const PAYLOAD = Buffer.alloc(60 * KIB, 'x');

interface Scene {
  readonly node: Node;
  readonly reader: Peer;
  readonly publisher: Peer;
}

/** Shows the server that the publisher has no short ping interval. */
function stayQuiet({ node }: Scene): Promise<void> {
  return pass(node, WRITE_DEADLINE_MS / 2);
}

/** Returns a reader of `feed` whose backlog takes this part of the share. `prepare` runs before it falls behind. */
async function behind(part: number, prepare = stayQuiet): Promise<Scene> {
  const node = startNode(256 * MIB, { writeDeadlineMs: WRITE_DEADLINE_MS });
  const [[reader], [publisher]] = [await crowd(node, 1, 'feed'), await crowd(node, 1, 'inbox')];
  const scene = { node, reader: reader!, publisher: publisher! };
  await prepare(scene);
  scene.reader.hold(true);
  fill(node, part);
  await pass(node, STALL_MS);
  return scene;
}

function fill({ budget, frontEnd }: Node, part: number): void {
  const { output } = budget.shares;
  while (output.heldBytes <= part * output.fullBytes)
    frontEnd.router.publish('A', { subject: 'feed', payload: PAYLOAD });
}

/** Publishes two messages, and returns a function that tells whether the server has handled both. */
function publishTwice(publisher: Peer, subject = 'feed'): () => boolean {
  const { traffic } = publisher.connection;
  const before = traffic.inMessages;
  publisher.send(`PUB ${subject} 1\r\nx\r\n`.repeat(2));
  return () => traffic.inMessages === before + 2;
}

async function passSteps(node: Node, ms: number, each?: (passedMs: number) => void): Promise<void> {
  for (let passedMs = STEP_MS; passedMs <= ms; passedMs += STEP_MS) {
    await pass(node, STEP_MS);
    each?.(passedMs);
  }
}

async function waits({ node, publisher }: Scene, subject?: string): Promise<boolean> {
  const isHandled = publishTwice(publisher, subject);
  await passSteps(node, 4 * STEP_MS);
  return !isHandled();
}

function deliverJob({ node }: Scene): Promise<void> {
  node.frontEnd.router.publish('A', { subject: 'inbox', reply: '$JS.ACK.S.C.1.1.1.1.0', payload: Buffer.from('job') });
  return nextTurn();
}

function pingsAfter(gapsMs: readonly number[]): (scene: Scene) => Promise<void> {
  return async ({ node, publisher }) => {
    for (const gapMs of [0, ...gapsMs]) {
      await pass(node, gapMs);
      publisher.send('PING\r\n');
      await nextTurn();
    }
  };
}

test('a client does not wait for a reader below three quarters of the share', async () => {
  const scene = await behind(0.74);
  assert.equal(await waits(scene), false);
  await assertAllReleased(scene.node);
});

test('above three quarters of the share, a client waits until its reader continues', async () => {
  const { node, reader, publisher } = await behind(0.75);
  const isHandled = publishTwice(publisher);
  await passSteps(node, 7000);
  assert.ok(!isHandled() && !reader.connection.closed);
  reader.hold(false);
  await passSteps(node, 3 * STEP_MS);
  assert.ok(isHandled() && !reader.connection.closed);
  await assertAllReleased(node);
});

test('a client waits neither for the readers of others, nor for one of its own that has little pending', async () => {
  const scene = await behind(0.9);
  const [other] = await crowd(scene.node, 1, 'other');
  other!.hold(true);
  assert.deepEqual([await waits(scene, 'other'), await waits(scene, 'other')], [false, false]);
  await assertAllReleased(scene.node);
});

test('a client does not wait if paused clients already hold much input', async () => {
  const scene = await behind(0.8);
  const { unparsed } = scene.node.budget.shares;
  unparsed.charge(0.6 * unparsed.fullBytes);
  assert.equal(await waits(scene), false);
  unparsed.release(0.6 * unparsed.fullBytes);
  await assertAllReleased(scene.node);
});

test('a client that has got a job does not wait, and one that gets it while it waits continues', async () => {
  const scene = await behind(0.8);
  assert.equal(await waits(scene), true);
  await deliverJob(scene);
  assert.equal(await waits(scene), false);
  assert.ok(!scene.reader.connection.closed);
  await assertAllReleased(scene.node);
});

for (const { how, gapsMs, isWaiting } of [
  { how: 'has just connected does not wait', gapsMs: [], isWaiting: false },
  { how: 'pings every second does not wait', gapsMs: [980, 1030], isWaiting: false },
  { how: 'flushes so often that this may hide its pings does not wait', gapsMs: [6000, 200, 700], isWaiting: false },
  { how: 'pings every second does not wait, even after it was blocked', gapsMs: [980, 1030, 6000], isWaiting: false },
  { how: 'pings every five seconds does not wait', gapsMs: [5010, 5010], isWaiting: false },
  { how: 'pings every twelve seconds waits, even right after a ping', gapsMs: [12_000, 12_000], isWaiting: true },
  { how: 'has flushed in quick succession waits after a quiet time', gapsMs: [200, 200, 6000], isWaiting: true },
]) {
  test(`a client that ${how}`, async () => {
    const scene = await behind(0.8, pingsAfter(gapsMs));
    assert.equal(await waits(scene), isWaiting);
    await assertAllReleased(scene.node);
  });
}

test('a client whose library sends no pings while it is busy does not wait', async () => {
  const scene = await behind(0.8, (early) => {
    early.publisher.send('CONNECT {"verbose":false,"name":"A","lang":"rust"}\r\n');
    return nextTurn().then(() => stayQuiet(early));
  });
  assert.equal(await waits(scene), false);
  await assertAllReleased(scene.node);
});

/** Keeps the share used up for `ms`, while the reader steadily takes a write in `writeMs`. Returns when it was closed. */
async function trickle(scene: Scene, { ms, writeMs }: { ms: number; writeMs: number }): Promise<number | undefined> {
  const { node, reader, publisher } = scene;
  let closedMs: number | undefined;
  await passSteps(node, ms, (passedMs) => {
    if (reader.connection.closed) return void (closedMs ??= passedMs);
    reader.makeProgress();
    if (passedMs % writeMs === 0) reader.takeWrite();
    fill(node, 1);
    publishTwice(publisher);
  });
  return closedMs;
}

test('a reader that stays behind is closed after the write deadline if its writes are slow', async () => {
  const scene = await behind(1);
  const closedMs = await trickle(scene, { ms: 2 * WRITE_DEADLINE_MS, writeMs: 2500 });
  assert.ok(closedMs! >= WRITE_DEADLINE_MS && closedMs! < WRITE_DEADLINE_MS + 3000, `closed after ${closedMs} ms`);
  await assertAllReleased(scene.node);
});

test('a faster reader that stays behind remains connected, but no client waits for it beyond the write deadline', async () => {
  const scene = await behind(1);
  const [publisher] = await crowd(scene.node, 1, 'inbox');
  assert.equal(await trickle(scene, { ms: WRITE_DEADLINE_MS + 2000, writeMs: 1000 }), undefined);
  assert.equal(await waits({ ...scene, publisher: publisher! }), false);

  // Once it has caught up, and the publisher's PING has been answered, it may pause again.
  scene.reader.hold(false);
  scene.publisher.send('PING\r\n');
  await passSteps(scene.node, 100 * STEP_MS);
  scene.reader.hold(true);
  fill(scene.node, 0.8);
  await pass(scene.node, STALL_MS);
  assert.equal(await waits(scene), true);
  await assertAllReleased(scene.node);
});

test('while the share is used up, a reader with slow writes gets no time at the expense of a worker', async () => {
  const scene = await behind(1);
  await deliverJob(scene);
  const closedMs = await trickle(scene, { ms: WRITE_DEADLINE_MS, writeMs: 2500 });
  assert.ok(closedMs! <= SHORT_WRITE_DEADLINE_MS + 2 * STEP_MS, `closed after ${closedMs} ms`);
  await assertAllReleased(scene.node);
});
