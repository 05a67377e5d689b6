/**
 * `npm run test:release [VERSION] [FILTER…]`: runs the tests of outside behaviour that a release came with against this
 * build, by default those of the last release. Its tests, manual and harness are taken as they were. Only what users
 * meet is replaced: the executable, the command line and the launcher.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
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
