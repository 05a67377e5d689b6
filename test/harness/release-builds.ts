/**
 * Builds the executables of earlier releases, for tests of upgrades. Each is built from this repository's history with
 * the packages that are installed now, and is cached among those packages, so that `npm ci` discards it.
 */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build, type Plugin } from 'esbuild';
import { extractSources, type Release } from './releases.ts';

const PACKAGES = join(import.meta.dirname, '..', '..', 'node_modules');
const CACHE = join(PACKAGES, '.cache', 'releases');
const BUILD_SCRIPT = 'scripts/build.ts';
/** The files that a built release needs in order to run. */
const KEPT = ['bin', 'dist', 'package.json'];

/** Returns the path of the release's executable. */
export async function executableOf({ commit }: Release): Promise<string> {
  const cached = join(CACHE, commit);
  if (!existsSync(cached)) await addToCache(commit, cached);
  return join(cached, 'bin', 'millrace');
}

async function addToCache(commit: string, cached: string): Promise<void> {
  await mkdir(CACHE, { recursive: true });
  // Compilers ignore a tsconfig.json below node_modules, so the sources lie elsewhere.
  const sources = await mkdtemp(join(tmpdir(), 'millrace-release-'));
  const unfinished = await mkdtemp(`${cached}-`);
  try {
    extractSources(commit, sources, [':!test', ':!docs']);
    await symlink(PACKAGES, join(sources, 'node_modules'));
    if (existsSync(join(sources, BUILD_SCRIPT))) {
      await promisify(execFile)(process.execPath, [BUILD_SCRIPT], { cwd: sources });
    } else {
      await bundleFirstRelease(sources);
    }
    for (const name of KEPT) await cp(join(sources, name), join(unfinished, name), { recursive: true });
    await rename(unfinished, cached).catch((error: unknown) => {
      // Another test process may have finished the same build first.
      if (!existsSync(cached)) throw error;
    });
  } finally {
    for (const directory of [sources, unfinished]) await rm(directory, { recursive: true, force: true });
  }
}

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

async function bundleFirstRelease(sources: string): Promise<void> {
  await bundleProgram(sources, 'server');
  await bundleProgram(sources, 'tool');
}

async function bundleProgram(sources: string, program: string): Promise<void> {
  // The sources look for package.json three folders up, and the executable starts this file.
  await mkdir(join(sources, 'dist', program), { recursive: true });
  await writeFile(join(sources, 'dist', program, 'main.js'), "export * from './bundle/main.js';\n");
  await build({
    absWorkingDir: sources,
    entryPoints: [`src/${program}/main.ts`],
    outfile: `dist/${program}/bundle/main.js`,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    external: ['level', '@node-rs/crc32', 'snappy', '@grpc/proto-loader'],
    plugins: [levelPackage],
    // Bundled CommonJS packages call require() for modules of Node.js.
    banner: {
      js: `import { createRequire as requireOfBundle } from 'node:module';\nconst require = requireOfBundle(import.meta.url);`,
    },
    logLevel: 'warning',
  });
}
