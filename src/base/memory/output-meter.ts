/**
 * Tells a sender when to let the sockets flush. Until the turn ends, even the fastest reader has all of that turn's
 * output pending, and with many receivers a few messages make megabytes. So a sender continues only while there is room
 * for as much output again as it has just caused.
 */
import type { MemoryBudget, MemoryShare } from './memory-budget.ts';

/**
 * Output that a sender which serves many clients may always cause in one turn. Otherwise slow readers that have used up
 * the share would limit all of them to one message per turn.
 */
export const SHARED_SENDER_BYTES = 256 * 1024;

export class OutputMeter {
  readonly #clients: MemoryShare;
  readonly #links: MemoryShare;
  readonly #allowedBytes: number;
  #clientBytesBefore = 0;
  #linkBytesBefore = 0;

  /** `allowedBytes`: output that needs no flush, however little room there is. */
  constructor({ shares }: MemoryBudget, allowedBytes = 0) {
    this.#clients = shares.output;
    this.#links = shares.leafOutput;
    this.#allowedBytes = allowedBytes;
  }

  /** Call this before the sender's first message of a read, a slice or a turn. */
  begin(): void {
    this.#clientBytesBefore = this.#clients.heldBytes;
    this.#linkBytesBefore = this.#links.heldBytes;
  }

  /** True if the sender's next message must wait for the next turn. */
  get mustFlush(): boolean {
    return this.#outgrows(this.#clients, this.#clientBytesBefore) || this.#outgrows(this.#links, this.#linkBytesBefore);
  }

  #outgrows(share: MemoryShare, beforeBytes: number): boolean {
    const addedBytes = share.heldBytes - beforeBytes;
    return addedBytes > this.#allowedBytes && !share.hasCapacityFor(addedBytes);
  }
}
