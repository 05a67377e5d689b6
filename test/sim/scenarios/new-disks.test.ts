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

scenario(
  'a node with a new disk repairs its idle groups again when a second peer tells it of a later loss',
  { nodes: 3 },
  async (stage) => {
    const { world, operator } = stage;
    const [first, second, node] = [world.node('n1'), world.node('n2'), world.node('n3')];
    await createStream(stage, 'IDLE', { num_replicas: 3 });
    await createStream(stage, 'BUSY', { num_replicas: 3 });
    const [leader] = await stage.eventually('BUSY is settled', () => settledMembers(operator.admin, 'BUSY'));
    assert.equal(leader, second.name);
    const writer = stage.client('writer', { node: second, stays: true });
    await writer.connected();
    // Only the second peer hears of the node's last writes, and it is the last to reach the new process.
    const mendFirst = world.network.cut(node.host, first.host);
    const history = new PublishHistory(stage, 'BUSY');
    for (let count = 0; count < 3; count++) await history.publish(writer, 'BUSY');
    await world.sleep(50);
    const mendSecond = world.network.cut(second.host, node.host);
    node.cutPower();
    node.replaceDisk();
    mendFirst();
    node.start();
    await world.sleep(20_000);
    mendSecond();
    await world.sleep(5000);
    assert.equal(world.history.lines().filter((line) => line.includes('n3 node.amnesia')).length, 2);
    await stage.healthy();
  },
);
