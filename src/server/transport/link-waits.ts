/**
 * Leaves incomplete messages in their sockets while a link to another node has no room for more
 * (router/nodes/link-congestion.ts). A reservation (large-messages.ts) won't do: it is granted before the link fills, and
 * says nothing about the moment at which the message is complete.
 *
 * Where a message goes is not known yet, so this also delays messages for other receivers. Small ones, such as acks and
 * calls, never begin a wait.
 */
import type { MemoryBudget } from '../../base/memory/memory-budget.ts';
import type { Runtime } from '../../base/runtime.ts';
import { SHORT_POLL_MS } from '../../base/time-limits.ts';
import type { ReadGate } from './read-gate.ts';
import type { TransportKind } from './transport-kinds.ts';

/** One message of this size from every connection takes less memory than the connections themselves. */
const SMALL_MESSAGE_BYTES = 2 * 1024;
/** Resumed connections fill a link only in a later turn, so one poll resumes no more than this. */
const MAX_RESUMED_BYTES = 8 * 1024 * 1024;

interface Sender {
  readonly kind: TransportKind;
  readonly gate: ReadGate;
}

export class LinkWaits {
  readonly #links: MemoryBudget['congestedLinks'];
  readonly #runtime: Runtime;
  /** The sizes of the messages that wait, oldest first. */
  readonly #waiting = new Map<Sender, number>();
  #isPolling = false;

  constructor(budget: MemoryBudget, runtime: Runtime) {
    this.#links = budget.congestedLinks;
    this.#runtime = runtime;
  }

  /** Pauses `sender` if its incomplete message of `bytes` must wait. */
  pauseIfFull(sender: Sender, bytes: number): void {
    if (this.#links.size === 0 || bytes <= SMALL_MESSAGE_BYTES || this.#waiting.has(sender)) return;
    const mustWait = sender.kind.servesManyClients
      ? [...this.#links].some(({ isOverdrawn }) => isOverdrawn)
      : this.#roomBytes <= 0;
    if (!mustWait) return;
    this.#waiting.set(sender, bytes);
    sender.gate.pause();
    this.#pollLater();
  }

  /** The sender's connection has ended. */
  remove(sender: Sender): void {
    this.#waiting.delete(sender);
  }

  get #roomBytes(): number {
    let bytes = MAX_RESUMED_BYTES;
    for (const { roomBytes } of this.#links) bytes = Math.min(bytes, roomBytes);
    return bytes;
  }

  #pollLater(): void {
    if (this.#isPolling || this.#waiting.size === 0) return;
    this.#isPolling = true;
    this.#runtime.after(SHORT_POLL_MS, () => {
      this.#isPolling = false;
      this.#resume();
      this.#pollLater();
    });
  }

  #resume(): void {
    let leftBytes = this.#roomBytes;
    for (const [sender, bytes] of this.#waiting) {
      if (leftBytes <= 0) return;
      leftBytes -= bytes;
      this.#waiting.delete(sender);
      sender.gate.resume();
    }
  }
}
