/** Tests that the rig can't treat Millrace and another server differently, except for their executables and file names. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { transformSync } from 'esbuild';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { Random } from '../sim/random.ts';
import { StoreFiles } from './clusters/store-files.ts';
import { RUNS } from './runs.ts';

const RIG = import.meta.dirname;
/** The ways to learn which server runs: its executable, its INFO, its own documents, headers and metrics. */
const TELLS_APART = /millrace|nats-server|\bbinary\b|\.go\b|\.version\b|\/varz|\/metrics/i;
/** It passes the executable on, and the first test covers it. */
const STARTS_NODES = ['clusters/local-nodes.ts'];

/** The file and all of the rig that it imports, without comments. */
function codeFrom(file: string, found = new Map<string, string>()): Map<string, string> {
  if (found.has(file) || file.startsWith('..') || STARTS_NODES.includes(file)) return found;
  const source = readFileSync(join(RIG, file), 'utf8');
  const { code } = transformSync(source, { loader: 'ts', minifyWhitespace: true });
  found.set(file, code);
  for (const [, path] of code.matchAll(/from"(\.[^"]+)"/g)) codeFrom(join(dirname(file), path!), found);
  return found;
}

test('another server gets the same trials, with the same network, disks and settings', async () => {
  const comparing = Object.values(RUNS).filter(({ options }) => 'server' in options);
  assert.ok(comparing.includes(RUNS['durability']!));
  for (const run of comparing) {
    const plansOf = async (args: readonly string[]) =>
      (await run.trials(args)).map(({ name, needs, settings }) => ({ name, needs, ...settings, binary: undefined }));
    const plans = await plansOf([]);
    assert.ok(plans.every((plan) => 'nodes' in plan));
    assert.deepEqual(await plansOf(['--server', '/another/server']), plans);
  }
});

test('no load, fault or checker of the durability run asks which server it has', () => {
  const code = new Map<string, string>();
  for (const file of ['loads/flood.ts', 'faults/disasters.ts', 'faults/disaster-rounds.ts', 'checkers/durability.ts'])
    codeFrom(file, code);
  assert.ok(code.has('loads/final-reads.ts') && code.has('faults/node-recovery.ts'));
  assert.deepEqual(
    [...code].flatMap(([file, text]) => (TELLS_APART.test(text) ? file : [])),
    [],
  );
  const [, row] = readFileSync(join(RIG, 'runs.ts'), 'utf8').split(/^ {2}(?:durability|trials): row/m);
  assert.deepEqual(row!.match(/\bserver\b.{2}|MILLRACE/g), ['server =', 'MILLRACE', 'server),']);
});

test('stores get damage in proportion to their bytes, however many files they have', () => {
  const flipsIn = (files: number, bytes: number): number => {
    const store = temporaryDirectory('fairness');
    mkdirSync(join(store, 'log'));
    for (let file = 0; file < files; file++) writeFileSync(join(store, 'log', `${file}`), Buffer.alloc(bytes, 0xff));
    new StoreFiles(store, 'log').flipBits({ everyBytes: 1000 }, new Random(1));
    const contents = readdirSync(join(store, 'log')).map((file) => readFileSync(join(store, 'log', file)));
    return Buffer.concat(contents).filter((byte) => byte !== 0xff).length;
  };
  assert.deepEqual([flipsIn(1, 20_000), flipsIn(200, 100), flipsIn(10, 100)], [20, 20, 1]);
});
