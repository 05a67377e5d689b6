/** Formats times and durations for monitoring documents. */
export { formatRtt, formatUptime } from '../base/text/quantity-text.ts';

/** The reference server's text for "no time". */
export const ZERO_TIME = '0001-01-01T00:00:00Z';

/** RFC 3339 in UTC, without trailing zeros. */
export function formatTime(microseconds: number): string {
  const milliseconds = Math.floor(microseconds / 1000);
  const [seconds = ''] = new Date(milliseconds).toISOString().split('.');
  const fraction = String(Math.floor(microseconds) % 1_000_000)
    .padStart(6, '0')
    .replace(/0+$/, '');
  return fraction === '' ? `${seconds}Z` : `${seconds}.${fraction}Z`;
}

/** An object with the field `key`, or an empty one if `field` is zero, empty or false, like Go's `omitempty`. */
export function unlessEmpty<Key extends string, Value>(
  key: Key,
  field: Value,
): Partial<Record<Key, NonNullable<Value>>> {
  const empty =
    field === undefined ||
    field === null ||
    field === 0 ||
    field === '' ||
    field === false ||
    (Array.isArray(field) && field.length === 0);
  return empty ? {} : ({ [key]: field } as Record<Key, NonNullable<Value>>);
}
