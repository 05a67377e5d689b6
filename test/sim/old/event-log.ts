/** Owns the record of a simulation: a hash of all events, the latest log lines, and violated rules. */
import { crc32c } from '../../../src/base/bytes/checksum.ts';

/** Number of log lines kept for analysing a failure. */
const KEPT_LINES = 400;
const MAX_VIOLATIONS = 5;

export class EventLog {
  readonly violations: string[] = [];
  readonly #nowMs: () => number;
  readonly #recent: string[] = [];
  #digest = 0;
  #lines = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Hash of all events. Two identical runs have the same. */
  get digest(): string {
    return `${this.#lines}:${this.#digest.toString(16)}`;
  }

  get recent(): readonly string[] {
    return this.#recent;
  }

  note(text: string): void {
    const line = `${this.#nowMs().toFixed(3)} ${text}`;
    this.#digest = crc32c(Buffer.from(line), this.#digest);
    this.#lines++;
    this.#recent.push(line);
    if (this.#recent.length >= 2 * KEPT_LINES) this.#recent.splice(0, KEPT_LINES);
  }

  /** Records a violation. Only the first few are kept, as later ones are usually consequences. */
  readonly complain = (violation: string): void => {
    if (this.violations.length >= MAX_VIOLATIONS) return;
    this.violations.push(violation);
    this.note(`VIOLATION ${violation}`);
  };
}
