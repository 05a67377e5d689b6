/** Tests what hosts spend on frames and elections, with virtual time, a simulated network and simulated disks. */
import assert from 'node:assert/strict';
import type { GroupId } from '../../src/raft/index.ts';
import { DEFAULT_TIMING } from '../../src/raft/timing.ts';
import { test } from '../harness/computing-test.ts';
import { seedsUpTo } from '../harness/seeds.ts';
import { recordOf } from './counting-machine.ts';
import { HostCluster, type TestNode } from './host-cluster.ts';

const HOP_MS = 0.1;
const ENTRIES = 100;

/** Commits entries one after the other. Returns the frames per entry, and how late followers applied the last one. */
async function publishOneByOne(followersMayLag: boolean): Promise<{ frames: number; lagMs: number }> {
  const cluster = new HostCluster({ nodes: 3 });
  cluster.links.fixDelay(HOP_MS);
  await cluster.startAll();
  (await cluster.untilLeader()).machine!.followersMayLag = () => followersMayLag;
  const before = cluster.links.framesDelivered;
  await cluster.publish(...Array.from({ length: ENTRIES }, (_, number) => `entry ${number}`));
  const committedMs = cluster.time.nowMs;
  const frames = Math.round((cluster.links.framesDelivered - before) / ENTRIES);
  await cluster.untilEqual();
  return { frames, lagMs: cluster.time.nowMs - committedMs };
}

test('followers that answer reads learn of a commit at once, and do not reply to that', async () => {
  const { frames, lagMs } = await publishOneByOne(false);
  // For each follower: the entry, its reply, the leader's journal counter, and the commit index.
  assert.equal(frames, 2 * 4);
  assert.ok(lagMs < 2 * HOP_MS, `${lagMs} ms`);
});

test('followers that may lag learn of a commit with the next entry, or the next heartbeat', async () => {
  const { frames, lagMs } = await publishOneByOne(true);
  // Only for the needed follower: the entry, its reply, and the leader's journal counter.
  assert.equal(frames, 3);
  assert.ok(lagMs <= DEFAULT_TIMING.heartbeatMs + HOP_MS, `${lagMs} ms`);
});

/** Returns a cluster whose leader holds entries back from a spare member, and the follower that its commits need. */
async function withSpareMember(seed: number): Promise<{ cluster: HostCluster; needed: TestNode }> {
  const cluster = await HostCluster.started({ nodes: 3, seed });
  const leader = await cluster.untilLeader();
  leader.machine!.followersMayLag = () => true;
  const lagging = () => leader.group!.status.peers.filter(({ lag }) => lag > 1);
  for (let number = 0; lagging().length === 0; number++) await cluster.publish(`entry ${number}`);
  return { cluster, needed: cluster.nodes.find((node) => node !== leader && node.id !== lagging()[0]!.node)! };
}

test('if the needed follower fails, the spare member makes the commit within half a heartbeat', async () => {
  for (const seed of seedsUpTo(20)) {
    const { cluster, needed } = await withSpareMember(seed);
    await cluster.time.run(seed * 5);
    cluster.crash(needed);
    const startedMs = cluster.time.nowMs;
    await cluster.publish('last');
    const tookMs = cluster.time.nowMs - startedMs;
    assert.ok(tookMs < DEFAULT_TIMING.heartbeatMs * 0.75, `SEED=${seed}: ${tookMs} ms`);
  }
});

test('the entries that a machine proposes before a heartbeat reach both followers with it', async () => {
  const { cluster } = await withSpareMember(1);
  const { machine, group } = cluster.leader()!;
  let proposedMs = 0;
  Object.assign(machine!, {
    beforeHeartbeat() {
      if (proposedMs === 0) group!.propose(recordOf('progress'));
      proposedMs ||= cluster.time.nowMs;
    },
  });
  const isEverywhere = () => group!.status.peers.every(({ lag }) => lag === 0);
  await cluster.until('both have it', () => machine!.bodies.includes('progress') && isEverywhere());
  assert.ok(cluster.time.nowMs - proposedMs < DEFAULT_TIMING.heartbeatMs / 4);
});

const GROUPS = Array.from({ length: 400 }, (_, number) => (number + 1) as GroupId);

async function startWithGroups(cluster: HostCluster, nodes: readonly TestNode[]): Promise<void> {
  for (const node of nodes) await cluster.startHost(node);
  for (const node of nodes) for (const group of GROUPS) await cluster.openGroup(node, group);
}

/** Waits until each group has a leader, and returns them in the order of the groups. */
async function leadersOf(cluster: HostCluster): Promise<TestNode[]> {
  const leaders: TestNode[] = [];
  for (const group of GROUPS) {
    const leader = () => cluster.nodes.find((node) => node.host?.group(group)?.status.ready === true);
    await cluster.until(`group ${group} has a leader`, () => leader() !== undefined);
    leaders.push(leader()!);
  }
  return leaders;
}

async function crashedCluster(): Promise<{ cluster: HostCluster; leaders: TestNode[] }> {
  const cluster = new HostCluster({ nodes: 3 });
  cluster.links.fixDelay(0);
  await startWithGroups(cluster, cluster.nodes);
  const leaders = await leadersOf(cluster);
  await cluster.time.run(1000);
  for (const node of cluster.nodes) cluster.crash(node);
  return { cluster, leaders };
}

test('after a crash of all nodes with many groups, the former leaders are elected without rivals', async () => {
  const { cluster, leaders } = await crashedCluster();
  cluster.links.fixDelay(50);
  await startWithGroups(cluster, cluster.nodes);
  const moved = (await leadersOf(cluster)).filter((leader, at) => leader !== leaders[at]);
  assert.equal(moved.length, 0);
});

test('after a crash of all nodes, groups do not wait for a former leader that stays down', async () => {
  const { cluster } = await crashedCluster();
  await startWithGroups(cluster, cluster.nodes.slice(1));
  const startedMs = cluster.time.nowMs;
  await leadersOf(cluster);
  // Two rounds of elections. A former leader that is alive would have precedence for two seconds.
  assert.ok(cluster.time.nowMs - startedMs < 1500, `it took ${cluster.time.nowMs - startedMs} ms`);
});

/** Starts the hosts of a crashed cluster, and lets `waitMs` pass before any group is opened. */
async function restartedHosts(waitMs: number): ReturnType<typeof crashedCluster> {
  const { cluster, leaders } = await crashedCluster();
  for (const node of cluster.nodes) await cluster.startHost(node);
  await cluster.time.run(waitMs);
  return { cluster, leaders };
}

async function msUntilLeader(cluster: HostCluster): Promise<number> {
  const startedMs = cluster.time.nowMs;
  await cluster.untilLeader();
  return cluster.time.nowMs - startedMs;
}

test('a restarted node grants no vote while a lease of its previous process may be valid', async () => {
  const { cluster } = await restartedHosts(0);
  for (const node of cluster.nodes) await cluster.openGroup(node, GROUPS[0]!);
  const lateMs = (await msUntilLeader(cluster)) - DEFAULT_TIMING.electionTimeoutMinMs;
  assert.ok(lateMs >= 0 && lateMs <= DEFAULT_TIMING.heartbeatMs, `${lateMs} ms`);
});

test('a voter that opens its group late answers the pre-vote request that it missed', async () => {
  const { cluster, leaders } = await restartedHosts(1000);
  // Only the former leader campaigns at once.
  await cluster.openGroup(leaders[0]!, GROUPS[0]!);
  await cluster.time.run(DEFAULT_TIMING.heartbeatMs);
  await cluster.openGroup(
    cluster.nodes.find((node) => node !== leaders[0])!,
    GROUPS[0]!,
  );
  assert.ok((await msUntilLeader(cluster)) < DEFAULT_TIMING.heartbeatMs / 2);
});

test('after a crash of all nodes, a group for which a client waits has the first leader', async () => {
  const { cluster } = await restartedHosts(1000);
  for (const node of cluster.nodes) {
    for (const group of GROUPS) await cluster.openGroup(node, group);
    node.host!.prefer(GROUPS.at(-1)!);
  }
  const { host } = await cluster.untilLeader();
  assert.deepEqual(
    GROUPS.filter((group) => host!.group(group)!.status.ready),
    [GROUPS.at(-1)],
  );
  await leadersOf(cluster);
});
