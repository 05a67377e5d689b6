/**
 * Decides what each tier runs of a test file: how many seeds of a random test, and which of its slow tests.
 * `SIM_SEED=n` runs only that seed, and `SIM_SEEDS=n` (or `SEEDS=n`) the first n.
 */
import assert from 'node:assert/strict';
import { crc32c } from '../../src/base/bytes/checksum.ts';

/** 1: before a commit. 2: before a merge. 3: every night. Each tier includes the lower ones. */
export type Tier = 1 | 2 | 3;

/** The environment variable in which test/run.ts names the tier. */
export const TIER_VARIABLE = 'TEST_TIER';
const SAMPLE_SHARE = 1 / 20;
const MERGE_SHARE = 1 / 5;

interface ByTier<T> {
  readonly sample?: T;
  readonly merge?: T;
  readonly all: T;
}

/** Returns `sample` in the first tier, `merge` in the second and `all` in the third. A missing one is like the next. */
export function byTier<T>({ all, merge = all, sample = merge }: ByTier<T>): T {
  return [sample, merge, all][Number(process.env[TIER_VARIABLE] ?? 2) - 1]!;
}

/** The options for a single test that belongs to a higher tier than its file. */
export const SECOND_TIER = { skip: byTier<string | false>({ sample: 'in the second tier', all: false }) };
export const THIRD_TIER = {
  skip: byTier<string | false>({ merge: 'in the third tier', all: false }),
};

/** The first of each `every` items in the first tier, and otherwise all. */
export function sampleOf<T>(items: readonly T[], every: number): readonly T[] {
  return byTier({ sample: items.filter((_, at) => at % every === 0), all: items });
}

/** In the first tier, true for about one of `every` titles, and the same ones in each run. Otherwise always true. */
export function isInSample(title: string, every: number): boolean {
  return byTier({ sample: crc32c(Buffer.from(title)) % every === 0, all: true });
}

/** How many of `count` seeds, or runs of a property, belong to this tier. */
export function sampleCount(count: number): number {
  return Math.ceil(count * byTier({ sample: SAMPLE_SHARE, merge: MERGE_SHARE, all: 1 }));
}

/** The seeds 1..count, or a sample of them. */
export function seedsUpTo(count: number): number[] {
  const { SIM_SEED: only, SIM_SEEDS, SEEDS } = process.env;
  if (only !== undefined) return [Number(only)];
  const length = Number(SIM_SEEDS ?? SEEDS ?? sampleCount(count));
  return Array.from({ length }, (_, at) => at + 1);
}

/**
 * Tries the seeds from 1 on, and resolves with the first one that `shows` what the test looks for. Any change of the
 * server changes what each seed does, so choose `most` far above the number that the search usually needs.
 */
export async function searchSeeds(most: number, shows: (seed: number) => Promise<boolean> | boolean): Promise<number> {
  for (let seed = 1; seed <= most; seed++) if (await shows(seed)) return seed;
  assert.fail(`none of ${most} seeds has shown it`);
}
