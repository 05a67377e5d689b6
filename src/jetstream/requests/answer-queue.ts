/**
 * Makes read requests wait until there is memory for their answers. A request of a few bytes can ask for megabytes, so
 * each first reserves the size that its answer may have. If the share has no room, requests wait, and are served
 * round-robin. A receiver that has not read its earlier answers is passed over.
 */
import { FairQueue } from '../../base/collections/fair-queue.ts';
import type { MemoryBudget, MemoryShare } from '../../base/memory/memory-budget.ts';
import type { Runtime } from '../../base/runtime.ts';
import { ABANDONED_MS, SHORT_POLL_MS } from '../../base/time-limits.ts';
import { maxBatchBytes } from '../../kv/index.ts';
import type { ApiRequest } from '../../api/index.ts';
import type { Publisher } from '../../router/index.ts';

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

/** True while the client has no room for a further answer, or the node none for any output. */
export function answerMustWait(client: Publisher, budget: MemoryBudget): boolean {
  return client.isFallingBehind === true || budget.outputMustWait(0);
}

export interface AnswerReceiver {
  /** Equal for all requests of one connection or node. */
  readonly key: number | string;
  /** True while the receiver can't take another answer. */
  mustWait(): boolean;
}

interface Waiting {
  readonly receiver: AnswerReceiver;
  readonly bytes: number;
  readonly start: () => void;
}

export class AnswerQueue {
  readonly #share: MemoryShare;
  readonly #runtime: Runtime;
  readonly #waiting = new FairQueue<AnswerReceiver['key'], Waiting>();
  #isPolling = false;
  #isReviewDue = false;
  /** True if the next request waits for capacity. Smaller ones must not overtake it, or it might never get any. */
  #lacksCapacity = false;

  constructor(share: MemoryShare, runtime: Runtime) {
    this.#share = share;
    this.#runtime = runtime;
  }

  /** Runs `answer` when `bytes` are reserved for it: at once if there is room. */
  async run<T>(receiver: AnswerReceiver, bytes: number, answer: (isLate: boolean) => Promise<T>): Promise<T> {
    const lateMs = this.#runtime.monotonicMs() + ABANDONED_MS;
    const mayStart = !this.#lacksCapacity && !this.#waiting.has(receiver.key) && this.#share.hasCapacityFor(bytes);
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
    return new Promise((start) => {
      this.#waiting.add(receiver.key, { receiver, bytes, start });
      this.#pollLater();
    });
  }

  /** Deferred, so that the answer that was just prepared counts as its receiver's output. */
  #reviewSoon(): void {
    if (this.#isReviewDue || this.#waiting.isEmpty) return;
    this.#isReviewDue = true;
    this.#runtime.defer(() => {
      this.#isReviewDue = false;
      this.#startWaiting();
    });
  }

  #pollLater(): void {
    if (this.#isPolling || this.#waiting.isEmpty) return;
    this.#isPolling = true;
    this.#runtime.after(SHORT_POLL_MS, () => {
      this.#isPolling = false;
      this.#startWaiting();
      this.#pollLater();
    });
  }

  #startWaiting(): void {
    this.#lacksCapacity = false;
    for (const { receiver, bytes, start } of this.#waiting.firstItems()) {
      if (receiver.mustWait()) continue;
      this.#lacksCapacity = !this.#share.hasCapacityFor(bytes);
      if (this.#lacksCapacity) return;
      this.#waiting.shift(receiver.key);
      this.#share.reserve(bytes);
      start();
    }
  }
}
