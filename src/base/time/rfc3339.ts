/** Formats times as RFC 3339 in UTC. go-time.ts parses them. */
import type { TimestampUs } from '../brand.ts';
import { writePaddedDecimal } from '../bytes/byte-writing.ts';

/** Go's text for "no time". */
export const ZERO_TIME = '0001-01-01T00:00:00Z';
/** The zero time of Go, in microseconds relative to 1970. */
const ZERO_TIME_US = -62_135_596_800_000_000 as TimestampUs;

/** Formats a time in UTC with as many digits as needed. 0 means "never" and becomes Go's zero time. */
export function formatRfc3339(timestampUs: number): string {
  if (timestampUs === 0 || timestampUs === ZERO_TIME_US) return ZERO_TIME;
  const isCommon = Number.isSafeInteger(timestampUs) && timestampUs > 0;
  if (isCommon) return scratch.toString('latin1', 0, writeRfc3339(scratch, 0, timestampUs));
  const micros = ((timestampUs % 1_000_000) + 1_000_000) % 1_000_000;
  const seconds = new Date((timestampUs - micros) / 1000).toISOString().slice(0, 19);
  const fraction = micros === 0 ? '' : `.${String(micros).padStart(6, '0').replace(/0+$/, '')}`;
  return `${seconds}${fraction}Z`;
}

/** Longest text that `writeRfc3339` writes. */
export const MAX_RFC3339_BYTES = 32;
const US_PER_SECOND = 1_000_000;
const SECONDS_PER_DAY = 86_400;
const DATE_BYTES = 11;
const ZERO = 0x30;
/** Date and time of day that were written last, because consecutive times are mostly close to each other. */
const written = Buffer.from(ZERO_TIME.slice(0, -1), 'latin1');
const scratch = Buffer.alloc(MAX_RFC3339_BYTES);
let writtenDay = -1;
let writtenSecond = -1;

function setWritten(second: number): void {
  const day = Math.floor(second / SECONDS_PER_DAY);
  if (day !== writtenDay) written.write(new Date(second * 1000).toISOString(), 0, DATE_BYTES, 'latin1');
  const ofDay = second - day * SECONDS_PER_DAY;
  writePaddedDecimal(written, DATE_BYTES, Math.floor(ofDay / 3600), 2);
  writePaddedDecimal(written, DATE_BYTES + 3, Math.floor(ofDay / 60) % 60, 2);
  writePaddedDecimal(written, DATE_BYTES + 6, ofDay % 60, 2);
  writtenDay = day;
  writtenSecond = second;
}

/** Writes the text of `formatRfc3339` to `target` at `at`. Returns where it ends. */
export function writeRfc3339(target: Buffer, at: number, timestampUs: number): number {
  if (timestampUs <= 0) return at + target.write(formatRfc3339(timestampUs), at, 'latin1');
  const second = Math.floor(timestampUs / US_PER_SECOND);
  if (second !== writtenSecond) setWritten(second);
  target.set(written, at);
  let to = at + written.length;
  const micros = (timestampUs - second * US_PER_SECOND) | 0;
  if (micros !== 0) {
    target[to++] = 0x2e;
    to = writePaddedDecimal(target, to, micros, 6);
    while (target[to - 1] === ZERO) to--;
  }
  target[to++] = 0x5a;
  return to;
}
