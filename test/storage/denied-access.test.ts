import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { describeDeniedAccess } from '../../src/storage/denied-access.ts';

test('a volume of another user is named, and the advice changes the owner of the store alone', async (t) => {
  const volume = mkdtempSync(join(tmpdir(), 'millrace-denied-'));
  t.after(() => {
    rmSync(volume, { recursive: true });
  });
  const { uid: owner } = statSync(volume);
  const directory = join(volume, 'data', 'jetstream');
  const denied = Object.assign(new Error('no'), { code: 'EACCES', path: directory });
  const user = { id: owner + 1000, group: 1000 };
  const text = await describeDeniedAccess(directory, denied, user);
  const expected = `user ${user.id} may not write to ${volume}, which belongs to user ${owner}; run "mkdir -p ${directory} && chown -R ${user.id} ${directory}"`;
  assert.ok(text?.startsWith(expected), text);
  assert.equal(await describeDeniedAccess(directory, denied, { id: owner, group: 1000 }), undefined);
  const full = Object.assign(new Error('no'), { code: 'ENOSPC' });
  assert.equal(await describeDeniedAccess(directory, full, user), undefined);
});
