import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TRAFFIC } from '../../src/cluster/index.ts';
import { META_GROUP } from '../../src/raft/index.ts';
import { TestCluster } from './cluster-harness.ts';
import { nodeId } from './link-harness.ts';

test('a standalone node leads itself, is its only peer, and answers its own requests', () =>
  TestCluster.run(1, async (cluster) => {
    const { cluster: node } = await cluster.start(1, { isStandalone: true });
    node.calls.serve('consoleView', ({ json }, from) => ({ json: Buffer.concat([Buffer.from(`${from}:`), json]) }));
    assert.equal(
      (await node.calls.call(node.node, 'consoleView', { json: Buffer.from('x') }, 100)).json.toString(),
      'n1:x',
    );
    await assert.rejects(node.calls.call(nodeId('n2'), 'echo', {}, 100), { safeToRetry: true });
    assert.equal(node.send(nodeId('n2'), TRAFFIC.acks, Buffer.alloc(0)), false);
    assert.deepEqual([node.leaders.leaderOf(META_GROUP), node.catalogue.nodes()], ['n1', ['n1']]);
    assert.deepEqual(
      node.nodes().map(({ up, clientUrls }) => [up, clientUrls]),
      [[true, ['127.0.0.1:1']]],
    );
    await node.stop();
  }));

test('a standalone node refuses to open the data of a cluster', () =>
  TestCluster.run(2, async (cluster) => {
    await Promise.all([cluster.start(1), cluster.start(2)]);
    await cluster.untilFormed(['n1', 'n2']);
    const previous = await cluster.stop('n2');
    const starting = cluster.start(2, { previous, isStandalone: true });
    await assert.rejects(starting, { code: 'STORAGE_IDENTITY', message: /n1, n2/ });
  }));
