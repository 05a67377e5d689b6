/**
 * Divides a share of the memory budget among the connections whose messages wait for answers. When the share runs low,
 * the connections that hold most are paused, so a flood doesn't delay a client that sends one message at a time.
 */
import type { MemoryShare } from '../base/memory/memory-budget.ts';
import type { Publisher } from '../router/index.ts';

/** While the share is low, a connection may have this many started requests. Once it is used up, only one. */
const MAX_STARTED = 64;

interface Holding {
  bytes: number;
  /** See `SenderQuota.start`. */
  started: number;
  /** Undefined while the connection is read. */
  paused: Publisher | undefined;
  resumeAtBytes: number;
}

export class SenderQuota {
  readonly #share: MemoryShare;
  /** By connection: a request through an import has a publisher of its own. */
  #holdings = new Map<number, Holding>();
  #started = 0;

  constructor(share: MemoryShare) {
    this.#share = share;
  }

  /** True if pausing was not enough, because senders are very many or can't be paused. New messages must be refused. */
  get isOverdrawn(): boolean {
    return this.#share.isOverdrawn;
  }

  charge(publisher: Publisher, bytes: number): void {
    const share = this.#share;
    let holding = this.#holdings.get(publisher.connectionId);
    if (holding === undefined) {
      holding = { bytes: 0, started: 0, paused: undefined, resumeAtBytes: 0 };
      this.#holdings.set(publisher.connectionId, holding);
    }
    holding.bytes += bytes;
    share.charge(bytes);
    if (holding.paused !== undefined || !share.isLow) return;
    const holdsMost = holding.bytes * this.#holdings.size * 2 > share.limitBytes;
    if (!holdsMost && !share.isUsedUp) return;
    holding.paused = publisher;
    holding.resumeAtBytes = holding.bytes / 2;
    publisher.pause();
  }

  /** A paused connection is read again at the latest when all its bytes are released. */
  release({ connectionId }: Publisher, bytes: number): void {
    const holding = this.#holdings.get(connectionId)!;
    holding.bytes -= bytes;
    this.#share.release(bytes);
    if (holding.bytes === 0) this.#forget(connectionId);
    const { paused } = holding;
    if (paused === undefined || holding.bytes > (this.#share.isUsedUp ? 0 : holding.resumeAtBytes)) return;
    holding.paused = undefined;
    paused.resume();
  }

  /** Charges a request that is being handled, which takes far more memory than a get that only waits. */
  start(publisher: Publisher, bytes: number): void {
    this.charge(publisher, bytes);
    this.#holdings.get(publisher.connectionId)!.started++;
    this.#started++;
  }

  finish(publisher: Publisher, bytes: number): void {
    this.#holdings.get(publisher.connectionId)!.started--;
    this.#started--;
    this.release(publisher, bytes);
  }

  /** Whether a get that has waited may start now. One connection's gets must not keep out another's. */
  mayStart({ connectionId }: Publisher): boolean {
    const { isLow, isUsedUp, isOverdrawn } = this.#share;
    // Waiting gets alone may have overdrawn the share.
    if (isOverdrawn && this.#started > 0) return false;
    return !isLow || (this.#holdings.get(connectionId)?.started ?? 0) < (isUsedUp ? 1 : MAX_STARTED);
  }

  /** An empty map is renewed, for the reason given at `renewedIfEmpty`. */
  #forget(connectionId: number): void {
    if (this.#holdings.size === 1) this.#holdings = new Map();
    else this.#holdings.delete(connectionId);
  }
}
