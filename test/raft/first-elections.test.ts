import assert from 'node:assert/strict';
import test from 'node:test';
import { FirstElections } from '../../src/raft/host/first-elections.ts';

test('after a start, 256 groups elect at a time, and groups that find no leader hold up no others', () => {
  const groups = Array.from({ length: 1000 }, () => ({ isInUse: true, core: { leader: undefined } }));
  const elections = new FirstElections();
  for (const group of groups) elections.add(group);
  const tickedAt = (tick: number): number => {
    elections.advance(tick);
    return groups.filter((group) => !elections.holdsBack(group)).length;
  };
  assert.deepEqual([tickedAt(1), tickedAt(2)], [256, 256]);
  Object.assign(groups[0]!.core, { leader: 'n1' });
  assert.equal(tickedAt(3), 257, 'a finished election frees its place');
  Object.assign(groups[999]!.core, { leader: 'n2' });
  assert.equal(tickedAt(4), 258, 'a follower needs no place');
  assert.deepEqual([tickedAt(50), tickedAt(100), tickedAt(150)], [514, 770, 1000]);
});

test('a preferred group that finds no leader holds up the others only once', () => {
  const [other, preferred] = [0, 1].map(() => ({ isInUse: true, core: { leader: undefined } }));
  const elections = new FirstElections();
  elections.add(other!);
  elections.add(preferred!);
  const heldAt = (tick: number): boolean[] => {
    elections.prefer(preferred!);
    elections.advance(tick);
    return [elections.holdsBack(preferred!), elections.holdsBack(other!)];
  };
  assert.deepEqual(heldAt(39), [false, true]);
  assert.deepEqual(heldAt(40), [false, false]);
});
