/** Reads a stream's message index from a checkpoint in the old layout, before store format 4 (index-row.ts). */
import { FORMER_REMOVAL_PAGES, FORMER_ROW_PAGES, FORMER_SIDE_PAGES } from '../store/page-prefixes.ts';
import { FormerRow, ROW_BYTES } from './index-row.ts';

const QUEUE_BUFFER_BYTES = 256 * 1024;
const QUEUED_HEADER_BYTES = 10;

/** Collects the former pages of a checkpoint. There may be millions, so they are kept outside the heap. */
export class FormerBlocks {
  readonly #rowPages: Buffer[] = [];
  readonly #sides = new PageQueue();
  readonly #removals = new PageQueue();

  /** Takes the next page, in the order of the keys. Returns false if it is invalid or of another kind. */
  take(prefix: number, page: number, value: Buffer): boolean {
    if (prefix === FORMER_SIDE_PAGES) this.#sides.push(page, value);
    else if (prefix === FORMER_REMOVAL_PAGES) this.#removals.push(page, value);
    else if (prefix === FORMER_ROW_PAGES && value.length % ROW_BYTES === 0) this.#rowPages.push(value);
    else return false;
    return true;
  }

  /** The rows in order, undefined for an invalid one. Pages are released as they are read. */
  *rows(): Iterable<FormerRow | undefined> {
    this.#rowPages.reverse();
    for (let page = this.#rowPages.pop(); page !== undefined; page = this.#rowPages.pop()) {
      for (let at = 0; at < page.length; at += ROW_BYTES) {
        const entry = page.readDoubleBE(at);
        const row = page.subarray(at, at + ROW_BYTES);
        yield FormerRow.open({ row, side: this.#sides.takeUpTo(entry), removals: this.#removals.takeUpTo(entry) });
      }
    }
  }
}

/** Small pages with ascending numbers, as `u48 number | u32 length | value` in large buffers. */
class PageQueue {
  readonly #buffers: { readonly bytes: Buffer; start: number; end: number }[] = [];

  push(page: number, value: Buffer): void {
    const needed = QUEUED_HEADER_BYTES + value.length;
    let last = this.#buffers.at(-1);
    if (last === undefined || last.end + needed > last.bytes.length) {
      last = { bytes: Buffer.allocUnsafeSlow(Math.max(QUEUE_BUFFER_BYTES, needed)), start: 0, end: 0 };
      this.#buffers.push(last);
    }
    value.copy(last.bytes, last.bytes.writeUInt32BE(value.length, last.bytes.writeUIntBE(page, last.end, 6)));
    last.end += needed;
  }

  /** Removes the pages up to number `page`. Returns that page, if it was among them. */
  takeUpTo(page: number): Buffer | undefined {
    for (let first = this.#buffers[0]; first !== undefined; first = this.#buffers[0]) {
      const { bytes, start } = first;
      const number = bytes.readUIntBE(start, 6);
      if (number > page) return undefined;
      first.start += QUEUED_HEADER_BYTES + bytes.readUInt32BE(start + 6);
      if (first.start === first.end) this.#buffers.shift();
      if (number === page) return bytes.subarray(start + QUEUED_HEADER_BYTES, first.start);
    }
    return undefined;
  }
}
