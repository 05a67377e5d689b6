import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq } from '../../src/base/brand.ts';
import type { GroupId, LogIndex } from '../../src/raft/index.ts';
import { decodeOutcome, encodeOutcome } from '../../src/jetstream/publish/submission-frames.ts';
import { SeenIndexes } from '../../src/kv/seen-indexes.ts';

const GROUP = 7 as GroupId;
const index = (value: number): LogIndex => value as LogIndex;

test('the progress that clients know of only increases until the stream is deleted', () => {
  const seen = new SeenIndexes(() => false);
  assert.equal(seen.of(GROUP), 0);
  for (const each of [3, 9, 5]) seen.note(GROUP, index(each));
  assert.equal(seen.of(GROUP), 9);
  assert.equal(seen.of(8 as GroupId), 0);
  seen.forget(GROUP);
  assert.equal(seen.of(GROUP), 0);
});

/** Notes index 9, changes the leader, and asks it. Returns a function that gives its answer. */
function changeLeader(seen: SeenIndexes): (leaderIndex: number | undefined) => Promise<void> {
  seen.note(GROUP, index(9));
  seen.leaderChanged(GROUP);
  let answer: (leaderIndex: LogIndex | undefined) => void;
  seen.verify(GROUP, () => new Promise((resolve) => (answer = resolve)));
  return async (leaderIndex) => {
    answer(leaderIndex as LogIndex | undefined);
    await Promise.resolve();
  };
}

test('a new leader lowers the progress only if its own is lower, and is asked once', async () => {
  for (const leaderIndex of [12, 2]) {
    const seen = new SeenIndexes(() => false);
    const answer = changeLeader(seen);
    assert.equal(seen.of(GROUP), 9);
    seen.verify(GROUP, () => assert.fail('asked twice at a time'));
    await answer(leaderIndex);
    assert.equal(seen.of(GROUP), Math.min(9, leaderIndex));
    seen.verify(GROUP, () => assert.fail('asked again'));
  }
});

test("progress that clients see while the new leader's answer is on its way is kept", async () => {
  const seen = new SeenIndexes(() => false);
  const answer = changeLeader(seen);
  seen.note(GROUP, index(4));
  await answer(2);
  assert.equal(seen.of(GROUP), 4);
});

test("a former leader's answer is ignored, and a leader that has not answered is asked again", async () => {
  const seen = new SeenIndexes(() => false);
  const [former, present] = [changeLeader(seen), changeLeader(seen)];
  await former(2);
  await present(undefined);
  assert.equal(seen.of(GROUP), 9);
  seen.verify(GROUP, () => Promise.resolve(index(3)));
  await Promise.resolve();
  assert.equal(seen.of(GROUP), 3);
});

test("every answer to a publish includes the leader's progress", () => {
  const frame = { group: GROUP, id: 3, appliedIndex: index(2 ** 40) };
  const exceptions = [{ ordinal: 1, stored: false, reply: '{}' }];
  for (const outcome of [
    { kind: 'applied', firstSeq: 12 as Seq, exceptions },
    { kind: 'refused', reason: 'overloaded' },
    { kind: 'unknown' },
  ] as const) {
    assert.deepEqual(decodeOutcome(encodeOutcome({ ...frame, outcome })), { ...frame, outcome });
  }
});
