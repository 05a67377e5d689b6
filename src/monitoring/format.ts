/** Formats times and durations for monitoring documents. */
import { formatRfc3339 } from '../base/time/rfc3339.ts';

export { formatRtt, formatUptime } from '../base/text/quantity-text.ts';
export { ZERO_TIME } from '../base/time/rfc3339.ts';

/** Like `formatRfc3339`, but it takes fractions, and 0 is the start of 1970. */
export function formatTime(microseconds: number): string {
  const whole = Math.floor(microseconds);
  return whole === 0 ? '1970-01-01T00:00:00Z' : formatRfc3339(whole);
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
