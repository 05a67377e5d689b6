/** When a starting node has reached its peers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { NodeId } from '../../src/base/brand.ts';
import { UnavailableError } from '../../src/base/errors.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { FirstContact } from '../../src/cluster/first-contact.ts';
import { FIRST_CONTACT_TIMEOUT_MS, INTEREST_PAUSE_MS, MAX_FIRST_CONTACT_MS } from '../../src/cluster/time-limits.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';
import { TestCluster, type TestNode } from './cluster-harness.ts';

const [n2, n3] = ['n2', 'n3'] as [NodeId, NodeId];
/** With these, a table takes about six seconds on a thin link. */
const SUBSCRIPTIONS = 3000;
const PADDING = 'x'.repeat(1000);
const THIN_BYTES_PER_MS = 500;

function starting() {
  const runtime = new ManualRuntime();
  const failures: ((error: Error) => void)[] = [];
  const state = { peers: undefined as NodeId[] | undefined, isReached: false, hasBacklog: false };
  const call = (): Promise<never> => new Promise((_, reject) => failures.push(reject));
  const contact = new FirstContact({
    runtime,
    logger: silentLogger,
    silentForMs: () => 0,
    hasBacklog: () => state.hasBacklog,
    calls: { call, serve: () => undefined },
    peers: () => state.peers,
  });
  void contact.reached().then(() => (state.isReached = true));
  const isReached = async (): Promise<boolean> => {
    await nextTurn();
    return state.isReached;
  };
  /** Returns the time until the peers count as reached. */
  const waitedMs = async (eachStep?: () => void): Promise<number> => {
    const startMs = runtime.monotonicMs();
    while (!(await isReached())) {
      eachStep?.();
      runtime.advance(250);
    }
    return runtime.monotonicMs() - startMs;
  };
  return { runtime, failures, state, contact, isReached, waitedMs };
}

test('a node waits for its first search, and until each peer has replied or could not be connected', async () => {
  const { failures, state, contact, isReached } = starting();
  contact.settle(n3);
  assert.equal(await isReached(), false);
  state.peers = [n2, n3];
  contact.review();
  contact.up(n2);
  assert.equal(await isReached(), false);
  failures[0]!(new UnavailableError('unreachable', 'n2 is not connected'));
  assert.equal(await isReached(), true);
});

test('a route that never answers delays the start by two seconds', async () => {
  const { runtime, isReached } = starting();
  runtime.advance(1999);
  assert.equal(await isReached(), false);
  runtime.advance(1);
  assert.equal(await isReached(), true);
});

test('a peer that could not be connected at first is awaited once its link is up', async () => {
  const { state, contact, isReached } = starting();
  contact.settle(n2);
  contact.up(n2);
  state.peers = [n2];
  contact.review();
  assert.equal(await isReached(), false);
});

test('a live peer whose subscriptions do not get through is given up after ten seconds', async () => {
  const { contact, waitedMs } = starting();
  contact.up(n2);
  assert.equal(await waitedMs(), INTEREST_PAUSE_MS);
});

test('a peer that never replies is given up after a minute, while its subscriptions arrive or are applied', async () => {
  for (const hasBacklog of [false, true]) {
    const { failures, state, contact, waitedMs } = starting();
    state.hasBacklog = hasBacklog;
    contact.up(n2);
    const step = (): void => {
      if (!hasBacklog) contact.interestArrived(n2);
    };
    assert.equal(await waitedMs(step), MAX_FIRST_CONTACT_MS);
    assert.ok(failures.length <= 10, `${failures.length} requests`);
  }
});

function subscribe({ cluster }: Pick<TestNode, 'cluster'>, number: number, members = 1): void {
  cluster.interest!.set({ account: 'A', subject: `device.${number}.${PADDING}`, queue: undefined, members });
}

/** Starts a node. Resolves when it is ready, with the time since it listens and the interests that it knows by then. */
async function untilReady(cluster: TestCluster, number: number, subscriptions = 0) {
  let known = 0;
  const node = await cluster.start(number, {
    jetstream: false,
    prepare: (prepared) => {
      prepared.interest!.onInterest(() => known++);
      for (let at = 0; at < subscriptions; at++) subscribe({ cluster: prepared }, at);
    },
  });
  const startMs = cluster.nowMs;
  await node.cluster.peersReached();
  return { waitedMs: cluster.nowMs - startMs, known };
}

/** Starts n1, whose link to n2 is thin. Nothing answers at the address of n3. */
async function withBusyPeer(body: (cluster: TestCluster, peer: TestNode) => Promise<void>): Promise<void> {
  await TestCluster.run(3, async (cluster) => {
    const [first, second, third] = cluster.hosts as [string, string, string];
    cluster.network.path(first, second).bytesPerMs = THIN_BYTES_PER_MS;
    await untilReady(cluster, 1, SUBSCRIPTIONS);
    cluster.network.powerOff(third);
    await body(cluster, cluster.node('n1'));
  });
}

function assertBetween(waitedMs: number, leastMs: number, mostMs: number): void {
  assert.ok(waitedMs >= leastMs && waitedMs <= mostMs, `the node has waited ${waitedMs} ms`);
}

test('a node waits until the subscriptions of a peer have passed a thin link', () =>
  withBusyPeer(async (cluster) => {
    const { waitedMs, known } = await untilReady(cluster, 2);
    assert.equal(known, SUBSCRIPTIONS);
    assertBetween(waitedMs, 2 * FIRST_CONTACT_TIMEOUT_MS, 7000);
  }));

test('subscriptions that change faster than the link can carry do not prolong the wait', () =>
  withBusyPeer(async (cluster, peer) => {
    let changes = 0;
    const change = (): void => {
      for (let count = 0; count < 60; count++) subscribe(peer, count, ++changes);
      peer.process.after(100, change);
    };
    change();
    const { waitedMs, known } = await untilReady(cluster, 2);
    assert.ok(known >= SUBSCRIPTIONS);
    assertBetween(waitedMs, 2 * FIRST_CONTACT_TIMEOUT_MS, 10_000);
  }));

test('a frozen peer delays a start by two seconds', () =>
  withBusyPeer(async (cluster, peer) => {
    peer.process.stall(MAX_FIRST_CONTACT_MS);
    assertBetween((await untilReady(cluster, 2)).waitedMs, 1999, 2001);
  }));

test('a dead peer does not delay a start', () =>
  TestCluster.run(2, async (cluster) => {
    assertBetween((await untilReady(cluster, 2)).waitedMs, 0, 50);
  }));

for (const [fate, mostMs] of [
  ['freezes', 2300],
  ['loses power', 2300],
  ['stops', 1000],
] as const) {
  test(`a peer that ${fate} half-way through its subscriptions is given up within ${mostMs} ms`, () =>
    withBusyPeer(async (cluster, peer) => {
      const ready = untilReady(cluster, 2);
      await cluster.pass(3000);
      if (fate === 'stops') await cluster.stop('n1');
      else if (fate === 'freezes') peer.process.stall(MAX_FIRST_CONTACT_MS);
      else cluster.network.powerOff(peer.process.host);
      assertBetween((await ready).waitedMs, 2900, 3000 + mostMs);
    }));
}

test('nodes that start at once do not wait for each other to be ready', () =>
  TestCluster.run(3, async (cluster) => {
    for (const { waitedMs } of await Promise.all([1, 2, 3].map((number) => untilReady(cluster, number, 10))))
      assertBetween(waitedMs, 0, 200);
  }));
