/** The `auth` commands that create an operator, accounts and users. */
import { command } from '../command.ts';
import { UsageError } from '../failure.ts';
import { argument, bytes, duration, limit, nameArgument, nonEmpty, text, withDefault } from '../parameters/index.ts';
import { OperatorFiles, SYSTEM_ACCOUNT, type SigningIdentity } from './operator-files.ts';
import { permissionsOf, USER_RIGHTS } from './permissions.ts';

const DIRECTORY = nonEmpty(argument('DIRECTORY', 'Directory with the operator, its accounts and credentials'));
const ACCOUNT = nameArgument('ACCOUNT', 'Name of the account');

/** Limits of an account without options. */
const UNLIMITED = {
  subs: -1,
  data: -1,
  payload: -1,
  imports: -1,
  exports: -1,
  wildcards: true,
  conn: -1,
  leaf: -1,
} as const;
const NO_STORAGE = { mem_storage: 0, disk_storage: 0, streams: 0, consumer: 0 } as const;

type Nkeys = typeof import('@nats-io/nkeys');
type KeyPair = ReturnType<Nkeys['createUser']>;

const textOf = (seed: Uint8Array): string => new TextDecoder().decode(seed);

async function pairOf({ seed }: SigningIdentity): Promise<KeyPair> {
  const { fromSeed } = await import('@nats-io/nkeys');
  return fromSeed(new TextEncoder().encode(seed));
}

export const INIT = command({
  summary: 'Create an operator with a system account and its first user',
  details:
    'A server trusts the operator if its configuration includes auth.conf. The rest of the directory is secret: do not copy it to servers.',
  parameters: {
    directory: DIRECTORY,
    name: withDefault(text('Name of the operator', { placeholder: 'NAME' }), 'operator'),
  },
  examples: ['auth init ./auth'],
  run: async ({ directory, name }, context) => {
    const [{ encodeAccount, encodeOperator }, { createAccount, createOperator }] = await Promise.all([
      import('@nats-io/jwt'),
      import('@nats-io/nkeys'),
    ]);
    const files = new OperatorFiles(directory);
    const [key, system] = [createOperator(), createAccount()];
    const jwt = await encodeOperator(name, key, { system_account: system.getPublicKey() });
    await files.create({ name, public: key.getPublicKey(), seed: textOf(key.getSeed()), jwt });
    const claims = await encodeAccount(
      SYSTEM_ACCOUNT,
      system,
      { limits: { ...UNLIMITED, ...NO_STORAGE } },
      { signer: key },
    );
    const account = {
      name: SYSTEM_ACCOUNT,
      public: system.getPublicKey(),
      seed: textOf(system.getSeed()),
      jwt: claims,
    };
    await files.addAccount(account);
    const credentials = await createCredentials(files, account, { user: 'admin', expires: undefined, claims: {} });
    const configuration = await files.writeConfiguration();
    await context.output.document({ configuration, credentials }, () =>
      [
        `Servers trust the operator with this line in their configuration: include ${configuration}\n`,
        `The user of the system account logs in with ${credentials}\n`,
      ].join(''),
    );
  },
});

export const ADD_ACCOUNT = command({
  summary: 'Create an account',
  details: 'Servers accept it after they have reloaded auth.conf.',
  parameters: {
    directory: DIRECTORY,
    account: ACCOUNT,
    maxFiles: bytes('Most bytes that its streams may store in files'),
    maxMemory: bytes('Most bytes that its streams may store in memory'),
    maxStreams: limit('Most streams'),
    maxConsumers: limit('Most consumers of a stream'),
    maxConnections: limit('Most clients'),
  },
  examples: ['auth account ./auth SHOP --max-files 100GiB'],
  run: async (input, context) => {
    const { encodeAccount } = await import('@nats-io/jwt');
    const { createAccount } = await import('@nats-io/nkeys');
    const files = new OperatorFiles(input.directory);
    const signer = await pairOf(await files.operator());
    const key = createAccount();
    const limits = {
      ...UNLIMITED,
      conn: input.maxConnections ?? -1,
      disk_storage: input.maxFiles ?? -1,
      mem_storage: input.maxMemory ?? -1,
      streams: input.maxStreams ?? -1,
      consumer: input.maxConsumers ?? -1,
    };
    const jwt = await encodeAccount(input.account, key, { limits }, { signer });
    const identity = { name: input.account, public: key.getPublicKey(), seed: textOf(key.getSeed()), jwt };
    await files.addAccount(identity);
    const configuration = await files.writeConfiguration();
    await context.output.document(
      { account: identity.public, configuration },
      () =>
        `Created ${input.account} (${identity.public}). Servers accept it after they have reloaded ${configuration}.\n`,
    );
  },
});

export const ADD_USER = command({
  summary: 'Create a user and its credentials file',
  details:
    'Servers accept it without a reload. Without roles or rules the user may do everything in its account. The help of "auth permissions" explains roles.',
  parameters: {
    directory: DIRECTORY,
    account: ACCOUNT,
    ...USER_RIGHTS,
    expires: duration('How long the credentials are valid (default: unlimited)'),
  },
  examples: ['auth user ./auth SHOP anna', 'auth user ./auth SHOP packer --worker ORDERS.pack --expires 90d'],
  run: async ({ directory, account, expires, ...rights }, context) => {
    if (expires === 0) throw new UsageError('--expires: they would never be valid');
    const files = new OperatorFiles(directory);
    const { inboxPrefix, publish, subscribe } = permissionsOf(rights, context.options);
    const user = { user: rights.name, expires, claims: { pub: publish, sub: subscribe } };
    const credentials = await createCredentials(files, await files.account(account), user);
    const inboxes = inboxPrefix === undefined ? '' : `, and must set the inbox prefix ${inboxPrefix}`;
    await context.output.document(
      { credentials, inbox_prefix: inboxPrefix },
      () => `${rights.name} logs in with ${credentials}${inboxes}\n`,
    );
  },
});

async function createCredentials(
  files: OperatorFiles,
  account: SigningIdentity,
  { user, expires, claims }: { readonly user: string; readonly expires: number | undefined; readonly claims: object },
): Promise<string> {
  const { encodeUser, fmtCreds } = await import('@nats-io/jwt');
  const { createUser } = await import('@nats-io/nkeys');
  const key = createUser();
  const dates = expires === undefined ? {} : { exp: Math.ceil((Date.now() + expires) / 1000) };
  const jwt = await encodeUser(user, key, await pairOf(account), claims, dates);
  return files.writeCredentials(account.name, user, fmtCreds(jwt, key));
}
