/**
 * Parses cron patterns with six fields (seconds, minutes, hours, day of month, month, day of week), and finds the times
 * that they match in a time zone.
 *
 * When clocks change, the rule is that of cron(8). A pattern with fixed times of day matches at the change if one of
 * them is skipped, and only in the first pass of a repeated hour. Any other pattern follows the clock, so it keeps its
 * rhythm. Differs from the reference server, where all patterns follow the clock.
 *
 * `croner` and `cron-parser` accept other patterns than the reference server, and every replica must accept the same
 * ones in every version.
 */
import { Cache } from '../../base/collections/cache.ts';
import { DAY_MS, SECOND_MS } from '../../base/time/units.ts';
import { firstChange, isKnownZone, zoneOffsetMs } from './time-zones.ts';

/** A pattern that matches no time within this many years never matches. */
const HORIZON_MS = 5 * 366 * DAY_MS;
/** No time zone sets its clocks back by more than this. */
const MAX_SHIFT_MS = DAY_MS;
const MAX_KEPT_PATTERNS = 256;
const MAX_KEPT_PATTERN_LENGTH = 100;

interface Range {
  readonly min: number;
  readonly max: number;
  readonly names: readonly string[];
}

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const WEEKDAYS = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
const DAYS_PER_MONTH = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

const SECONDS: Range = { min: 0, max: 59, names: [] };
const HOURS: Range = { min: 0, max: 23, names: [] };
const DAYS: Range = { min: 1, max: 31, names: [] };
const MONTHS_OF_YEAR: Range = { min: 1, max: 12, names: MONTHS };
const DAYS_OF_WEEK: Range = { min: 0, max: 6, names: WEEKDAYS };

/** Allowed values of one field; `isAny`: the field allows all of them. */
interface Field {
  readonly allowed: readonly boolean[];
  readonly isAny: boolean;
  /** True if it lists its values: it has no wildcard or step without an end, and leaves some value out. */
  readonly isFixed: boolean;
}

export interface CronFields {
  readonly seconds: Field;
  readonly minutes: Field;
  readonly hours: Field;
  readonly days: Field;
  readonly months: Field;
  readonly weekdays: Field;
}

/** Many schedules share a pattern, and each is parsed when it is checked, planned and fired. */
const parsedPatterns = new Cache<string, CronFields>(MAX_KEPT_PATTERNS);

/** Undefined if the text doesn't have six valid fields, or if they match no day of the year. */
export function parseCron(text: string): CronFields | undefined {
  const kept = parsedPatterns.get(text);
  if (kept !== undefined) return kept;
  const fields = parseFields(text);
  if (fields !== undefined && text.length <= MAX_KEPT_PATTERN_LENGTH) parsedPatterns.set(text, fields);
  return fields;
}

function parseFields(text: string): CronFields | undefined {
  const parts = text.split(/\s+/).filter((part) => part !== '');
  if (parts.length !== 6) return undefined;
  const seconds = parseField(parts[0]!, SECONDS);
  const minutes = parseField(parts[1]!, SECONDS);
  const hours = parseField(parts[2]!, HOURS);
  const days = parseField(parts[3]!, DAYS);
  const months = parseField(parts[4]!, MONTHS_OF_YEAR);
  const weekdays = parseField(parts[5]!, DAYS_OF_WEEK);
  if (!seconds || !minutes || !hours || !days || !months || !weekdays) return undefined;
  const fields = { seconds, minutes, hours, days, months, weekdays };
  return namesADay(fields) ? fields : undefined;
}

/**
 * First matching time after `afterUs`, in microseconds. Undefined if there is none for years, or if the zone is
 * unknown. Times after `untilUs` may not be found.
 */
export function nextCronTime(
  fields: CronFields,
  afterUs: number,
  zone: string,
  untilUs = Infinity,
): number | undefined {
  if (!isKnownZone(zone)) return undefined;
  const hasFixedTimes = fields.hours.isFixed && fields.minutes.isFixed && fields.seconds.isFixed;
  let from = secondAfter(afterUs);
  const horizon = Math.min(from + HORIZON_MS, secondAfter(untilUs));
  while (from < horizon) {
    const offset = zoneOffsetMs(zone, from);
    const lastChange = hasFixedTimes ? firstChange(zone, from - MAX_SHIFT_MS, from) : undefined;
    if (lastChange !== undefined) {
      const formerOffset = zoneOffsetMs(zone, lastChange - SECOND_MS);
      if (from === lastChange && matchesBetween(fields, from + formerOffset, from + offset)) return from * 1000;
      // If the clocks were set back, the search begins where they show new times again.
      from = Math.max(from, lastChange + formerOffset - offset);
    }
    const local = nextLocal(fields, from + offset, horizon + offset);
    const time = local === undefined ? horizon : local - offset;
    const change = firstChange(zone, from, time);
    if (change === undefined) return local === undefined ? undefined : time * 1000;
    // The clocks change before the match: searches again from that change on.
    from = change;
  }
  return undefined;
}

/** Last matching time up to `untilUs`. `earlierUs` must be a matching time. */
export function lastCronTime(fields: CronFields, earlierUs: number, untilUs: number, zone: string): number {
  let lastUs = earlierUs;
  // No matching time lies between this and `untilUs`.
  let noneAfterUs = untilUs;
  while (noneAfterUs - lastUs >= SECOND_MS * 1000) {
    const middleUs = Math.floor((lastUs + noneAfterUs) / 2);
    const nextUs = nextCronTime(fields, middleUs, zone, untilUs);
    if (nextUs !== undefined && nextUs <= untilUs) lastUs = nextUs;
    else noneAfterUs = middleUs;
  }
  return lastUs;
}

/** The first whole second after `timeUs`, in milliseconds. */
function secondAfter(timeUs: number): number {
  return (Math.floor(timeUs / 1000 / SECOND_MS) + 1) * SECOND_MS;
}

function parseField(text: string, range: Range): Field | undefined {
  const allowed = new Array<boolean>(range.max + 1).fill(false);
  let isAny = false;
  let isOpen = false;
  const items = text.split(',').filter((item) => item !== '');
  if (items.length === 0) return undefined;
  for (const item of items) {
    const parsed = parseItem(item, range);
    if (parsed === undefined) return undefined;
    const { first, last, step } = parsed;
    for (let value = first; value <= last; value += step) allowed[value] = true;
    isAny ||= parsed.isAny;
    isOpen ||= parsed.isOpen;
  }
  return { allowed, isAny, isFixed: !isOpen && allowed.includes(false, range.min) };
}

interface Item {
  readonly first: number;
  readonly last: number;
  readonly step: number;
  readonly isAny: boolean;
  /** True if it names no last value. */
  readonly isOpen: boolean;
}

/** Parses `*`, `?`, `n` or `n-m`, each with an optional `/step`; `n/step` continues to the end of the range. */
function parseItem(item: string, range: Range): Item | undefined {
  const [span, stepText, ...more] = item.split('/');
  if (span === undefined || more.length > 0) return undefined;
  const step = stepText === undefined ? 1 : parseNumber(stepText);
  if (step === undefined || step === 0) return undefined;
  const [low, high, ...rest] = span.split('-');
  if (low === undefined || rest.length > 0) return undefined;
  if (low === '*' || low === '?') return { first: range.min, last: range.max, step, isAny: step === 1, isOpen: true };
  const first = parseValue(low, range);
  const last = high !== undefined ? parseValue(high, range) : stepText === undefined ? first : range.max;
  if (first === undefined || last === undefined || first > last) return undefined;
  const isOpen = high === undefined && stepText !== undefined;
  return first < range.min || last > range.max ? undefined : { first, last, step, isAny: false, isOpen };
}

function parseValue(text: string, { min, names }: Range): number | undefined {
  const name = names.indexOf(text.toLowerCase());
  return name >= 0 ? name + min : parseNumber(text);
}

function parseNumber(text: string): number | undefined {
  return /^\+?\d{1,9}$/.test(text) ? Number(text) : undefined;
}

function namesADay({ days, months, weekdays }: CronFields): boolean {
  if (days.isAny || !weekdays.isAny) return true;
  return DAYS_PER_MONTH.some((length, month) => months.allowed[month + 1]! && days.allowed.indexOf(true) <= length);
}

/** First matching time in [from, until), as shown by a clock: milliseconds as if the time zone were UTC. */
function nextLocal(fields: CronFields, from: number, until: number): number | undefined {
  for (let day = Math.floor(from / DAY_MS) * DAY_MS; day < until; day += DAY_MS) {
    const date = new Date(day);
    if (!fields.months.allowed[date.getUTCMonth() + 1]!) {
      day = Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + 1, 1) - DAY_MS;
      continue;
    }
    if (!fitsDay(fields, date)) continue;
    const time = nextOfDay(fields, Math.max(0, from - day));
    if (time !== undefined) return day + time;
  }
  return undefined;
}

/** Whether a time in [from, until) matches, as shown by a clock. */
function matchesBetween(fields: CronFields, from: number, until: number): boolean {
  return (nextLocal(fields, from, until) ?? until) < until;
}

/** If both day of month and day of week are restricted, a match of either is enough. */
function fitsDay({ days, weekdays }: CronFields, date: Date): boolean {
  const fitsDate = days.allowed[date.getUTCDate()]!;
  const fitsWeekday = weekdays.allowed[date.getUTCDay()]!;
  return days.isAny || weekdays.isAny ? fitsDate && fitsWeekday : fitsDate || fitsWeekday;
}

/** First matching time of a day at or after `from`; both in milliseconds since midnight. */
function nextOfDay({ hours, minutes, seconds }: CronFields, from: number): number | undefined {
  const start = Math.ceil(from / SECOND_MS);
  for (let hour = Math.floor(start / 3600); hour < 24; hour++) {
    if (!hours.allowed[hour]!) continue;
    for (let minute = Math.max(0, Math.floor((start - hour * 3600) / 60)); minute < 60; minute++) {
      if (!minutes.allowed[minute]!) continue;
      const passed = hour * 3600 + minute * 60;
      const second = seconds.allowed.indexOf(true, Math.max(0, start - passed));
      if (second >= 0) return (passed + second) * SECOND_MS;
    }
  }
  return undefined;
}
