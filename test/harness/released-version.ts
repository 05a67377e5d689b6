/**
 * Owns the servers of released versions, for tests of upgrades. Their sources are taken from the history of this
 * repository, and run with the packages that are installed now.
 */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build, type Plugin } from 'esbuild';

/** The first release, with store format 2, and the second one, which added format 3. Their stores must still open. */
export const FIRST_RELEASE = '054e530';
export const SECOND_RELEASE = 'b0fa0f0';
/** Versions 0.1.0, with store format 4, and 0.2.0. Their nodes and those of this version must form one cluster. */
export const THIRD_RELEASE = '48e6bd9e';
export const LAST_RELEASE = 'b2fb7678';
const ROOT = join(import.meta.dirname, '..', '..');

const run = promisify(execFile);

/** The first release imports LevelDB from a package that is now installed as a part of `level`. */
const levelPackage: Plugin = {
  name: 'level-package',
  setup(bundler) {
    bundler.onResolve({ filter: /^classic-level$/ }, ({ path }) => ({ path, namespace: 'level' }));
    bundler.onLoad({ filter: /^classic-level$/, namespace: 'level' }, () => ({
      contents: "export { Level as ClassicLevel } from 'level';",
    }));
  },
};

export interface ReleasedVersion {
  readonly commit: string;
  /** Path of the executable. */
  readonly binary: string;
  remove(): Promise<void>;
}

/** Returns why the releases can't be built here. Undefined: they can. */
export async function missingRelease(): Promise<string | undefined> {
  try {
    await run('git', ['cat-file', '-e', `${FIRST_RELEASE}^{commit}`], { cwd: ROOT });
    return undefined;
  } catch {
    return `needs git and commit ${FIRST_RELEASE}, which a shallow clone or a source archive lacks`;
  }
}

export async function buildRelease(commit: string): Promise<ReleasedVersion> {
  const directory = await mkdtemp(join(tmpdir(), 'millrace-release-'));
  const remove = (): Promise<void> => rm(directory, { recursive: true, force: true });
  try {
    const archive = join(directory, 'release.tar');
    await run('git', ['archive', `--output=${archive}`, commit, '--', ':!test', ':!docs'], { cwd: ROOT });
    await run('tar', ['-xf', archive, '-C', directory]);
    await symlink(join(ROOT, 'node_modules'), join(directory, 'node_modules'));
    if (commit !== FIRST_RELEASE) {
      await run(process.execPath, ['--import', 'tsx', 'scripts/build.ts'], { cwd: directory });
      return { commit, binary: join(directory, 'bin', 'millrace'), remove };
    }
    // The sources look for package.json three folders up, and the executable starts this file.
    await mkdir(join(directory, 'dist', 'server'), { recursive: true });
    await writeFile(join(directory, 'dist', 'server', 'main.js'), "import './bundle/main.js';\n");
    await build({
      absWorkingDir: directory,
      entryPoints: ['src/server/main.ts'],
      outfile: 'dist/server/bundle/main.js',
      bundle: true,
      format: 'esm',
      platform: 'node',
      target: 'node20',
      external: ['level', '@node-rs/crc32', 'snappy', '@grpc/proto-loader'],
      plugins: [levelPackage],
      // Bundled CommonJS packages call require() for modules of Node.js.
      banner: {
        js: `import { createRequire as requireOfBundle } from 'node:module';\nconst require = requireOfBundle(import.meta.url);`,
      },
      logLevel: 'warning',
    });
    return { commit, binary: join(directory, 'bin', 'millrace'), remove };
  } catch (error) {
    await remove();
    throw error;
  }
}
