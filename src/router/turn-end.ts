/**
 * Runs tasks at the end of a turn of the event loop. Code that collects output during a turn registers once, and is
 * flushed once.
 */
import { takeAll } from '../base/collections/collections.ts';
import type { Runtime } from '../base/runtime.ts';

export interface Flushable {
  /** Called once per registration. It may register again for the next turn. */
  flush(): void;
}

/** After this many rounds, the rest waits for the next turn, so that sockets can be served. */
const MAX_ROUNDS = 4;

export class TurnEnd {
  readonly #runtime: Runtime;
  /** Flushed before the others: announcements that must arrive before messages which depend on them. */
  readonly #first: Flushable[] = [];
  readonly #rest: Flushable[] = [];
  #scheduled = false;
  readonly #run = (): void => {
    // `#scheduled` stays true meanwhile, so code that registers now is served by the next round.
    this.flush();
    this.#scheduled = false;
    if (this.#first.length + this.#rest.length > 0) this.soon();
  };

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  addFirst(flushable: Flushable): void {
    this.#first.push(flushable);
    this.soon();
  }

  add(flushable: Flushable): void {
    this.#rest.push(flushable);
    this.soon();
  }

  soon(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#runtime.defer(this.#run);
  }

  /** Ends the turn right after the current callback, without waiting for other sockets. Call it before `add`. */
  promptly(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#runtime.soon(this.#run);
  }

  flush(): void {
    // Flushing may cause more output: a changed route leads to deliveries, and these fill connections.
    for (let round = 0; round < MAX_ROUNDS && this.#first.length + this.#rest.length > 0; round++) this.#flushOnce();
  }

  /** Flushes announcements early, because messages that depend on them are being sent within the turn. */
  flushFirst(): void {
    if (this.#first.length === 0) return;
    for (const flushable of takeAll(this.#first)) flushable.flush();
  }

  #flushOnce(): void {
    const rest = takeAll(this.#rest);
    this.flushFirst();
    for (const flushable of rest) flushable.flush();
  }
}
