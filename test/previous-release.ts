/**
 * `npm run test:release [VERSION] [FILTER…]`: runs the tests of outside behaviour that a release came with against this
 * build, by default those of the last release. Its tests, manual and harness are taken as they were. Only what users
 * meet is replaced: the executable, the command line and the launcher.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { extractSources, findRelease, LAST_RELEASE } from './harness/releases.ts';

const ROOT = join(import.meta.dirname, '..');
/** The protocol and the API, the launcher, accounts and logins, and the command line. */
const OUTSIDE = /^(conformance|launcher|auth|tool)\/.*\.test\.ts$/;
/** These run the release's own sources in their process, or compare its manual with a list of all commands. */
const INSIDE =
  /^(auth\/(permissions\/|claims-download)|conformance\/(compatibility-page|simulated)|tool\/(documentation|expressions|keep-alive|output|parse|send-archive|units)\.)/;
/** The modules through which tests run the command line and the launcher in their own process. */
const ENTRANCES = ['tool', 'launcher'];
/** Tests that expect a wrong result, which the changelog names as corrected. They are skipped, with the reason. */
const CORRECTED = [
  {
    version: '0.6.0',
    file: 'tool/backup-cut.nightly.test.ts',
    title: 'a run reads only what it adds to a large chain, unless it is told to read all',
    reason: 'it expects a backup to overlook a flipped bit in its chain',
  },
  {
    version: '0.7.0',
    file: 'tool/backup-chains.nightly.test.ts',
    title: 'a stream that was deleted long ago is left out, and the dry run finds what the restore refuses',
    reason: 'it expects a restore to take a directory that the last run has not saved',
  },
  {
    version: '0.7.0',
    file: 'tool/backup-sweep.long.test.ts',
    title: 'the ${name} deals with each file that is missing, cut or flipped',
    reason: 'it takes the manifests of earlier runs for files that a stream needs',
  },
  {
    version: '0.7.0',
    file: 'tool/backup-sweep.long.test.ts',
    title: 'a read error fails the run, but neither ends nor deletes a chain',
    reason: 'it takes the manifests of earlier runs for files that a stream needs',
  },
];
/** Steps of a release's conformance scenarios that expect a result which was corrected since. They are left out. */
const CORRECTED_STEPS = [
  {
    version: '0.8.0',
    file: 'conformance/publish-checks-scenarios.ts',
    steps: /refuses\(('p\.a', 'Nats-Rollup: sub|'p\.[ad]', 'Nats-Rollup: all)', FULL\),/g,
    reason: 'they expect a full stream to refuse a rollup that makes room',
  },
];

function leaveOutSteps(checkout: string, { file, steps, reason }: (typeof CORRECTED_STEPS)[number]): void {
  const path = join(checkout, 'test', file);
  writeFileSync(path, readFileSync(path, 'utf8').replace(steps, ''));
  console.log(`Leaving out steps of ${file}: ${reason}.`);
}

function skipCorrected(checkout: string, { file, title, reason }: (typeof CORRECTED)[number]): void {
  const path = join(checkout, 'test', file);
  const quoted = title.includes('${') ? `\`${title}\`` : `'${title}'`;
  writeFileSync(path, readFileSync(path, 'utf8').replace(`test(${quoted}`, `test.skip(${quoted}`));
  console.log(`Skipping "${title}": ${reason}.`);
}

const [first = '', ...others] = process.argv.slice(2);
const named = findRelease(first);
const [release, filters] = named === undefined ? [LAST_RELEASE, process.argv.slice(2)] : [named, others];
const checkout = mkdtempSync(join(tmpdir(), 'millrace-release-'));
try {
  extractSources(release.commit, checkout);
  for (const path of ['bin', 'dist', 'proto', 'package.json']) {
    cpSync(join(ROOT, path), join(checkout, path), { recursive: true });
  }
  for (const path of ['node_modules', '.git']) symlinkSync(join(ROOT, path), join(checkout, path));
  // As deep as src/, because the launcher finds the executable by its own place.
  cpSync(join(ROOT, 'src'), join(checkout, 'current'), { recursive: true });
  for (const module of ENTRANCES) {
    writeFileSync(join(checkout, 'src', module, 'index.ts'), `export * from '../../current/${module}/index.ts';\n`);
  }
  for (const test of CORRECTED) if (test.version === release.version) skipCorrected(checkout, test);
  for (const steps of CORRECTED_STEPS) if (steps.version === release.version) leaveOutSteps(checkout, steps);
  const files = readdirSync(join(checkout, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((file) => OUTSIDE.test(file) && !INSIDE.test(file))
    .filter((file) => filters.length === 0 || filters.some((filter) => file.includes(filter)));
  if (files.length === 0) throw new Error(`${filters.join(' ')}: neither a release, nor a part of a test file's path`);
  console.log(`Running ${files.length} test files of ${release.version} (${release.commit}) against this build.`);
  const runner = ['--import', 'tsx', join('test', 'run.ts'), ...files];
  process.exitCode = spawnSync(process.execPath, runner, { cwd: checkout, stdio: 'inherit' }).status ?? 1;
} finally {
  rmSync(checkout, { recursive: true, force: true });
}
