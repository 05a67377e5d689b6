/** Tests when a group's handle tells the state machine that it may propose again. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Handle, type HandledGroup } from '../../src/raft/group/group-handle.ts';
import type { NodeView } from '../../src/raft/group/node-view.ts';

test('a state machine that was refused during a hold is welcomed again, although its group had no turn meanwhile', () => {
  let welcomes = 0;
  const feed = { holdsProposals: false };
  const core = { canPropose: true, durableIndex: 1, lastIndex: 1 };
  const group = { core, feed, takesInputs: true, machine: { canProposeAgain: () => welcomes++ } };
  const handle = new Handle({} as NodeView, group as unknown as HandledGroup);
  handle.welcomeProposals();
  handle.welcomeProposals();
  assert.equal(welcomes, 1);

  feed.holdsProposals = true;
  assert.equal(handle.canPropose, false);
  feed.holdsProposals = false;
  handle.welcomeProposals();
  assert.equal(welcomes, 2);
});
