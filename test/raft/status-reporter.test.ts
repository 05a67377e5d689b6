/** Tests which followers a leader reports as up to date. */
import assert from 'node:assert/strict';
import test from 'node:test';
import type { RaftCore } from '../../src/raft/core/core.ts';
import { StatusReporter } from '../../src/raft/group/status-reporter.ts';
import type { LogIndex } from '../../src/raft/index.ts';

type Parts = ConstructorParameters<typeof StatusReporter>;

function leaderAt(commitIndex: number, matchIndex: number): RaftCore {
  return { commitIndex, membership: {}, peers: new Map([['n2', { matchIndex }]]) } as unknown as RaftCore;
}

test('after a memory group has begun again with a shorter log, a follower that has all of it keeps up', () => {
  let nowMs = 0;
  const node = { runtime: { monotonicMs: () => (nowMs += 1000) }, heardAtMs: () => nowMs } as unknown as Parts[0];
  const reporter = new StatusReporter(node, {
    sender: { isSendingTo: () => false, progressOf: () => undefined },
    receiver: {},
    contact: {},
  } as unknown as Parts[1]);
  reporter.beat(leaderAt(29, 29));
  reporter.beat(leaderAt(29, 29));
  assert.equal(reporter.status(leaderAt(15, 15), 15 as LogIndex).peers[0]!.keepsUp, true);
  assert.equal(reporter.status(leaderAt(15, 14), 15 as LogIndex).peers[0]!.keepsUp, false);
});
