/** Looks up which of an account's exports covers the subject that another account imports. */
import { type SubjectTrie, trieOfLists } from '../../base/matching/subject-trie.ts';
import type { SharedKind } from './sharing.ts';

export class Offers<Export extends { readonly kind: SharedKind; readonly subject: string }> {
  readonly #exports: readonly Export[];
  /** Positions in `#exports`, by kind and subject. */
  readonly #positions: SubjectTrie<number[]>;

  constructor(exports: readonly Export[]) {
    this.#exports = exports;
    this.#positions = trieOfLists(
      exports.map(({ kind, subject }, position) => [`${kind}.${subject}`, position] as const),
    );
  }

  /** Returns the last export with exactly this subject, or else the first that includes it. */
  find(kind: SharedKind, subject: string): Export | undefined {
    const positions = this.#positions
      .including(`${kind}.${subject}`)
      .flat()
      .sort((a, b) => a - b);
    const including = positions.map((position) => this.#exports[position]!);
    return including.findLast((each) => each.subject === subject) ?? including[0];
  }
}
