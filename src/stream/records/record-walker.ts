/**
 * Finds a message in the body of its log entry. Messages follow each other without an index, so the search walks over
 * them. It continues from its last position, or from a mark that an earlier search of any reader has left.
 */
import { readUint32 } from '../../base/bytes/big-endian.ts';
import type { BodySpan } from '../../raft/index.ts';
import { BATCH_HEADER_BYTES } from '../entries/entry-format.ts';
import { readMessage, type MessageView } from '../messages/message-format.ts';

const NO_BUFFER = Buffer.alloc(0);
const MESSAGES_PER_MARK = 16;

/** By record: the offsets of every `MESSAGES_PER_MARK`-th message in the body at `start`, as far as they are known. */
const marksByRecord = new WeakMap<Buffer, { readonly start: number; readonly offsets: number[] }>();

export class RecordWalker {
  /** The body that `read` searches. The caller fills it. */
  readonly body: BodySpan = { buffer: NO_BUFFER, start: 0, end: 0 };
  #index = 0;
  /** Length of the body: it changes when the record is trimmed. */
  #length = 0;
  #ordinal = 0;
  /** Distance of message `#ordinal` from the start of the body. */
  #offset = 0;

  /**
   * Reads message number `ordinal` of `body`, which belongs to entry `index`, into `view`. Returns false if the entry lacks
   * it: a record from a replica that is ahead may be trimmed further than this one's state allows.
   */
  read(index: number, ordinal: number, view: MessageView): boolean {
    const { buffer, start, end } = this.body;
    if (index !== this.#index || end - start !== this.#length || ordinal < this.#ordinal) {
      this.#index = index;
      this.#length = end - start;
      this.#ordinal = 0;
      this.#offset = BATCH_HEADER_BYTES;
    }
    const marks = ordinal - this.#ordinal > MESSAGES_PER_MARK ? this.#jumpTowards(ordinal) : undefined;
    while (this.#ordinal < ordinal) {
      if (start + this.#offset + 4 > end) return false;
      const length = readUint32(buffer, start + this.#offset);
      if (length === 0) return false;
      this.#offset += length;
      this.#ordinal++;
      if (marks?.length === this.#ordinal / MESSAGES_PER_MARK) marks.push(this.#offset);
    }
    return readMessage(buffer, start + this.#offset, end, view) && view.end > view.subjectStart;
  }

  /** Moves to the last known mark at or before `ordinal`, and returns the body's marks. */
  #jumpTowards(ordinal: number): number[] {
    const { buffer, start } = this.body;
    let marks = marksByRecord.get(buffer);
    if (marks?.start !== start) marksByRecord.set(buffer, (marks = { start, offsets: [BATCH_HEADER_BYTES] }));
    const mark = Math.min(Math.floor(ordinal / MESSAGES_PER_MARK), marks.offsets.length - 1);
    this.#ordinal = mark * MESSAGES_PER_MARK;
    this.#offset = marks.offsets[mark]!;
    return marks.offsets;
  }

  /** Drops the reference to the body's memory. The position stays valid. */
  release(): void {
    this.body.buffer = NO_BUFFER;
  }
}
