/**
 * Owns making JavaScript of the test files before they run. Otherwise each of their processes would compile all sources
 * that it loads, which takes longer than most tests.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';

/** Packages are found from there. */
const cache = resolve(import.meta.dirname, '..', '..', 'node_modules', '.cache');

const PRELUDE = `import ${JSON.stringify(join(import.meta.dirname, 'prelude.ts'))};`;

/** Tests find other files by the place of their own source. Each test file starts with the prelude. */
const sourcePlaces: Plugin = {
  name: 'source-places',
  setup(bundler) {
    bundler.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const text = readFileSync(path, 'utf8');
      const contents = text
        .replaceAll('import.meta.dirname', JSON.stringify(dirname(path)))
        .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path).href));
      return { contents: path.endsWith('.test.ts') ? PRELUDE + contents : contents, loader: 'ts' };
    });
  },
};

/**
 * Returns the files to run, and the folder in which they lie as their sources do in `directory`. It is removed when this
 * process ends.
 */
export async function bundleTests(
  directory: string,
  sources: readonly string[],
): Promise<{ readonly directory: string; readonly files: readonly string[] }> {
  mkdirSync(cache, { recursive: true });
  const output = mkdtempSync(join(cache, 'tests-'));
  process.once('exit', () => {
    rmSync(output, { recursive: true, force: true });
  });
  await build({
    entryPoints: [...sources],
    outbase: directory,
    outdir: output,
    outExtension: { '.js': '.mjs' },
    chunkNames: 'shared/[name]-[hash]',
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node20',
    packages: 'external',
    plugins: [sourcePlaces],
    sourcemap: true,
    sourcesContent: false,
    logLevel: 'warning',
  });
  const files = sources.map((source) => join(output, relative(directory, source)).replace(/ts$/, 'mjs'));
  return { directory: output, files };
}
