/** Checks that the scripts of package.json explain their options. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { usageOf } from '../../scripts/usage.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

/** Scripts that pass their options to another file. */
const PARSED_IN: Readonly<Record<string, string>> = {
  'test/sim/run.ts': 'test/sim/seeds.ts',
  'test/sim/coverage/run.ts': 'test/sim/coverage/gate.ts',
};

test('every script that reads its command line answers --help, and names all its options', () => {
  const scripts = [...read('package.json').matchAll(/\bnode ([\w/-]+\.ts)/g)].map(([, path]) => path!);
  assert.ok(scripts.length > 15);
  for (const script of scripts) {
    if (!/process\.argv|parseArgs/.test(read(script))) continue;
    assert.match(read(script), /exitWithUsageIfAsked\(|asksForHelp\(/, script);
    const usage = usageOf(join(ROOT, script));
    for (const [, option] of read(PARSED_IN[script] ?? script).matchAll(/([\w-]+)'?: (?:\{ type: '|text\()/g))
      assert.match(usage, new RegExp(`--${option!}\\b`), `${script} lacks --${option!}`);
  }
});

test('the simulator prints its usage', () => {
  const usage = execFileSync(process.execPath, ['test/sim/run.ts', '--help'], { cwd: ROOT, encoding: 'utf8' });
  assert.match(usage, /^Runs seeds of the simulation.*\n\n {4}npm run sim -- \[--seeds N\]/);
});
