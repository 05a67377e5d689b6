/** Tests workers while a node returns with an empty disk, and does not know the streams yet. */
import assert from 'node:assert/strict';
import { DefaultConsume } from '../clients/default-consume.ts';
import { fetch, settledMembers } from '../clients/jetstream.ts';
import { createStream, publishAll, scenario } from '../scenario.ts';
import { PublishHistory } from '../workloads/publish-history.ts';

scenario(
  'a waiting worker gets its next message although the leader returns at once with a new disk',
  { nodes: 3 },
  async (stage) => {
    const { world, operator } = stage;
    await createStream(stage, 'JOBS', { num_replicas: 3 });
    await stage.addConsumer('JOBS.work', {});
    const [leader, other] = (
      await stage.eventually('JOBS is settled', () => settledMembers(operator.admin, 'JOBS'))
    ).map((name) => world.node(name));
    const worker = stage.client('worker', { node: other!, stays: true });
    await worker.connected();
    let received = 0;
    new DefaultConsume(world, worker, 'JOBS.work', () => received++);
    await world.sleep(100);
    leader!.kill();
    leader!.replaceDisk();
    leader!.start();
    await stage.healthy();
    await publishAll(stage, new PublishHistory(stage, 'JOBS'), { messages: 1, inFlight: 1 });
    await world.within(1000, 'the worker has the message', () => received === 1);
  },
);

scenario(
  'a pull request that arrives before a node with a new disk knows the streams is served',
  { nodes: 3 },
  async (stage) => {
    const { world } = stage;
    await createStream(stage, 'JOBS', { num_replicas: 3 });
    await stage.addConsumer('JOBS.work', {});
    await publishAll(stage, new PublishHistory(stage, 'JOBS'), { messages: 1, inFlight: 1 });
    const node = world.node('n3');
    node.kill();
    node.replaceDisk();
    node.start();
    const worker = stage.client('worker', { node, stays: true, reconnectMs: 1 });
    assert.equal((await fetch(world, worker, { consumer: 'JOBS.work', batch: 1, expiresMs: 5000 })).length, 1);
  },
);
