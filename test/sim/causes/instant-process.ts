/** A process in which nothing takes time, for the twins that a checker builds between two events of a run. */
import type { Timer } from '../../../src/base/runtime.ts';
import { Process } from '../machine/process.ts';
import { Random } from '../random.ts';
import type { VirtualTime } from '../virtual-time.ts';
import { timerOf } from '../../harness/manual-runtime.ts';

/** Its calls end as promises do, so they schedule no event and change no run. Its timers never fire. */
export class InstantProcess extends Process {
  constructor(time: VirtualTime) {
    super('twin', time, new Random(0));
  }

  override after(): Timer {
    return timerOf();
  }

  override defer(task: () => void): void {
    this.soon(task);
  }

  override sleep(): Promise<void> {
    return Promise.resolve();
  }
}
