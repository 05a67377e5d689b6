/**
 * Parses the options of a command line: `--name value`, `--name=value`, `--switch`, `--no-switch`, `-s value`. After
 * `--`, all words are arguments. The value of an option may begin with a dash, so that `--max-msgs -1` works.
 */
import { UsageError } from './failure.ts';
import type { Parameter, Parameters } from './parameters/index.ts';
import { didYouMean } from './suggestion.ts';

export type Parsed =
  | { readonly kind: 'help' }
  | { readonly kind: 'input'; readonly values: Readonly<Record<string, unknown>> };

/** Converts the key `maxBytes` to the option name `max-bytes`. */
export function optionName(key: string): string {
  return key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

/** @throws {UsageError} */
export function parse(parameters: Parameters, words: readonly string[]): Parsed {
  const reader = new WordReader(parameters);
  if (!reader.readAll(words)) return { kind: 'help' };
  return { kind: 'input', values: reader.values() };
}

/** Counts the words before the first argument: options and their values. @throws {UsageError} */
export function countOptionWords(parameters: Parameters, words: readonly string[]): number {
  return new WordReader(parameters).skipOptions(words);
}

class WordReader {
  readonly #parameters: Parameters;
  readonly #keyOfFlag = new Map<string, string>();
  /** Values of options as written, by the parameter's key. */
  readonly #texts = new Map<string, string[]>();
  readonly #positional: string[] = [];

  constructor(parameters: Parameters) {
    this.#parameters = parameters;
    for (const [key, parameter] of Object.entries(parameters)) {
      if (parameter.kind === 'argument') continue;
      for (const name of [optionName(key), ...(parameter.also ?? [])]) {
        this.#keyOfFlag.set(`--${name}`, key);
        if (parameter.kind === 'switch') this.#keyOfFlag.set(`--no-${name}`, key);
      }
      if (parameter.short !== undefined) this.#keyOfFlag.set(`-${parameter.short}`, key);
    }
  }

  /** Returns false if the words ask for help. */
  readAll(words: readonly string[]): boolean {
    for (let next = 0; next < words.length; next++) {
      const word = words[next]!;
      if (word === '--') {
        this.#positional.push(...words.slice(next + 1));
        return true;
      }
      if (isHelp(word)) return false;
      if (word === '-' || !word.startsWith('-')) this.#positional.push(word);
      else if (this.#readFlag(word, words[next + 1])) next += 1;
    }
    return true;
  }

  skipOptions(words: readonly string[]): number {
    let next = 0;
    while (words[next]?.startsWith('-') === true && !isHelp(words[next]!))
      next += this.#readFlag(words[next]!, words[next + 1]) ? 2 : 1;
    return next;
  }

  /** Returns true if the option takes the following word as its value. */
  #readFlag(word: string, following: string | undefined): boolean {
    const equals = word.indexOf('=');
    const name = equals < 0 ? word : word.slice(0, equals);
    const inline = equals < 0 ? undefined : word.slice(equals + 1);
    const key = this.#keyOfFlag.get(name);
    if (key === undefined) throw new UsageError(`unknown option ${name}${didYouMean(name, this.#keyOfFlag.keys())}`);
    if (this.#parameters[key]!.kind === 'switch') {
      this.#give(key, switchText(name, inline, name.startsWith('--no-') && name !== `--${optionName(key)}`));
      return false;
    }
    const value = inline ?? following;
    if (value === undefined) throw new UsageError(`option ${name} needs a value`);
    this.#give(key, value);
    return inline === undefined;
  }

  #give(key: string, value: string): void {
    this.#texts.getOrInsert(key, []).push(value);
  }

  values(): Readonly<Record<string, unknown>> {
    const values: Record<string, unknown> = {};
    let taken = 0;
    for (const [key, parameter] of Object.entries(this.#parameters)) {
      if (parameter.kind === 'argument') {
        const texts = this.#positionalFor(parameter, taken);
        taken += texts.length;
        values[key] = readNamed(parameter, parameter.placeholder, texts);
      } else {
        values[key] = readNamed(parameter, `--${optionName(key)}`, this.#texts.get(key) ?? []);
      }
    }
    const surplus = this.#positional[taken];
    if (surplus !== undefined) throw new UsageError(`unexpected argument "${surplus}"`);
    return values;
  }

  #positionalFor(parameter: Parameter<unknown>, taken: number): readonly string[] {
    if (parameter.arity === 'many') return this.#positional.slice(taken);
    const word = this.#positional[taken];
    if (word !== undefined) return [word];
    if (parameter.arity === 'one') throw new UsageError(`${parameter.placeholder} is missing`);
    return [];
  }
}

export function isHelp(word: string): boolean {
  return word === '--help' || word === '-h';
}

/** `negated`: "no-" was put before the option's name, and is not part of it as in `--no-mirror`. */
function switchText(name: string, inline: string | undefined, negated: boolean): string {
  if (inline === undefined) return String(!negated);
  if (negated || (inline !== 'true' && inline !== 'false')) throw new UsageError(`${name} takes no value ${inline}`);
  return inline;
}

/** Reads a value. Errors name the option or argument. */
function readNamed(parameter: Parameter<unknown>, name: string, texts: readonly string[]): unknown {
  try {
    return parameter.read(texts);
  } catch (error) {
    if (!(error instanceof UsageError) || error.message.startsWith('--')) throw error;
    throw new UsageError(`${name}: ${error.message}`);
  }
}
