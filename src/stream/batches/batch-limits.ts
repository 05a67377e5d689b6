/** Limits the number and size of uncommitted publish batches, across all streams of a node. */
import { MemoryBudget, type MemoryShare } from '../../base/memory/memory-budget.ts';

export interface BatchLimits {
  /** Maximum number of messages of an atomic batch. */
  readonly maxMsgs: number;
  /** A batch that receives no message for this long is abandoned. */
  readonly timeoutMs: number;
  /** Maximum number of open atomic batches, in one stream and in all of them. */
  readonly maxOpenPerStream: number;
  readonly maxOpen: number;
  /** Maximum number of open fast batches, in one stream and in all of them. */
  readonly maxOpenFastPerStream: number;
  readonly maxOpenFast: number;
}

const DEFAULTS: BatchLimits = {
  maxMsgs: 1000,
  timeoutMs: 10_000,
  maxOpenPerStream: 50,
  maxOpen: 1000,
  maxOpenFastPerStream: 1000,
  maxOpenFast: 50_000,
};

/**
 * Maximum bytes of an atomic batch, because its messages share one log entry. Differs from the reference server, which
 * only limits the number of messages.
 */
const MAX_ATOMIC_BYTES = 64 * 1024 * 1024;
/** Maximum memory for the messages of all atomic batches, however large their share is. */
const MAX_HELD_BYTES = 256 * 1024 * 1024;

export class BatchBudget {
  readonly limits: BatchLimits;
  /** Maximum bytes of one atomic batch on this node. */
  readonly maxAtomicBytes: number;
  readonly #share: MemoryShare;
  #open = 0;
  #openFast = 0;

  /** A limit of zero or less means the default. */
  constructor(limits: Partial<BatchLimits> = {}, share = new MemoryBudget().shares.batches) {
    this.#share = share;
    this.maxAtomicBytes = Math.min(MAX_ATOMIC_BYTES, share.fullBytes / 2);
    const given = Object.entries(limits).filter(([, limit]) => limit > 0);
    this.limits = { ...DEFAULTS, ...(Object.fromEntries(given) as Partial<BatchLimits>) };
  }

  /** Counts a new atomic batch. Returns false if too many are open. */
  open(): boolean {
    if (this.#open >= this.limits.maxOpen) return false;
    this.#open++;
    return true;
  }

  /** Counts a new fast batch. Returns false if too many are open. */
  openFast(): boolean {
    if (this.#openFast >= this.limits.maxOpenFast) return false;
    this.#openFast++;
    return true;
  }

  closeFast(): void {
    this.#openFast--;
  }

  /** Reserves memory for a message. Returns false if there is not enough. */
  hold(bytes: number): boolean {
    if (this.#share.heldBytes + bytes > MAX_HELD_BYTES || !this.#share.hasCapacityFor(bytes)) return false;
    this.#share.charge(bytes);
    return true;
  }

  /** Releases an atomic batch that held `bytes`, after its commit or when it was abandoned. */
  close(bytes: number): void {
    this.#open--;
    this.#share.release(bytes);
  }

  /** Holds the `bytes` of a batch that was closed by its commit, until the returned function is called. */
  holdCommitted(bytes: number): () => void {
    this.#share.charge(bytes);
    return () => {
      this.#share.release(bytes);
    };
  }
}
