/**
 * Implements `release_after_disconnect`: the pending messages of a worker are delivered again when its connection has
 * been gone for that long. The log says which worker has a message, so the next leader watches the same workers. A
 * message without a known worker waits for its ack wait.
 */
import { combinedWorker, NO_WORKER, UNKNOWN_WORKER } from '../../base/delivery/worker-receipt.ts';
import type { ConsumerEffects } from '../core/effects.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import { SLACK_MS } from '../time-limits.ts';
import type { Ledger } from '../state/ledger.ts';
import type { DeliveryTarget } from '../types.ts';
import type { AckTokens } from './ack-subject.ts';

export class WorkerWatch {
  readonly #environment: CoreEnvironment;
  readonly #effects: ConsumerEffects;
  readonly #ledger: Ledger;
  readonly #onChange: () => void;
  /** The workers that got a message and were not released since. */
  readonly #watched = new Map<string, DeliveryTarget>();
  /** Workers whose presence has changed since the last `check`. */
  readonly #changed = new Set<string>();
  /** Since when each worker without a connection is known to be gone, earliest first. */
  readonly #goneSinceMs = new Map<string, number>();

  /** `onChange` must lead to a call of `check`. */
  constructor(
    environment: CoreEnvironment,
    effects: ConsumerEffects,
    { ledger, onChange }: { readonly ledger: Ledger; readonly onChange: () => void },
  ) {
    this.#environment = environment;
    this.#effects = effects;
    this.#ledger = ledger;
    this.#onChange = onChange;
    for (const worker of ledger.state.jobs?.workers.values() ?? []) this.#watch(worker);
  }

  /** When to call `release`. */
  get dueMs(): number {
    if (this.#goneSinceMs.size === 0) return Infinity;
    const [sinceMs = Infinity] = this.#goneSinceMs.values();
    return this.#releaseMs(sinceMs);
  }

  /** A receipt says that `named` got the attempt in `tokens`. */
  received({ seq, attempts }: AckTokens, named: string): void {
    const { pending, jobs } = this.#ledger.state;
    if (attempts === 0 || pending.attempts(seq) !== attempts || jobs?.delayed.has(seq) === true) return;
    const known = jobs?.workers.get(seq);
    const worker = combinedWorker(known ?? NO_WORKER, named);
    if (worker === known) return;
    this.#ledger.assign(seq, worker);
    this.#watch(worker);
  }

  /** `named` works on the attempt in `tokens`. If the worker of that is gone, this is its new connection. */
  claimed({ seq, attempts }: AckTokens, named: string): void {
    const { pending, jobs } = this.#ledger.state;
    const worker = jobs?.workers.get(seq);
    if (worker === undefined || !this.#goneSinceMs.has(worker) || pending.attempts(seq) !== attempts) return;
    this.#ledger.assign(seq, named);
    this.#watch(named);
  }

  /** Notes the workers that have left, and those that are back because the link to their node is. */
  check(): void {
    if (this.#changed.size === 0) return;
    for (const worker of this.#changed) this.#follow(worker);
    this.#changed.clear();
  }

  /** Releases the messages of all workers whose time is over. */
  release(nowMs: number): void {
    const released = new Set<string>();
    for (const [worker, sinceMs] of this.#goneSinceMs) {
      if (this.#releaseMs(sinceMs) > nowMs) break;
      released.add(worker);
      this.#goneSinceMs.delete(worker);
      this.#effects.close(this.#watched.get(worker)!);
      this.#watched.delete(worker);
    }
    const ledger = this.#ledger;
    for (const [seq, worker] of ledger.state.jobs?.workers ?? []) {
      if (!released.has(worker)) continue;
      const attempts = ledger.attemptsMadeAt(ledger.state.pending.find(seq));
      if (ledger.isLast(attempts)) ledger.giveUp(seq, attempts);
      else ledger.retry(seq);
      this.#effects.mayDeliver = true;
    }
  }

  close(): void {
    for (const presence of this.#watched.values()) this.#effects.close(presence);
    this.#watched.clear();
    this.#goneSinceMs.clear();
  }

  #releaseMs(sinceMs: number): number {
    return sinceMs + (this.#ledger.state.config.jobs?.releaseAfterDisconnectMs ?? Infinity) + SLACK_MS;
  }

  #watch(worker: string): void {
    if (worker === UNKNOWN_WORKER || this.#watched.has(worker)) return;
    const presence = this.#environment.watchWorker(worker, () => {
      this.#changed.add(worker);
      this.#onChange();
    });
    this.#watched.set(worker, presence);
    this.#follow(worker);
  }

  #follow(worker: string): void {
    const presence = this.#watched.get(worker);
    if (presence === undefined || presence.interested) this.#goneSinceMs.delete(worker);
    else if (!this.#goneSinceMs.has(worker)) this.#goneSinceMs.set(worker, this.#environment.nowMs());
  }
}
