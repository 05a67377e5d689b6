/** A condition is one thing that is amiss with a node, a stream or a consumer. conditions.ts has the list of all. */

/** A `note` is harmless or was chosen by the user, so it raises no alert and fails no check. */
export type Severity = 'note' | 'warn' | 'bad';

export interface Condition {
  /** Stays the same in later releases, because scripts and alerts use it. */
  readonly code: string;
  readonly severity: Severity;
  /** A few words with the figures, such as `5 jobs out of attempts`. */
  readonly label: string;
  /** The cause and the cure, in whole sentences. */
  readonly advice: string;
}

/** A condition with its subject. Without any of these names, the subject is the node that reports it. */
export interface LocatedCondition extends Condition {
  readonly account?: string;
  readonly stream?: string;
  readonly consumer?: string;
}
