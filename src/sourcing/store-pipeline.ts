/**
 * Proposes the messages of a mirror or source to the stream's log, batch by batch. While one batch is being stored, the
 * next one is collected. The result of a batch is known before the next one is proposed.
 *
 * If the stream is full, the rest of the batch waits for room, and is stored in parts. After `ROOM_WAIT_MS` of this, all
 * received messages are dropped and requested again, before the origin's window and their memory grow large.
 */
import { invariant } from '../base/errors.ts';
import type { Runtime, Timer } from '../base/runtime.ts';
import { emptyMessageView, readMessage } from '../stream/index.ts';
import type { RoomQueue, RoomWaiter } from './room-queue.ts';
import { ROOM_WAIT_MS } from './time-limits.ts';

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
  /** Runs from the first refusal until the pipeline is empty. */
  #fullTimer: Timer | undefined;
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
    if (this.#fullTimer === undefined) return 0;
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
    this.#stopFullTimer();
    this.#isRestDropped = true;
    if (this.#roomWaiter === undefined) return;
    this.#options.rooms.delete(this.#roomWaiter);
    this.#roomWaiter = undefined;
    this.#endBatch();
  }

  #send(): void {
    if (this.#rest !== undefined) return;
    if (this.#queue.length === 0) this.seal();
    const batch = this.#queue.shift();
    if (batch === undefined) {
      this.#stopFullTimer();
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
    if (accepted === rest.count) {
      this.#endBatch();
    } else if (accepted === 'retry' || !this.#options.rooms.canHelp) {
      this.#rewind();
      this.#endBatch();
    } else if (this.#isRestDropped) {
      // A new session asks for the rest again.
      this.#endBatch();
    } else {
      this.#awaitRoom(withoutFirst(rest, accepted), batch);
    }
    this.#send();
    return accepted !== 'retry' && accepted > 0;
  }

  #awaitRoom(rest: BatchPart, batch: Batch): void {
    const { runtime, rooms } = this.#options;
    const { first, messages } = (this.#rest = rest);
    this.#fullTimer ??= runtime.after(ROOM_WAIT_MS, () => {
      this.#rewind();
    });
    const store = (count: number, bytes: number): Promise<boolean> => {
      this.#roomWaiter = undefined;
      return this.#store({ first, count, messages: messages.subarray(0, bytes) }, batch);
    };
    this.#roomWaiter = { messages, store };
    rooms.add(this.#roomWaiter);
  }

  #stopFullTimer(): void {
    this.#fullTimer?.cancel();
    this.#fullTimer = undefined;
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
