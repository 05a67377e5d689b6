/** Logins with passwords whose check takes longer than a client's time limit. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { test } from 'node:test';
import { hashSync } from 'bcryptjs';
import { silentLogger } from '../../src/base/logger.ts';
import { BcryptThreads } from '../../src/auth/login/bcrypt-threads.ts';
import { RawClient } from '../rig/raw-client.ts';
import { needsProc } from '../harness/needs-proc.ts';
import { withServers } from '../harness/server-process.ts';

const USERS = Array.from({ length: 8 }, (_, at) => `user${at}`);

test(
  "many users with hashed passwords can log in at once, and their time limit does not include the server's check",
  { timeout: 120_000 },
  async () => {
    const password = hashSync('secret', 12);
    const users = USERS.map((user) => `{ user: ${user}, password: "${password}" }`);
    const config = `authorization { timeout: 0.5, users: [${users.join(', ')}] }`;
    await withServers({ nodes: 1, config }, async (servers) => {
      const clients = await Promise.all(
        USERS.map((user) => RawClient.connect(servers.first.url.replace('://', `://${user}:secret@`))),
      );
      const answers = await Promise.all(clients.map((client) => client.request('$JS.API.INFO')));
      assert.deepEqual(
        answers.map(({ length }) => length),
        USERS.map(() => 1),
      );
      for (const client of clients) client.close();
    });
  },
);

test(
  'the threads of a server with a low priority get a lower one, since only root may raise it',
  { skip: needsProc },
  async () => {
    const before = new Set(readdirSync('/proc/self/task'));
    const own = Math.max(getPriority(), 5);
    setPriority(own);
    const matches = await new Promise((settle) => {
      new BcryptThreads(silentLogger, 1).add({
        password: 'secret',
        hash: hashSync('secret', 4),
        claimant: 'test',
        settle,
      });
    });
    assert.equal(matches, true);
    const started = readdirSync('/proc/self/task').filter((thread) => !before.has(thread));
    assert.ok(started.map((thread) => getPriority(Number(thread))).includes(Math.min(19, own + 3)));
  },
);
