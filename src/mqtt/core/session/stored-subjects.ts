/**
 * Chooses the filter subjects of an MQTT session's consumer. A consumer can't have thousands, so a session with that
 * many subscriptions gets fewer and wider filters.
 */
import { widestSubjects } from '../message/topics.ts';
import { type Filter, isStored } from './filters.ts';

/** Up to this number, a consumer's filters may overlap in part. */
const MAX_SUBJECTS = 1000;
/** Filters that still differ after this many levels have become wildcards are replaced by one for everything. */
const MAX_WILDCARDS = 8;

const known = new WeakMap<readonly Filter[], string[]>();

/** Without the stream's prefix. Empty: the session needs no consumer. */
export function storedSubjects(filters: readonly Filter[]): string[] {
  const subjects = known.get(filters) ?? widestSubjects(few(filters.filter(isStored).flatMap((each) => each.subjects)));
  if (filters.length > MAX_SUBJECTS) known.set(filters, subjects);
  return subjects;
}

/** Makes the level with the most different names a wildcard, then the next one, until few subjects are left. */
function few(subjects: string[]): string[] {
  if (subjects.length <= MAX_SUBJECTS) return subjects;
  let split = subjects.map((subject) => subject.split('.'));
  const names: Set<string>[] = [];
  for (const tokens of split) for (const [level, token] of tokens.entries()) (names[level] ??= new Set()).add(token);
  const levels = [...names.keys()].sort((a, b) => names[b]!.size - names[a]!.size);
  for (const level of levels.slice(0, MAX_WILDCARDS)) {
    for (const tokens of split) if ((tokens[level] ?? '>') !== '>') tokens[level] = '*';
    const distinct = new Map(split.map((tokens) => [tokens.join('.'), tokens]));
    if (distinct.size <= MAX_SUBJECTS) return [...distinct.keys()];
    split = [...distinct.values()];
  }
  return ['>'];
}
