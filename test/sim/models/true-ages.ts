/**
 * Checks in every run that no message expires early by the true time, which no server knows. It notes when each time was
 * first stamped on an entry, and judges each message that a leader finds expired.
 *
 * The models can't do that, because they go by the log's time. Once a clock has been set, this check excuses small
 * jumps, mirrors, and all that follows the start of a server. ../scenarios/clock-jumps.test.ts also sets clocks by days
 * at drawn moments, between restarts, handovers and pauses, and starts nodes with clocks that are ahead.
 */
import type { Runtime } from '../../../src/base/runtime.ts';
import { MIN_CLOCK_JUMP_US } from '../../../src/base/time-limits.ts';
import { ExpiredMessageFinder, type ExpiredMessages } from '../../../src/stream/expiry/expired-messages.ts';
import type { ReplicatedState } from '../../../src/stream/replicated-state.ts';
import { StreamClock } from '../../../src/stream/stream-clock.ts';
import { sound } from '../faulty.ts';
import { privateOf } from '../probed.ts';
import type { NodeSurroundings } from '../server-node.ts';

/** Times are noted in steps of this size. The messages of an entry are a microsecond apart, so they span two at most. */
const GRAIN_US = 100_000;
/** A follower sees an entry a moment after it was stamped. */
const SLACK_MS = 1000;

const checkers = new WeakMap<Runtime, TrueAges>();

export class TrueAges {
  readonly #around: NodeSurroundings;
  /** For each stream's name, the true time at which each of its times was first used. */
  readonly #stamped = new Map<string, Map<number, number>>();
  #wasClockSet = false;
  /** The errors that clocks have had, and the largest difference between two that is too small for a jump. */
  readonly #errorsMs = new Set([0]);
  #smallJumpMs = 0;
  /** True once a server has started after a clock was set. Without its peers it trusts that clock, as the manual says. */
  #isExcused = false;

  constructor(around: NodeSurroundings) {
    this.#around = around;
  }

  clockSet(errorMs: number): void {
    for (const otherMs of this.#errorsMs.add(errorMs)) {
      const jumpMs = Math.abs(errorMs - otherMs);
      if (jumpMs * 1000 < MIN_CLOCK_JUMP_US) this.#smallJumpMs = Math.max(this.#smallJumpMs, jumpMs);
    }
    this.#wasClockSet ||= this.#stamped.size > 0;
  }

  starts(process: Runtime): void {
    checkers.set(process, this);
    this.#isExcused ||= this.#wasClockSet;
  }

  stamped(stream: string, timeUs: number): void {
    const times = this.#stamped.getOrInsertComputed(stream, () => new Map());
    times.getOrInsert(Math.floor(timeUs / GRAIN_US), this.#around.time.nowMs);
  }

  expired({ config, store }: ReplicatedState, { below, seqs }: ExpiredMessages): void {
    // A mirror's leader may be ahead of its origin.
    if (this.#isExcused || (this.#wasClockSet && config.mirror !== undefined)) return;
    const { time, nodes, history } = this.#around;
    const times = this.#stamped.get(config.mirror?.name ?? config.name);
    const rate = Math.max(1, ...nodes.map(({ fastestClockRate }) => fastestClockRate));
    // The last message of a range is its youngest.
    for (const seq of below > 0 ? [below - 1, ...seqs] : seqs) {
      const block = store.table.from(seq)!;
      const { times: timesUs, ttls } = block.columns;
      const slot = block.slotFrom(seq);
      const grain = Math.floor(timesUs[slot]! / GRAIN_US);
      // A message that was copied from another site has no known time.
      const ageMs = time.nowMs - Math.min(times?.get(grain) ?? -Infinity, times?.get(grain - 1) ?? Infinity);
      const limitMs = Math.min(...[config.maxAgeMs, ttls[slot]! * 1000].filter((ms) => ms > 0));
      if (ageMs * rate + SLACK_MS + this.#smallJumpMs < limitMs)
        history.violation(`message ${seq} of ${config.name} expires early: after ${ageMs} ms of ${limitMs}`);
    }
  }
}

// The routing tester runs its worlds from the sources, which have no probes.
if (!import.meta.filename.endsWith('.ts')) {
  const proposed = sound(StreamClock, 'proposed');
  StreamClock.prototype.proposed = function (timeUs) {
    const state = privateOf(this, '#state') as () => ReplicatedState;
    checkers.get(this.node.real)?.stamped(state().config.name, timeUs);
    proposed.call(this, timeUs);
  };

  const find = sound(ExpiredMessageFinder, 'find');
  ExpiredMessageFinder.prototype.find = function (guard) {
    const found = find.call(this, guard);
    const { node } = privateOf(this, '#clock') as StreamClock;
    checkers.get(node.real)?.expired(privateOf(this, '#state') as ReplicatedState, found);
    return found;
  };
}
