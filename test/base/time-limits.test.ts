import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertAscending } from '../../src/base/time-limits.ts';

test('a wrong order of time limits is refused with the names of the two', () => {
  assertAscending({ POLL_MS: 5, RETRY_MS: 20, TIMEOUT_MS: 1000 });
  assert.throws(() => {
    assertAscending({ POLL_MS: 5, RETRY_MS: 1000, TIMEOUT_MS: 1000 });
  }, /RETRY_MS \(1000 ms\) must be shorter than TIMEOUT_MS \(1000 ms\)/);
});
