/** Users in the configuration that log in with a key. */
import { createUser } from '@nats-io/nkeys';
import { type Credentials, runSessions, session } from './session-scenarios.ts';

const [one, limited, web, stranger] = [createUser(), createUser(), createUser(), createUser()];
const KEYS = { one, limited, web, stranger };

const CONFIG = `
accounts {
  A { users: [
    { nkey: ${one.getPublicKey()} }
    { nkey: ${limited.getPublicKey()}, permissions { publish: "allowed" } }
    { nkey: ${web.getPublicKey()}, allowed_connection_types: [WEBSOCKET] }
    { user: named, password: named } ] }
}`;

function signed(key: keyof typeof KEYS, text: string): Buffer {
  return Buffer.from(KEYS[key].sign(Buffer.from(text)));
}

/** Returns the credentials for a client named `KEY[ how]`. */
const credentials: Credentials = (client, nonce) => {
  if (client === 'named') return { user: client, pass: client };
  const [key, how] = client.split(' ') as [keyof typeof KEYS, string | undefined];
  const nkey = KEYS[key].getPublicKey();
  switch (how) {
    case undefined:
      return { nkey, sig: signed(key, nonce).toString('base64url') };
    case 'padded':
      return { nkey, sig: signed(key, nonce).toString('base64') };
    case 'unsigned':
      return { nkey };
    case 'bytes':
      return { nkey, sig: Buffer.from(KEYS[key].sign(Buffer.from(nonce, 'base64url'))).toString('base64url') };
    default:
      return { nkey, sig: signed(key, 'an older nonce').toString('base64url') };
  }
};

const HEARS_ITSELF = ['SUB a 1\nPUB a 2\nhi\n', 'MSG a 1 2\nhi\n'] as const;
const REFUSED = "-ERR 'Authorization Violation'\n";

runSessions(
  'users with keys',
  CONFIG,
  [
    session('who signs the nonce is let in', ['one', ...HEARS_ITSELF]),
    session('a signature may be padded base64', ['one padded', ...HEARS_ITSELF]),
    session('users with passwords go on beside them', ['named', ...HEARS_ITSELF]),
    session('who names a key without a signature is refused', ['one unsigned', '', REFUSED]),
    session('a signature of another nonce is refused', ['one replayed', '', REFUSED]),
    session('the text of the nonce is signed, not the bytes behind it', ['one bytes', '', REFUSED]),
    session('a key that is not configured is refused', ['stranger', '', REFUSED]),
    session('a key may be restricted to other kinds of connections', ['web', '', REFUSED]),
    session('permissions hold for keys', [
      'limited',
      'PUB other 0\n\n',
      '-ERR \'Permissions Violation for Publish to "other"\'\n',
    ]),
  ],
  credentials,
);

runSessions(
  'a user with a key for clients without credentials',
  `accounts { A { users: [{ nkey: ${one.getPublicKey()} }] }, B { users: [{ user: named, password: named }] } }
no_auth_user: ${one.getPublicKey()}`,
  [
    session(
      'clients without credentials are that user',
      ['-', 'SUB a 1\n', ''],
      ['one', 'PUB a 0\n\n', ''],
      ['-', '', 'MSG a 1 0\n\n'],
    ),
  ],
  (client, nonce) => (client === '-' ? {} : credentials(client, nonce)),
);
