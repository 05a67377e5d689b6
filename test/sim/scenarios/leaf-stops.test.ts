/** Tests a server that waits at its stop for the messages that are still on their way over a leaf link. */
import assert from 'node:assert/strict';
import { outcomeOf, streamInfo } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import { HUB, startEdge } from '../sites.ts';

const MESSAGES = 100;
const INSUFFICIENT_RESOURCES = 10_023;

for (const stopping of ['hub', 'edge'] as const) {
  scenario(
    `a stream at the hub gets a burst that is still on a thin leaf link when the ${stopping} stops`,
    { nodes: 1, ...HUB, isTestOnly: true },
    async (stage) => {
      const { world, operator } = stage;
      const sides = { hub: world.node('n1'), edge: startEdge(world, 'west') };
      await createStream(stage, 'S');
      const sender = stage.client('sender', { node: sides.edge, stays: true });
      await stage.eventually('the link is up', async () => (await sender.request('S'))?.status === 0);
      // The burst takes five seconds.
      world.network.path(sides.edge.host, sides.hub.host).bytesPerMs = 100;
      for (let count = 0; count < MESSAGES; count++) sender.publish('S', 'x'.repeat(5000));
      await world.sleep(100);
      const node = sides[stopping];
      node.beginStop('stop');
      await stage.eventually('the server has stopped', () => !node.isRunning);
      node.start();
      const { state } = await stage.eventually('S answers', () => streamInfo(operator.admin, 'S'));
      assert.equal(state.messages, 1 + MESSAGES);
    },
  );
}

scenario(
  'a node that waits for a leaf link at its stop still refuses publishes when its memory runs short',
  { nodes: 3, ...HUB, isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    const stopping = world.node('n1');
    const edge = startEdge(world, 'west', '', [stopping]);
    await createStream(stage, 'S', { num_replicas: 3 });
    const sender = stage.client('sender', { node: edge, stays: true });
    await stage.eventually('the link is up', async () => (await sender.request('S'))?.status === 0);
    const publisher = stage.client('publisher', { node: world.node('n2'), stays: true });
    // The burst takes ten seconds.
    world.network.path(edge.host, stopping.host).bytesPerMs = 50;
    for (let count = 0; count < MESSAGES; count++) sender.publish('S', 'x'.repeat(5000));
    await world.sleep(100);
    stopping.beginStop('stop');
    await world.sleep(4000);
    stopping.isShortOfMemory = true;
    stopping.shortageMiB = 1000;
    await world.sleep(3000);
    const outcome = outcomeOf(await publisher.request('S', 'more'));
    assert.equal(outcome.kind === 'refused' && outcome.error?.err_code, INSUFFICIENT_RESOURCES);
    stopping.isShortOfMemory = false;
    await stage.eventually('the server has stopped', () => !stopping.isRunning);
    stopping.start();
  },
);
