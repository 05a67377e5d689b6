/**
 * Holds the messages of open atomic batches on a stream's leader until their commit, and drops batches that stay idle.
 */
import type { Runtime, Timer } from '../../base/runtime.ts';
import type { BatchBudget } from './batch-limits.ts';

export interface OpenBatch {
  readonly id: string;
  /** The messages in stored form, copied. */
  readonly messages: Buffer[];
  bytes: number;
  deadlineMs: number;
}

export class OpenBatches {
  readonly #budget: BatchBudget;
  readonly #runtime: Runtime;
  readonly #expired: (id: string) => void;
  /** Open batches, longest idle first. */
  readonly #batches = new Map<string, OpenBatch>();
  #timer: Timer | undefined;

  constructor(options: {
    readonly budget: BatchBudget;
    readonly runtime: Runtime;
    /** Called for a batch that was abandoned because it received no further message. */
    readonly expired: (id: string) => void;
  }) {
    this.#budget = options.budget;
    this.#runtime = options.runtime;
    this.#expired = options.expired;
  }

  get size(): number {
    return this.#batches.size;
  }

  get(id: string): OpenBatch | undefined {
    return this.#batches.get(id);
  }

  /** Opens a batch. Undefined if too many are open, in this stream or on this node. */
  open(id: string): OpenBatch | undefined {
    if (this.#batches.size >= this.#budget.limits.maxOpenPerStream || !this.#budget.open()) return undefined;
    const batch: OpenBatch = { id, messages: [], bytes: 0, deadlineMs: 0 };
    this.#batches.set(id, batch);
    return batch;
  }

  /** Adds a message. Returns false if there is not enough memory for it. */
  add(batch: OpenBatch, message: Buffer): boolean {
    if (batch.bytes + message.length > this.#budget.maxAtomicBytes || !this.#budget.hold(message.length)) return false;
    batch.messages.push(message);
    batch.bytes += message.length;
    batch.deadlineMs = this.#runtime.monotonicMs() + this.#budget.limits.timeoutMs;
    this.#batches.delete(batch.id);
    this.#batches.set(batch.id, batch);
    this.#watch();
    return true;
  }

  /** Removes a batch that was committed or abandoned. */
  close(batch: OpenBatch): void {
    if (this.#batches.delete(batch.id)) this.#budget.close(batch.bytes);
  }

  closeAll(): void {
    for (const batch of this.#batches.values()) this.close(batch);
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #watch(): void {
    const [oldest] = this.#batches.values();
    if (this.#timer !== undefined || oldest === undefined) return;
    this.#timer = this.#runtime.after(Math.max(0, oldest.deadlineMs - this.#runtime.monotonicMs()), () => {
      this.#timer = undefined;
      this.#expire();
    });
  }

  #expire(): void {
    const nowMs = this.#runtime.monotonicMs();
    for (const batch of this.#batches.values()) {
      if (batch.deadlineMs > nowMs) break;
      this.close(batch);
      this.#expired(batch.id);
    }
    this.#watch();
  }
}
