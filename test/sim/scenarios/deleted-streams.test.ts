/** Tests that the data of a deleted stream leaves the disk of a node that ends during the deletion. */
import assert from 'node:assert/strict';
import { META_GROUP } from '../../../src/raft/index.ts';
import { api } from '../clients/jetstream.ts';
import { createStream, publishAll, scenario } from '../scenario.ts';
import { PublishHistory } from '../workloads/publish-history.ts';

/** The node needs several batches to delete this many records. */
const MESSAGES = 1600;

for (const nodes of [1, 3]) {
  for (const end of ['stop', 'crash']) {
    scenario(`a deletion goes on after a ${end}, with R${nodes}`, { nodes, inspected: {} }, async (stage) => {
      const { world, operator, inspector } = stage;
      const node = world.nodes.findLast((each) => each !== operator.admin.node) ?? operator.admin.node;
      await createStream(stage, 'S', { num_replicas: nodes });
      await publishAll(stage, new PublishHistory(stage, 'S'), { messages: MESSAGES, inFlight: 1 });
      const { host } = inspector.processes.find(({ process }) => process.host === node.host)!;
      const handle = [...host.groups()].find(({ id }) => id !== META_GROUP)!;

      node.volume.syncMs = 1000;
      void api(operator.admin, 'STREAM.DELETE.S');
      await world.within(10_000, 'the deletion begins', () => host.nameOf(handle.id) === undefined, 1);
      if (end === 'stop') node.beginStop('stop');
      else node.kill();
      await world.within(30_000, 'the node ends', () => !node.isRunning);
      assert.ok(host.isStored(handle.id));
      assert.ok(!node.logged.has('stream.notOpened'));

      node.volume.syncMs = 1;
      node.start();
      await stage.healthy();
      await stage.eventually('the data is gone', () =>
        inspector.processes.every((each) => !each.host.isStored(handle.id)),
      );
    });
  }
}
