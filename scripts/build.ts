/**
 * Builds the project: bundles the server, the command-line tool and the launcher into `dist/`, so that a start reads a
 * few files instead of hundreds. Modules loaded with `await import` become separate files, and are still loaded late.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { builtinModules, createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build, type Plugin } from 'esbuild';
import { ownVersion, versionLine } from '../src/node/cli/version.ts';
import { billOfMaterials, bundledPackages, licensesOf } from './bundled-licenses.ts';
import { commitOf } from './commit.ts';
import { BANNER, checkOrder, toCommonJs } from './common-js.ts';

const root = resolve(import.meta.dirname, '..');
const output = join(root, 'dist');
const commit = commitOf(root);
const CONSOLE_PAGE = 'src/console';

/** Packages with native code. They are installed beside the bundle. */
const NATIVE = ['level', '@node-rs/crc32', 'snappy'];
/** Only gRPC's channel statistics load it, which the server doesn't offer. */
const UNUSED = ['@grpc/proto-loader'];

/** Removes pino's worker thread for log lines, which the server does not use. */
const withoutThreads: Plugin = {
  name: 'without-threads',
  setup(bundler) {
    bundler.onResolve({ filter: /^thread-stream$/ }, ({ path }) => ({ path, namespace: 'unused' }));
    bundler.onLoad({ filter: /^thread-stream$/, namespace: 'unused' }, () => ({
      contents: 'module.exports = undefined;',
    }));
  },
};

/**
 * Loads native packages with require(): for an import, Node.js searches their sources for the names that they export,
 * which takes longer than loading them.
 */
const requireNative: Plugin = {
  name: 'require-native',
  setup(bundler) {
    const filter = new RegExp(`^(${NATIVE.join('|')})$`);
    bundler.onResolve({ filter }, ({ path, kind }) =>
      kind === 'require-call' ? { path, external: true } : { path, namespace: 'native' },
    );
    bundler.onLoad({ filter, namespace: 'native' }, ({ path }) => ({
      contents: `module.exports = require('${path}');`,
    }));
  },
};

/**
 * Loads modules of Node.js with require(). For an import, Node.js evaluates all that a module exports, and some of that
 * is expensive: `node:http` has a browser's WebSocket, for example.
 */
const requireBuiltIn: Plugin = {
  name: 'require-built-in',
  setup(bundler) {
    const load = createRequire(import.meta.url);
    const filter = new RegExp(`^(node:.*|${builtinModules.join('|')})$`);
    bundler.onResolve({ filter }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace: 'built-in' } : undefined,
    );
    bundler.onLoad({ filter: /.*/, namespace: 'built-in' }, ({ path }) => {
      const names = Object.keys(load(path) as object).filter((name) => name !== 'default');
      // Only the exports that are used remain in the bundle.
      const lines = names.map((name) => `export const ${name} = /* @__PURE__ */ (() => all.${name})();`);
      return { contents: [`const all = require('${path}');`, 'export default all;', ...lines].join('\n') };
    });
  },
};

/**
 * Gives CommonJS packages that are loaded late the names that they export: by itself, the bundler gives their import()
 * no more than `default`, unlike Node.js.
 */
const namedLatePackages: Plugin = {
  name: 'named-late-packages',
  setup(bundler) {
    const load = createRequire(join(root, 'package.json'));
    bundler.onResolve({ filter: /^@nats-io\// }, ({ path, kind }) =>
      kind === 'dynamic-import' ? { path, namespace: 'late' } : undefined,
    );
    bundler.onLoad({ filter: /.*/, namespace: 'late' }, ({ path }) => {
      const names = Object.keys(load(path) as object).filter((name) => name !== 'default');
      return { contents: `export { ${names.join(', ')} } from '${path}';`, resolveDir: root };
    });
  },
};

const { metafile } = await build({
  absWorkingDir: root,
  entryPoints: { 'server/main': 'src/node/main.ts', 'tool/main': 'src/tool/main.ts' },
  outdir: output,
  chunkNames: 'shared/[name]-[hash]',
  bundle: true,
  // Smaller files load faster. Names are kept for profiles and stack traces.
  minifyWhitespace: true,
  minifySyntax: true,
  // See `invariant`.
  dropLabels: ['AUDIT'],
  splitting: true,
  format: 'esm',
  platform: 'node',
  target: 'node26',
  external: UNUSED,
  plugins: [requireBuiltIn, requireNative, withoutThreads, namedLatePackages],
  banner: { js: BANNER },
  define: { 'import.meta.url': '__filename', 'import.meta.dirname': '__dirname', BUILT_COMMIT: JSON.stringify(commit) },
  sourcemap: 'external',
  sourcesContent: false,
  legalComments: 'none',
  metafile: true,
  logLevel: 'warning',
});
const written = new Set(Object.keys(metafile.outputs).map((path) => resolve(root, path)));

checkOrder(metafile.outputs);
for (const path of written) if (path.endsWith('.js')) writeFileSync(path, toCommonJs(readFileSync(path, 'utf8')));

// Source maps are almost half of the package, and are read only after a crash.
for (const path of [...written].filter((each) => each.endsWith('.map'))) {
  writeFileSync(`${path}.gz`, gzipSync(readFileSync(path)));
  written.add(`${path}.gz`).delete(path);
}

function write(name: string, content: string): void {
  const path = join(output, name);
  writeFileSync(path, content);
  written.add(path);
}

// The console's page is a program of its own, for browsers.
const page = await build({
  absWorkingDir: root,
  entryPoints: ['main.ts', 'console.css', 'console.html', 'icon.svg'].map((name) => `${CONSOLE_PAGE}/${name}`),
  outdir: join(output, 'console'),
  loader: { '.html': 'copy', '.svg': 'copy' },
  bundle: true,
  minify: true,
  format: 'esm',
  target: 'es2022',
  legalComments: 'none',
  metafile: true,
  logLevel: 'warning',
});

// One CommonJS file serves both `require` and `import`: Node.js finds the names that it exports.
const launcher = await build({
  absWorkingDir: root,
  entryPoints: ['src/launcher/index.ts'],
  outdir: join(output, 'launcher'),
  bundle: true,
  format: 'cjs',
  platform: 'node',
  target: 'node26',
  // A user may bundle this file into an ES module, which has neither `__dirname` nor `require`.
  banner: { js: `'use strict';\nconst ownFolder = typeof __dirname === 'string' ? __dirname : '/';` },
  define: { 'import.meta.dirname': 'ownFolder' },
  metafile: true,
  logLevel: 'warning',
});
for (const path of Object.keys({ ...page.metafile.outputs, ...launcher.metafile.outputs })) {
  written.add(resolve(root, path));
}
const launcherCode = readFileSync(join(output, 'launcher/index.js'), 'utf8');
write('launcher/index.js', launcherCode.replaceAll('require("node:', 'process.getBuiltinModule("node:'));
write('launcher/index.d.ts', readFileSync(join(root, 'src/launcher/api.ts'), 'utf8'));

write('package.json', '{ "type": "commonjs" }\n');
const bundled = bundledPackages(root, Object.keys({ ...metafile.inputs, ...page.metafile.inputs }));
write('LICENSES.txt', licensesOf(bundled));
write('bundled.cdx.json', billOfMaterials(bundled));
// The executable prints these without starting Node.js.
mkdirSync(join(output, 'version'), { recursive: true });
for (const program of ['millrace', 'nats-server'])
  write(`version/${program}`, `${versionLine(program, ownVersion(commit))}\n`);

// Remove the old build only after the new one is complete, so that the executable always works.
for (const entry of readdirSync(output, { recursive: true, withFileTypes: true })) {
  const path = join(entry.parentPath, entry.name);
  if (entry.isFile() && !written.has(path)) rmSync(path);
}
