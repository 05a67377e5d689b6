/**
 * A page holds messages for many subscribers, laid out once in the form in which they are sent. Each of their writers
 * keeps only a range of it. A page is only appended to, and never reused, so a range stays valid for as long as a socket
 * reads it.
 */
import { copyBytes, WordCopier } from '../base/bytes/byte-writing.ts';
import { CR, LF } from './bytes.ts';
import { MAX_CHUNK_BYTES } from './chunk-pool.ts';
import type { Message } from './message.ts';
import { maxLineBytes, sidOffset, writeMessageLine } from './message-line.ts';

export const MAX_PAGE_BYTES = 2 * MAX_CHUNK_BYTES;
const OFFSET_BYTES = Uint32Array.BYTES_PER_ELEMENT;

/** The form in which a kind of client receives messages. */
export interface PageFormat {
  /** Whether the message can be written in this form. */
  accepts(message: Message): boolean;
  /** The bytes that monitoring counts for the message. */
  countedBytes(message: Message): number;
  /** Where the subscription's id stands in the written message. Any place will do if the protocol has no ids. */
  sidOffset(message: Message): number;
  /** Writes at most `Page.bytesFor`, and returns where the message ends. */
  write(target: Buffer, at: number, message: Message, sid: Buffer): number;
}

const replies = new WordCopier();

function natsFormat(withHeaders: boolean): PageFormat {
  const headerBytes = (message: Message): number => (withHeaders ? message.headersEnd - message.headersStart : 0);
  return {
    accepts: () => true,
    countedBytes: (message) => headerBytes(message) + message.payloadEnd - message.payloadStart,
    sidOffset: (message) => sidOffset(message, headerBytes(message)),
    write(target, start, message, sid) {
      const { buffer, headersStart, payloadStart, payloadEnd } = message;
      let at = writeMessageLine(target, start, message, sid, headerBytes(message), replies);
      replies.clear();
      at = copyBytes(target, at, buffer, headersStart, headersStart + headerBytes(message));
      at = copyBytes(target, at, buffer, payloadStart, payloadEnd);
      target[at] = CR;
      target[at + 1] = LF;
      return at + 2;
    },
  };
}

export const WITH_HEADERS = natsFormat(true);
export const WITHOUT_HEADERS = natsFormat(false);

export class Page {
  /** The messages grow from its start, and the offsets of their ids from its end. */
  readonly bytes: Buffer;
  /** The subscription id with which the messages are written here. */
  readonly sid: Buffer;
  usedBytes = 0;
  count = 0;
  readonly #offsets: Uint32Array;

  constructor(minBytes: number, sid: Buffer) {
    this.bytes = Buffer.allocUnsafeSlow(Math.ceil(minBytes / OFFSET_BYTES) * OFFSET_BYTES);
    this.#offsets = new Uint32Array(this.bytes.buffer, this.bytes.byteOffset, this.bytes.length / OFFSET_BYTES);
    this.sid = sid;
  }

  /** The room that a message needs on a page, in any format. */
  static bytesFor(message: Message, sid: Buffer): number {
    return maxLineBytes(message, sid) + message.bodyBytes + OFFSET_BYTES;
  }

  get freeBytes(): number {
    return this.bytes.length - this.usedBytes - this.count * OFFSET_BYTES;
  }

  add(message: Message, format: PageFormat): void {
    this.#offsets[this.#offsets.length - ++this.count] = this.usedBytes + format.sidOffset(message);
    this.usedBytes = format.write(this.bytes, this.usedBytes, message, this.sid);
  }

  /** Where the id of a message stands. Beyond the last message, that is nowhere. */
  sidAt(index: number): number {
    return index < this.count ? this.#offsets[this.#offsets.length - 1 - index]! : this.bytes.length;
  }
}

/** Messages that follow each other on a page: those from number `first` on, in its bytes `[start, end)`. */
export interface PageRun {
  readonly page: Page;
  /** The page that the same readers had last: `page` itself, or a full one. */
  readonly previousPage?: Page | undefined;
  readonly first: number;
  readonly count: number;
  readonly start: number;
  readonly end: number;
}

/** The bytes of a run for a subscription with this id. */
export function runBytes({ page, count, start, end }: PageRun, sid: Buffer): number {
  return end - start + count * (sid.length - page.sid.length);
}

/** The part of a page that one subscription has yet to be sent. It is taken from the front, in pieces of any size. */
export class PageRange {
  readonly page: Page;
  /** True if the subscription has the id of the page, whose bytes can then be sent as they are. */
  readonly isVerbatim: boolean;
  readonly #sid: Buffer;
  #at: number;
  #end: number;
  /** The first message whose id has not been passed. */
  #next: number;

  constructor({ page, first, start, end }: PageRun, sid: Buffer) {
    this.page = page;
    this.isVerbatim = sid.equals(page.sid);
    this.#sid = sid;
    this.#at = start;
    this.#end = end;
    this.#next = first;
  }

  /** Adds the run if it follows this range directly. */
  extend({ page, start, end }: PageRun, sid: Buffer): boolean {
    if (page !== this.page || start !== this.#end || sid !== this.#sid) return false;
    this.#end = end;
    return true;
  }

  /** Takes the whole rest without a copy. The range must be verbatim. */
  takeView(): Buffer {
    const start = this.#at;
    this.#at = this.#end;
    return this.page.bytes.subarray(start, this.#end);
  }

  /** Moves bytes to `target[at, limit)`, but no half id. Returns where they end. */
  copyTo(target: Buffer, at: number, limit: number): number {
    const { page } = this;
    const sid = this.#sid;
    const fitsInPlace = sid.length === page.sid.length;
    const start = this.#at;
    // An id of the same length is written over that of the page, so one copy serves many messages.
    if (fitsInPlace) page.bytes.copy(target, at, start, Math.min(this.#end, start + limit - at));
    let from = start;
    let to = at;
    for (;;) {
      const until = Math.min(page.sidAt(this.#next), this.#end, from + limit - to);
      to = fitsInPlace ? to + until - from : copyBytes(target, to, page.bytes, from, until);
      from = until;
      if (from === this.#end || from < page.sidAt(this.#next) || to + sid.length > limit) break;
      for (let i = 0; i < sid.length; i++) target[to++] = sid[i]!;
      from += page.sid.length;
      this.#next++;
    }
    this.#at = from;
    return to;
  }
}
