/**
 * Bounds the messages that wait in the link to one node. While the link is congested, each publisher that adds to it is
 * paused, and they are resumed in their order as it drains.
 *
 * A publisher is paused only after its message. This *overshoot* is negligible for a few publishers, but hundreds can add
 * more than the node has memory. So once the link is *full*, a publisher is paused as soon as a large message for it
 * begins to arrive, and the rest of that message stays in the socket (links-ahead.ts).
 */
import type { MemoryBudget } from '../../base/memory/memory-budget.ts';
import type { Runtime } from '../../base/runtime.ts';
import { SHORT_POLL_MS } from '../../base/time-limits.ts';
import { RESUMED_SENDER_MS } from '../time-limits.ts';
import type { Publisher } from '../types.ts';

/** If more is pending, the link is congested until only half is left. */
const CONGESTED_BYTES = 16 * 1024 * 1024;
/** A node with little memory has a lower limit. */
const LOWER_LIMIT = { minBytes: 4 * 1024 * 1024, shareOfMemory: 1 / 32 };
/**
 * Beyond this multiple of the limit the link is full. Only a crowd gets there, or a sender that can't be paused, whose
 * messages are then dropped.
 */
const FULL = 4;

interface Link {
  readonly pendingBytes: number;
}

export class LinkCongestion {
  readonly #link: Link;
  readonly #runtime: Runtime;
  readonly #budget: MemoryBudget;
  /** The paused publishers, oldest first, with the expected size of their next message. */
  readonly #paused = new Map<Publisher, number>();
  #resumedMs = -Infinity;
  /** Bytes that publishers have added to the congested link, as far as they may still be pending. */
  #overshootBytes = 0;

  constructor(link: Link, runtime: Runtime, budget: MemoryBudget) {
    this.#link = link;
    this.#runtime = runtime;
    this.#budget = budget;
  }

  get isFull(): boolean {
    return this.#link.pendingBytes > this.#congestedBytes * FULL;
  }

  get hasPaused(): boolean {
    return this.#paused.size > 0;
  }

  /** True while publishers may have input that waits for this link. */
  get holdsInputBack(): boolean {
    return this.hasPaused || this.#runtime.monotonicMs() - this.#resumedMs < RESUMED_SENDER_MS;
  }

  /** False if the next message of `publisher` must be dropped. */
  hasCapacityFor(publisher: Publisher | undefined): boolean {
    const excessBytes = this.#link.pendingBytes - this.#congestedBytes * FULL;
    if (excessBytes <= 0) return true;
    if (!isPausable(publisher)) return excessBytes <= this.#overshootBytes;
    // Messages that had begun to arrive before the link was full fit into these shares. More comes only from connections
    // that are being closed, which ignore their pause, and from messages whose way couldn't be foreseen.
    const { input, unparsed } = this.#budget.shares;
    return excessBytes <= input.fullBytes + unparsed.fullBytes;
  }

  /** Call this for each message, with the bytes that it has added to the link. Returns true if its publisher is paused. */
  pauseIfCongested(publisher: Publisher | undefined, addedBytes: number): boolean {
    if (!isPausable(publisher) || this.#link.pendingBytes <= this.#congestedBytes) return false;
    this.#overshootBytes += addedBytes;
    this.pause(publisher, addedBytes);
    return true;
  }

  /** Pauses the publisher until the link has drained, and has room for `bytes`. */
  pause(publisher: Publisher, bytes: number): void {
    if (this.#paused.size === 0) this.#runtime.after(SHORT_POLL_MS, this.#poll);
    if (!this.#paused.has(publisher)) publisher.pause();
    this.#paused.set(publisher, bytes);
  }

  /** The link has broken, and all publishers continue. */
  close(): void {
    this.#resume(Infinity);
  }

  get #congestedBytes(): number {
    const { minBytes, shareOfMemory } = LOWER_LIMIT;
    return Math.min(CONGESTED_BYTES, Math.max(minBytes, this.#budget.limitBytes * shareOfMemory));
  }

  readonly #poll = (): void => {
    const availableBytes = this.#congestedBytes - this.#link.pendingBytes;
    this.#overshootBytes = Math.max(0, Math.min(this.#overshootBytes, -availableBytes));
    if (availableBytes >= this.#congestedBytes / 2) this.#resume(availableBytes);
    if (this.#paused.size > 0) this.#runtime.after(SHORT_POLL_MS, this.#poll);
  };

  /** Resumes only as many publishers as have room, because each sends a message before it can be paused again. */
  #resume(availableBytes: number): void {
    let leftBytes = availableBytes;
    for (const [publisher, bytes] of this.#paused) {
      if (leftBytes <= 0) return;
      leftBytes -= bytes;
      this.#paused.delete(publisher);
      this.#resumedMs = this.#runtime.monotonicMs();
      publisher.resume();
    }
  }
}

/** The server's own publishers have no connection that could be paused. */
function isPausable(publisher: Publisher | undefined): publisher is Publisher {
  return publisher !== undefined && publisher.connectionId !== 0;
}
