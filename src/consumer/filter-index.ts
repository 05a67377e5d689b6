/** Owns the lookup of consumers by subject. */
import { byteString } from '../base/byte-string.ts';
import { SmallSet } from '../base/small-set.ts';

/** Subjects whose consumers are cached until a filter changes. */
const MAX_CACHED_SUBJECTS = 4096;

/** Most nodes use one of their three collections. The others are these, which are replaced instead of added to. */
const NO_CHILDREN = new Map<string, never>();
const NO_VALUES = new SmallSet<never>();

interface Node<T> {
  readonly number: number;
  /** The child for `*`, which is often the only one, and those for other tokens. */
  any: Node<T> | undefined;
  children: Map<string, Node<T>>;
  exact: SmallSet<T>;
  rest: SmallSet<T>;
}

/**
 * Finds the values whose filters match a subject without testing each filter: a tree of subject tokens, and a cache of
 * recent answers. A filter may have thousands of tokens, so no method recurses.
 */
export class FilterIndex<T> {
  #nodes = 0;
  readonly #root: Node<T> = this.#emptyNode();
  readonly #cache = new Map<string, readonly T[]>();
  /** Merged answers, by the numbers of the tree nodes that contributed to them. */
  readonly #answers = new Map<string, readonly T[]>();
  #filters = 0;

  get empty(): boolean {
    return this.#filters === 0;
  }

  add(filter: string, value: T): void {
    const tokens = byteString(filter).split('.');
    let node = this.#root;
    const open = tokens.at(-1) === '>';
    for (const token of open ? tokens.slice(0, -1) : tokens) node = childOf(node, token) ?? this.#addChild(node, token);
    const kind = open ? 'rest' : 'exact';
    if (node[kind] === NO_VALUES) node[kind] = new SmallSet();
    node[kind].add(value);
    this.#filters++;
    this.#forgetAnswers();
  }

  remove(filter: string, value: T): void {
    const tokens = byteString(filter).split('.');
    const open = tokens.at(-1) === '>';
    if (open) tokens.pop();
    if (this.#removeAt(tokens, open, value)) this.#filters--;
    this.#forgetAnswers();
  }

  /**
   * Values with a filter that matches the literal subject in `buffer[start, end)`: each once, in no particular order.
   * Until a filter changes, two subjects matched by the same filters return the same array.
   */
  match(buffer: Buffer, start: number, end: number): readonly T[] {
    const subject = buffer.toString('latin1', start, end);
    const known = this.#cache.get(subject);
    if (known !== undefined) return known;
    const found = this.#collect(subject.split('.'));
    if (this.#cache.size >= MAX_CACHED_SUBJECTS) this.#cache.clear();
    const answer = this.#answerOf(found);
    this.#cache.set(subject, answer);
    return answer;
  }

  /** True if `test` is true for a value with a filter that matches some subject which `filter` matches as well. */
  someColliding(filter: string, test: (value: T) => boolean): boolean {
    const tokens = byteString(filter).split('.');
    const open: [Node<T>, number][] = [[this.#root, 0]];
    for (let next = open.pop(); next !== undefined; next = open.pop()) {
      const [node, depth] = next;
      // Below a `>`, its token stays the current one.
      const token = tokens[depth] ?? (tokens.at(-1) === '>' ? '>' : undefined);
      if (depth >= tokens.length) for (const value of node.exact) if (test(value)) return true;
      if (token === undefined) continue;
      for (const value of node.rest) if (test(value)) return true;
      const isWildcard = token === '*' || token === '>';
      for (const child of isWildcard ? [...node.children.values(), node.any] : [node.children.get(token), node.any]) {
        if (child !== undefined) open.push([child, depth + 1]);
      }
    }
    return false;
  }

  #answerOf({ key, sets }: Found<T>): readonly T[] {
    let answer = this.#answers.get(key);
    if (answer !== undefined) return answer;
    const values = new Set<T>();
    for (const set of sets) for (const value of set) values.add(value);
    answer = [...values];
    if (this.#answers.size >= MAX_CACHED_SUBJECTS) this.#answers.clear();
    this.#answers.set(key, answer);
    return answer;
  }

  #forgetAnswers(): void {
    if (this.#cache.size === 0) return; // Clearing allocates a table, also for an empty map.
    this.#cache.clear();
    this.#answers.clear();
  }

  #emptyNode(): Node<T> {
    return { number: this.#nodes++, any: undefined, children: NO_CHILDREN, exact: NO_VALUES, rest: NO_VALUES };
  }

  #addChild(parent: Node<T>, token: string): Node<T> {
    const child = this.#emptyNode();
    if (token === '*') return (parent.any = child);
    if (parent.children === NO_CHILDREN) parent.children = new Map();
    parent.children.set(token, child);
    return child;
  }

  #collect(tokens: readonly string[]): Found<T> {
    const found: Found<T> = { key: '', sets: [] };
    let reached = [this.#root];
    for (const token of tokens) {
      const next: Node<T>[] = [];
      for (const { number, any, children, rest } of reached) {
        if (rest.size > 0) note(found, rest, `${number}>`);
        const literal = children.get(token);
        if (literal !== undefined) next.push(literal);
        if (any !== undefined) next.push(any);
      }
      reached = next;
    }
    for (const { number, exact } of reached) if (exact.size > 0) note(found, exact, `${number}.`);
    return found;
  }

  /** Also removes the nodes that have become empty. Returns false if the value was not there. */
  #removeAt(tokens: readonly string[], open: boolean, value: T): boolean {
    const path = [this.#root];
    for (const token of tokens) {
      const child = childOf(path.at(-1)!, token);
      if (child === undefined) return false;
      path.push(child);
    }
    if (!path.at(-1)![open ? 'rest' : 'exact'].delete(value)) return false;
    for (let depth = tokens.length; depth > 0; depth--) {
      const { any, children, exact, rest } = path[depth]!;
      if (any !== undefined || children.size + exact.size + rest.size > 0) break;
      if (tokens[depth - 1] === '*') path[depth - 1]!.any = undefined;
      else path[depth - 1]!.children.delete(tokens[depth - 1]!);
    }
    return true;
  }
}

function childOf<T>(node: Node<T>, token: string): Node<T> | undefined {
  return token === '*' ? node.any : node.children.get(token);
}

/** The non-empty sets of values found for a subject, and a key that identifies their combination. */
interface Found<T> {
  key: string;
  readonly sets: Iterable<T>[];
}

function note<T>(found: Found<T>, set: Iterable<T>, name: string): void {
  found.key += name;
  found.sets.push(set);
}
