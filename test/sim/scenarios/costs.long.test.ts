/**
 * Holds the servers to what the manual says about their use of disks and links. A mistake there changes no answer, and
 * the simulated machines count exactly what a benchmark could only estimate.
 */
import assert from 'node:assert/strict';
import { addConsumer, api, fetch, readStream, settledMembers } from '../clients/jetstream.ts';
import { withoutThreadPool } from '../machine/thread-pool.ts';
import { createStream, restart, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const KIB = 1024;

/** Sums over all nodes. `packets` and `sentBytes` are those between nodes. */
type Use = Record<'ms' | 'writes' | 'writtenBytes' | 'reads' | 'packets' | 'sentBytes', number>;

function useOf({ world: { nodes, network, nowMs } }: Stage): Use {
  const use = { ms: nowMs, writes: 0, writtenBytes: 0, reads: 0, packets: 0, sentBytes: 0 };
  for (const { volume, host } of nodes) {
    for (const name of ['writes', 'writtenBytes', 'reads'] as const) use[name] += volume[name];
    for (const peer of nodes)
      for (const name of ['packets', 'sentBytes'] as const) use[name] += network.path(host, peer.host)[name];
  }
  return use;
}

/** Repeats `step`, which may use `budget` on average. */
async function assertCost(
  stage: Stage,
  what: string,
  times: number,
  budget: Partial<Use>,
  step: () => Promise<unknown>,
) {
  const before = useOf(stage);
  for (let left = times; left > 0; left--) await step();
  const after = useOf(stage);
  for (const [name, most] of Object.entries(budget) as [keyof Use, number][]) {
    const used = (after[name] - before[name]) / times;
    assert.ok(used <= most, `${what} takes ${used.toFixed(1)} ${name}, and may take ${most}`);
  }
}

/** Creates the stream S, and clients at its leader and at a follower. */
async function castOf(stage: Stage, config: object = {}) {
  await stage.addStream('S', { subjects: ['s.*'], allow_direct: true, ...config });
  const members = await stage.eventually('S is settled', () => settledMembers(stage.operator.admin, 'S'));
  const [leader, follower, third] = members.map((name) => stage.world.node(name));
  const [near, far] = [stage.client('near', { node: leader! }), stage.client('far', { node: follower! })];
  const burst = (messages: number, bytes: number, subject = 's.a') =>
    Promise.all(Array.from({ length: messages }, () => near.request(subject, 'x'.repeat(bytes))));
  await stage.world.sleep(1500);
  return { near, far, third: third!, burst };
}

scenario('messages share their writes and packets, and idle streams need neither', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  const { near, far, burst } = await castOf(stage);
  await assertCost(stage, 'a lone publish', 60, { ms: 2.5, writes: 3.3, packets: 7, sentBytes: 500 }, () =>
    near.request('s.a', 'x'),
  );
  await assertCost(stage, 'a forwarded publish', 60, { ms: 3, writes: 3.3, packets: 9.5, sentBytes: 600 }, () =>
    far.request('s.a', 'x'),
  );
  await assertCost(stage, 'a burst', 20, { ms: 4.5, writes: 7, packets: 13, sentBytes: 9000 }, () => burst(30, 100));
  await assertCost(stage, 'a get at the leader', 60, { ms: 0.6, writes: 0.2, reads: 0, packets: 0.5 }, () =>
    api(near, 'STREAM.MSG.GET.S', { seq: 1 }),
  );
  await assertCost(stage, 'a direct get', 60, { ms: 0.6, writes: 0.2, reads: 0, packets: 0.5 }, () =>
    far.request('$JS.API.DIRECT.GET.S.s.a', ''),
  );
  await addConsumer(far, 'S.C', {});
  await assertCost(
    stage,
    'a pull with its acks',
    30,
    { ms: 1.5, writes: 1, reads: 0, packets: 20, sentBytes: 6000 },
    async () => {
      for (const { reply } of await fetch(world, far, { consumer: 'S.C', batch: 20, expiresMs: 1000 }))
        far.publish(reply);
    },
  );
  await assertCost(stage, 'a confirmed job', 40, { ms: 4.5, writes: 4, packets: 16 }, async () => {
    const [job] = await fetch(world, far, { consumer: 'S.C', batch: 1, expiresMs: 1000 });
    await far.request(job!.reply, '+ACK');
  });
  for (const name of 'ABCDEF') await createStream(stage, name, { num_replicas: 3 });
  await world.sleep(5000);
  await assertCost(stage, 'an idle second', 3, { writes: 0, reads: 0, packets: 66, sentBytes: 2000 }, () =>
    world.sleep(1000),
  );
});

scenario(
  'a flood is written once, and a follower gets only what it has missed',
  { nodes: 3, inspected: { afterEntries: 10, trailingEntries: 2 } },
  async (stage) => {
    const { near, third, burst } = await castOf(stage);
    await assertCost(
      stage,
      '100 KiB of a flood',
      30,
      { ms: 6, writtenBytes: 400 * KIB, reads: 0, sentBytes: 210 * KIB },
      () => burst(5, 20 * KIB),
    );
    third.kill();
    for (let left = 50; left > 0; left--) await burst(1, 2 * KIB).then(() => stage.world.sleep(40));
    await assertCost(stage, 'catching up on 100 KiB', 1, { ms: 1500, sentBytes: 1000 * KIB }, () =>
      restart(stage, [third]),
    );
    await assertCost(
      stage,
      'a restart of all nodes',
      1,
      { ms: 2500, writtenBytes: 1500 * KIB, sentBytes: 300 * KIB },
      () => restart(stage, stage.world.nodes),
    );
    await assertCost(stage, 'a replay', 1, { ms: 10, reads: 150 }, () =>
      stage.eventually('S is read', () => readStream(stage.world, near, 'S')),
    );
  },
);

for (const [how, config, call, request] of [
  ['a limit', { max_msgs_per_subject: 2 }, 'INFO', {}],
  ['expiry', { max_age: 2e9, duplicate_window: 1e9 }, 'INFO', {}],
  ['compression', { compression: 's2' }, 'INFO', {}],
  ['a purge', {}, 'PURGE', { filter: 's.a' }],
  ['a deletion', {}, 'DELETE', undefined],
] as const) {
  scenario(`the disk gives back the room that is freed by ${how}`, { nodes: 1 }, (stage) =>
    withoutThreadPool(stage.random, async () => {
      const { world, operator } = stage;
      const { root } = world.nodes[0]!.volume;
      await createStream(stage, 'S', { subjects: ['s.*'], ...config });
      // The node creates its reserve meanwhile.
      await world.sleep(3000);
      const emptyBytes = root.bytes;
      // A small message that stays shares its record with each large one.
      for (let round = 0; round < 120; round++)
        await Promise.all([
          operator.admin.request(`s.${round}`, 'x'),
          operator.admin.request('s.a', 'x'.repeat(100 * KIB)),
        ]);
      assert.ok(await api(operator.admin, `STREAM.${call}.S`, request));
      await world.within(30_000, 'the room is free', () => root.bytes - emptyBytes < 2048 * KIB);
    }),
  );
}
