/**
 * Reads the logins with which one backup or restore reaches several accounts, and opens a connection for each. Servers,
 * trusted authorities and time limits are those of the command.
 */
import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { isObject } from '../../base/text/json-fields.ts';
import { SavedContexts, type ConnectionSettings, type Environment } from '../connection/index.ts';
import type { Context } from '../context.ts';
import { AdvisedError, describe, ToolError, UsageError } from '../failure.ts';
import { parseJson } from '../json-text.ts';
import { text } from '../parameters/index.ts';
import { wholeText } from '../whole-text.ts';
import { accountOf } from './account-names.ts';

export const LOGINS = text('JSON file with a login for each account ($MILLRACE_LOGINS)', { placeholder: 'FILE' });

const FILES = ['creds', 'nkey', 'cert', 'key'] as const;
const CREDENTIALS = ['user', 'password', 'password_env', 'token', 'token_env', 'context', ...FILES] as const;

/** Without credentials, it stands for the command's own login. */
type Entry = Readonly<Partial<Record<(typeof CREDENTIALS)[number] | 'account', string>>>;

export interface Login {
  readonly context: Context;
  /** Undefined: the server doesn't tell it. That is possible only for the command's own login. */
  readonly account: string | undefined;
}

export interface FailedLogin {
  /** Its account, or else its position in the list. */
  readonly name: string;
  readonly error: unknown;
}

export class Logins {
  /** False if the command has only its own login, and no other settings. */
  readonly isGiven: boolean;
  /** Accounts that need no backup. */
  readonly leftOut: readonly string[];
  /** Accounts that must have a login, whether or not a system login finds streams in them. */
  readonly expected: readonly string[];
  readonly #entries: readonly Entry[] | undefined;
  readonly #system: Entry | undefined;
  readonly #directory: string;
  readonly #context: Context;

  private constructor(json: unknown, file: string | undefined, context: Context) {
    const fail = (problem: string): never => {
      throw new ToolError(`${file ?? 'MILLRACE_LOGINS'}: ${problem}`);
    };
    const fieldsOf = (value: unknown, known: readonly string[], place: string): Readonly<Record<string, unknown>> => {
      if (!isObject(value)) return fail(`${place}expected a JSON object with some of ${known.join(', ')}`);
      const unknown = Object.keys(value).find((field) => !known.includes(field));
      return unknown === undefined ? value : fail(`${place}"${unknown}" is none of ${known.join(', ')}`);
    };
    const textOf = (value: unknown, name: string): string =>
      typeof value === 'string' ? value : fail(`${name}: expected a text in quotes`);
    const entryOf = (value: unknown, name: string): Entry => {
      const fields = Object.entries(fieldsOf(value, ['account', ...CREDENTIALS], `${name}: `));
      return Object.fromEntries(fields.map(([field, each]) => [field, textOf(each, `"${field}" of ${name}`)]));
    };
    const listOf = (value: unknown, field: string): readonly unknown[] =>
      Array.isArray(value) ? value : fail(`"${field}": expected a list`);
    const all = fieldsOf(json === undefined ? {} : json, ['logins', 'system', 'left_out', 'expected'], '');
    const namesIn = (field: string): string[] =>
      listOf(all[field] ?? [], field).map((each, at) => textOf(each, `entry ${at + 1} of "${field}"`));
    const { logins, system } = all;
    this.isGiven = json !== undefined;
    this.leftOut = namesIn('left_out');
    this.expected = namesIn('expected');
    this.#entries =
      logins === undefined ? undefined : listOf(logins, 'logins').map((each, at) => entryOf(each, `login ${at + 1}`));
    this.#system = system === undefined ? undefined : entryOf(system, '"system"');
    this.#directory = file === undefined ? '.' : dirname(file);
    this.#context = context;
    if (this.#entries?.length === 0) fail('"logins" is empty');
  }

  /** The variable has the name of the file, or its content. @throws {ToolError} */
  static async read(option: string | undefined, context: Context): Promise<Logins> {
    const given = option ?? (context.io.env['MILLRACE_LOGINS'] || undefined);
    if (given === undefined) return new Logins(undefined, undefined, context);
    // An error would quote a password if it took the content for a file's name.
    const file = /^\s*[[{]|"/.test(given) ? undefined : given;
    if (option !== undefined && file === undefined)
      throw new UsageError('--logins takes the name of a file; only MILLRACE_LOGINS can have its content');
    const content = file === undefined ? given : wholeText(await readFile(file), file);
    return new Logins(parseJson(content, file ?? 'MILLRACE_LOGINS'), file, context);
  }

  /** True if there is a list of logins, which takes the place of the command's own. */
  get isList(): boolean {
    return this.#entries !== undefined;
  }

  /**
   * Returns the login for a backup that records no account: the command's own, if it may be used, or else the only one.
   * @throws {ToolError} if there are several others
   */
  forUnknownAccount(): Context {
    const [first = {}, ...others] = this.#entries ?? [];
    if ([first, ...others].some(isOwn)) return this.#context;
    if (others.length === 0) return this.#contextOf(first);
    throw new AdvisedError(
      new ToolError('the backup records no account, and there are several logins'),
      'Restore it as a user of its account, without --logins or MILLRACE_LOGINS.',
    );
  }

  /** Returns a context for the system login, if there is one. @throws {ToolError} */
  system(): Context | undefined {
    return this.#system && this.#contextOf(this.#system);
  }

  /** A login of the list that fails doesn't hold up the others. @throws {ToolError} if the command's own one fails */
  async open(): Promise<{ readonly opened: readonly Login[]; readonly failed: readonly FailedLogin[] }> {
    const own = this.#context;
    if (this.#entries === undefined) return { opened: [{ context: own, account: await accountOf(own) }], failed: [] };
    const [opened, failed]: [Login[], FailedLogin[]] = [[], []];
    for (const [at, entry] of this.#entries.entries()) {
      try {
        const login = await this.#logIn(entry);
        if (!opened.some(({ account }) => account === login.account)) opened.push(login);
      } catch (error) {
        if (own.brokenOff) throw error;
        const who = `login ${at + 1}${entry.user === undefined ? '' : ` (${entry.user})`}`;
        failed.push({ name: entry.account ?? who, error: new ToolError(`cannot log in: ${describe(error)}`) });
      }
    }
    return { opened, failed };
  }

  async #logIn(entry: Entry): Promise<Login> {
    const context = this.#contextOf(entry);
    const account = (await accountOf(context)) ?? entry.account;
    if (account === undefined)
      throw new ToolError('the server doesn\'t tell its account, so the login needs "account"');
    if (account !== (entry.account ?? account)) throw new ToolError(`it belongs to the account ${account}`);
    context.label = account;
    return { context, account };
  }

  #contextOf(entry: Entry): Context {
    const { settings, io } = this.#context;
    const files = FILES.flatMap((field) =>
      entry[field] ? [[field, resolve(this.#directory, entry[field])] as const] : [],
    );
    const located = { ...entry, ...Object.fromEntries(files) };
    return this.#context.withSettings(isOwn(entry) ? settings : withCredentials(settings, located, io.env));
  }
}

function isOwn(entry: Entry): boolean {
  return CREDENTIALS.every((field) => entry[field] === undefined);
}

/** None of the command's own credentials stays, except a client certificate. @throws {ToolError} */
function withCredentials(settings: ConnectionSettings, entry: Entry, env: Environment): ConnectionSettings {
  const saved = entry.context === undefined ? {} : new SavedContexts(env).read(entry.context);
  const { user, password, token, creds, nkey, cert, key } = { ...saved, ...entry };
  const variable = (name: string | undefined): string | undefined => {
    if (name !== undefined && env[name] === undefined) throw new ToolError(`the variable ${name} is not set`);
    return name && env[name];
  };
  if ((cert === undefined) !== (key === undefined)) throw new ToolError('"cert" and "key" belong together');
  const { tls = { caFile: undefined, handshakeFirst: false, rejectUnauthorized: true } } = settings;
  return {
    ...settings,
    user,
    password: variable(entry.password_env) ?? password,
    token: variable(entry.token_env) ?? token,
    credsFile: creds,
    nkeyFile: nkey,
    ...(cert !== undefined && { tls: { ...tls, certFile: cert, keyFile: key } }),
  };
}
