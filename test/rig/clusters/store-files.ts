/** Damages the files in the store of a node that is down. It knows the layouts of Millrace and of `nats-server`. */
import { mkdirSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { Random } from '../../sim/random.ts';

const PAGE_BYTES = 4096;
const EMPTY_PAGE = Buffer.alloc(PAGE_BYTES);

/** Paths within a store. Millrace keeps its checkpoints in the index and its copy, and `nats-server` calls them snapshots. */
const PATHS = {
  all: /./,
  log: /\/log\/|\.blk$/,
  checkpoint: /\/db(\.copy)?\/|\/snapshots\/|\/index\.db$/,
};

export type FileKind = keyof typeof PATHS;

/** A number of places, or one for so many bytes, so that a small file is rarely hit. */
export type Dose = { readonly count: number } | { readonly everyBytes: number };

interface StoredFile {
  readonly path: string;
  readonly content: Buffer;
}

export class StoreFiles {
  readonly #store: string;
  readonly #kind: FileKind;

  constructor(store: string, kind: FileKind = 'all') {
    this.#store = store;
    this.#kind = kind;
  }

  read(): StoredFile[] {
    return this.#paths().map((path) => ({ path, content: readFileSync(path) }));
  }

  /** Like the other faults, returns the number of files that it has changed. */
  flipBits(dose: Dose, random: Random): number {
    const places = this.#places(dose, random);
    for (const { file, offset } of places) file.content[offset]! ^= 1 << random.below(8);
    const files = new Set(places.map(({ file }) => file));
    for (const { path, content } of files) writeFileSync(path, content, { flag: 'r+', flush: true });
    return files.size;
  }

  /** A file that is hit loses more than the zeros at its end. */
  cut(dose: Dose, random: Random): number {
    const places = this.#places(dose, random).sort((a, b) => b.offset - a.offset);
    for (const { file, offset } of places) truncateSync(file.path, offset);
    return new Set(places.map(({ file }) => file)).size;
  }

  /** Replaces the files with those that `read` returned earlier. */
  putBack(copies: readonly StoredFile[]): number {
    const present = this.#paths();
    for (const path of present) rmSync(path);
    for (const { path, content } of copies) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, content, { flush: true });
    }
    return new Set([...present, ...copies.map(({ path }) => path)]).size;
  }

  /** Every byte in use is equally likely. */
  #places(dose: Dose, random: Random): { readonly file: StoredFile; readonly offset: number }[] {
    const spans = this.read().flatMap((file) => usedSpans(file.content).map((span) => ({ file, ...span })));
    const usedBytes = spans.reduce((sum, { bytes }) => sum + bytes, 0);
    const count = 'count' in dose ? dose.count : Math.floor(usedBytes / dose.everyBytes + random.next());
    return Array.from({ length: Math.min(count, usedBytes) }, () => {
      let left = random.below(usedBytes);
      const { file, offset, bytes } = spans.find((span) => (left -= span.bytes) < 0)!;
      return { file, offset: offset + bytes + left };
    });
  }

  #paths(): string[] {
    return readdirSync(this.#store, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .filter((path) => PATHS[this.#kind].test(`/${relative(this.#store, path)}`));
  }
}

/** The pages that are not empty, each without the zeros at its end. */
function usedSpans(content: Buffer): { readonly offset: number; readonly bytes: number }[] {
  const spans = [];
  for (let offset = 0; offset < content.length; offset += PAGE_BYTES) {
    const page = content.subarray(offset, offset + PAGE_BYTES);
    if (!page.equals(EMPTY_PAGE.subarray(0, page.length)))
      spans.push({ offset, bytes: page.findLastIndex(Boolean) + 1 });
  }
  return spans;
}
