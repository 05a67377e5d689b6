/** Parses the parameters of a monitoring request. Errors have the reference server's texts. */
import { quotedExcerpt } from '../base/text/excerpt.ts';

/** Answered with status 400 and the message as text. */
export class BadParameter extends Error {
  override readonly name = 'BadParameter';
}

const GO_PARSERS = { boolean: 'ParseBool', int: 'Atoi', uint64: 'ParseUint' };
const TRUE_WORDS = new Set(['1', 't', 'T', 'TRUE', 'true', 'True']);
const FALSE_WORDS = new Set(['0', 'f', 'F', 'FALSE', 'false', 'False', '']);

export class Query {
  readonly #parameters: URLSearchParams;

  constructor(parameters: URLSearchParams) {
    this.#parameters = parameters;
  }

  /** Empty if the parameter is missing. */
  text(name: string): string {
    return this.#parameters.get(name) ?? '';
  }

  /** False if the parameter is missing or empty. @throws {BadParameter} */
  boolean(name: string): boolean {
    const value = this.text(name);
    if (TRUE_WORDS.has(value)) return true;
    if (FALSE_WORDS.has(value)) return false;
    throw this.#undecodable(name, 'boolean');
  }

  /** Returns `fallback` if the parameter is missing, empty or negative. @throws {BadParameter} */
  count(name: string, fallback: number): number {
    const value = this.text(name);
    if (value === '') return fallback;
    if (!/^[+-]?\d{1,19}$/.test(value)) {
      throw this.#undecodable(name, 'int');
    }
    return Number(value) < 0 ? fallback : Math.min(Number(value), Number.MAX_SAFE_INTEGER);
  }

  /** The id of a connection; 0 if none is given. @throws {BadParameter} */
  id(name: string): number {
    const value = this.text(name);
    if (value === '') return 0;
    if (!/^\d{1,15}$/.test(value)) {
      throw this.#undecodable(name, 'uint64');
    }
    return Number(value);
  }

  /** Reads `subs`, which is a boolean or `detail`. @throws {BadParameter} */
  detail(name: string): 'none' | 'list' | 'detail' {
    if (this.text(name).toLowerCase() === 'detail') return 'detail';
    return this.boolean(name) ? 'list' : 'none';
  }

  /** @throws {BadParameter} */
  page(): PageRange {
    const limit = this.count('limit', 0);
    return { offset: this.count('offset', 0), limit: limit === 0 ? DEFAULT_LIMIT : limit };
  }

  #undecodable(name: string, type: keyof typeof GO_PARSERS): BadParameter {
    const cause = `strconv.${GO_PARSERS[type]}: parsing ${quotedExcerpt(this.text(name))}: invalid syntax`;
    return new BadParameter(`Error decoding ${type} for '${name}': ${cause}`);
  }
}

const DEFAULT_LIMIT = 1024;

export interface PageRange {
  readonly offset: number;
  readonly limit: number;
}

export function cut<T>(items: readonly T[], page: PageRange): readonly T[] {
  return items.slice(page.offset, page.offset + page.limit);
}
