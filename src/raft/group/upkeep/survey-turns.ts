/**
 * Owns the pace at which a node's groups survey their old records (record-compactor.ts). A step takes a few
 * milliseconds, so the survey leaves most of the event loop to clients, however many groups take part.
 */
import type { Runtime, Timer } from '../../../base/runtime.ts';
import { SURVEY_GAP_MS } from '../../time-limits.ts';

export class SurveyTurns {
  readonly #runtime: Runtime;
  /** Oldest first. */
  readonly #waiting: (() => void)[] = [];
  #timer: Timer | undefined;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Calls `takeTurn` once, after the groups that waited before. */
  add(takeTurn: () => void): void {
    this.#waiting.push(takeTurn);
    this.#timer ??= this.#runtime.after(SURVEY_GAP_MS, this.#giveTurn);
  }

  close(): void {
    this.#timer?.cancel();
    this.#waiting.length = 0;
  }

  readonly #giveTurn = (): void => {
    const takeTurn = this.#waiting.shift();
    this.#timer = this.#waiting.length > 0 ? this.#runtime.after(SURVEY_GAP_MS, this.#giveTurn) : undefined;
    takeTurn?.();
  };
}
