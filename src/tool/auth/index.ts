/** The `auth` group of commands, which create keys, password hashes and credentials. */
import { group } from '../command.ts';
import { NKEY, PASSWORD } from './keys.ts';
import { ADD_ACCOUNT, ADD_USER, INIT } from './operator.ts';
import { PERMISSIONS } from './permissions.ts';

export const AUTH = group({
  summary: 'Create keys, password hashes and credentials',
  commands: {
    nkey: NKEY,
    password: PASSWORD,
    permissions: PERMISSIONS,
    init: INIT,
    account: ADD_ACCOUNT,
    user: ADD_USER,
  },
  aliases: { nk: 'nkey', passwd: 'password', mkpasswd: 'password', operator: 'init', acct: 'account' },
  examples: ['auth password secret', 'auth init ./auth', 'auth account ./auth SHOP', 'auth user ./auth SHOP anna'],
});
