import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { fmtCreds } from '@nats-io/jwt';
import { createAccount } from '@nats-io/nkeys';
import { createTestUser, TestOperator } from '../harness/operator.ts';
import { MILLRACE, withServers } from '../harness/server-process.ts';

test('credentials files are read in UTF-8 and UTF-16, with all kinds of line ends', async () => {
  const operator = new TestOperator();
  const account = createAccount();
  const claims = await operator.account('A', account);
  const config = await operator.config({ [account.getPublicKey()]: claims });
  await withServers({ nodes: 1, config }, async (servers) => {
    const user = await createTestUser(account);
    const text = new TextDecoder().decode(fmtCreds(user.jwt, user.key));
    const windows = `\uFEFF${text.replaceAll('\n', '\r\n')}`;
    const padded = text.replaceAll('\n', ' \t\n');
    const file = join(servers.directory, 'user.creds');
    for (const bytes of [
      Buffer.from(text),
      Buffer.from(padded),
      Buffer.from(windows),
      Buffer.from(windows, 'utf16le'),
    ]) {
      writeFileSync(file, bytes);
      const options = ['--server', servers.first.url, '--creds', file];
      const { stderr } = await promisify(execFile)(MILLRACE, ['stream', 'ls', ...options]);
      assert.equal(stderr, '');
    }
  });
});
