/**
 * The runtime of one server. Its time of day is that of the system clock, unless the cluster overrules that
 * (cluster/peer-clocks.ts). This is the only place that detects a *jump*: a move of that time against the monotonic
 * clock. It remembers the jumps forward, so that they make no stored message older (stream/stream-clock.ts).
 */
import type { TimestampUs } from '../brand.ts';
import { type ProcessUsage, realTime, type Runtime, type Timer } from '../runtime.ts';
import { JUMP_NOTICE_US, MIN_CLOCK_STEP_US } from '../time-limits.ts';
import { US_PER_MS } from './units.ts';

const MAX_JUMPS = 16;
/** A reading this soon after the last look has no jump before it, so most readings need only the system clock. */
const LOOK_AFTER_US = 10_000;

/** The time jumped forward by `byUs`, to `toUs` or a moment earlier. */
export interface Jump {
  readonly toUs: number;
  readonly byUs: number;
  /** True if the time had never gone back since the cluster started, so that it may have started behind. */
  readonly mayCorrect?: boolean;
}

/** What a node tells its peers: `ClockReading` in proto/cluster.proto. */
export interface ClockReading {
  readonly systemUs: number;
  readonly timeUs: number | undefined;
  readonly jumps: readonly Jump[];
  readonly hasGoneBack: boolean;
}

export const NO_JUMPS: readonly Jump[] = [];

export class NodeClock implements Runtime {
  readonly real: Runtime;
  readonly usage?: () => ProcessUsage;
  /**
   * Returns by how much the cluster's time is ahead of the monotonic clock, given the same for the system clock and for
   * the last agreed time. Undefined: too few nodes have told theirs.
   */
  agree: (ownUs: number, lastUs: number | undefined) => number | undefined;
  readonly #agreed: PromiseWithResolvers<void> = Promise.withResolvers();
  #isAgreed: boolean;
  readonly #machine: Runtime;
  #jumps = NO_JUMPS;
  #hasGoneBack = false;
  #movedUs = 0;
  /** By how much the time was ahead of the monotonic clock at the last look. Time that a test skips is left out. */
  #aheadUs: number;
  #correctionUs = 0;
  /** The machine's time of day at the last look. */
  #lookedUs = 0;

  /** A single server is its own majority. */
  constructor(machine: Runtime, isClustered = false) {
    this.real = realTime(machine);
    if (machine.usage !== undefined) this.usage = machine.usage.bind(machine);
    this.agree = (ownUs) => (isClustered ? undefined : ownUs);
    this.#isAgreed = !isClustered;
    this.#machine = machine;
    this.#aheadUs = this.real.wallUs() - machine.monotonicMs() * US_PER_MS;
  }

  /** A server gives all its parts the same clock. A part that is tested alone gets one of its own. */
  static of(runtime: Runtime): NodeClock {
    return runtime instanceof NodeClock ? runtime : new NodeClock(runtime);
  }

  wallUs(): TimestampUs {
    const machineUs = this.#machine.wallUs();
    if (machineUs < this.#lookedUs || machineUs > this.#lookedUs + LOOK_AFTER_US) this.look(machineUs);
    return (machineUs + this.#correctionUs) as TimestampUs;
  }

  /** False until a majority of the cluster has told its time. Meanwhile the system clock stands in. */
  get isAgreed(): boolean {
    return this.#isAgreed;
  }

  /** Resolves when `isAgreed` changes. */
  get agreed(): Promise<void> {
    return this.#agreed.promise;
  }

  /** By how much the cluster's time was ahead of the system clock at the last look. */
  get correctionUs(): number {
    return this.#correctionUs;
  }

  reading(): ClockReading {
    const systemUs = this.real.wallUs();
    const { jumps } = this;
    const timeUs = this.#isAgreed ? this.#aheadUs + this.monotonicMs() * US_PER_MS : undefined;
    return { systemUs, timeUs, jumps, hasGoneBack: this.#hasGoneBack };
  }

  /** The sum of all jumps since the start, forward and back. It stays the same number until the next one. */
  get movedUs(): number {
    this.wallUs();
    return this.#movedUs;
  }

  /** The jumps forward that no jump back has undone, oldest first. It stays the same array until they change. */
  get jumps(): readonly Jump[] {
    this.wallUs();
    return this.#jumps;
  }

  /**
   * How much of the time after `sinceUs` was skipped by jumps. If that moment `isTrue`, a jump from well before it may
   * have corrected a clock that started behind, and then doesn't count.
   */
  jumpedBeyondUs(sinceUs: number, isTrue: boolean): number {
    let jumpedUs = 0;
    for (const jump of this.#jumps) {
      const isCorrection = isTrue && jump.mayCorrect === true && fromUs(jump) < sinceUs - JUMP_NOTICE_US;
      if (!isCorrection) jumpedUs += Math.max(0, Math.min(jump.byUs, jump.toUs - sinceUs));
    }
    return jumpedUs;
  }

  /** Adds what an earlier process or a peer has seen, without the jumps that end after `untilUs`. */
  learn(jumps: readonly Jump[], untilUs: number, hasGoneBack = false): void {
    this.#hasGoneBack ||= hasGoneBack;
    for (const jump of jumps) if (jump.toUs <= untilUs) this.#jumps = withJump(this.#jumps, jump);
  }

  /** Compares the clocks. Any reading does that, unless it was done a moment ago. */
  look(machineUs = this.#machine.wallUs()): void {
    const wasAgreed = this.#isAgreed;
    const ownUs = (this.#machine.real?.wallUs() ?? machineUs) - this.monotonicMs() * US_PER_MS;
    const agreedUs = this.agree(ownUs, wasAgreed ? this.#aheadUs : undefined);
    // Clocks that differ a little leave each other alone, and can't differ by a whole step.
    const aheadUs = agreedUs === undefined || Math.abs(agreedUs - ownUs) < MIN_CLOCK_STEP_US / 2 ? ownUs : agreedUs;
    const byUs = Math.round(aheadUs - this.#aheadUs);
    this.#aheadUs = aheadUs;
    this.#correctionUs = Math.round(aheadUs - ownUs);
    this.#lookedUs = machineUs;
    if (Math.abs(byUs) >= MIN_CLOCK_STEP_US) {
      this.#movedUs += byUs;
      if (wasAgreed) this.#jumped(machineUs + this.#correctionUs, byUs);
    }
    if (wasAgreed || agreedUs === undefined) return;
    this.#isAgreed = true;
    this.#agreed.resolve();
    // The system clock of this node may be the one that moves the time on.
    this.look(machineUs);
  }

  #jumped(toUs: number, byUs: number): void {
    this.#hasGoneBack ||= byUs < 0;
    const jump = { toUs, byUs, mayCorrect: !this.#hasGoneBack };
    this.#jumps = byUs < 0 ? takenBack(this.#jumps, -byUs) : withJump(this.#jumps, jump);
  }

  monotonicMs(): number {
    return this.#machine.monotonicMs();
  }

  defer(task: () => void): void {
    this.#machine.defer(task);
  }

  soon(task: () => void): void {
    this.#machine.soon(task);
  }

  after(delayMs: number, task: () => void): Timer {
    return this.#machine.after(delayMs, task);
  }

  random(): number {
    return this.#machine.random();
  }

  heldMs(): number {
    return this.#machine.heldMs?.() ?? 0;
  }
}

function fromUs({ toUs, byUs }: Jump): number {
  return toUs - byUs;
}

/** Jumps that overlap become one: each node sees the same jump at another moment. So do the oldest two of too many. */
function withJump(jumps: readonly Jump[], jump: Jump): readonly Jump[] {
  const overlapping = jumps.filter((other) => fromUs(other) <= jump.toUs && fromUs(jump) <= other.toUs);
  const whole = joined([jump, ...overlapping]);
  if (overlapping.some(({ byUs, mayCorrect = false }) => byUs === whole.byUs && mayCorrect === whole.mayCorrect))
    return jumps;
  const all = [...jumps.filter((other) => !overlapping.includes(other)), whole].sort((a, b) => a.toUs - b.toUs);
  return all.length > MAX_JUMPS ? all.toSpliced(0, 2, joined(all.slice(0, 2))) : all;
}

function joined(jumps: readonly Jump[]): Jump {
  const toUs = Math.max(...jumps.map((jump) => jump.toUs));
  return { toUs, byUs: toUs - Math.min(...jumps.map(fromUs)), mayCorrect: jumps.every((jump) => jump.mayCorrect) };
}

/** The time jumped back by `backUs`, which undoes the latest jumps forward. */
function takenBack(jumps: readonly Jump[], backUs: number): readonly Jump[] {
  const last = jumps.at(-1);
  if (last === undefined) return jumps;
  if (last.byUs < backUs + MIN_CLOCK_STEP_US) return takenBack(jumps.slice(0, -1), Math.max(0, backUs - last.byUs));
  return jumps.with(-1, { ...last, toUs: last.toUs - backUs, byUs: last.byUs - backUs });
}
