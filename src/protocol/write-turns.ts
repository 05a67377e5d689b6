/**
 * Lets the writers of pages take turns. A burst for hundreds of readers is gigabytes of output, and writing it in one go
 * would keep all other clients waiting. So each turn of the event loop writes only a part.
 */
import { Fifo } from '../base/collections/fifo.ts';
import type { MemoryShare } from '../base/memory/memory-budget.ts';
import type { Runtime } from '../base/runtime.ts';

const TURN_BYTES = 2 * 1024 * 1024;

export interface TurnTaker {
  /** Starts a write if it can, and returns its size. */
  takeTurn(): number;
}

export class WriteTurns {
  readonly #runtime: Pick<Runtime, 'defer'>;
  readonly #share: MemoryShare;
  readonly #waiting = new Fifo<TurnTaker>();
  #turnBytes = TURN_BYTES;
  #writtenBytes = 0;
  #isTurnDue = false;

  constructor(runtime: Pick<Runtime, 'defer'>, share: MemoryShare) {
    this.#runtime = runtime;
    this.#share = share;
  }

  /** Gives the writer one turn, now or after those that already wait. */
  request(writer: TurnTaker): void {
    this.#waiting.push(writer);
    this.#serve();
  }

  /** Call this when a stopping server has closed its clients. Output that waited any longer might never be written. */
  liftLimit(): void {
    this.#turnBytes = Infinity;
    this.#serve();
  }

  /** When memory is low, nothing is held back. */
  #serve(): void {
    while (this.#waiting.size > 0 && (this.#writtenBytes < this.#turnBytes || this.#share.isLow))
      this.#writtenBytes += this.#waiting.shift()!.takeTurn();
    if (this.#isTurnDue || this.#writtenBytes === 0) return;
    this.#isTurnDue = true;
    this.#runtime.defer(this.#nextTurn);
  }

  readonly #nextTurn = (): void => {
    this.#isTurnDue = false;
    this.#writtenBytes = 0;
    this.#serve();
  };
}
