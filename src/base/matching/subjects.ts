/** Checks whether a subject is valid, and whether two subjects, possibly with wildcards, can match the same subject. */
import { byteString } from '../text/byte-string.ts';
import { SubjectTrie, trieOf } from './subject-trie.ts';

export { isSubjectSubset, subjectsCollide } from './subject-relations.ts';

const DOT = 0x2e;
const STAR = 0x2a;
const ALL = 0x3e;
/** Up to this many patterns are compared byte by byte, which is faster than creating a string of the subject. */
const MANY_PATTERNS = 16;
/** Memory for one token of a subject, and for the subject itself, in the trees that compare and match subjects. */
export const TREE_BYTES = { token: 400, subject: 1000 };

/** True if the subject consists of non-empty tokens without white space, with `>` only as the last one. */
export function isValidSubject(subject: string): boolean {
  return !/[ \t\r\n\f]|(?:^|\.)(?:\.|>\.|$)/.test(subject);
}

/** True if a token is `*` or the last one is `>`. */
export function hasWildcards(subject: string): boolean {
  if (!subject.includes('*') && !subject.includes('>')) return false;
  return /(?:^|\.)[*>](?:\.|$)/.test(subject);
}

/** Returns each filter once, except those that another one includes. Only a filter with wildcards can do that. */
export function widestFilters(filters: Iterable<string>): string[] {
  const distinct = [...new Set(filters)];
  const wide = new SubjectTrie(distinct.filter(hasWildcards).map((filter) => [filter, filter] as const));
  if (wide.size === 0) return distinct;
  return distinct.filter((filter) => wide.including(filter).every((wider) => wider === filter));
}

/** About the memory that these subjects take as filters in a tree. */
export function filterMemoryBytes(subjects: readonly string[]): number {
  return subjects.reduce((sum, subject) => sum + tokenCount(subject) * TREE_BYTES.token + 2 * subject.length, 0);
}

export function tokenCount(subject: string): number {
  let count = 1;
  for (let dot = subject.indexOf('.'); dot >= 0; dot = subject.indexOf('.', dot + 1)) count++;
  return count;
}

export function isLiteralSubject(subject: string): boolean {
  return isValidSubject(subject) && !hasWildcards(subject);
}

/** A compiled filter for subjects in their stored form. Implements `SubjectFilter` of stream/. */
export class SubjectMatcher {
  readonly subjects: readonly string[];
  /** Byte strings. A buffer for each would cost more memory than the rest of an idle consumer's filter. */
  readonly #patterns: readonly string[];
  /** Replaces `#patterns` if the filter has many subjects. Many such filters are replaced before their first match. */
  #index: { readonly literals: ReadonlySet<string>; readonly wide: SubjectTrie<true> } | undefined;

  constructor(subjects: readonly string[]) {
    this.subjects = subjects;
    this.#patterns = subjects.length > MANY_PATTERNS ? [] : subjects.map(byteString);
  }

  /** True if the literal subject in `buffer[start, end)` matches one of the patterns. */
  matches(buffer: Buffer, start: number, end: number): boolean {
    if (this.subjects.length > MANY_PATTERNS) return this.#matchesByIndex(buffer.toString('latin1', start, end));
    for (const pattern of this.#patterns) {
      if (matchesPattern(pattern, buffer, start, end)) return true;
    }
    return false;
  }

  #matchesByIndex(subject: string): boolean {
    if (this.#index === undefined) {
      const { literals, wide = [] } = Object.groupBy(this.subjects.map(byteString), (each) =>
        hasWildcards(each) ? 'wide' : 'literals',
      );
      this.#index = { literals: new Set(literals), wide: trieOf(wide) };
    }
    return this.#index.literals.has(subject) || this.#index.wide.matches(subject);
  }
}

function matchesPattern(pattern: string, buffer: Buffer, start: number, end: number): boolean {
  let at = start;
  for (let index = 0; index < pattern.length;) {
    const byte = pattern.charCodeAt(index);
    const tokenStarts = index === 0 || pattern.charCodeAt(index - 1) === DOT;
    const tokenEnds = index + 1 === pattern.length || pattern.charCodeAt(index + 1) === DOT;
    if (tokenStarts && tokenEnds && byte === ALL) return at < end;
    if (tokenStarts && tokenEnds && byte === STAR) {
      if (at >= end || buffer[at] === DOT) return false;
      while (at < end && buffer[at] !== DOT) at++;
    } else {
      if (at >= end || buffer[at] !== byte) return false;
      at++;
    }
    index++;
  }
  return at === end;
}
