import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { shareOpenFiles } from '../../src/base/platform/open-files.ts';

test('storage always keeps some file descriptors, and clients get at least half of them', () => {
  for (const limit of [64, 150, 256, 1024, 4096, 65_536, 1_048_576]) {
    const { segments, clientsEnd } = shareOpenFiles(limit);
    assert.ok(clientsEnd >= limit / 2, `clients with ${limit}`);
    assert.ok(limit - clientsEnd - segments >= Math.min(40, Math.floor(limit / 4)), `kept back of ${limit}`);
  }
  assert.deepEqual(shareOpenFiles(Infinity), { limit: Infinity, segments: 128, clientsEnd: Infinity });
});

/** A program that takes all file descriptors, frees one a little later, and meanwhile opens a file. */
const SHORTAGE = `
  import { closeSync, openSync } from 'node:fs';
  import { openWithRetries } from '${join(import.meta.dirname, '../../src/base/platform/open-files.ts')}';
  const taken = [];
  try {
    for (;;) taken.push(openSync('/dev/null'));
  } catch (error) {
    if (error.code !== 'EMFILE') throw error;
  }
  const opened = openWithRetries('/dev/null', 'r');
  await new Promise((resolve) => setTimeout(resolve, 100));
  closeSync(taken.pop());
  await (await opened).close();
  for (const descriptor of taken) closeSync(descriptor);
  console.log('opened');
`;

test('opening a file waits until a file descriptor is free', () => {
  const script = 'ulimit -n 100; exec "$0" --input-type=module --eval "$1"';
  const words = ['-c', script, process.execPath, SHORTAGE];
  assert.equal(execFileSync('sh', words, { encoding: 'utf8' }), 'opened\n');
});
