/** Nodes and their temporary stores end with the process that has started them. That process uses the build. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '../harness/wait-for.ts';

const ROOT = join(import.meta.dirname, '..', '..');

/** A zombie counts as gone: it only waits for the system to collect it. */
function isGone(pid: number): boolean {
  return /^\s*(Z.*)?$/s.test(spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' }).stdout);
}

/** Runs a program that starts a server and then does `rest`, and waits until nothing of that server is left. */
async function leavesNothing(rest: string): Promise<unknown[]> {
  const program = `let log = '';
  require('millrace').startServer({ log: (line) => (log += line) }).then(async (server) => {
    require('node:fs').writeSync(1, JSON.stringify([server.pid, server.storeDir]));
    ${rest}
  })`;
  const parent = spawn(process.execPath, ['-e', program], {
    cwd: ROOT,
    stdio: ['ignore', 'pipe', 'inherit'],
    detached: true,
  });
  const [printed, ending] = await Promise.all([once(parent.stdout, 'data'), once(parent, 'exit')]);
  const [pid, storeDir] = JSON.parse(String(printed[0])) as [number, string];
  await waitFor('the end of the node and its folder', () => isGone(pid) && !existsSync(dirname(storeDir)));
  return ending as unknown[];
}

test('a program that forgets stop() ends by itself, and so does its server', async () => {
  assert.deepEqual(await leavesNothing(''), [0, null]);
});

test('kill -9 of the parent ends a frozen node', async () => {
  assert.deepEqual(await leavesNothing(`server.freeze(); process.kill(process.pid, 'SIGKILL');`), [null, 'SIGKILL']);
});

test('Ctrl-C leaves the server to a program that handles the signal', async () => {
  const rest = `process.on('SIGINT', () => undefined);
    process.kill(-process.pid, 'SIGINT');
    await server.advanceTime('1s');
    await server.kill();
    process.exitCode = (await server.ended()) === 'signal SIGKILL' && !log.includes('Trapped') ? 0 : 1;`;
  assert.deepEqual(await leavesNothing(rest), [0, null]);
});
