/** Collects the problems of a configuration, so that all are reported at once with their positions in the file. */
import { withoutSeeds } from '../../base/text/withheld.ts';

/** A place in a configuration file. Line and column start at 1. */
export interface Position {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/** Formats `file:line:col: message`, or only the message if it has no position, as for flags and missing options. */
function describe(position: Position | undefined, message: string): string {
  if (position === undefined) return message;
  return `${position.file}:${position.line}:${position.column}: ${message}`;
}

/** The configuration is invalid. `problems` lists all errors in the order in which they were found. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  readonly problems: readonly string[];

  constructor(problems: readonly string[]) {
    super(problems.join('\n'));
    this.problems = problems;
  }
}

/** Collects problems while reading continues, so that one run shows everything that needs correction. */
export class Problems {
  readonly #errors: string[] = [];
  readonly #warnings: string[] = [];
  readonly #advice: string[] = [];

  error(position: Position | undefined, message: string): void {
    this.#errors.push(describe(position, withoutSeeds(message)));
  }

  /** A setting that is valid, but probably not what was meant. It fails a configuration test, but not a start. */
  warn(position: Position | undefined, message: string): void {
    this.#warnings.push(describe(position, message));
  }

  /** A setting that works as meant, but is not recommended. It fails neither a configuration test nor a start. */
  advise(position: Position | undefined, message: string): void {
    this.#advice.push(describe(position, message));
  }

  get errors(): readonly string[] {
    return this.#errors;
  }

  get warnings(): readonly string[] {
    return this.#warnings;
  }

  get advice(): readonly string[] {
    return this.#advice;
  }

  /** @throws {ConfigError} if there was an error */
  throwIfAny(): void {
    if (this.#errors.length > 0) throw new ConfigError([...this.#errors]);
  }
}
