/**
 * Converts monitoring documents to JSON text without blocking the event loop. A list that may be long is a `LazyList`,
 * whose items are described and converted a few at a time.
 */
import { SliceClock } from '../base/concurrency/slices.ts';
import type { MonitoringSources } from './sources.ts';

/** Longest document that a node under memory pressure writes, in characters. */
const MAX_CHARS_UNDER_PRESSURE = 4 * 2 ** 20;

/** A list that can be read once. */
export class LazyList<T> implements Iterable<T> {
  readonly #items: Iterable<T>;

  private constructor(items: Iterable<T>) {
    this.#items = items;
  }

  static of<From, T>(items: Iterable<From>, describe: (item: From) => T): LazyList<T> {
    return new LazyList(described(items, describe));
  }

  [Symbol.iterator](): Iterator<T> {
    return this.#items[Symbol.iterator]();
  }

  toJSON(): T[] {
    return [...this.#items];
  }
}

function* described<From, T>(items: Iterable<From>, describe: (item: From) => T): Iterable<T> {
  for (const item of items) yield describe(item);
}

export const TOO_LONG = 'the server is short of memory, and the answer would be too long';

/**
 * Returns what `JSON.stringify` would; undefined if that is too long while memory is short. `indent`: spaces per level.
 */
export async function documentText(
  value: unknown,
  indent: number,
  sources: Pick<MonitoringSources, 'readiness' | 'runtime'>,
): Promise<string | undefined> {
  const { memoryPressure = 'normal' } = sources.readiness();
  const maxChars = memoryPressure === 'normal' ? Infinity : MAX_CHARS_UNDER_PRESSURE;
  const slice = new SliceClock(sources.runtime);
  const written: string[] = [];
  let recent: string[] = [];
  let chars = 0;
  for (const piece of pieces(value, ' '.repeat(indent), indent === 0 ? '' : '\n')) {
    chars += piece.length;
    if (chars > maxChars) return undefined;
    recent.push(piece);
    if (!slice.isOver()) continue;
    written.push(recent.join(''));
    recent = [];
    await slice.next();
  }
  return [...written, recent.join('')].join('');
}

/** `step`: the indentation of one level. `newLine`: what starts a line at the level of `value`. */
function* pieces(value: unknown, step: string, newLine: string): Iterable<string> {
  const inner = newLine + step;
  let separator = '';
  if (value instanceof LazyList) {
    yield '[';
    for (const item of value) {
      yield separator + inner;
      yield* pieces(item, step, inner);
      separator = ',';
    }
    yield separator === '' ? ']' : `${newLine}]`;
  } else if (holdsLazyList(value)) {
    yield '{';
    for (const [key, field] of Object.entries(value)) {
      if (field === undefined) continue;
      yield `${separator}${inner}${JSON.stringify(key)}:${step === '' ? '' : ' '}`;
      yield* pieces(field, step, inner);
      separator = ',';
    }
    yield `${newLine}}`;
  } else {
    yield JSON.stringify(value, undefined, step).replaceAll('\n', newLine);
  }
}

/** Ordinary arrays are not searched: a lazy list in one is converted in one piece. */
function holdsLazyList(value: unknown): value is Record<string, unknown> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  return Object.values(value).some((field) => field instanceof LazyList || holdsLazyList(field));
}
