import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { silentLogger } from '../../src/base/logger.ts';
import { HeldGroups, type HeldGroupsOptions } from '../../src/cluster/held-groups.ts';
import type { GroupId } from '../../src/raft/index.ts';

test('a node reviews tens of thousands of groups that it has just opened without overflowing the stack', async () => {
  const assignments = Array.from({ length: 20_000 }, (_, group) => ({ group, members: ['n1', 'n2'], generation: 0 }));
  const open = new Map<GroupId, object>();
  const revised = new Set<GroupId>();
  const groups = new HeldGroups({
    node: 'n1',
    logger: silentLogger,
    catalogue: { accounts: () => ['A'], streams: () => assignments, streamOfGroup: (id: GroupId) => assignments[id] },
    catalogueIsCurrent: () => Promise.resolve(),
    host: {
      isStored: () => true,
      storedGroups: () => Promise.resolve([]),
      openGroup: ({ id }: { id: GroupId }) => Promise.resolve(open.set(id, {})),
      group: (id: GroupId) => open.get(id),
      reviseOthers: (id: GroupId) => revised.add(id),
    },
    opened: () => undefined,
  } as unknown as HeldGroupsOptions);
  await groups.start();
  await nextTurn();
  assert.deepEqual([open.size, revised.size], [assignments.length, assignments.length]);
});
