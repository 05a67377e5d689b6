/**
 * Adds and subtracts the totals of counters, and reads and writes them in messages. A total is a number while that is
 * exact, and a BigInt beyond that.
 */
import { parseObject } from '../../base/text/json-fields.ts';

export type Count = number | bigint;

/** Each source's contribution so far, by stream and subject in that stream. */
export type CounterSources = Readonly<Record<string, Readonly<Record<string, string>>>>;

/** State of a counter, as the last message of its subject describes it. */
export interface Counter {
  readonly total: Count;
  /** Undefined if no source contributes to the counter. */
  readonly sources: CounterSources | undefined;
}

export const NO_COUNTER: Counter = { total: 0, sources: undefined };
export const COUNTER_SOURCES_HEADER = 'Nats-Counter-Sources';

const DECIMAL = /^[+-]?[0-9]+$/;
/** A decimal of up to this many characters is always exact as a number. */
const EXACT_DIGITS = 15;

/** Undefined if `text` is not a whole decimal number. */
export function parseCount(text: string): Count | undefined {
  if (!DECIMAL.test(text)) return undefined;
  if (text.length <= EXACT_DIGITS) return Number(text);
  return exact(text.startsWith('-') ? -BigInt(text.slice(1)) : BigInt(text.replace('+', '')));
}

export function addCounts(a: Count, b: Count): Count {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b;
    if (Number.isSafeInteger(sum)) return sum;
  }
  return exact(BigInt(a) + BigInt(b));
}

export function subtractCounts(a: Count, b: Count): Count {
  return addCounts(a, -b);
}

/**
 * Reads a counter from a stored message: its payload, and its `Nats-Counter-Sources` header. Undefined if it is not a
 * counter.
 */
export function readCounter(payload: Buffer, sources: string | undefined): Counter | undefined {
  const body = parseObject(payload);
  if (body === undefined) return undefined;
  const value = body['val'] ?? '0';
  const total = typeof value === 'string' ? parseCount(value) : undefined;
  if (total === undefined) return undefined;
  if (sources === undefined || sources === '' || sources === 'null') return { total, sources: undefined };
  const parsed = parseObject(sources);
  if (!isSources(parsed)) return undefined;
  return { total, sources: Object.keys(parsed).length === 0 ? undefined : parsed };
}

export function counterPayload(total: Count): Buffer {
  return Buffer.from(`{"val":"${total}"}`);
}

/** Contribution of a source's subject. An unreadable value counts as zero, as with the reference server. */
export function shareOf({ sources }: Counter, origin: string, subject: string): Count {
  // Clients choose these names, so they must not match properties that every object inherits.
  if (sources === undefined || !Object.hasOwn(sources, origin)) return 0;
  const shares = sources[origin]!;
  return Object.hasOwn(shares, subject) ? (parseCount(shares[subject]!) ?? 0) : 0;
}

export function withShare(
  sources: CounterSources,
  { origin, subject, total }: { readonly origin: string; readonly subject: string; readonly total: Count },
): CounterSources {
  const shares = Object.hasOwn(sources, origin) ? sources[origin] : {};
  return { ...sources, [origin]: { ...shares, [subject]: String(total) } };
}

/** Text of the header, with sorted names as the reference server writes it. */
export function sourcesText(sources: CounterSources): string {
  return objectText(sources, (shares) => objectText(shares, jsonText));
}

/** Writes the object field by field, because JavaScript moves names that look like numbers to the front. */
function objectText<T>(fields: Readonly<Record<string, T>>, valueText: (value: T) => string): string {
  const names = Object.keys(fields).sort();
  return `{${names.map((name) => `${jsonText(name)}:${valueText(fields[name]!)}`).join(',')}}`;
}

function jsonText(text: string): string {
  return JSON.stringify(text).replace(/[<>&]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`);
}

function exact(count: bigint): Count {
  const number = Number(count);
  return Number.isSafeInteger(number) ? number : count;
}

function isSources(value: Record<string, unknown> | undefined): value is Record<string, Record<string, string>> {
  return (
    value !== undefined &&
    Object.values(value).every(
      (totals) =>
        typeof totals === 'object' &&
        totals !== null &&
        Object.values(totals).every((total) => typeof total === 'string'),
    )
  );
}
