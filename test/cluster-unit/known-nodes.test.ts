/** The search for other nodes through a route that is a load balancer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Logger, silentLogger } from '../../src/base/logger.ts';
import { PROBE_MS, PROBE_WHEN_COMPLETE_MS, SLOW_PROBE_MS } from '../../src/cluster/time-limits.ts';
import { TestCluster, upNodes } from './cluster-harness.ts';

const BALANCER = '192.0.2.100';
const behindBalancer = { routes: [`nats://${BALANCER}:6222`] };

/** `choose` gets the caller's number and its count of connections so far, and returns the number of a node. */
function balance(cluster: TestCluster, choose: (caller: number, count: number) => number): number[] {
  const { network, hosts } = cluster;
  const counts = [0, ...hosts.map(() => 0)];
  const connect = network.connect.bind(network);
  network.connect = (process, address) => {
    if (!address.startsWith(`${BALANCER}:`)) return connect(process, address);
    const caller = hosts.indexOf(process.host) + 1;
    return connect(process, `${hosts[choose(caller, counts[caller]!++) - 1]}:6222`);
  };
  return counts;
}

function untilLinked(cluster: TestCluster, names: readonly string[]): Promise<void> {
  const isLinked = (name: string): boolean => upNodes(cluster.node(name)).length === names.length;
  return cluster.until('all nodes are linked', () => names.every(isLinked));
}

function recording(events: string[]): Logger {
  const write = (_: object, event: string): void => void events.push(event);
  const logger = { ...silentLogger, info: write, warn: write, error: write, child: () => logger };
  return logger;
}

test('a node whose route has led to itself asks again at once', () =>
  TestCluster.run(3, async (cluster) => {
    balance(cluster, (caller, count) => (caller === 1 && count < 3 ? 1 : caller === 2 ? 3 : 2));
    await Promise.all([1, 2, 3].map((number) => cluster.start(number, { ...behindBalancer, jetstream: false })));
    await cluster.pass(5 * PROBE_MS);
    assert.deepEqual(upNodes(cluster.node('n1')), ['n1', 'n2', 'n3']);
  }));

test('members that all return at new addresses find each other, although one first reaches itself', () =>
  TestCluster.run(3, async (cluster) => {
    const names = ['n1', 'n2', 'n3'];
    await Promise.all([1, 2, 3].map((number) => cluster.start(number)));
    await cluster.untilFormed(names);
    const stopped = await Promise.all(names.map((name) => cluster.stop(name)));
    for (const at of stopped.keys()) cluster.hosts[at] = `192.0.2.${at + 11}`;
    balance(cluster, (caller, count) => (caller === 1 && count === 0 ? 1 : caller === 2 ? 3 : 2));
    await Promise.all(stopped.map((previous, at) => cluster.start(at + 1, { ...behindBalancer, previous })));
    await untilLinked(cluster, names);
  }));

test('two pairs whose route has only led to their partners become one cluster', () =>
  TestCluster.run(4, async (cluster) => {
    let choose = (caller: number): number => [2, 1, 4, 3][caller - 1]!;
    balance(cluster, (caller) => choose(caller));
    await Promise.all([1, 2, 3, 4].map((number) => cluster.start(number, { ...behindBalancer, jetstream: false })));
    await cluster.pass(PROBE_WHEN_COMPLETE_MS);
    assert.deepEqual(upNodes(cluster.node('n1')), ['n1', 'n2']);
    choose = () => 1;
    await untilLinked(cluster, ['n1', 'n2', 'n3', 'n4']);
  }));

for (const [title, choose, lines] of [
  ['always leads to the node itself', () => 1, []],
  ['leads in turn to the node itself and to a dead one', (count: number) => 1 + (count % 2), ['route.failed']],
] as const) {
  test(`a route that ${title} costs one connection in two seconds, and does not fill the log`, () =>
    TestCluster.run(2, async (cluster) => {
      const counts = balance(cluster, (_, count) => choose(count));
      const events: string[] = [];
      await cluster.start(1, { ...behindBalancer, jetstream: false, logger: recording(events) });
      await cluster.pass(20_000);
      const early = counts[1]!;
      assert.ok(early <= 50, `${early} connections`);
      await cluster.pass(100 * SLOW_PROBE_MS);
      assert.ok(Math.abs(counts[1]! - early - 100) <= 2, `${counts[1]! - early} connections`);
      assert.deepEqual(events, lines);
    }));
}

test('the fast searches for a failed node greet the connected ones only every two seconds', () =>
  TestCluster.run(3, async (cluster) => {
    const counts = balance(cluster, () => 2);
    const routes = [...behindBalancer.routes, cluster.routes[2]!];
    await Promise.all([1, 2, 3].map((number) => cluster.start(number, { routes, jetstream: false })));
    await untilLinked(cluster, ['n1', 'n2', 'n3']);
    await cluster.stop('n3');
    const before = counts[1]!;
    await cluster.pass(4 * SLOW_PROBE_MS);
    assert.ok(counts[1]! - before <= 4, `${counts[1]! - before} connections`);
  }));

test("a peer that advertises no host keeps its link's address when the load balancer leads to it again", () =>
  TestCluster.run(2, async (cluster) => {
    const counts = balance(cluster, () => 2);
    const options = { ...behindBalancer, jetstream: false, listenHost: '0.0.0.0' };
    await cluster.start(2, options);
    const { cluster: first } = await cluster.start(1, options);
    await cluster.pass(3 * PROBE_WHEN_COMPLETE_MS);
    assert.ok(counts[1]! > 2);
    assert.equal(first.nodes()[1]!.clusterUrl, `${cluster.hosts[1]}:6222`);
  }));
