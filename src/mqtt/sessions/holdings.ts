/**
 * A lock for each MQTT session on this node, so that only one connection or background task works on it at a time. A
 * new holder evicts the previous one, and waits until that has left.
 */
import { waitAtMost } from '../../base/runtime.ts';
import type { BrokerContext } from '../context.ts';
import { API_CODE, StoreError } from '../store/store-error.ts';
import type { StreamLink } from '../store/stream-link.ts';
import type { Claim } from './claim.ts';

/** Among thousands of sessions that end at once, one may take this many times as long as a request may. */
const MAX_HOLDER_WAITS = 12;

/** Works on one session on this node, as a connection or the janitor does. */
export interface SessionHolder {
  /** Undefined until it has taken the record. */
  readonly claim?: Claim | undefined;
  /** False or undefined: it will leave by itself. */
  readonly isConnected?: boolean;
  /** Asks it to finish. `reason` is for its client. */
  evict?(reason: number): void;
}

/**
 * One holder's position in the line for a session. An idle connection keeps it, so it has a promise only when asked.
 */
export class Holding {
  readonly hash: string;
  readonly holder: SessionHolder;
  /** The holding before this one, until that has left. */
  earlier: Holding | undefined;
  hasLeft = false;
  #waiting: (() => void)[] | undefined;

  constructor(hash: string, holder: SessionHolder, earlier: Holding | undefined) {
    this.hash = hash;
    this.holder = holder;
    this.earlier = earlier;
  }

  /** Resolves when this holder and all earlier ones have left. */
  left(): Promise<void> {
    return this.hasLeft ? Promise.resolve() : new Promise((resolve) => (this.#waiting ??= []).push(resolve));
  }

  markLeft(): void {
    this.hasLeft = true;
    this.earlier = undefined;
    for (const resolve of this.#waiting?.splice(0) ?? []) resolve();
  }
}

export class Holdings {
  readonly #context: BrokerContext;
  readonly #link: StreamLink;
  /** The last holding of each session, by the hash of its client id. */
  readonly #last = new Map<string, Holding>();

  constructor(context: BrokerContext, link: StreamLink) {
    this.#context = context;
    this.#link = link;
  }

  has(hash: string): boolean {
    return this.#last.has(hash);
  }

  get(hash: string): Holding | undefined {
    return this.#last.get(hash);
  }

  all(): Holding[] {
    return [...this.#last.values()];
  }

  /** Resolves when all present holders have left. */
  async released(): Promise<void> {
    await Promise.all(Array.from(this.#last.values(), (holding) => holding.left()));
  }

  /** Runs `task` as the session's only holder. See `enter`. @throws {StoreError} */
  async during<T>(hash: string, reason: number, task: () => Promise<T>): Promise<T> {
    const holding = this.enter(hash, {}, reason);
    try {
      await this.whenFirst(holding);
      return await task();
    } finally {
      void this.leave(holding);
    }
  }

  /** Evicts the session's holder with `reason`. The caller awaits `whenFirst`, and calls `leave` whatever happens. */
  enter(hash: string, holder: SessionHolder, reason: number): Holding {
    const earlier = this.#last.get(hash);
    const holding = new Holding(hash, holder, earlier);
    this.#last.set(hash, holding);
    earlier?.holder.evict?.(reason);
    return holding;
  }

  /** Resolves when all earlier holders have left. @throws {StoreError} if that takes too long */
  async whenFirst(holding: Holding): Promise<void> {
    const { earlier } = holding;
    if (earlier === undefined) return;
    const left = earlier.left();
    for (let waits = 0; !earlier.hasLeft && waits < MAX_HOLDER_WAITS; waits++) {
      await waitAtMost(this.#context.runtime, this.#context.options().apiTimeoutMs, left);
      if (!this.#link.isAnswering) break;
    }
    if (!earlier.hasLeft)
      throw new StoreError(API_CODE.unavailable, 'the end of the last connection is not stored yet');
    holding.earlier = undefined;
  }

  /** A holder that has given up waiting doesn't end the wait of the next one. */
  async leave(holding: Holding): Promise<void> {
    await holding.earlier?.left();
    if (this.#last.get(holding.hash) === holding) this.#last.delete(holding.hash);
    holding.markLeft();
  }
}
