/** Tests what a cluster sets aside when rolled-back disks have served before a newer one returned. */
import assert from 'node:assert/strict';
import type { RescueReport } from '../../../src/cluster/index.ts';
import { HOPELESS_READS_MS } from '../../../src/raft/index.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { addConsumer, api, streamInfo } from '../clients/jetstream.ts';
import { COMMAND, day, type Day, LONG_MS } from '../disasters/day.ts';
import { OTHER_ACCOUNT } from '../disasters/disasters.ts';
import { inject, MARK } from '../disk-faults/injection.ts';
import { createStream, restart } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';

const RELAXED = 'sync_interval: "2m"';

/** Plays `newer` on all nodes. Then n1 and n2 go back to their disks from before, and play `older` while n3 is down. */
async function split(day: Day, newer: () => Promise<unknown>, older: () => Promise<unknown>): Promise<void> {
  const [a, b] = day.nodes;
  const disks = [a.volume.copy(), b.volume.copy()];
  await newer();
  await day.stage.world.sleep(1000);
  for (const node of day.nodes) node.kill();
  day.mount([a, b], disks);
  day.start([a, b]);
  await older();
}

/** The number of messages that are set aside, by `<account>/<stream>`. */
async function setAside(day: Day): Promise<Record<string, number>> {
  const all = await day.operator.readSetAside();
  assert.equal(new Set(all.map(({ path }) => path)).size, all.length, 'nothing is set aside twice');
  return Object.fromEntries(all.map(({ path, payloads }) => [path, payloads.length]));
}

async function payloadsOf(day: Day, client: Client, stream: string): Promise<string[]> {
  return [...(await day.ledger.contentOf(client, stream)).values()];
}

for (const jetstream of ['', RELAXED]) {
  const who = jetstream === RELAXED ? 'by itself' : 'by a command, as its dry run says';
  day(
    `two histories give one number to streams of two accounts: the cluster sets one aside ${who}`,
    { jetstream, accounts: OTHER_ACCOUNT, ...(jetstream === '' && THIRD_TIER) },
    async (day) => {
      const { stage, operator } = day;
      const [a, , newest] = day.nodes;
      const other = stage.client('other', { user: 'other' });
      await day.create('S', 10);
      await split(
        day,
        () => day.fill('S', 20).then(() => day.create('SALARIES', 7)),
        async () => {
          await createStream(stage, 'WEATHER', { num_replicas: 2 }, other);
          await day.fill('WEATHER', 2, other);
          await day.fill('S', 1);
        },
      );
      newest.start();
      if (jetstream !== RELAXED) {
        await stage.world.sleep(5000);
        assert.match((await operator.health(a))!, /another history on n3\); run/);
        await stage.world.sleep(LONG_MS);
        assert.equal(day.hasLogged('rescue.begun'), false);
        const plan = (await operator.request(a)) as RescueReport;
        const sides = plan.losses.map(({ stream, node, messages, setAside: count, continuing }) => {
          return [stream, node, messages, count, continuing?.messages];
        });
        assert.deepEqual(sides, [
          ['SALARIES', 'n3', 7, 7, undefined],
          ['S', 'n3', 30, 20, 11],
        ]);
        assert.deepEqual((await day.rescue(a)).losses, plan.losses);
      }
      await stage.eventually('the rescue', () => day.hasLogged('cluster.rescued'));
      await day.healthy();
      assert.deepEqual(await setAside(day), { 'APP/SALARIES': 7, 'APP/S': 20 });
      await stage.eventually('WEATHER gets a third replica', async () => {
        const info = await streamInfo(other, 'WEATHER');
        return info && api(other, 'STREAM.UPDATE.WEATHER', { ...info.config, num_replicas: 3 });
      });
      await stage.eventually('the replicas agree', () => stage.operator.replicasAgree());
      assert.match((await payloadsOf(day, other, 'WEATHER')).join(''), /^(<OTHER\/WEATHER\/\d+>){2}$/);
      day.cutPower([newest]);
      newest.start();
      await day.healthy();
      assert.deepEqual([await day.count('S'), await setAside(day)], [11, { 'APP/SALARIES': 7, 'APP/S': 20 }]);
    },
  );
}

day(
  'with relaxed syncs, old disks that have stored nothing give way to the newer one',
  { jetstream: RELAXED },
  async (day) => {
    await day.create('S', 10);
    await split(
      day,
      () => day.fill('S', 20),
      () => day.stage.eventually('S has a leader', async () => (await streamInfo(day.client, 'S'))?.cluster?.leader),
    );
    day.nodes[2].start();
    await day.stage.eventually('the rescue', () => day.hasLogged('cluster.rescued'));
    await day.healthy();
    assert.deepEqual([await day.count('S'), await setAside(day)], [30, {}]);
  },
);

day(
  'a single newer message is set aside, although the cluster was idle after it',
  { jetstream: RELAXED },
  async (day) => {
    await day.create('S', 10);
    await split(
      day,
      () => day.fill('S', 1),
      () => day.fill('S', 1),
    );
    day.nodes[2].start();
    await day.stage.eventually('the rescue', () => day.hasLogged('cluster.rescued'));
    await day.healthy();
    assert.deepEqual(await setAside(day), { 'APP/S': 1 });
  },
);

day('a stream that the old disks have deleted is set aside, with the messages that they never had', {}, async (day) => {
  await day.create('S', 10);
  await split(
    day,
    () => day.fill('S', 20),
    () => day.stage.eventually('S is deleted', () => api(day.client, 'STREAM.DELETE.S')),
  );
  day.nodes[2].start();
  await day.stage.eventually('the rescue', () => day.hasLogged('cluster.rescued'));
  await day.healthy();
  assert.deepEqual(await setAside(day), { 'APP/S': 30 });
});

day(
  'old disks that have outgrown their lost writes, and were restarted, are still found out',
  THIRD_TIER,
  async (day) => {
    const [a, b, newest] = day.nodes;
    await day.create('S', 10);
    await split(
      day,
      () => day.fill('S', 3),
      () => day.fill('S', 40),
    );
    day.cutPower([a, b]);
    day.start([a, b]);
    await day.fill('S', 1);
    newest.start();
    await day.healthSays(a, /another history on n3/);
    await day.rescue(a);
    await day.healthy();
    assert.deepEqual([await day.count('S'), await setAside(day)], [51, { 'APP/S': 3 }]);
  },
);

day('the jobs of a queue are set aside, although the other history has done all of its own', {}, async (day) => {
  const { stage, client } = day;
  await day.create('S', 10, { retention: 'workqueue' });
  await stage.eventually('the consumer exists', () => addConsumer(client, 'S.w', {}));
  await stage.world.sleep(1000);
  await split(
    day,
    () => day.fill('S', 5),
    async () => {
      await day.fill('S', 20);
      await stage.eventually('S is purged', () => api(client, 'STREAM.PURGE.S'));
    },
  );
  day.nodes[2].start();
  await day.healthSays(day.nodes[0], COMMAND);
  await day.rescue(day.nodes[0]);
  // No message is left that proves the first ten to be shared.
  assert.deepEqual(await setAside(day), { 'APP/S': 15 });
});

day(
  'a replica whose old disk believes itself alone gives way to those that the stream has got since',
  { nodes: 5, ...THIRD_TIER },
  async (day) => {
    const { stage, client } = day;
    const [only] = (await day.create('S', 10, { num_replicas: 1 })) as [ServerNode];
    const [newer, old] = [
      day.nodes.filter((node) => node !== only).slice(0, 2),
      day.nodes
        .filter((node) => node !== only)
        .slice(2)
        .concat(only),
    ];
    const disks = old.map(({ volume }) => volume.copy());
    await api(client, 'STREAM.UPDATE.S', { ...(await streamInfo(client, 'S'))!.config, num_replicas: 5 });
    await day.members('S');
    await day.fill('S', 5);
    day.cutPower();
    day.mount(old, disks);
    day.start(old);
    await day.fill('S', 2);
    day.start(newer);
    await stage.eventually('the rescue', () => day.hasLogged('cluster.rescued'));
    await day.healthy();
    assert.deepEqual([await day.count('S'), await setAside(day)], [15, { 'APP/S': 12 }]);
  },
);

for (const isRestarted of [false, true]) {
  const old = isRestarted ? 'old disks that were restarted' : 'old disks';
  day(
    `${old} set their history aside if the members that came later need no rescue`,
    { nodes: 5, ...THIRD_TIER },
    async (day) => {
      const { stage, client } = day;
      const pair = (await day.create('S', 10)).slice(0, 2);
      const others = day.nodes.filter((node) => !pair.includes(node));
      // After a planned stop, a node knows its streams without a meta leader.
      for (const node of pair) node.beginStop('stop');
      await stage.eventually('both have stopped', () => pair.every((node) => !node.isRunning));
      const disks = pair.map(({ volume }) => volume.copy());
      day.start(pair);
      await day.healthy();
      await api(client, 'STREAM.UPDATE.S', { ...(await streamInfo(client, 'S'))!.config, num_replicas: 5 });
      await day.members('S');
      await day.fill('S', 5);
      day.cutPower();
      day.mount(pair, disks);
      day.start(pair);
      await day.fill('S', 2);
      if (isRestarted) day.cutPower(pair);
      day.start(isRestarted ? day.nodes : others);
      await day.healthy();
      await stage.eventually('the replicas agree', () => stage.operator.replicasAgree());
      const kept = (await day.operator.readSetAside()).map(({ payloads }) => payloads.length);
      assert.deepEqual([await day.count('S'), kept, day.hasLogged('rescue.begun')], [15, [2, 2], false]);
    },
  );
}

day(
  'an old disk gives up its catalogue if the nodes that stayed need no rescue',
  { nodes: 5, ...THIRD_TIER },
  async (day) => {
    const { stage } = day;
    const [old, newer] = [day.nodes.slice(0, 3), day.nodes.slice(3)];
    const removed = old.slice(1);
    await day.create('S', 3);
    const disks = old.map(({ volume }) => volume.copy());
    for (const node of removed) {
      node.kill();
      await stage.eventually(`${node.name} is removed`, () =>
        api(stage.operator.system, 'SERVER.REMOVE', { peer: node.name }),
      );
      await stage.world.sleep(5000);
    }
    await day.fill('S', 2);
    day.cutPower();
    day.mount(old, disks);
    day.start(old);
    await day.create('LATE', 4);
    day.cutPower(removed);
    for (const node of removed) day.operator.gone.add(node);
    day.start(newer);
    await stage.eventually('the catalogue is given up', () => old[0]!.logged.has('group.discarded'));
    await day.healthy();
    assert.deepEqual([await day.count('S'), await setAside(day)], [5, { 'APP/LATE': 4 }]);
    assert.equal(day.hasLogged('rescue.begun'), false);
  },
);

day(
  'without room to set messages aside, the rescue waits for a person',
  { jetstream: RELAXED, ...THIRD_TIER },
  async (day) => {
    const [a, , newest] = day.nodes;
    await day.create('S', 10);
    await split(
      day,
      () => day.fill('S', 20),
      () => day.fill('S', 1),
    );
    newest.volume.foreignBytes = newest.volume.freeBytes - 24 * 2 ** 20;
    newest.start();
    await day.stage.world.sleep(2 * LONG_MS);
    for (const node of day.nodes) await day.healthSays(node, /n3 lacks \d+ bytes to set aside/);
    const [, lacking] = /n3 lacks (\d+) bytes/.exec((await day.operator.request(a, [])) as string)!;
    assert.deepEqual([day.hasLogged('rescue.begun'), (await day.ledger.heldBy('n3', newest.volume)).size], [false, 30]);
    // The node's own files grow a little meanwhile.
    newest.volume.foreignBytes -= Number(lacking) + 2 ** 16;
    await day.stage.world.sleep(LONG_MS);
    await day.healthy();
    assert.deepEqual(await setAside(day), { 'APP/S': 20 });
  },
);

day(
  'a source takes no message twice, although its origin forks a hundred times while it is away',
  { nodes: 1, jetstream: RELAXED, ...THIRD_TIER },
  async (day) => {
    const { ledger, client } = day;
    const [only] = day.nodes;
    await createStream(day.stage, 'S');
    await day.fill('S', 5);
    const known = [[(await ledger.lineageOf(client, 'S')).identity, 5] as const] as (readonly [string, number])[];
    for (let crash = 1, stored = 5; crash <= 100; crash++) {
      only.kill();
      only.start();
      const { identity } = await ledger.lineageOf(client, 'S');
      if (crash % 2 === 0) await day.fill('S', 1).then(() => stored++);
      if (crash < 4) known.push([identity, stored]);
    }
    for (const [identity, stored] of known)
      assert.equal((await ledger.lineageOf(client, 'S', identity)).sharedSeq, stored);
  },
);

/** Publishes messages that are large enough to stay in the log files. A fault will hit the one at position `hit`. */
async function publishLarge({ stage, client }: Day, stream: string, hit: number): Promise<string[]> {
  const names = ['a', 'b', 'c', 'd'];
  for (const [at, name] of names.entries()) await client.request(stream, name.padEnd(6000) + (at === hit ? MARK : ''));
  await stage.world.sleep(500);
  return names;
}

/** Ends the read errors, and returns the names of the large messages that are set aside once they have been read. */
async function largeSetAside(day: Day): Promise<string[]> {
  for (const { volume } of day.nodes) volume.readFaults.clear();
  await day.stage.world.sleep(LONG_MS);
  const payloads = (await day.operator.readSetAside()).flatMap((each) => each.payloads);
  return payloads.flatMap((payload) => (payload.length >= 6000 ? [payload[0]!] : [])).sort();
}

for (const [place, stream, hit, fault, tier] of [
  ['at its beginning', 'S', 0, 'lasting error', {}],
  ['in its middle', 'S', 1, 'lasting error', {}],
  ['in a stream of its own', 'T', 1, 'lasting error', THIRD_TIER],
  ['at its beginning', 'S', 0, 'flip', THIRD_TIER],
  ['in a stream of its own', 'T', 1, 'flip', THIRD_TIER],
] as const) {
  day(`a history with a bad record (${fault}) ${place} is set aside`, { isTestOnly: true, ...tier }, async (day) => {
    const [a, , newest] = day.nodes;
    let names: string[] = [];
    await day.create('S', 3);
    await split(
      day,
      async () => {
        await createStream(day.stage, stream, { num_replicas: 3 });
        names = await publishLarge(day, stream, hit);
        await restart(day.stage, [newest]);
      },
      () => day.create('U', 1, { num_replicas: 2 }).then(() => day.fill('S', 10)),
    );
    inject(newest.volume, { target: 'tail', fault }, 0);
    newest.start();
    await day.stage.world.sleep(LONG_MS);
    await day.rescue(a);
    await day.healthy();
    assert.deepEqual(await largeSetAside(day), fault === 'flip' ? names.toSpliced(hit, 1) : names);
  });
}

day(
  'an old disk with a bad record sets its history aside, and follows the members that came later',
  { nodes: 5, isTestOnly: true, ...THIRD_TIER },
  async (day) => {
    const { stage, client } = day;
    const pair = (await day.create('S', 10)).slice(0, 2);
    for (const node of pair) node.beginStop('stop');
    await stage.eventually('both have stopped', () => pair.every((node) => !node.isRunning));
    const disks = pair.map(({ volume }) => volume.copy());
    day.start(pair);
    await day.healthy();
    await api(client, 'STREAM.UPDATE.S', { ...(await streamInfo(client, 'S'))!.config, num_replicas: 5 });
    await day.members('S');
    day.cutPower();
    day.mount(pair, disks);
    day.start(pair);
    await day.fill('S', 1);
    const names = await publishLarge(day, 'S', 1);
    day.cutPower(pair);
    day.start(pair);
    await day.fill('S', 1);
    day.cutPower(pair);
    inject(pair[0]!.volume, { target: 'tail', fault: 'lasting error' }, 0);
    day.start();
    await stage.world.sleep(HOPELESS_READS_MS + LONG_MS);
    await day.healthy();
    assert.deepEqual(await largeSetAside(day), [...names, ...names].sort());
  },
);
