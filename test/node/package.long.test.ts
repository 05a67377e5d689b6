import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { sourceStack } from '../../src/base/platform/source-stack.ts';
import { withServers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

const ROOT = join(import.meta.dirname, '..', '..');

interface PackageFile {
  readonly name: string;
  readonly version: string;
  readonly dependencies: Readonly<Record<string, string>>;
}

/** Installs the result of `npm pack` with only its own dependencies. Returns the link to its executable. */
function install(directory: string): string {
  const packed = execFileSync('npm', ['pack', '--ignore-scripts', '--pack-destination', directory], {
    cwd: ROOT,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  execFileSync('tar', ['-xzf', packed.trim(), '-C', directory], { cwd: directory });
  const { dependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as PackageFile;
  for (const name of Object.keys(dependencies)) {
    const path = join(directory, 'package', 'node_modules', name);
    mkdirSync(join(path, '..'), { recursive: true });
    symlinkSync(join(ROOT, 'node_modules', name), path);
  }
  const link = join(directory, 'millrace');
  symlinkSync(join('package', 'bin', 'millrace'), link);
  return link;
}

test('the packed package runs a cluster and the commands, with only its own dependencies', async () => {
  const directory = temporaryDirectory('package');
  const binary = install(directory);
  assert.ok(readdirSync(join(directory, 'package')).includes('NOTICE'));
  const monitoring = readdirSync(join(directory, 'package', 'deploy', 'monitoring'), {
    recursive: true,
    encoding: 'utf8',
  });
  assert.ok(monitoring.includes('alerts.yml'));
  assert.ok(monitoring.includes(join('dashboards', 'cluster.json')));
  // Compiled code is kept there.
  const env = { ...process.env, TMPDIR: directory };
  await withServers({ nodes: 2, binary, env }, async (servers) => {
    const run = (...words: readonly string[]): string =>
      execFileSync(binary, [...words, '--server', servers.first.url], { env, encoding: 'utf8' });
    run('stream', 'add', 'S', '--subjects', 's', '--replicas', '2');
    run('pub', 's', 'text', '--jetstream');
    assert.match(run('stream', 'get', 'S', '1'), /text/);
    const metrics = await fetch(`http://127.0.0.1:${servers.first.monitorPort}/metrics`);
    assert.equal(metrics.status, 200);
  });
});

test('every bundled package has its licence, and is listed where audits and image scanners look', () => {
  const read = (...path: string[]): unknown => JSON.parse(readFileSync(join(ROOT, ...path), 'utf8'));
  const { components } = read('dist', 'bundled.cdx.json') as { readonly components: readonly PackageFile[] };
  const licenses = readFileSync(join(ROOT, 'dist', 'LICENSES.txt'), 'utf8');
  const maps = readdirSync(join(ROOT, 'dist'), { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.map.gz'),
  );
  const sources = maps.flatMap(
    (name) =>
      (
        JSON.parse(gunzipSync(readFileSync(join(ROOT, 'dist', name))).toString()) as {
          readonly sources: readonly string[];
        }
      ).sources,
  );
  // A package's own source map may name hidden folders beside it, which are no packages.
  const bundled = new Set(
    sources.flatMap((source) => /node_modules\/(?:.*\/node_modules\/)?(?:@[^/]+\/)?[^/.@][^/]*/.exec(source) ?? []),
  );
  assert.ok(bundled.has('node_modules/@grpc/grpc-js'));
  for (const path of bundled) {
    const { name, version } = read(path, 'package.json') as PackageFile;
    assert.ok(
      components.some((each) => each.name === name && each.version === version),
      name,
    );
    assert.ok(licenses.includes(`\n${name} ${version} (`), name);
  }
  assert.doesNotMatch(licenses, /^\S+ \d\S* \(.*\)\n(\n-{80}|$(?!\n))/m, 'a package has no text of its licence');
});

test('the packages that the product is built on are dependencies, and the other bundled ones are not installed', () => {
  const { dependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as PackageFile;
  const foundations = ['@grpc/grpc-js', 'level', 'pino', 'prom-client', 'protobufjs'];
  // These have native code, or are loaded by a worker thread.
  const unbundled = ['@node-rs/crc32', 'bcryptjs', 'snappy'];
  assert.deepEqual(Object.keys(dependencies), [...foundations, ...unbundled].sort());
});

test('the version is printed without Node.js', () => {
  const directory = temporaryDirectory('package');
  for (const program of ['millrace', 'nats-server']) {
    const link = join(directory, program);
    symlinkSync(join(ROOT, 'bin', 'millrace'), link);
    // Node.js is not on this path.
    mkdirSync(join(directory, 'bin'), { recursive: true });
    for (const tool of ['cat', 'basename', 'readlink']) {
      rmSync(join(directory, 'bin', tool), { force: true });
      symlinkSync(execFileSync('which', [tool], { encoding: 'utf8' }).trim(), join(directory, 'bin', tool));
    }
    const env = { PATH: join(directory, 'bin') };
    const quick = execFileSync(link, ['-v'], { env, encoding: 'utf8' });
    assert.match(
      quick,
      program === 'millrace' ? /^millrace: v\d+\.\d+\.\d+(\+[0-9a-f]{8})? / : /^nats-server: v\d+\.\d+\.\d+\n$/,
    );
    assert.equal(quick, execFileSync('node', [link, '-v'], { encoding: 'utf8' }));
  }
});

test('an old version of Node.js gets an error that names the required one', () => {
  const disguise = join(temporaryDirectory('package'), 'old-node.cjs');
  writeFileSync(disguise, `Object.defineProperty(process, 'versions', { value: { node: '24.11.0' } });`);
  const { status, stderr } = spawnSync('node', ['--require', disguise, join(ROOT, 'bin', 'millrace'), 'help'], {
    encoding: 'utf8',
  });
  assert.equal(status, 1);
  assert.match(stderr, /^millrace: needs Node\.js 26 or later, .*\n$/);
});

test('a package that was never built explains what to do', () => {
  const directory = temporaryDirectory('package');
  cpSync(join(ROOT, 'bin'), join(directory, 'bin'), { recursive: true });
  const run = () => spawnSync(join(directory, 'bin', 'millrace'), ['help'], { encoding: 'utf8' });
  assert.match(run().stderr, /^millrace: not built yet; install it again with .*\n$/);
  mkdirSync(join(directory, 'src'));
  const { status, stderr } = run();
  assert.equal(status, 1);
  assert.match(stderr, /^millrace: not built yet; run "npm ci && npm run build" in .*\n$/);
});

/** Returns the first position of `text` in the file. */
function placeOf(text: string, file: string): { readonly line: number; readonly column: number } {
  const before = readFileSync(file, 'utf8').split(text)[0]!.split('\n');
  return { line: before.length, column: before.at(-1)!.length + 1 };
}

test('a stack trace of the built server names lines of the sources', () => {
  const built = join(ROOT, 'dist', 'server', 'main.js');
  const { line, column } = placeOf('parseCommandLine(', built);
  const source = placeOf('parseCommandLine(', join(ROOT, 'src', 'node', 'main.ts'));
  for (const file of [built, pathToFileURL(built).href]) {
    const error = new Error('no');
    error.stack = `Error: no\n    at run (${file}:${line}:${column})`;
    assert.equal(sourceStack(error), `Error: no\n    at run (src/node/main.ts:${source.line}:${source.column})`);
  }
});

test('the built server is plain ASCII, because V8 loads other files more slowly', () => {
  const [server] = readdirSync(join(ROOT, 'dist', 'shared')).filter((name) => /^run-.*\.js$/.test(name));
  const content = readFileSync(join(ROOT, 'dist', 'shared', server!), 'latin1');
  assert.equal(/.{0,20}[\x80-\xff]+.{0,20}/.exec(content)?.[0], undefined);
});
