/**
 * Tracks which checkpoint pages of one data structure changed since the last checkpoint. It also preserves the pages
 * that are about to be written: a page that changes before it is written is encoded first (copy-on-write for single
 * pages).
 */
import { readSafeInteger, writeSafeInteger } from '../../base/bytes/safe-integer.ts';
import { invariant } from '../../base/errors.ts';
import type { PageSink } from '../../raft/index.ts';

const KEY_BYTES = 7;
const LONG_KEY_BYTES = KEY_BYTES + 8;
const MAX_SHORT_PAGE = 2 ** 48 - 1;
/** Finding a page empty and deleting it takes about as long as writing this many bytes. */
const EMPTY_PAGE_BYTES = 1024;

/** The keys of a structure's pages are `prefix | u48 page`, so that a restore reads them in order. */
export class PageTracker {
  readonly #prefix: number;
  /** Encodes the current state of a page; undefined if the page no longer exists. */
  readonly #encode: (page: number) => Buffer | undefined;
  #changed = new Set<number>();
  /** Changed pages that were never written. If such a page is removed, nothing must be deleted. */
  readonly #unstored = new Set<number>();
  /**
   * Pages of the current checkpoint that are unchanged and not yet written; `#preserved` has those that were encoded
   * early.
   */
  readonly #frozen = new Set<number>();
  readonly #preserved = new Map<number, Buffer | undefined>();
  /** Pages of the current checkpoint that were written. If it is abandoned, they count as changed again. */
  #written: number[] = [];
  #last = -1;

  constructor(prefix: number, encode: (page: number) => Buffer | undefined) {
    this.#prefix = prefix;
    this.#encode = encode;
  }

  /** Call it before `page` changes. */
  touch(page: number): void {
    if (page === this.#last) return;
    this.#last = page;
    this.preserve(page);
    this.#changed.add(page);
  }

  /** Call it before `page` loses data whose removal need not be part of the next checkpoint. */
  preserve(page: number): void {
    if (this.#frozen.delete(page)) this.#preserved.set(page, this.#encode(page));
  }

  /** Like `touch`, for a new page. */
  created(page: number): void {
    this.touch(page);
    this.#unstored.add(page);
  }

  freeze(): void {
    invariant(this.#frozen.size + this.#preserved.size === 0, 'the pages of two checkpoints must not mix');
    for (const page of this.#changed) this.#frozen.add(page);
    this.#changed = new Set();
    this.#written = [];
    this.#last = -1;
  }

  /** Writes frozen pages until `budget` is used up. Returns true if none is left. */
  write(sink: PageSink, budget: WriteBudget): boolean {
    for (const [page, value] of this.#preserved) {
      if (budget.left <= 0) return false;
      this.#preserved.delete(page);
      this.#put(sink, budget, page, value);
    }
    for (const page of this.#frozen) {
      if (budget.left <= 0) return false;
      this.#frozen.delete(page);
      this.#put(sink, budget, page, this.#encode(page));
    }
    return true;
  }

  /** The pages of the current checkpoint that have not changed since it began. */
  writtenAndUnchanged(): number[] {
    return this.#written.filter((page) => !this.#changed.has(page));
  }

  end(durable: boolean): void {
    invariant(
      !durable || this.#frozen.size + this.#preserved.size === 0,
      'a durable checkpoint must have all its pages',
    );
    if (!durable) {
      for (const page of this.#written) this.#changed.add(page);
      for (const page of this.#frozen) this.#changed.add(page);
      for (const page of this.#preserved.keys()) this.#changed.add(page);
    }
    this.#frozen.clear();
    this.#preserved.clear();
    this.#written = [];
    this.#last = -1;
  }

  #put(sink: PageSink, budget: WriteBudget, page: number, value: Buffer | undefined): void {
    this.#written.push(page);
    const unstored = this.#unstored.delete(page);
    budget.left -= value === undefined ? EMPTY_PAGE_BYTES : KEY_BYTES + value.length;
    if (value !== undefined) sink.put(pageKey(this.#prefix, page), value);
    else if (!unstored) sink.delete(pageKey(this.#prefix, page));
  }
}

/** Bytes that may still be written in this step. */
export interface WriteBudget {
  left: number;
}

/** A schedule's page number is its sequence, which may not fit in 48 bits. It then follows the highest short key. */
export function pageKey(prefix: number, page: number): Buffer {
  const isLong = page > MAX_SHORT_PAGE;
  const key = Buffer.allocUnsafe(isLong ? LONG_KEY_BYTES : KEY_BYTES);
  key[0] = prefix;
  key.writeUIntBE(Math.min(page, MAX_SHORT_PAGE), 1, 6);
  if (isLong) writeSafeInteger(key, page, KEY_BYTES);
  return key;
}

/** Page number of a key made by `pageKey`; undefined if the key is malformed. */
export function pageNumber(key: Buffer): number | undefined {
  if (key.length === KEY_BYTES) return key.readUIntBE(1, 6);
  const page = key.length === LONG_KEY_BYTES ? readSafeInteger(key, KEY_BYTES) : 0;
  return page > MAX_SHORT_PAGE ? page : undefined;
}
