/**
 * Parses the time of an `@at` schedule as all replicas always have. Up to version 0.11, leaders proposed times such as
 * 31 February or 24:00, which run over into the following days. Such entries must still be applied, and fire.
 */
const FORM = /^(\d{4}-\d\d-\d\d)[Tt](\d\d:\d\d:\d\d)(?:[.,](\d{1,9}))?([Zz]|[+-]\d\d:\d\d)$/;

/** Returns the time in microseconds, rounded up; undefined if `text` is not a time. */
export function parseLaxTime(text: string): number | undefined {
  const [, date, clock, fraction = '', zone] = FORM.exec(text) ?? [];
  const timeMs = zone === undefined ? NaN : Date.parse(`${date!}T${clock!}${zone.toUpperCase()}`);
  return Number.isNaN(timeMs) ? undefined : timeMs * 1000 + Math.ceil(Number(fraction.padEnd(9, '0')) / 1000);
}
