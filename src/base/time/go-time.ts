/**
 * Parses the times in requests: RFC 3339 with the small deviations that the reference server accepts, and with its
 * error texts.
 */
import { excerpt } from '../text/excerpt.ts';
import type { TimestampUs } from '../brand.ts';
import { formatRfc3339 } from './rfc3339.ts';

export type GoTime =
  | {
      readonly ok: true;
      /** The time rounded up to microseconds, so that as a lower limit it includes exactly the same messages. */
      readonly timeUs: TimestampUs;
      /** The time as the reference server shows it, with nanoseconds and time zone. */
      readonly text: string;
    }
  | { readonly ok: false; readonly error: string };

const LAYOUT = '2006-01-02T15:04:05Z07:00';
const MAX_FRACTION_DIGITS = 9;

/** Parses a time, or describes the error. Never throws. */
export function parseGoTime(text: string): GoTime {
  const parser = new GoTimeParser(text);
  const timeUs = parser.parse();
  if (timeUs === null) return { ok: false, error: parser.error };
  return { ok: true, timeUs: timeUs as TimestampUs, text: parser.shown };
}

/** Like `parseGoTime`, but returns only the time, or undefined. */
export function parseTimeUs(text: string): TimestampUs | undefined {
  const time = parseGoTime(text);
  return time.ok ? time.timeUs : undefined;
}

/** Formats `timeUs` like the text in `sent` that it comes from, if there is one; otherwise in UTC. */
export function formatAsSent(timeUs: TimestampUs, sent: readonly string[] = []): string {
  return sent.find((text) => parseTimeUs(text) === timeUs) ?? formatRfc3339(timeUs);
}

interface NumberForm {
  /** The part of Go's time layout that this number stands for. */
  readonly element: string;
  /** Name of the number in the error "out of range". */
  readonly name: string;
  readonly min: number;
  readonly max: number;
  /** True if a single digit is enough. */
  readonly short?: boolean;
}

const MONTH: NumberForm = { element: '01', name: 'month', min: 1, max: 12 };
/** Whether the month has this day is checked at the end. */
const DAY: NumberForm = { element: '02', name: 'day', min: 0, max: 99 };
const HOUR: NumberForm = { element: '15', name: 'hour', min: 0, max: 23, short: true };
const MINUTE: NumberForm = { element: '04', name: 'minute', min: 0, max: 59 };
const SECOND: NumberForm = { element: '05', name: 'second', min: 0, max: 59 };

/** Parses from left to right. A method that fails sets `error` and returns null, and parsing stops. */
class GoTimeParser {
  readonly #text: string;
  #rest: string;
  error = '';
  /** The parsed time in the format that clients see. */
  shown = '';

  constructor(text: string) {
    this.#text = text;
    this.#rest = text;
  }

  parse(): number | null {
    const year = this.#year();
    const month = year === null || !this.#skip('-') ? null : this.#number(MONTH);
    const day = month === null || !this.#skip('-') ? null : this.#number(DAY);
    const hour = day === null || !this.#skip('T') ? null : this.#number(HOUR);
    const minute = hour === null || !this.#skip(':') ? null : this.#number(MINUTE);
    const second = minute === null || !this.#skip(':') ? null : this.#number(SECOND);
    if (second === null) return null;
    const nanos = this.#fraction();
    const zoneAt = this.#text.length - this.#rest.length;
    const offsetMinutes = this.#zone();
    if (offsetMinutes === null) return null;
    if (this.#rest !== '') return this.#fail(`: extra text: ${quoted(this.#rest)}`);
    // `Date.UTC` would interpret years below 100 as years of the last century.
    const date = new Date(0);
    date.setUTCFullYear(year!, month! - 1, day!);
    if (day === 0 || date.getUTCDate() !== day) return this.#fail(': day out of range');
    const fraction = nanos === 0 ? '' : `.${String(nanos).padStart(9, '0').replace(/0+$/, '')}`;
    const zone = offsetMinutes === 0 ? 'Z' : this.#text.slice(zoneAt);
    this.shown = `${this.#text.slice(0, 11)}${[hour!, minute!, second].map(twoDigits).join(':')}${fraction}${zone}`;
    const milliseconds = date.setUTCHours(hour!, minute! - offsetMinutes, second);
    return milliseconds * 1000 + Math.ceil(nanos / 1000);
  }

  #year(): number | null {
    const digits = this.#rest.slice(0, 4);
    if (!/^[0-9]{4}$/.test(digits)) return this.#cannot('2006');
    this.#rest = this.#rest.slice(4);
    return Number(digits);
  }

  #number({ element, name, min, max, short = false }: NumberForm): number | null {
    const digits = /^[0-9]{1,2}/.exec(this.#rest)?.[0] ?? '';
    if (digits.length < (short ? 1 : 2)) return this.#cannot(element);
    this.#rest = this.#rest.slice(digits.length);
    const value = Number(digits);
    return value < min || value > max ? this.#fail(`: ${name} out of range`) : value;
  }

  /** Fraction of a second in nanoseconds. */
  #fraction(): number {
    const digits = /^[.,]([0-9]+)/.exec(this.#rest)?.[1];
    if (digits === undefined) return 0;
    this.#rest = this.#rest.slice(digits.length + 1);
    return Number(digits.slice(0, MAX_FRACTION_DIGITS).padEnd(MAX_FRACTION_DIGITS, '0'));
  }

  /** Offset of the time zone in minutes east of UTC. */
  #zone(): number | null {
    if (this.#rest.startsWith('Z')) {
      this.#rest = this.#rest.slice(1);
      return 0;
    }
    const match = /^([+-])([0-9]{2}):([0-9]{2})/.exec(this.#rest);
    if (match === null) return this.#cannot('Z07:00');
    this.#rest = this.#rest.slice(match[0].length);
    const [hours, minutes] = [Number(match[2]), Number(match[3])];
    if (hours > 24) return this.#fail(': time zone offset hour out of range');
    if (minutes > 60) return this.#fail(': time zone offset minute out of range');
    return (match[1] === '-' ? -1 : 1) * (hours * 60 + minutes);
  }

  #skip(literal: string): boolean {
    if (!this.#rest.startsWith(literal)) {
      this.#cannot(literal);
      return false;
    }
    this.#rest = this.#rest.slice(literal.length);
    return true;
  }

  #cannot(element: string): null {
    return this.#fail(` as "${LAYOUT}": cannot parse ${quoted(this.#rest)} as "${element}"`);
  }

  #fail(what: string): null {
    this.error = `parsing time ${quoted(this.#text)}${what}`;
    return null;
  }
}

function twoDigits(value: number): string {
  return String(value).padStart(2, '0');
}

/** Quotes an excerpt, with hexadecimal codes for bytes that are not printable. */
function quoted(text: string): string {
  let shown = '';
  for (const byte of Buffer.from(excerpt(text))) {
    const char = String.fromCharCode(byte);
    if (char === '"' || char === '\\') shown += `\\${char}`;
    else if (byte < 0x20 || byte >= 0x80) shown += `\\x${byte.toString(16).padStart(2, '0')}`;
    else shown += char;
  }
  return `"${shown}"`;
}
