/**
 * `npm run bench -- compare COMMIT [CASE…]`: runs the cases of `throughput` with the server as it is here and as it
 * was at COMMIT, in alternation, and prints ratios. The commit is built in a temporary folder.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { extractSources } from '../test/harness/releases.ts';

const root = resolve(import.meta.dirname, '..');
const LOCK = 'package-lock.json';

function run(command: string, args: readonly string[], directory: string, env = process.env): void {
  execFileSync(command, args, { cwd: directory, env, stdio: 'inherit' });
}

/** Returns the full name of a commit. */
function nameOf(commit: string): string {
  const args = ['rev-parse', '--verify', '--quiet', '--end-of-options', `${commit}^{commit}`];
  return execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();
}

/** Builds the sources of `commit` in `directory`, with its own versions of packages if they differ from the current ones. */
function buildAt(commit: string, directory: string): void {
  mkdirSync(directory);
  extractSources(commit, directory);
  if (readFileSync(join(directory, LOCK)).equals(readFileSync(join(root, LOCK)))) {
    symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  } else {
    run('npm', ['ci', '--silent', '--no-audit', '--no-fund'], directory);
  }
  run('npm', ['run', '--silent', 'build'], directory);
}

const [commit, ...cases] = process.argv.slice(2);
if (commit === undefined) {
  console.error('usage: npm run bench -- compare COMMIT [CASE…]');
  process.exit(2);
}
let name: string;
try {
  name = nameOf(commit);
} catch {
  console.error(`there is no commit "${commit}"`);
  process.exit(2);
}
const temporary = mkdtempSync(join(tmpdir(), 'millrace-compare-'));
try {
  const directory = join(temporary, name.slice(0, 10));
  console.log(`Building ${name} ...`);
  buildAt(name, directory);
  const env = {
    ...process.env,
    TMPDIR: temporary,
    BASE: join(directory, 'bin', 'millrace'),
    BASE_NAME: name.slice(0, 7),
  };
  run(process.execPath, [join(root, 'bench', 'throughput.ts'), ...cases], root, env);
} finally {
  rmSync(temporary, { recursive: true, force: true });
}
