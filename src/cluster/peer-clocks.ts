/**
 * Finds the cluster's time of day: the latest time that a majority of the meta group's voters has reached.
 *
 * Linked nodes keep sending each other readings, each of which names the last one that its sender has received. So a
 * reading was taken between two moments that its receiver knows, and tells a range. A delay only widens that range, and
 * a node's time moves only as far as the ranges prove. Readings travel on Raft's link, and a node answers the first one
 * at once. So a leader has the time of each node that has voted for it.
 */
import type { NodeId } from '../base/brand.ts';
import { majorityOf } from '../base/majority.ts';
import type { Timer } from '../base/runtime.ts';
import { MIN_CLOCK_STEP_US } from '../base/time-limits.ts';
import type { NodeClock } from '../base/time/node-clock.ts';
import { US_PER_MS } from '../base/time/units.ts';
import { LIVENESS_TICK_MS } from './time-limits.ts';
import { decodeClockReading, encodeClockReading } from './wire/link-frames.ts';

export interface PeerClocksOptions {
  readonly self: NodeId;
  readonly clock: NodeClock;
  readonly voters: () => readonly NodeId[];
  readonly peersUp: () => Iterable<NodeId>;
  /** True for a linked node of 0.11.0, which sends no readings. */
  readonly isMute: (node: NodeId) => boolean;
  readonly send: (to: NodeId, frame: Buffer) => void;
}

/** By how much a clock is ahead of this node's monotonic one. */
type Range = readonly [leastUs: number, mostUs: number];

export class PeerClocks {
  readonly #options: PeerClocksOptions;
  /** Each peer's last reading on its present link: of its system clock, and of the time by which it goes. */
  readonly #peers = new Map<NodeId, { readonly sentMs: number; readonly system?: Range; readonly time?: Range }>();
  #timer: Timer | undefined;

  constructor(options: PeerClocksOptions) {
    this.#options = options;
    options.clock.agree = (ownUs, lastUs) => this.#agree(ownUs, lastUs);
  }

  start(): void {
    this.#timer = this.#options.clock.after(LIVENESS_TICK_MS, this.start.bind(this));
    for (const node of this.#options.peersUp()) this.tell(node);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  tell(node: NodeId): void {
    const { clock, send } = this.#options;
    const [sentMs, echoMs] = [clock.monotonicMs(), this.#peers.get(node)?.sentMs];
    send(node, encodeClockReading({ sentMs, echoMs, ...clock.reading() }));
  }

  /** Returns false if the frame is malformed. */
  receive(from: NodeId, frame: Buffer): boolean {
    const reading = decodeClockReading(frame);
    if (reading === undefined) return false;
    const { clock } = this.#options;
    const { sentMs, echoMs = 0, systemUs, timeUs, jumps, hasGoneBack } = reading;
    const range = (us: number): Range => [us - clock.monotonicMs() * US_PER_MS, us - echoMs * US_PER_MS];
    const ranges = { system: range(systemUs), ...(timeUs !== undefined && { time: range(timeUs) }) };
    const isFirst = !this.#peers.has(from);
    this.#peers.set(from, { sentMs, ...(reading.echoMs !== undefined && ranges) });
    // A jump into the future is one that this node has undone already, or will see itself.
    const untilUs = clock.isAgreed ? clock.wallUs() + MIN_CLOCK_STEP_US : Infinity;
    clock.learn(jumps, untilUs, hasGoneBack);
    clock.look();
    if (isFirst) this.tell(from);
    return true;
  }

  /** The link has broken. */
  lost(node: NodeId): void {
    this.#options.clock.look();
    this.#peers.delete(node);
  }

  /** See `NodeClock.agree`. */
  #agree(ownUs: number, lastUs: number | undefined): number | undefined {
    const { self, voters, isMute } = this.#options;
    const nodes = voters();
    const majority = majorityOf(nodes.length);
    const own: Range = [ownUs, ownUs];
    const systems = nodes.map((node) => (node === self ? own : this.#peers.get(node)?.system)).filter((is) => !!is);
    const times = nodes.map((node) => this.#peers.get(node)?.time).filter((is) => !!is);
    if (systems.length < majority && systems.length + nodes.filter(isMute).length >= majority) return ownUs;
    const latest = (end: 0 | 1, rank: number): number | undefined =>
      systems.map((range) => range[end]).sort((a, b) => b - a)[rank - 1];
    if (lastUs === undefined) {
      // A node that joins a running cluster continues that one's time, so that both see the same jumps from there on.
      if (times.length > 0) return within(ownUs, times[0]!);
      return systems.length < majority ? undefined : within(ownUs, [latest(0, majority)!, latest(1, majority)!]);
    }
    // The clock of an absent node may show any time, so a node that leaves changes nothing.
    const absent = nodes.length - systems.length;
    const proven: Range = [latest(0, majority) ?? -Infinity, latest(1, majority - absent) ?? Infinity];
    return within(Math.max(lastUs, ...times.map(([leastUs]) => leastUs)), proven);
  }
}

function within(us: number, [leastUs, mostUs]: Range): number {
  return Math.min(Math.max(us, leastUs), mostUs);
}
