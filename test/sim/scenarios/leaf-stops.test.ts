/** Tests that a server that stops first stores the messages that are still on their way over a leaf link. */
import assert from 'node:assert/strict';
import { streamInfo } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import { HUB, startEdge } from '../sites.ts';

const MESSAGES = 100;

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
