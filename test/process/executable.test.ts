import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import * as nodeModule from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

/** Replaces the server: prints its program name, and its number of threads once the pool is in use. */
const MAIN = `
  const { existsSync, readdirSync, stat } = require('fs');
  const { basename } = require('path');
  stat('.', () => {
    const threads = existsSync('/proc/self/task') ? readdirSync('/proc/self/task').length : 0;
    const codeVersion = require('v8').cachedDataVersionTag();
    console.log(JSON.stringify({ name: basename(process.argv[1]), threads, codeVersion }));
  });
`;

interface Report {
  readonly name: string;
  readonly threads: number;
  /** Depends on the version of V8 and on its options. */
  readonly codeVersion: number;
}

/** Runs the executable through a link named nats-server. */
function run(threadPoolSize: string | undefined): Report {
  const directory = mkdtempSync(join(tmpdir(), 'millrace-bin-'));
  try {
    cpSync(join(import.meta.dirname, '..', '..', 'bin'), join(directory, 'bin'), { recursive: true });
    mkdirSync(join(directory, 'dist', 'server'), { recursive: true });
    writeFileSync(join(directory, 'package.json'), '{ "type": "commonjs" }');
    writeFileSync(join(directory, 'dist', 'server', 'main.js'), MAIN);
    const link = join(directory, 'nats-server');
    symlinkSync(join(directory, 'bin', 'millrace'), link);
    const env = { ...process.env, UV_THREADPOOL_SIZE: threadPoolSize, TMPDIR: directory };
    return JSON.parse(execFileSync(link, { env, encoding: 'utf8' })) as Report;
  } finally {
    rmSync(directory, { recursive: true });
  }
}

test("the heap may use half of a container's memory by default", () => {
  const directory = mkdtempSync(join(tmpdir(), 'millrace-bin-'));
  try {
    const limit = join(directory, 'memory.max');
    const program = readFileSync(join(import.meta.dirname, '..', '..', 'bin', 'millrace'), 'utf8');
    const files = /\/sys\/fs\/cgroup\/memory\.max \S+limit_in_bytes/;
    assert.match(program, files);
    writeFileSync(join(directory, 'millrace'), program.replace(files, limit), { mode: 0o755 });
    writeFileSync(join(directory, 'node'), '#!/bin/sh\necho "$1 $2"\n', { mode: 0o755 });
    const options = (content: string, nodeOptions = ''): string => {
      writeFileSync(limit, content);
      const env = { PATH: `${directory}:${process.env['PATH']}`, NODE_OPTIONS: nodeOptions };
      return execFileSync(join(directory, 'millrace'), ['-js'], { env, encoding: 'utf8' }).trim();
    };
    const unlimited = `--initial-old-space-size=192 ${join(directory, 'millrace')}`;
    assert.equal(options(`${8 * 2 ** 30}\n`), '--initial-old-space-size=192 --max-old-space-size=4096');
    assert.equal(options(`${2 ** 28}\n`), '--initial-old-space-size=64 --max-old-space-size=128');
    assert.equal(options(`${2 ** 30}\n`, '--max-old-space-size=700'), unlimited);
    for (const none of ['max\n', '9223372036854771712\n', '']) assert.equal(options(none), unlimited);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('V8 accepts the compiled code that comes with Node.js, although the executable sets the size of the heap', () => {
  const plain = execFileSync('node', ['-p', 'require("v8").cachedDataVersionTag()'], { encoding: 'utf8' });
  assert.equal(run(undefined).codeVersion, Number(plain));
});

test('the executable uses the name of the link through which it was started', () => {
  assert.equal(run(undefined).name, 'nats-server');
});

test('the executable has eight threads in its pool by default', { skip: !existsSync('/proc/self/task') }, () => {
  // The number of other threads is the same, so the difference comes from the pool.
  assert.equal(run(undefined).threads - run('4').threads, 4);
});

test('a start needs no folder for temporary files', { skip: !existsSync('/proc/self') }, () => {
  const executable = join(import.meta.dirname, '..', '..', 'bin', 'millrace');
  for (const folder of ['/proc', '/dev/null', '/does-not-exist']) {
    const env = { ...process.env, TMPDIR: folder };
    assert.match(execFileSync(executable, ['--help'], { env, encoding: 'utf8', timeout: 60_000 }), /--port/);
  }
});

test(
  'compiled code is kept for the next start, unless others could have changed it',
  { skip: 'enableCompileCache' in nodeModule && 'this version of Node.js does it itself' },
  () => {
    const directory = mkdtempSync(join(tmpdir(), 'millrace-bin-'));
    const kept = join(directory, `millrace-code-${process.getuid?.()}`);
    const start = (text: string): string => {
      writeFileSync(join(directory, 'dist', 'server', 'main.js'), `console.log('${text}');`);
      const env = { ...process.env, TMPDIR: directory };
      return execFileSync(join(directory, 'bin', 'millrace'), [], { env, encoding: 'utf8' }).trim();
    };
    try {
      cpSync(join(import.meta.dirname, '..', '..', 'bin'), join(directory, 'bin'), { recursive: true });
      mkdirSync(join(directory, 'dist', 'server'), { recursive: true });
      writeFileSync(join(directory, 'package.json'), '{ "type": "commonjs" }');
      assert.equal(start('one'), 'one');
      const [file = ''] = readdirSync(kept);
      const first = readFileSync(join(kept, file));
      assert.equal(start('two'), 'two');
      assert.notDeepEqual(readFileSync(join(kept, file)), first);
      writeFileSync(join(kept, file), first.subarray(0, 200));
      assert.equal(start('three'), 'three');
      chmodSync(kept, 0o777);
      writeFileSync(join(kept, file), '');
      assert.equal(start('four'), 'four');
      assert.equal(readFileSync(join(kept, file), 'utf8'), '');
    } finally {
      rmSync(directory, { recursive: true });
    }
  },
);
