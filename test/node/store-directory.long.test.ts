import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MILLRACE } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

const FLAGS = ['-a', '127.0.0.1', '-p', '-1', '-js'];

process.umask(0o022);

/** Starts a server without a store directory in its flags, waits until it is ready, and returns its log. */
async function logOfStart(env: NodeJS.ProcessEnv, ...flags: string[]): Promise<string> {
  const server = spawn(MILLRACE, [...FLAGS, ...flags], {
    env: { ...process.env, ...env },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const ended = once(server, 'close');
  let log = '';
  for await (const chunk of server.stderr as AsyncIterable<Buffer>) {
    log += chunk.toString();
    if (log.includes('Server is ready')) server.kill('SIGTERM');
  }
  assert.deepEqual(await ended, [0, null], log);
  return log;
}

/** The environment of a user whose home and temporary directory are new. */
function newUser() {
  const [HOME, TMPDIR] = [temporaryDirectory('home'), temporaryDirectory('tmp')];
  return { HOME, TMPDIR, XDG_STATE_HOME: undefined, MILLRACE_STORE_DIR: undefined };
}

const modeOf = (...path: string[]): number => statSync(join(...path)).mode & 0o7777;

test("a server without a store directory stores in the user's state directory", async () => {
  const user = newUser();
  // A cleaner of temporary files may leave the folders of a former store.
  mkdirSync(join(user.TMPDIR, 'millrace', 'jetstream'), { recursive: true });
  assert.doesNotMatch(await logOfStart(user), /\[WRN\]/);
  assert.ok(existsSync(join(user.HOME, '.local', 'state', 'millrace', 'jetstream', 'identity.json')));
  await logOfStart({ ...user, XDG_STATE_HOME: join(user.HOME, 'state') });
  assert.ok(existsSync(join(user.HOME, 'state', 'millrace', 'jetstream', 'identity.json')));
});

test('a server refuses to start beside a store in the temporary directory, and its command moves that', async () => {
  const user = { ...newUser(), XDG_STATE_HOME: join(temporaryDirectory('state'), "joe's state") };
  const [old, lasting] = [join(user.TMPDIR, 'millrace'), join(user.XDG_STATE_HOME, 'millrace')];
  const refusal = (): string => {
    const { status, stderr } = spawnSync(MILLRACE, FLAGS, { env: { ...process.env, ...user }, encoding: 'utf8' });
    assert.equal(status, 1);
    return stderr;
  };
  const move = (): number | null => spawnSync('sh', ['-c', /and run: (.*)/.exec(refusal())![1]!]).status;
  await logOfStart(user, '-sd', old);
  // As in the systemd unit.
  await logOfStart({ ...user, XDG_STATE_HOME: user.TMPDIR });
  assert.equal(move(), 0);
  assert.ok(existsSync(join(lasting, 'jetstream', 'identity.json')));
  await logOfStart(user);

  await logOfStart(user, '-sd', old);
  assert.match(refusal(), /move the other store, .* out of the way/);
  assert.notEqual(move(), 0, 'the command overwrites no store');
});

test('a server without a place for its default store names the flag', () => {
  const user = newUser();
  writeFileSync(join(user.HOME, '.local'), '');
  for (const HOME of [user.HOME, '']) {
    const { status, stderr } = spawnSync(MILLRACE, FLAGS, { env: { ...process.env, ...user, HOME }, encoding: 'utf8' });
    assert.equal(status, 1);
    assert.match(stderr, /--store_dir/);
  }
});

test('a new store is private with all its files, and the pid file is not', async () => {
  const directory = temporaryDirectory('store');
  const store = join(directory, 'jetstream');
  await logOfStart({}, '-sd', directory, '-P', join(directory, 'pid'));
  const names = ['', ...readdirSync(store, { recursive: true, encoding: 'utf8' })];
  assert.ok(names.some((name) => name.includes('MANIFEST')));
  assert.deepEqual(new Set(names.map((name) => modeOf(store, name))), new Set([0o700, 0o600]));
  assert.equal(modeOf(directory, 'pid'), 0o644);
});

test('an existing store is closed to other users at its next start, but not to a group that shares it', async () => {
  const directory = temporaryDirectory('store');
  const store = join(directory, 'jetstream');
  mkdirSync(store);
  chownSync(store, -1, process.getgid!());
  for (const [before, after] of [
    [0o755, 0o700],
    [0o2775, 0o2770],
  ] as const) {
    chmodSync(store, before);
    await logOfStart({}, '-sd', directory);
    assert.equal(modeOf(store), after);
  }
});

test('a server without a configured store directory uses that from its environment, as in a container', async () => {
  const directory = temporaryDirectory('store');
  const log = await logOfStart({ MILLRACE_STORE_DIR: directory });
  assert.doesNotMatch(log, /\[WRN\]/);
  assert.ok(existsSync(join(directory, 'jetstream', 'identity.json')));
});

test('data of nats-server is recognised and left unchanged', () => {
  for (const layout of [['$G/streams/ORDERS', '$G/streams/EVENTS', 'A/streams/X'], ['$SYS/_js_/_meta_']]) {
    const directory = temporaryDirectory('store');
    for (const path of layout) {
      mkdirSync(join(directory, 'jetstream', path), { recursive: true });
      writeFileSync(join(directory, 'jetstream', path, 'meta.inf'), '{}');
    }
    const before = readdirSync(directory, { recursive: true });
    const { status, stderr } = spawnSync(MILLRACE, [...FLAGS, '-sd', directory], { encoding: 'utf8' });
    assert.equal(status, 1);
    const streams = layout.filter((path) => path.includes('streams')).length;
    assert.match(
      stderr,
      new RegExp(`holds data of nats-server \\(streams: ${streams}\\), and nothing in it was changed`),
    );
    assert.match(stderr, /import --from/);
    assert.deepEqual(readdirSync(directory, { recursive: true }), before);
  }
});
