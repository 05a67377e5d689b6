/**
 * Owns searching among thousands of patterns. Their tokens form a tree, so that they need not be tested one by one.
 * Patterns and subjects are in one encoding, both text or both byte strings.
 */

interface Node<T> {
  readonly children: Map<string, Node<T>>;
  /** Values of the patterns that end at this node, and of those that continue with `>`. */
  readonly ending: T[];
  readonly open: T[];
}

const emptyNode = <T>(): Node<T> => ({ children: new Map(), ending: [], open: [] });

export class SubjectTree<T> {
  readonly #root = emptyNode<T>();

  constructor(patterns: Iterable<readonly [pattern: string, value: T]>) {
    for (const [pattern, value] of patterns) this.#add(pattern.split('.'), value);
  }

  /** True if the literal subject matches one of the patterns. */
  matches(subject: string): boolean {
    return subject !== '' && matchesBelow(this.#root, subject, 0);
  }

  /** Returns the values of the patterns that each match everything that `subject`, possibly with wildcards, matches. */
  including(subject: string): T[] {
    const found: T[] = [];
    let reached = [this.#root];
    const tokens = subject.split('.');
    for (const [position, token] of tokens.entries()) {
      for (const { open } of reached) for (const value of open) found.push(value);
      if (token === '>' && position === tokens.length - 1) return found;
      reached = covering(reached, token);
    }
    for (const { ending } of reached) for (const value of ending) found.push(value);
    return found;
  }

  /**
   * True if the patterns together match everything that `subject` matches. No single one has to: `a.*` and `a.*.>`
   * together cover `a.>`.
   */
  covers(subject: string): boolean {
    if (!subject.endsWith('>')) return matchesBelow(this.#root, subject, 0);
    const tokens = subject.split('.');
    if (tokens.pop() !== '>') return matchesBelow(this.#root, subject, 0);
    let reached = [this.#root];
    for (let position = 0; !reached.some(({ open }) => open.length > 0); position++) {
      reached = covering(reached, tokens[position] ?? '*');
      if (position >= tokens.length && !reached.some(({ ending }) => ending.length > 0)) return false;
    }
    return true;
  }

  /** Returns the values of the patterns that match some subject which the valid `filter` matches as well. */
  colliding(filter: string): T[] {
    const found: T[] = [];
    let reached = [this.#root];
    for (const token of filter.split('.')) {
      for (const { open } of reached) for (const value of open) found.push(value);
      const isWildcard = token === '*' || token === '>';
      reached = isWildcard ? reached.flatMap(({ children }) => [...children.values()]) : covering(reached, token);
      if (token !== '>') continue;
      // The loop also visits the nodes that it adds.
      for (const { children, open } of reached) {
        for (const child of children.values()) reached.push(child);
        for (const value of open) found.push(value);
      }
    }
    for (const { ending } of reached) for (const value of ending) found.push(value);
    return found;
  }

  #add(tokens: readonly string[], value: T): void {
    let node = this.#root;
    for (const [index, token] of tokens.entries()) {
      if (token === '>' && index === tokens.length - 1) {
        node.open.push(value);
        return;
      }
      let child = node.children.get(token);
      if (child === undefined) node.children.set(token, (child = emptyNode()));
      node = child;
    }
    node.ending.push(value);
  }
}

/** Returns a tree that only answers whether its patterns match. */
export function treeOf(patterns: readonly string[]): SubjectTree<true> {
  return new SubjectTree(patterns.map((pattern) => [pattern, true] as const));
}

/** Returns the children that cover `token`. A `*` also stands for tokens that no pattern names, so only `*` covers it. */
function covering<T>(nodes: readonly Node<T>[], token: string): Node<T>[] {
  const next: Node<T>[] = [];
  for (const { children } of nodes) {
    const same = token === '*' ? undefined : children.get(token);
    const any = children.get('*');
    if (same !== undefined) next.push(same);
    if (any !== undefined) next.push(any);
  }
  return next;
}

/**
 * True if a pattern below `top` matches the rest of `subject` from `from` on. A pattern may have thousands of tokens, so
 * it only recurses where the tree forks.
 */
function matchesBelow<T>(top: Node<T>, subject: string, from: number): boolean {
  let start = from;
  for (let node: Node<T> | undefined = top; node !== undefined;) {
    if (node.open.length > 0) return true;
    const dot = subject.indexOf('.', start);
    const any: Node<T> | undefined = node.children.get('*');
    const same: Node<T> | undefined = node.children.get(subject.slice(start, dot < 0 ? subject.length : dot));
    if (dot < 0) return (same?.ending.length ?? 0) > 0 || (any?.ending.length ?? 0) > 0;
    start = dot + 1;
    if (same !== undefined && any !== undefined && same !== any && matchesBelow(same, subject, start)) return true;
    node = any ?? same;
  }
  return false;
}
