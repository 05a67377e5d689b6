/**
 * `npm run trials -- jobs|reads [options]`: long runs on three real nodes with the official client, under faults. Each
 * prints what it did and which promises were broken, and fails if one was. Linux only.
 *
 *     jobs   --jobs 200000 --keys 1000 --workers 20 --kills 50 [--plain] [--unlimited]
 *     reads  --reads 100000 --faults 30 [--plain]
 *
 * `--plain` leaves out `millrace.order_by` or `millrace.reads`. The trial must then fail, which tests its checks.
 * `--unlimited` leaves out `max_deliver`; workers give up by themselves.
 */
import { parseArgs } from 'node:util';
import { runJobTrial } from './job-trial.ts';
import { runReadTrial } from './read-trial.ts';
import type { TrialReport } from './trial-report.ts';

const SHOWN_VIOLATIONS = 10;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    jobs: { type: 'string', default: '200000' },
    keys: { type: 'string', default: '1000' },
    workers: { type: 'string', default: '20' },
    kills: { type: 'string', default: '50' },
    reads: { type: 'string', default: '100000' },
    faults: { type: 'string', default: '30' },
    plain: { type: 'boolean', default: false },
    unlimited: { type: 'boolean', default: false },
  },
});

function count(option: Exclude<keyof typeof values, 'plain' | 'unlimited'>): number {
  const text = values[option];
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${option} must be a whole number above 0, not "${text}"`);
  return Number(text);
}

function runTrial(name: string): Promise<TrialReport> {
  const { plain, unlimited } = values;
  if (name === 'reads') return runReadTrial({ reads: count('reads'), faults: count('faults'), plain });
  if (name !== 'jobs') throw new Error(`the trials are "jobs" and "reads", not "${name}"`);
  return runJobTrial({
    jobs: count('jobs'),
    keys: count('keys'),
    workers: count('workers'),
    kills: count('kills'),
    plain,
    unlimited,
  });
}

for (const name of positionals.length > 0 ? positionals : ['jobs', 'reads']) {
  const startMs = performance.now();
  const { figures, violations } = await runTrial(name);
  console.log(`\n${name}: ${Math.round((performance.now() - startMs) / 1000)} s`);
  for (const [what, figure] of Object.entries(figures)) console.log(`  ${what.padEnd(48)}${figure}`);
  for (const [promise, broken] of Object.entries(violations)) {
    console.log(`  ${promise.padEnd(48)}${broken.length === 0 ? 'held' : `BROKEN ${broken.length} times`}`);
    for (const violation of broken.slice(0, SHOWN_VIOLATIONS)) console.log(`    ${violation}`);
    if (broken.length > 0) process.exitCode = 1;
  }
}
