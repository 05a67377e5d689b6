import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { LeaderTable } from '../../src/cluster/leader-table.ts';
import { FRAME, type Links } from '../../src/cluster/links.ts';
import type { GroupId, GroupStatus, Term } from '../../src/raft/index.ts';
import { nodeId } from './link-harness.ts';

const [G1, G2] = [7, 8] as [GroupId, GroupId];
const NAME = 'S-R3F-own';

/** Tables of several nodes. Frames between them arrive at once. */
class Tables {
  readonly tables = new Map<NodeId, LeaderTable>();
  readonly changes: string[] = [];
  frames = 0;

  add(name: string, nameOf: () => string | undefined = () => NAME): LeaderTable {
    const self = nodeId(name);
    const others = (): NodeId[] => [...this.tables.keys()].filter((node) => node !== self);
    const send: Links['send'] = (to, _link, kind, body) => {
      assert.equal(kind, FRAME.leaderships);
      this.frames++;
      return this.tables.get(to)!.receive(self, body);
    };
    const table = new LeaderTable({
      self,
      links: { send } as Links,
      runtime: new SystemRuntime(),
      peersUp: others,
      nameOf,
    });
    table.onChange((group, leader) => this.changes.push(`${name}: ${group} ${leader ?? '-'}`));
    this.tables.set(self, table);
    return table;
  }
}

const status = (leader: string | undefined, term: number): GroupStatus =>
  ({ leader: leader === undefined ? undefined : nodeId(leader), term: term as Term }) as GroupStatus;

test('nodes that are not members of a group learn its leader from the leader itself, once per turn', async () => {
  const tables = new Tables();
  const [one, two] = [tables.add('n1'), tables.add('n2')];
  one.statusChanged(G1, NAME, status('n1', 3));
  one.statusChanged(G2, NAME, status('n1', 1));
  one.statusChanged(G2, NAME, status('n1', 1));
  await nextTurn();
  assert.deepEqual([two.leaderOf(G1), two.leaderOf(G2), tables.frames], ['n1', 'n1', 1]);
  one.statusChanged(G1, NAME, status(undefined, 4));
  await nextTurn();
  assert.deepEqual([one.leaderOf(G1), two.leaderOf(G1)], [undefined, undefined]);
  assert.deepEqual(
    tables.changes.filter((change) => change.startsWith('n2')),
    ['n2: 7 n1', 'n2: 8 n1', 'n2: 7 -'],
  );
});

test('a delayed message about an earlier term does not change the known leader', async () => {
  const tables = new Tables();
  const [one, two, three] = [tables.add('n1'), tables.add('n2'), tables.add('n3')];
  one.statusChanged(G1, NAME, status('n1', 3));
  await nextTurn();
  two.statusChanged(G1, NAME, status('n2', 4));
  await nextTurn();
  assert.equal(three.leaderOf(G1), 'n2');
  one.statusChanged(G1, NAME, status('n2', 4));
  await nextTurn();
  assert.equal(three.leaderOf(G1), 'n2');
});

test('if a node is lost, it no longer counts as leader, and its next complete table replaces the old one', async () => {
  const tables = new Tables();
  const [one, two] = [tables.add('n1'), tables.add('n2')];
  one.statusChanged(G1, NAME, status('n1', 1));
  one.statusChanged(G2, NAME, status('n1', 1));
  await nextTurn();
  two.lost(nodeId('n1'));
  assert.deepEqual([two.leaderOf(G1), two.leaderOf(G2)], [undefined, undefined]);
  one.forget(G2);
  one.announceAll(nodeId('n2'));
  assert.deepEqual([two.leaderOf(G1), two.leaderOf(G2)], ['n1', undefined]);
});

test('a member of a group trusts its own view more than messages from other nodes', async () => {
  const tables = new Tables();
  const [one, two] = [tables.add('n1'), tables.add('n2')];
  one.statusChanged(G1, NAME, status('n1', 1));
  await nextTurn();
  two.statusChanged(G1, NAME, status('n2', 2));
  assert.equal(two.leaderOf(G1), 'n2');
  two.statusChanged(G1, NAME, status(undefined, 3));
  assert.equal(two.leaderOf(G1), undefined);
});

test('a node that has left a group still knows its leader, and learns of the next one', async () => {
  const tables = new Tables();
  const [one, two] = [tables.add('n1'), tables.add('n2')];
  one.statusChanged(G1, NAME, status('n1', 3));
  two.statusChanged(G1, NAME, status('n1', 3));
  await nextTurn();
  two.left(G1);
  assert.equal(two.leaderOf(G1), 'n1');
  one.statusChanged(G1, NAME, status(undefined, 4));
  await nextTurn();
  assert.equal(two.leaderOf(G1), undefined);
});

test('a leader can repeat its announcement for a node that left the group and forgot the leader', async () => {
  const tables = new Tables();
  const [one, two] = [tables.add('n1'), tables.add('n2')];
  one.statusChanged(G1, NAME, status('n1', 3));
  await nextTurn();
  two.forget(G1);
  assert.equal(two.leaderOf(G1), undefined);
  one.announceAgain(G1);
  two.announceAgain(G1);
  await nextTurn();
  assert.equal(two.leaderOf(G1), 'n1');
});

test('the leader of another stream with the same number counts only once the catalogue has that stream', async () => {
  const tables = new Tables();
  let listed = 'S-R3F-other';
  const [one, two] = [tables.add('n1'), tables.add('n2', () => listed)];
  one.statusChanged(G1, NAME, status('n1', 1));
  await nextTurn();
  assert.equal(two.leaderOf(G1), undefined);
  two.statusChanged(G1, listed, status('n2', 5));
  await nextTurn();
  assert.deepEqual([one.leaderOf(G1), two.leaderOf(G1)], ['n1', 'n2']);
  listed = NAME;
  two.listed(G1);
  two.statusChanged(G1, 'S-R3F-other', status('n2', 6));
  assert.equal(two.leaderOf(G1), 'n1');
});

test('a node without a replica keeps nothing of a deleted stream, whether the catalogue or the leader says so first', async () => {
  const tables = new Tables();
  let name: string | undefined = NAME;
  const [a, b] = [tables.add('a'), tables.add('b', () => name)];
  for (const group of [G1, G2]) a.statusChanged(group, NAME, status('a', 3));
  await nextTurn();
  a.forget(G1);
  await nextTurn();
  name = undefined;
  b.unlisted(G1);
  a.forget(G2);
  await nextTurn();
  assert.deepEqual([b.termOf(G1), b.termOf(G2)], [0, 0]);
});
