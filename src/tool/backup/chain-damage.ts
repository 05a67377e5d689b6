/** Checks the files of a backup before it is restored, and finds the latest run that is intact. */
import { join } from 'node:path';
import { describe } from '../failure.ts';
import { runsOf, timeOf, type Chains, type Run } from './chains.ts';
import { checkFile, isDamage, readListing } from './chain-files.ts';

/** For each file that was read: its damage, or undefined. Runs of one chain share most of their files. */
export type Findings = Map<string, string | undefined>;

export async function lastWholeRun(chains: Chains, atMs: number): Promise<Run | undefined> {
  const findings: Findings = new Map();
  for (const { directory } of [chains, ...chains.retired.toReversed()]) {
    const listing = await readListing(directory).catch(describeDamage);
    if (typeof listing === 'string') continue;
    for (const run of runsOf(directory, listing.backup).reverse())
      if (Date.parse(timeOf(run)) <= atMs && (await damageOf(run, findings)) === undefined) return run;
  }
  return undefined;
}

/** Names the first file that is missing, or whose checksum is wrong. @throws if one can't be read */
export async function damageOf(
  { directory, backup: { parts } }: Run,
  findings: Findings = new Map(),
): Promise<string | undefined> {
  const { live } = parts.at(-1)!;
  for (const file of [...parts, ...(live === undefined ? [] : [live])]) {
    const path = join(directory, file.file);
    if (!findings.has(path)) findings.set(path, await checkFile(directory, file).then(() => undefined, describeDamage));
    if (findings.get(path) !== undefined) return findings.get(path);
  }
  return undefined;
}

/** @throws the error, unless it shows damage */
function describeDamage(error: unknown): string {
  if (!isDamage(error)) throw error;
  return describe(error);
}
