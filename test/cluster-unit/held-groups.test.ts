import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { StorageError } from '../../src/base/errors.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { HeldGroups, type HeldGroupsOptions } from '../../src/cluster/held-groups.ts';
import type { GroupId } from '../../src/raft/index.ts';

/** A node with `count` stored groups, none of which finds a leader. */
function nodeWith(count: number) {
  const assignments = Array.from({ length: count }, (_, group) => ({ group, members: ['n1', 'n2'], generation: 0 }));
  const open = new Map<GroupId, object>();
  const revised = new Set<GroupId>();
  const preferred = new Set<GroupId>();
  const groups = new HeldGroups({
    node: 'n1',
    logger: silentLogger,
    catalogue: { accounts: () => ['A'], streams: () => assignments, streamOfGroup: (id: GroupId) => assignments[id] },
    catalogueIsCurrent: () => Promise.resolve(),
    host: {
      nameOf: () => undefined,
      isStored: () => true,
      storedGroups: () => Promise.resolve([]),
      openGroup: ({ id }: { id: GroupId }) => Promise.resolve(open.set(id, { status: { current: false } })),
      group: (id: GroupId) => open.get(id),
      prefer: (id: GroupId) => open.has(id) && preferred.add(id),
      reviseOthers: (id: GroupId) => revised.add(id),
    },
    mayOpen: () => true,
    opened: () => undefined,
  } as unknown as HeldGroupsOptions);
  return { groups, open, revised, preferred };
}

test('a node reviews tens of thousands of groups that it has just opened without overflowing the stack', async () => {
  const { groups, open, revised } = nodeWith(20_000);
  await groups.start();
  await nextTurn();
  assert.deepEqual([open.size, revised.size], [20_000, 20_000]);
});

test('a group for which a client waits is opened next, and the others follow even if it finds no leader', async () => {
  const { groups, open, preferred } = nodeWith(1000);
  const started = groups.start();
  const openedBefore = open.size;
  groups.prefer(900 as GroupId);
  groups.prefer(5000 as GroupId);
  await started;
  await nextTurn();
  assert.deepEqual([[...open.keys()][openedBefore], [...preferred], open.size], [900, [900], 1000]);
});

test('a start deletes a group that the catalogue no longer lists only if its deletion is recorded or has begun', async () => {
  const failedRead = new StorageError('STORAGE_READ', 'reading the database failed');
  const stored = new Map([
    [1, 'unreadable'],
    [2, 'deleted'],
    [3, 'lost'],
    [4, 'half deleted'],
    [5, 'unreadable mark'],
  ]);
  const groups = new HeldGroups({
    node: 'n1',
    logger: silentLogger,
    catalogue: {
      nextGroup: 6,
      accounts: () => [],
      streamOfGroup: () => undefined,
      isGone: () => true,
      wasDeleted: (name: string) => name === 'deleted',
    },
    catalogueIsCurrent: () => Promise.resolve(),
    host: {
      nameOf(id: GroupId) {
        if (stored.get(id) === 'unreadable') throw failedRead;
        return stored.get(id);
      },
      isStored: (id: GroupId) => stored.has(id),
      isPartlyDeleted(id: GroupId) {
        if (stored.get(id) === 'unreadable mark') throw failedRead;
        return stored.get(id) === 'half deleted';
      },
      storedGroups: () => Promise.resolve([...stored.keys()]),
      stored: { describe: () => undefined },
      group: () => undefined,
      care: () => undefined,
      destroyGroup: (id: GroupId) => Promise.resolve(stored.delete(id)),
    },
    leaving: () => undefined,
  } as unknown as HeldGroupsOptions);
  await groups.start();
  await nextTurn();
  assert.deepEqual([...stored.values()], ['unreadable', 'lost', 'unreadable mark']);
});
