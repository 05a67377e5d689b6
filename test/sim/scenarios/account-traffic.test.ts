/** Tests that `/accstatz` and `/varz` book traffic and slow consumers to the right account and kind of link. */
import assert from 'node:assert/strict';
import { scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

interface Statistics {
  readonly acc: string;
  readonly sent: object;
  readonly received: object;
  readonly slow_consumers: number;
}

const NONE = { msgs: 0, bytes: 0 };
const LEAF_PORT = 7422;

async function ask<T>(stage: Stage, subject: string, { name }: ServerNode): Promise<T> {
  const body = JSON.stringify({ server_name: name, exact_match: true, include_unused: true });
  const answer = await stage.operator.system.request(`$SYS.REQ.${subject}`, body);
  return (JSON.parse(answer!.payload) as { readonly data: T }).data;
}

async function statistics(stage: Stage, node: ServerNode, account: string): Promise<Statistics> {
  const answer = await ask<{ account_statz: Statistics[] }>(stage, 'ACCOUNT.PING.STATZ', node);
  return answer.account_statz.find(({ acc }) => acc === account)!;
}

scenario(
  'a message from a leaf node to a client of another node counts on each hop, also after the link has gone stale',
  { nodes: 3, settings: `leafnodes { port: ${LEAF_PORT} }, ping_interval: 2s` },
  async (stage) => {
    const { world } = stage;
    const [hub, far] = world.nodes as [ServerNode, ServerNode];
    const remote = `leafnodes { remotes: [{ url: "nats://app:secret@${hub.host}:${LEAF_PORT}" }] }`;
    const leaf = world.addOutsider('leaf', '192.0.2.50', remote);
    leaf.start();
    stage.client('reader', { node: far, stays: true }).subscribe('news', () => undefined);
    const writer = stage.client('writer', { node: leaf, stays: true });
    await world.sleep(3000);
    writer.publish('news', '12345');
    await world.sleep(1000);
    leaf.cutPower();
    await world.sleep(20_000);

    const one = { msgs: 1, bytes: 5 };
    const flow = (parts: object): object => ({ ...one, gateways: NONE, routes: NONE, leafs: NONE, ...parts });
    const [atHub, atFar] = [await statistics(stage, hub, 'APP'), await statistics(stage, far, 'APP')];
    assert.deepEqual([atHub.received, atHub.sent], [flow({ leafs: one }), flow({ routes: one })]);
    assert.deepEqual([atFar.received, atFar.sent], [flow({ routes: one }), flow({})]);
    const varz = await ask<{ stale_connection_stats: { leafs: number } }>(stage, 'SERVER.PING.VARZ', hub);
    assert.equal(varz.stale_connection_stats.leafs, 1);
  },
);

scenario('a slow consumer counts in its own account', { nodes: 1, settings: 'write_deadline: 1s' }, async (stage) => {
  const { world } = stage;
  const [node] = world.nodes as [ServerNode];
  const reader = stage.client('reader');
  reader.subscribe('news', () => undefined);
  await world.sleep(500);
  const mend = world.network.cut(node.host, world.clients.host);
  for (let count = 0; count < 8; count++) reader.publish('news', 'x'.repeat(500_000));
  await world.sleep(3500);
  mend();
  await world.sleep(5000);
  const counts = [await statistics(stage, node, 'APP'), await statistics(stage, node, 'SYS')];
  assert.deepEqual(
    counts.map((each) => each.slow_consumers),
    [1, 0],
  );
});
