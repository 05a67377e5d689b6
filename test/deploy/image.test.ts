/** The image's own scripts, with stand-ins for the programs that they call. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { emptyOverrides, loadOptions } from '../../src/config/index.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';

const IMAGE = join(import.meta.dirname, '..', '..', 'deploy', 'image');

/** A directory in which `millrace` and `nats-server` write down how they were called. */
function standIns(): { readonly directory: string; readonly env: NodeJS.ProcessEnv } {
  const directory = temporaryDirectory('image');
  const program = `#!/bin/sh\necho "$(basename "$0") $*" >> ${directory}/calls\n`;
  mkdirSync(join(directory, 'bin'));
  for (const name of ['millrace', 'nats-server']) writeFileSync(join(directory, 'bin', name), program, { mode: 0o755 });
  return { directory, env: { ...process.env, PATH: `${join(directory, 'bin')}:${process.env['PATH']}` } };
}

function calls(directory: string): string {
  const file = join(directory, 'calls');
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

test('the image takes flags, commands, and the names of servers before flags', () => {
  const { directory, env } = standIns();
  for (const words of [
    ['-js'],
    ['stream', 'ls'],
    ['nats-server', '-js'],
    ['/nats-server', '-c', 'a b'],
    ['millrace', '-v'],
    [],
  ]) {
    assert.equal(spawnSync(join(IMAGE, 'entrypoint'), words, { env }).status, 0);
  }
  const expected = [
    'millrace -js',
    'millrace stream ls',
    'nats-server -js',
    'nats-server -c a b',
    'millrace -v',
    'millrace ',
  ];
  assert.deepEqual(
    calls(directory)
      .trimEnd()
      .split('\n')
      .map((line) => line.trimEnd()),
    expected.map((line) => line.trimEnd()),
  );
});

test('the configuration gets the given password of the system user, or a generated one that commands can read', () => {
  const { directory, env } = standIns();
  writeFileSync(join(directory, 'bin', 'millrace'), '#!/bin/sh\nprintf %s "$ADMIN_PASSWORD"\n');
  const file = join(directory, 'password');
  const configured = (given: string): string | undefined => {
    const variables = { ...env, MILLRACE_SYSTEM_PASSWORD_FILE: file, MILLRACE_SYSTEM_PASSWORD: given };
    const { stdout } = spawnSync(join(IMAGE, 'entrypoint'), { env: variables, encoding: 'utf8' });
    const { options } = loadOptions({
      file: join(IMAGE, '..', 'compose', 'millrace.conf'),
      flags: emptyOverrides(),
      env: { SERVER_NAME: 'n1', ADMIN_PASSWORD: stdout },
    });
    return options.security.accounts.flatMap(({ users }) => users)[0]?.password;
  };
  for (const given of ['12345', `a"b\\c 'd' $e`]) assert.equal(configured(given), given);
  assert.match(configured('')!, /^[0-9a-f]{48}$/);
  assert.equal(configured(''), readFileSync(file, 'utf8'));
});

test('a server is told to reload when a file that it uses changes', async (t) => {
  const { directory, env } = standIns();
  const watched = join(directory, 'certificates');
  mkdirSync(watched);
  writeFileSync(join(watched, 'tls.crt'), 'old');
  const watch = spawn(join(IMAGE, 'reload-on-change'), ['/run/pid', watched], {
    env: { ...env, RELOAD_INTERVAL: '0.05' },
    stdio: 'ignore',
  });
  t.after(() => watch.kill('SIGKILL'));
  let written = 0;
  // It may have looked for the first time only after the first change.
  await waitFor('the signal', () => {
    writeFileSync(join(watched, 'tls.crt'), `new ${written++}`);
    return calls(directory).startsWith('nats-server -sl=reload=/run/pid\n');
  });
});
