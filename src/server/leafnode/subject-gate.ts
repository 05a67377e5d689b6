/** Owns deciding which messages, and which interest, may pass a leaf connection in one direction. */
import { byteString } from '../../base/byte-string.ts';
import { SubjectCover } from '../../base/subject-cover.ts';
import { subjectsCollide, SubjectMatcher } from '../../base/subjects.ts';
import { QueueRules, withoutQueues } from './queue-rules.ts';

/** Subjects as text, with wildcards. A rule for interest may name a queue group after a blank. */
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
  readonly #allowed: readonly string[] | undefined;
  readonly #denied: SubjectCover;
  readonly #queues: QueueRules | undefined;

  /** Combines several rules: only what all of them allow may pass. At most one may have `allow`. */
  constructor(...rules: readonly GateRules[]) {
    const combined = {
      allow: rules.find((each) => each.allow !== undefined)?.allow,
      deny: [...new Set(rules.flatMap((each) => each.deny ?? []))],
    };
    const { allow, deny } = withoutQueues(combined);
    this.#queues = QueueRules.of(combined);
    this.#allow = allow && new SubjectMatcher(allow);
    this.#deny = new SubjectMatcher(deny);
    this.#allowed = allow?.map(byteString);
    this.#denied = new SubjectCover(deny.map(byteString));
  }

  /** True if a message with the subject in `buffer[start, end)` may pass. */
  passes(buffer: Buffer, start: number, end: number): boolean {
    if (this.#deny.matches(buffer, start, end)) return false;
    return this.#allow?.matches(buffer, start, end) !== false || ANSWERS.matches(buffer, start, end);
  }

  /** True if any subject that matches `filter`, a byte string, may pass. */
  passesInterest(filter: string, queue: string | undefined): boolean {
    if (this.#denied.covers(filter) || this.#queues?.forbid(filter, queue) === true) return false;
    if (this.#allowed === undefined || ANSWER_PREFIXES.some((prefix) => filter.startsWith(prefix))) return true;
    return this.#allowed.some((allowed) => subjectsCollide(allowed, filter));
  }
}
