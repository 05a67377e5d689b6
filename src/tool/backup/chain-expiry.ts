/** The option `--keep`. It alone deletes chains, and only on the proof that a newer one was read whole in this run. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Context } from '../context.ts';
import { describe, UsageError } from '../failure.ts';
import { duration } from '../parameters/index.ts';
import { chainsOf, finishRenames, type RetiredChain } from './chains.ts';
import { chainFilesIn, holdsChainFiles, isUnfinished, readBackup, removeIfEmpty } from './chain-files.ts';
import { confirmLock, withChainLock } from './lock.ts';
import { rereadAll } from './chain-rereading.ts';

export const KEEP = duration('Delete the chains that were retired longer ago than this (default: keep all)', {
  placeholder: 'AGE',
});

/** @throws {UsageError} */
export function checkKeep({
  keep,
  incremental,
}: {
  readonly keep: number | undefined;
  readonly incremental: boolean;
}): void {
  if (keep !== undefined && !incremental) throw new UsageError('--keep needs --incremental');
  if (keep !== undefined && keep < 0) throw new UsageError('--keep must not be negative');
}

/** The proof that every file of a chain was read, and is intact. Only `read` can make one. */
class WholeChain {
  readonly #older: readonly RetiredChain[];

  private constructor(older: readonly RetiredChain[]) {
    this.#older = older;
  }

  /** Reads the last of a stream's `chains`. @throws if a file is missing, damaged or unreadable */
  static async read(chains: readonly RetiredChain[], context: Context): Promise<WholeChain> {
    const { directory } = chains.at(-1)!;
    await rereadAll(directory, await readBackup(directory), context);
    return new WholeChain(chains.slice(0, -1));
  }

  get older(): readonly RetiredChain[] {
    return this.#older;
  }
}

/**
 * Deletes a stream's chains that were retired before `limitMs`. The newest chain that is whole stays, however old it
 * is, and so do all after it. Resolves with the problem if a chain that it had to read was damaged or unreadable.
 */
export function applyKeep(directory: string, limitMs: number, context: Context): Promise<string | undefined> {
  return withChainLock(directory, async () => {
    await finishRenames(directory);
    const chains: RetiredChain[] = [];
    for (const chain of (await chainsOf(directory)).retired) {
      // The directory of a deleted chain stays if a user has put files there.
      if ((await chainFilesIn(chain.directory)).length > 0) chains.push(chain);
      else await removeIfEmpty(chain.directory);
    }
    if ((await holdsChainFiles(directory)) && !(await isUnfinished(directory)))
      chains.push({ directory, endMs: Infinity });
    let problem: string | undefined;
    for (; chains.length > 1 && chains[0]!.endMs < limitMs; chains.pop()) {
      const proof = await WholeChain.read(chains, context).catch(describe);
      if (proof instanceof WholeChain) {
        await deleteChains(proof, limitMs, context);
        break;
      }
      problem ??= `--keep spares the chain before ${chains.at(-1)!.directory}: ${proof}`;
    }
    return problem;
  });
}

/** Deletes the chains that are older than the whole one, and were retired before `limitMs`. */
async function deleteChains(proof: WholeChain, limitMs: number, context: Context): Promise<void> {
  for (const { directory } of proof.older.filter(({ endMs }) => endMs < limitMs)) {
    await confirmLock(directory);
    // `backup.json` goes first. Without it, a chain that is half deleted doesn't pass for a backup.
    for (const file of await chainFilesIn(directory)) await rm(join(directory, file));
    await removeIfEmpty(directory);
    context.note(`Deleted ${directory}.`);
  }
}

/**
 * Applies `--keep` before a run, because on a full volume the run would fail. Resolves with false if it has met a
 * problem. The run must then read all of its chain, so that it doesn't add to a damaged one.
 */
export async function makeRoom(directory: string, limitMs: number, context: Context): Promise<boolean> {
  try {
    return (await applyKeep(directory, limitMs, context)) === undefined;
  } catch (error) {
    context.note(`Could not make room beside ${directory}: ${describe(error)}`);
    return false;
  }
}
