/** Runs the examples of docs/testing.md and the README as ES modules, which import the build by the package's name. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { transform } from 'esbuild';

const ROOT = join(import.meta.dirname, '..', '..');

/** Runs the first example under the heading, and resolves with its output once it has ended. */
async function runExample(file: string, heading: string): Promise<string> {
  const page = readFileSync(join(ROOT, file), 'utf8');
  const example = new RegExp(`^## ${heading}\n[^]*?^\`\`\`[jt]s\n([^]*?)^\`\`\``, 'm');
  const [, source] = example.exec(page) ?? assert.fail(`${file} has no example under "${heading}"`);
  const { code } = await transform(source!, { loader: 'ts', target: 'node26' });
  const flags = ['--test-reporter=tap', '--input-type=module', '-e', code];
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
  return (await promisify(execFile)(process.execPath, flags, { cwd: ROOT, env })).stdout;
}

test('the failover test of the manual passes', async () => {
  assert.match(await runExample('docs/testing.md', 'A failover test'), /^# pass 1\n# fail 0$/m);
});

test("the README's example runs, and ends by itself", async () => {
  assert.equal(await runExample('README.md', 'In your tests'), '0\n');
});
