/**
 * Parses `authorization` and `no_auth_user` in the `websocket` and `mqtt` blocks, which replace the server's logins.
 */
import { GLOBAL_ACCOUNT, type SecurityOptions } from './options.ts';
import { secret, text, timeout } from '../tables/readers.ts';
import { nested, type OptionHandler, section, set } from '../tables/section.ts';

interface Login {
  user?: string;
  password?: string;
  token?: string;
  timeoutMs?: number;
}

export interface OwnLoginDraft {
  readonly login: Login;
  noAuthUser?: string;
}

/**
 * How clients log in to the server in general. `singleUser`: true if the configuration has only one user name and
 * password.
 */
export interface ServerLogin {
  readonly security: SecurityOptions;
  readonly singleUser: boolean;
}

const authorization = section<Login>([
  ['user username', set('user', text)], // The only user.
  ['pass password', set('password', secret)], // Its password.
  ['token', set('token', secret)], // A token in place of user and password.
  ['timeout', set('timeoutMs', timeout)], // Seconds, or a duration; a change needs a restart.
]);

export const ownLoginRows: readonly (readonly [names: string, handler: OptionHandler<OwnLoginDraft>])[] = [
  ['no_auth_user', set('noAuthUser', text)], // Clients without credentials log in as this user.
  /** Replaces the server's single user or token; see [its options](#a-listeners-authorization). */
  ['authorization authentication', nested(authorization, (draft: OwnLoginDraft) => draft.login)],
];

/**
 * Returns the logins for the listener's clients. If the block contains credentials, they replace the server's token or
 * single user. Undefined if it contains none.
 */
export function ownSecurity(
  { login, noAuthUser }: OwnLoginDraft,
  { security, singleUser }: ServerLogin,
  fail: (message: string) => void,
): SecurityOptions | undefined {
  const { user, password = '', token, timeoutMs = security.timeoutMs } = login;
  if (user === undefined && password !== '') fail('authorization: a password needs a user');
  if (user !== undefined && token !== undefined) fail('authorization: there is either a user or a token');
  if (user === undefined && token === undefined && noAuthUser === undefined) return undefined;
  const known = security.accounts.flatMap(({ users }) => users.map((each) => each.user));
  if (noAuthUser !== undefined && !known.includes(noAuthUser)) {
    fail(`no_auth_user: "${noAuthUser}" is not one of the users in authorization or accounts`);
  }
  if (user === undefined && token === undefined) {
    return { ...security, timeoutMs, anonymous: { kind: 'user', user: noAuthUser! } };
  }
  if (!singleUser && known.length > 0) {
    fail('authorization: users are configured for the whole server, they log in here as well');
  }
  const users = user === undefined ? [] : [{ user, password }];
  return {
    ...security,
    accounts: security.accounts.map((each) => (each.name === GLOBAL_ACCOUNT ? { ...each, users } : each)),
    operator: undefined,
    token,
    timeoutMs,
    anonymous: { kind: 'nobody' },
  };
}
