/**
 * The shape of a filter subject: which of its tokens are literal, and how many tokens a match has. `user.42.>` and
 * `order.7.>` have one shape, and `*.42.>` has another. A subject can only match if its tokens in the literal places
 * are those of the filter, so the hash of these tokens is a key under which the filter finds it.
 */
import { isSubjectSubset } from '../../base/matching/subjects.ts';

const DOT = 0x2e;
const LITERAL = 'x';
export const NO_KEY = -1;

export class SubjectPattern {
  /** The filter subject with the same text for each literal token. */
  readonly shape: string;
  readonly subject: string;
  readonly bytes: Buffer;
  /** For each token before a `>`, whether it is literal. */
  readonly #isLiteral: readonly boolean[];
  readonly #isOpen: boolean;

  constructor(subject: string) {
    const tokens = subject.split('.');
    const rest = tokens.indexOf('>');
    this.subject = subject;
    this.bytes = Buffer.from(subject);
    this.#isOpen = rest >= 0;
    this.#isLiteral = (this.#isOpen ? tokens.slice(0, rest) : tokens).map((token) => token !== '*');
    const places = this.#isLiteral.map((isLiteral) => (isLiteral ? LITERAL : '*'));
    this.shape = (this.#isOpen ? [...places, '>'] : places).join('.');
  }

  /** The filter subject up to the first wildcard after a literal token, and then `>`: `a.b.>` for `a.b.*.c`. */
  widened(): string {
    const isLiteral = this.#isLiteral;
    const end = isLiteral.findIndex((each, at) => !each && isLiteral[at - 1] === true);
    return end < 0 ? this.subject : [...this.subject.split('.', end), '>'].join('.');
  }

  /** True if all matches of `other` have one key in this shape, which is that of `other.bytes`. */
  covers(other: SubjectPattern): boolean {
    return this.shape === other.shape || isSubjectSubset(other.shape, this.shape);
  }

  /** The key of the subject in buffer[start, end), of 30 bits. `NO_KEY`: it has too few or too many tokens. */
  keyOf(buffer: Buffer, start: number, end: number): number {
    const isLiteral = this.#isLiteral;
    let hash = 0x811c9dc5 | 0;
    let at = start;
    for (let token = 0; token < isLiteral.length; token++, at++) {
      if (at > end) return NO_KEY;
      if (isLiteral[token] === true) {
        for (; at < end && buffer[at] !== DOT; at++) hash = Math.imul(hash ^ buffer[at]!, 0x01000193);
        hash = Math.imul(hash ^ DOT, 0x01000193);
      } else {
        while (at < end && buffer[at] !== DOT) at++;
      }
    }
    if (this.#isOpen !== at <= end) return NO_KEY;
    hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
    return (hash ^ (hash >>> 13)) >>> 2;
  }
}
