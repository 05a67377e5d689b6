/** Applies the allow and deny rules of a leaf link to the messages and subscriptions that cross it in one direction. */
import { byteString } from '../base/text/byte-string.ts';
import { type SubjectTrie, trieOf } from '../base/matching/subject-trie.ts';
import { SubjectMatcher } from '../base/matching/subjects.ts';

/** Subjects as text, with wildcards. */
export interface GateRules {
  /** Undefined allows everything. */
  readonly allow?: readonly string[] | undefined;
  /** Takes precedence over `allow`. */
  readonly deny?: readonly string[] | undefined;
}

/** Subjects created by servers for answers. They are allowed because the request was. */
const ANSWER_PREFIXES = ['$JS.ACK.', '_R_.'];
const ANSWERS = new SubjectMatcher(ANSWER_PREFIXES.map((prefix) => `${prefix}>`));

export class SubjectGate {
  readonly #allow: SubjectMatcher | undefined;
  readonly #deny: SubjectMatcher;
  readonly #allowed: SubjectTrie<true> | undefined;
  readonly #denied: SubjectTrie<true>;

  /** Combines several rules: only what all of them allow may pass. At most one may have `allow`. */
  constructor(...rules: readonly GateRules[]) {
    const allow = rules.find((each) => each.allow !== undefined)?.allow;
    const deny = [...new Set(rules.flatMap((each) => each.deny ?? []))];
    this.#allow = allow && new SubjectMatcher(allow);
    this.#deny = new SubjectMatcher(deny);
    this.#allowed = allow && trieOf(allow.map(byteString));
    this.#denied = trieOf(deny.map(byteString));
  }

  /** True if a message with the subject in `buffer[start, end)` may pass. */
  passes(buffer: Buffer, start: number, end: number): boolean {
    if (this.#deny.matches(buffer, start, end)) return false;
    return this.#allow?.matches(buffer, start, end) !== false || ANSWERS.matches(buffer, start, end);
  }

  /**
   * True if any subject that matches `filter`, a byte string, may pass. A rule that names a queue group allows nothing:
   * the reference server sends such rules, but closes the link for interest that relies on them.
   */
  passesInterest(filter: string): boolean {
    if (this.#denied.covers(filter)) return false;
    if (this.#allowed === undefined || ANSWER_PREFIXES.some((prefix) => filter.startsWith(prefix))) return true;
    return this.#allowed.findColliding(filter, () => true) !== undefined;
  }
}
