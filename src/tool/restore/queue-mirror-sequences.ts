/**
 * Lets the mirror of a queue continue after both were restored. It was saved after the queue (saving-order.ts), so it
 * may have later sequences, and would stop if the queue gave those out again. The restored queue therefore skips them,
 * as if it had passed their messages on already.
 */
import type { Run } from '../backup/chains.ts';
import type { BackupPart } from '../backup/chain-files.ts';
import type { Lineage } from './recreated-streams.ts';
import { isQueue } from '../streams/stream-links.ts';

/** Returns `run`, with a later last sequence if a mirror among `all` needs that. */
export function levelWithMirrors(run: Run, all: readonly Run[]): Run {
  const part = run.backup.parts.at(-1)!;
  if (!isQueue(part.config)) return run;
  const others = all.filter((each) => each !== run);
  const mirrors = others.filter(({ backup }) => isMirrorOf(backup.parts.at(-1)!, part));
  const lastSeq = Math.max(
    ...mirrors.map((each) => levelWithMirrors(each, others).backup.parts.at(-1)!.state.last_seq),
  );
  if (lastSeq <= part.state.last_seq) return run;
  const { ancestors = [] }: Lineage = part.lineage ?? {};
  const extended = ancestors.map(([identity, seq]) => [identity, identity === part.identity ? lastSeq : seq]);
  const level = {
    ...part,
    state: { ...part.state, last_seq: lastSeq },
    lineage: { ...part.lineage, ancestors: extended },
  };
  const [whole, ...increments] = run.backup.parts.with(-1, level);
  return { ...run, backup: { ...run.backup, parts: [whole!, ...increments] }, isAdjusted: true };
}

/** The identity proves that the mirror has copied this history of the origin. */
function isMirrorOf({ config, lineage }: BackupPart, origin: BackupPart): boolean {
  const { ancestors = [] }: Lineage = lineage ?? {};
  return config.mirror?.name === origin.config.name && ancestors.some(([identity]) => identity === origin.identity);
}
