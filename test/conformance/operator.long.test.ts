/** Accounts and users with claims signed by an operator and its accounts. */
import { encodeActivation, newScopedSigner, type ScopedUser, type User } from '@nats-io/jwt';
import { createAccount, createUser, type KeyPair } from '@nats-io/nkeys';
import { createTestUser, TestOperator, type TestUser, userCredentials } from '../harness/operator.ts';
import { type Credentials, ownSession, runSessions, session, type SessionScenario } from './session-scenarios.ts';

const operator = new TestOperator();
const [a, b, tight, quiet, signing, scoped, foreign] = Array.from({ length: 7 }, () => createAccount()) as [
  KeyPair,
  KeyPair,
  KeyPair,
  KeyPair,
  KeyPair,
  KeyPair,
  KeyPair,
];
const key = (pair: KeyPair): string => pair.getPublicKey();
const revoked = createUser();
const NOW = Math.floor(Date.now() / 1000);
const REFUSED = "-ERR 'Authorization Violation'\n";
const HEARS_ITSELF = ['SUB x 1\nPUB x 2\nhi\n', 'MSG x 1 2\nhi\n'] as const;
const publishDenied = (subject: string): string => `-ERR 'Permissions Violation for Publish to "${subject}"'\n`;

const scope = newScopedSigner(scoped, 'worker', {
  pub: { allow: ['own.{{name()}}', 'of.{{tag(team)}}', 'in.{{account-name()}}'], deny: [] },
  sub: { allow: ['>'], deny: [] },
  payload: 8,
});
delete scope.template.resp;

const token = await encodeActivation('guarded', b, a, 'service', { subject: 'guarded.>' });
const accounts = {
  [key(a)]: await operator.account('A', a, {
    signing_keys: [key(signing), scope],
    revocations: { [key(revoked)]: NOW + 3600 },
    default_permissions: { pub: { allow: ['x', 'default', '_INBOX.>'], deny: [] } },
    exports: [
      { name: 'help', subject: 'help.*', type: 'service' },
      { name: 'news', subject: 'news.>', type: 'stream' },
      { name: 'guarded', subject: 'guarded.>', type: 'service', token_req: true },
    ],
  }),
  [key(b)]: await operator.account('B', b, {
    imports: [
      { name: 'help', subject: 'help.me', account: key(a), type: 'service', local_subject: 'ask' },
      { name: 'news', subject: 'news.>', account: key(a), type: 'stream', local_subject: 'from.a.>' },
      { name: 'guarded', subject: 'guarded.one', account: key(a), type: 'service', token },
      { name: 'guarded', subject: 'guarded.two', account: key(a), type: 'service', local_subject: 'untold' },
    ],
  }),
  [key(tight)]: await operator.account('TIGHT', tight, { limits: { conn: 1, subs: 1, disallow_bearer: true } }),
  [key(quiet)]: await operator.account('QUIET', quiet, {}, { exp: NOW - 10 }),
};
const config = await operator.config(accounts);

const users = new Map<string, TestUser>();
async function user(name: string, account: KeyPair, claims: Partial<User> | ScopedUser = {}, more = {}): Promise<void> {
  users.set(name, await createTestUser(account, claims, { name, ...more }));
}
const open = { pub: { allow: ['>'], deny: [] } };
await user('open', a, open);
await user('plain', a);
await user('other', b);
await user('bearer', b, { bearer_token: true });
await user('expired', a, {}, { exp: NOW - 5 });
await user('early', a, {}, { nbf: NOW + 3600 });
await user('silent', b, { subs: 0 });
await user('small', b, { payload: 4 });
await user('by signing key', a, open, { signer: signing });
await user('by another account', a, open, { signer: foreign });
await user('of no account', foreign);
await user('of an expired account', quiet);
await user('tight', tight);
await user('tight bearer', tight, { bearer_token: true });
await user('local', b, { src: ['127.0.0.0/8'] });
await user('remote', b, { src: ['10.0.0.0/8', '192.168.1.1/32'] });
await user('web', b, { allowed_connection_types: ['WEBSOCKET'] });
await user('always', b, { times: [{ start: '00:00:00', end: '23:59:59' }] });
await user('scoped', a, { tags: ['team:red', 'team:blue'] }, { signer: scoped, scopedUser: true });
await user('too free', a, { subs: -1 }, { signer: scoped, scopedUser: true });
await user('revoked', a, {}, { key: revoked });

/** Returns the credentials for a client named `USER[:unsigned]`. */
const credentials: Credentials = (client, nonce) => {
  const [name = '', how] = client.split(':');
  if (name === '-') return {};
  const known = users.get(name)!;
  return how === 'unsigned' ? { jwt: known.jwt } : userCredentials(known, nonce);
};

function refuses(name: string, why: string): SessionScenario {
  return session(why, [name, '', REFUSED]);
}

runSessions(
  'operator mode',
  config,
  [
    session('a user of an account is let in', ['open', ...HEARS_ITSELF]),
    session('accounts are apart', ['open', 'SUB x 1\n', ''], ['other', 'PUB x 0\n\n', ''], ['open', '', '']),
    refuses('-', 'who brings no claims is refused'),
    refuses('open:unsigned', 'who does not sign the nonce is refused'),
    session('a bearer of claims needs no signature', ['bearer:unsigned', ...HEARS_ITSELF]),
    refuses('tight bearer', 'an account may refuse bearers'),
    refuses('expired', 'claims that have ended are refused'),
    refuses('early', 'claims that have not begun are refused'),
    refuses('revoked', 'a revoked user is refused'),
    refuses('of an expired account', 'users of an account whose claims have ended are refused'),
    session('a signing key of the account may sign users', ['by signing key', ...HEARS_ITSELF]),
    refuses('by another account', 'another account may not sign users of this one'),
    refuses('of no account', 'an account that the operator has not signed has no users'),
    session('permissions of the account hold for users without their own', [
      'plain',
      'PUB default 0\n\nPUB other 0\n\n',
      publishDenied('other'),
    ]),
    ownSession('users may be limited to no subscriptions', 'the reference server sends the error twice', [
      'silent',
      'SUB x 1\n',
      "-ERR 'maximum subscriptions exceeded'\n",
    ]),
    session('users may be limited to small messages', [
      'small',
      'PUB x 5\nhello\n',
      "-ERR 'Maximum Payload Violation'\n",
    ]),
    session(
      'accounts limit connections and subscriptions',
      ['tight', 'SUB x 1\nSUB y 2\n', "-ERR 'maximum subscriptions exceeded'\n"],
      ['tight/2', '', "-ERR 'maximum account active connections exceeded'\n"],
    ),
    session('users may be bound to networks', ['local', ...HEARS_ITSELF]),
    refuses('remote', 'a user of another network is refused'),
    refuses('web', 'a user of other kinds of connections is refused'),
    session('users may be bound to times of day', ['always', ...HEARS_ITSELF]),
    session('the scope of a signing key holds for its users, with their names and tags', [
      'scoped',
      'PUB own.scoped 0\n\nPUB of.red 0\n\nPUB of.blue 0\n\nPUB in.A 0\n\nPUB of.green 0\n\nPUB own.other 0\n\n',
      publishDenied('of.green') + publishDenied('own.other'),
    ]),
    refuses('too free', 'who is under a scope may say nothing about its own limits'),
    session(
      'a service is imported under another name',
      ['open', 'SUB help.* 1\n', ''],
      ['other', 'SUB _INBOX.r 1\nPUB ask _INBOX.r 1\n?\n', ''],
      ['open', '', /^HMSG help\.me 1 _R_\./],
    ),
    session(
      'messages are imported under another name',
      ['other', 'SUB from.a.> 1\n', ''],
      ['open', 'PUB news.today 2\nhi\n', ''],
      ['other', '', 'MSG from.a.today 1 2\nhi\n'],
    ),
    session(
      'what needs an activation is imported with it, and not without',
      ['open', 'SUB guarded.> 1\n', ''],
      ['other', 'SUB _INBOX.r 1\nPUB guarded.one _INBOX.r 1\n?\n', ''],
      ['open', '', /^HMSG guarded\.one 1 _R_\./],
      ['other', 'PUB untold _INBOX.r 1\n?\n', /^HMSG _INBOX\.r 1 \d+ \d+\nNATS\/1\.0 503\n/],
    ),
    session('a client may ask who it is', [
      'open',
      'SUB _INBOX.r 1\nPUB $SYS.REQ.USER.INFO _INBOX.r 0\n\n',
      new RegExp(`"user":"${users.get('open')!.key.getPublicKey()}","account":"${key(a)}"`),
    ]),
  ],
  credentials,
);
