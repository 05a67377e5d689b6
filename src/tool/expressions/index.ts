/**
 * Evaluates the expressions of `find --expression`: conditions on JSON documents, in a subset of the language of
 * expr-lang.org. An expression has no access to anything except the document.
 */
import type { Context } from '../context.ts';
import { UsageError } from '../failure.ts';
import { nonEmpty, text } from '../parameters/index.ts';
import { compile } from './compiler.ts';
import { kindOf } from './operators.ts';
import { withFieldNames } from './field-names.ts';

export const EXPRESSION = nonEmpty(
  text('Only those for which this expression is true, such as "state.messages > 1000"', {
    placeholder: 'EXPRESSION',
  }),
);

export const EXPRESSION_HELP = `--expression is a question about the document that "info --json" prints: config, state and info (all of it) stand for its parts.
  state.messages > 10 and config.storage == "file"
  "orders.new" in config.subjects or any(config.subjects, # startsWith "orders.")
  config.max_age > duration("1d") and now() - date(info.created) < duration("1h")
Operators are those of C, and and, or, not, in, contains, startsWith, endsWith, matches, ??. What a document does not have is nil.`;

/** The documents that an expression asks about, by name. */
export interface Subject {
  readonly config: object;
  readonly state: object;
  readonly info: object;
}

const NAMES = ['config', 'state', 'info', 'Info'];

export class Question {
  readonly #evaluate: ReturnType<typeof compile>;
  readonly #missing = new Map<string, number>();
  #asked = 0;

  /** @throws {UsageError} */
  constructor(expression: string) {
    try {
      this.#evaluate = compile(expression, NAMES);
    } catch (error) {
      throw error instanceof UsageError ? new UsageError(`--expression: ${error.message}`) : error;
    }
  }

  /** @throws {UsageError} when a value has the wrong type, or the answer is neither true nor false. */
  ask({ config, state, info }: Subject): boolean {
    const missing = new Set<string>();
    this.#asked += 1;
    let answer: unknown;
    try {
      answer = this.#evaluate({ names: { config, state, info, Info: withFieldNames(info) }, missing });
    } catch (error) {
      throw error instanceof UsageError ? new UsageError(`--expression: ${error.message}`) : error;
    }
    for (const path of missing) this.#missing.set(path, (this.#missing.get(path) ?? 0) + 1);
    if (typeof answer !== 'boolean') throw new UsageError(`--expression: is ${kindOf(answer)}, not true or false`);
    return answer;
  }

  /** Prints fields that no document has, as they may be misspelt. */
  report(context: Context): void {
    for (const [path, times] of this.#missing)
      if (times === this.#asked) context.note(`--expression: none of the documents has ${path}`);
  }
}
