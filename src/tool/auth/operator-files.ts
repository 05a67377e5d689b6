/**
 * Reads and writes an operator's directory: its keys, its accounts, the credentials of users, and `auth.conf`, which
 * servers include to trust the operator. All files except `auth.conf` are secret.
 */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceDurably } from '../../base/files/durable-files.ts';
import { systemFiles } from '../../base/platform/system-files.ts';
import { ToolError } from '../failure.ts';
import { parseJson } from '../json-text.ts';

const OWNER_ONLY = { mode: 0o600 } as const;
const OPERATOR = 'operator.json';
const ACCOUNTS = 'accounts';
const CREDENTIALS = 'credentials';
export const CONFIGURATION = 'auth.conf';
export const SYSTEM_ACCOUNT = 'SYS';

/** A key pair, and the signed JWT of its operator or account. */
export interface SigningIdentity {
  readonly name: string;
  readonly public: string;
  readonly seed: string;
  readonly jwt: string;
}

export class OperatorFiles {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** @throws {ToolError} if the directory already has an operator */
  async create(operator: SigningIdentity): Promise<void> {
    await mkdir(join(this.#directory, ACCOUNTS), { recursive: true });
    await mkdir(join(this.#directory, CREDENTIALS), { recursive: true });
    await this.#writeNew(OPERATOR, operator, `${this.#directory} has an operator already`);
  }

  /** @throws {ToolError} if it does not exist */
  async operator(): Promise<SigningIdentity> {
    return this.#read(OPERATOR, `${this.#directory} has no operator; "millrace auth init" makes one`);
  }

  /** @throws {ToolError} if an account of this name exists */
  async addAccount(account: SigningIdentity): Promise<void> {
    await this.#writeNew(join(ACCOUNTS, `${account.name}.json`), account, `account ${account.name} exists already`);
  }

  /** @throws {ToolError} if it does not exist */
  async account(name: string): Promise<SigningIdentity> {
    return this.#read(join(ACCOUNTS, `${name}.json`), `there is no account ${name}`);
  }

  /** Sorted by name. */
  async accounts(): Promise<readonly SigningIdentity[]> {
    const files = (await readdir(join(this.#directory, ACCOUNTS))).filter((file) => file.endsWith('.json')).sort();
    return Promise.all(files.map((file) => this.account(file.slice(0, -'.json'.length))));
  }

  /** Writes credentials, replacing those of a user with the same name. Returns the path of the file. */
  async writeCredentials(account: string, user: string, credentials: Uint8Array): Promise<string> {
    const path = join(this.#directory, CREDENTIALS, `${account}-${user}.creds`);
    await writeFile(path, credentials, OWNER_ONLY);
    return path;
  }

  /** Writes `auth.conf` for the current accounts. Returns its path. */
  async writeConfiguration(): Promise<string> {
    const { jwt } = await this.operator();
    const accounts = await this.accounts();
    const preload = accounts.map((account) => `  # ${account.name}\n  ${account.public}: ${account.jwt}\n`);
    const path = join(this.#directory, CONFIGURATION);
    const text = `operator: ${jwt}\nresolver: MEMORY\nresolver_preload {\n${preload.join('')}}\n`;
    await replaceDurably(systemFiles, path, Buffer.from(text));
    return path;
  }

  async #writeNew(file: string, identity: SigningIdentity, taken: string): Promise<void> {
    try {
      await writeFile(join(this.#directory, file), `${JSON.stringify(identity, null, 2)}\n`, {
        ...OWNER_ONLY,
        flag: 'wx',
      });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EEXIST') throw new ToolError(taken, { cause: error });
      throw error;
    }
  }

  async #read(file: string, missing: string): Promise<SigningIdentity> {
    try {
      const path = join(this.#directory, file);
      return parseJson(await readFile(path, 'utf8'), path) as SigningIdentity;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') throw new ToolError(missing, { cause: error });
      throw error;
    }
  }
}
