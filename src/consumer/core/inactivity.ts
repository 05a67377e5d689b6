/** Decides when a consumer has been unused for so long that it must be deleted. */
import { DELETION_RETRY_MS, INACTIVITY_JITTER_MAX_MS, INACTIVITY_JITTER_MIN_MS } from '../time-limits.ts';
import type { ConsumerConfig } from '../types.ts';
import type { CoreEnvironment } from './environment.ts';

export class Inactivity {
  readonly #environment: CoreEnvironment;
  /** Time at which the core must call `expired`; Infinity for never. */
  dueMs = Infinity;

  constructor(environment: CoreEnvironment) {
    this.#environment = environment;
  }

  /** A client used the consumer. `isKept`: it has subscribers or is paused, and so can't become inactive. */
  used(config: ConsumerConfig, isKept: boolean): void {
    if (config.inactiveThresholdMs === 0 || isKept) {
      this.dueMs = Infinity;
      return;
    }
    const { nowMs, runtime } = this.#environment;
    const jitterMs =
      config.deliverSubject === ''
        ? INACTIVITY_JITTER_MIN_MS + runtime.random() * (INACTIVITY_JITTER_MAX_MS - INACTIVITY_JITTER_MIN_MS)
        : 0;
    this.dueMs = Math.ceil(nowMs() + config.inactiveThresholdMs + jitterMs);
  }

  /**
   * True if the consumer should be deleted now. A client may still work on messages that it pulled, so a pull consumer
   * lives on until the threshold has passed after `lastAckMs`, the latest ack deadline. Push consumers with subscribers
   * never get here.
   */
  expired(config: ConsumerConfig, nowMs: number, lastAckMs: number): boolean {
    if (this.dueMs > nowMs) return false;
    const earliestMs = config.deliverSubject === '' ? lastAckMs + config.inactiveThresholdMs : -Infinity;
    this.dueMs = earliestMs > nowMs ? earliestMs : nowMs + DELETION_RETRY_MS;
    return earliestMs <= nowMs;
  }
}
