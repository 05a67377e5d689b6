/** Tests when a follower campaigns whose node counted as slow when it last heard from its leader. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GroupClock } from '../../src/raft/group/group-clock.ts';
import type { GroupView } from '../../src/raft/group/group-view.ts';
import type { NodeView } from '../../src/raft/group/node-view.ts';
import type { RequestVote } from '../../src/raft/messages.ts';
import { DEFAULT_TIMING, TICKS_PER_HEARTBEAT } from '../../src/raft/timing.ts';

const TICK_MS = DEFAULT_TIMING.heartbeatMs / TICKS_PER_HEARTBEAT;
const LAST_INDEX = 10;

/** The leader's timeout is 1,400 ms at first, and `laterTimeoutMs` when a candidate with `lastLogIndex` asks. */
function campaignsAfterMs(laterTimeoutMs: number, lastLogIndex: number): number {
  let timeoutMs = 1400;
  const node = {
    timing: DEFAULT_TIMING,
    failureTimeoutMs: () => timeoutMs,
    drawElectionTick: () => timeoutMs / TICK_MS,
  };
  const group = { isLeader: false, core: { leader: 'n1', lastIndex: LAST_INDEX } } as GroupView;
  const clock = new GroupClock(node as unknown as NodeView);
  clock.restartElectionTimer(group.core.leader);
  timeoutMs = laterTimeoutMs;
  clock.voteRequested({ lastLogIndex } as RequestVote, group);
  let tick = 0;
  while (clock.tick(tick, false, group).length === 0) tick++;
  return tick * TICK_MS;
}

test('a follower that has recovered from a pause stops waiting longer when only it can be elected', () => {
  assert.equal(campaignsAfterMs(350, LAST_INDEX - 1), 350);
});

test('it leaves the election to a candidate that can get its vote', () => {
  assert.equal(campaignsAfterMs(350, LAST_INDEX), 1400);
});

test('a follower that is still slow keeps waiting, and one that has become slower waits longer', () => {
  assert.equal(campaignsAfterMs(1400, LAST_INDEX - 1), 1400);
  assert.equal(campaignsAfterMs(2000, LAST_INDEX - 1), 2000);
});

test('a follower that has recovered from a pause stops waiting for a leader that has silently stepped down', () => {
  let [timeoutMs, tick] = [14_000, 0];
  const node = {
    timing: DEFAULT_TIMING,
    failureTimeoutMs: () => timeoutMs,
    drawElectionTick: () => tick + timeoutMs / TICK_MS,
  };
  const group = { isLeader: false, core: { leader: 'n1' } } as GroupView;
  const clock = new GroupClock(node as unknown as NodeView);
  clock.restartElectionTimer(group.core.leader);
  timeoutMs = 350;
  while (!clock.tick(tick, true, group).some(({ kind }) => kind === 'later')) tick++;
  assert.equal(tick * TICK_MS, 350);
});
