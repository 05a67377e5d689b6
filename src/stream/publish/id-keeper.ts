/**
 * Frees the message ids of a stream that went idle, on a timer of its leader. Replicas forget expired ids only when
 * they apply a batch, so the leader proposes an empty one once all ids have expired.
 */
import { reportIfBug } from '../../base/caught-bugs.ts';
import type { UpkeepContext } from '../leader/upkeep-context.ts';
import { ID_EXPIRY_INTERVAL } from '../time-limits.ts';
import { WallTimer } from '../wall-timer.ts';

/** Fewer ids are not worth waking the group for. */
const MIN_IDS = 1024;

export class IdKeeper {
  readonly #context: UpkeepContext;
  readonly #timer: WallTimer;
  #isWaiting = false;

  constructor(context: UpkeepContext) {
    this.#context = context;
    this.#timer = new WallTimer(context.runtime, ID_EXPIRY_INTERVAL, () => {
      this.#isWaiting = false;
      if (this.#dueUs() > context.clock.nowUs()) this.schedule();
      // If the entry is refused, the next applied one or the next leader sets the timer again.
      else context.passTime().catch(reportIfBug);
    });
  }

  /** Sets the timer. Call it when the leader is ready, and when entries were applied. */
  schedule(): void {
    if (this.#isWaiting || this.#dueUs() === Infinity) return;
    this.#isWaiting = true;
    this.#timer.set(this.#dueUs(), this.#context.clock.nowUs());
  }

  /** The term is over. */
  end(): void {
    this.#isWaiting = true;
    this.#timer.cancel();
  }

  #dueUs(): number {
    const { dedupe, config } = this.#context.state;
    return dedupe.held < MIN_IDS ? Infinity : dedupe.newestUs + config.duplicateWindowMs * 1000;
  }
}
