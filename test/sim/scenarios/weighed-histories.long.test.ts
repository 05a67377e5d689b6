/** Tests which history a rescue continues, and that the catalogue then has the configuration of that history. */
import assert from 'node:assert/strict';
import { ackConfirmed, addConsumer, api, fetch, streamInfo } from '../clients/jetstream.ts';
import { day, type Day } from '../disasters/day.ts';
import { createStream } from '../scenario.ts';

const RELAXED = { jetstream: 'sync_interval: "2m"' };

/** Plays `newer` on all nodes, and `older` on the earlier disks of n1 and n2. Then n3 returns, and the rescue runs. */
async function rescueAfter(
  day: Day,
  newer: () => Promise<unknown>,
  older: () => Promise<unknown>,
  isByCommand = false,
): Promise<void> {
  const [a, b, c] = day.nodes;
  await day.stage.world.sleep(1000);
  const disks = [a.volume.copy(), b.volume.copy()];
  await newer();
  await day.stage.world.sleep(1000);
  for (const node of day.nodes) node.kill();
  day.mount([a, b], disks);
  day.start([a, b]);
  await older();
  c.start();
  if (isByCommand) await day.healthSays(a, /another history/).then(() => day.rescue(a));
  await day.stage.eventually('the rescue', () => day.hasLogged('cluster.rescued'));
  await day.healthy();
}

function edit({ stage, client }: Day, change: object): Promise<object> {
  return stage.eventually('the edit', async () => {
    const info = await streamInfo(client, 'S');
    return info && api(client, 'STREAM.UPDATE.S', { ...info.config, ...change });
  });
}

for (const acks of [false, true]) {
  const outcome = acks ? 'but a confirmed ack does' : 'and the newer disk continues';
  day(`deliveries, readers and expiry make no history of their own, ${outcome}`, RELAXED, async (day) => {
    const { stage, client } = day;
    await day.create('S', 10);
    await edit(day, { allow_msg_ttl: true });
    await client.request('S', 'brief', { headers: { 'Nats-TTL': '6s' } });
    await addConsumer(client, 'S.worker', {});
    await rescueAfter(
      day,
      () => day.fill('S', 20),
      async () => {
        await stage.eventually('the worker declares its consumer', () => addConsumer(client, 'S.worker', {}));
        const [job] = await fetch(stage.world, client, { consumer: 'S.worker', batch: 1, expiresMs: 1000 });
        assert.ok(job !== undefined && (!acks || (await ackConfirmed(client, job))));
        const body = { stream_name: 'S', config: { name: 'reader', ack_policy: 'none' } };
        assert.ok(await api(client, 'CONSUMER.CREATE.S.reader', body));
        await fetch(stage.world, client, { consumer: 'S.reader', batch: 5, expiresMs: 1000 });
        assert.ok(await api(client, 'CONSUMER.DELETE.S.reader'));
        await stage.eventually('the expiry', async () => (await streamInfo(client, 'S'))?.state.messages === 10);
      },
    );
    const setAside = (await day.operator.readSetAside()).flatMap(({ payloads }) => payloads).length;
    assert.deepEqual([await day.count('S'), setAside >= 20], acks ? [10, true] : [30, false]);
  });
}

day('a purge of nothing on old disks does not outweigh the messages of a newer one', RELAXED, async (day) => {
  const old = day.nodes.slice(0, 2);
  await day.create('S', 10);
  await rescueAfter(
    day,
    () => day.fill('S', 20),
    async () => {
      await day.stage.eventually('S has a leader', () => streamInfo(day.client, 'S'));
      assert.ok(await api(day.client, 'STREAM.PURGE.S', { filter: 'other' }));
      await Promise.all(old.map((node) => day.stop(node)));
      day.start(old);
      await day.stage.eventually('S has a leader', () => streamInfo(day.client, 'S'));
    },
    true,
  );
  assert.equal(await day.count('S'), 30);
});

for (const taken of ['OTHER', 'later']) {
  const subjects = taken === 'later' ? ['S'] : ['S', 'later'];
  day(
    `the catalogue adopts the edits of a stream's history, with the subjects ${subjects.join()}`,
    RELAXED,
    async (day) => {
      const { stage, client } = day;
      await day.create('S', 10);
      await edit(day, { max_msgs: 10 });
      await rescueAfter(
        day,
        async () => {
          for (const change of [{ max_msgs: 50 }, { max_msgs: -1 }, { subjects: ['S', 'later'] }])
            await edit(day, change);
          await day.fill('S', 20);
        },
        () => createStream(stage, taken, { num_replicas: 2 }),
      );
      await stage.eventually('one configuration', () => stage.operator.replicasAgree());
      await edit(day, { description: 'edited' });
      const { config } = (await api<{ config: Record<string, unknown> }>(client, 'STREAM.INFO.S'))!;
      assert.deepEqual([config['description'], config['max_msgs'], config['subjects']], ['edited', -1, subjects]);
      assert.equal(await day.count('S'), 30);
      assert.equal((await client.request('later', 'stored'))?.status, 0);
    },
  );
}

for (const use of ['read', 'acknowledged', 'stored']) {
  day(
    `old disks that were restarted continue only if clients have done more than read: they have ${use}`,
    RELAXED,
    async (day) => {
      const { stage, client } = day;
      const old = day.nodes.slice(0, 2);
      await day.create('S', 10);
      await addConsumer(client, 'S.worker', {});
      await rescueAfter(
        day,
        () => day.fill('S', 20),
        async () => {
          const take = async () =>
            (await fetch(stage.world, client, { consumer: 'S.worker', batch: 1, expiresMs: 1000 }))[0];
          const job = await stage.eventually('a job', take);
          if (use === 'acknowledged') assert.ok(await ackConfirmed(client, job));
          if (use === 'stored') await day.fill('S', 1);
          for (const node of old) node.beginStop('stop');
          await stage.eventually('both have stopped', () => old.every((node) => !node.isRunning));
          day.start(old);
          await stage.eventually('S serves', async () => (await streamInfo(client, 'S'))?.cluster?.leader);
        },
        true,
      );
      assert.equal(await day.count('S'), { read: 30, acknowledged: 10, stored: 11 }[use]);
    },
  );
}
