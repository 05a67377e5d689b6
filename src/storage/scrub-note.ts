/** Remembers across restarts how far the search for damage has come. Losing the file only costs a repeated search. */
import { join } from 'node:path';
import { reportIfBug } from '../base/caught-bugs.ts';
import { writeDurably } from '../base/files/durable-files.ts';
import type { FileSystem } from '../base/files/file-system.ts';
import type { GroupId, LogIndex } from './format/entry.ts';
import { openJson, sealJson } from './sealed-value.ts';

const FILE = 'scrub';
const KEY = Buffer.from(FILE);

export interface ScrubProgress {
  /** When the store was first searched. */
  readonly sinceUs: number;
  /** When the last whole pass ended. Undefined: none has. */
  readonly passedUs?: number | undefined;
  /** Where the unfinished pass continues, if there is one. */
  readonly next?: { readonly group: GroupId; readonly index: LogIndex } | undefined;
}

export class ScrubNote {
  readonly #files: FileSystem;
  readonly #path: string;

  constructor(files: FileSystem, directory: string) {
    this.#files = files;
    this.#path = join(directory, FILE);
  }

  /** Undefined if the file is missing or damaged. */
  async read(): Promise<ScrubProgress | undefined> {
    const content = await this.#files.readFile(this.#path).catch(() => undefined);
    return content && (openJson(KEY, content) as ScrubProgress | undefined);
  }

  /** Never rejects: the search must go on when the disk is full. */
  async write(progress: ScrubProgress): Promise<void> {
    await writeDurably(this.#files, this.#path, sealJson(KEY, progress)).catch(reportIfBug);
  }
}
