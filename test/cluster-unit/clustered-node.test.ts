import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnavailableError } from '../../src/base/errors.ts';
import type { CallName } from '../../src/cluster/index.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { TRAFFIC, type ClusterNode } from '../../src/cluster/index.ts';
import { FORGET_REMOVED_MS } from '../../src/cluster/time-limits.ts';
import { META_GROUP, type GroupId, type GroupStatus } from '../../src/raft/index.ts';
import { streamCreation, TestCluster, upNodes } from './cluster-harness.ts';
import { nodeId } from './link-harness.ts';

const n1 = nodeId('n1');
const n2 = nodeId('n2');
const n3 = nodeId('n3');
const n4 = nodeId('n4');

async function startThree(cluster: TestCluster): Promise<void> {
  await Promise.all([1, 2, 3].map((number) => cluster.start(number)));
  await cluster.untilFormed(['n1', 'n2', 'n3']);
}

test('three nodes with routes to all of them form one meta group at once, led by the proposer', () =>
  TestCluster.run(3, async (cluster) => {
    await startThree(cluster);
    const openings = cluster.opened.map(({ options }) => options.bootstrap);
    assert.equal(openings.length, 3);
    for (const bootstrap of openings) assert.deepEqual(bootstrap, openings[0]);
    assert.deepEqual([...openings[0]!.voters].sort(), ['n1', 'n2', 'n3']);
    const leader = openings[0]!.firstLeader;
    await cluster.until(
      'the first members are admitted',
      () => cluster.node('n3').cluster.catalogue.nodes().length === 3,
    );
    for (const name of ['n1', 'n2', 'n3']) {
      assert.equal(cluster.node(name).cluster.leaders.leaderOf(META_GROUP), leader);
      assert.deepEqual(upNodes(cluster.node(name)), ['n1', 'n2', 'n3']);
    }
  }));

test('a catalogue change is seen on every node, and a stream with three replicas is placed on all three', () =>
  TestCluster.run(3, async (cluster) => {
    await startThree(cluster);
    const leader = cluster.leader!;
    const result = await leader.meta.writer.change(streamCreation('ORDERS', 3));
    assert.equal(result.kind, 'applied');
    const assignment = leader.catalogue.stream('A', 'ORDERS');
    assert.deepEqual(assignment?.members, ['n1', 'n2', 'n3']);
    assert.match(assignment.groupName, /^S-R3F-[0-9A-Za-z]{8}$/);
    for (const name of ['n1', 'n2', 'n3']) {
      const { catalogue } = cluster.node(name).cluster;
      await cluster.until(`${name} has the stream`, () => catalogue.stream('A', 'ORDERS') !== undefined);
      assert.deepEqual(catalogue.streamOfGroup(assignment.group), assignment);
    }
    const follower = ['n1', 'n2', 'n3'].find((name) => name !== leader.node)!;
    await assert.rejects(cluster.node(follower).cluster.meta.writer.change(streamCreation('B', 1)), UnavailableError);
  }));

test('a node that the founders did not expect joins as a learner, then becomes a voter', () =>
  TestCluster.run(3, async (cluster) => {
    await Promise.all([1, 2].map((number) => cluster.start(number, { expectedNodes: 2 })));
    await cluster.untilFormed(['n1', 'n2']);
    assert.deepEqual([...cluster.node('n1').cluster.meta.status!.voters].sort(), ['n1', 'n2']);
    await cluster.start(3);
    await cluster.untilFormed(['n3']);
    const opening = cluster.opened.at(-1)!;
    assert.deepEqual([opening.node, opening.options.bootstrap.learners], ['n3', ['n3']]);
    await cluster.until('n3 votes', () => cluster.node('n1').cluster.meta.status!.voters.includes(n3));
    assert.deepEqual(cluster.node('n3').cluster.catalogue.nodes(), ['n1', 'n2', 'n3']);
  }));

test('one working route is enough for a cluster, even if some nodes have no routes', () =>
  TestCluster.run(3, async (cluster) => {
    const seed = [cluster.routes[0]!];
    await Promise.all([
      cluster.start(1, { routes: [] }),
      cluster.start(2, { routes: seed }),
      cluster.start(3, { routes: seed }),
    ]);
    await cluster.untilFormed(['n1', 'n2', 'n3']);
    await cluster.until('all are linked', () =>
      ['n1', 'n2', 'n3'].every((name) => upNodes(cluster.node(name)).length === 3),
    );
    // Only one group was created; nodes that started late joined it.
    const founded = cluster.opened
      .map(({ options }) => options.bootstrap)
      .filter(({ learners }) => learners.length === 0);
    assert.equal(new Set(founded.map(({ voters }) => voters.join())).size, 1);
    const leaders = (): unknown[] => [n1, n2, n3].map((name) => cluster.node(name).cluster.meta.status!.leader);
    await cluster.until('all follow one leader', () => leaders().every((leader) => leader === cluster.leader?.node));
  }));

for (const [own, addresses] of [
  ['resolves to 127.0.1.1', ['127.0.1.1']],
  ['does not resolve', []],
] as const) {
  test(`nodes found a cluster although the own name of each ${own}`, () =>
    TestCluster.run(3, async (cluster) => {
      const routes = ['1', '2', '3'].map((number) => `host${number}:6222`);
      for (const number of [1, 2, 3]) {
        const resolve = (host: string): Promise<readonly string[]> =>
          Promise.resolve(host === `host${number}` ? addresses : [cluster.hosts[Number(host.at(-1)) - 1]!]);
        await cluster.start(number, { routes, resolve });
      }
      await cluster.untilFormed(['n1', 'n2', 'n3']);
    }));
}

for (const [name, size, seeds, seedHasRoutes, emptied] of [
  ['a seed without routes and another node', 3, 1, false, [1, 2]],
  ['a seed that names itself and another node', 3, 1, true, [1, 2]],
  ['both seeds', 5, 2, true, [1, 2]],
] as const) {
  test(`${name} found no second cluster after they lost their disks, while a member runs`, () =>
    TestCluster.run(size, async (cluster) => {
      const start = (number: number) =>
        cluster.start(number, { routes: number > seeds || seedHasRoutes ? cluster.routes.slice(0, seeds) : [] });
      const numbers = Array.from({ length: size }, (_, at) => at + 1);
      await Promise.all(numbers.map(start));
      await cluster.untilFormed(numbers.map((number) => `n${number}`));
      for (const number of emptied) await cluster.stop(`n${number}`);
      await cluster.pass(15_000);
      const before = cluster.opened.length;
      await Promise.all(emptied.map(start));
      await cluster.pass(8000);
      const founded = cluster.opened.slice(before).filter(({ options }) => options.bootstrap.learners.length === 0);
      assert.deepEqual(founded, []);
      for (const number of emptied) assert.equal(upNodes(cluster.node(`n${number}`)).length, size);
    }));
}

test('a seed that names only itself joins its cluster again after it lost its disk', () =>
  TestCluster.run(3, async (cluster) => {
    const routes = cluster.routes.slice(0, 1);
    await Promise.all([1, 2, 3].map((number) => cluster.start(number, { routes })));
    await cluster.until('three voters', () => cluster.leader?.meta.status?.voters.length === 3);
    await cluster.stop('n1');
    await cluster.start(1, { routes });
    await cluster.untilFormed(['n1', 'n2', 'n3']);
  }));

test('a new cluster at addresses that an old cluster of the same name remembers stays separate from it', () =>
  TestCluster.run(4, async (cluster) => {
    const [first, second, third, fourth] = cluster.hosts as [string, string, string, string];
    const old = cluster.routes.slice(0, 2);
    await Promise.all([cluster.start(1, { routes: old }), cluster.start(2, { routes: old })]);
    await cluster.untilFormed(['n1', 'n2']);
    await cluster.until('n1 remembers n2', () => cluster.remembers('n1', second));
    await cluster.stop('n2');
    const previous = await cluster.stop('n1');

    // n1 restarts at another address, and a node of a new cluster starts at n2's old one.
    cluster.hosts.splice(0, 4, third, fourth, first, second);
    const [moved, , ...young] = cluster.routes;
    const reasons: string[] = [];
    const logger = { ...silentLogger, info: (facts: object) => void reasons.push(JSON.stringify(facts)) };
    await cluster.start(4, { routes: young });
    await cluster.start(1, { routes: [moved!], previous, logger });
    await cluster.until('n1 was refused', () => reasons.some((reason) => reason.includes(second)));
    assert.deepEqual([upNodes(cluster.node('n4')), upNodes(cluster.node('n1'))], [['n4'], ['n1']]);
    assert.equal(cluster.node('n4').cluster.meta.status, undefined);
  }));

test('a restarted node opens its stored meta group; a node that lost its data is removed and added again as a learner', () =>
  TestCluster.run(3, async (cluster) => {
    await startThree(cluster);
    const leader = cluster.leader!.node;
    const [kept, wiped] = ['n1', 'n2', 'n3'].filter((name) => name !== leader) as [string, string];
    const before = await cluster.stop(kept);
    await cluster.start(Number(kept.slice(1)), { previous: before });
    assert.deepEqual(cluster.opened.at(-1)!.options.bootstrap, cluster.opened[0]!.options.bootstrap);
    await cluster.stop(wiped);
    const openings = cluster.opened.length;
    await cluster.start(Number(wiped.slice(1)));
    await cluster.until('it opened the group', () => cluster.opened.length > openings);
    const { bootstrap } = cluster.opened.at(-1)!.options;
    assert.deepEqual([bootstrap.learners, bootstrap.voters.includes(nodeId(wiped))], [[wiped], false]);
    await cluster.until('it votes again', () => cluster.meta.voters.includes(nodeId(wiped)));
  }));

test('removing a node deletes it from the catalogue and the meta group', () =>
  TestCluster.run(3, async (cluster) => {
    await startThree(cluster);
    const leader = cluster.leader!;
    await cluster.until('the first members are admitted', () => leader.catalogue.nodes().length === 3);
    const victim = [n1, n2, n3].find((node) => node !== leader.node)!;
    assert.equal(await leader.removeNode(victim), true);
    assert.equal(await leader.removeNode(victim), false);
    await cluster.until('it votes no more', () => !cluster.meta.voters.includes(victim));
    assert.equal(leader.catalogue.nodes().includes(victim), false);
  }));

/** Adds n4, to which no route leads, to three nodes. */
async function startWithFourth(cluster: TestCluster): Promise<{ routes: string[] }> {
  const options = { routes: cluster.routes.slice(0, 3) };
  await Promise.all([1, 2, 3].map((number) => cluster.start(number, options)));
  await cluster.untilFormed([n1, n2, n3]);
  await cluster.start(4, options);
  await cluster.until('the fourth votes', () => cluster.meta.voters.includes(n4));
  return options;
}

function whoKnowsFourth(cluster: TestCluster): string[] {
  const listsIt = (name: string): boolean =>
    cluster
      .node(name)
      .cluster.nodes()
      .some(({ node }) => node === n4);
  return [n1, n2, n3].filter((name) => listsIt(name) || cluster.remembers(name, cluster.hosts[3]!));
}

test('a removed node is forgotten after it has gone, also by a node that restarts meanwhile, and can return', () =>
  TestCluster.run(4, async (cluster) => {
    const options = await startWithFourth(cluster);
    await cluster.leader!.removeNode(n4);
    await cluster.pass(2 * FORGET_REMOVED_MS);
    assert.deepEqual(upNodes(cluster.node(n4)), [n1, n2, n3, n4]);
    const previous = await cluster.stop(n4);
    await cluster.pass(FORGET_REMOVED_MS / 2);
    await cluster.start(2, { ...options, previous: await cluster.stop(n2) });
    await cluster.pass(2 * FORGET_REMOVED_MS);
    assert.deepEqual(whoKnowsFourth(cluster), []);

    await cluster.start(4, { ...options, previous });
    await cluster.until('it votes again', () => cluster.meta.voters.includes(n4));
    await cluster.until('it reaches all', () => upNodes(cluster.node(n4)).length === 4);
  }));

test('a removed node is not forgotten while a stream has a replica there', () =>
  TestCluster.run(4, async (cluster) => {
    await startWithFourth(cluster);
    await cluster.leader!.meta.writer.change(streamCreation('S', 4));
    await cluster.stop(n4);
    await cluster.leader!.removeNode(n4);
    await cluster.pass(2 * FORGET_REMOVED_MS);
    assert.deepEqual(whoKnowsFourth(cluster), [n1, n2, n3]);
  }));

test('after a broken link is restored, interest is sent again first, then leaders, then messages', () =>
  TestCluster.run(2, async (cluster) => {
    const heard: string[] = [];
    await cluster.start(1, {
      prepare: (node) => {
        node.interest?.onInterest((from, { account, subject, queue, members }) => {
          heard.push(`${from} ${account} ${subject} ${queue ?? '-'} ${members}`);
        });
        node.interest?.onLost((from) => heard.push(`lost ${from}`));
        node.onTraffic(TRAFFIC.routedMessages, (from, frame) => heard.push(`${from} says ${frame.toString()}`));
      },
    });
    const group = 7 as GroupId;
    const prepareSecond = (node: ClusterNode): void => {
      node.interest?.set({ account: 'A', subject: 'orders.*', queue: undefined, members: 1 });
      node.interest?.set({ account: 'A', subject: 'jobs', queue: 'workers', members: 3 });
      node.interest?.set({ account: 'A', subject: 'gone', queue: undefined, members: 1 });
      node.interest?.set({ account: 'A', subject: 'gone', queue: undefined, members: 0 });
      node.onNodesChange(() => node.send(n1, TRAFFIC.routedMessages, Buffer.from('hi')));
      node.groupStatusChanged(group, { ...idle, role: 'leader', leader: n2 });
    };
    let second = await cluster.start(2, { prepare: prepareSecond });
    const told = ['n2 A orders.* - 1', 'n2 A jobs workers 3', 'n2 says hi'];
    await cluster.until('the interest and the frame arrived', () => heard.length >= 3);
    assert.deepEqual(heard.slice(0, 3), told);
    const first = cluster.node('n1').cluster;
    await cluster.until('the leadership is known', () => first.leaders.leaderOf(group) === n2);

    second.cluster.interest?.set({ account: 'A', subject: 'jobs', queue: 'workers', members: 0 });
    await cluster.until('the change arrived', () => heard.includes('n2 A jobs workers 0'));

    const previous = await cluster.stop('n2');
    await cluster.until('the interest is lost', () => heard.at(-1) === 'lost n2');
    assert.equal(first.leaders.leaderOf(group), undefined);
    heard.length = 0;
    second = await cluster.start(2, { previous, prepare: prepareSecond });
    await cluster.until('all arrived again', () => heard.length >= 3);
    assert.deepEqual(heard.slice(0, 3), told);
    await cluster.until('the leadership is known again', () => first.leaders.leaderOf(group) === n2);
    assert.equal(second.cluster.leaders.leaderOf(group), n2);
  }));

test("an echo's reply follows the frames that its node sends at the end of the turn", () =>
  TestCluster.run(2, async (cluster) => {
    const [{ cluster: first }, { cluster: second, process }] = [await cluster.start(1), await cluster.start(2)];
    await cluster.untilFormed(['n1', 'n2']);
    const heard: string[] = [];
    first.onTraffic(TRAFFIC.routedMessages, () => heard.push('frame'));
    second.onTraffic(TRAFFIC.routedMessages, (from) => {
      process.defer(() => second.send(from, TRAFFIC.routedMessages, Buffer.from('delivery')));
    });
    first.send(n2, TRAFFIC.routedMessages, Buffer.from('request'));
    void first.calls.call(n2, 'echo', {}, 1000).then(() => heard.push('reply'));
    process.turnMs = 10;
    await cluster.until('both have arrived', () => heard.length === 2);
    assert.deepEqual(heard, ['frame', 'reply']);
  }));

const idle = {
  term: 1,
  ready: true,
  commitIndex: 0,
  lastApplied: 0,
  voters: [],
  learners: [],
  current: true,
  repairing: false,
  peers: [],
} as unknown as GroupStatus;

test('a request to another node is answered, refused or times out, or fails when the link breaks', () =>
  TestCluster.run(2, async (cluster) => {
    await cluster.start(1);
    await cluster.start(2, {
      prepare: (node) => {
        node.calls.serve('consoleView', (_question, from) => ({ json: Buffer.from(from) }));
        node.calls.serve('reachedNodes', () => new Promise(() => undefined));
        node.calls.serve('leaderLoad', () => Promise.reject(new UnavailableError('notLeader', 'ask n3')));
        node.calls.serve('leafAccounts', () => Promise.reject(new Error('disk')));
      },
    });
    const { cluster: first } = cluster.node('n1');
    await cluster.until('they are linked', () => upNodes(cluster.node('n1')).length === 2);
    const ask = (call: CallName, timeoutMs = 5000): Promise<unknown> => first.calls.call(n2, call, {}, timeoutMs);
    assert.deepEqual(await ask('consoleView'), { json: Buffer.from('n1') });
    await assert.rejects(ask('usage'), { name: 'UnavailableError', safeToRetry: true });
    await assert.rejects(ask('leaderLoad'), { message: 'ask n3', safeToRetry: true });
    await assert.rejects(ask('leafAccounts'), { message: 'disk', safeToRetry: false });
    await assert.rejects(ask('reachedNodes', 20), { safeToRetry: false, message: /did not answer/ });
    await assert.rejects(first.calls.call(n4, 'echo', {}, 100), { safeToRetry: true });
    const lost = assert.rejects(ask('reachedNodes'), { safeToRetry: false, message: /link to n2 broke/ });
    await cluster.stop('n2');
    await lost;
    await assert.rejects(ask('echo'), { safeToRetry: true, message: /not connected/ });
  }));

test('interest reaches a node before a request or answer that depends on it', () =>
  TestCluster.run(2, async (cluster) => {
    const heard: string[] = [];
    /** Collects interest until the end of the turn, as the router does. */
    const gathering = (node: ClusterNode): ((subject: string) => void) => {
      const gathered: string[] = [];
      node.interest?.onInterest((_from, { subject }) => heard.push(subject));
      node.interest?.onDue(() => {
        for (const subject of gathered.splice(0))
          node.interest?.set({ account: 'A', subject, queue: undefined, members: 1 });
      });
      return (subject) => gathered.push(subject);
    };
    let ask!: (subject: string) => void;
    await cluster.start(1, {
      prepare: (node) => {
        ask = gathering(node);
      },
    });
    await cluster.start(2, {
      prepare: (node) => {
        const subscribe = gathering(node);
        node.calls.serve('consoleView', ({ json: body }) => {
          heard.push(`asked ${body.toString()}`);
          subscribe('upload');
          return { json: Buffer.from('upload') };
        });
      },
    });
    await cluster.until('they are linked', () => upNodes(cluster.node('n1')).length === 2);
    ask('inbox');
    const answer = await cluster
      .node('n1')
      .cluster.calls.call(n2, 'consoleView', { json: Buffer.from('inbox') }, 30_000);
    assert.deepEqual(
      [...heard, `answered ${answer.json.toString()}`],
      ['inbox', 'asked inbox', 'upload', 'answered upload'],
    );
  }));

test('the Raft host gets frames and link changes, and a node that has left is reported as down', () =>
  TestCluster.run(2, async (cluster) => {
    const [a, b] = [await cluster.start(1), await cluster.start(2)];
    await cluster.until('they are linked', () => a.linkChanges.length > 0 && b.linkChanges.length > 0);
    assert.deepEqual(a.linkChanges, ['n2 up']);
    await cluster.stop('n2');
    await cluster.until('the link is down', () => a.linkChanges.length > 1);
    assert.deepEqual(a.linkChanges, ['n2 up', 'n2 down']);
    assert.deepEqual(
      a.cluster.nodes().map(({ node, up, clientUrls }) => [node, up, clientUrls]),
      [
        ['n1', true, ['127.0.0.1:1']],
        ['n2', false, ['127.0.0.1:2']],
      ],
    );
  }));

test('with six nodes, one is a learner of the meta group until a voter is removed and it takes that place', () =>
  TestCluster.run(6, async (cluster) => {
    const names = [1, 2, 3, 4, 5, 6].map((number) => `n${number}`);
    await Promise.all(names.map((_, i) => cluster.start(i + 1)));
    await cluster.untilFormed(names);
    await cluster.until(
      'the sixth is a learner',
      () => cluster.meta.voters.length === 5 && cluster.meta.learners.length === 1,
    );
    const leader = cluster.leader!;
    await cluster.until('all are admitted', () => leader.catalogue.nodes().length === 6);
    const learner = cluster.meta.learners[0]!;
    const removed = cluster.meta.voters.find((node) => node !== leader.node)!;
    assert.equal(await leader.removeNode(removed), true);
    await cluster.until('the learner took its place', () => cluster.meta.voters.includes(learner));
    assert.deepEqual(
      [cluster.meta.voters.length, cluster.meta.voters.includes(removed), cluster.meta.learners],
      [5, false, [removed]],
    );
    const previous = await cluster.stop(removed);
    await cluster.until('it is gone', () => cluster.meta.learners.length === 0);
    assert.deepEqual([leader.catalogue.wasRemoved(removed), leader.catalogue.nodes().length], [true, 5]);
    await cluster.start(Number(removed.slice(1)), { previous });
    await cluster.until('it is taken in again', () => !leader.catalogue.wasRemoved(removed));
    assert.deepEqual([cluster.meta.learners, leader.catalogue.nodes().length], [[removed], 6]);
  }));

test('a node without JetStream learns of leaders and streams, but does not vote or store anything', () =>
  TestCluster.run(3, async (cluster) => {
    await Promise.all([cluster.start(1), cluster.start(2), cluster.start(3, { jetstream: false })]);
    await cluster.untilFormed(['n1', 'n2']);
    const third = cluster.node('n3').cluster;
    await cluster.until('it knows the leader', () => third.leaders.leaderOf(META_GROUP) !== undefined);
    await cluster.untilFormed(['n3']);
    assert.deepEqual([[...cluster.meta.voters].sort(), cluster.meta.learners], [[n1, n2], [n3]]);
    const leader = cluster.leader!;
    assert.equal((await leader.meta.writer.change(streamCreation('S', 3))).kind, 'noPeers');
    assert.equal((await leader.meta.writer.change(streamCreation('S', 2))).kind, 'applied');
    await cluster.until('n3 hears of the stream', () => third.catalogue.stream('A', 'S') !== undefined);
    assert.deepEqual([leader.catalogue.nodes(), cluster.meta.learners], [[n1, n2], [n3]]);
    await cluster.stop('n3');
    await cluster.until('it is forgotten', () => cluster.meta.learners.length === 0);
  }));

test('a node finds another one by a route that it is given while it runs, and tells it of its new tags', () =>
  TestCluster.run(2, async (cluster) => {
    const [own, other] = cluster.routes as [string, string];
    const first = await cluster.start(1, { routes: [own] });
    const second = await cluster.start(2, { routes: [other] });
    first.cluster.reconfigure({ routes: [own, other], tags: ['az:1'], holdsLevel: false });
    await cluster.until('both are connected', () => upNodes(first).length === 2 && upNodes(second).length === 2);
    await cluster.until('the tags are known', () => second.cluster.nodes()[0]!.tags.includes('az:1'));
  }));

test('the votes of the meta group are spread by unique_tag', () =>
  TestCluster.run(4, async (cluster) => {
    await Promise.all(['a', 'a', 'b', 'c'].map((zone, i) => cluster.start(i + 1, { zone })));
    await cluster.untilFormed(['n1', 'n2', 'n3', 'n4']);
    await cluster.until(
      'each zone has one vote',
      () => cluster.meta.voters.length === 3 && [n3, n4].every((node) => cluster.meta.voters.includes(node)),
    );
    assert.equal(cluster.meta.learners.length, 1);
  }));
