/** Parses and formats quantities: bytes, durations, counts and times. */
import { formatCount, LONG_UNITS_MS } from '../base/text/quantity-text.ts';
import { sumOfUnits } from '../base/time/go-duration.ts';
import { ZERO_TIME } from '../base/time/rfc3339.ts';
import { DAY_MS } from '../base/time/units.ts';
import { UsageError } from './failure.ts';

export { formatAge, formatBytes, formatCount, formatCountOf, formatDuration } from '../base/text/quantity-text.ts';
export { msToNanos as toNanos, nanosToMs as fromNanos } from '../base/time/go-duration.ts';

const BYTE_UNITS: Readonly<Record<string, number>> = {
  '': 1,
  b: 1,
  k: 2 ** 10,
  kib: 2 ** 10,
  kb: 1e3,
  m: 2 ** 20,
  mib: 2 ** 20,
  mb: 1e6,
  g: 2 ** 30,
  gib: 2 ** 30,
  gb: 1e9,
  t: 2 ** 40,
  tib: 2 ** 40,
  tb: 1e12,
};

/** Reads `10MiB`, `1.5GB`, `64K` (binary) or `1024`. `-1` and `unlimited` return -1. @throws {UsageError} */
export function parseBytes(text: string): number {
  if (text === '-1' || text === 'unlimited') return -1;
  const match = /^(\d+(?:\.\d+)?)\s*([a-z]*)$/i.exec(text);
  const unit = BYTE_UNITS[match?.[2]!.toLowerCase() ?? '?'];
  if (match === null || unit === undefined) throw new UsageError(`"${text}" is not a size such as 10MiB, 64K or 1GB`);
  return Math.round(Number(match[1]) * unit);
}

const DURATION_UNITS_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1000,
  w: 7 * DAY_MS,
  ...LONG_UNITS_MS,
};

/** Reads `5m`, `1h30m`, `250ms`, `2d` or `0`. Returns milliseconds. @throws {UsageError} */
export function parseDuration(text: string): number {
  const milliseconds = sumOfUnits(text, DURATION_UNITS_MS);
  if (milliseconds === undefined) throw new UsageError(`"${text}" is not a duration such as 5m, 1h30m or 250ms`);
  return milliseconds;
}

/** Reads a date, a date with time, or a duration before `now`. Returns RFC 3339. @throws {UsageError} */
export function parseTime(text: string, now: number): string {
  if (/^\d+(\.\d+)?[a-z\u00b5]/.test(text)) return new Date(now - parseDuration(text)).toISOString();
  const time = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(text) : NaN;
  if (Number.isNaN(time)) throw new UsageError(`"${text}" is not a time such as 2026-01-31T12:00:00Z or 1h (ago)`);
  return new Date(time).toISOString();
}

/** Like `parseTime`, but a duration counts from now into the future. @throws {UsageError} */
export function parseFutureTime(text: string): string {
  if (/^\d{4}-/.test(text)) return parseTime(text, Date.now());
  return new Date(Date.now() + parseDuration(text)).toISOString();
}

/** Formats a limit of the API, in which -1 and sometimes 0 mean "no limit". */
export function formatLimit(limit: number | undefined, format: (value: number) => string = formatCount): string {
  return limit === undefined || limit <= 0 ? 'unlimited' : format(limit);
}

/** Formats a duration for message headers, whose largest unit is the hour. */
export function formatGoDuration(milliseconds: number): string {
  return milliseconds % 1000 === 0 ? `${milliseconds / 1000}s` : `${milliseconds}ms`;
}

/** Formats local date and time. The API's zero time becomes "never". */
export function formatTime(time: string | Date | undefined): string {
  if (time === undefined || time === ZERO_TIME) return 'never';
  const date = new Date(time);
  const local = new Date(date.getTime() - date.getTimezoneOffset() * 60_000);
  return local.toISOString().slice(0, 19).replace('T', ' ');
}
