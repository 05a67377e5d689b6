/** Finds imports that would lead a message back to where it came from. */
import { trieOfLists } from '../../base/matching/subject-trie.ts';
import type { ImportOptions } from '../accounts/options.ts';
import type { Position, Problems } from '../tables/problems.ts';

export interface ImportInAccount {
  readonly importer: string;
  readonly options: ImportOptions;
  readonly position: Position;
}

/**
 * Removes imports until no cycle is left, and reports each as an error. This differs from the reference server, where
 * the order of accounts decides whether an import that only overlaps is refused.
 */
export function withoutCycles(imports: readonly ImportInAccount[], problems: Problems): readonly ImportInAccount[] {
  const closing = importInCycle(imports);
  if (closing === undefined) return imports;
  const { kind, subject } = closing.options;
  problems.error(closing.position, `Error adding ${kind} import "${subject}": import forms a cycle`);
  return withoutCycles(
    imports.filter((each) => each !== closing),
    problems,
  );
}

/** Returns the first import that is part of a cycle. */
function importInCycle(imports: readonly ImportInAccount[]): ImportInAccount | undefined {
  const byLocal = trieOfLists(
    imports.map((each) => [`${scopeOf(each.importer, each)}.${each.options.local}`, each] as const),
  );
  /** Imports that also receive a message published to the origin's subject. */
  const next = new Map(
    imports.map((each) => [
      each,
      byLocal.colliding(`${scopeOf(each.options.account, each)}.${each.options.subject}`).flat(),
    ]),
  );
  for (const start of withoutDeadEnds(next)) {
    const seen = new Set(next.get(start));
    for (const at of seen) for (const each of next.get(at)!) seen.add(each);
    if (seen.has(start)) return start;
  }
  return undefined;
}

/** Returns one subject token that stands for an account's imports of one kind. */
function scopeOf(account: string, { options }: ImportInAccount): string {
  return options.kind + Buffer.from(account).toString('hex');
}

/** Returns the imports from which a way leads to a cycle, in their order. Mostly there are none. */
function withoutDeadEnds(next: ReadonlyMap<ImportInAccount, readonly ImportInAccount[]>): ImportInAccount[] {
  const waysOn = new Map([...next].map(([each, following]) => [each, following.length]));
  const previous = new Map([...next.keys()].map((each) => [each, [] as ImportInAccount[]]));
  for (const [each, following] of next) for (const other of following) previous.get(other)!.push(each);
  const deadEnds = [...next.keys()].filter((each) => waysOn.get(each) === 0);
  for (const end of deadEnds) {
    for (const each of previous.get(end)!) {
      waysOn.set(each, waysOn.get(each)! - 1);
      if (waysOn.get(each) === 0) deadEnds.push(each);
    }
  }
  return [...next.keys()].filter((each) => waysOn.get(each)! > 0);
}
