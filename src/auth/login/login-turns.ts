/**
 * Owns deciding the order in which slow password checks run. Claimants take turns, so a client that tries many
 * passwords delays itself and not the others.
 */
export interface PasswordCheck {
  /** Identifies the claimant: the user name, and the client's host. */
  readonly claimant: string;
  readonly password: string;
  readonly hash: string;
  /** `matches` is undefined if the check failed. */
  settle(matches: boolean | undefined): void;
}

export class LoginTurns {
  /** Waiting checks by claimant, oldest first. The next claimant comes first. */
  readonly #waiting = new Map<string, Set<PasswordCheck>>();

  add(check: PasswordCheck): void {
    const others = this.#waiting.get(check.claimant);
    if (others === undefined) this.#waiting.set(check.claimant, new Set([check]));
    else others.add(check);
  }

  /** Returns false if the check has already been returned by `next`. */
  remove(check: PasswordCheck): boolean {
    const checks = this.#waiting.get(check.claimant);
    if (checks?.delete(check) !== true) return false;
    if (checks.size === 0) this.#waiting.delete(check.claimant);
    return true;
  }

  /** Removes and returns the next check. */
  next(): PasswordCheck | undefined {
    for (const [claimant, checks] of this.#waiting) {
      this.#waiting.delete(claimant);
      const [check] = checks;
      checks.delete(check!);
      if (checks.size > 0) this.#waiting.set(claimant, checks);
      return check;
    }
    return undefined;
  }
}
