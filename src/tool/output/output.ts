/** Writes a command's results to stdout: as text for users, or with --json as JSON. */
import type { Writable } from 'node:stream';
import { facts, table, type Column, type TableSection } from './table.ts';
import type { Style } from './style.ts';
import { forTerminal, harmlessLine } from './terminal.ts';

/** A terminal also has a size. */
export type Destination = Writable & {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
};

/** Size of a terminal that does not report it. */
const DEFAULT_COLUMNS = 80;
const DEFAULT_ROWS = 24;

export interface OutputOptions {
  readonly json: boolean;
  readonly style: Style;
  readonly destination: Destination;
  /** Called before each write, to clear a progress bar. */
  readonly beforeWrite?: () => void;
}

/** True for the error of a write whose reader has left, as `head` does. */
export function isClosedPipe(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | undefined)?.code === 'EPIPE';
}

/** Stops a command whose reader has left. */
export class OutputClosed extends Error {
  /** True if the command had more to do than to print. */
  readonly isFailure: boolean;

  constructor(isFailure: boolean) {
    super('stopped early, because the output was closed');
    this.isFailure = isFailure;
  }
}

export class Output {
  /**
   * What a command does once its reader has left. With `continue` it finishes its work unseen. The others make `write`
   * throw: `end` is for a command that only prints or has no end of its own, and `fail` for one that would leave work
   * undone, but must not continue, as when it acknowledges what it prints.
   */
  whenClosed: 'continue' | 'end' | 'fail' = 'continue';
  readonly json: boolean;
  readonly style: Style;
  readonly #destination: Destination;
  readonly #beforeWrite: () => void;

  constructor(options: OutputOptions) {
    this.json = options.json;
    this.style = options.style;
    this.#destination = options.destination;
    this.#beforeWrite = options.beforeWrite ?? ((): void => undefined);
  }

  get isTerminal(): boolean {
    return this.#destination.isTTY === true;
  }

  /** Size of the terminal; undefined if stdout is not a terminal. */
  get terminalSize(): { readonly columns: number; readonly rows: number } | undefined {
    const { isTTY, columns = 0, rows = 0 } = this.#destination;
    return isTTY === true ? { columns: columns || DEFAULT_COLUMNS, rows: rows || DEFAULT_ROWS } : undefined;
  }

  /** Resolves when the stream accepts more data. Files and pipes get the bytes unchanged. @throws {OutputClosed} */
  async write(text: string | Uint8Array): Promise<void> {
    this.#beforeWrite();
    const shown = this.isTerminal ? forTerminal(typeof text === 'string' ? text : Buffer.from(text).toString()) : text;
    const written = Promise.withResolvers<Error | null | undefined>();
    if (this.#destination.write(shown, written.resolve)) return;
    const error = await written.promise;
    if (!error) return;
    if (!isClosedPipe(error)) throw error;
    if (this.whenClosed !== 'continue') throw new OutputClosed(this.whenClosed === 'fail');
  }

  /** Writes a line, but not with --json. */
  async say(line: string): Promise<void> {
    if (!this.json) await this.write(`${line}\n`);
  }

  /** Writes the only result of a command: `document` with --json, otherwise `text()`. */
  async document(document: unknown, text: () => string): Promise<void> {
    await this.write(this.json ? `${JSON.stringify(document, null, 2)}\n` : text());
  }

  /** Writes one of several results: `document` as one line with --json, otherwise `text()`. */
  async item(document: unknown, text: () => string): Promise<void> {
    await this.write(this.json ? `${JSON.stringify(document)}\n` : text());
  }

  /** Writes names, one on each line. */
  async names(names: readonly string[]): Promise<void> {
    await this.document(names, () => names.map((name) => `${harmlessLine(name)}\n`).join(''));
  }

  /** Formats a table. Without rows, returns `empty`. */
  table<R>(columns: readonly Column<R>[], rows: readonly R[], empty: string): string {
    return rows.length === 0 ? `${empty}\n` : table(columns, rows, this.style, this.#maxWidth());
  }

  /** Largest width of a table: that of the terminal, otherwise unlimited. */
  #maxWidth(): number {
    const { isTTY, columns } = this.#destination;
    return isTTY === true && columns !== undefined && columns > 0 ? columns : Infinity;
  }

  facts(sections: readonly TableSection[]): string {
    return facts(sections, this.style);
  }
}
