/** Tests edits of sources, their consumers at queues, and origins that go back. */
import assert from 'node:assert/strict';
import { ConsumerNames } from '../../../src/sourcing/consumer-names.ts';
import { LEVEL_OF } from '../../../src/stream/index.ts';
import { SECOND_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { api, outcomeOf, storedPayloads, streamInfo } from '../clients/jetstream.ts';
import { Shop } from '../commands/shop.ts';
import { faulty, withAllFaulty, withFaulty } from '../faulty.ts';
import { holdLevelBack } from '../rare/older-level.ts';
import { createStream, restart, restartLeader, scenario } from '../scenario.ts';
import { HUB, originIn, startEdge } from '../sites.ts';
import type { Stage } from '../stage.ts';

/** Within this time, a copy finds its origin, and confirms what it has stored. */
const SETTLED_MS = 4000;
const ORIGIN = { subjects: ['A.>'] };

const from = (more: object = {}): object => ({ sources: [{ name: 'A', ...more }] });

/** Each subject is also the payload. */
async function publish({ operator, world }: Stage, ...subjects: string[]): Promise<void> {
  for (const subject of subjects) assert.equal(outcomeOf(await operator.admin.request(subject, subject)).kind, 'done');
  await world.sleep(SETTLED_MS);
}

function edit(stage: Stage, changes: object, client = stage.operator.admin): Promise<unknown> {
  return stage.eventually('T is edited', async () => {
    const info = await streamInfo(client, 'T');
    return info && api(client, 'STREAM.UPDATE.T', { ...info.config, ...changes });
  });
}

async function assertHolds(stage: Stage, expected: string, client = stage.operator.admin): Promise<void> {
  await stage.world.sleep(SETTLED_MS);
  assert.equal((await storedPayloads(client, 'T')).join(' '), expected);
}

async function consumersOfA(client: Client): Promise<string[]> {
  return (await api<{ consumers: string[] }>(client, 'CONSUMER.NAMES.A'))!.consumers;
}

for (const retention of ['interest', 'workqueue']) {
  scenario(
    `a full stream gets what its ${retention} origin has kept, through edits, a close and changes of leader`,
    { nodes: 3, ...(retention === 'workqueue' && SECOND_TIER) },
    async (stage) => {
      await createStream(stage, 'A', { ...ORIGIN, retention, num_replicas: 3 });
      const full = { max_msgs: 1, discard: 'new', num_replicas: 3 };
      await createStream(stage, 'T', { ...full, ...from({ filter_subject: 'A.x.>' }) });
      await publish(stage);
      await publish(stage, 'A.x.1', 'A.x.2', 'A.x.3');
      await edit(stage, from({ filter_subject: 'A.*.*' }));
      await edit(stage, from());
      await restartLeader(stage, 'T');
      await edit(stage, { subject_transform: { src: 'A.>', dest: 'B.>' } });
      await publish(stage, 'A.x.4');
      const shop = new Shop(stage);
      await shop.run('stream close T');
      await publish(stage, 'A.y.5');
      await shop.run('stream reopen T');
      await edit(stage, { max_msgs: -1 });
      await assertHolds(stage, 'A.x.1 A.x.2 A.x.3 A.x.4 A.y.5');
      assert.equal((await consumersOfA(stage.operator.admin)).length, 1);
      await edit(stage, { sources: [], subjects: ['T'] });
      await stage.eventually(
        'no consumer is left',
        async () => (await consumersOfA(stage.operator.admin)).length === 0,
      );
    },
  );
}

scenario(
  'a close leaves a lagging source of an interest stream open, and a backup keeps the messages of a closed one',
  { nodes: 1 },
  async (stage) => {
    const shop = new Shop(stage);
    await shop.create({
      A: { ...ORIGIN, retention: 'workqueue' },
      B: { ...from(), retention: 'interest' },
      T: { sources: [{ name: 'B' }], max_msgs: 1, discard: 'new' },
    });
    await publish(stage);
    await publish(stage, 'A.1');
    await publish(stage, 'A.2');
    assert.match(await shop.run('stream close --all', 1), /B keeps messages .* let it catch up/);
    assert.match(JSON.stringify((await streamInfo(stage.operator.admin, 'T'))?.config), /"sources":\[\{"name":"B"/);
    await shop.run('stream close T');
    assert.match(await shop.run('stream close --all'), /B keeps messages .* only in a backup/);
    await shop.run('stream backup B DIR --consumers');
    await shop.lose('B');
    await shop.run('stream restore DIR');
    await shop.run('stream reopen --all');
    await edit(stage, { max_msgs: -1 });
    await assertHolds(stage, 'A.1 A.2');
  },
);

scenario(
  'a close begins with a queue that copies one of the same name at another site',
  { nodes: 1 },
  async (stage) => {
    const shop = new Shop(stage);
    await shop.create({
      A: { ...ORIGIN, retention: 'interest', sources: [originIn('west', 'A')] },
      B: { ...from(), retention: 'interest' },
      T: { sources: [{ name: 'B' }] },
    });
    await publish(stage);
    await stage.operator.admin.request('A.1', 'A.1');
    assert.doesNotMatch(await shop.run('stream close --all'), /keeps messages/);
    await assertHolds(stage, 'A.1');
  },
);

scenario('a new start sequence is obeyed once, also by the next leader', { nodes: 3 }, async (stage) => {
  await createStream(stage, 'A', ORIGIN);
  await createStream(stage, 'T', { ...from(), num_replicas: 3 });
  await publish(stage, 'A.1', 'A.2', 'A.3');
  await edit(stage, from({ opt_start_seq: 2 }));
  await restartLeader(stage, 'T');
  await assertHolds(stage, 'A.1 A.2 A.3 A.2 A.3');
  await edit(stage, from({ opt_start_seq: 2, filter_subject: 'A.*' }));
  await restart(stage, stage.world.nodes);
  await publish(stage, 'A.4');
  await assertHolds(stage, 'A.1 A.2 A.3 A.2 A.3 A.4');
});

for (const retention of ['limits', 'workqueue']) {
  scenario(`a start beyond the end of a ${retention} origin goes with its setting`, { nodes: 1 }, async (stage) => {
    await createStream(stage, 'A', { ...ORIGIN, retention });
    await createStream(stage, 'T', from());
    await publish(stage, 'A.1');
    await edit(stage, from({ opt_start_seq: 1000 }));
    await publish(stage, 'A.2');
    await edit(stage, from({ opt_start_seq: 2000 }));
    await restart(stage, stage.world.nodes);
    await publish(stage, 'A.3');
    await edit(stage, from());
    await publish(stage, 'A.4');
    await assertHolds(stage, 'A.1 A.2 A.3 A.4');
  });
}

scenario('leaf nodes with one configuration have a consumer each at a queue', { nodes: 1, ...HUB }, async (stage) => {
  await createStream(stage, 'A', { ...ORIGIN, retention: 'interest' });
  const edges = (['west', 'east'] as const).map((name) => startEdge(stage.world, name, '', undefined, 'edge'));
  const clients = edges.map((node) => stage.client(node.name, { node, stays: true }));
  for (const client of clients) await createStream(stage, 'T', { sources: [originIn('hub', 'A')] }, client);
  await publish(stage);
  edges[0]!.kill();
  await publish(stage, 'A.1', 'A.2');
  edges[0]!.start();
  await stage.world.sleep(SETTLED_MS);
  for (const client of clients) await assertHolds(stage, 'A.1 A.2', client);
  assert.equal((await consumersOfA(stage.operator.admin)).length, 2);
});

scenario(
  'an offline edge misses nothing when one with the same names is set up',
  { nodes: 3, ...HUB },
  async (stage) => {
    const { world } = stage;
    await createStream(stage, 'A', { ...ORIGIN, retention: 'interest' });
    const edges = (['west', 'east'] as const).map((name, at) =>
      startEdge(world, name, 'server_name: twin', [world.nodes[at]!], 'edge'),
    );
    const [west, east] = edges.map((node) => stage.client(node.name, { node, stays: true }));
    await createStream(stage, 'T', { sources: [originIn('hub', 'A')] }, west);
    await publish(stage);
    edges[0]!.kill();
    await publish(stage, 'A.1');
    await createStream(stage, 'T', { sources: [originIn('hub', 'A')] }, east);
    await publish(stage, 'A.2');
    edges[0]!.start();
    await world.sleep(SETTLED_MS);
    await assertHolds(stage, 'A.1 A.2', west);
  },
);

/** Version 0.10 named a consumer by the stream and its account alone, and by the source if two have the same name. */
const NAMES_OF_0_10 = faulty(ConsumerNames, {
  of(source) {
    const names = this.formerOf(source);
    return names[names.length > 2 ? 1 : 0]!;
  },
});

scenario(
  'after an upgrade, the consumer with the former name goes only when its successor holds the messages',
  { nodes: 1, ...HUB },
  async (stage) => {
    const { world, operator } = stage;
    const upgradeMs = 30_000;
    holdLevelBack(stage, upgradeMs, LEVEL_OF.sourceHistories - 1);
    await restart(stage, world.nodes);
    const far = stage.client('west', { node: startEdge(world, 'west'), stays: true });
    await createStream(stage, 'A', { ...ORIGIN, retention: 'interest' }, far);
    await withFaulty(NAMES_OF_0_10, async () => {
      await createStream(stage, 'T', { sources: [originIn('west', 'A')], max_msgs: 1, discard: 'new' });
      await publish(stage);
      await publish(stage, 'A.1', 'A.2', 'A.3');
    });
    const before = await consumersOfA(far);
    await world.sleep(upgradeMs);
    await restart(stage, world.nodes);
    await world.sleep(SETTLED_MS);
    const after = await consumersOfA(far);
    assert.deepEqual([before.length, after.length, before[0] === after[0]], [1, 1, false]);
    await edit(stage, { max_msgs: -1 });
    await assertHolds(stage, 'A.1 A.2 A.3', operator.admin);
  },
);

scenario('a site that is offline keeps no former consumer at another site', { nodes: 1, ...HUB }, async (stage) => {
  const far = stage.client('west', { node: startEdge(stage.world, 'west'), stays: true });
  const sites = (more: object): object[] => ['west', 'east'].map((site) => ({ ...originIn(site, 'A'), ...more }));
  await createStream(stage, 'A', { ...ORIGIN, retention: 'interest' }, far);
  await createStream(stage, 'T', { sources: sites({ filter_subject: 'A.x.>' }) });
  await publish(stage);
  // The first edit's leader deletes the consumer, and the second's leaves that to the next.
  for (const filter of ['A.*.*', 'A.>']) {
    const before = await consumersOfA(far);
    await edit(stage, { sources: sites({ filter_subject: filter }) });
    if (filter === 'A.>') await restart(stage, stage.world.nodes);
    await stage.eventually('the consumer is replaced', async () => {
      const after = await consumersOfA(far);
      return after.length === 1 && after[0] !== before[0];
    });
  }
  await edit(stage, { sources: sites({ filter_subject: 'A.>' }).slice(1) });
  await stage.eventually('no consumer is left', async () => (await consumersOfA(far)).length === 0);
});

for (const change of ['an upgrade', 'a removal']) {
  scenario(
    `${change} deletes the consumer of one of two sources of the same name`,
    { nodes: 1, ...HUB },
    async (stage) => {
      const { world } = stage;
      const isUpgrade = change === 'an upgrade';
      const upgradeMs = 20_000;
      if (isUpgrade) holdLevelBack(stage, upgradeMs, LEVEL_OF.sourceHistories - 1);
      await restart(stage, world.nodes);
      const far = stage.client('west', { node: startEdge(world, 'west'), stays: true });
      await createStream(stage, 'A', { ...ORIGIN, retention: 'interest' }, far);
      await withAllFaulty(isUpgrade ? [NAMES_OF_0_10] : [], async () => {
        await createStream(stage, 'T', { sources: [originIn('west', 'A'), originIn('east', 'A')] });
        await publish(stage);
      });
      const before = await consumersOfA(far);
      if (isUpgrade) {
        await world.sleep(upgradeMs);
        await restart(stage, world.nodes);
      } else await edit(stage, { sources: [originIn('east', 'A')] });
      await world.sleep(SETTLED_MS);
      const after = await consumersOfA(far);
      assert.deepEqual([before.length, after.length, after.includes(before[0]!)], [1, isUpgrade ? 1 : 0, false]);
    },
  );
}

scenario('a consumer outlasts a change of prefix until its successor exists', { nodes: 1, ...HUB }, async (stage) => {
  const far = stage.client('west', { node: startEdge(stage.world, 'west'), stays: true });
  await createStream(stage, 'A', { ...ORIGIN, retention: 'interest' }, far);
  await createStream(stage, 'T', { sources: [originIn('west', 'A')] });
  await publish(stage);
  await edit(stage, { sources: [originIn('mistyped', 'A')] });
  await publish(stage);
  await publish(stage, 'A.1');
  await edit(stage, { sources: [originIn('west', 'A')] });
  await assertHolds(stage, 'A.1');
  assert.equal((await consumersOfA(far)).length, 1);
});

scenario('a consumer outlasts a change of prefix that another source keeps', { nodes: 1, ...HUB }, async (stage) => {
  const far = stage.client('west', { node: startEdge(stage.world, 'west'), stays: true });
  const part = (site: string, word: string): object => ({ ...originIn(site, 'A'), filter_subject: `A.${word}.>` });
  await createStream(stage, 'A', { ...ORIGIN, retention: 'interest' }, far);
  await createStream(stage, 'T', { sources: [part('west', 'x'), part('west', 'y')] });
  await publish(stage);
  await edit(stage, { sources: [part('west', 'x'), part('mistyped', 'y')] });
  await publish(stage);
  await publish(stage, 'A.y.1');
  await restart(stage, stage.world.nodes);
  await publish(stage);
  await edit(stage, { sources: [part('west', 'x'), part('west', 'y')] });
  await assertHolds(stage, 'A.y.1');
  assert.equal((await consumersOfA(far)).length, 2);
});

for (const [edited, filter] of [
  ['its prefix', 'A.x.>'],
  ['its prefix and filter', 'A.x.*'],
] as const) {
  scenario(
    `a consumer outlasts an edit of ${edited} that adds a source in its place`,
    { nodes: 1, ...HUB },
    async (stage) => {
      const far = stage.client('west', { node: startEdge(stage.world, 'west'), stays: true });
      const part = (site: string, filter_subject: string): object => ({ ...originIn(site, 'A'), filter_subject });
      await createStream(stage, 'A', { ...ORIGIN, retention: 'interest' }, far);
      await createStream(stage, 'T', { sources: [part('west', 'A.x.>')] });
      await publish(stage);
      await edit(stage, { sources: [part('mistyped', filter), part('west', 'A.y.>')] });
      await publish(stage);
      await publish(stage, 'A.x.1');
      await restart(stage, stage.world.nodes);
      await publish(stage);
      await edit(stage, { sources: [part('west', filter), part('west', 'A.y.>')] });
      await assertHolds(stage, 'A.x.1');
      assert.equal((await consumersOfA(far)).length, 2);
    },
  );
}

scenario(
  'a former consumer waits for an offline site only if the edit has added that',
  { nodes: 1, ...HUB },
  async (stage) => {
    const far = stage.client('west', { node: startEdge(stage.world, 'west'), stays: true });
    await createStream(stage, 'A', { ...ORIGIN, retention: 'interest' }, far);
    await createStream(stage, 'T', { sources: [originIn('west', 'A')] });
    await publish(stage);
    const west = (filter_subject: string): object => ({ ...originIn('west', 'A'), filter_subject });
    const [east, north] = [originIn('east', 'A'), originIn('north', 'A')];
    const counts: number[] = [];
    for (const sources of [
      [originIn('west', 'A'), east],
      [west('A.*'), east],
      [west('A.>'), east, north],
      [west('A.>'), east],
    ]) {
      await edit(stage, { sources });
      await publish(stage);
      counts.push((await consumersOfA(far)).length);
    }
    assert.deepEqual(counts, [1, 1, 2, 1]);
  },
);

scenario('a consumer that a restore brings back outlasts all its successors', { nodes: 1, ...HUB }, async (stage) => {
  const far = stage.client('west', { node: startEdge(stage.world, 'west'), stays: true });
  const shop = new Shop(stage);
  const origin = originIn('hub', 'A');
  await shop.create({ A: { ...ORIGIN, retention: 'interest' } });
  await createStream(stage, 'T', { sources: [origin], max_msgs: 1, discard: 'new' }, far);
  await publish(stage);
  await publish(stage, 'A.x.1');
  await publish(stage, 'A.x.2', 'A.y.3', 'A.z.4');
  await shop.run('stream backup A DIR --consumers');
  await edit(stage, { sources: ['x', 'y', 'z'].map((word) => ({ ...origin, filter_subject: `A.${word}.>` })) }, far);
  await publish(stage);
  await shop.lose('A');
  await shop.run('stream restore DIR');
  await stage.world.sleep(60_000);
  await edit(stage, { max_msgs: -1 }, far);
  await stage.world.sleep(60_000);
  assert.deepEqual((await storedPayloads(far, 'T')).sort(), ['A.x.1', 'A.x.2', 'A.y.3', 'A.z.4']);
  assert.equal((await consumersOfA(stage.operator.admin)).length, 3);
});

scenario('an edit after a restore of both streams repeats nothing', { nodes: 1 }, async (stage) => {
  const shop = new Shop(stage);
  await shop.create({ A: ORIGIN, T: from({ filter_subject: 'A.x.>' }) });
  await publish(stage, 'A.x.1', 'A.y.2');
  await shop.run('server backup DIR');
  await shop.lose('T', 'A');
  await shop.run('server restore DIR');
  await publish(stage, 'A.x.3');
  await edit(stage, from());
  await assertHolds(stage, 'A.x.1 A.x.3 A.y.2');
});

scenario('a mirror goes on after a crash has given its queue a new identity', { nodes: 1, ...HUB }, async (stage) => {
  const { world, operator } = stage;
  const far = stage.client('west', { node: startEdge(world, 'west'), stays: true });
  await createStream(stage, 'A', { ...ORIGIN, retention: 'workqueue', persist_mode: 'async' });
  await createStream(stage, 'T', { mirror: originIn('hub', 'A') }, far);
  await publish(stage);
  for (const subject of ['A.1', 'A.2']) await operator.admin.request(subject, subject);
  // The mirror has confirmed neither, and can't show that it has had the first.
  await world.sleep(100);
  await api(far, 'STREAM.MSG.DELETE.T', { seq: 1 });
  assert.deepEqual(await storedPayloads(operator.admin, 'A'), ['A.1', 'A.2']);
  await restart(stage, world.nodes);
  await publish(stage);
  await publish(stage, 'A.3');
  await assertHolds(stage, 'A.2 A.3', far);
});

scenario('a restored copy goes on with its consumer at another site', { nodes: 1, ...HUB }, async (stage) => {
  const far = stage.client('west', { node: startEdge(stage.world, 'west'), stays: true });
  await createStream(stage, 'A', { ...ORIGIN, retention: 'interest' }, far);
  const shop = new Shop(stage);
  await shop.create({ T: { sources: [originIn('west', 'A')] } });
  await publish(stage);
  const before = await consumersOfA(far);
  await shop.run('stream backup T DIR');
  await shop.lose('T');
  await shop.run('stream restore DIR');
  await publish(stage);
  assert.deepEqual(await consumersOfA(far), before);
});

for (const [kind, retention] of [
  ['source', 'limits'],
  ['mirror', 'interest'],
] as const) {
  scenario(
    `a ${kind} does not pass over messages that a restore has brought back`,
    { nodes: 1, ...HUB },
    async (stage) => {
      const { world, operator } = stage;
      const edge = startEdge(world, 'west');
      const far = stage.client('west', { node: edge, stays: true });
      const shop = new Shop(stage);
      await shop.create({ A: { ...ORIGIN, retention } });
      const origin = originIn('hub', 'A');
      await createStream(stage, 'T', kind === 'mirror' ? { mirror: origin } : { sources: [origin] }, far);
      await publish(stage);
      await publish(stage, 'A.1');
      edge.kill();
      await publish(stage, 'A.2', 'A.3');
      await shop.run('stream backup A DIR --consumers');
      await api(operator.admin, 'STREAM.PURGE.A');
      edge.start();
      await world.sleep(SETTLED_MS);
      await shop.lose('A');
      await shop.run('stream restore DIR');
      await restart(stage, [edge]);
      await world.sleep(SETTLED_MS);
      if (kind === 'mirror') {
        const info = await api<{ mirror: { error?: { description: string } } }>(far, 'STREAM.INFO.T');
        assert.match(info?.mirror.error?.description ?? '', /has stopped/);
        await api(far, 'STREAM.PURGE.T');
      }
      await assertHolds(stage, kind === 'mirror' ? 'A.2 A.3' : 'A.1 A.2 A.3', far);
    },
  );
}

scenario(
  'a restored queue keeps a job that its mirror has passed over among others',
  { nodes: 1, ...HUB },
  async (stage) => {
    const { world, operator } = stage;
    const edge = startEdge(world, 'west');
    const far = stage.client('west', { node: edge, stays: true });
    const shop = new Shop(stage);
    await shop.create({ A: { ...ORIGIN, retention: 'workqueue' } });
    await createStream(stage, 'T', { mirror: originIn('hub', 'A') }, far);
    await publish(stage, 'A.1');
    edge.kill();
    await publish(stage, 'A.2', 'A.3', 'A.4');
    await shop.run('stream backup A DIR --consumers');
    await api(operator.admin, 'STREAM.PURGE.A', { filter: 'A.3' });
    edge.start();
    await assertHolds(stage, 'A.1 A.2 A.4', far);
    await shop.lose('A');
    await shop.run('stream restore DIR');
    await restart(stage, [edge]);
    await world.sleep(SETTLED_MS);
    assert.match(JSON.stringify(await streamInfo(far, 'T')), /has stopped/);
    assert.deepEqual(await storedPayloads(operator.admin, 'A'), ['A.2', 'A.3', 'A.4']);
  },
);

scenario(
  'a mirror that has all it had not confirmed goes on after a restore of its queue',
  { nodes: 1, ...HUB },
  async (stage) => {
    const { world, operator } = stage;
    const edge = startEdge(world, 'west');
    const far = stage.client('west', { node: edge, stays: true });
    const shop = new Shop(stage);
    await shop.create({ A: { ...ORIGIN, retention: 'interest' } });
    await createStream(stage, 'T', { mirror: originIn('hub', 'A') }, far);
    await publish(stage);
    await operator.admin.request('A.1', 'A.1');
    await world.sleep(100);
    assert.deepEqual(await storedPayloads(far, 'T'), ['A.1']);
    edge.kill();
    await publish(stage, 'A.2');
    assert.deepEqual(await storedPayloads(operator.admin, 'A'), ['A.1', 'A.2']);
    await shop.run('stream backup A DIR --consumers');
    await shop.lose('A');
    await shop.run('stream restore DIR');
    edge.start();
    await publish(stage, 'A.3');
    await assertHolds(stage, 'A.1 A.2 A.3', far);
  },
);

scenario(
  'a mirror that is restored with its queue goes on after messages that it had not confirmed',
  { nodes: 1 },
  async (stage) => {
    const shop = new Shop(stage);
    await shop.create({ A: { ...ORIGIN, retention: 'workqueue' }, T: { mirror: { name: 'A' } } });
    await publish(stage);
    await stage.operator.admin.request('A.1', 'A.1');
    assert.match(await shop.run('server backup DIR'), /^A +1$/m);
    await shop.lose('T', 'A');
    await shop.run('server restore DIR');
    await publish(stage, 'A.2');
    await assertHolds(stage, 'A.1 A.2');
  },
);

for (const retention of ['limits', 'workqueue']) {
  scenario(
    `a source gets the messages under sequences that its ${retention} origin on an old disk has used again`,
    { nodes: 1, ...HUB },
    async (stage) => {
      const { world } = stage;
      const [hub, edge] = [world.nodes[0]!, startEdge(world, 'west')];
      const far = stage.client('west', { node: edge, stays: true });
      await createStream(stage, 'A', { ...ORIGIN, retention });
      await createStream(stage, 'T', { sources: [originIn('hub', 'A')] }, far);
      await publish(stage, 'A.1');
      const snapshot = hub.volume.copy();
      await publish(stage, 'A.2', 'A.3');
      edge.kill();
      hub.kill();
      hub.volume = snapshot;
      hub.start();
      await stage.healthy();
      await stage.eventually('A is back', () => streamInfo(stage.operator.admin, 'A'));
      await publish(stage, 'A.4', 'A.5', 'A.6');
      edge.start();
      await world.sleep(SETTLED_MS);
      await assertHolds(stage, 'A.1 A.2 A.3 A.4 A.5 A.6', far);
    },
  );
}
