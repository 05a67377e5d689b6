/** Tests that a remembered match of the router keeps no receiver in memory after that has ended. */
import assert from 'node:assert/strict';
import { Deliveries } from '../../../src/mqtt/client/deliveries.ts';
import { Device } from '../clients/device.ts';
import { objectsOf } from '../epilogue/server-objects.ts';
import { scenario } from '../scenario.ts';

scenario(
  "the consumer of an absent device doesn't keep its last connection",
  { nodes: 1, mqtt: '', isTestOnly: true },
  async (stage) => {
    const { world } = stage;
    const names = ['a', 'b', 'c', 'd', 'e', 'f'];
    for (const topic of names) {
      let received = 0;
      const device = new Device(world, topic, { version: 5, filters: [{ topic, qos: 1 }], receive: () => received++ });
      await stage.eventually(`${topic} has subscribed`, () => device.isSubscribed);
      device.publish(topic, 'hello', 1, () => undefined);
      await stage.eventually(`${topic} has its message`, () => received > 0);
      device.stop();
    }
    await world.sleep(3000);
    const kept = [...objectsOf(world.nodes[0]!.server!).keys()].filter((object) => object instanceof Deliveries);
    // The router itself may remember the receivers of its latest message.
    assert.ok(kept.length <= 1, `${kept.length} connections are kept`);
  },
);
