import assert from 'node:assert/strict';
import test from 'node:test';
import { UnopenedGroups } from '../../src/raft/host/unopened-groups.ts';
import type { GroupId } from '../../src/raft/index.ts';
import type { GroupMessage } from '../../src/raft/messages.ts';

const GROUP = 7 as GroupId;

function firstEntry(changes: object = {}): GroupMessage {
  const message = { kind: 'appendEntries', term: 1, prevLogIndex: 0, leaderCommit: 0, entries: [{}], ...changes };
  return { group: GROUP, message } as unknown as GroupMessage;
}

test('the first entry of a new group outlasts one review, and is handed over once', () => {
  const unopened = new UnopenedGroups([], 0);
  unopened.received(firstEntry());
  unopened.review();
  assert.deepEqual(unopened.opened(GROUP), firstEntry());
  assert.equal(unopened.opened(GROUP), undefined);
});

test('the first entry of a group that is not opened goes with the second review', () => {
  const unopened = new UnopenedGroups([], 0);
  unopened.received(firstEntry());
  unopened.review();
  unopened.review();
  assert.equal(unopened.opened(GROUP), undefined);
});

test('no other entries wait for their group', () => {
  const unopened = new UnopenedGroups([], 0);
  for (const changes of [{ term: 2 }, { prevLogIndex: 1 }, { leaderCommit: 1 }, { entries: [{}, {}] }]) {
    unopened.received(firstEntry(changes));
  }
  assert.equal(unopened.opened(GROUP), undefined);
});
