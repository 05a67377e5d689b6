/**
 * Ends the pause of a mirror or source early when the full stream that has refused its messages has room again.
 *
 * Refused messages are dropped, so a waiting source takes no memory, but each new session makes the origin send a whole
 * window. That is worth it only when half of the stream's messages are gone, and for one source at a time.
 */
import type { Timer } from '../base/runtime.ts';
import type { StreamInstance } from '../stream/index.ts';
import { CAPACITY_CHECK_MS } from './time-limits.ts';
import type { Upstream } from './upstream.ts';

export class CapacityQueue {
  readonly #stream: StreamInstance;
  /** The number of messages in the stream at each waiter's refusal, earliest refusal first. */
  readonly #waiters = new Map<Upstream, number>();
  #timer: Timer | undefined;

  constructor(stream: StreamInstance) {
    this.#stream = stream;
  }

  /** Call it when the stream has refused a message of `upstream`. */
  add(upstream: Upstream): void {
    this.#waiters.delete(upstream);
    if (!this.#mayBeFull()) return;
    this.#waiters.set(upstream, this.#stream.state().messages);
    this.#checkLater();
  }

  stop(): void {
    this.#waiters.clear();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** False if the refusal has another reason, which an earlier session would meet again. */
  #mayBeFull(): boolean {
    const { discard, maxMsgs, maxBytes, discardNewPerSubject } = this.#stream.config;
    const { messages, bytes } = this.#stream.state();
    if (discard !== 'new' || messages === 0) return false;
    return discardNewPerSubject || (maxMsgs > 0 && 2 * messages > maxMsgs) || (maxBytes > 0 && 2 * bytes > maxBytes);
  }

  #checkLater(): void {
    this.#timer ??= this.#stream.runtime.after(CAPACITY_CHECK_MS, () => {
      this.#timer = undefined;
      this.#resumeNext();
      if (this.#waiters.size > 0) this.#checkLater();
    });
  }

  #resumeNext(): void {
    const { messages } = this.#stream.state();
    for (const [upstream, atRefusal] of this.#waiters) {
      if (!upstream.isWaiting) {
        this.#waiters.delete(upstream);
      } else if (2 * messages <= atRefusal) {
        this.#waiters.delete(upstream);
        upstream.resume();
        return;
      }
    }
  }
}
