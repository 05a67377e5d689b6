/** Tests that a deleted stream leaves nothing on a node that ends meanwhile, or that gets late messages about it. */
import assert from 'node:assert/strict';
import { CatalogueState } from '../../../src/cluster/catalogue/catalogue-state.ts';
import type { RunningNode } from '../../../src/node/assembly/planned-stop.ts';
import { META_GROUP } from '../../../src/raft/index.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { api, streamInfo, tryApi } from '../clients/jetstream.ts';
import { day } from '../disasters/day.ts';
import { checkCensus } from '../epilogue/census.ts';
import { holdsText } from '../machine/damage.ts';
import { privateOf } from '../probed.ts';
import { createStream, publishAll, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import { PublishHistory } from '../workloads/publish-history.ts';

/** The node needs several batches to delete this many records. */
const MESSAGES = 1600;

for (const nodes of [1, 3]) {
  for (const end of ['stop', 'crash']) {
    const tier = nodes === 1 && end === 'crash' ? {} : THIRD_TIER;
    scenario(`a deletion goes on after a ${end}, with R${nodes}`, { nodes, inspected: {}, ...tier }, async (stage) => {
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

scenario(
  'streams that are deleted while clients use them leave nothing behind',
  { nodes: 3, inspected: {} },
  async (stage) => {
    const { world, random, operator } = stage;
    const clients = world.nodes.map((node) => stage.client('user', { node }));
    const use = async (client: Client, stream: string): Promise<void> => {
      client.subscribe(`${client.name}.${stream}`, ({ reply }) => {
        if (reply !== '') client.publish(reply);
      });
      const calls = [`DIRECT.GET.${stream}.${stream}`, `CONSUMER.MSG.NEXT.${stream}.C`, `STREAM.PURGE.${stream}`];
      for (let left = 12; left > 0; left--) {
        for (const subject of [stream, `$JS.API.${random.pick(calls)}`])
          client.publish(subject, '', { reply: `${client.name}.${stream}` });
        await world.sleep(1);
      }
    };
    for (let number = 0; number < 20; number++) {
      const stream = `S${number}`;
      await createStream(stage, stream, { num_replicas: random.pick([1, 3]), allow_direct: true });
      await stage.addConsumer(`${stream}.C`, {});
      const deletion = world.sleep(5).then(() => api(operator.admin, `STREAM.DELETE.${stream}`));
      await Promise.all([deletion, ...clients.map((client) => use(client, stream))]);
    }
    stage.dismissClients();
    await checkCensus(stage, 'exact');
  },
);

/** Creates a stream with one replica, away from the meta leader. Returns its node, and a client of the meta leader. */
async function createFarStream(stage: Stage): Promise<{ name: string; far: ServerNode; client: Client }> {
  const leader = stage.inspector.processes[0]!.host.group(META_GROUP)!.status.leader!;
  const client = stage.client('user', { node: stage.world.node(leader), stays: true });
  for (let number = 0; ; number++) {
    const name = `S${number}`;
    await createStream(stage, name, {}, client);
    const far = stage.world.node((await streamInfo(client, name))!.cluster!.leader!);
    if (far !== client.node) return { name, far, client };
  }
}

async function errorOfDeletion(client: Client, name: string): Promise<string> {
  return (await client.request(`$JS.API.STREAM.DELETE.${name}`, '', { timeoutMs: 5000 }))!.payload;
}

scenario(
  'a deleted stream acknowledges nothing after the answer, even on a far node',
  { nodes: 3, inspected: {} },
  async (stage) => {
    const { name, far, client } = await createFarStream(stage);
    const publisher = stage.client('publisher', { node: far, stays: true });
    assert.match((await publisher.request(name, 'old'))!.payload, /"seq":1/);
    stage.world.network.path(client.node.host, far.host).extraDelayMs = 100;
    assert.ok(await api(client, `STREAM.DELETE.${name}`));
    assert.equal((await publisher.request(name, 'new'))!.status, 503);
  },
);

for (const wayOut of ['abandon_replicas', 'peer-remove']) {
  scenario(
    `a stream whose node is cut off is deleted only with ${wayOut}`,
    { nodes: 3, inspected: {} },
    async (stage) => {
      const { world } = stage;
      const { name, far, client } = await createFarStream(stage);
      for (const node of world.nodes) world.network.cut(node.host, far.host);
      for (const node of world.nodes) world.network.cut(far.host, node.host);
      await world.sleep(1000);
      assert.match(await errorOfDeletion(client, name), RegExp(`10050.* ${far.name} .*peer-remove.*abandon_replicas`));
      assert.ok((await api<{ streams: string[] }>(client, 'STREAM.NAMES'))!.streams.includes(name));
      const body = wayOut === 'peer-remove' ? undefined : { abandon_replicas: true };
      if (body === undefined)
        await stage.eventually('it is removed', () =>
          api(stage.client('operator', { node: client.node, user: 'operator' }), 'SERVER.REMOVE', { peer: far.name }),
        );
      assert.equal((await tryApi(client, `STREAM.DELETE.${name}`, body)).kind, 'done');
    },
  );
}

scenario(
  'a deletion that its only replica does not confirm reports no success',
  { nodes: 3, inspected: {} },
  async (stage) => {
    const { name, far, client } = await createFarStream(stage);
    stage.world.network.cut(client.node.host, far.host);
    assert.match(await errorOfDeletion(client, name), RegExp(`10008.*is deleted, but its replicas on ${far.name} `));
  },
);

scenario(
  'the catalogue keeps a deletion for a node that is down, until that has removed its copy',
  { nodes: 3, inspected: {} },
  async (stage) => {
    const { world } = stage;
    const { far, client } = await createFarStream(stage);
    const { catalogue } = (privateOf(client.node.server!, '#node') as RunningNode).cluster;
    assert.ok(catalogue instanceof CatalogueState);
    const holders = async (): Promise<readonly string[]> => {
      await world.sleep(5000);
      return catalogue.lingeringStreams().flatMap((stream) => stream.holders);
    };
    await createStream(stage, 'OLD', { num_replicas: 3 }, client);
    far.kill();
    assert.ok(await api(client, 'STREAM.DELETE.OLD'));
    assert.deepEqual(await holders(), [far.name]);
    far.start();
    await stage.healthy();
    assert.deepEqual(await holders(), []);
    assert.ok(far.logged.has('stream.left'));
  },
);

/** So large that it is stored in the log's files, and not in the index. */
const PERSONAL = 'personal data'.padEnd(6000, '.');

day('a node that crashed soon after a creation deletes the stream that was deleted meanwhile', {}, async (day) => {
  const [first, second, crashed] = day.nodes;
  await day.create('S', 10);
  crashed.kill();
  await day.stage.eventually('S is deleted', () => api(day.client, 'STREAM.DELETE.S'));
  // Their checkpoints replace the entries of the creation and the deletion.
  await Promise.all([day.stop(first), day.stop(second)]);
  day.start([first, second]);
  await day.stage.world.sleep(3000);
  crashed.start();
  await day.stage.eventually('the copy is deleted', () => crashed.logged.has('stream.left'));
  assert.ok(!day.hasLogged('stream.setAside'));
});

day('an erasure also removes the publish that was refused as a duplicate', { nodes: 1 }, async (day) => {
  const [node] = day.nodes;
  const publish = () => day.client.request('S', PERSONAL, { headers: { 'Nats-Msg-Id': 'one' } });
  await createStream(day.stage, 'S');
  await publish();
  await day.stop(node);
  node.start();
  await day.fill('S', 1);
  assert.match((await publish())!.payload, /duplicate/);
  await day.stop(node);
  node.start();
  await day.stage.eventually('it is erased', () => api(day.client, 'STREAM.MSG.DELETE.S', { seq: 1 }));
  await day.stage.eventually('no file has it', () => !holdsText(node.volume, 'personal data'));
});

for (const crashes of [false, true]) {
  day(`a node erases the replica that has left it${crashes ? ', also after a crash' : ''}`, {}, async (day) => {
    const { stage, nodes } = day;
    await day.create('S', 0);
    await day.client.request('S', PERSONAL);
    await day.fill('S', 1);
    assert.ok(await api(day.client, 'STREAM.UPDATE.S', { name: 'S', num_replicas: 2 }));
    const former = await stage.world.within(10_000, 'a replica leaves', () => nodes.find(hasLeft), 1);
    if (crashes) {
      former.kill();
      assert.ok(holdsText(former.volume, 'personal data'));
      former.start();
    }
    await stage.eventually('no file has it', () => !holdsText(former.volume, 'personal data'));
    assert.ok(!day.hasLogged('stream.setAside'));
  });
}

function hasLeft({ logged }: ServerNode): boolean {
  return logged.has('stream.left');
}
