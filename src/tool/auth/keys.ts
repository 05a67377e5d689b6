/**
 * The commands `auth nkey` and `auth password`, which make keys and password hashes for the users of a configuration
 * file.
 */
import { readFile } from 'node:fs/promises';
import { decodeText } from '../../base/text/text-encoding.ts';
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { describe, ToolError, UsageError } from '../failure.ts';
import { readBody } from '../messages/body.ts';
import { argument, choice, integer, optional, withDefault } from '../parameters/index.ts';
import { wholeText } from '../whole-text.ts';

const KINDS = ['user', 'account', 'operator', 'server', 'curve'] as const;

export const NKEY = command({
  summary: 'Create an nkey, or show the public key of a seed',
  details: 'The client keeps the seed, which is secret. The configuration has the public key.',
  parameters: {
    file: optional(argument('FILE', 'File with the seed whose public key is shown')),
    type: withDefault(choice('Owner of the new key', KINDS), 'user'),
  },
  examples: ['auth nkey', 'auth nkey ./user.nk', 'auth nkey --type account --json'],
  run: async ({ file, type }, context) => {
    const nkeys = await import('@nats-io/nkeys');
    if (file !== undefined) {
      const seed = new TextEncoder().encode(decodeText(await readFile(file)).trim());
      const pair = readSeed(seed, file, nkeys);
      await context.output.document({ public: pair.getPublicKey() }, () => `${pair.getPublicKey()}\n`);
      return;
    }
    const create = {
      user: nkeys.createUser,
      account: nkeys.createAccount,
      operator: nkeys.createOperator,
      server: nkeys.createServer,
      curve: nkeys.createCurve,
    };
    const pair = create[type]();
    const document = { seed: new TextDecoder().decode(pair.getSeed()), public: pair.getPublicKey() };
    await context.output.document(document, () => `${document.seed}\n${document.public}\n`);
  },
});

type Nkeys = typeof import('@nats-io/nkeys');

function readSeed(seed: Uint8Array, file: string, { fromSeed, fromCurveSeed }: Nkeys): ReturnType<Nkeys['fromSeed']> {
  try {
    return String.fromCharCode(...seed.subarray(0, 2)) === 'SX' ? fromCurveSeed(seed) : fromSeed(seed);
  } catch (error) {
    throw new ToolError(`${file} holds no seed of an nkey (${describe(error)})`, { cause: error });
  }
}

/** bcrypt ignores all bytes after these, so longer passwords are refused. */
const MAX_PASSWORD_BYTES = 72;
const LEAST_COST = 4;
const MAX_COST = 20;

export const PASSWORD = command({
  summary: 'Print the hash of a password, for the configuration',
  details:
    'Without PASSWORD it is read from stdin, which keeps it out of the shell history. "-" reads it from the terminal.',
  parameters: {
    given: optional(argument('PASSWORD', 'Password')),
    cost: withDefault(integer('Cost of a comparison; each step doubles it', { short: 'c' }), 11),
  },
  examples: ['auth password secret', 'auth password --cost 12'],
  run: async ({ given, cost }, context) => {
    if (cost < LEAST_COST || cost > MAX_COST) throw new UsageError(`--cost: from ${LEAST_COST} to ${MAX_COST}`);
    const plain = given !== undefined && given !== '-' ? given : await typedPassword(given, context);
    if (plain === '') throw new UsageError('PASSWORD is empty');
    if (Buffer.byteLength(plain) > MAX_PASSWORD_BYTES)
      throw new UsageError(`PASSWORD has more than ${MAX_PASSWORD_BYTES} bytes`);
    const { hash } = await import('bcryptjs');
    const hashed = await hash(plain, cost);
    await context.output.document({ hash: hashed }, () => `${hashed}\n`);
  },
});

async function typedPassword(given: string | undefined, context: Context): Promise<string> {
  const body = await readBody(context, given);
  return wholeText(Buffer.from(body), 'stdin').replace(/\r?\n$/, '');
}
