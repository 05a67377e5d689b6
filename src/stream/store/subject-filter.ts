/** Builds a filter from a list of filter subjects: a message must match one of them. */
import { hasWildcards, SubjectMatcher } from '../../base/matching/subjects.ts';
import type { SubjectFilter } from '../types.ts';

const STAR = 0x2a;
const GREATER = 0x3e;

/**
 * The filter of a long list takes megabytes. Everything that works with a consumer's list shares one, so a replica needs
 * no second filter when it becomes the leader. An entry goes with the configuration that holds its list.
 */
const filtersOfLists = new WeakMap<readonly string[], SubjectFilter>();

/** Undefined if every message matches: the list is empty or contains `>`. */
export function subjectFilter(subjects: readonly string[]): SubjectFilter | undefined {
  if (subjects.length === 0 || subjects.includes('>')) return undefined;
  if (subjects.length === 1) return new SubjectMatcher(subjects);
  const filter = filtersOfLists.get(subjects) ?? new SubjectMatcher(subjects);
  filtersOfLists.set(subjects, filter);
  return filter;
}

/**
 * The filter for subjects that a client sent unchecked. As in the reference server, one with `>` before its end matches
 * nothing: taking that `>` for a wildcard would select more than the client named.
 */
export function requestedFilter(subjects: readonly string[]): SubjectFilter {
  return new SubjectMatcher(subjects.filter(canMatch));
}

/** False if the token `>` is followed by another one. */
export function canMatch(subject: string): boolean {
  return !subject.startsWith('>.') && !subject.includes('.>.');
}

/** The filter that the subject in `buffer[start, end)` stands for; undefined, without allocating, if it is literal. */
export function patternIn(buffer: Buffer, start: number, end: number): SubjectFilter | undefined {
  let at = start;
  while (at < end && buffer[at] !== STAR && buffer[at] !== GREATER) at++;
  if (at === end) return undefined;
  const subject = buffer.toString('utf8', start, end);
  return hasWildcards(subject) && canMatch(subject) ? new SubjectMatcher([subject]) : undefined;
}
