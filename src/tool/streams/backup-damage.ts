/** Checks the files of a backup before it is restored. If one is damaged, it names the latest run that is intact. */
import { join } from 'node:path';
import { AdvisedError, describe } from '../failure.ts';
import { restoreCommand, runAt, runsOf, timeOf, type Chains, type Run } from './backup-chains.ts';
import { checkFile, holdsChainFiles, isDamage, readListing } from './backup-files.ts';

/** For each file that was read: its damage, or undefined. Runs of one chain share most of their files. */
type Findings = Map<string, string | undefined>;

/** Finds the last run before `at`, or the newest. Undefined: all are later. @throws {ToolError} if its record is damaged */
export async function runToRestore(chains: Chains, at: string | undefined): Promise<Run | undefined> {
  const atMs = at === undefined ? Infinity : Date.parse(at);
  try {
    return await runAt(chains, atMs);
  } catch (error) {
    if (!isDamage(error) || (chains.retired.length === 0 && !(await holdsChainFiles(chains.directory)))) throw error;
    throw new AdvisedError(error, await adviceFor(chains, atMs, new Map()));
  }
}

/** @throws {ToolError} if a file is missing or its checksum is wrong */
export async function checkFiles(run: Run, chains: Chains): Promise<void> {
  const findings: Findings = new Map();
  const damage = await damageOf(run, findings);
  if (damage !== undefined) throw new AdvisedError(damage, await adviceFor(chains, Date.parse(timeOf(run)), findings));
}

async function adviceFor(chains: Chains, atMs: number, findings: Findings): Promise<string> {
  try {
    const whole = await lastWholeRun(chains, atMs, findings);
    if (whole === undefined) return 'No earlier backup of this stream is whole.';
    return `The last backup that is whole: ${restoreCommand(chains.directory)} --at ${timeOf(whole)}`;
  } catch (error) {
    return `The earlier backups can't be read now: ${describe(error)}`;
  }
}

async function lastWholeRun(chains: Chains, atMs: number, findings: Findings): Promise<Run | undefined> {
  for (const { directory } of [chains, ...chains.retired.toReversed()]) {
    const listing = await readListing(directory).catch(describeDamage);
    if (typeof listing === 'string') continue;
    for (const run of runsOf(directory, listing.backup).reverse())
      if (Date.parse(timeOf(run)) <= atMs && (await damageOf(run, findings)) === undefined) return run;
  }
  return undefined;
}

async function damageOf({ directory, backup: { parts } }: Run, findings: Findings): Promise<string | undefined> {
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
