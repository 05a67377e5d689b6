/** Declares and parses options whose values are quantities: numbers, sizes, durations and times. */
import { UsageError } from '../failure.ts';
import { parseBytes, parseDuration, parseTime } from '../units.ts';
import { single, type Looks, type Parameter } from './parameter.ts';

/** @throws {UsageError} if it is not a whole number of at least `least` */
export function parseInteger(text: string, least: number): number {
  const plain = text.replaceAll('_', '').replaceAll(',', '');
  if (!/^-?\d+$/.test(plain)) throw new UsageError(`"${text}" is not a whole number`);
  const number = Number(plain);
  if (!Number.isSafeInteger(number)) throw new UsageError(`${text} is too large`);
  if (number < least) throw new UsageError(`${text} is less than ${least}`);
  return number;
}

/** A whole number of at least 0. */
export function integer(help: string, looks: Looks = {}): Parameter<number | undefined> {
  return single(help, looks, 'N', (value) => parseInteger(value, 0));
}

/** A whole number of at least 1, for counts and sequences. */
export function count(help: string, looks: Looks = {}): Parameter<number | undefined> {
  return single(help, looks, 'N', (value) => parseInteger(value, 1));
}

/** A limit. -1 and `unlimited` mean no limit. */
export function limit(help: string, looks: Looks = {}): Parameter<number | undefined> {
  return single(help, looks, 'N', (value) => (value === 'unlimited' ? -1 : parseInteger(value, -1)));
}

/** A size in bytes. -1 and `unlimited` mean no limit. */
export function bytes(help: string, looks: Looks = {}): Parameter<number | undefined> {
  return single(help, looks, 'SIZE', parseBytes);
}

/** A duration in milliseconds. */
export function duration(help: string, looks: Looks = {}): Parameter<number | undefined> {
  return single(help, looks, 'DURATION', parseDuration);
}

/** Like `duration`, but `never` is Infinity. */
export function lifetime(help: string): Parameter<number | undefined> {
  return single(help, {}, 'DURATION', (value) => (value === 'never' ? Infinity : parseDuration(value)));
}

/** Like `duration`, but a number without unit is seconds, as in `nats top --delay 1`. */
export function interval(help: string, looks: Looks = {}): Parameter<number | undefined> {
  return single(help, looks, 'DURATION', (value) => parseDuration(/^\d+$/.test(value) ? `${value}s` : value));
}

/** A time in RFC 3339 format. */
export function time(help: string, looks: Looks = {}): Parameter<string | undefined> {
  return single(help, looks, 'TIME', (value) => parseTime(value, Date.now()));
}
