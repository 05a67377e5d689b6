import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { needsProc } from '../harness/needs-proc.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

/** Replaces the server: prints its program name, and its number of threads once the pool is in use. */
const MAIN = `
  const { existsSync, readdirSync, stat } = require('fs');
  const { basename } = require('path');
  stat('.', () => {
    const threads = existsSync('/proc/self/task') ? readdirSync('/proc/self/task').length : 0;
    const codeVersion = require('v8').cachedDataVersionTag();
    console.log(JSON.stringify({ name: basename(process.argv[1]), threads, codeVersion, poolBytes: Buffer.poolSize }));
  });
`;

interface Report {
  readonly name: string;
  readonly threads: number;
  /** Depends on the version of V8 and on its options. */
  readonly codeVersion: number;
  readonly poolBytes: number;
}

/** Runs the executable through a link named nats-server. */
function run(threadPoolSize: string | undefined): Report {
  const directory = temporaryDirectory('bin');
  cpSync(join(import.meta.dirname, '..', '..', 'bin'), join(directory, 'bin'), { recursive: true });
  mkdirSync(join(directory, 'dist', 'server'), { recursive: true });
  writeFileSync(join(directory, 'package.json'), '{ "type": "commonjs" }');
  writeFileSync(join(directory, 'dist', 'server', 'main.js'), MAIN);
  const link = join(directory, 'nats-server');
  symlinkSync(join(directory, 'bin', 'millrace'), link);
  const largePools = join(directory, 'large-pools.js');
  writeFileSync(largePools, 'Buffer.poolSize = 65536;');
  const env = {
    ...process.env,
    NODE_OPTIONS: `--require ${JSON.stringify(largePools)}`,
    UV_THREADPOOL_SIZE: threadPoolSize,
    TMPDIR: directory,
    MILLRACE_MEMORY_LIMIT: `${2 ** 28}`,
  };
  return JSON.parse(execFileSync(link, { env, encoding: 'utf8' })) as Report;
}

const MIB = 2 ** 20;

/**
 * Runs the executable's shell part on made-up cgroups. `own`: the text of /proc/self/cgroup. `files`: contents by path
 * below /sys/fs/cgroup. Returns the limit that it tells the server, and its options for Node.js.
 */
function launch(own: string, files: Record<string, string | number>, variables: Record<string, string> = {}): string {
  const directory = temporaryDirectory('bin');
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, 'cgroup', path)), { recursive: true });
    writeFileSync(join(directory, 'cgroup', path), `${content}\n`);
  }
  writeFileSync(join(directory, 'own'), `${own}\n`);
  const program = readFileSync(join(import.meta.dirname, '..', '..', 'bin', 'millrace'), 'utf8')
    .replaceAll('/sys/fs/cgroup', join(directory, 'cgroup'))
    .replaceAll('/proc/self/cgroup', join(directory, 'own'));
  const executable = join(directory, 'millrace');
  writeFileSync(executable, program, { mode: 0o755 });
  writeFileSync(join(directory, 'node'), '#!/bin/sh\necho "${MILLRACE_MEMORY_LIMIT:-none} $*"\n', { mode: 0o755 });
  const env = { PATH: `${directory}:${process.env['PATH']}`, ...variables };
  return execFileSync(executable, [], { env, encoding: 'utf8' }).replace(executable, '').trim();
}

test("the heap may use half of a container's memory by default, and a small one gets a small young generation", () => {
  const options = (limit: string | number, nodeOptions = ''): string =>
    launch('0::/', { 'memory.max': limit }, { NODE_OPTIONS: nodeOptions }).replace(/^\S+ /, '');
  const unlimited = '--initial-old-space-size=192';
  assert.equal(options(8192 * MIB), '--initial-old-space-size=192 --max-old-space-size=4096');
  assert.equal(options(256 * MIB), '--initial-old-space-size=64 --max-old-space-size=128 --max-semi-space-size=4');
  assert.equal(options(1024 * MIB, '--max-old-space-size=700'), unlimited);
  for (const none of ['max', '9223372036854771712', '']) assert.equal(options(none), unlimited);
});

test('the memory limit is the lowest of the cgroup, its parents and MILLRACE_MEMORY_LIMIT', () => {
  const limitMib = (...setup: Parameters<typeof launch>): number => parseInt(launch(...setup)) / MIB;
  const slice = { 'a.slice/memory.max': 300 * MIB, 'a.slice/b.service/memory.max': 'max', 'c/memory.max': MIB };
  assert.equal(limitMib('0::/a.slice/b.service', slice), 300);
  assert.equal(limitMib('0::/a.slice/b.service', { ...slice, 'a.slice/b.service/memory.max': 280 * MIB }), 280);
  assert.equal(limitMib('0::/a.slice/b.service', slice, { MILLRACE_MEMORY_LIMIT: `${260 * MIB}` }), 260);
  assert.equal(limitMib('0::/a.slice/b.service', slice, { MILLRACE_MEMORY_LIMIT: `${900 * MIB}` }), 300);
  const v1 = { 'memory/a/memory.limit_in_bytes': 400 * MIB, 'memory/a/b/memory.limit_in_bytes': '9223372036854771712' };
  assert.equal(limitMib('5:cpu:/\n4:memory:/a/b\n0::/', v1), 400);
  // A container without a namespace for cgroups: its own cgroup is mounted as the root.
  const inside = { 'memory/memory.limit_in_bytes': 500 * MIB, 'memory/job/memory.limit_in_bytes': 450 * MIB };
  assert.equal(limitMib('4:memory:/docker/1f2e', inside), 500);
  assert.equal(limitMib('4:memory:/docker/1f2e/job', inside), 450);
  assert.equal(limitMib('0::/a.slice/b.service', { ...slice, 'a.slice/memory.high': 270 * MIB }), 270);
  const reservations = { 'memory/a/memory.soft_limit_in_bytes': 96 * MIB, 'a/memory.low': 96 * MIB };
  assert.equal(limitMib('4:memory:/a\n0::/a', { ...v1, ...reservations }), 400);
  assert.equal(limitMib('4:memory:/a\n0::/a', reservations), 0);
  assert.match(launch('0::/a', {}, { MILLRACE_MEMORY_LIMIT: '1Gi' }), /^1Gi /);
});

test('V8 accepts the compiled code that comes with Node.js, although the executable sets the size of the heap', () => {
  const plain = execFileSync('node', ['-p', 'require("v8").cachedDataVersionTag()'], { encoding: 'utf8' });
  assert.equal(run(undefined).codeVersion, Number(plain));
});

test('small buffers share pools of 8 KiB, whatever the default of Node.js', () => {
  assert.equal(run(undefined).poolBytes, 8192);
});

test('the executable uses the name of the link through which it was started', () => {
  assert.equal(run(undefined).name, 'nats-server');
});

test('the executable has eight threads in its pool by default', { skip: needsProc }, () => {
  // The number of other threads is the same, so the difference comes from the pool.
  assert.equal(run(undefined).threads - run('4').threads, 4);
});

test('a start needs no folder for temporary files', { skip: needsProc }, () => {
  const executable = join(import.meta.dirname, '..', '..', 'bin', 'millrace');
  for (const folder of ['/proc', '/dev/null', '/does-not-exist']) {
    const env = { ...process.env, TMPDIR: folder };
    assert.match(execFileSync(executable, ['--help'], { env, encoding: 'utf8', timeout: 60_000 }), /--port/);
  }
});

interface Installation {
  readonly directory: string;
  /** The folder for compiled code. */
  readonly kept: string;
  /** Runs `source` in place of the server, and returns what it prints. */
  readonly start: (source: string) => string;
}

function withInstallation(use: (installation: Installation) => void): void {
  const directory = temporaryDirectory('bin');
  const start = (source: string): string => {
    const main = join(directory, 'dist', 'server', 'main.js');
    writeFileSync(main, source);
    // With the same time and length, a new source gets the kept code of the old one, which shows that it was used.
    utimesSync(main, 0, 0);
    const env = { ...process.env, TMPDIR: directory };
    return execFileSync(join(directory, 'bin', 'millrace'), [], { env, encoding: 'utf8' }).trim();
  };
  cpSync(join(import.meta.dirname, '..', '..', 'bin'), join(directory, 'bin'), { recursive: true });
  mkdirSync(join(directory, 'dist', 'server'), { recursive: true });
  writeFileSync(join(directory, 'package.json'), '{ "type": "commonjs" }');
  use({ directory, kept: join(directory, `millrace-code-${process.getuid?.()}`), start });
}

const printing = (text: string): string => `console.log('${text}');`;

test('compiled code is kept for the next start, and compiled again if the source changed or the code is damaged', () => {
  withInstallation(({ directory, kept, start }) => {
    assert.equal(start(printing('one')), 'one');
    assert.equal(start(printing('two')), 'one');
    assert.equal(start(printing('three')), 'three');
    const file = join(kept, readdirSync(kept)[0]!);
    writeFileSync(file, readFileSync(file).subarray(0, 200));
    assert.equal(start(printing('seven')), 'seven');
    assert.equal(existsSync(join(directory, 'node-compile-cache')), false);
  });
});

test('compiled code is kept before the options of V8 change, because V8 would refuse it afterwards', () => {
  withInstallation(({ start }) => {
    const change = "process.emit('beforeV8Options'); require('v8').setFlagsFromString('--expose-gc');";
    assert.equal(start(change + printing('one')), 'one');
    assert.equal(start(change + printing('two')), 'one');
  });
});

test('compiled code that others could have changed is neither run nor replaced', () => {
  withInstallation(({ kept, start }) => {
    start(printing('one'));
    const file = join(kept, readdirSync(kept)[0]!);
    const first = readFileSync(file);
    chmodSync(kept, 0o777);
    assert.equal(start(printing('two')), 'two');
    chmodSync(kept, 0o700);
    if (process.getuid?.() === 0) {
      chownSync(kept, 1, 1);
      assert.equal(start(printing('two')), 'two');
      chownSync(kept, 0, 0);
    }
    assert.deepEqual(readFileSync(file), first);
    chmodSync(file, 0o666);
    assert.equal(start(printing('two')), 'two');
  });
});

test('compiled code is not written to a folder that was replaced while the process ran', () => {
  withInstallation(({ directory, kept, start }) => {
    const other = join(directory, 'other');
    mkdirSync(other);
    start(`const fs = require('fs'); fs.rmdirSync('${kept}'); fs.symlinkSync('${other}', '${kept}');`);
    assert.deepEqual(readdirSync(other), []);
  });
});
