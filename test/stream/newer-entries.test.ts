/** Tests that a replica stops at an entry of a later version, and says so in its status. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import { ENTRY_OPERATION, entryWith, setEntryRules } from '../../src/stream/entries/entry-format.ts';
import { APPLY_LEVEL } from '../../src/stream/index.ts';
import { openFixture, START_US } from './stream-fixture.ts';

for (const [what, op, level] of [
  ['a higher apply level', 'sweep', APPLY_LEVEL + 1],
  ['an unknown operation', 'fold', APPLY_LEVEL],
] as const) {
  test(`an entry with ${what} stops the replica, whose status blames the version`, async () => {
    const { stream, group } = await openFixture();
    const record = entryWith(ENTRY_OPERATION, START_US as TimestampUs, Buffer.from(JSON.stringify({ op })));
    setEntryRules(record, level);
    group.handle.propose(record);
    await assert.rejects(async () => group.run(), /unknown here/);
    assert.equal(stream.status.failure, 'newerVersion');
  });
}
