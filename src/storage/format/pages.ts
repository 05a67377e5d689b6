/** The types of checkpoint pages: the keys and values in which a state machine stores its state. */

/**
 * Receives the pages of a state machine's checkpoint: small values by key, and only those that changed since the last
 * one.
 */
export interface PageSink {
  put(key: Buffer, value: Buffer): void;
  delete(key: Buffer): void;
}

/** Pages whose keys begin with this byte or a higher one hold no data of users, and may be many and large. */
export const BULK_PAGES = 0x80;

/**
 * First bytes of the keys of *local* pages: what a replica has derived from its other pages, so that a start need not do
 * that again. They are not sent to peers, and earlier versions don't see them. Their loss is no damage. If one is missing
 * or damaged, `restore` doesn't get the last one, which should therefore say that the others are valid.
 */
export const LOCAL_PAGES = { first: 0x10, last: 0x1f } as const;

export function isLocalPage(firstByte: number): boolean {
  return firstByte >= LOCAL_PAGES.first && firstByte <= LOCAL_PAGES.last;
}

/**
 * Reads a page of the last durable checkpoint, synchronously; undefined if it has no such page, or if a local page is damaged. For a page that has
 * changed since, the result is not defined while the next checkpoint is being written.
 * @throws {StorageError} if the page is damaged, which also stops the node
 */
export type PageReader = (key: Buffer) => Buffer | undefined;

export type Pages = AsyncIterable<readonly [Buffer, Buffer]>;

/**
 * First bytes of the keys of pages that a state machine wrote before store format 4. `restore` must still accept them,
 * and the next checkpoint replaces them all.
 */
export interface RetiredPages {
  readonly first: number;
  readonly last: number;
}

/** Changes of a memory group's pages that survive the loss of all memory. */
export interface PersistentPages {
  /** True if `pages` is complete: all other pages are deleted. */
  readonly isWhole: boolean;
  /** A page without a value is deleted. */
  readonly pages: readonly (readonly [key: Buffer, value: Buffer | undefined])[];
}
