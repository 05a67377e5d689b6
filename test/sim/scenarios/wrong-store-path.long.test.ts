/** Tests that the advice of a refused node leads back to all data, after a wrong store path was rolled out and back. */
import assert from 'node:assert/strict';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { day, type Day } from '../disasters/day.ts';
import type { Volume } from '../machine/volume.ts';
import type { ServerNode } from '../server-node.ts';

const PAIRS = ['A', 'B', 'C'];
const SINGLES = ['X', 'Y', 'Z'];
const OPTIONS = { isTestOnly: true, patienceMs: 120_000 };
const NIGHTLY = { ...OPTIONS, ...THIRD_TIER };

/** Restarts the node on `store`, or on an empty one. Resolves with the store that it had. */
async function switchStore(day: Day, node: ServerNode, store?: Volume): Promise<Volume> {
  if (node.isRunning) await day.stop(node);
  const [former] = day.empty([node]);
  if (store !== undefined) day.mount([node], [store]);
  node.start();
  return former!;
}

/** Waits until all nodes are healthy, and adds a message to each stream with two replicas. */
async function work(day: Day): Promise<void> {
  await day.healthy();
  for (const stream of PAIRS) await day.fill(stream, 1);
}

/** Resolves with the right stores, once all nodes run on wrong ones. */
async function rollOut(day: Day): Promise<Volume[]> {
  for (const stream of PAIRS) await day.create(stream, 1, { num_replicas: 2 });
  const stores: Volume[] = [];
  for (const node of day.nodes) {
    stores.push(await switchStore(day, node));
    await work(day);
  }
  return stores;
}

/** Starts the node on its right store, which it refuses. Resolves with its advice, and with the wrong store. */
async function beRefused(day: Day, node: ServerNode, right: Volume): Promise<{ advice: string; wrong: Volume }> {
  let lastWords: string | undefined;
  node.onRefusal = (reason) => (lastWords = reason);
  const wrong = await switchStore(day, node, right);
  return { advice: await day.stage.eventually(`${node.name} refuses its store`, () => lastWords), wrong };
}

/** Rolls the path out, and back on the first node, which makes the cluster rescue itself. */
async function rollOutAndBeginRollBack(day: Day): Promise<Volume[]> {
  const stores = await rollOut(day);
  await switchStore(day, day.nodes[0], stores[0]);
  await work(day);
  return stores;
}

async function assertHasAll(day: Day): Promise<void> {
  await work(day);
  const acks = day.ledger.takeAcks();
  for (const stream of PAIRS) {
    const acknowledged = acks.filter(({ path }) => path.endsWith(`/${stream}`)).map(({ payload }) => payload);
    const stored = new Set((await day.ledger.contentOf(day.client, stream)).values());
    assert.deepEqual(
      acknowledged.filter((payload) => !stored.has(payload)),
      [],
    );
  }
}

day('two nodes that refuse their right stores return with all messages on the wrong ones', OPTIONS, async (day) => {
  const [, ...right] = await rollOutAndBeginRollBack(day);
  const [refused, wrongStores] = [day.nodes.slice(1), [] as Volume[]];
  for (const [at, node] of refused.entries()) {
    const { advice, wrong } = await beRefused(day, node, right[at]!);
    assert.match(advice, /has run on another store since, .* start it on that one again/);
    wrongStores.push(wrong);
  }
  day.mount(refused, wrongStores);
  day.start(refused);
  await assertHasAll(day);
});

day('refused nodes whose wrong stores are gone return empty, one at a time', NIGHTLY, async (day) => {
  const [, ...right] = await rollOutAndBeginRollBack(day);
  for (const [at, node] of day.nodes.slice(1).entries()) {
    const { advice } = await beRefused(day, node, right[at]!);
    assert.match(advice, /Otherwise move the content .* away and start it, and wait for \/healthz/);
    await switchStore(day, node);
    await work(day);
  }
  await assertHasAll(day);
});

day('a refused store gives back the stream that had no other replica', NIGHTLY, async (day) => {
  const node = day.nodes[1];
  let single: string | undefined;
  for (const stream of SINGLES) if ((await day.create(stream, 5, { num_replicas: 1 }))[0] === node) single = stream;
  const content = await day.ledger.contentOf(day.client, single!);
  const [, right] = await rollOutAndBeginRollBack(day);
  const { advice } = await beRefused(day, node, right!);
  assert.match(advice, /Keep this store, which may have the only copy of a stream/);
  // The manual runs such a store as a cluster of its own.
  for (const other of day.nodes.filter((each) => each !== node)) {
    other.kill();
    day.operator.gone.add(other);
  }
  node.start();
  await day.healthSays(node, /server rescue/);
  await day.rescue(node);
  assert.deepEqual(await day.ledger.contentOf(day.client, single!), content);
});
