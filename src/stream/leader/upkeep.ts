/**
 * Runs the background tasks of a stream's leader: expiring messages and their ids, firing schedules, removing what a
 * changed configuration no longer allows, and completing purges. The leader only proposes; replicas apply.
 */
import { reportIfBug } from '../../base/caught-bugs.ts';
import { ExpiryKeeper } from '../expiry/expiry-keeper.ts';
import { IdKeeper } from '../publish/id-keeper.ts';
import type { PurgeKeeper } from '../removal/purge-keeper.ts';
import { ScheduleKeeper } from '../schedules/schedule-keeper.ts';
import type { StreamDue } from '../types.ts';
import type { UpkeepContext } from './upkeep-context.ts';

export class Upkeep {
  readonly purges: PurgeKeeper;
  readonly #context: UpkeepContext;
  readonly #expiry: ExpiryKeeper;
  readonly #schedules: ScheduleKeeper;
  readonly #ids: IdKeeper;
  #isSweeping = false;

  constructor(context: UpkeepContext, purges: PurgeKeeper) {
    this.purges = purges;
    this.#context = context;
    this.#expiry = new ExpiryKeeper(context);
    this.#schedules = new ScheduleKeeper(context);
    this.#ids = new IdKeeper(context);
  }

  /** Call it when the leader is ready, and when entries were applied. */
  schedule(): void {
    this.#expiry.schedule();
    this.#schedules.schedule();
    if (this.#context.state.sweep !== undefined) this.#keepSweeping();
    this.purges.schedule();
    this.#ids.schedule();
  }

  /** See `StreamInstance.overdueExpiry`. */
  get overdueExpiry(): Promise<void> | undefined {
    return this.#expiry.overdue;
  }

  /** The leader is ready, or the configuration changed, so timers must be set again. */
  reschedule(): void {
    this.#expiry.reschedule();
    this.#schedules.schedule();
  }

  /** See `StreamInstance.timeSkipped`. */
  timeSkipped(): void {
    this.#expiry.reschedule();
    this.#schedules.timeSkipped();
  }

  get due(): StreamDue {
    return { expiryInMs: this.#expiry.dueInMs, scheduleInMs: this.#schedules.dueInMs };
  }

  /** The term is over: cancels all timers. */
  end(): void {
    this.#expiry.end();
    this.#schedules.end();
    this.#ids.end();
  }

  /** Proposes the next steps of a sweep that a change of configuration started. */
  #keepSweeping(): void {
    if (this.#isSweeping) return;
    this.#isSweeping = true;
    this.#context.execute({ op: 'sweep' }).then(
      () => {
        this.#isSweeping = false;
        this.schedule();
      },
      (error: unknown) => {
        reportIfBug(error);
        // The term is over, or too many operations wait. The next applied entry or the next leader continues.
        this.#isSweeping = false;
      },
    );
  }
}
