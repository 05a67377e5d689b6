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
