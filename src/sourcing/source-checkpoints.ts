/**
 * Records in the stream's log how far a source has come, with the origin's time of that message. A message's header has
 * no room for that time, and a message that is left out has no entry at all.
 */
import { ignoreLostLeadership } from '../base/errors.ts';
import type { Runtime, Timer } from '../base/runtime.ts';
import type { StreamInstance } from '../stream/index.ts';
import { CHECKPOINT_INTERVAL_MS } from './time-limits.ts';

export class SourceCheckpoints {
  readonly #stream: StreamInstance;
  readonly #index: string;
  readonly #runtime: Runtime;
  #identity = '';
  /** 0 if no checkpoint waits. */
  #seq = 0;
  #timeUs = 0;
  #pause: Timer | undefined;
  #isOver = false;

  constructor(stream: StreamInstance, index: string, runtime: Runtime) {
    this.#stream = stream;
    this.#index = index;
    this.#runtime = runtime;
  }

  /** This message, and each one before it, is stored or left out. */
  reached(identity: string, seq: number, timeUs: number): void {
    if (this.#isOver) return;
    this.#identity = identity;
    this.#seq = seq;
    this.#timeUs = timeUs;
    if (this.#pause === undefined) this.#proposeAfter(0);
  }

  /** Drops the waiting checkpoint, because the source is about to go back. */
  clear(): void {
    this.#seq = 0;
  }

  end(): void {
    this.#isOver = true;
    this.#pause?.cancel();
    this.#propose();
  }

  #proposeAfter(delayMs: number): void {
    this.#pause = this.#runtime.after(delayMs, () => {
      this.#pause = undefined;
      if (this.#seq > 0) this.#proposeAfter(CHECKPOINT_INTERVAL_MS);
      this.#propose();
    });
  }

  #propose(): void {
    const mark = [this.#seq, this.#timeUs] as const;
    this.#seq = 0;
    if (mark[0] === 0) return;
    const operation = { op: 'markSource', index: this.#index, identity: this.#identity, mark } as const;
    this.#stream.execute(operation).catch(ignoreLostLeadership);
  }
}
