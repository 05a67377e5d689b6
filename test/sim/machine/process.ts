/** A simulated process. Its clocks and timers stop while it is frozen, and end when it ends. */
import type { Timer } from '../../../src/base/runtime.ts';
import { SimulatedRuntime, type VirtualTime } from '../virtual-time.ts';
import type { Random } from '../random.ts';

export class Process extends SimulatedRuntime {
  /** IP address of its machine. */
  readonly host: string;
  readonly #time: VirtualTime;
  isAlive = true;
  /** Called after the process has read from a socket. */
  onInput: ((fromHost: string, bytes: Buffer) => void) | undefined;
  frozenUntilMs = 0;
  /** The mean time that a turn of the event loop computes before it runs its deferred tasks. */
  turnMs = 0;
  #turnEndMs = 0;
  readonly #stalls: { readonly durationMs: number; readonly endMs: number }[] = [];

  /** `clockRate`: speed of the monotonic clock. */
  constructor(host: string, time: VirtualTime, random: Random, clockRate = 1) {
    super(time, random, clockRate);
    this.host = host;
    this.#time = time;
  }

  override stop(): void {
    super.stop();
    this.isAlive = false;
    this.frozenUntilMs = 0;
  }

  override stall(durationMs: number): void {
    super.stall(durationMs);
    // A new stall takes the place of one that has not ended.
    if (this.frozenUntilMs > this.#time.nowMs) this.#stalls.pop();
    this.frozenUntilMs = this.#time.nowMs + durationMs;
    this.#stalls.push({ durationMs, endMs: this.frozenUntilMs });
  }

  get lastStallMs(): number {
    return this.#stalls.at(-1)?.durationMs ?? Infinity;
  }

  /** When the last stall ended that took at least this long. */
  stallEndedMs(leastMs: number): number {
    const { nowMs } = this.#time;
    return (
      this.#stalls.findLast(({ durationMs, endMs }) => durationMs >= leastMs && endMs <= nowMs)?.endMs ?? -Infinity
    );
  }

  /** As in Node.js, a timer takes at least a millisecond. */
  override after(delayMs: number, task: () => void): Timer {
    return super.after(Math.max(1, delayMs), task);
  }

  override defer(task: () => void): void {
    if (this.turnMs === 0) {
      super.after(0, task);
      return;
    }
    const { nowMs } = this.#time;
    if (this.#turnEndMs <= nowMs) this.#turnEndMs = nowMs + 2 * this.turnMs * this.random();
    this.#time.scheduleInPhase(this.#turnEndMs, 'any', this.whenAwake.bind(this, task));
  }

  /** Takes exactly this long. Never resolves if the process ends first. */
  sleep(durationMs: number): Promise<void> {
    return new Promise((resolve) => {
      // The census tells this timer from the server's own by the name of its task.
      super.after(durationMs, function endOfSleep() {
        resolve();
      });
    });
  }
}
