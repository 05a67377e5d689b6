/** Tests restores that an election of the meta leader interrupts, or whose sequences are very high. */
import assert from 'node:assert/strict';
import { LeaderRoute } from '../../../src/jetstream/leader-route.ts';
import { MAX_CHOSEN_SEQ } from '../../../src/stream/index.ts';
import { api, outcomeOf, streamInfo, tryApi } from '../clients/jetstream.ts';
import { Shop } from '../commands/shop.ts';
import { objectsOf } from '../epilogue/server-objects.ts';
import { privateOf } from '../probed.ts';
import { contentOf, createStream, restart, scenario } from '../scenario.ts';
import { allOf } from '../sick/ailments.ts';
import type { Stage } from '../stage.ts';

const TIMED = { nodes: 3, inspected: {}, isTestOnly: true };
const REQUEST = { config: { name: 'COPY', num_replicas: 3 }, state: {} };

/** Backs up a stream, and begins to restore it as COPY at the meta leader. No chunk has been sent yet. */
async function beginRestore(stage: Stage) {
  const { world, operator } = stage;
  await createStream(stage, 'KEPT', { num_replicas: 3 });
  await operator.admin.request('KEPT', 'message');
  const chunks: string[] = [];
  operator.admin.subscribe('chunks', ({ payload }) => chunks.push(payload));
  await api(operator.admin, 'STREAM.SNAPSHOT.KEPT', { deliver_subject: 'chunks' });
  const leader = world.node('n1');
  await api(operator.system, 'META.LEADER.STEPDOWN', { placement: { preferred: leader.name } });
  await world.sleep(1000);

  const sender = stage.client('sender', { node: leader });
  const begun = await api<{ deliver_subject: string }>(sender, 'STREAM.RESTORE.COPY', REQUEST);
  const cutOffLeader = (): (() => void) =>
    allOf(world.nodes.filter((node) => node !== leader).map(({ host }) => world.network.cut(leader.host, host)));
  return { leader, sender, subject: begun!.deliver_subject, chunks, cutOffLeader };
}

scenario(
  'a sender that waits for the end of its restore learns of an election at once',
  { nodes: 3 },
  async (stage) => {
    const { sender, subject, chunks, cutOffLeader } = await beginRestore(stage);
    for (const chunk of chunks.slice(0, -1)) await sender.request(subject, chunk);
    const mend = cutOffLeader();
    const outcome = outcomeOf(await sender.request(subject, '', { timeoutMs: 3000 }));
    assert.equal(outcome.kind === 'refused' && outcome.error?.err_code, 10008);
    mend();
    await stage.eventually(
      'the free name',
      async () => (await tryApi(sender, 'STREAM.RESTORE.COPY', REQUEST)).kind === 'done',
    );
    assert.equal(await streamInfo(sender, 'COPY'), undefined);
  },
);

scenario('a restore that an election ends stops waiting for the leader of its stream', TIMED, async (stage) => {
  const { world, inspector } = stage;
  const { leader, sender, subject, chunks, cutOffLeader } = await beginRestore(stage);
  const route = objectsOf(leader.server!)
    .keys()
    .find((object) => object instanceof LeaderRoute)!;
  const mend = cutOffLeader();
  for (const chunk of chunks) sender.publish(subject, chunk, { reply: sender.newInbox() });
  await world.within(2000, 'the restore fails', () => leader.logged.has('stream.restore_failed'));
  const isDeleted = (): boolean => inspector.replicasOf('COPY').every(({ node }) => node === leader.name);
  await world.within(3000, 'the other nodes delete the stream', isDeleted);
  mend();
  await stage.healthy();
  await world.sleep(2000);
  assert.equal(privateOf(route, '#waitingTasks'), 0);
});

scenario('a stream that has grown beyond the highest first sequence can be restored', { nodes: 1 }, async (stage) => {
  const { admin } = stage.operator;
  await createStream(stage, 'KEPT', { num_replicas: 1, first_seq: MAX_CHOSEN_SEQ });
  for (const payload of ['first', 'second']) await admin.request('KEPT', payload);
  const chunks: string[] = [];
  admin.subscribe('chunks', ({ payload }) => chunks.push(payload));
  await api(admin, 'STREAM.SNAPSHOT.KEPT', { deliver_subject: 'chunks' });
  await stage.eventually('the backup has ended', () => chunks.at(-1) === '');

  const request = { config: { name: 'COPY' }, state: {} };
  const begun = await api<{ deliver_subject: string }>(admin, 'STREAM.RESTORE.COPY', request);
  for (const chunk of chunks) await admin.request(begun!.deliver_subject, chunk);
  assert.deepEqual(await contentOf(stage, 'COPY', 2), [
    [MAX_CHOSEN_SEQ, 'first'],
    [MAX_CHOSEN_SEQ + 1, 'second'],
  ]);
});

for (const nodes of [1, 3]) {
  scenario(
    `a restore that a crash of ${nodes} of ${nodes} nodes has interrupted frees its name`,
    { nodes },
    async (stage) => {
      const config = { name: 'S', num_replicas: nodes };
      assert.ok(await api(stage.operator.admin, 'STREAM.RESTORE.S', { config, state: {} }));
      await restart(stage, stage.world.nodes);
      await createStream(stage, 'S');
    },
  );
}

for (const parts of [1, 2]) {
  scenario(
    `a backup of ${parts} part(s) keeps the ids of removed messages for the rest of their window`,
    { nodes: 3, inspected: {} },
    async (stage) => {
      const { world, operator } = stage;
      const shop = new Shop(stage);
      await shop.create({ S: { subjects: ['s.*'], num_replicas: 3, duplicate_window: 60e9 } });
      /** Returns the sequences of the answers. A duplicate has that of its original. */
      const publish = async (...ids: string[]): Promise<number[]> => {
        const seqs: number[] = [];
        for (const id of ids) {
          const answer = await operator.admin.request(`s.${id.at(-1)}`, id, { headers: { 'Nats-Msg-Id': id } });
          seqs.push((JSON.parse(answer!.payload) as { seq: number }).seq);
        }
        return seqs;
      };
      const ids = ['a', 'b', 'c', 'd', 'purged-e', 'redrive.f', 'g'];
      await publish(...ids);
      if (parts > 1) await shop.run('stream backup S DIR');
      for (const seq of [1, 3, 6, 7]) await api(operator.admin, 'STREAM.MSG.DELETE.S', { seq });
      await api(operator.admin, 'STREAM.PURGE.S', { filter: 's.e' });
      await shop.run('stream backup S DIR --incremental');
      await shop.lose('S');
      await world.sleep(30_000);
      await shop.run('stream restore DIR');
      await restart(stage, world.nodes);
      assert.deepEqual(await contentOf(stage, 'S', 2), [
        [2, 'b'],
        [4, 'd'],
      ]);
      assert.deepEqual(await publish(...ids), [1, 2, 3, 4, 8, 9, 7]);
      await world.sleep(30_000);
      assert.deepEqual(await publish('a', 'g'), [10, 11]);
    },
  );
}

scenario('a backup keeps the ids of a stream whose clock has once jumped', { nodes: 1 }, async (stage) => {
  const { world, operator } = stage;
  const shop = new Shop(stage);
  await shop.create({ S: { subjects: ['s'], max_msgs: 1 } });
  const publish = async (id: string): Promise<string> =>
    (await operator.admin.request('s', id, { headers: { 'Nats-Msg-Id': id } }))!.payload;
  await publish('before');
  world.nodes[0]!.setClock(3_600_000);
  await world.sleep(2000);
  await publish('removed');
  await publish('kept');
  await shop.run('stream backup S DIR');
  await shop.lose('S');
  await shop.run('stream restore DIR');
  assert.match(await publish('removed'), /"duplicate": ?true/);
});

for (const removed of [[], [1], [2], [1, 2]]) {
  scenario(
    `the window passes after a restore of two ids from a clock that was ahead, without the messages [${removed.join()}]`,
    { nodes: 1 },
    async (stage) => {
      const { world, operator } = stage;
      const shop = new Shop(stage);
      await shop.create({ S: { subjects: ['s'], duplicate_window: 20e9 } });
      const isDuplicate = async (id: string): Promise<boolean> =>
        (await operator.admin.request('s', id, { headers: { 'Nats-Msg-Id': id } }))!.payload.includes('"duplicate"');
      world.nodes[0]!.setClock(3_600_000);
      await world.sleep(2000);
      for (const id of ['first', 'second']) await isDuplicate(id);
      world.nodes[0]!.setClock(0);
      await world.sleep(2000);
      for (const seq of removed) await api(operator.admin, 'STREAM.MSG.DELETE.S', { seq, no_erase: true });
      await shop.run('stream backup S DIR');
      await shop.lose('S');
      await shop.run('stream restore DIR');
      assert.deepEqual([await isDuplicate('second'), await isDuplicate('new')], [true, false]);
      await world.sleep(25_000);
      assert.deepEqual([await isDuplicate('second'), await isDuplicate('new')], [false, false]);
    },
  );
}

for (const [usedMiB, takesIds] of [
  [400, true],
  [600, false],
] as const) {
  scenario(
    `a node that uses ${usedMiB} of its 1,024 MiB restores a stream ${takesIds ? 'with' : 'without'} its many ids`,
    { nodes: 1, inspected: {} },
    async (stage) => {
      const shop = new Shop(stage);
      await shop.create({ S: { subjects: ['s'], max_msgs: 1, duplicate_window: 600e9 } });
      const publish = async (number: number): Promise<number> => {
        const headers = { 'Nats-Msg-Id': `${number}`.padStart(1000, '0') };
        const answer = await stage.operator.admin.request('s', `${number}`, { headers });
        return (JSON.parse(answer!.payload) as { seq: number }).seq;
      };
      for (let number = 1; number <= 100; number++) await publish(number);
      await shop.run('stream backup S DIR');
      await shop.lose('S');
      const node = stage.world.nodes[0]!;
      node.shortageMiB = usedMiB;
      node.isShortOfMemory = true;
      await shop.run('stream restore DIR');
      assert.equal(node.logged.has('stream.restoredWithoutIds'), !takesIds);
      assert.deepEqual([await publish(100), await publish(1)], [100, takesIds ? 1 : 101]);
    },
  );
}

scenario(
  'saved ids take no room from the storage limit of a restore',
  { nodes: 1, jetstream: 'max_file_store: 64KB' },
  async (stage) => {
    const shop = new Shop(stage);
    await shop.create({ S: { subjects: ['s'], max_msgs: 1, duplicate_window: 600e9 } });
    const publish = async (number: number): Promise<number> => {
      const headers = { 'Nats-Msg-Id': `${number}`.padStart(1000, '0') };
      return (JSON.parse((await stage.operator.admin.request('s', '', { headers }))!.payload) as { seq: number }).seq;
    };
    for (let number = 1; number <= 100; number++) await publish(number);
    await shop.run('stream backup S DIR');
    await shop.lose('S');
    await shop.run('stream restore DIR');
    assert.equal(await publish(1), 1);
  },
);

scenario(
  'a restore is refused if its last batch exceeds the storage limit',
  { nodes: 1, jetstream: 'max_file_store: 64KB' },
  async (stage) => {
    const shop = new Shop(stage);
    await shop.create({ S: { subjects: ['s'] } });
    for (let number = 0; number < 1000; number++) await stage.operator.admin.request('s', '');
    await shop.run('stream backup S DIR');
    await shop.lose('S');
    await shop.create({ FULL: { subjects: ['full'] } });
    await stage.operator.admin.request('full', 'x'.repeat(40_000));
    await stage.world.sleep(2000);
    assert.match(await shop.run('stream restore DIR', 1), /insufficient resources/);
  },
);
