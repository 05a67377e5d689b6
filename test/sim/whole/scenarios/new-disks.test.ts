/** Tests a leader that returns with an empty disk before the other nodes have replaced it. */
import { DefaultConsume } from '../clients/default-consume.ts';
import { settledMembers } from '../clients/jetstream.ts';
import { createStream, publishAll, scenario } from '../scenario.ts';
import { Ledger } from '../workloads/ledger.ts';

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
    await publishAll(stage, new Ledger(stage, 'JOBS'), { messages: 1, inFlight: 1 });
    await world.within(1000, 'the worker has the message', () => received === 1);
  },
);
