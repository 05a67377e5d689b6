/**
 * Proposes the messages of a mirror or source to the stream's log, batch by batch. While one batch is being stored, the
 * next one is collected. The result of a batch is known before the next one is proposed.
 */
import { invariant } from '../base/errors.ts';
import type { Runtime } from '../base/runtime.ts';

/**
 * `retry`: the batch may not be stored, so later ones must not be either. That includes a refusal for not leading,
 * because a node whose handover fails goes on as the leader.
 */
export type BatchOutcome = 'stored' | 'retry';

export interface PipelineOptions<Batch> {
  readonly runtime: Runtime;
  /** Returns the collected messages as a batch; undefined if there are none. */
  readonly seal: () => Batch | undefined;
  readonly bytesOf: (batch: Batch) => number;
  readonly store: (batch: Batch) => Promise<BatchOutcome>;
  /** A batch was not stored: later messages were dropped, and must be requested again. */
  readonly rewind: () => void;
}

interface Waiter {
  /** Number of batches that must be stored first. */
  readonly behind: number;
  readonly stored: () => void;
}

export class StorePipeline<Batch> {
  readonly #options: PipelineOptions<Batch>;
  #queue: Batch[] = [];
  #queuedBytes = 0;
  #underWayBytes = 0;
  #isUnderWay = false;
  #isScheduled = false;
  #waiters: Waiter[] = [];
  /** Number of batches sealed and stored since the start. */
  #sealed = 0;
  #stored = 0;

  constructor(options: PipelineOptions<Batch>) {
    this.#options = options;
  }

  /** Bytes in sealed batches that are not stored yet. */
  get pendingBytes(): number {
    return this.#queuedBytes + this.#underWayBytes;
  }

  /** Messages were collected. They are sealed at the end of this turn at the latest. */
  gathered(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.runtime.defer(() => {
      this.#isScheduled = false;
      this.#send();
    });
  }

  /** Seals the collected messages, because they have reached the size of a batch. */
  seal(): void {
    const batch = this.#options.seal();
    if (batch === undefined) return;
    this.#queue.push(batch);
    this.#queuedBytes += this.#options.bytesOf(batch);
    this.#sealed++;
  }

  whenStored(stored: () => void): void {
    this.seal();
    if (this.#stored >= this.#sealed) {
      stored();
      return;
    }
    this.#waiters.push({ behind: this.#sealed, stored });
    this.gathered();
  }

  /** Drops everything except for the batch being stored. */
  clear(): void {
    this.#options.seal();
    this.#sealed -= this.#queue.length;
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#waiters = [];
  }

  #send(): void {
    if (this.#isUnderWay) return;
    if (this.#queue.length === 0) this.seal();
    const batch = this.#queue.shift();
    if (batch === undefined) return;
    this.#underWayBytes = this.#options.bytesOf(batch);
    this.#queuedBytes -= this.#underWayBytes;
    this.#isUnderWay = true;
    void this.#options.store(batch).then((outcome) => {
      this.#settled(outcome);
    });
  }

  #settled(outcome: BatchOutcome): void {
    this.#isUnderWay = false;
    this.#underWayBytes = 0;
    this.#stored++;
    invariant(this.#stored + this.#queue.length === this.#sealed, 'each sealed batch is settled or queued');
    if (outcome === 'stored') {
      const ready = this.#waiters.filter(({ behind }) => behind <= this.#stored);
      this.#waiters = this.#waiters.filter(({ behind }) => behind > this.#stored);
      for (const { stored } of ready) stored();
    } else {
      this.clear();
      this.#options.rewind();
    }
    this.#send();
  }
}
