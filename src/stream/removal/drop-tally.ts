/**
 * A stream's own count of lost work (drops.ts). It decides nothing, and is in neither checkpoints nor the digest, so
 * each replica counts the entries that it has applied since it was opened or restored.
 */
import type { TimestampUs } from '../../base/brand.ts';
import { DROP_EPISODE_US } from '../../base/time-limits.ts';
import type { DropCause, StreamDrops } from '../types.ts';

export class DropTally implements StreamDrops {
  count = 0;
  schedules = 0;
  cause: DropCause = 'age';
  lastUs = 0 as TimestampUs;
  /** The number of episodes so far. The leader logs each once. */
  episodes = 0;

  addJobs(count: number, cause: DropCause, atUs: TimestampUs): void {
    if (this.count === 0 || atUs - this.lastUs >= DROP_EPISODE_US) this.episodes++;
    this.count += count;
    this.cause = cause;
    this.lastUs = atUs;
  }

  addSchedule(cause: DropCause, atUs: TimestampUs): void {
    this.addJobs(1, cause, atUs);
    this.schedules++;
  }

  /** Undefined if nothing was dropped. */
  snapshot(): StreamDrops | undefined {
    const { count, schedules, cause, lastUs } = this;
    return count === 0 ? undefined : { count, schedules, cause, lastUs };
  }
}
