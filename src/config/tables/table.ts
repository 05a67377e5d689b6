/**
 * How configuration options are declared: as rows of a table. A row describes its option completely: its names
 * in the file, its bounds, its default and its rule for reloads. Type, draft, section and reload rules follow from the
 * table.
 *
 * The comment of a row, here and in a section, is the option's text in docs/configuration.md: the doc comment above
 * it, or else the comment at the end of its line. `UPDATE=1 npm test -- config/documentation` writes it there.
 */
import type { Reader } from './readers.ts';
import { set, type Draft, type OptionHandler } from './section.ts';

export interface Option<T> extends OptionRules<T> {
  /** The option's name, followed by its aliases, separated by blanks. */
  readonly names: string;
  readonly read: Reader<T>;
  readonly byDefault: T;
}

interface OptionRules<T> {
  /** Returns the value that takes effect in place of the one given. */
  settle?(given: T): T;
  /** Only for an option that needs a restart: its name in the reference server's refusal of a reload. */
  readonly fixedAs?: string;
  /** Name in the log of a reload, if that is not the option's first name. */
  readonly loggedAs?: string;
  /** `secret`: the log of a reload omits the value. `growing`: a reload may only raise this limit. */
  readonly reload?: 'secret' | 'growing';
  /** Formats the value for the log of a reload. */
  show?(value: T): unknown;
}

export type OptionTable = Readonly<Record<string, Option<unknown>>>;
export type ValuesOf<T extends OptionTable> = { readonly [K in keyof T]: T[K]['byDefault'] };
export type DraftOf<T extends OptionTable> = Draft<ValuesOf<T>>;

export function option<T>(
  names: string,
  read: Reader<T>,
  byDefault: NoInfer<T>,
  rules?: OptionRules<NoInfer<T>>,
): Option<T> {
  return { names, read, byDefault, ...rules };
}

/** An option that is undefined unless it is set. The manual says what applies then. */
export function optional<T>(
  names: string,
  read: Reader<T>,
  rules?: OptionRules<NoInfer<T> | undefined>,
): Option<T | undefined> {
  return option<T | undefined>(names, read, undefined, rules);
}

export function firstName(names: string): string {
  return names.split(' ')[0]!;
}

/** Returns the rows of a section that reads the table's options. */
export function rowsOf<T extends OptionTable>(
  table: T,
): (readonly [names: string, handler: OptionHandler<DraftOf<T>>])[] {
  return Object.entries(table).map(([key, { names, read }]) => [
    names,
    set<Record<string, unknown>, string>(key, read as Reader<object>),
  ]);
}

/** Returns the table's options in the table's order, with defaults for those that the draft lacks. */
export function valuesOf<T extends OptionTable>(table: T, draft: DraftOf<T>): ValuesOf<T> {
  const values = Object.entries(table).map(([key, row]) => {
    const value = draft[key] ?? row.byDefault;
    return [key, row.settle === undefined ? value : row.settle(value)];
  });
  return Object.fromEntries(values) as ValuesOf<T>;
}
