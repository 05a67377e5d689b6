/**
 * The type `Parameter`, with which a command declares an option or argument, and the functions that make the plain
 * kinds: switches, texts, choices and lists.
 */
import { UsageError } from '../failure.ts';

/** One option or argument. `T` is the type of its value. */
export interface Parameter<T> {
  readonly kind: 'switch' | 'option' | 'argument';
  readonly help: string;
  /** Name of the value, or of the argument, in help texts. */
  readonly placeholder: string;
  /** Short name: one letter, without the dash. */
  readonly short?: string;
  /** Alternative names without dashes, such as those of the `nats` tool. */
  readonly also?: readonly string[];
  /** Number of words of an argument. */
  readonly arity?: 'one' | 'optional' | 'many';
  /** Converts the given texts, in order, to the value. @throws {UsageError} */
  readonly read: (texts: readonly string[]) => T;
}

export type Parameters = Readonly<Record<string, Parameter<unknown>>>;

/** Values of parameters, under the same names. */
export type Input<P extends Parameters> = { readonly [K in keyof P]: P[K] extends Parameter<infer T> ? T : never };

export interface Looks {
  readonly short?: string;
  readonly placeholder?: string;
  readonly also?: readonly string[];
}

/** A switch that is off by default. */
export function flag(help: string, looks: Looks = {}): Parameter<boolean> {
  return { kind: 'switch', help, placeholder: '', ...looks, read: (texts) => texts.at(-1) === 'true' };
}

/** A switch with three values: `--x`, `--no-x`, and undefined if not given. */
export function toggle(help: string, looks: Looks = {}): Parameter<boolean | undefined> {
  const read = (texts: readonly string[]): boolean | undefined =>
    texts.length === 0 ? undefined : texts.at(-1) === 'true';
  return { kind: 'switch', help, placeholder: '', ...looks, read };
}

/** An option with one value. If it is repeated, the last one counts. */
export function single<T>(
  help: string,
  looks: Looks,
  placeholder: string,
  read: (text: string) => T,
): Parameter<T | undefined> {
  const readLast = (texts: readonly string[]): T | undefined => {
    const text = texts.at(-1);
    return text === undefined ? undefined : read(text);
  };
  return { kind: 'option', help, placeholder, ...looks, read: readLast };
}

export function text(help: string, looks: Looks = {}): Parameter<string | undefined> {
  return single(help, looks, 'TEXT', (value) => value);
}

/** `synonyms` are alternative words for choices, which help texts do not list. */
export function choice<const C extends string>(
  help: string,
  choices: readonly C[],
  looks: Looks = {},
  synonyms: Readonly<Record<string, NoInfer<C>>> = {},
): Parameter<C | undefined> {
  return single(help, looks, choices.join('|'), (value) => {
    const meant = Object.hasOwn(synonyms, value) ? synonyms[value] : value;
    const found = choices.find((candidate) => candidate === meant);
    if (found === undefined) throw new UsageError(`"${value}" is none of ${choices.join(', ')}`);
    return found;
  });
}

/** A list: the option can be repeated, or contain several values with commas. Undefined if not given. */
export function list(help: string, looks: Looks = {}): Parameter<readonly string[] | undefined> {
  const read = (texts: readonly string[]): readonly string[] | undefined =>
    texts.length === 0 ? undefined : texts.flatMap((value) => value.split(',')).filter((value) => value !== '');
  return { kind: 'option', help: `${help} (repeatable)`, placeholder: 'TEXT', ...looks, read };
}

/** Pairs such as `key=value` or `Name: value`, in order. The option can be repeated. Undefined if not given. */
export function pairs(
  help: string,
  separator: '=' | ':',
  looks: Looks = {},
): Parameter<readonly (readonly [string, string])[] | undefined> {
  const placeholder = separator === '=' ? 'KEY=VALUE' : 'NAME:VALUE';
  const readPair = (value: string): readonly [string, string] => {
    const at = value.indexOf(separator);
    if (at <= 0) throw new UsageError(`"${value}" has no ${separator} between name and value`);
    return [value.slice(0, at).trim(), value.slice(at + 1).trimStart()];
  };
  const read = (texts: readonly string[]): readonly (readonly [string, string])[] | undefined =>
    texts.length === 0 ? undefined : texts.map(readPair);
  return { kind: 'option', help: `${help} (repeatable)`, placeholder, ...looks, read };
}

/**
 * Refuses an empty value. Use it for every parameter that narrows what a command does: an unset variable in a script
 * would otherwise select everything.
 */
export function nonEmpty<T>(parameter: Parameter<T>): Parameter<T> {
  const read = (texts: readonly string[]): T => {
    const value = parameter.read(texts);
    const isOnlyCommas = texts.length > 0 && Array.isArray(value) && value.length === 0;
    if (texts.includes('') || isOnlyCommas) throw new UsageError('the value can not be empty');
    return value;
  };
  return { ...parameter, read };
}

/** Adds a default value to an option. */
export function withDefault<T>(option: Parameter<T | undefined>, value: T, shown = String(value)): Parameter<T> {
  const help = `${option.help} (default: ${shown})`;
  return { ...option, help, read: (texts) => option.read(texts) ?? value };
}
