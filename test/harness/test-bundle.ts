/**
 * Compiles the test files to JavaScript before they run. Otherwise each of their processes would compile all sources
 * that it loads, which takes longer than most tests.
 */
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { withProbes } from './probes.ts';
import type { TestProcess } from './run-plan.ts';

/** Packages are found from there. */
const cache = resolve(import.meta.dirname, '..', '..', 'node_modules', '.cache');

export const SOURCES = resolve(import.meta.dirname, '..', '..', 'src');

/** Changes the text of a file of the server. `path` is relative to src/. */
export type SourceEdit = (text: string, path: string) => string;

const UNTRACKED_PROMISES = 'harness/untracked-promises';
const PRELUDE = `import ${JSON.stringify(join(import.meta.dirname, 'prelude.ts'))};`;

/** Tests find other files by the place of their own source. Each test file starts with the prelude. */
const sourcePlaces = (edit: SourceEdit): Plugin => ({
  name: 'source-places',
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const [written, place] = [readFileSync(path, 'utf8'), relative(SOURCES, path)];
      const text = place.startsWith('..') ? written : withProbes(edit(written, place), place);
      const contents = text
        .replaceAll('import.meta.dirname', JSON.stringify(dirname(path)))
        .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path).href));
      return { contents: path.endsWith('.test.ts') ? PRELUDE + contents : contents, loader: 'ts' };
    });
  },
});

/** Returns a folder in which the files lie as their sources do in `directory`. It is removed when this process ends. */
export async function bundleTests(
  directory: string,
  sources: readonly string[],
  edit: SourceEdit = (text) => text,
): Promise<string> {
  mkdirSync(cache, { recursive: true });
  // Node.js follows links, and source maps name their sources relative to the file that it has loaded.
  const output = mkdtempSync(join(realpathSync(cache), 'tests-'));
  process.once('exit', () => {
    rmSync(output, { recursive: true, force: true });
  });
  await build({
    entryPoints: [...sources, join(directory, `${UNTRACKED_PROMISES}.ts`)],
    outbase: directory,
    outdir: output,
    outExtension: { '.js': '.mjs' },
    chunkNames: 'shared/[name]-[hash]',
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    packages: 'external',
    plugins: [sourcePlaces(edit)],
    sourcemap: true,
    sourcesContent: false,
    logLevel: 'warning',
  });
  return output;
}

/** Returns the file that a process must run. `directory`: the folder that `bundleTests` has returned. */
export function programOf(directory: string, { name, files }: TestProcess): string {
  const bundled = files.map((file) => file.replace(/ts$/, 'mjs'));
  if (bundled.length === 1) return join(directory, bundled[0]!);
  const program = join(directory, `${name.replaceAll('/', '-')}.mjs`);
  writeFileSync(program, [`${UNTRACKED_PROMISES}.mjs`, ...bundled].map((file) => `import './${file}';\n`).join(''));
  return program;
}
