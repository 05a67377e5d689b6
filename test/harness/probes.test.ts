import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { privateOf } from '../sim/probed.ts';
import { SMALL_LIMITS } from '../sim/rare/small-limits.ts';
import { Fifo } from '../../src/base/collections/fifo.ts';
import { declarationOf } from './probes.ts';

const SOURCES = join(import.meta.dirname, '..', '..', 'src');

test('each constant that the simulator shrinks still exists', () => {
  const missing = Object.entries(SMALL_LIMITS).flatMap(([path, limits = {}]) => {
    const source = existsSync(join(SOURCES, path)) ? readFileSync(join(SOURCES, path), 'utf8') : '';
    return Object.keys(limits).flatMap((name) => (declarationOf(name).test(source) ? [] : `${name} in ${path}`));
  });
  assert.deepEqual(missing, [], 'update test/sim/rare/small-limits.ts');
});

test('a probe for a private field that does not exist fails, and names it', () => {
  assert.throws(() => privateOf(new Fifo(), '#renamed'), /Fifo has no field #renamed/);
});
