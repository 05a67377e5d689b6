/**
 * Marks a stream on which a command is at work. A command may be killed at any step, so what it must remember lies in
 * the stream's metadata. The same command then finishes the work from any machine, and others tell the user about it.
 */
import type { Context } from '../context.ts';
import { ToolError } from '../failure.ts';
import { harmlessLine } from '../output/index.ts';
import type { StreamDocument } from './stream-config.ts';

/** Not a `millrace.` key, which servers would check. */
const UNFINISHED_KEY = '_millrace.unfinished';
/** Begins the API prefix of a mirror that gets its messages from an import. No server answers there. */
export const IMPORT_PREFIX = '$MILLRACE.IMPORT.';
/** Begins the name of a holding stream (safety-copies.ts). */
export const HOLDING_PREFIX = 'MERGING_';

/** End of the pauses that users have set, by consumer. */
export type Pauses = Readonly<Record<string, string>>;

export interface UnfinishedRestore {
  readonly work: 'restore';
  readonly stream: string;
  /** The backup's identity, and the time that chooses it. */
  readonly backup: string;
  readonly at: string;
  /** Only on a holding stream: the creation time and the end of the stream that it has taken the content of. */
  readonly holds?: {
    readonly created: string;
    readonly lastSeq: number;
    readonly messages: number;
    /** Its configuration before it was sealed. Undefined: version 0.5 has sealed it. */
    readonly config?: StreamDocument | undefined;
  };
  /** Only on the stream that makes way: the former values of the options that sealing changes. */
  readonly unsealed?: StreamDocument;
}

/** `close`: the consumers are paused, but publishes are still stored. `import`: a copy's consumers are paused. */
export type Unfinished = (UnfinishedRestore | { readonly work: 'close' | 'import' }) & { readonly pauses?: Pauses };

export function unfinishedOf({ name, metadata }: StreamDocument): Unfinished | undefined {
  const text = metadata?.[UNFINISHED_KEY];
  try {
    return text === undefined ? undefined : (JSON.parse(text) as Unfinished);
  } catch (error) {
    throw new ToolError(`the metadata "${UNFINISHED_KEY}" of ${name} is not JSON`, { cause: error });
  }
}

export function marked<C extends StreamDocument>(config: C, unfinished: Unfinished): C {
  return { ...config, metadata: { ...config.metadata, [UNFINISHED_KEY]: JSON.stringify(unfinished) } };
}

export function unmarked(config: StreamDocument): StreamDocument {
  const { [UNFINISHED_KEY]: mark, ...metadata } = config.metadata ?? {};
  return mark === undefined ? config : { ...config, metadata };
}

export function isCopied({ mirror }: StreamDocument): boolean {
  return mirror?.external?.api.startsWith(IMPORT_PREFIX) === true;
}

/** Tells the user what to do about the stream. Undefined: no command is at work on it. */
export function unfinishedText(config: StreamDocument): string | undefined {
  const unfinished = isCopied(config) ? ({ work: 'import' } as const) : unfinishedOf(config);
  const name = config.name!;
  switch (unfinished?.work) {
    case undefined:
      return undefined;
    case 'import':
      return `The import of ${name} is unfinished. If it no longer runs, repeat it.`;
    case 'close':
      return `The closing of ${name} is unfinished, and its consumers are paused. If it no longer runs, repeat it, or undo it with: millrace stream reopen ${name}`;
    case 'restore': {
      const { stream, at, holds } = unfinished;
      const state = holds === undefined ? 'the stream is sealed' : `${name} keeps its newer messages and consumers`;
      return `The restore of ${stream} is unfinished, and ${state}. If it no longer runs, repeat it with: --at ${at} --merge`;
    }
  }
}

export function noteUnfinished(streams: readonly { readonly config: StreamDocument }[], context: Context): void {
  for (const { config } of streams) {
    try {
      const text = unfinishedText(config);
      if (text !== undefined) context.note(harmlessLine(text));
    } catch {
      // Any client can write metadata, which must not keep a command from showing the stream.
    }
  }
}
