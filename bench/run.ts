/**
 * `npm run bench -- NAME [words]` runs a benchmark, and without a name lists them. Words that name no benchmark choose cases
 * of `throughput`.
 */
import { join } from 'node:path';
import { asksForHelp, exitWithUsageIfAsked } from '../scripts/usage.ts';
import { BENCHMARKS } from './benchmarks.ts';

const [first, ...rest] = process.argv.slice(2);
if (first === undefined || asksForHelp([first])) {
  for (const [name, { usage = '', summary }] of Object.entries(BENCHMARKS)) {
    console.log(`${`${name} ${usage}`.padEnd(34)}${summary}`);
  }
  console.log('\nRun one with: npm run bench -- NAME');
} else {
  const [name, words] = Object.hasOwn(BENCHMARKS, first) ? [first, rest] : ['throughput', [first, ...rest]];
  const program = join(import.meta.dirname, BENCHMARKS[name]!.file);
  exitWithUsageIfAsked(program);
  // The benchmark reads its words as if it had been started directly.
  process.argv = [process.execPath, program, ...words];
  await import(program);
}
