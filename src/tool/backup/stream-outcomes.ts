/** Collects the outcome of a backup or restore for each stream, so that one that fails doesn't hold up the others. */
import type { Context } from '../context.ts';
import { AdvisedError, describe, ToolError } from '../failure.ts';
import type { Column } from '../output/index.ts';
import { formatCount } from '../units.ts';

interface Row {
  readonly stream: string;
  readonly messages?: number;
  readonly error?: string | undefined;
}

const COLUMNS: readonly Column<Row>[] = [
  { title: 'Stream', cell: ({ stream }) => stream },
  { title: 'Messages', align: 'right', cell: ({ messages }) => (messages === undefined ? '' : formatCount(messages)) },
  { title: 'Problem', cell: ({ error }) => error ?? '' },
];

export class Report {
  readonly #context: Context;
  readonly #rows = new Map<string, Row>();
  readonly #shared: object | undefined;

  /** `shared`: further fields for each row of the JSON, which is an array and so has no other place for them. */
  constructor(context: Context, shared?: object) {
    this.#context = context;
    this.#shared = shared;
  }

  /** A stream has one row, which keeps its first problem. */
  #add(row: Row): void {
    const before = this.#rows.get(row.stream);
    this.#rows.set(row.stream, { ...before, ...row, error: before?.error ?? row.error });
  }

  succeed(stream: string, messages: number): void {
    this.#add({ stream, messages });
  }

  fail(stream: string, error: unknown): void {
    this.#add({ stream, error: describe(error) });
    if (error instanceof AdvisedError) this.#context.note(`${stream}: ${error.advice}`);
  }

  /** Runs `work`. If that fails, the stream gets a row with the problem, and the result is undefined. */
  async attempt<T>(stream: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (this.#context.brokenOff) throw error;
      this.fail(stream, error);
      return undefined;
    }
  }

  /** The problem of each stream that has one. */
  get failed(): ReadonlyMap<string, string> {
    return new Map([...this.#rows].flatMap(([stream, { error }]) => (error === undefined ? [] : [[stream, error]])));
  }

  /** Prints the table. @throws {ToolError} if a stream failed */
  async end(): Promise<void> {
    const { output } = this.#context;
    const rows = [...this.#rows.values()].sort((a, b) => (a.stream < b.stream ? -1 : 1));
    await output.document(
      rows.map((row) => ({ ...row, ...this.#shared })),
      () => output.table(COLUMNS, rows, 'No streams.'),
    );
    if (this.failed.size > 0) throw new ToolError(`${this.failed.size} of ${rows.length} streams failed`);
  }
}
