import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until, type TestClient } from '../server/harness.ts';
import { client, linked, type LinkedServer, startLinked, TestCluster, wanted } from './harness.ts';

const HUB = 'leafnodes { port: -1 }';
const SPOKE = 'leafnodes { remotes: [{ url: "nats-leaf://h1" }, { url: "nats-leaf://h2" }] }';

const count = ({ received }: TestClient): number => received.split('MSG x').length - 1;

/** Returns the number of links over which the spoke sends messages to `x`. */
function used({ frontEnd }: LinkedServer): number {
  return frontEnd.router.account('$G').match(Buffer.from('x'), 0, 1).leafs.length;
}

async function withTwoRemotes(
  clusters: readonly TestCluster[],
  run: (hubs: LinkedServer[], spoke: LinkedServer) => Promise<void>,
): Promise<void> {
  const hubs = clusters.map((cluster, i) => startLinked(`h${i + 1}`, HUB, cluster));
  const spoke = startLinked('spoke', SPOKE);
  try {
    await linked(spoke, 2);
    await run(hubs, spoke);
  } finally {
    await Promise.all([...hubs, spoke].map((server) => server.stop()));
  }
}

test('two remotes to one cluster double no message, and the second link takes over when the first ends', () => {
  const cluster = new TestCluster('hubs');
  return withTwoRemotes([cluster, cluster], async ([first, second], spoke) => {
    const [near, far] = [await client(spoke), await client(second!)];
    for (const each of [near, far]) await each.roundTrip('SUB x 1\r\n');
    await until('interest of the hub', () => used(spoke) > 0);
    await wanted(first!, 'x');
    spoke.runtime.advance(2_000);
    for (const each of [near, far]) await each.roundTrip('PUB x 0\r\n\r\n');
    await until('both have both messages', () => count(near) >= 2 && count(far) >= 2);
    assert.deepEqual([used(spoke), count(near), count(far)], [1, 2, 2]);
    await first!.stop();
    await linked(spoke, 1);
    await near.roundTrip('PUB x 0\r\n\r\n');
    await until('the message has passed the other link', () => count(far) === 3);
  });
});

test('two remotes to separate clusters of the same name are both used', () =>
  withTwoRemotes([new TestCluster('nats'), new TestCluster('nats')], async (hubs, spoke) => {
    for (const hub of hubs) await (await client(hub)).roundTrip('SUB x 1\r\n');
    await until('both hubs have told their interest', () =>
      [...spoke.leafNodes.links()].every((link) => link.wanted.has('x')),
    );
    spoke.runtime.advance(2_000);
    assert.equal(used(spoke), 2);
  }));
