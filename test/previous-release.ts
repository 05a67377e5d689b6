/**
 * `npm run test:release [FILTER…]`: runs the tests of outside behaviour that the last release came with against this
 * build. Its tests, manual and harness are taken as they were. Only what users meet is replaced: the executable, the
 * command line and the launcher. Then it compares the fields of all JSON outputs with those of that release.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exitWithUsageIfAsked } from '../scripts/usage.ts';
import { extractSources, LAST_RELEASE } from './harness/releases.ts';

exitWithUsageIfAsked(import.meta.filename);

const ROOT = join(import.meta.dirname, '..');
/** The protocol and the API, the launcher, accounts and logins, and the command line. */
const OUTSIDE = /^(conformance|launcher|auth|tool)\/.*\.test\.ts$/;
/** These run the release's own sources in their process, or compare its manual with a list of all commands. */
const INSIDE =
  /^(auth\/(permissions\/|claims-download)|conformance\/(compatibility-page|simulated)|tool\/(documentation|expressions|keep-alive|output|parse|send-archive|units)\.)/;
/** Tests that expect what the changelog names as changed: each one's file, and the beginning of its title. */
const OUTDATED: readonly (readonly [file: string, title: string])[] = [
  // An edit that may remove messages asks first, and says what stays.
  ['tool/backup-chains.nightly', 'an edit warns that interest retention removes messages'],
  ['tool/streams.long', 'edit says what a lower limit removes'],
  // It waits for apply level 10.
  ['tool/incidents.long', 'a queue that would drop jobs gets warnings'],
];
/** The same for scenarios of conformance, by their whole titles. */
const OUTDATED_SCENARIOS: readonly string[] = [];
/** The modules through which tests run the command line and the launcher in their own process. */
const ENTRANCES = ['tool', 'launcher'];
/** Runs in this checkout, and not in that of the release. */
const JSON_FIELDS = 'tool/json-fields.ts';

const filters = process.argv.slice(2);
const isChosen = (file: string): boolean => filters.length === 0 || filters.some((filter) => file.includes(filter));
const { version, commit } = LAST_RELEASE;
const checkout = mkdtempSync(join(tmpdir(), 'millrace-release-'));
try {
  extractSources(commit, checkout);
  for (const path of ['bin', 'dist', 'proto', 'package.json']) {
    cpSync(join(ROOT, path), join(checkout, path), { recursive: true });
  }
  for (const path of ['node_modules', '.git']) symlinkSync(join(ROOT, path), join(checkout, path));
  // As deep as src/, because the launcher finds the executable by its own place.
  cpSync(join(ROOT, 'src'), join(checkout, 'current'), { recursive: true });
  for (const module of ENTRANCES) {
    writeFileSync(join(checkout, 'src', module, 'index.ts'), `export * from '../../current/${module}/index.ts';\n`);
  }
  for (const [file, title] of OUTDATED) editTest(`${file}.test`, `test('${title}`, `test.skip('${title}`);
  const skip = `{ skip: ${JSON.stringify(OUTDATED_SCENARIOS)}.includes(scenario.title) }`;
  editTest('conformance/run-scenarios', 'test(scenario.title,', `test(scenario.title, ${skip},`);
  const files = readdirSync(join(checkout, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((file) => OUTSIDE.test(file) && !INSIDE.test(file))
    .filter(isChosen);
  if (files.length === 0 && !isChosen(JSON_FIELDS))
    throw new Error(`no test file's path contains ${filters.join(' or ')}`);
  console.log(`Running ${files.length} test files of ${version} (${commit}) against this build.`);
  if (files.length > 0) runNode([join('test', 'run.ts'), ...files], checkout);
  if (isChosen(JSON_FIELDS)) runNode([join('test', JSON_FIELDS)], ROOT);
} finally {
  rmSync(checkout, { recursive: true, force: true });
}

function runNode(words: readonly string[], cwd: string): void {
  if (spawnSync(process.execPath, words, { cwd, stdio: 'inherit' }).status !== 0) process.exitCode = 1;
}

function editTest(file: string, text: string, replacement: string): void {
  const path = join(checkout, 'test', `${file}.ts`);
  const source = readFileSync(path, 'utf8');
  if (!source.includes(text)) throw new Error(`${file} of ${version} no longer has: ${text}`);
  writeFileSync(path, source.replace(text, replacement));
}
