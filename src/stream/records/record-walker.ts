/**
 * Owns the search for a message in the body of its entry. Messages follow each other without an index, so the search
 * walks over them, and continues from its last position if possible.
 */
import { readUint32 } from '../../base/bytes/big-endian.ts';
import type { BodySpan } from '../../raft/index.ts';
import { BATCH_HEADER_BYTES } from '../entries/entry-format.ts';
import { readMessage, type MessageView } from '../messages/message-format.ts';

const NO_BUFFER = Buffer.alloc(0);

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
   * Reads message number `ordinal` of `body`, which belongs to entry `index`, into `view`. Returns false if the entry has
   * fewer messages.
   */
  read(index: number, ordinal: number, view: MessageView): boolean {
    const { buffer, start, end } = this.body;
    if (index !== this.#index || end - start !== this.#length || ordinal < this.#ordinal) {
      this.#index = index;
      this.#length = end - start;
      this.#ordinal = 0;
      this.#offset = BATCH_HEADER_BYTES;
    }
    while (this.#ordinal < ordinal) {
      if (start + this.#offset + 4 > end) return false;
      const length = readUint32(buffer, start + this.#offset);
      if (length === 0) return false;
      this.#offset += length;
      this.#ordinal++;
    }
    return readMessage(buffer, start + this.#offset, end, view);
  }

  /** Drops the reference to the body's memory. The position stays valid. */
  release(): void {
    this.body.buffer = NO_BUFFER;
  }
}
