/**
 * Reads single values of the configuration, and checks their types, units and limits. If a value is invalid, a reader
 * reports the problem and returns undefined.
 */
import { parseDurationMs, parseLongDurationMs } from '../../base/time/go-duration.ts';
import { MAX_TIMER_MS } from '../../base/time/units.ts';
import { withoutLogins } from '../../base/text/withheld.ts';
import type { Position, Problems } from './problems.ts';
import { kindName, type ConfigValue } from '../syntax/values.ts';

/** A value to read, with the name and position for error messages. */
export interface Reading {
  readonly name: string;
  readonly value: ConfigValue;
  readonly position: Position;
  readonly problems: Problems;
}

export type Reader<T> = (reading: Reading) => T | undefined;

/** Address of another node, through which this one joins the cluster. */
export interface RouteAddress {
  readonly host: string;
  readonly port: number;
  readonly user: string | undefined;
  readonly password: string | undefined;
}

export interface ListenAddress {
  readonly host: string | undefined;
  readonly port: number;
}

export interface Bounds {
  readonly min?: number;
  readonly max?: number;
}

/** Listeners without a host accept connections on all addresses. */
export const DEFAULT_HOST = '0.0.0.0';
const MAX_PORT = 65_535;

function wrongKind(reading: Reading, wanted: string): void {
  reading.problems.error(reading.position, `${reading.name}: expected ${wanted}, got ${kindName(reading.value.kind)}`);
}

function within(reading: Reading, value: number, bounds: Bounds): number | undefined {
  const { min = 0, max = Number.MAX_SAFE_INTEGER } = bounds;
  if (value >= min && value <= max) return value;
  const range = max === Number.MAX_SAFE_INTEGER ? `at least ${min}` : `between ${min} and ${max}`;
  reading.problems.error(reading.position, `${reading.name}: ${value} is out of range, it must be ${range}`);
  return undefined;
}

export const text: Reader<string> = (reading) => {
  if (reading.value.kind === 'string') return reading.value.value;
  wrongKind(reading, 'a string');
  return undefined;
};

/** One of `words`, in any case. */
export function oneOf<Word extends string>(words: readonly Word[]): Reader<Word> {
  return (reading) => {
    const given = text(reading);
    const word = words.find((known) => known === given?.toLowerCase());
    if (given !== undefined && word === undefined) {
      reading.problems.error(reading.position, `${reading.name}: expected one of ${words.join(', ')}, got "${given}"`);
    }
    return word;
  };
}

/** A name used in subjects and URLs, which must not contain blanks. */
export function nameText(what: string): Reader<string> {
  return (reading) => {
    const value = text(reading);
    if (value === undefined || !/\s/.test(value)) return value;
    reading.problems.error(reading.position, `${what} cannot contain spaces`);
    return undefined;
  };
}

/** Refuses the reference server's functions for the hash of an account. As plain text, they would match no subject. */
export function accountHashProblem(...subjects: readonly (string | undefined)[]): string | undefined {
  const found = /\{\{\s*account-hash[a-z-]*\s*\(/i.exec(subjects.join(' '));
  return found === null ? undefined : `"${found[0]})}}" is not supported by this version: write out the hash`;
}

/** The name of a JetStream domain. An empty one means none. */
export function domain(reading: Reading): string | undefined {
  const value = text(reading);
  if (value === undefined || /^[^.*>\s]*$/.test(value)) return value;
  reading.problems.error(
    reading.position,
    `${reading.name}: invalid domain name "${value}", it may not hold ". * >" or blanks`,
  );
  return undefined;
}

export const flag: Reader<boolean> = (reading) => {
  if (reading.value.kind === 'boolean') return reading.value.value;
  wrongKind(reading, 'a boolean');
  return undefined;
};

export function integer(bounds: Bounds): Reader<number> {
  return (reading) => {
    if (reading.value.kind === 'integer') return within(reading, reading.value.value, bounds);
    wrongKind(reading, 'an integer');
    return undefined;
  };
}

/** A JetStream size: an integer, or a quoted one with the suffix K, M, G or T as powers of 1024. */
export function storageSize(bounds: Bounds): Reader<number> {
  return (reading) => {
    if (reading.value.kind === 'integer') return within(reading, reading.value.value, bounds);
    if (reading.value.kind !== 'string') {
      wrongKind(reading, 'a size');
      return undefined;
    }
    const match = /^(-?\d+)([KMGT])?$/.exec(reading.value.value);
    if (match === null) {
      reading.problems.error(
        reading.position,
        `${reading.name}: "${reading.value.value}" is not a size: in quotes it is digits with K, M, G or T`,
      );
      return undefined;
    }
    const [, digits = '', letter] = match;
    const bytes = Number(digits) * 1024 ** (letter === undefined ? 0 : 'KMGT'.indexOf(letter) + 1);
    return within(reading, Math.min(bytes, Number.MAX_SAFE_INTEGER), bounds);
  };
}

/** Returns milliseconds. With `seconds: 'allowed'`, a plain integer means seconds, and gives a warning. */
export function duration(
  options: Bounds & { readonly seconds?: 'allowed'; readonly days?: 'allowed' },
): Reader<number> {
  return (reading) => {
    const { name, value, position, problems } = reading;
    if (value.kind === 'integer' && options.seconds === 'allowed') {
      problems.warn(position, `${name}: ${value.value} is read as seconds; write a duration such as "${value.value}s"`);
      return within(reading, value.value * 1000, { min: 0, max: MAX_TIMER_MS, ...options });
    }
    if (value.kind !== 'string') {
      wrongKind(reading, 'a duration such as "10s"');
      return undefined;
    }
    const milliseconds = (options.days === undefined ? parseDurationMs : parseLongDurationMs)(value.value);
    if (milliseconds === undefined) {
      problems.error(position, `${name}: "${value.value}" is not a duration such as "100ms", "10s" or "1h30m"`);
      return undefined;
    }
    return within(reading, milliseconds, { min: 0, max: MAX_TIMER_MS, ...options });
  };
}

/** A timeout: a duration, or a number of seconds. */
export const timeout: Reader<number> = (reading) => {
  const { value } = reading;
  if (value.kind === 'integer' || value.kind === 'float')
    return within(reading, value.value * 1000, { max: MAX_TIMER_MS });
  return duration({})(reading);
};

/** -1 means any free port. */
export const port: Reader<number> = integer({ min: -1, max: MAX_PORT });

/** A port, `"host:port"` or `":port"`. */
export const address: Reader<ListenAddress> = (reading) => {
  if (reading.value.kind === 'integer') {
    const number = port(reading);
    return number === undefined ? undefined : { host: undefined, port: number };
  }
  if (reading.value.kind !== 'string') {
    wrongKind(reading, 'a port or "host:port"');
    return undefined;
  }
  const parsed = parseAddress(reading.value.value);
  if (parsed === undefined) {
    reading.problems.error(reading.position, `${reading.name}: could not parse address "${reading.value.value}"`);
  }
  return parsed;
};

/** Parses `host:port`, `:port` or `[::1]:port`. Returns undefined for anything else. */
export function parseAddress(written: string): ListenAddress | undefined {
  const match = /^(?:\[([^\]]*)\]|([^:[\]]*)):(-?\d{1,5})$/.exec(written);
  if (match === null) return undefined;
  const host = match[1] ?? match[2] ?? '';
  const number = Number(match[3]);
  if (number < -1 || number > MAX_PORT) return undefined;
  return { host: host === '' ? undefined : host, port: number };
}

/** One string, or an array of strings. */
export const texts: Reader<readonly string[]> = (reading) => {
  if (reading.value.kind === 'string') return [reading.value.value];
  if (reading.value.kind !== 'array') {
    wrongKind(reading, 'a string or an array of strings');
    return undefined;
  }
  const values: string[] = [];
  for (const item of reading.value.items) {
    const value = text({ ...reading, value: item, position: item.position });
    if (value !== undefined) values.push(value);
  }
  return values;
};

export const textMap: Reader<Readonly<Record<string, string>>> = (reading) => {
  if (reading.value.kind !== 'map') {
    wrongKind(reading, 'a map of strings');
    return undefined;
  }
  const values: Record<string, string> = Object.create(null) as Record<string, string>;
  for (const entry of reading.value.entries.values()) {
    const value = text({
      ...reading,
      name: `${reading.name}.${entry.key}`,
      value: entry.value,
      position: entry.position,
    });
    if (value !== undefined) values[entry.key] = value;
  }
  return values;
};

/** A password or token. Differs from the reference server, which takes an empty one, and then asks for none. */
export const secret: Reader<string> = (reading) => {
  const value = text(reading);
  if (value === '') reading.problems.error(reading.position, emptySecret(reading.name));
  return value;
};

export function emptySecret(name: string): string {
  return `${name} is empty, and would protect nothing: set it, or remove it`;
}

/** Whether the text is the origin of a web page, such as `https://example.com`. */
export function isOrigin(written: string): boolean {
  return /^[a-z][a-z0-9+.-]*:\/\/[^/?#@]+$/i.test(written) && URL.canParse(written);
}

/** `nats://[user:pass@]host:port`, one or an array of them. */
export const routes: Reader<readonly RouteAddress[]> = (reading) => {
  if (reading.value.kind !== 'array') {
    wrongKind(reading, 'an array of route URLs');
    return undefined;
  }
  const values: RouteAddress[] = [];
  for (const item of reading.value.items) {
    const url = text({ ...reading, value: item, position: item.position });
    if (url === undefined) continue;
    const route = parseRoute(url);
    if (route !== undefined) values.push(route);
    else if (url.endsWith(':0')) reading.problems.warn(item.position, `route ${withoutSecret(url)} leads nowhere`);
    else reading.problems.error(item.position, invalidRoute(url));
  }
  return values;
};

/** The error text for a URL that `parseRoute` does not accept, without its password. */
export function invalidRoute(written: string): string {
  return `error parsing route url ${withoutSecret(written)}`;
}

/** Quotes a URL for an error text. */
export function withoutSecret(written: string): string {
  return `"${withoutLogins(written.trim())}"`;
}

export function parseRoute(written: string): RouteAddress | undefined {
  const match = /^(?:nats|nats-route|tls):\/\/(?:([^:@/]*)(?::([^@/]*))?@)?([^/@]+)\/?$/.exec(written.trim());
  if (match === null) return undefined;
  const parsed = parseAddress(match[3]!);
  if (parsed?.host === undefined || parsed.port < 1) return undefined;
  return {
    host: parsed.host,
    port: parsed.port,
    user: decodeCredential(match[1]),
    password: decodeCredential(match[2]),
  };
}

/** Credentials in URLs are percent-encoded. Text that is not is used unchanged. */
export function decodeCredential(part: string | undefined): string | undefined {
  if (part === undefined || part === '') return undefined;
  try {
    return decodeURIComponent(part);
  } catch {
    return part; // a single "%" may be part of a password
  }
}
