/**
 * Owns the search for a message in its record. Messages follow each other without an index, so the search walks over
 * them, and continues from its last position if possible.
 */
import { readUint32 } from '../../base/big-endian.ts';
import { RECORD_MESSAGES_START } from '../entries/entry-format.ts';
import { readMessage, type MessageView } from '../messages/message-format.ts';

/** Remembers its last position by entry index and record length. A reference to the record would keep it in memory. */
export class RecordWalker {
  #index = 0;
  /** Length of the record: it changes when the record is trimmed. */
  #length = 0;
  #ordinal = 0;
  #offset = 0;

  /**
   * Reads message number `ordinal` of the record of entry `index` into `view`. Returns false if the record has fewer
   * messages.
   */
  read(record: Buffer, index: number, ordinal: number, view: MessageView): boolean {
    if (index !== this.#index || record.length !== this.#length || ordinal < this.#ordinal) {
      this.#index = index;
      this.#length = record.length;
      this.#ordinal = 0;
      this.#offset = RECORD_MESSAGES_START;
    }
    while (this.#ordinal < ordinal) {
      if (this.#offset + 4 > record.length) return false;
      const length = readUint32(record, this.#offset);
      if (length === 0) return false;
      this.#offset += length;
      this.#ordinal++;
    }
    return readMessage(record, this.#offset, record.length, view);
  }
}
