import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MILLRACE } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

const FLAGS = ['-a', '127.0.0.1', '-p', '-1', '-js'];

/** Starts a server without a store directory in its flags, waits until it is ready, and returns its log. */
async function logOfStart(env: NodeJS.ProcessEnv): Promise<string> {
  const server = spawn(MILLRACE, FLAGS, { env: { ...process.env, ...env }, stdio: ['ignore', 'ignore', 'pipe'] });
  const ended = once(server, 'close');
  let log = '';
  for await (const chunk of server.stderr as AsyncIterable<Buffer>) {
    log += chunk.toString();
    if (log.includes('Server is ready')) server.kill('SIGTERM');
  }
  assert.deepEqual(await ended, [0, null], log);
  return log;
}

test('a server that stores data in a temporary directory logs a warning', async () => {
  const directory = temporaryDirectory('store');
  const log = await logOfStart({ TMPDIR: directory, MILLRACE_STORE_DIR: undefined });
  assert.match(log, /\[WRN\] Streams are stored in a temporary directory/);
  assert.ok(existsSync(join(directory, 'millrace', 'jetstream', 'identity.json')));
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
