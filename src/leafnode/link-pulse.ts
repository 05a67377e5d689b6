/**
 * Distinguishes a slow leaf link from a dead one. On a slow link a PING waits behind messages for longer than its time
 * limit, so every byte that arrives counts as a sign of life, and a side that only receives reports regularly that data
 * is arriving.
 */

/** After this many received bytes a receipt is due. Far more than a receipt, so that receipts don't answer receipts. */
const RECEIPT_BYTES = 256;
/** A server that sends no receipts must take this many bytes within each write deadline. */
const LEAST_BYTES_PER_DEADLINE = 64 * 1024;

export class LinkPulse {
  /** Whether the other server is known to send receipts. */
  getsReceipts = false;
  #heardMs: number;
  #receivedBytes = 0;
  #receiptedBytes = 0;
  #observedMs: number;
  #parsedMs = -Infinity;
  #hasParsedBacklog = false;

  constructor(nowMs: number) {
    this.#heardMs = nowMs;
    this.#observedMs = nowMs;
  }

  /** `receivedBytes`: all bytes since the link began. `progressMs`: when the other side was last seen to read. */
  observe(nowMs: number, { receivedBytes, progressMs }: { receivedBytes: number; progressMs: number }): void {
    this.#heardMs = receivedBytes > this.#receivedBytes ? nowMs : Math.max(this.#heardMs, progressMs);
    this.#receivedBytes = receivedBytes;
    this.#observedMs = nowMs;
  }

  /** Working off input that was read ahead earns a receipt too. `parsedMs`: when the parser last continued. */
  observeBacklog(parsedMs: number): void {
    this.#hasParsedBacklog = parsedMs > this.#parsedMs;
    this.#parsedMs = parsedMs;
  }

  /** When the last sign of life came. */
  get heardMs(): number {
    return this.#heardMs;
  }

  /** Time between the last sign of life and the last observation. */
  get silentMs(): number {
    return this.#observedMs - this.#heardMs;
  }

  /** True if the current write has made no progress that can be seen within the deadline. */
  isStuck(write: { readonly bytes: number; readonly ageMs: number }, deadlineMs: number): boolean {
    const deadlines = this.getsReceipts ? 1 : Math.max(1, Math.ceil(write.bytes / LEAST_BYTES_PER_DEADLINE));
    return Math.min(write.ageMs, this.silentMs) >= deadlineMs * deadlines;
  }

  /** Returns true if the caller must send a receipt now. */
  takeReceipt(): boolean {
    if (this.#receivedBytes - this.#receiptedBytes < RECEIPT_BYTES && !this.#hasParsedBacklog) return false;
    this.#hasParsedBacklog = false;
    this.#receiptedBytes = this.#receivedBytes;
    return true;
  }
}
