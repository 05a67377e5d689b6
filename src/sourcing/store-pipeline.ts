/**
 * Proposes the messages of a mirror or source to the stream's log, batch by batch. While one batch is being stored, the
 * next one is collected. The result of a batch is known before the next one is proposed.
 *
 * If the stream is full and its workers make room, the rest of the batch waits for that, and is stored in parts. The wait
 * is short, because the origin may delete the messages meanwhile, and because they take memory. After it they are dropped,
 * and requested again as soon as there is room.
 */
import { invariant } from '../base/errors.ts';
import type { Runtime, Timer } from '../base/runtime.ts';
import { emptyMessageView, readMessage } from '../stream/index.ts';
import type { RoomQueue, RoomWaiter } from './room-queue.ts';
import { MAX_HOLD_MS, STANDSTILL_MS } from './time-limits.ts';

/** `count` messages in stored form. */
export interface Messages {
  readonly messages: Buffer;
  readonly count: number;
}

/** Consecutive messages of a batch. `first`: the number of messages before them. */
export interface BatchPart extends Messages {
  readonly first: number;
}

/**
 * The number of messages before the first one that the stream has refused. `retry`: the part may not be stored, so later
 * ones must not be either. That includes a refusal for not leading, because a node whose handover fails goes on as the
 * leader.
 */
export type PartOutcome = number | 'retry';

export interface PipelineOptions<Batch> {
  readonly runtime: Runtime;
  readonly rooms: RoomQueue;
  /** Returns the collected messages as a batch; undefined if there are none. */
  readonly seal: () => Batch | undefined;
  readonly store: (part: BatchPart, batch: Batch) => Promise<PartOutcome>;
  /** A batch was not stored: later messages were dropped, and must be requested again. */
  readonly rewind: () => void;
  /** The stream has room for the first message that was dropped. */
  readonly resume: () => void;
}

interface Waiter {
  /** Number of batches that must be stored first. */
  readonly behind: number;
  readonly stored: () => void;
}

export class StorePipeline<Batch extends Messages> {
  readonly #options: PipelineOptions<Batch>;
  #queue: Batch[] = [];
  #queuedBytes = 0;
  /** The messages of the current batch that are not stored yet. */
  #rest: BatchPart | undefined;
  /** True if the pipeline was cleared while a part of the current batch was being stored. */
  #isRestDropped = false;
  /** Defined while the rest is in the queue for room. */
  #roomWaiter: RoomWaiter | undefined;
  #holdTimer: Timer | undefined;
  /** The time of the first refusal since the pipeline was last empty. */
  #fullSinceMs: number | undefined;
  /** When the stream last accepted a message of this pipeline. */
  #acceptedMs = -Infinity;
  /** Watches for room after messages were dropped. */
  #roomWatch: RoomWaiter | undefined;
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
    return this.#queuedBytes + (this.#rest?.messages.length ?? 0);
  }

  /** Counts the received messages that wait because the stream is full. */
  countHeldBack(): number {
    if (this.#fullSinceMs === undefined) return 0;
    this.seal();
    return this.#queue.reduce((sum, { count }) => sum + count, this.#rest?.count ?? 0);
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
    this.#queuedBytes += batch.messages.length;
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

  /** Drops everything except for the messages being stored. */
  clear(): void {
    this.#options.seal();
    this.#sealed -= this.#queue.length;
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#waiters = [];
    this.#fullSinceMs = undefined;
    this.#isRestDropped = true;
    this.#options.rooms.delete(this.#roomWatch);
    this.#roomWatch = undefined;
    if (this.#roomWaiter === undefined) return;
    this.#endHold();
    this.#endBatch();
  }

  #send(): void {
    if (this.#rest !== undefined) return;
    if (this.#queue.length === 0) this.seal();
    const batch = this.#queue.shift();
    if (batch === undefined) {
      this.#fullSinceMs = undefined;
      return;
    }
    this.#queuedBytes -= batch.messages.length;
    this.#isRestDropped = false;
    this.#rest = { first: 0, count: batch.count, messages: batch.messages };
    void this.#store(this.#rest, batch);
  }

  /** Stores the beginning of the rest, and continues. Resolves with true if the stream has accepted any of it. */
  async #store(part: BatchPart, batch: Batch): Promise<boolean> {
    const accepted = await this.#options.store(part, batch);
    const rest = this.#rest!;
    const hasAccepted = accepted !== 'retry' && accepted > 0;
    if (hasAccepted) this.#acceptedMs = this.#options.runtime.monotonicMs();
    if (accepted === rest.count) {
      this.#endBatch();
    } else if (accepted === 'retry' || !this.#options.rooms.canHelp) {
      this.#rewind();
      this.#endBatch();
    } else if (this.#isRestDropped) {
      // A new session asks for the rest again.
      this.#endBatch();
    } else {
      this.#hold(withoutFirst(rest, accepted), batch);
    }
    this.#send();
    return hasAccepted;
  }

  #hold(rest: BatchPart, batch: Batch): void {
    const { first, messages } = (this.#rest = rest);
    const store = (count: number, bytes: number): Promise<boolean> => {
      this.#endHold();
      return this.#store({ first, count, messages: messages.subarray(0, bytes) }, batch);
    };
    const waiter = (this.#roomWaiter = { messages, store });
    if (this.#limitHold(messages)) this.#options.rooms.add(waiter);
  }

  /** Returns true if the rest may still wait, and looks again when that time is over. Otherwise drops all messages. */
  #limitHold(messages: Buffer): boolean {
    const { runtime, rooms, resume } = this.#options;
    const nowMs = runtime.monotonicMs();
    const idleMs = Math.min(rooms.idleMs, nowMs - this.#acceptedMs);
    const leftMs = Math.min(STANDSTILL_MS - idleMs, (this.#fullSinceMs ??= nowMs) + MAX_HOLD_MS - nowMs);
    if (leftMs > 0) {
      this.#holdTimer = runtime.after(Math.ceil(leftMs), () => this.#limitHold(messages));
      return true;
    }
    this.#rewind();
    this.#roomWatch = rooms.watch(messages, resume);
    return false;
  }

  #endHold(): void {
    this.#holdTimer?.cancel();
    this.#options.rooms.delete(this.#roomWaiter);
    this.#roomWaiter = undefined;
  }

  #rewind(): void {
    this.clear();
    this.#options.rewind();
  }

  /** The current batch is stored, or was dropped together with the waiters for it. */
  #endBatch(): void {
    this.#rest = undefined;
    this.#stored++;
    invariant(this.#stored + this.#queue.length === this.#sealed, 'each sealed batch is settled or queued');
    const ready = this.#waiters.filter(({ behind }) => behind <= this.#stored);
    this.#waiters = this.#waiters.filter(({ behind }) => behind > this.#stored);
    for (const { stored } of ready) stored();
  }
}

function withoutFirst({ first, count, messages }: BatchPart, skipped: number): BatchPart {
  const view = emptyMessageView();
  for (let left = skipped; left > 0; left--) readMessage(messages, view.end, messages.length, view);
  return { first: first + skipped, count: count - skipped, messages: messages.subarray(view.end) };
}
