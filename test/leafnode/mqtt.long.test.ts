/**
 * Tests devices at a leaf server without JetStream, whose `js_domain` names that of its hub. With the reference server's
 * executable in PEER, that is the leaf as well.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freePorts } from '../harness/free-ports.ts';
import { withServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { join } from '../mqtt/real-device.ts';
import { interested, PEER } from './linked-processes.ts';

const LEAVES = [
  { who: 'Millrace', skip: false },
  { who: 'the reference server', skip: !PEER && 'needs PEER', binary: PEER! },
];

for (const { who, skip, ...executable } of LEAVES) {
  test(
    `devices of a hub and of a leaf with js_domain share stored and retained messages: ${who}`,
    { skip },
    async () => {
      const [port] = await freePorts(1);
      const config = `leafnodes { listen: "127.0.0.1:${port}" }`;
      const leafOptions = {
        ...executable,
        name: 'leaf',
        withoutJetStream: 1,
        mqtt: 'js_domain: hub',
        config: `leafnodes { remotes: [{ url: "nats-leaf://127.0.0.1:${port}" }] }`,
      };
      await withServers({ nodes: 1, name: 'hub', jetstream: 'domain: hub', mqtt: '', config }, (hub) =>
        withServers({ nodes: 1, ...leafOptions }, async (leaf) => {
          await interested(leaf, '$JS.hub.API.>');
          const sides = Object.entries({ leaf: leaf.first, hub: hub.first });
          for (const [side, server] of sides) {
            const { client } = await join(server, `lamp-${side}`);
            await client.subscribeAsync('from/#', { qos: 2 });
            await client.endAsync();
          }
          for (const [side, server] of sides) {
            const { client } = await join(server, `wall-${side}`);
            for (const qos of [1, 2] as const) await client.publishAsync(`from/${side}`, `${qos}`, { qos });
            await client.publishAsync(`kept/${side}`, 'on', { qos: 1, retain: true });
            await client.endAsync();
          }
          for (const [side, server] of sides) {
            const { client, received } = await join(server, `lamp-${side}`);
            await waitFor(`the waiting messages at the ${side}`, () => received.length >= 4);
            assert.deepEqual(received.splice(0).sort(), ['from/hub 1', 'from/hub 2', 'from/leaf 1', 'from/leaf 2']);
            await client.subscribeAsync('kept/#');
            await waitFor(`the retained messages at the ${side}`, () => received.length >= 2);
            assert.deepEqual(received.sort(), ['kept/hub on', 'kept/leaf on']);
            await client.endAsync();
          }
        }),
      );
    },
  );
}
