/**
 * Reads and writes saved contexts: connection settings under a name. They are stored in the files of the `nats` tool,
 * so both programs see the same contexts. Fields that this program does not know are kept.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { isObject } from '../../base/text/json-fields.ts';
import { decodeText } from '../../base/text/text-encoding.ts';
import { ToolError } from '../failure.ts';
import { parseJson } from '../json-text.ts';
import { wholeText } from '../whole-text.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface SavedContext {
  readonly description?: string;
  readonly url?: string;
  readonly user?: string;
  readonly password?: string;
  readonly token?: string;
  readonly creds?: string;
  readonly nkey?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly ca?: string;
  readonly tls_first?: boolean;
  readonly jetstream_domain?: string;
  readonly jetstream_api_prefix?: string;
  readonly inbox_prefix?: string;
}

const SUFFIX = '.json';
/** File mode of contexts, which may contain passwords. */
const OWNER_ONLY = 0o600;

export class SavedContexts {
  readonly #directory: string;
  readonly #selection: string;
  /** File with the name of the previously selected context. */
  readonly #previous: string;

  constructor(env: Environment) {
    const configuration = env['XDG_CONFIG_HOME'] ?? join(env['HOME'] ?? homedir(), '.config');
    this.#directory = join(configuration, 'nats', 'context');
    this.#selection = join(configuration, 'nats', 'context.txt');
    this.#previous = join(configuration, 'nats', 'previous-context.txt');
  }

  /** @throws {ToolError} if it does not exist or can't be read */
  read(name: string): SavedContext {
    const text = wholeText(this.#bytesOf(name), this.#path(name));
    const fields = parseJson(text, this.#path(name));
    if (!isObject(fields)) throw new ToolError(`${this.#path(name)} is not a JSON object`);
    // The `nats` tool writes empty fields for settings that were not given.
    return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ''));
  }

  /** For a listing, in which an unreadable character does no harm, and one broken file must not hide the others. */
  readForDisplay(name: string): SavedContext {
    try {
      return JSON.parse(decodeText(this.#bytesOf(name))) as SavedContext;
    } catch {
      return { description: '(unreadable)' };
    }
  }

  write(name: string, context: SavedContext): void {
    mkdirSync(this.#directory, { recursive: true });
    writeFileSync(this.#path(name), `${JSON.stringify(context, null, 2)}\n`, { mode: OWNER_ONLY });
  }

  /** Returns the names, sorted. */
  names(): readonly string[] {
    const files = withoutMissing(() => readdirSync(this.#directory), []);
    return files.flatMap((file) => (file.endsWith(SUFFIX) ? file.slice(0, -SUFFIX.length) : [])).sort();
  }

  /** Name of the context that is used if no other is given. */
  selected(): string | undefined {
    return nameIn(this.#selection);
  }

  /** Name of the previously selected context. Undefined: there was none, or it was removed. */
  previous(): string | undefined {
    const name = nameIn(this.#previous);
    return name !== undefined && this.names().includes(name) ? name : undefined;
  }

  /** Selects a context. Undefined: selects none. */
  select(name: string | undefined): void {
    if (name !== undefined) this.read(name);
    const before = this.selected();
    if (before !== undefined && before !== name) writeFileSync(this.#previous, before);
    if (name === undefined) rmSync(this.#selection, { force: true });
    else writeFileSync(this.#selection, name);
  }

  /** Path of the file with its settings, for an editor. */
  pathOf(name: string): string {
    this.#bytesOf(name);
    return this.#path(name);
  }

  remove(name: string): void {
    this.#bytesOf(name);
    rmSync(this.#path(name));
    if (this.selected() === name) this.select(undefined);
  }

  /** @throws {ToolError} if it does not exist */
  #bytesOf(name: string): Buffer {
    try {
      return readFileSync(this.#path(name));
    } catch (error) {
      throw new ToolError(`no context is called ${name}; "millrace context ls" lists them`, { cause: error });
    }
  }

  #path(name: string): string {
    return join(this.#directory, `${name}${SUFFIX}`);
  }
}

function nameIn(path: string): string | undefined {
  const name = withoutMissing(() => decodeText(readFileSync(path)).trim(), '');
  return name === '' ? undefined : name;
}

function withoutMissing<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return otherwise;
    throw error;
  }
}
