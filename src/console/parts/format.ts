/** Formats numbers, sizes and times, and calculates rates between two samples. */
import { formatRoughly, formatShortBytes, formatShortCount } from '../../base/text/quantity-text.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from '../../base/time/units.ts';

const MISSING = '–';

/** Writes a number with about three digits. */
export function count(value: number | undefined): string {
  return value === undefined ? MISSING : formatShortCount(value);
}

/** Writes the value of a chart's grid line, which must not be rounded. */
export function gridValue(value: number): string {
  const text = value.toLocaleString('en-US', { notation: 'compact', maximumSignificantDigits: 4 });
  return text.replace('K', 'k').replace('B', 'G');
}

/** Writes a number with all digits. */
export function exact(value: number | undefined): string {
  return value === undefined ? MISSING : value.toLocaleString('en-US');
}

export function countOf(value: number, noun: string): string {
  return `${exact(value)} ${noun}${value === 1 ? '' : 's'}`;
}

export function bytes(value: number | undefined): string {
  return value === undefined ? MISSING : formatShortBytes(value);
}

/** Writes a rate, which is unknown until it has been measured twice. */
export function perSecond(rate: number | undefined, format = count): string {
  return rate === undefined ? '…' : `${format(rate)}/s`;
}

export function duration(seconds: number): string {
  return formatRoughly(seconds * SECOND_MS, { min: MINUTE_MS, h: HOUR_MS, d: 2 * DAY_MS });
}

/** Writes a time in the browser's zone, and its date unless that is today. */
export function time(moment: string | number): string {
  const date = new Date(moment);
  const isToday = date.toDateString() === new Date().toDateString();
  const clock = date.toLocaleTimeString(undefined, { hourCycle: 'h23' });
  return isToday ? clock : `${date.toLocaleDateString()} ${clock}`;
}

/** Returns a list's caption: `some`, or `none` if the list is certainly empty. `doubt`: why rows may be missing. */
export function listCaption(
  { total, doubt }: { readonly total: number; readonly doubt: string | undefined },
  some: string,
  none: string,
): string {
  if (doubt === undefined) return total === 0 ? none : some;
  return total === 0 ? `Unknown, because ${doubt}` : `${some}. Some may be missing, because ${doubt}`;
}

/** Computes the growth rates of counters. Only the samples of the last two refreshes are kept. */
export class Rates {
  #before = new Map<string, Counted>();
  #now = new Map<string, Counted>();

  /** Call this once for each refresh. */
  begin(): void {
    this.#before = this.#now;
    this.#now = new Map();
  }

  /** Writes the counter's growth per second, which is unknown for its first sample. */
  of(key: string, value: number | undefined, atMs: number, format = count): string {
    if (value === undefined) return MISSING;
    const before = this.#before.get(key);
    // A sample that is no newer than the previous one keeps the previous rate.
    const isSame = before !== undefined && atMs <= before.atMs;
    const rate = before && !isSame ? Math.max(0, ((value - before.value) * 1000) / (atMs - before.atMs)) : before?.rate;
    this.#now.set(key, isSame ? before : { value, atMs, rate });
    return perSecond(rate, format);
  }
}

interface Counted {
  readonly value: number;
  readonly atMs: number;
  readonly rate: number | undefined;
}
