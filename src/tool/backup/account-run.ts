/** One account's part in a run: it lists the streams, saves them on demand, writes the manifest, and applies `--keep`. */
import { rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { StreamInfo } from '@nats-io/jetstream';
import type { Context } from '../context.ts';
import { AdvisedError, apiCode, isVolumeFull, STREAM_NOT_FOUND } from '../failure.ts';
import { mapConcurrently } from '../map-concurrently.ts';
import { backUp, type BackupOptions } from './stream-backup.ts';
import { finishRenames, retire, streamChainsIn, type Chains } from './chains.ts';
import { discardUnfinished, holdsBackup, isDamage, isUnfinished, readListing, type BackupPart } from './chain-files.ts';
import { applyKeep, makeRoom } from './chain-expiry.ts';
import { withChainLock } from './lock.ts';
import {
  entryOf,
  manifestsIn,
  readManifest,
  writeManifest,
  type Manifest,
  type ManifestCopies,
  type ManifestEntry,
} from './run-manifest.ts';
import { streamInfo } from '../streams/configure.ts';
import { noteLeftFolders } from '../restore/stream-steps.ts';
import { noteUnfinished } from '../streams/unfinished-work.ts';
import type { SavedAccount } from './saving-order.ts';
import type { AccountReport } from './stream-outcomes.ts';

export type AccountJob = Omit<BackupOptions, 'consumers' | 'rereads' | 'run'> & {
  readonly keep: number | undefined;
  readonly readAll: boolean;
};

const ADVICE_FOR_DOUBT = 'Run the backup again while no dead letters are redriven.';

/** The caller holds the lock of the directory. */
export class AccountRun implements SavedAccount {
  readonly context: Context;
  readonly job: AccountJob;
  streams: readonly StreamInfo[] = [];
  /** The ID of the last run that has finished. */
  follows: string | undefined;
  readonly #report: AccountReport;
  readonly #saved = new Map<string, ManifestEntry>();
  readonly #retired: string[] = [];
  /** The streams whose chains must be read whole. */
  #doubted: readonly string[] = [];

  constructor(job: AccountJob, report: AccountReport, context: Context) {
    this.job = job;
    this.#report = report;
    this.context = context;
  }

  /** Finds the streams, retires the chains of those that are gone, and makes room. */
  async prepare(): Promise<this> {
    const { context, job } = this;
    const { directory, keep } = job;
    const all = await streamChainsIn(directory);
    const [last] = await manifestsIn(all);
    this.follows = last?.id;
    const listed = await (await context.api()).list<string>('STREAM.NAMES', 'streams');
    // A list in pages can skip a stream while others are deleted, so each one with a backup is asked for by name.
    const infos = await mapConcurrently([...new Set([...listed, ...(job.incremental ? all.keys() : [])])], (name) =>
      this.#report.attempt(name, () => infoOrRetire(name, directory, this.#retired, context)),
    );
    this.streams = infos.filter((info) => info !== undefined);
    noteUnfinished(this.streams, context);
    await noteLeftFolders(directory, context);
    if (keep === undefined) return this;
    if (this.streams.length === 0) context.note('The account has no streams, so --keep deletes nothing.');
    else this.#doubted = await makeRoomForAll(directory, await limitBefore(last, keep), this.#report, context);
    return this;
  }

  /** False if the account has no streams. */
  get isUsed(): boolean {
    return this.streams.length + this.#report.failed.size > 0;
  }

  /** Resolves with the last part of the stream's chain. Undefined: the backup has failed. */
  async save(info: StreamInfo, id: string, isRepeated: boolean): Promise<BackupPart | undefined> {
    const stream = info.config.name;
    const options: BackupOptions = {
      ...this.job,
      directory: join(this.job.directory, stream),
      run: { id, follows: this.follows },
      consumers: true,
      rereads: this.job.readAll || this.#doubted.includes(stream) ? 'all' : 'share',
      ...(isRepeated && { incremental: true, check: false, rereads: 'nothing' }),
    };
    this.#saved.delete(stream);
    const result = await this.#report.attempt(stream, () => backUp(info, options, this.context));
    if (result === undefined) return undefined;
    this.#saved.set(stream, entryOf(stream, result.backup));
    this.#report.succeed(stream, result.messages);
    if (result.problem !== undefined) this.#report.fail(stream, result.problem);
    return result.backup.parts.at(-1);
  }

  doubt(stream: string, doubt: string): void {
    this.#saved.set(stream, { ...this.#saved.get(stream)!, doubt });
  }

  /** Writes the manifest. */
  async finish(run: Pick<Manifest, 'id' | 'time' | 'accounts'>, confirmLock: () => Promise<void>): Promise<this> {
    const { directory, account } = this.job;
    const saved = this.#saved;
    const failed = [...this.#report.failed].flatMap(([stream, error]) => (saved.has(stream) ? [] : { stream, error }));
    const changed = saved.size > 0 ? [...saved.keys()].map((name) => join(directory, name)) : this.#retired;
    const write = async (): Promise<void> => {
      await confirmLock();
      await writeManifest({ ...run, account, streams: [...saved.values()], failed }, changed);
    };
    await write().catch(async (error: unknown) => {
      if (!isVolumeFull(error) || !(await this.#applyKeep())) throw error;
      await write();
    });
    return this;
  }

  /** Call it after all accounts have their manifests. */
  async end(): Promise<void> {
    await this.#applyKeep();
    // These chains are intact, so their failure must not hold up --keep.
    for (const { stream, doubt } of this.#saved.values()) {
      if (doubt !== undefined) this.#report.fail(stream, new AdvisedError(doubt, ADVICE_FOR_DOUBT));
    }
  }

  /** Resolves with false if this run deletes nothing. */
  async #applyKeep(): Promise<boolean> {
    const { directory, keep } = this.job;
    if (keep === undefined || this.streams.length === 0) return false;
    await keepOnly(directory, Date.now() - keep, this.#report, this.context);
    return true;
  }
}

/**
 * Undefined: the stream no longer exists. Its chain then ends, so that a restore doesn't bring it back unasked, and the
 * chain's new directory is added to `retired`.
 */
async function infoOrRetire(
  stream: string,
  parent: string,
  retired: string[],
  context: Context,
): Promise<StreamInfo | undefined> {
  const directory = join(parent, stream);
  // Not every name of a directory can be part of a subject.
  if (/[\s*>]/.test(stream)) return undefined;
  try {
    return await streamInfo(await context.api(), stream);
  } catch (error) {
    if (apiCode(error) !== STREAM_NOT_FOUND) throw error;
  }
  await withChainLock(directory, async () => {
    await finishRenames(directory);
    if (await isUnfinished(directory)) await discardUnfinished(directory);
    if (!(await holdsBackup(directory))) {
      // A first backup that failed has left its directory empty. Any other is not ours, and stays.
      await rmdir(directory).catch(() => undefined);
      return;
    }
    // A user may keep the backup of a single stream here under another name.
    const listing = await readListing(directory).catch((error: unknown) => {
      if (!isDamage(error)) throw error;
    });
    if (listing && listing.backup.parts[0].config.name !== stream) return;
    retired.push(await retire(directory, Date.now()));
    context.note(`${stream} no longer exists; kept its backup as ${retired.at(-1)!}`);
  });
  return undefined;
}

/** Until this run has finished, `--keep` spares the chains of the last one that has. A killed run may have retired them. */
async function limitBefore(last: ManifestCopies | undefined, keepMs: number): Promise<number> {
  const manifest = last && (await readManifest(last).catch(() => undefined));
  return Math.min(Date.now() - keepMs, manifest === undefined ? Infinity : Date.parse(manifest.time));
}

/** Returns the chains of the streams for which `--keep` has work. Those of a stream that has failed are left alone. */
async function expiredIn(directory: string, limitMs: number, { failed }: AccountReport): Promise<[string, Chains][]> {
  const all = [...(await streamChainsIn(directory))];
  return all.filter(([name, { retired }]) => !failed.has(name) && retired.some(({ endMs }) => endMs < limitMs));
}

/** Resolves with the streams in whose chains it has met a problem. */
async function makeRoomForAll(
  directory: string,
  limitMs: number,
  report: AccountReport,
  context: Context,
): Promise<string[]> {
  const doubted: string[] = [];
  for (const [name, chains] of await expiredIn(directory, limitMs, report))
    if (!(await makeRoom(chains.directory, limitMs, context))) doubted.push(name);
  return doubted;
}

async function keepOnly(directory: string, limitMs: number, report: AccountReport, context: Context): Promise<void> {
  for (const [name, chains] of await expiredIn(directory, limitMs, report)) {
    await report.attempt(name, async () => {
      const problem = await applyKeep(chains.directory, limitMs, context);
      if (problem !== undefined) throw new AdvisedError(problem, 'If that chain stays unusable, delete its directory.');
      const last = chains.retired.at(-1)!.directory;
      if (!(await holdsBackup(chains.directory)) && (await holdsBackup(last)))
        context.note(`${name} no longer exists. Its last chain stays until you delete ${last}`);
    });
  }
}
