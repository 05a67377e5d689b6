/**
 * Runs the test files whose path contains one of the filters given on the command line. Without a filter it runs the
 * first tier, with a filter or `--merge` also the second, and with `--all` also the third (docs/internals/tests.md). It
 * ends with a count of the skipped tests, and with `--require-tools` fails if one of them lacked something.
 * Finding no file is a failure. The slowest files are listed last, followed by what a file that timed out was doing. The
 * files run as JavaScript; what is printed names the sources.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { Transform } from 'node:stream';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { exitWithUsageIfAsked } from '../scripts/usage.ts';
import { refuseUnsupportedSystem } from '../scripts/supported-system.ts';
import { parseArgs } from 'node:util';
import { withSourceLocations } from '../src/base/platform/source-stack.ts';
import { planRun, selectFiles } from './harness/run-plan.ts';
import { durationLine, RunningTests } from './harness/running-tests.ts';
import { TIER_VARIABLE } from './harness/seeds.ts';
import { SkippedTests } from './harness/skipped-tests.ts';
import { bundleTests, programOf } from './harness/test-bundle.ts';
import { V8_OPTIONS } from './harness/v8-options.ts';

exitWithUsageIfAsked(import.meta.filename);

const FILE_TIMEOUTS_MS = { 1: 900_000, 2: 900_000, 3: 7_200_000 };
/** More than there are cores: many files wait for elections and time-outs of the servers that they start. */
const FILES_AT_ONCE = 2 * availableParallelism();
const SLOWEST_SHOWN = 10;
const root = import.meta.dirname;
const { values, positionals } = parseArgs({
  options: { merge: { type: 'boolean' }, all: { type: 'boolean' }, 'require-tools': { type: 'boolean' } },
  allowPositionals: true,
});
const filters = positionals.length > 0 ? positionals : [''];

refuseUnsupportedSystem();

const tier = values.all === true ? 3 : values.merge === true || positionals.length > 0 ? 2 : 1;
const allFiles = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.test.ts'));
const files = selectFiles(allFiles, filters, tier);

const unmatched = filters.find((filter) => !files.some((name) => name.includes(filter)));
if (unmatched !== undefined) {
  console.error(`no test file matches "${unmatched}" in ${relative(process.cwd(), root)}`);
  process.exit(1);
}

const bundled = await bundleTests(
  root,
  files.map((file) => join(root, file)),
);
const programs = planRun(files).map((planned) => programOf(bundled, planned));
// The runner gives its own options to the processes of the tests, which don't need the loader of TypeScript.
process.execArgv = [...V8_OPTIONS];
// With this variable, each of the many processes would first read all certificates of Node.js. Tests bring their own.
delete process.env['NODE_EXTRA_CA_CERTS'];
// A server without a store directory must not write into the contributor's home.
const stateHome = mkdtempSync(join(tmpdir(), 'millrace-state-'));
process.env['XDG_STATE_HOME'] = stateHome;
process.once('exit', () => {
  rmSync(stateHome, { recursive: true, force: true });
});
process.env[TIER_VARIABLE] = String(tier);
process.env['TEST_RUNNER_PID'] = String(process.pid);

let failed = false;
const stream = run({ files: programs, concurrency: FILES_AT_ONCE, timeout: FILE_TIMEOUTS_MS[tier] });
const running = new RunningTests(stream, ({ file, durationMs, passed, ordinal }) => {
  console.log(
    `[${ordinal}/${programs.length}] ${passed ? 'passed' : 'FAILED'} ${durationLine(bundled, file, durationMs)}`,
  );
});
const skipped = new SkippedTests(stream);
stream.on('test:fail', () => {
  failed = true;
});
stream
  .pipe(new spec())
  .on('end', () => {
    if (programs.length > 1) console.log(['', 'Slowest files:', ...running.slowest(bundled, SLOWEST_SHOWN)].join('\n'));
    for (const line of running.unfinished(bundled)) console.error(line);
    reportSkipped();
    process.exitCode = failed || (values['require-tools'] === true && skipped.lacksSomething) ? 1 : 0;
  })
  .pipe(
    new Transform({
      transform(text: Buffer, _, done) {
        done(null, withSourceLocations(text.toString()));
      },
    }),
  )
  .pipe(process.stdout);

function reportSkipped(): void {
  const lines = skipped.lines();
  if (lines.length > 0) console.log(['', 'Skipped:', ...lines].join('\n'));
  if (!skipped.lacksSomething) return;
  if (values['require-tools'] === true) console.error('This run fails, because a test lacked what it needs.');
  else console.log('`npm run test:external` runs those that need MIGRATION, PEER, Chromium or promtool.');
}
