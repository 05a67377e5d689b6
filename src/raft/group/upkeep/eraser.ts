/**
 * Erases data from one replica's disk: it carries out the erasures that the state machine lists and this node has not
 * finished. A round takes a checkpoint, ends the log after the affected entries, rewrites their records, and has the
 * disk remove every old copy. Only then does it store how far it has come, so a round that is interrupted is repeated.
 */
import type { Runtime } from '../../../base/runtime.ts';
import type { Erasure } from '../../kept-records.ts';
import { IndexRanges } from '../../../storage/index.ts';
import { ERASE_GATHERING_MS, FIRST_ERASE_PAUSE_MS, MAX_ERASE_PAUSE_MS } from '../../time-limits.ts';
import type { LogIndex } from '../../types.ts';
import type { KeptGroup } from './kept-group.ts';
import type { RecordCompactor } from './record-compactor.ts';

export interface ErasingGroup extends KeptGroup {
  /** False if there is no other replica from which damage could be repaired. */
  readonly hasPeers: boolean;
  /** Resolves with true when a durable checkpoint covers the entry at `at`, and the log starts after `last`. */
  truncatePast(erasure: Pick<Erasure, 'at' | 'last'>): Promise<boolean>;
}

export class Eraser {
  readonly #group: ErasingGroup;
  readonly #compactor: RecordCompactor;
  readonly #runtime: Runtime;
  /** All erasures up to this entry are finished; undefined until that was read. */
  #finishedThrough: LogIndex | undefined;
  #isRunning = false;
  /** Set while the erasures up to `at` wait for the repair of a record. */
  #repair: { readonly at: LogIndex; readonly pauseMs: number; readonly untilMs: number } | undefined;

  constructor(group: ErasingGroup, compactor: RecordCompactor, runtime: Runtime) {
    this.#runtime = runtime;
    this.#group = group;
    this.#compactor = compactor;
  }

  /** True if the state machine lists an erasure that may be unfinished. */
  get isBehind(): boolean {
    return (this.#group.machine.records?.erasures.at(-1)?.at ?? 0) > (this.#finishedThrough ?? 0);
  }

  /** Starts a round if one is due. Call it regularly. */
  review(): void {
    if (this.#isRunning || !this.isBehind || this.#awaitsRepair) return;
    this.#isRunning = true;
    this.#runtime.after(ERASE_GATHERING_MS, () => {
      this.#round()
        .catch((error: unknown) => {
          this.#group.readFailed(error);
          const at = this.#group.machine.records?.erasures.at(-1)?.at;
          if (at !== undefined) this.#awaitRepair(at);
        })
        .finally(() => (this.#isRunning = false));
    });
  }

  /** The group's state is being replaced. A memory group may then use the same indexes again. */
  reset(): void {
    this.#finishedThrough = undefined;
    this.#repair = undefined;
  }

  /** A later erasure doesn't wait. */
  get #awaitsRepair(): boolean {
    const repair = this.#repair;
    if (repair === undefined || this.#runtime.monotonicMs() >= repair.untilMs) return false;
    return this.#group.machine.records?.erasures.at(-1)?.at === repair.at;
  }

  #awaitRepair(at: LogIndex): void {
    const pauseMs = Math.min(MAX_ERASE_PAUSE_MS, 2 * (this.#repair?.pauseMs ?? 0) || FIRST_ERASE_PAUSE_MS);
    this.#repair = { at, pauseMs, untilMs: this.#runtime.monotonicMs() + pauseMs };
  }

  async #round(): Promise<void> {
    const group = this.#group;
    const { storage } = group;
    if (!group.isInUse) return;
    const finished = (this.#finishedThrough ??= await storage.readErasedThrough());
    const due = group.machine.records?.erasures.filter(({ at }) => at > finished) ?? [];
    const at = due.at(-1)?.at;
    if (at === undefined) return;
    const entries = IndexRanges.from(due.map(({ first, last }) => [first, last]));
    const last = Math.max(...due.map((erasure) => erasure.last)) as LogIndex;
    const cleanup = (await group.truncatePast({ at, last }))
      ? await this.#compactor.removeGarbage(entries)
      : 'interrupted';
    if (cleanup === 'interrupted') return;
    await storage.erase(entries);
    // The damaged record still has the erased message. Once a peer has repaired it, another round removes that.
    if (cleanup === 'damaged' && group.hasPeers) {
      this.#awaitRepair(at);
      return;
    }
    this.#repair = undefined;
    if (this.#finishedThrough !== finished) return;
    await group.write((batch) => {
      storage.putErasedThrough(batch, at);
    });
    this.#finishedThrough = at;
  }
}
