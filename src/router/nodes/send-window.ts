/**
 * Makes a burst wait at its sender, and not in the link to another node, where all later traffic would wait behind it.
 *
 * A megabyte for a thousand subscribers is a gigabyte of work for their node, so the window counts *output*: the size of
 * each message times the subscribers that the node has announced for it. The node's answer to an echo confirms all
 * output before it. Senders are paused while too much is unconfirmed, or while the link holds too many bytes.
 *
 * A node that is frozen or stays slow would hold up the subscribers of all other nodes. So the limit on output is
 * *lifted* for it until it has caught up. The limit on bytes never is: it bounds this node's memory.
 */
import type { MemoryShare } from '../../base/memory/memory-budget.ts';
import { pause, type Runtime } from '../../base/runtime.ts';
import { HEARTBEAT_MS, SHORT_POLL_MS } from '../../base/time-limits.ts';
import { ECHO_RETRY_MS, SILENT_NODE_MS, SLOW_NODE_MS, WINDOW_DUE_MS } from '../time-limits.ts';
import type { Pausable } from '../types.ts';

/** Output that may be unconfirmed. Other traffic waits for about as long as the node takes to write this. */
const WINDOW_BYTES = 32 * 1024 * 1024;
/** The node always has a part to work on while its answer for another one is on its way. */
const ECHOES_PER_WINDOW = 2;
/** A node allows only so many open calls, and the others need room too. */
const MAX_OPEN_ECHOES = 32;
/** Messages for fewer subscribers are not counted, because the limit on bytes bounds their output. */
export const MIN_READERS = 8;
/** Counted for each copy, in addition to its body. */
const COPY_OVERHEAD_BYTES = 128;
/** A sender may add this part of a window to a full one, so that a bystander's single message doesn't pause it. */
const ALLOWANCE = 1 / 64;
/** Thousands of senders could each use their allowance, so together they may add only this many windows. */
const MAX_OVERDRAFT = 2;
/**
 * A paused connection holds input, and is closed if the share for that is overdrawn. So beyond this part of the share,
 * the messages of further connections wait in the link.
 */
const MAX_UNPARSED_SHARE = 2 / 3;

export interface WindowLink {
  readonly pendingBytes: number;
  /** True if the node was heard a moment ago. */
  readonly isResponsive: boolean;
  /** Resolves with true once the node has handled all earlier messages, and with false if that stays unknown. */
  echo(): Promise<boolean>;
}

export interface SendWindowOptions {
  readonly runtime: Runtime;
  /** If more is pending on the link, publishers are paused until only half is left. */
  readonly maxPendingBytes: number;
  readonly unparsed: MemoryShare;
}

interface Held {
  readonly sender: Pausable;
  /** Its output since the window was full. */
  readonly outputBytes: number;
}

export class SendWindow {
  readonly #link: WindowLink;
  readonly #runtime: Runtime;
  readonly #maxPendingBytes: number;
  readonly #unparsed: MemoryShare;
  /** All output since the link began, and the parts of it for which an echo was sent, and answered. */
  #sentBytes = 0;
  #askedBytes = 0;
  #confirmedBytes = 0;
  #openEchoes = 0;
  /** The output that each sender has added to a full window since the last confirmation, unless it is paused. */
  readonly #allowed = new Map<Pausable | number, number>();
  /** The allowances that were used, less half of the output that was confirmed since. */
  #allowedBytes = 0;
  /** The output of consumers since the window was full, less a quarter of the output that was confirmed since. */
  #deliveredBytes = 0;
  /** A quarter of the output that was confirmed while the window stayed full, less that of the senders resumed for it. */
  #earnedBytes = 0;
  /** The senders that wait for a confirmation, in the order in which they continue. */
  readonly #held = new Map<Pausable | number, Held>();
  /** The publishers that wait for the link to drain. */
  readonly #congested = new Map<Pausable | number, Pausable>();
  /** For how much longer the window has been full than the confirmed output justifies. */
  #overdueMs = 0;
  /** Undefined while no poll is due. */
  #polledMs: number | undefined;
  #isLifted = false;
  #isLiftedForever = false;
  #isClosed = false;

  constructor(link: WindowLink, { runtime, maxPendingBytes, unparsed }: SendWindowOptions) {
    this.#link = link;
    this.#runtime = runtime;
    this.#maxPendingBytes = maxPendingBytes;
    this.#unparsed = unparsed;
  }

  /** True if consumers have added so much to a full window that not even a new route should begin. */
  get isOverdrawn(): boolean {
    return this.#roomBytes <= 0 && this.#deliveredBytes >= WINDOW_BYTES * MAX_OVERDRAFT;
  }

  /** Call this after sending a message for at least `MIN_READERS`. `sender` undefined: it can't be paused. */
  add(bodyBytes: number, readers: number, sender: Pausable | undefined): void {
    const bytes = (bodyBytes + COPY_OVERHEAD_BYTES) * readers;
    this.#sentBytes += bytes;
    this.#askIfDue();
    if (this.#roomBytes > 0) return;
    this.#pollSoon();
    if (sender === undefined || (sender.connectionId !== undefined && this.#lacksMemory)) return;
    if (sender.connectionId === undefined) this.#deliveredBytes += bytes;
    const key = keyOf(sender);
    if (this.#held.has(key)) return;
    const outputBytes = (this.#allowed.get(key) ?? 0) + bytes;
    if (outputBytes <= WINDOW_BYTES * ALLOWANCE && this.#allowedBytes < WINDOW_BYTES * MAX_OVERDRAFT) {
      this.#allowedBytes += bytes;
      this.#allowed.set(key, outputBytes);
      return;
    }
    this.#allowed.delete(key);
    this.#held.set(key, { sender, outputBytes });
    sender.pause('window');
  }

  /** Call this after sending any message of a publisher. Returns true if it is paused until the link has drained. */
  holdIfCongested(publisher: Pausable): boolean {
    if (this.#link.pendingBytes <= this.#maxPendingBytes) return false;
    const key = keyOf(publisher);
    if (this.#congested.has(key)) return true;
    this.#congested.set(key, publisher);
    this.#pollSoon();
    publisher.pause();
    return true;
  }

  /** Lifts the limit on output for the rest of the link's life. */
  lift(): void {
    this.#isLiftedForever = true;
    this.#release();
  }

  /** The link has broken, and all senders continue. */
  close(): void {
    this.#isClosed = true;
    this.lift();
  }

  get #lacksMemory(): boolean {
    return this.#unparsed.heldBytes > this.#unparsed.limitBytes * MAX_UNPARSED_SHARE;
  }

  get #unconfirmedBytes(): number {
    return this.#sentBytes - this.#confirmedBytes;
  }

  get #roomBytes(): number {
    return this.#isLifted || this.#isLiftedForever ? Infinity : WINDOW_BYTES - this.#unconfirmedBytes;
  }

  #askIfDue(): void {
    const isDue = this.#sentBytes - this.#askedBytes >= WINDOW_BYTES / ECHOES_PER_WINDOW;
    if (isDue && this.#openEchoes < MAX_OPEN_ECHOES && !this.#isLiftedForever) void this.#confirm();
  }

  async #confirm(): Promise<void> {
    const askedBytes = (this.#askedBytes = this.#sentBytes);
    this.#openEchoes++;
    while (!this.#isLiftedForever && !(await this.#link.echo())) await pause(this.#runtime, ECHO_RETRY_MS);
    this.#openEchoes--;
    const bytes = Math.max(0, askedBytes - this.#confirmedBytes);
    this.#confirmedBytes += bytes;
    // Output that no pause holds back can keep the window full for long. Other senders get a part of its progress.
    this.#allowed.clear();
    this.#allowedBytes = Math.max(0, this.#allowedBytes - bytes / 2);
    this.#deliveredBytes = Math.max(0, this.#deliveredBytes - bytes / 4);
    if (this.#held.size > 0) this.#earnedBytes += bytes / 4;
    this.#overdueMs = Math.max(0, this.#overdueMs - (bytes / WINDOW_BYTES) * WINDOW_DUE_MS);
    if (this.#isLifted && this.#unconfirmedBytes < WINDOW_BYTES) {
      this.#isLifted = false;
      this.#overdueMs = 0;
    }
    this.#askIfDue();
    this.#release();
  }

  /** Resumes only as many senders as have room, because each sends a message before it can be paused again. */
  #release(): void {
    let roomBytes = this.#roomBytes;
    if (roomBytes > 0) {
      this.#allowed.clear();
      this.#allowedBytes = this.#deliveredBytes = this.#earnedBytes = 0;
    }
    for (const [key, { sender, outputBytes }] of this.#held) {
      if (roomBytes <= 0) {
        if (outputBytes > this.#earnedBytes) break;
        this.#earnedBytes -= outputBytes;
      }
      roomBytes -= outputBytes;
      this.#held.delete(key);
      sender.resume('window');
    }
    if (this.#held.size === 0) this.#earnedBytes = 0;
    if (this.#congested.size === 0 || (!this.#isClosed && this.#link.pendingBytes > this.#maxPendingBytes / 2)) return;
    for (const publisher of this.#congested.values()) publisher.resume();
    this.#congested.clear();
  }

  #pollSoon(): void {
    if (this.#polledMs !== undefined) return;
    this.#polledMs = this.#runtime.monotonicMs();
    this.#runtime.after(SHORT_POLL_MS, this.#poll);
  }

  readonly #poll = (): void => {
    // If the poll is much too late, this node has stalled, and the answers may be waiting in the socket.
    const waitedMs = Math.min(this.#runtime.monotonicMs() - this.#polledMs!, HEARTBEAT_MS);
    this.#polledMs = undefined;
    if (this.#roomBytes <= 0) {
      this.#overdueMs += waitedMs;
      this.#isLifted = this.#overdueMs >= (this.#link.isResponsive ? SLOW_NODE_MS : SILENT_NODE_MS);
    }
    this.#release();
    if (this.#roomBytes <= 0 || this.#held.size + this.#congested.size > 0) this.#pollSoon();
  };
}

/** In another account, a connection has a new stand-in for each answer. */
function keyOf(sender: Pausable): Pausable | number {
  return sender.connectionId ?? sender;
}
