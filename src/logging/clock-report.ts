/** Logs a line when the system clock was changed, or has started ahead of the peers' clocks. */
import { CLOCK_CHECK_MS } from '../base/time-limits.ts';
import type { NodeClock } from '../base/time/node-clock.ts';
import { US_PER_MS } from '../base/time/units.ts';
import { goDurationText } from '../base/time/go-duration.ts';
import { type Logger, logSentence } from '../base/logger.ts';
import type { Timer } from '../base/runtime.ts';

export class ClockReport {
  readonly #clock: NodeClock;
  readonly #logger: Logger;
  #movedUs = 0;
  #hasStartedAhead = false;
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
      const { movedUs } = this.#clock;
      const stepMs = Math.round((movedUs - this.#movedUs) / US_PER_MS);
      this.#movedUs = movedUs;
      if (stepMs > 0) {
        this.#logger.warn(
          logSentence(`The system's clock went forward by ${goDurationText(stepMs)}: new messages get the new time`, {
            stepMs,
          }),
          'clock.stepped',
        );
      } else if (stepMs < 0) {
        const by = goDurationText(-stepMs);
        const rest = 'times of messages never go back, and stay ahead of the clock until it has caught up';
        this.#logger.warn(
          logSentence(
            `The system's clock was set back by ${by}: ${rest}, after about ${goDurationText(-stepMs * 10)}`,
            {
              stepMs,
            },
          ),
          'clock.stepped',
        );
      }
      this.#reportWrongStart();
      this.#timer = this.#lookLater();
    });
  }

  #reportWrongStart(): void {
    const aheadMs = Math.round(this.#clock.startedAheadUs / US_PER_MS);
    if (aheadMs > 0 && !this.#hasStartedAhead) {
      const text = `The system's clock started ${goDurationText(aheadMs)} ahead of other nodes: that makes no message older`;
      this.#logger.warn(logSentence(text, { aheadMs }), 'clock.startedAhead');
    }
    this.#hasStartedAhead = aheadMs > 0;
  }
}
