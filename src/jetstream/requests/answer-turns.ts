/**
 * Owns when a request that reads may prepare its answer. A request of a few bytes can ask for megabytes, so each first
 * reserves the size that its answer may have. If the share has no room, requests wait, and their receivers take turns. A
 * receiver that has not read its earlier answers is passed over.
 */
import { Fifo } from '../../base/fifo.ts';
import type { MemoryBudget, MemoryShare } from '../../base/memory-budget.ts';
import type { Runtime } from '../../base/runtime.ts';
import { ABANDONED_MS, SHORT_POLL_MS } from '../../base/time-limits.ts';
import { maxBatchBytes } from '../../kv/index.ts';
import type { ApiRequest } from '../../api/index.ts';

/** Reserved for an answer with one message, or with the description of a stream or consumer. */
const ANSWER_BYTES = 1024 * 1024;
const DIRECT_GET_PREFIX = '$JS.API.DIRECT.GET.';
/** JSON can spell a member's name with escapes, so any backslash may hide one. */
const MAY_ASK_FOR_BATCH = /batch|multi_last|\\/i;

/** The memory to reserve for the answer to a request that reads. */
export function answerBytes({ subject, body }: ApiRequest, budget: MemoryBudget): number {
  const isBatch = subject.startsWith(DIRECT_GET_PREFIX) && MAY_ASK_FOR_BATCH.test(body.toString('latin1'));
  return isBatch ? maxBatchBytes(budget) : ANSWER_BYTES;
}

export interface AnswerReceiver {
  /** Equal for all requests of one connection or node. */
  readonly key: number | string;
  /** True while the receiver can't take another answer. */
  mustWait(): boolean;
}

interface Queue {
  readonly receiver: AnswerReceiver;
  readonly waiting: Fifo<{ readonly bytes: number; readonly start: () => void }>;
}

export class AnswerTurns {
  readonly #share: MemoryShare;
  readonly #runtime: Runtime;
  /** The receiver whose turn is next comes first. */
  readonly #queues = new Map<AnswerReceiver['key'], Queue>();
  #isPolling = false;
  #isReviewDue = false;
  /** True if the next request waits for room. Smaller ones must not overtake it, or it might never get any. */
  #lacksRoom = false;

  constructor(share: MemoryShare, runtime: Runtime) {
    this.#share = share;
    this.#runtime = runtime;
  }

  /** Runs `answer` when `bytes` are reserved for it: at once if there is room. */
  async run<T>(receiver: AnswerReceiver, bytes: number, answer: (isLate: boolean) => Promise<T>): Promise<T> {
    const lateMs = this.#runtime.monotonicMs() + ABANDONED_MS;
    const mayStart = !this.#lacksRoom && !this.#queues.has(receiver.key) && this.#share.hasRoomFor(bytes);
    if (mayStart && !receiver.mustWait()) this.#share.reserve(bytes);
    else await this.#wait(receiver, bytes);
    try {
      return await answer(this.#runtime.monotonicMs() > lateMs);
    } finally {
      this.#share.release(bytes);
      this.#reviewSoon();
    }
  }

  #wait(receiver: AnswerReceiver, bytes: number): Promise<void> {
    const queue: Queue = this.#queues.get(receiver.key) ?? { receiver, waiting: new Fifo() };
    this.#queues.set(receiver.key, queue);
    this.#pollLater();
    return new Promise((start) => {
      queue.waiting.push({ bytes, start });
    });
  }

  /** Deferred, so that the answer that was just prepared counts as its receiver's output. */
  #reviewSoon(): void {
    if (this.#isReviewDue || this.#queues.size === 0) return;
    this.#isReviewDue = true;
    this.#runtime.defer(() => {
      this.#isReviewDue = false;
      this.#startWaiting();
    });
  }

  #pollLater(): void {
    if (this.#isPolling || this.#queues.size === 0) return;
    this.#isPolling = true;
    this.#runtime.after(SHORT_POLL_MS, () => {
      this.#isPolling = false;
      this.#startWaiting();
      this.#pollLater();
    });
  }

  /** A queue that got a turn moves to the end of the map, where the same loop meets it again. */
  #startWaiting(): void {
    this.#lacksRoom = false;
    for (const [key, queue] of this.#queues) {
      if (queue.receiver.mustWait()) continue;
      this.#lacksRoom = !this.#share.hasRoomFor(queue.waiting.first!.bytes);
      if (this.#lacksRoom) return;
      const { bytes, start } = queue.waiting.shift()!;
      this.#share.reserve(bytes);
      start();
      this.#queues.delete(key);
      if (queue.waiting.first !== undefined) this.#queues.set(key, queue);
    }
  }
}
