/** Calls that are held up on their way to the leader, while other clients carry on. */
import assert from 'node:assert/strict';
import { META_GROUP } from '../../../src/raft/index.ts';
import { api, storedPayloads, streamInfo } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';

/** Longer than a client waits for an answer. */
const HELD_UP_MS = 6000;

for (const call of ['PURGE', 'DELETE']) {
  for (const cause of ['a link', 'a frozen node']) {
    const title = `a STREAM.${call} that ${cause} holds up spares the messages that follow its timeout`;
    scenario(title, { nodes: 3, inspected: {} }, async (stage) => {
      const { world, operator, inspector } = stage;
      await createStream(stage, 'S', { num_replicas: 3 });
      const leader =
        call === 'PURGE'
          ? world.node((await streamInfo(operator.admin, 'S'))!.cluster!.leader!)
          : world.node(inspector.processes[0]!.host.group(META_GROUP)!.status.leader!);
      const own = world.nodes.find((node) => node !== leader)!;
      const caller = stage.client('caller', { node: own, stays: true });
      const publisher = stage.client('publisher', { node: leader, stays: true });
      await Promise.all([caller.connected(), publisher.connected(), world.sleep(500)]);

      const mend = cause === 'a link' ? world.network.cut(own.host, leader.host) : undefined;
      if (mend === undefined) own.freeze(HELD_UP_MS);
      void api(caller, `STREAM.${call}.S`);
      await world.sleep(HELD_UP_MS - 500);
      assert.match((await publisher.request('S', 'later'))!.payload, /"seq":1/);
      mend?.();
      await world.sleep(HELD_UP_MS);
      assert.deepEqual(await storedPayloads(publisher, 'S'), ['later']);
    });
  }
}
