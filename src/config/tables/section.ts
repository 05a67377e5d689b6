/**
 * Reads one block of the configuration by a table of its options with their names and aliases, and reports unknown
 * options.
 */
import type { Position, Problems } from './problems.ts';
import { type Reader, type Reading, address } from './readers.ts';
import { kindName, type ConfigMap } from '../syntax/values.ts';

/** A `T` while it is being filled in: any field may be missing. */
export type Draft<T> = { -readonly [K in keyof T]?: T[K] };

/** Reads one option's value, and stores it in the draft of its section. */
export type OptionHandler<Draft> = (draft: Draft, reading: Reading) => void;

/** Handlers by option name in lower case. Each alias has an entry, too. */
export type Section<Draft> = ReadonlyMap<string, OptionHandler<Draft>>;

/** Builds a section from rows of a handler and its names, separated by blanks. */
export function section<Draft>(
  rows: readonly (readonly [names: string, handler: OptionHandler<Draft>])[],
): Section<Draft> {
  const handlers = new Map<string, OptionHandler<Draft>>();
  for (const [names, handler] of rows) {
    for (const name of names.split(' ')) handlers.set(name, handler);
  }
  return handlers;
}

/** Reads every entry of `map` into `draft`. Option names are case-insensitive. */
export function readSection<Draft>(
  map: ConfigMap,
  options: Section<Draft>,
  draft: Draft,
  problems: Problems,
  path = '',
): void {
  for (const entry of map.entries.values()) {
    const handler = options.get(entry.key.toLowerCase());
    if (handler !== undefined) {
      handler(draft, { name: path + entry.key, value: entry.value, position: entry.position, problems });
    } else if (!entry.usedAsVariable) {
      problems.error(entry.position, `unknown field "${entry.key}"`);
    }
  }
}

/** The simplest handler: stores one value in one field of the draft. */
export function set<Draft, Key extends keyof Draft>(
  key: Key,
  read: Reader<NonNullable<Draft[Key]>>,
): OptionHandler<Draft> {
  return (draft, reading) => {
    const value = read(reading);
    if (value !== undefined) draft[key] = value;
  };
}

/** Lets `handler` work on one field of the draft. */
export function within<Draft, Key extends keyof Draft>(
  key: Key,
  handler: OptionHandler<Draft[Key]>,
): OptionHandler<Draft> {
  return (draft, reading) => {
    handler(draft[key], reading);
  };
}

/** Reads `listen`, which sets the port, and the host if it names one. */
export function listen(draft: { host?: string; port?: number }, reading: Reading): void {
  const value = address(reading);
  if (value === undefined) return;
  if (value.host !== undefined) draft.host = value.host;
  draft.port = value.port;
}

/** Reads a value that must be a map into `draft`, and returns that. */
export function readMap<Draft>(options: Section<Draft>, draft: NoInfer<Draft>, reading: Reading): Draft {
  nested(options, () => draft)(undefined, reading);
  return draft;
}

/** An option whose value is a map with its own options. */
export function nested<Draft, Inner>(
  options: Section<Inner>,
  select: (draft: Draft, position: Position) => Inner,
): OptionHandler<Draft> {
  return (draft, reading) => {
    const { name, value, position, problems } = reading;
    if (value.kind === 'map') readSection(value, options, select(draft, position), problems, `${name}.`);
    else problems.error(position, `${name}: expected a map, got ${kindName(value.kind)}`);
  };
}

/** Accepts the value `false`, which means the same as leaving the option out. */
export function unlessFalse<Draft>(handler: OptionHandler<Draft>): OptionHandler<Draft> {
  return (draft, reading) => {
    if (reading.value.kind !== 'boolean' || reading.value.value) handler(draft, reading);
  };
}

/**
 * An option of the reference server that this server does not support. Ignoring it would be dangerous: the
 * administrator would rely on authentication or encryption that is not there. The value `false` is accepted. `instead`
 * says what to do without the option.
 */
export function unsupported<Draft>(instead?: string): OptionHandler<Draft> {
  return unlessFalse((_draft, { name, position, problems }) => {
    problems.error(
      position,
      `"${name}" is not supported by this version${instead === undefined ? '' : `: ${instead}`}`,
    );
  });
}

/** An option of the reference server that has no effect here and is not missed. Any value is accepted. */
export function inert<Draft>(): OptionHandler<Draft> {
  return () => undefined;
}
