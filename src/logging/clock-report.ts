/** Logs a line when the server's time jumps, or its cluster overrules its system clock. */
import { CLOCK_CHECK_MS, MIN_CLOCK_STEP_US } from '../base/time-limits.ts';
import type { NodeClock } from '../base/time/node-clock.ts';
import { US_PER_MS } from '../base/time/units.ts';
import { goDurationText } from '../base/time/go-duration.ts';
import { type Logger, logSentence } from '../base/logger.ts';
import type { Timer } from '../base/runtime.ts';

export class ClockReport {
  readonly #clock: NodeClock;
  readonly #logger: Logger;
  #movedUs = 0;
  #correctionUs = 0;
  #timer: Timer;

  constructor(clock: NodeClock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
    this.#timer = this.#lookLater();
  }

  close(): void {
    this.#timer.cancel();
  }

  #lookLater(): Timer {
    return this.#clock.after(CLOCK_CHECK_MS, () => {
      const { movedUs, correctionUs } = this.#clock;
      const [stepMs, errorMs] = [wholeMs(movedUs - this.#movedUs), wholeMs(-correctionUs)];
      this.#movedUs = movedUs;
      if (stepMs !== 0) this.#logger.warn(logSentence(stepText(stepMs), { stepMs }), 'clock.stepped');
      if (Math.abs(correctionUs - this.#correctionUs) >= MIN_CLOCK_STEP_US) {
        this.#correctionUs = correctionUs;
        const error = `${goDurationText(Math.abs(errorMs))} ${errorMs > 0 ? 'ahead of' : 'behind'}`;
        const text = `The system's clock is ${error} the cluster's time, by which this server goes`;
        if (errorMs !== 0) this.#logger.warn(logSentence(text, { errorMs }), 'clock.overruled');
      }
      this.#timer = this.#lookLater();
    });
  }
}

function wholeMs(us: number): number {
  return Math.round(us / US_PER_MS);
}

function stepText(stepMs: number): string {
  if (stepMs > 0) return `The server's time went forward by ${goDurationText(stepMs)}: new messages get the new time`;
  const rest = 'times of messages never go back, and stay ahead of the clock until it has caught up';
  return `The server's time went back by ${goDurationText(-stepMs)}: ${rest}, after about ${goDurationText(-stepMs * 10)}`;
}
