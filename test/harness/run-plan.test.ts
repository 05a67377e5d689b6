import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planRun, selectFiles } from './run-plan.ts';

test('every file runs once, long ones first, and files of a shared folder in one process', () => {
  assert.deepEqual(planRun(['docs/a.test.ts', 'stream/b.test.ts', 'cluster/c.test.ts', 'stream/a.test.ts']), [
    { name: 'stream', files: ['stream/a.test.ts', 'stream/b.test.ts'] },
    { name: 'cluster/c.test.ts', files: ['cluster/c.test.ts'] },
    { name: 'docs/a.test.ts', files: ['docs/a.test.ts'] },
  ]);
});

test('a file that starts servers does not share the process of its folder', () => {
  assert.deepEqual(planRun(['jetstream/a.test.ts', 'jetstream/advisories.test.ts']), [
    { name: 'jetstream', files: ['jetstream/a.test.ts'] },
    { name: 'jetstream/advisories.test.ts', files: ['jetstream/advisories.test.ts'] },
  ]);
});

test('a tier includes the lower ones, and a filter reaches a higher one only if it matches nothing else', () => {
  const files = ['sim/a.test.ts', 'sim/b.long.test.ts', 'sim/c.nightly.test.ts'];
  for (const tier of [1, 2, 3] as const)
    assert.deepEqual(selectFiles(files, ['sim/', 'a'], tier), files.slice(0, tier));
  assert.deepEqual(selectFiles(files, ['sim/c'], 2), ['sim/c.nightly.test.ts']);
});
