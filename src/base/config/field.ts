/**
 * Builds the rows of the tables that describe the configurations of streams and consumers. A row gives a field's name
 * and type in the API's JSON, its value if the client leaves it out, and its form in answers. The configuration's type,
 * the schema of requests and both conversions follow from the table.
 */
import * as shapes from '../api/api-decoder.ts';
import type { Decoded, Shape, SentTime } from '../api/api-decoder.ts';
import { withoutActive } from '../api/setting-keys.ts';
import { msToNanos, nanosToMs } from '../time/go-duration.ts';
import { formatAsSent } from '../time/go-time.ts';
import { formatRfc3339 } from '../time/rfc3339.ts';

/** A field that is a `Json` in requests, and a `Value` in this server's units. */
export interface ConfigField<Name extends string = string, Json = unknown, Value = unknown> {
  readonly name: Name;
  readonly shape: Shape<Json>;
  /** Only for an enumeration: its values. */
  readonly choices?: readonly string[];
  /** `json` is undefined if the client left the field out. */
  read(json: Json | undefined): Value;
  /** Returns the value for answers; undefined leaves the field out. `sentTimes`: times as the client wrote them. */
  write(value: Value, sentTimes: readonly string[] | undefined): unknown;
}

/** Fields by their names in the configuration, in the order in which the reference server writes them. */
export type FieldTable = Readonly<Record<string, ConfigField>>;
export type ConfigOf<M extends FieldTable> = { readonly [K in keyof M]: ReturnType<M[K]['read']> };
export type ShapesOf<M extends FieldTable> = { readonly [K in keyof M as M[K]['name']]: M[K]['shape'] };

/** `always`: answers show the field even with its zero value. */
type Shown = 'always' | 'unlessZero';

export function field<Name extends string, Json, Value>(
  name: Name,
  shape: Shape<Json>,
  read: (json: Json | undefined) => Value,
  write: ConfigField<Name, Json, Value>['write'],
): ConfigField<Name, Json, Value> {
  return { name, shape, read, write };
}

function plain<T>(shape: Shape<T>, zero: T) {
  return <Name extends string>(name: Name, shown: Shown = 'unlessZero') =>
    field(
      name,
      shape,
      (json): T => json ?? zero,
      (value) => (shown === 'always' || value !== zero ? value : undefined),
    );
}

export const text = plain(shapes.text, '');
export const subject = plain(shapes.subjectText, '');
export const flag = plain(shapes.flag, false);
export const int = plain(shapes.int, 0);
export const int32 = plain(shapes.int32, 0);
export const int64 = plain(shapes.int64, 0);
export const uint64 = plain(shapes.uint64, 0);
export const largeUint64 = plain(shapes.largeUint64, 0);

/** Nanoseconds in JSON, milliseconds in the configuration. */
export function duration<Name extends string>(name: Name, shown: Shown = 'unlessZero') {
  const write = (ms: number): number | undefined => msToNanos(ms) || (shown === 'always' ? 0 : undefined);
  return field(name, shapes.duration, (nanos) => nanosToMs(nanos ?? 0), write);
}

/** A point in time, which answers show as the client wrote it. */
export function time<Name extends string>(name: Name) {
  return field(
    name,
    shapes.sentTime,
    (sent) => sent?.timeUs,
    (timeUs, sentTimes) => (timeUs === undefined ? undefined : formatAsSent(timeUs, sentTimes)),
  );
}

/** Returns the texts of the times that are not in UTC, or finer than a microsecond. */
export function finerTimes(...times: readonly (SentTime | undefined)[]): string[] {
  return times.flatMap((sent) => (sent === undefined || sent.text === formatRfc3339(sent.timeUs) ? [] : [sent.text]));
}

/** A list whose elements are read and written like `item`, whose name is the list's. Answers omit an empty list. */
export function listOf<Name extends string, Json, Value>(item: ConfigField<Name, Json, Value>) {
  return field(
    item.name,
    shapes.list(item.shape),
    (json): readonly Value[] => (json ?? []).map((each) => item.read(each)),
    (values, sentTimes) => (values.length > 0 ? values.map((each) => item.write(each, sentTimes)) : undefined),
  );
}

export function subjects<Name extends string>(name: Name) {
  return listOf(subject(name, 'always'));
}

export function texts<Name extends string>(name: Name) {
  return listOf(text(name, 'always'));
}

interface ChoiceRules<T> {
  readonly shown?: Shown;
  /** Further texts that requests may use for a value. */
  readonly aliases?: Readonly<Record<string, T>>;
  readonly refusal?: (raw: string) => string;
  readonly ignoreCase?: boolean;
}

/** An enumeration. Answers always show it, unless `rules` say otherwise. */
export function choice<Name extends string, const T extends string>(
  name: Name,
  choices: readonly T[],
  zero: NoInfer<T>,
  { shown = 'always', aliases, refusal, ignoreCase }: ChoiceRules<NoInfer<T>> = {},
): ConfigField<Name, T, T> {
  const values = { ...Object.fromEntries(choices.map((each) => [each, each])), ...aliases };
  return { ...plain(shapes.choice<T>(values, refusal, ignoreCase), zero)(name, shown), choices };
}

/** An object with the given fields. `typeName` is its name in the reference server's error texts. */
export function struct<Name extends string, M extends FieldTable>(name: Name, typeName: string, fields: M) {
  return field(
    name,
    shapes.struct(typeName, fieldsOf(fields)),
    (json) => readFields(fields, json ?? {}),
    (value, sentTimes) => writeFields(fields, value, sentTimes),
  );
}

/** Makes a field undefined, instead of zero, if the client leaves it out. */
export function optional<Name extends string, Json, Value>(given: ConfigField<Name, Json, Value>) {
  return field(
    given.name,
    given.shape,
    (json) => (json === undefined ? undefined : given.read(json)),
    (value, sentTimes) => (value === undefined ? undefined : given.write(value, sentTimes)),
  );
}

export const METADATA = field(
  'metadata',
  shapes.textMap,
  (json): Readonly<Record<string, string>> => withoutActive(json ?? {}),
  (metadata) => metadata,
);

/** Returns the schema by which requests are decoded. */
export function fieldsOf<M extends FieldTable>(fields: M): ShapesOf<M> {
  return Object.fromEntries(Object.values(fields).map(({ name, shape }) => [name, shape])) as ShapesOf<M>;
}

/** Converts a decoded request. A field that the client left out gets its zero value. */
export function readFields<M extends FieldTable>(fields: M, json: Decoded<ShapesOf<M>>): ConfigOf<M> {
  const given: Readonly<Record<string, unknown>> = json;
  const values = Object.entries(fields).map(([key, row]) => [key, row.read(given[row.name])]);
  return Object.fromEntries(values) as ConfigOf<M>;
}

/** Converts a configuration to the JSON of answers. */
export function writeFields<M extends FieldTable>(
  fields: M,
  config: ConfigOf<M>,
  sentTimes?: readonly string[],
): Readonly<Record<string, unknown>> {
  const json: Record<string, unknown> = {};
  for (const key in fields) {
    const row = fields[key]!;
    const value = row.write(config[key], sentTimes);
    if (value !== undefined) json[row.name] = value;
  }
  return json;
}
