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

  test('permissions joins roles and rules, and ignores the inbox prefix and domain of the environment', async () => {
    const words = 'auth permissions shop --publisher a.>,b --publisher b --allow-sub news --deny-pub a.x'.split(' ');
    assert.deepEqual(await millrace.json(words, { env: { NATS_INBOX_PREFIX: 'admin' } }), {
      inbox_prefix: '_INBOX_shop',
      permissions: { publish: { allow: ['a.>', 'b'], deny: ['a.x'] }, subscribe: { allow: ['_INBOX_shop.>', 'news'] } },
    });
    const worker = ['auth', 'permissions', 'w', '--worker', 'S.c'];
    assert.match(await millrace.output(worker, { env: { NATS_JS_DOMAIN: 'hub' } }), /"\$JS\.API\.INFO"/);
    const imported = await millrace.output([...worker, '--js-api-prefix', 'far.API.', '--inbox-prefix', 'in.w']);
    assert.match(imported, /"far\.API\.CONSUMER\.MSG\.NEXT\.S\.c"[^]*"in\.w\.>"/);
  });

  test('permissions refuses a value that would grant more than one role', async () => {
    const refusals: [string, RegExp][] = [
      ['--allow-pub a', /at least one role/],
      ['--worker S', /not STREAM.CONSUMER/],
      ['--worker S.c.d', /not STREAM.CONSUMER/],
      ['--worker S.*', /not a valid name/],
      ['--reader >', /not a valid name/],
      ['--reader ,', /can not be empty/],
      ['--bucket-writer *', /not a valid name of a bucket/],
      ['--reader S --domain *', /not a valid name/],
      ['--reader S --inbox-prefix *', /not a valid name/],
      ...['>', '*.API.>', '$JS.API.>', '_INBOX_admin.>'].map((subject): [string, RegExp] => [
        `--publisher ${subject}`,
        /use --allow-pub/,
      ]),
    ];
    for (const [options, expected] of refusals) {
      const { code, stdout, stderr } = await millrace.run(['auth', 'permissions', 'u', ...options.split(' ')]);
      assert.deepEqual([code, stdout], [2, ''], options);
      assert.match(stderr, expected);
    }
  });

  test('a server accepts the created users with their permissions', async () => {
    const store = join(directory, 'auth');
    await millrace.output(['auth', 'init', store]);
    assert.match((await millrace.run(['auth', 'init', store])).stderr, /has an operator already/);
    await millrace.output(['auth', 'account', store, 'SHOP']);
    await millrace.output(['auth', 'user', store, 'SHOP', 'anna']);
    await millrace.output(['auth', 'user', store, 'SHOP', 'mail', '--deny-pub', 'orders.>']);
    const packer = await millrace.output(['auth', 'user', store, 'SHOP', 'packer', '--worker', 'ORDERS.pack']);
    assert.match(packer, /must set the inbox prefix _INBOX_packer/);
    assert.match((await millrace.run(['auth', 'user', store, 'NOPE', 'x'])).stderr, /there is no account NOPE/);
    const credentials = (user: string): string[] => ['--creds', join(store, 'credentials', `${user}.creds`)];
    assert.equal(statSync(credentials('SHOP-anna')[1]!).mode & 0o077, 0, 'only their owner may read them');

    await withServers({ nodes: 1, config: readFileSync(join(store, 'auth.conf'), 'utf8') }, async (servers) => {
      const shop = new CommandLine(servers.first.url);
      await shop.output(['stream', 'add', 'ORDERS', '--subjects', 'orders.>', ...credentials('SHOP-anna')]);
      await shop.output(['pub', 'orders.new', 'x', '-J', ...credentials('SHOP-anna')]);
      const denied = await shop.run(['pub', 'orders.new', 'x', ...credentials('SHOP-mail')]);
      assert.deepEqual([denied.code, /Permissions Violation/i.test(denied.stderr)], [1, true]);
      await shop.output(['consumer', 'add', 'ORDERS', 'pack', ...credentials('SHOP-anna')]);
      const asWorker = [...credentials('SHOP-packer'), '--inbox-prefix', '_INBOX_packer'];
      await shop.output(['consumer', 'next', 'ORDERS', 'pack', ...asWorker]);
      assert.match(
        (await shop.run(['stream', 'rm', 'ORDERS', '--force', ...asWorker])).stderr,
        /Permissions Violation/,
      );
      assert.match(await shop.output(['server', 'report', 'accounts', ...credentials('SYS-admin')]), /^Account /);
      assert.equal((await shop.run(['stream', 'ls'])).code, 1, 'no client logs in without credentials');
    });
  });
});
