/** Measures what the seeds execute, and compares that with the wanted shares. run.ts bundles and starts it. */
import { readdirSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { dirname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { executedLines } from './executed-lines.ts';

const MODULES = ['raft', 'storage', 'cluster', 'stream', 'consumer', 'sourcing', 'jetstream', 'mqtt'];
const WANTED_PERCENT: Readonly<Record<string, number | undefined>> = { raft: 97, all: 92 };

/** The files that no simulated run can reach, with the reason. They count neither way. */
const OUT_OF_REACH: readonly (readonly [files: RegExp, reason: string])[] = [
  [/^cluster\/transport\/(grpc-|peer-credentials)/, 'gRPC and its TLS lie beyond the border'],
  [/^storage\/(log\/(level-disk|table-checksums)|denied-access|system-devices)/, "so do LevelDB and the files' owners"],
  [/^(stream|consumer)\/former\//, 'only the stores of old releases have these formats'],
];

const { values } = parseArgs({
  options: { seeds: { type: 'string', default: '200' }, missed: { type: 'boolean', default: false } },
});
const session = new Session();
session.connect();
await session.post('Profiler.enable');
await session.post('Profiler.startPreciseCoverage', { detailed: true, callCount: true });
const { kindOfSeed, simulate } = await import('../simulation.ts');
// Code that is loaded when it is first needed counts too, even if no seed needs it.
const chunks = join(dirname(process.argv[1]!), '../../shared');
for (const name of readdirSync(chunks))
  if (name.endsWith('.mjs') && !name.includes('.test-')) await import(join(chunks, name));
let hasFailed = false;
for (let seed = 1; seed <= Number(values.seeds); seed++) {
  const [violation] = (await simulate(kindOfSeed(seed), seed)).violations;
  if (violation !== undefined) console.log(`seed ${seed}: ${violation}`);
  hasFailed ||= violation !== undefined;
}

const sums = new Map([...MODULES, 'all'].map((module) => [module, { lines: 0, executed: 0 }]));
const files = [...executedLines((await session.post('Profiler.takePreciseCoverage')).result)];
for (const [file, lines] of files.sort(([a], [b]) => a.localeCompare(b))) {
  const ofModule = sums.get(file.split('/')[0]!);
  if (ofModule === undefined || OUT_OF_REACH.some(([pattern]) => pattern.test(file))) continue;
  const missed = [...lines].filter(([, isExecuted]) => !isExecuted).map(([line]) => line);
  for (const sum of [ofModule, sums.get('all')!]) {
    sum.lines += lines.size;
    sum.executed += lines.size - missed.length;
  }
  if (values.missed && missed.length > 0) console.log(`${file} ${missed.length}/${lines.size}: ${spans(missed)}`);
}
for (const [module, { lines, executed }] of sums) {
  const [percent, wanted] = [Math.floor((1000 * executed) / lines) / 10, WANTED_PERCENT[module]];
  console.log(`${module.padEnd(10)} ${percent.toFixed(1)} % of ${lines} lines${wanted ? `, ${wanted} % wanted` : ''}`);
  hasFailed ||= lines === 0 || percent < (wanted ?? 0);
}
process.exitCode = hasFailed ? 1 : 0;

/** Such as `3-5 9`. */
function spans(lines: readonly number[]): string {
  const sorted = lines.toSorted((a, b) => a - b);
  const parts = sorted.map((line, at) => {
    if (sorted[at - 1] !== line - 1) return ` ${line}`;
    return sorted[at + 1] === line + 1 ? '' : `-${line}`;
  });
  return parts.join('').trim();
}
