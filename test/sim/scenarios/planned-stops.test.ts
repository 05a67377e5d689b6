/** Tests what clients notice when their node is told to stop, and how long they hold it up. */
import assert from 'node:assert/strict';
import { deliveryOf, streamInfo } from '../clients/jetstream.ts';
import { scenario } from '../scenario.ts';

scenario('a watcher without acks misses no update when its node stops', { nodes: 3 }, async (stage) => {
  const { world, operator } = stage;
  await stage.addStream('KEYS', {});
  await stage.addConsumer('KEYS.watcher', { ack_policy: 'none', deliver_subject: 'updates' });
  const leader = world.node((await streamInfo(operator.admin, 'KEYS'))!.cluster!.leader!);
  const node = world.nodes.find((each) => each !== leader)!;
  const seen: number[] = [];
  stage.client('watcher', { node, reconnectMs: 500 }).subscribe('updates', (message) => {
    seen.push(deliveryOf(message).seq);
  });
  // At any moment, some updates wait for their record and others are on the link.
  world.network.delayMs = 25;
  const writer = stage.client('writer', { node: leader, stays: true });
  await writer.connected();
  const UPDATES = 200;
  for (let count = 0; count < UPDATES; count++) {
    if (count === 60) node.beginStop('stop');
    writer.publish('KEYS', 'x');
    await world.sleep(10);
  }
  await stage.eventually('the last update arrives', () => seen.at(-1) === UPDATES);
  assert.deepEqual(
    seen,
    Array.from({ length: UPDATES }, (_, at) => at + 1),
  );
});

scenario('a watcher without acks misses no update if it returns to its stopping node', { nodes: 3 }, async (stage) => {
  const { world, operator } = stage;
  await stage.addStream('KEYS', {});
  await stage.addConsumer('KEYS.watcher', { ack_policy: 'none', deliver_subject: 'updates' });
  const leader = world.node((await streamInfo(operator.admin, 'KEYS'))!.cluster!.leader!);
  const node = world.nodes.find((each) => each !== leader)!;
  const seen: number[] = [];
  const watcher = stage.client('watcher', { node, stays: true });
  watcher.subscribe('updates', (message) => {
    seen.push(deliveryOf(message).seq);
  });
  const writer = stage.client('writer', { node: leader, stays: true });
  await writer.connected();
  writer.publish('KEYS', 'x');
  await stage.eventually('the first update arrives', () => seen.length === 1);
  // A round trip takes longer than the node serves a client that has returned.
  world.network.delayMs = 40;
  node.beginStop('stop');
  let updates = 1;
  for (; node.isRunning; updates++) {
    writer.publish('KEYS', 'x');
    await world.sleep(20);
  }
  node.start();
  writer.publish('KEYS', 'x');
  updates++;
  await stage.eventually('the last update arrives', () => seen.at(-1) === updates);
  assert.deepEqual(
    seen,
    Array.from({ length: updates }, (_, at) => at + 1),
  );
  assert.ok(watcher.connections > 2, 'the watcher has returned before the restart');
});

for (const [what, isBusy, limitMs] of [
  ['an idle', false, 2000],
  ['a busy', true, 3500],
] as const) {
  scenario(
    `${what} client that knows no other node holds up a stop for less than ${limitMs} ms`,
    { nodes: 3 },
    async (stage) => {
      const { world } = stage;
      const node = world.nodes[0]!;
      await stage.addStream('S', {});
      const client = stage.client('loyal', { node, stays: true });
      await client.connected();
      if (isBusy) stage.repeat('publishing', 4, () => Promise.race([client.request('S'), world.sleep(5)]));
      node.beginStop('stop');
      await world.within(limitMs, 'the node has stopped', () => !node.isRunning);
      assert.ok(client.connections > 1);
    },
  );
}
