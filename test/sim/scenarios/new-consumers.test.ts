/** Publishes that follow the request for a consumer on the same connection, without waiting for its answer. */
import assert from 'node:assert/strict';
import { EARLIER_PUBLISHES_MS } from '../../../src/jetstream/time-limits.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { addConsumer, api, type ConsumerInfo } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';

const STARTS = [
  ['limits', { deliver_policy: 'new' }],
  ['limits', { deliver_policy: 'last' }],
  ['limits', { deliver_policy: 'last_per_subject' }],
  ['interest', { deliver_policy: 'all' }],
] as const;

scenario('a new consumer gets what its connection published after asking for it', { nodes: 3 }, async (stage) => {
  for (const [at, [retention, start]] of STARTS.entries()) {
    const stream = `S${at}`;
    await createStream(stage, stream, { subjects: [`${stream}.*`], num_replicas: 3, retention });
    for (const node of stage.world.nodes) {
      const [client, subject] = [stage.client('asker', { node }), `${stream}.${node.name}`];
      const config = { durable_name: node.name, ack_policy: 'explicit', filter_subject: subject, ...start };
      await client.connected();
      await Promise.all([
        client.request(`${stream}.other`, ''),
        api(client, `CONSUMER.CREATE.${subject}`, { stream_name: stream, config }),
        client.request(subject, 'first'),
        client.request(subject, 'second'),
      ]);
      assert.equal((await api<ConsumerInfo>(client, `CONSUMER.INFO.${subject}`))?.num_pending, 2, subject);
    }
  }
});

scenario('a creation stays behind the deletion that its connection asked for before', { nodes: 3 }, async (stage) => {
  await createStream(stage, 'S', { num_replicas: 3, retention: 'interest' });
  for (const node of stage.world.nodes) {
    const client = stage.client('asker', { node });
    await addConsumer(client, 'S.X', { deliver_policy: 'new', metadata: { 'millrace.rate': '1/s' } });
    await Promise.all([
      addConsumer(client, `S.${node.name}`, {}),
      client.request('S', 'held'),
      api(client, 'CONSUMER.DELETE.S.X'),
      addConsumer(client, 'S.X', { deliver_policy: 'new' }),
      api(client, 'CONSUMER.PAUSE.S.X', { pause_until: '2100-01-01T00:00:00Z' }),
      client.request('S', 'for the new one'),
    ]);
    const info = await api<ConsumerInfo & { paused: boolean; config: { metadata: object } }>(
      client,
      'CONSUMER.INFO.S.X',
    );
    assert.deepEqual([info?.num_pending, info?.paused], [1, true], node.name);
    assert.ok(!('millrace.rate' in info!.config.metadata), 'the deleted consumer passes on no setting');
  }
});

scenario(
  'the calls for one consumer keep their order, whatever each of them waits for',
  { nodes: 3 },
  async (stage) => {
    await createStream(stage, 'S', { num_replicas: 3 });
    const config = { name: 'X', deliver_policy: 'new', ack_policy: 'explicit', inactive_threshold: 3600e9 };
    for (const node of stage.world.nodes) {
      const client = stage.client('asker', { node });
      const create = (subject: string): Promise<unknown> => api(client, subject, { stream_name: 'S', config });
      // A deletion waits for the delivery of a pull request, or for a held publish.
      const delays = [
        () => [client.request('$JS.API.CONSUMER.MSG.NEXT.S.X', '1')],
        () => [addConsumer(client, `S.${node.name}`, { deliver_policy: 'new' }), client.request('S', 'held')],
      ];
      await create('CONSUMER.CREATE.S.X');
      await client.request('S', 'to be pulled');
      for (const subject of ['CONSUMER.CREATE.S.X', 'CONSUMER.CREATE.S']) {
        for (const delay of delays) {
          const answers = await Promise.all([
            ...delay(),
            api(client, 'CONSUMER.DELETE.S.X'),
            create(subject),
            client.request('S', 'for the new one'),
            api(client, 'CONSUMER.RESET.S.X'),
          ]);
          assert.equal((answers.at(-1) as ConsumerInfo | undefined)?.num_pending, 1, `${node.name} ${subject}`);
        }
      }
      const [, , reset] = await Promise.all([
        api(client, 'CONSUMER.DELETE.S.X'),
        create('CONSUMER.CREATE.S.X'),
        api<ConsumerInfo>(client, 'CONSUMER.RESET.S.X'),
      ]);
      assert.equal(reset?.num_pending, 0, node.name);
    }
  },
);

scenario(
  'equal calls of many workers for one consumer take only a few commits',
  { nodes: 3, isTestOnly: true },
  async (stage) => {
    for (const name of ['S', 'CLOCK']) await createStream(stage, name, { num_replicas: 3, retention: 'interest' });
    const workers = Array.from({ length: 100 }, () => stage.client('worker'));
    for (const worker of workers) await worker.connected();
    await Promise.all(workers.flatMap((worker) => [addConsumer(worker, 'S.X', {}), worker.request('S', '')]));
    const clock = { commits: 0, isRunning: true };
    const counting = (async () => {
      for (; clock.isRunning; clock.commits++) await workers[0]!.request('CLOCK', '');
    })();
    await Promise.all(workers.map((worker) => addConsumer(worker, 'S.X', {})));
    const resets = await Promise.all(workers.map((worker) => api<ConsumerInfo>(worker, 'CONSUMER.RESET.S.X')));
    clock.isRunning = false;
    await counting;
    for (const info of resets) assert.equal(info?.num_pending, workers.length);
    assert.ok(clock.commits < workers.length / 3, `the calls took as long as ${clock.commits} commits`);
  },
);

scenario(
  'a long chain of creations and publishes ends soon after calls stop waiting for earlier publishes',
  { nodes: 3, isTestOnly: true, ...THIRD_TIER },
  async (stage) => {
    const client = stage.client('asker');
    await createStream(stage, 'S', { num_replicas: 3 });
    const startMs = stage.world.nowMs;
    const body = { stream_name: 'S', config: { deliver_policy: 'new' } };
    const pair = () => [api(client, 'CONSUMER.CREATE.S', body), client.request('S', '')];
    assert.ok((await Promise.all(Array.from({ length: 300 }, pair).flat())).every(Boolean));
    const tookMs = stage.world.nowMs - startMs;
    assert.ok(tookMs < 1.5 * EARLIER_PUBLISHES_MS, `${tookMs} ms`);
  },
);
