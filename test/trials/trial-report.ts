/** Owns the result of a trial. */

export interface TrialReport {
  /** Counts that show how hard the trial was. */
  readonly figures: Readonly<Record<string, number>>;
  /** For each promise, the cases in which it was broken. */
  readonly violations: Readonly<Record<string, readonly string[]>>;
}
