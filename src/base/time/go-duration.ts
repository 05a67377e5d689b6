/**
 * Parses and formats durations in Go's notation, such as `1.5s`, `2m30s` or `500ms`, which clients and configuration
 * files use.
 */
import { inWholeUnits, type Units } from '../text/quantity-text.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS, NS_PER_MS } from './units.ts';

const UNIT_NS: Units = {
  ns: 1,
  us: 1e3,
  µs: 1e3,
  μs: 1e3,
  ms: 1e6,
  s: 1e9,
  m: 60e9,
  h: 3600e9,
};
const MAX_DURATION_TEXT = 64;

/** Nanoseconds; undefined if `text` is not a duration. */
export function parseDurationNs(text: string): number | undefined {
  return parseDuration(text, 1);
}

/** Milliseconds, possibly with a fraction; undefined if `text` is not a duration. */
export function parseDurationMs(text: string): number | undefined {
  return parseDuration(text, NS_PER_MS);
}

/** Like `parseDurationMs`, but the text may begin with days, as in `1d12h`. */
export function parseLongDurationMs(text: string): number | undefined {
  const [, days, rest] = /^(\d+(?:\.\d+)?)d(\d.*)?$/.exec(text) ?? [];
  if (days === undefined) return parseDurationMs(text);
  const restMs = parseDurationMs(rest ?? '0s');
  return restMs === undefined ? undefined : Number(days) * DAY_MS + restMs;
}

function parseDuration(text: string, resultUnitNs: number): number | undefined {
  if (text.length > MAX_DURATION_TEXT) return undefined;
  const total = sumOfUnits(text.replace(/^[-+]/, ''), UNIT_NS, resultUnitNs);
  return total !== undefined && total > 0 && text.startsWith('-') ? -total : total;
}

/** Reads `0`, or amounts with units such as `1h30m`, and divides by `resultUnit`. Undefined for any other text. */
export function sumOfUnits(text: string, units: Units, resultUnit = 1): number | undefined {
  if (text === '0') return 0;
  let [total, read] = [0, 0];
  for (const [part, amount, unit] of text.matchAll(/(\d+(?:\.\d*)?|\.\d+)([^\d.]+)/gy)) {
    if (!Object.hasOwn(units, unit!)) return undefined;
    total += Number(amount) * (units[unit!]! / resultUnit);
    read += part.length;
  }
  return read > 0 && read === text.length ? total : undefined;
}

/** Formats a duration, such as `1h0m0s`, `1.5s`, `250ms` or `1µs`. */
export function goDurationText(milliseconds: number): string {
  if (milliseconds === 0) return '0s';
  if (milliseconds < 0) return `-${goDurationText(-milliseconds)}`;
  if (milliseconds < 1) {
    const nanos = Math.round(milliseconds * NS_PER_MS);
    return nanos < 1000 ? `${nanos}ns` : `${nanos / 1000}µs`;
  }
  if (milliseconds < 1000) return `${milliseconds}ms`;
  const { text, rest } = inWholeUnits(milliseconds, { h: HOUR_MS, m: MINUTE_MS });
  return `${text}${rest / 1000}s`;
}

/** Converts nanoseconds of the API to milliseconds. Fractions are kept, so that the conversion back is exact. */
export function nanosToMs(nanos: number): number {
  return nanos / NS_PER_MS;
}

export function msToNanos(milliseconds: number): number {
  return Math.round(milliseconds * NS_PER_MS);
}
