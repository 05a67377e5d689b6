import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { needsProc } from '../harness/needs-proc.ts';
import { MILLRACE, withServers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { CommandLine } from './command-line.ts';

test('a signal for the server, found by its name, does not take a command for one', { skip: needsProc }, async () => {
  const directory = temporaryDirectory('bin');
  const link = join(directory, `millrace-${process.pid}`);
  symlinkSync(MILLRACE, link);
  await withServers({ nodes: 1, binary: link }, async (servers) => {
    const listener = new CommandLine(servers.first.url, link).start(['--timeout', '30s', 'sub', 'x']);
    await listener.saying('Listening on x');
    execFileSync(link, ['--signal', 'term']);
    await waitFor('the end of the server', () => !servers.first.isRunning);
    listener.interrupt();
    assert.equal((await listener.ended).code, 0);
  });
});

test('the executable runs a server for flags, and a command for words', () => {
  const run = (...words: string[]): string => execFileSync(MILLRACE, words, { encoding: 'utf8' });
  assert.match(run('--help'), /^\nUsage: millrace \[options\]\n {7}millrace help /);
  assert.match(run('version'), /^millrace: v/);
  assert.match(run('help'), /Commands\n {2}pub /);
});
