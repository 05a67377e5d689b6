/**
 * Bounds the messages that wait in the link to one node. While the link is congested, each publisher that adds to it is
 * paused, and they are resumed in their order as it drains.
 *
 * The router learns where a message goes only once it has all of it, so each publisher adds one message before it is
 * paused. This *overshoot* is negligible for a few publishers, but hundreds can add more than the node has memory. So it
 * has a limit too, at which connections leave their next large message in the socket (server/transport/link-waits.ts).
 *
 * That also delays messages for other receivers, so it ends when the link is *stuck*. Messages are then dropped instead.
 */
import type { CongestedLink, MemoryBudget } from '../../base/memory/memory-budget.ts';
import type { Runtime } from '../../base/runtime.ts';
import { SHORT_POLL_MS } from '../../base/time-limits.ts';
import { RESUMED_SENDER_MS, SILENT_NODE_MS, STUCK_LINK_MS } from '../time-limits.ts';
import type { Publisher } from '../types.ts';

/** If more is pending, the link is congested until only half is left. The overshoots are multiples of this limit. */
const CONGESTED_BYTES = 16 * 1024 * 1024;
/** A node with little memory has a lower limit. */
const LOWER_LIMIT = { minBytes: 4 * 1024 * 1024, shareOfMemory: 1 / 32 };
/**
 * The overshoot at which connections begin to wait, and the one that they may keep up from then on. The first is high, so
 * that only a crowd makes others wait. The second is low, because other traffic is refused behind a long queue.
 */
const OVERSHOOT = { first: 2, later: 1 / 2 };
/** Beyond this multiple, messages are dropped if their sender can't be paused, or if the link is stuck. */
const MAX_PENDING = 4;

interface Link {
  readonly pendingBytes: number;
  /** True if the node was heard a moment ago. */
  readonly isResponsive: boolean;
}

export class LinkCongestion implements CongestedLink {
  readonly #link: Link;
  readonly #runtime: Runtime;
  readonly #budget: MemoryBudget;
  /** The paused publishers, oldest first, with the size of the message that each sent last. */
  readonly #paused = new Map<Publisher, number>();
  #resumedMs = -Infinity;
  /** Bytes that publishers have added to the congested link, less those that it has written since. */
  #overshootBytes = 0;
  #isCrowded = false;
  /** What would be pending if the link had written nothing since the last poll. */
  #unwrittenBytes = 0;
  /** Time without progress, and the part of it since the node was last heard. A stall of this process counts as one poll. */
  #idleMs = 0;
  #silentMs = 0;

  constructor(link: Link, runtime: Runtime, budget: MemoryBudget) {
    this.#link = link;
    this.#runtime = runtime;
    this.#budget = budget;
  }

  get roomBytes(): number {
    if (this.#isStuck) return Infinity;
    return this.#congestedBytes * (this.#isCrowded ? OVERSHOOT.later : OVERSHOOT.first) - this.#overshootBytes;
  }

  get isOverdrawn(): boolean {
    return !this.#isStuck && this.#overshootBytes > this.#congestedBytes * (MAX_PENDING - 1);
  }

  /** True while publishers have input that waits for this link, and can expect to get rid of it. */
  get holdsInputBack(): boolean {
    if (this.#paused.size > 0) return !this.#isStuck;
    return this.#runtime.monotonicMs() - this.#resumedMs < RESUMED_SENDER_MS;
  }

  /** False if the next message of `publisher` must be dropped. */
  hasRoomFor(publisher: Publisher | undefined): boolean {
    const maxBytes = this.#congestedBytes * MAX_PENDING;
    const { pendingBytes } = this.#link;
    if (pendingBytes <= maxBytes) return true;
    if (this.#isStuck) return false;
    if (!isPausable(publisher)) return pendingBytes - this.#overshootBytes <= maxBytes;
    // A connection that is being closed ignores its pause. All others together stay far below this.
    return this.#overshootBytes <= maxBytes + this.#budget.shares.unparsed.fullBytes;
  }

  /** Call this for each message, with the bytes that it has added to the link. Returns true if its publisher is paused. */
  pauseIfCongested(publisher: Publisher | undefined, addedBytes: number): boolean {
    this.#unwrittenBytes += addedBytes;
    if (!isPausable(publisher) || this.#link.pendingBytes <= this.#congestedBytes) return false;
    if (this.#paused.size === 0) this.#begin();
    if (!this.#paused.has(publisher)) publisher.pause();
    this.#paused.set(publisher, addedBytes);
    this.#overshootBytes += addedBytes;
    this.#isCrowded ||= this.roomBytes <= 0;
    return true;
  }

  /** The link has broken, and all publishers continue. */
  close(): void {
    this.#resume(Infinity);
    this.#end();
  }

  get #congestedBytes(): number {
    const { minBytes, shareOfMemory } = LOWER_LIMIT;
    return Math.min(CONGESTED_BYTES, Math.max(minBytes, this.#budget.limitBytes * shareOfMemory));
  }

  get #isStuck(): boolean {
    return this.#silentMs >= SILENT_NODE_MS || this.#idleMs >= STUCK_LINK_MS;
  }

  #begin(): void {
    this.#unwrittenBytes = this.#link.pendingBytes;
    this.#budget.congestedLinks.add(this);
    this.#runtime.after(SHORT_POLL_MS, this.#poll);
  }

  #end(): void {
    this.#budget.congestedLinks.delete(this);
    this.#overshootBytes = this.#idleMs = this.#silentMs = 0;
    this.#isCrowded = false;
  }

  readonly #poll = (): void => {
    const { pendingBytes, isResponsive } = this.#link;
    // Other frames share the link, so this is a lower bound.
    const writtenBytes = Math.max(0, this.#unwrittenBytes - pendingBytes);
    this.#unwrittenBytes = pendingBytes;
    this.#overshootBytes = Math.max(0, this.#overshootBytes - writtenBytes);
    this.#idleMs = writtenBytes > 0 ? 0 : this.#idleMs + SHORT_POLL_MS;
    this.#silentMs = writtenBytes > 0 || isResponsive ? 0 : this.#silentMs + SHORT_POLL_MS;
    if (pendingBytes <= this.#congestedBytes / 2) this.#resume(this.#congestedBytes - pendingBytes);
    if (this.#paused.size > 0) this.#runtime.after(SHORT_POLL_MS, this.#poll);
    else this.#end();
  };

  /** Resumes only as many publishers as have room, because each sends a message before it can be paused again. */
  #resume(roomBytes: number): void {
    let leftBytes = roomBytes;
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
