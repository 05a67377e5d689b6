/**
 * `npm run bench -- cost [LOAD…] [--quick] [--sites] [--node-option=OPTION]`: what one unit of work costs, counted
 * instead of timed, so that other load on the machine doesn't change the result.
 *
 * Instructions need Linux and Valgrind, and `--quick` leaves them out. `--sites` lists the functions that allocate most.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';
import { temporaryDirectory } from '../test/harness/temporary-directory.ts';
import type { Figures } from './cost/measure.ts';

const SIZES: Record<string, { readonly unit: string; readonly warm: number; readonly units: number }> = {
  messages: { unit: 'a message on three simulated nodes', warm: 8000, units: 4000 },
  packing: { unit: 'the same, while earlier messages are packed', warm: 16_000, units: 8000 },
  watchers: { unit: 'a new watcher on three simulated nodes', warm: 100, units: 900 },
  frames: { unit: 'a frame on a gRPC link, at both ends', warm: 8000, units: 2000 },
  writes: { unit: 'a synced write to the log, with its index', warm: 8000, units: 2000 },
};
/** V8 compiles and collects on the main thread, at the same points in every run. */
const REPEATABLE = ['--predictable', '--random-seed=1', '--hash-seed=1', '--initial-old-space-size=512'];
/** A full collection then marks the heap in a single call. */
const ATOMIC_COLLECTIONS = '--no-incremental-marking';
/** Functions of V8 whose instructions are not counted. */
const LEFT_OUT = [
  // V8 still optimises rare paths long after the warming. That would be more than a third of the instructions.
  'Runtime_CompileOptimized*',
  'Runtime_NotifyDeoptimized*',
  // Simulated disks lie in memory and cause full collections. One more or less would hide any change of the product.
  'Heap::MarkCompact()',
  'Sweeper::RawSweep*',
];
const SHOWN_SITES = 60;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    quick: { type: 'boolean', default: false },
    sites: { type: 'boolean', default: false },
    'node-option': { type: 'string', multiple: true, default: [] },
  },
});
const root = resolve(import.meta.dirname, '..');
const directory = temporaryDirectory('cost');
const program = join(directory, 'measure.mjs');

function commandOf(load: string, what: 'counts' | 'instructions' | 'share'): string[] {
  const { warm, units } = SIZES[load]!;
  return [...REPEATABLE, ATOMIC_COLLECTIONS, ...values['node-option'], program, load, what, `${warm}`, `${units}`];
}

function countInstructions(load: string): number {
  const file = join(directory, 'callgrind.out');
  const options = [
    '--quiet',
    '--tool=callgrind',
    '--instr-atstart=no',
    ...LEFT_OUT.map((name) => `--toggle-collect=v8::internal::${name}`),
    '--collect-atstart=yes',
    `--callgrind-out-file=${file}`,
  ];
  execFileSync('valgrind', [...options, process.execPath, ...commandOf(load, 'instructions')], { stdio: 'inherit' });
  return Number(/^totals: (\d+)/m.exec(readFileSync(file, 'latin1'))![1]) / SIZES[load]!.units;
}

function measure(load: string, what: 'counts' | 'share'): unknown {
  return JSON.parse(execFileSync(process.execPath, ['--enable-source-maps', ...commandOf(load, what)]).toString());
}

function report(load: string): void {
  const { counts, sites } = measure(load, 'counts') as Figures;
  console.log(`${load}: ${SIZES[load]!.unit}`);
  if (!values.quick) {
    const instructions = countInstructions(load);
    counts['instructions'] = instructions;
    // Callgrind can't tell compiled functions apart, so a profile of the same work divides its count.
    counts['instructions of the product'] = instructions * (measure(load, 'share') as number);
  }
  for (const [name, count] of Object.entries(counts)) {
    if (count >= 0.01) console.log(`${count.toFixed(count < 100 ? 2 : 0).padStart(12)} ${name}`);
  }
  if (!values.sites) return;
  for (const [site, bytes] of sites.sort((a, b) => b[1] - a[1]).slice(0, SHOWN_SITES)) {
    console.log(`${bytes.toFixed(0).padStart(12)} bytes in ${site}`);
  }
}

const unknown = positionals.find((load) => !(load in SIZES));
if (unknown !== undefined) throw new Error(`"${unknown}" is none of the loads: ${Object.keys(SIZES).join(', ')}`);
symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
await build({
  entryPoints: [join(root, 'bench/cost/measure.ts')],
  outfile: program,
  bundle: true,
  packages: 'external',
  format: 'esm',
  platform: 'node',
  target: 'node26',
  sourcemap: true,
  logLevel: 'warning',
});
for (const load of positionals.length > 0 ? positionals : Object.keys(SIZES)) report(load);
