/**
 * Owns a fast search whether a subject collides with any of many others, with wildcards on both sides. The subjects
 * form a tree of tokens, so that they need not be compared one by one.
 */

interface Branch {
  readonly next: Map<string, Branch>;
  /** The subject that ends at this node, if any. */
  subject: string | undefined;
  /** True if one of the next tokens is a wildcard. */
  hasWildcard: boolean;
}

function newBranch(): Branch {
  return { next: new Map(), subject: undefined, hasWildcard: false };
}

/** Most steps for one set of subjects. Wildcards in the middle may require visiting the whole tree each time. */
const MAX_STEPS = 2_000_000;

export class SubjectOverlap {
  readonly #root = newBranch();
  #steps = 0;

  constructor(subjects: readonly string[] = []) {
    for (const subject of subjects) this.add(subject);
  }

  /** True if the search has become too expensive. `find` then always returns undefined. */
  get exhausted(): boolean {
    return this.#steps > MAX_STEPS;
  }

  add(subject: string): void {
    let branch = this.#root;
    for (const token of subject.split('.')) {
      let next = branch.next.get(token);
      if (next === undefined) {
        branch.next.set(token, (next = newBranch()));
        branch.hasWildcard ||= token === '*' || token === '>';
      }
      branch = next;
    }
    branch.subject = subject;
  }

  /** Returns one of the subjects that collide with `subject`. */
  find(subject: string): string | undefined {
    if (!this.#mayCollide(subject)) return undefined;
    const tokens = subject.split('.');
    let reached = [this.#root];
    for (const token of tokens) {
      const next: Branch[] = [];
      for (const branch of reached) {
        if (this.exhausted) return undefined;
        const rest = branch.next.get('>')?.subject;
        if (rest !== undefined) return rest;
        if (token === '>') {
          const below = anySubject(branch);
          if (below !== undefined) return below;
        } else {
          this.#follow(branch, token, next);
        }
      }
      reached = next;
    }
    return reached.find((branch) => branch.subject !== undefined)?.subject;
  }

  /**
   * Follows literal tokens only. They alone tell most subjects apart, and this is much cheaper than the full search.
   */
  #mayCollide(subject: string): boolean {
    let branch = this.#root;
    for (let from = 0; ;) {
      if (branch.hasWildcard) return true;
      const end = subject.indexOf('.', from);
      const token = subject.slice(from, end < 0 ? subject.length : end);
      if (token === '*' || token === '>') return true;
      const next = branch.next.get(token);
      if (next === undefined) return false;
      if (end < 0) return true;
      branch = next;
      from = end + 1;
    }
  }

  #follow(branch: Branch, token: string, into: Branch[]): void {
    if (token === '*') {
      this.#steps += branch.next.size;
      for (const next of branch.next.values()) into.push(next);
      return;
    }
    this.#steps++;
    const same = branch.next.get(token);
    const any = branch.next.get('*');
    if (same !== undefined) into.push(same);
    if (any !== undefined) into.push(any);
  }
}

/** Returns any subject below the branch. */
function anySubject(branch: Branch): string | undefined {
  let at = branch;
  for (;;) {
    const [next] = at.next.values();
    if (next === undefined) return undefined;
    if (next.subject !== undefined) return next.subject;
    at = next;
  }
}
