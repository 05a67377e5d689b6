/** Memory groups of which most replicas restart at about the same time, while others live on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openRecord } from '../../src/storage/format/record.ts';
import { PERSISTENT } from './counting-machine.ts';
import { GROUP, HostCluster, type TestNode } from './host-cluster.ts';

const EAGER = { afterEntries: 10, trailingEntries: 2 };
/** Virtual time within which a group must be led again once its nodes are back. */
const LED_AGAIN_MS = 12_000;

interface Loss {
  readonly cluster: HostCluster;
  readonly survivors: readonly TestNode[];
  readonly restarted: readonly TestNode[];
}

/** A group with some entries, and the way its nodes are divided: `survivors` of them live on. */
async function filledCluster(nodes: number, survivors: number, keep: 'leader' | 'followers'): Promise<Loss> {
  const cluster = await HostCluster.started({ nodes, storage: 'memory', checkpoints: EAGER });
  await cluster.publish(`${PERSISTENT} old`, ...Array.from({ length: 25 }, (_, at) => `old ${at}`));
  await cluster.untilEqual();
  const leader = await cluster.untilLeader();
  await cluster.settle('the persistent pages are on disk', leader.group!.persistentWritten());
  const followers = cluster.nodes.filter((node) => node !== leader);
  const ordered = keep === 'leader' ? [leader, ...followers] : [...followers, leader];
  return { cluster, survivors: ordered.slice(0, survivors), restarted: ordered.slice(survivors) };
}

async function restart({ cluster, restarted }: Loss, pauseMs: number): Promise<void> {
  for (const node of restarted) cluster.crash(node, 'keep');
  await cluster.time.run(pauseMs);
  for (const node of restarted) await cluster.start(node);
}

/** All replicas continue with the persistent data and what is published now, and every entry can be read. */
async function assertBeganAgain({ cluster }: Loss): Promise<void> {
  // The old leader leads until it finds that no majority answers.
  const isLedAgain = (): boolean => cluster.leader()?.machine?.bodies.includes('old 0') === false;
  await cluster.until('the group is led again', isLedAgain, LED_AGAIN_MS);
  const texts = Array.from({ length: 40 }, (_, at) => `new ${at}`);
  await cluster.publish(...texts);
  await cluster.untilEqual();
  for (const { id, group, machine } of cluster.nodes) {
    assert.deepEqual(machine!.bodies, [`${PERSISTENT} old`, ...texts], id);
    assert.equal(group!.status.repairing, false, id);
    for (const [at, index] of machine!.indexes.entries()) {
      const entry = openRecord(await group!.readRecord(index), { group: GROUP, index });
      assert.ok(typeof entry !== 'string', `${id} has entry ${index}`);
      assert.equal(entry.body.toString('utf8'), machine!.bodies[machine!.bodies.length - machine!.indexes.length + at]);
    }
  }
}

for (const keep of ['leader', 'followers'] as const) {
  // After the short pause the surviving leader still leads, and begins to repair the restarted members.
  for (const pauseMs of [0, 2000]) {
    for (const [nodes, survivors] of [
      [3, 1],
      [5, 2],
    ] as const) {
      const title = `${nodes - survivors} of ${nodes} restart within ${pauseMs} ms, ${keep === 'leader' ? 'the leader lives on' : 'the leader among them'}`;
      test(`a memory group that lost its majority starts again by itself: ${title}`, async () => {
        const loss = await filledCluster(nodes, survivors, keep);
        await restart(loss, pauseMs);
        await assertBeganAgain(loss);
      });
    }
  }
}

test('the last replica with data keeps it until all voters are back', async () => {
  const loss = await filledCluster(3, 1, 'leader');
  const { cluster, survivors, restarted } = loss;
  const [survivor] = survivors as [TestNode];
  const [first, second] = restarted as [TestNode, TestNode];
  for (const node of restarted) cluster.crash(node, 'keep');
  await cluster.start(first);
  await cluster.time.run(2 * LED_AGAIN_MS);
  assert.equal(survivor.machine!.bodies.length, 26);
  assert.equal(survivor.group!.status.repairing, false);
  await cluster.start(second);
  await assertBeganAgain(loss);
});

test('a memory group that still has a majority keeps its data, however long a restarted replica is cut off', async () => {
  const { cluster, restarted } = await filledCluster(5, 3, 'leader');
  for (const node of restarted) cluster.crash(node, 'keep');
  for (const node of restarted) await cluster.start(node);
  const others = cluster.nodes.filter((node) => !restarted.includes(node));
  cluster.links.partition(
    restarted.map(({ id }) => id),
    others.map(({ id }) => id),
  );
  await cluster.time.run(2 * LED_AGAIN_MS);
  cluster.links.heal();
  await cluster.publish('more');
  await cluster.untilEqual();
  for (const { id, machine } of cluster.nodes) assert.equal(machine!.bodies.length, 27, id);
});

test('a learner that lives on while all voters restart gets the data of the new start', async () => {
  const cluster = new HostCluster({ nodes: 4, storage: 'memory' });
  const [first, second, third, learner] = cluster.nodes as [TestNode, TestNode, TestNode, TestNode];
  const voting = [first, second, third];
  const voters = voting.map(({ id }) => id);
  const startVoters = async (): Promise<void> => {
    for (const node of voting) await cluster.startHost(node);
    for (const node of voting) await cluster.openGroup(node, GROUP, voters);
  };
  await startVoters();
  await cluster.startHost(learner);
  await cluster.openGroup(learner, GROUP, []);
  await cluster.publish('old 1', 'old 2');
  const leader = await cluster.untilLeader();
  const change = { voters, learners: [learner.id] };
  await cluster.settle('the learner is a member', leader.group!.changeMembership(change));
  await cluster.untilEqual();
  for (const node of voting) cluster.crash(node);
  await startVoters();
  await cluster.publish('new');
  await cluster.untilEqual();
  assert.deepEqual(learner.machine!.bodies, ['new']);
});
