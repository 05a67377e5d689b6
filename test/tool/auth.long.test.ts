import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { compare } from 'bcryptjs';
import { withServers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { CommandLine } from './command-line.ts';

describe('auth', () => {
  const directory = temporaryDirectory('auth');
  const millrace = new CommandLine('nats://127.0.0.1:1');

  test('password prints a valid hash, also of a password from stdin', async () => {
    const hash = await millrace.output(['auth', 'password', '--cost', '4'], { input: 'secret\n' });
    assert.ok(await compare('secret', hash.trim()));
    const long = await millrace.run(['auth', 'password', 'x'.repeat(73)]);
    assert.deepEqual([long.code, /more than 72 bytes/.test(long.stderr)], [2, true]);
  });

  test('a server accepts the created users with their permissions', async () => {
    const store = join(directory, 'auth');
    await millrace.output(['auth', 'init', store]);
    assert.match((await millrace.run(['auth', 'init', store])).stderr, /has an operator already/);
    await millrace.output(['auth', 'account', store, 'SHOP']);
    await millrace.output(['auth', 'user', store, 'SHOP', 'anna']);
    await millrace.output(['auth', 'user', store, 'SHOP', 'mail', '--deny-pub', 'orders.>']);
    assert.match((await millrace.run(['auth', 'user', store, 'NOPE', 'x'])).stderr, /there is no account NOPE/);
    const credentials = (user: string): string[] => ['--creds', join(store, 'credentials', `${user}.creds`)];
    assert.equal(statSync(credentials('SHOP-anna')[1]!).mode & 0o077, 0, 'only their owner may read them');

    await withServers({ nodes: 1, config: readFileSync(join(store, 'auth.conf'), 'utf8') }, async (servers) => {
      const shop = new CommandLine(servers.first.url);
      await shop.output(['stream', 'add', 'ORDERS', '--subjects', 'orders.>', ...credentials('SHOP-anna')]);
      await shop.output(['pub', 'orders.new', 'x', '-J', ...credentials('SHOP-anna')]);
      const denied = await shop.run(['pub', 'orders.new', 'x', ...credentials('SHOP-mail')]);
      assert.deepEqual([denied.code, /Permissions Violation/i.test(denied.stderr)], [1, true]);
      assert.match(await shop.output(['server', 'report', 'accounts', ...credentials('SYS-admin')]), /^Account /);
      assert.equal((await shop.run(['stream', 'ls'])).code, 1, 'no client logs in without credentials');
    });
  });
});
