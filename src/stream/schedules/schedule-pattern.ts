/**
 * Parses the patterns of scheduled messages (`@at`, `@every`, named patterns and six cron fields), and computes when
 * they fire. Parsing needs neither a clock nor time zone data, so all replicas parse a pattern alike; only the leader
 * computes when it fires.
 */
import { parseDurationNs } from '../../base/time/go-duration.ts';
import { parseTimeUs } from '../../base/time/go-time.ts';
import { parseLaxTime } from '../former/lax-times.ts';
import { MAX_SCHEDULE_INTERVAL_NS, MIN_SCHEDULE_INTERVAL_NS } from '../time-limits.ts';
import { lastCronTime, nextCronTime, parseCron, type CronFields } from './cron.ts';

const US_PER_SECOND = 1_000_000;

const NAMED: ReadonlyMap<string, string> = new Map([
  ['@yearly', '0 0 0 1 1 *'],
  ['@annually', '0 0 0 1 1 *'],
  ['@monthly', '0 0 0 1 * *'],
  ['@weekly', '0 0 0 * * 0'],
  ['@daily', '0 0 0 * * *'],
  ['@midnight', '0 0 0 * * *'],
  ['@hourly', '0 0 * * * *'],
]);

export type SchedulePattern =
  | { readonly kind: 'once'; readonly atUs: number }
  | { readonly kind: 'every'; readonly intervalUs: number }
  | { readonly kind: 'cron'; readonly fields: CronFields };

export function parseSchedule(text: string): SchedulePattern | undefined {
  if (text.startsWith('@at ')) {
    const atUs = parseLaxTime(text.slice('@at '.length));
    return atUs === undefined ? undefined : { kind: 'once', atUs };
  }
  if (text.startsWith('@every ')) {
    const interval = parseDurationNs(text.slice('@every '.length));
    if (interval === undefined || interval < MIN_SCHEDULE_INTERVAL_NS || interval >= MAX_SCHEDULE_INTERVAL_NS)
      return undefined;
    return { kind: 'every', intervalUs: Math.floor(interval / 1000) };
  }
  const fields = parseCron(NAMED.get(text) ?? text);
  return fields === undefined ? undefined : { kind: 'cron', fields };
}

/** True for a pattern that replicas would accept although its time does not exist. The leader refuses it. */
export function hasInvalidTime(text: string): boolean {
  const time = text.startsWith('@at ') ? text.slice('@at '.length) : '';
  return parseLaxTime(time) !== undefined && parseTimeUs(time) === undefined;
}

/** The time from which a schedule's next firing is computed. */
export interface ScheduleStart {
  /** Time for which the schedule last fired, or at which it was stored. */
  readonly sinceUs: number;
  readonly hasFired: boolean;
}

/** First time after `sinceUs` for which the schedule fires, even if that is in the past. Undefined if there is none. */
export function firingAfter(pattern: SchedulePattern, zone: string, start: ScheduleStart): number | undefined {
  const { sinceUs, hasFired } = start;
  switch (pattern.kind) {
    case 'once':
      return hasFired ? undefined : pattern.atUs;
    case 'every':
      return (hasFired ? sinceUs : toSecond(sinceUs)) + pattern.intervalUs;
    case 'cron':
      return nextCronTime(pattern.fields, sinceUs, zone);
  }
}

/**
 * Like `firingAfter`, but returns the latest of several times that have passed by `nowUs`: a schedule fires only once
 * for all of them.
 */
export function nextFiring(
  pattern: SchedulePattern,
  zone: string,
  start: ScheduleStart & { readonly nowUs: number },
): number | undefined {
  const { nowUs } = start;
  const next = firingAfter(pattern, zone, start);
  if (next === undefined || next > nowUs) return next;
  switch (pattern.kind) {
    case 'once':
      return next;
    case 'every':
      return nowUs - ((nowUs - next) % pattern.intervalUs);
    case 'cron':
      return lastCronTime(pattern.fields, next, nowUs, zone);
  }
}

function toSecond(timeUs: number): number {
  return Math.round(timeUs / US_PER_SECOND) * US_PER_SECOND;
}
