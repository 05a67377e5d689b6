/**
 * Stores the signed claims of accounts as files, one for each account, under the names that the reference server and
 * its tools use. All files are read at the start and by `read`. Otherwise the claims are served from memory,
 * where each change takes effect at once, whatever the disk does.
 */
import { hash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeClaims } from '../../base/logins/nats-jwt.ts';
import { isNkey } from '../../base/logins/nkey.ts';
import { ClaimsWriter, type ClaimsWriterOptions } from './claims-writer.ts';

const SUFFIX = '.jwt';
const DELETED = '.deleted';
/** Claims contain no secrets, but show which accounts share subjects. */
const FILE_MODE = 0o600;

export class ClaimsDirectory {
  readonly #directory: string;
  /** The most accounts to store; 0 means no limit. */
  readonly #limit: number;
  /** Claims by account, the last saved at the end. */
  #jwts = new Map<string, string>();
  /** Claims of deleted accounts, kept because other servers may still send them. */
  #deleted = new Map<string, string>();
  /** The claims that each account's file had when it was last read or written. */
  #stored = new Map<string, string>();
  readonly #writer: ClaimsWriter;

  /** @throws errors of the file system */
  constructor(directory: string, limit: number, { runtime, logger }: Omit<ClaimsWriterOptions, 'write'>) {
    this.#writer = new ClaimsWriter({ runtime, logger, write: (account) => this.#write(account) });
    this.#directory = directory;
    this.#limit = limit;
    mkdirSync(directory, { recursive: true });
    this.read();
  }

  /**
   * Reads all files again. A change that they don't have yet stays in force, unless its file was replaced by one
   * with newer claims. @throws errors of the file system
   */
  read(): void {
    const read = { [SUFFIX]: new Map<string, string>(), [SUFFIX + DELETED]: new Map<string, string>() };
    for (const file of readdirSync(this.#directory).sort()) {
      const [account = '', ...rest] = file.split('.');
      const into = read[`.${rest.join('.')}`];
      if (into === undefined || !isNkey('account', account)) continue;
      into.set(account, readFileSync(join(this.#directory, file), 'utf8').trim());
    }
    const before = this.#stored;
    this.#stored = new Map(read[SUFFIX]);
    for (const account of this.#writer.unwritten()) {
      const [stored, changed] = [this.#stored.get(account), this.#jwts.get(account) ?? this.#deleted.get(account)];
      const isReplaced = stored !== undefined && stored !== before.get(account);
      if (isReplaced && changed !== undefined && isNewer(stored, changed)) continue;
      copyEntry(account, { from: this.#jwts, to: read[SUFFIX] });
      copyEntry(account, { from: this.#deleted, to: read[SUFFIX + DELETED]! });
    }
    this.#jwts = read[SUFFIX]!;
    this.#deleted = read[SUFFIX + DELETED]!;
  }

  get(account: string): string | undefined {
    return this.#jwts.get(account);
  }

  wasDeleted(account: string, jwt: string): boolean {
    return this.#deleted.get(account) === jwt;
  }

  hasCapacityFor(account: string): boolean {
    return this.#limit <= 0 || this.#jwts.size < this.#limit || this.#jwts.has(account);
  }

  accounts(): readonly string[] {
    return [...this.#jwts.keys()];
  }

  entries(): readonly (readonly [account: string, jwt: string])[] {
    return [...this.#jwts];
  }

  /** The digests of all claims, combined by exclusive or. Two directories with the same claims have the same digest. */
  digest(): Buffer {
    const sum = Buffer.alloc(32);
    for (const jwt of this.#jwts.values()) {
      const digest = hash('sha256', jwt, 'buffer');
      for (let i = 0; i < sum.length; i++) sum[i]! ^= digest[i]!;
    }
    return sum;
  }

  /** Resolves with true when the file is stored, or with false if that has to wait for a sick disk. */
  save(account: string, jwt: string): Promise<boolean> {
    this.#jwts.delete(account);
    this.#jwts.set(account, jwt);
    this.#deleted.delete(account);
    return this.#writer.changed(account);
  }

  /** Deletes the file if `forever` is set; otherwise renames it. Resolves like `save`. */
  delete(account: string, { forever }: { readonly forever: boolean }): Promise<boolean> {
    const jwt = this.#jwts.get(account);
    // A file that was added since the last `read` may be the only copy of its claims.
    if (jwt === undefined && !this.#writer.isUnwritten(account)) return Promise.resolve(true);
    this.#jwts.delete(account);
    if (forever) this.#deleted.delete(account);
    else if (jwt !== undefined) this.#deleted.set(account, jwt);
    return this.#writer.changed(account);
  }

  stop(): void {
    this.#writer.stop();
  }

  async #write(account: string): Promise<void> {
    const path = join(this.#directory, account + SUFFIX);
    const [jwt, deleted] = [this.#jwts.get(account), this.#deleted.get(account)];
    if (jwt !== undefined) await replaceFile(path, jwt);
    else if (deleted === undefined) await rm(path, { force: true });
    else await markDeleted(path, deleted);
    if (jwt === undefined) this.#stored.delete(account);
    else this.#stored.set(account, jwt);
  }
}

/** True if the claims `jwt` must replace the `known` ones. */
export function isNewer(jwt: string, known: string | undefined): boolean {
  if (known === undefined) return true;
  const [own, other] = [decodeClaims(jwt), decodeClaims(known)];
  return own.ok && (!other.ok || own.claims.issuedAt > other.claims.issuedAt);
}

async function replaceFile(path: string, jwt: string): Promise<void> {
  await writeFile(`${path}.new`, jwt, { mode: FILE_MODE, flush: true });
  await rename(`${path}.new`, path);
}

async function markDeleted(path: string, jwt: string): Promise<void> {
  // Renaming works on a full disk too. But the file may be missing or outdated, if an earlier write has failed.
  await rename(path, path + DELETED).catch(ignoreMissing);
  const stored = await readFile(path + DELETED, 'utf8').catch(ignoreMissing);
  if (stored?.trim() !== jwt) await replaceFile(path + DELETED, jwt);
}

function ignoreMissing(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
}

function copyEntry(account: string, { from, to }: Record<'from' | 'to', Map<string, string>>): void {
  const jwt = from.get(account);
  if (jwt === undefined) to.delete(account);
  else to.set(account, jwt);
}
