/**
 * Counts the tests of a run that were skipped, by their reason. A reason that begins with "needs" names something that
 * is missing.
 */
import type { TestsStream } from 'node:test';

const MISSING = 'needs ';

export class SkippedTests {
  /** For each reason, the number of skipped tests. A skipped suite counts as one test. */
  readonly #counts = new Map<string, number>();

  constructor(events: Pick<TestsStream, 'on'>) {
    events.on('test:pass', ({ skip }) => {
      if (skip === undefined || skip === false) return;
      const reason = skip === true ? 'no reason given' : skip;
      this.#counts.set(reason, (this.#counts.get(reason) ?? 0) + 1);
    });
  }

  /** True if a test was skipped because this machine or this run lacks something. */
  get lacksSomething(): boolean {
    return [...this.#counts.keys()].some((reason) => reason.startsWith(MISSING));
  }

  /** Returns a line for each reason, with the number of tests. */
  lines(): string[] {
    return [...this.#counts]
      .sort(([a], [b]) => a.localeCompare(b))
      .map(([reason, count]) => `${String(count).padStart(7)}  ${reason}`);
  }
}
