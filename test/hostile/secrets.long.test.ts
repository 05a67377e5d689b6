/**
 * Passwords, tokens, keys and JWTs must not appear in any log, monitoring document, event or error, whether a login
 * succeeds or fails.
 */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { connect as connectTcp } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { createUser } from '@nats-io/nkeys';
import { connect } from '@nats-io/transport-node';
import { withServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

/** Part of every secret, also of those that clients send by mistake. */
const MARK = 'hush4711';
const DOCUMENTS = [
  ...[
    '/',
    '/varz',
    '/connz?auth=1&subs=detail&state=all',
    '/routez',
    '/subsz?subs=1',
    '/accountz',
    '/accstatz',
    '/jsz?accounts=1',
  ],
  ...['/accountz?acc=APP', '/healthz', '/metrics', '/gatewayz', '/leafz', '/raftz'],
];

/** Returns everything that the server sends to a client that sends `text`, until the connection ends. */
function answer(servers: Servers, text: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let received = '';
    const socket = connectTcp(servers.first.port, '127.0.0.1');
    socket.on('error', reject).on('close', () => {
      resolve(received);
    });
    socket.on('data', (chunk: Buffer) => {
      received += chunk.toString('latin1');
      if (received.includes('PONG')) socket.end();
    });
    socket.write(text);
  });
}

const login = (options: object): string =>
  `CONNECT ${JSON.stringify({ verbose: true, name: 'app', ...options })}\r\nPING\r\n`;

/** Logins that fail with every kind of configuration. */
const FAILURES = [
  login({ user: 'app', pass: `wrong-${MARK}` }),
  login({ user: 'nobody', pass: MARK }),
  login({ auth_token: `wrong-${MARK}` }),
  login({ nkey: createUser().getPublicKey(), sig: MARK }),
  login({ jwt: `eyJ${MARK}.${MARK}.${MARK}`, sig: MARK }),
  login({ pass: { nested: MARK } }),
  login({ PASS: MARK, Auth_Token: MARK }),
  `CONNECT {"user":"app","pass":"${MARK}"\r\nPING\r\n`,
  `CONNECT {"user":"app","pass":"${MARK}\r\nPING\r\n`,
  `CONNECT {"user":"app","pass":"${MARK}${'x'.repeat(5000)}"}\r\nPING\r\n`,
  `CONECT {"user":"app","pass":"${MARK}"}\r\nPING\r\n`,
];

async function documents(servers: Servers): Promise<string[]> {
  return Promise.all(
    DOCUMENTS.map(async (path) => {
      const response = await fetch(`http://127.0.0.1:${servers.first.monitorPort}${path}`);
      return `${path}: ${await response.text()}`;
    }),
  );
}

function assertSilent(texts: readonly string[]): void {
  for (const text of texts) {
    const at = text.indexOf(MARK);
    assert.ok(at < 0, `a secret is shown: ${text.slice(Math.max(0, at - 300), at + 50)}`);
  }
}

test(
  'secrets of users never appear in logs or monitoring, at logins, failures and reloads',
  { timeout: 120_000 },
  async () => {
    const config = (password: string): string => `
    debug: true, trace: true
    accounts {
      APP { users: [{ user: app, password: "${password}" }] }
      SYS { users: [{ user: sys, password: "sys-${MARK}" }] }
    }
    system_account: SYS`;
    await withServers({ nodes: 1, config: config(`app-${MARK}`) }, async (servers) => {
      const { first } = servers;
      const watcher = await connect({ servers: first.url, user: 'sys', pass: `sys-${MARK}` });
      const events: string[] = [];
      watcher.subscribe('>', {
        callback: (_error, { subject, data }) => {
          events.push(`${subject}: ${Buffer.from(data).toString()}`);
        },
      });
      await watcher.flush();
      const good = login({ user: 'app', pass: `app-${MARK}` });
      const answers = [await answer(servers, good)];
      assert.match(answers[0]!, /PONG/);
      for (const failure of FAILURES) answers.push(await answer(servers, failure));
      assert.ok(answers.slice(1).every((text) => !text.includes('PONG')));
      await waitFor('events of logins and failures', () => {
        return (
          events.some((event) => event.includes('.CONNECT:')) && events.some((event) => event.includes('AUTH.ERR'))
        );
      });
      const file = join(servers.directory, `${first.name}.conf`);
      await writeFile(file, (await readFile(file, 'utf8')).replace(`"app-${MARK}"`, `"new-${MARK}"`));
      process.kill(first.pid!, 'SIGHUP');
      await waitFor('the log saying what became of the reload', async () => /reload/i.test(await first.log()));
      assertSilent([...answers, ...events, ...(await documents(servers)), await first.log()]);
      await watcher.close();
    });
  },
);

test(
  'a token never appears in logs or monitoring, even if an old client sends it as the user name',
  { timeout: 120_000 },
  async () => {
    const config = `debug: true, trace: true, authorization { token: "token-${MARK}" }`;
    await withServers({ nodes: 1, config }, async (servers) => {
      const answers = [await answer(servers, login({ auth_token: `token-${MARK}` }))];
      assert.match(answers[0]!, /PONG/);
      for (const failure of [...FAILURES, login({ user: `wrong-${MARK}` })])
        answers.push(await answer(servers, failure));
      assertSilent([...answers, ...(await documents(servers)), await servers.first.log()]);
    });
  },
);
