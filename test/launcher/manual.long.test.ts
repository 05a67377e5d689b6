/** Runs the failover test of docs/testing.md as an ES module, which imports the build by the package's name. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { transform } from 'esbuild';

const ROOT = join(import.meta.dirname, '..', '..');

test('the failover test of the manual passes', async () => {
  const page = readFileSync(join(ROOT, 'docs', 'testing.md'), 'utf8');
  const [, source] = /^## A failover test\n[^]*?^```ts\n([^]*?)^```/m.exec(page) ?? assert.fail('the page has no test');
  const { code } = await transform(source!, { loader: 'ts', target: 'node20' });
  const flags = ['--test-reporter=tap', '--input-type=module', '-e', code];
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: ROOT, env });
  assert.match(stdout, /^# pass 1\n# fail 0$/m);
});
