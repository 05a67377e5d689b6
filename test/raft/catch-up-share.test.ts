/** Tests when a leader holds proposals back for a follower that is behind. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { CatchUpShare } from '../../src/raft/group/catch-up/catch-up-share.ts';
import { MAX_PROPOSAL_HOLD_MS } from '../../src/raft/time-limits.ts';

const PIECE_BYTES = 1000;
const ENTRY_BYTES = 30;

function setUp() {
  const state = { nowMs: 0, isPeerWaiting: true, resumes: 0 };
  const share = new CatchUpShare({ monotonicMs: () => state.nowMs }, state);
  const resume = (): void => {
    state.resumes++;
  };
  /** Proposes as much as the share allows, up to a hundred entries. Returns the bytes. */
  const flood = (): number => {
    let entries = 0;
    for (; entries < 100 && !share.holdsProposals(resume); entries++) share.proposed(ENTRY_BYTES);
    return entries * ENTRY_BYTES;
  };
  return { state, share, flood };
}

test('while a follower waits for the leader to read, publishers get half as much as it does', () => {
  const { state, share, flood } = setUp();
  let proposedBytes = 0;
  for (let piece = 0; piece < 100; piece++) {
    share.beginRead();
    proposedBytes += flood();
    share.endRead(PIECE_BYTES);
  }
  assert.ok(Math.abs(proposedBytes - 50 * PIECE_BYTES) < PIECE_BYTES, `${proposedBytes} bytes`);
  assert.equal(state.resumes, 100);
});

test('a follower that has not acknowledged its pieces, and a read that hangs, hold up no proposal', () => {
  const { state, share, flood } = setUp();
  const unheld = flood();
  share.beginRead();
  state.isPeerWaiting = false;
  assert.equal(flood(), unheld);
  state.isPeerWaiting = true;
  assert.equal(flood(), ENTRY_BYTES);
  state.nowMs += MAX_PROPOSAL_HOLD_MS;
  assert.equal(flood(), unheld);
});
