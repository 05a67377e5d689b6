/**
 * Owns finding which of many owners has a subject that collides with a new one, with wildcards on both sides. The
 * subjects form a tree of tokens, so that the search does not compare them one by one. They can be removed again.
 */
import { NO_ITEMS } from '../collections.ts';
import { SmallMap } from '../small-map.ts';

interface Branch {
  readonly next: SmallMap<Branch>;
  /** Owners of the subject that ends at this node. Mostly there is one. */
  owners: readonly string[];
}

/**
 * Most nodes of the tree that one search visits. After that, every subject that it reaches counts as colliding, so that
 * many wildcards in the middle of subjects can't block the event loop.
 */
const MAX_STEPS = 500_000;

function newBranch(): Branch {
  return { next: new SmallMap(), owners: NO_ITEMS };
}

export class SubjectOwners {
  readonly #root = newBranch();

  get isEmpty(): boolean {
    return this.#root.next.size === 0;
  }

  add(owner: string, subjects: readonly string[]): void {
    for (const subject of subjects) {
      let branch = this.#root;
      for (const token of subject.split('.')) {
        let next = branch.next.get(token);
        if (next === undefined) branch.next.set(token, (next = newBranch()));
        branch = next;
      }
      branch.owners = [...branch.owners, owner];
    }
  }

  /** Removes subjects that were added with the same owner. */
  remove(owner: string, subjects: readonly string[]): void {
    for (const subject of subjects) this.#remove(owner, subject.split('.'));
  }

  /** Returns an owner that `accepts` accepts and that has a subject which collides with one of `subjects`. */
  find(subjects: readonly string[], accepts: (owner: string) => boolean): string | undefined {
    let steps = 0;
    for (const subject of subjects) {
      let reached: Branch[] = [this.#root];
      for (const token of subject.split('.')) {
        const next: Branch[] = [];
        for (const branch of reached) {
          const isOpen = token === '>' || ++steps > MAX_STEPS;
          const found = isOpen ? ownerBelow(branch, accepts) : branch.next.get('>')?.owners.find(accepts);
          if (found !== undefined) return found;
          if (!isOpen) follow(branch, token, next);
        }
        reached = next;
      }
      for (const { owners } of reached) {
        const found = owners.find(accepts);
        if (found !== undefined) return found;
      }
    }
    return undefined;
  }

  /** Also removes the nodes that are left without subjects. */
  #remove(owner: string, tokens: readonly string[]): void {
    const path = [this.#root];
    for (const token of tokens) {
      const next = path.at(-1)!.next.get(token);
      if (next === undefined) return;
      path.push(next);
    }
    const last = path.at(-1)!;
    const at = last.owners.indexOf(owner);
    if (at >= 0) last.owners = last.owners.toSpliced(at, 1);
    for (let i = tokens.length; i > 0; i--) {
      const { owners, next } = path[i]!;
      if (owners.length > 0 || next.size > 0) return;
      path[i - 1]!.next.delete(tokens[i - 1]!);
    }
  }
}

/** Adds to `into` the nodes after `branch` that collide with a token that is not `>`. */
function follow(branch: Branch, token: string, into: Branch[]): void {
  if (token === '*') {
    for (const next of branch.next.values()) into.push(next);
    return;
  }
  const same = branch.next.get(token);
  const any = branch.next.get('*');
  if (same !== undefined) into.push(same);
  if (any !== undefined) into.push(any);
}

/** Returns an accepted owner of any subject that continues after `branch`. */
function ownerBelow(branch: Branch, accepts: (owner: string) => boolean): string | undefined {
  const open = [...branch.next.values()];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const found = next.owners.find(accepts);
    if (found !== undefined) return found;
    for (const child of next.next.values()) open.push(child);
  }
  return undefined;
}
