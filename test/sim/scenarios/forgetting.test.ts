/** Tests that a node forgets the nodes and consumers that are gone, although no message tells it so. */
import assert from 'node:assert/strict';
import { ClusteredNode } from '../../../src/cluster/clustered-node.ts';
import type { NodeInfo } from '../../../src/cluster/index.ts';
import { FORGET_REMOVED_MS } from '../../../src/cluster/time-limits.ts';
import { DeliveringNode } from '../../../src/jetstream/consume/delivering-node.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { addConsumer, addStream, api, fetch } from '../clients/jetstream.ts';
import { objectsOf } from '../epilogue/server-objects.ts';
import { restart, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

/** Starts a node without JetStream, whose only route leads to the first node. */
function addGuest({ world }: Stage, name: string, host: string): ServerNode {
  const guest = world.addOutsider(
    name,
    host,
    `cluster { name: simulated, listen: "${host}:6222", routes: ["nats://${world.nodes[0]!.host}:6222"]
      authorization { user: node, password: secret } }`,
  );
  guest.start();
  return guest;
}

function partOf<T>({ server }: ServerNode, kind: abstract new (...parts: never[]) => T): T | undefined {
  return [...objectsOf(server ?? {}).keys()].find((each) => each instanceof kind) as T | undefined;
}

/** What `asked` knows of another node. */
function infoAt(asked: ServerNode, { name }: ServerNode): NodeInfo | undefined {
  return partOf(asked, ClusteredNode)
    ?.nodes()
    .find(({ node }) => node === name);
}

scenario('a node without JetStream is forgotten after it has left, and can return', { nodes: 3 }, async (stage) => {
  const { world } = stage;
  const guest = addGuest(stage, 'guest', '192.0.2.9');
  await stage.eventually('all nodes know the guest', () => world.nodes.every((node) => infoAt(node, guest)));
  guest.kill();
  await world.sleep(FORGET_REMOVED_MS / 2);
  await restart(stage, [world.node('n2')]);
  await world.sleep(2 * FORGET_REMOVED_MS);
  assert.ok(!world.nodes.some((node) => infoAt(node, guest)));
  guest.start();
  await stage.eventually('all nodes know the guest', () => world.nodes.every((node) => infoAt(node, guest)));
});

scenario(
  'two nodes without JetStream link again after a long cut between them',
  { nodes: 3, ...THIRD_TIER },
  async (stage) => {
    const { world } = stage;
    const [one, other] = [addGuest(stage, 'one', '192.0.2.8'), addGuest(stage, 'other', '192.0.2.9')];
    const areLinked = () => infoAt(one, other)?.up === true;
    await stage.eventually('the guests are linked', areLinked);
    const mends = [world.network.cut(one.host, other.host), world.network.cut(other.host, one.host)];
    await world.sleep(3 * FORGET_REMOVED_MS);
    assert.equal(areLinked(), false);
    for (const mend of mends) mend();
    await stage.eventually('the guests are linked again', areLinked);
  },
);

scenario(
  'a node without a replica forgets deleted consumers, and remembers the others',
  { nodes: 3 },
  async (stage) => {
    const { world, operator } = stage;
    const { cluster } = await stage.eventually('S is created', () =>
      addStream(operator.admin, 'S', { num_replicas: 1 }),
    );
    const node = world.nodes.find(({ name }) => name !== cluster?.leader)!;
    const client = stage.client('worker', { node, stays: true });
    await stage.eventually('S has a message', async () => (await client.request('S', 'job'))?.status === 0);
    const ids = Array.from({ length: 50 }, (_, at) => at + 1);
    for (const id of ids) {
      const consumer = `S.c${id}`;
      assert.ok(await addConsumer(client, consumer, {}));
      assert.equal((await fetch(world, client, { consumer, batch: 1, expiresMs: 1000 })).length, 1);
      if (id > 1) assert.ok(await api(client, `CONSUMER.DELETE.${consumer}`));
    }
    const deliveringNode = partOf(node, DeliveringNode)!;
    const { group } = partOf(node, ClusteredNode)!.catalogue.stream('APP', 'S')!;
    const highWaterMarks = deliveringNode.report(group, 0, ids).map(({ highWaterMark }) => highWaterMark);
    assert.equal(highWaterMarks[0], 1);
    assert.ok(
      highWaterMarks.filter((each) => each > 0).length <= 16,
      `the node has the high-water marks ${highWaterMarks.join()}`,
    );
  },
);
