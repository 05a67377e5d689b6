/** Tests that a single server founds a cluster, with real Raft hosts, disks and links. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { CatalogueMachine, encodeRecords } from '../../src/cluster/catalogue/catalogue-machine.ts';
import { CatalogueState } from '../../src/cluster/catalogue/catalogue-state.ts';
import { type ClusterNode, type DurableState, HeldGroups, UNNAMED_NODE } from '../../src/cluster/index.ts';
import type { GroupId } from '../../src/raft/index.ts';
import { nodeId, until } from './link-harness.ts';
import { RealCluster, type StartOptions } from './real-cluster.ts';

const ALL = ['n1', 'n2', 'n3'].map(nodeId);
/** The state of each node's stream. A catalogue stands in for it, and an admitted node for a message. */
const contents = new WeakMap<ClusterNode, CatalogueState>();

function holdStreams(node: ClusterNode): void {
  const ignore = (): void => undefined;
  const held = new HeldGroups({
    node: node.node,
    catalogue: node.catalogue,
    host: node.host,
    runtime: new SystemRuntime(),
    logger: silentLogger,
    setAside: () => assert.fail('no stream is lost'),
    catalogueIsCurrent: () => node.catalogueIsCurrent(),
    leaderOf: (group) => node.leaders.leaderOf(group),
    machine: ({ group }) => {
      contents.set(node, new CatalogueState());
      const listener = { applied: ignore, canProposeAgain: ignore, closed: ignore };
      return new CatalogueMachine(contents.get(node)!, {
        ...listener,
        statusChanged: (status) => {
          node.groupStatusChanged(group, status);
        },
      });
    },
    opened: ignore,
    leaving: ignore,
    mayOpen: () => true,
  });
  node.catalogue.onChange(({ previous, current }) => {
    held.review((current ?? previous)!.group);
  });
  void held.start();
}

async function start(cluster: RealCluster, number: number, options: StartOptions = {}): Promise<ClusterNode> {
  const node = await cluster.start(number, options);
  holdStreams(node);
  return node;
}

async function createStream(node: ClusterNode): Promise<GroupId> {
  await node.meta.writer.change({
    kind: 'createStream',
    account: 'A',
    name: 'S',
    config: {},
    storage: 'file',
    replicas: 1,
  });
  return node.catalogue.stream('A', 'S')!.group;
}

/** Runs a single server on the store of n1 until it has a stream with one message. */
async function fillSingle(cluster: RealCluster, name = ALL[0]!): Promise<void> {
  const single = await cluster.startSingle(1, name);
  holdStreams(single);
  const group = await createStream(single);
  await until('the stream has a leader', () => single.host.group(group)?.status.ready === true);
  single.host.group(group)!.propose(encodeRecords([{ op: 'admit', node: nodeId('message') }]));
  await untilStored([single]);
  await cluster.stop('n1');
}

function untilStored(nodes: readonly ClusterNode[]): Promise<void> {
  return until('the message is stored', () => nodes.every((node) => contents.get(node)?.nodes().join() === 'message'));
}

/** Starts n2 and n3, which form a cluster without n1. */
async function formWithoutFirst(cluster: RealCluster, options: StartOptions = {}): Promise<void> {
  await Promise.all([start(cluster, 2, { expectedNodes: 2, ...options }), start(cluster, 3, { expectedNodes: 2 })]);
  await cluster.untilVoters(['n2', 'n3']);
}

async function scaleToAll(cluster: RealCluster): Promise<void> {
  await cluster.untilVoters(ALL);
  const leader = await cluster.untilLeader();
  await until('the stream is on n1 alone', () => {
    const { members, reconfiguration } = leader.catalogue.stream('A', 'S')!;
    return members.join() === 'n1' && reconfiguration === undefined;
  });
  const { config, revision: expectedRevision } = leader.catalogue.stream('A', 'S')!;
  await leader.meta.writer.change({
    kind: 'updateStream',
    account: 'A',
    name: 'S',
    config,
    members: ALL,
    expectedRevision,
  });
  await untilStored([...cluster.nodes.values()]);
  assert.deepEqual(leader.catalogue.nodes(), ALL);
}

/** A state file whose writes fail like a crash, before or after the disk has them, while `isDue` returns true. */
function crashing(isDue: () => boolean, when: 'before' | 'after') {
  const crash = { happened: false };
  const state = (file: DurableState): DurableState => ({
    load: (isWhole) => file.load(isWhole),
    async save(bytes) {
      const fails = isDue();
      if (!fails || when === 'after') await file.save(bytes);
      if (fails) throw new Error('crash');
    },
  });
  return { crash, options: { state, fatal: () => (crash.happened = true) } };
}

test('a single server keeps its stream, and nodes that formed an empty cluster before it returned join it', () =>
  RealCluster.run(3, async (cluster) => {
    await fillSingle(cluster);
    await formWithoutFirst(cluster);
    await start(cluster, 1);
    await scaleToAll(cluster);
  }));

test('new nodes that name a single server in their routes wait for it, and join it when it returns', () =>
  RealCluster.run(3, async (cluster) => {
    await fillSingle(cluster);
    const added = await Promise.all([start(cluster, 2), start(cluster, 3)]);
    await until('they may count as ready', () => added.every((node) => node.awaitsFounders()));
    assert.ok(added.every((node) => node.meta.status === undefined));
    await start(cluster, 1);
    await scaleToAll(cluster);
  }));

test('a single server without a name takes one, although it crashes at each step', () =>
  RealCluster.run(3, async (cluster) => {
    await fillSingle(cluster, UNNAMED_NODE);
    for (const when of ['before', 'after'] as const) {
      await assert.rejects(start(cluster, 1, crashing(() => true, when).options), /crash/);
      await cluster.stop('n1');
    }
    // Without its streams being opened, only the catalogue gets the new name.
    await cluster.start(1);
    await cluster.stop('n1');
    await untilStored([await start(cluster, 1)]);
    await cluster.stop('n1');
    for (const number of [1, 2, 3]) await start(cluster, number);
    await scaleToAll(cluster);
  }));

test('a stream that takes longer to load than the catalogue gets the new name too', () =>
  RealCluster.run(1, async (cluster) => {
    await fillSingle(cluster, UNNAMED_NODE);
    const node = await cluster.start(1);
    await node.catalogueIsCurrent();
    holdStreams(node);
    const { group } = node.catalogue.stream('A', 'S')!;
    await until('the stream has a leader', () => node.host.group(group)?.status.ready === true);
  }));

test('a node that crashes while it leaves its empty cluster joins after its restart', () =>
  RealCluster.run(3, async (cluster) => {
    await fillSingle(cluster);
    const { crash, options } = crashing(() => cluster.nodes.has('n1'), 'after');
    await formWithoutFirst(cluster, options);
    await start(cluster, 1);
    await until('n2 has crashed', () => crash.happened);
    await cluster.stop('n2');
    await start(cluster, 2);
    await scaleToAll(cluster);
  }));

test('nodes whose own cluster has a stream stay there until it is deleted', () =>
  RealCluster.run(3, async (cluster) => {
    await fillSingle(cluster);
    const errors: string[] = [];
    await formWithoutFirst(cluster, { logger: { ...silentLogger, error: ({ msg }) => errors.push(String(msg)) } });
    const leader = await cluster.untilLeader();
    await createStream(leader);
    await until('both know the stream', () => [...cluster.nodes.values()].every((n) => n.catalogue.stream('A', 'S')));
    const first = await start(cluster, 1);
    await until('n2 reports the conflict', () => errors.some((text) => text.includes('has streams of its own')));
    assert.deepEqual([first.meta.status!.voters, leader.catalogue.streams('A').length], [['n1'], 1]);
    await leader.meta.writer.change({ kind: 'deleteStream', account: 'A', name: 'S' });
    await scaleToAll(cluster);
  }));

test('single servers without streams form a cluster like new nodes', () =>
  RealCluster.run(2, async (cluster) => {
    for (const number of [1, 2]) {
      await cluster.startSingle(number, UNNAMED_NODE);
      await cluster.stop(`n${number}`);
    }
    await Promise.all([start(cluster, 1), start(cluster, 2)]);
    await cluster.untilVoters(['n1', 'n2']);
  }));
