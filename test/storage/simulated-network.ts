/** Owns the simulated network, with seeded loss, delay, duplication, reordering, one-way cuts and partitions. */
import type { NodeId } from '../../src/base/brand.ts';
import { decodeRaft, encodeRaft } from '../../src/cluster/wire/raft-frames.ts';
import type { RaftFrame, RaftTransport } from '../../src/raft/index.ts';
import type { Random } from '../sim/random.ts';
import type { VirtualTime } from '../sim/virtual-time.ts';

/** Share of the network's losses that also affects ordered connections, when they reconnect. */
const CONNECTION_LOSS = 0.05;

export interface NetworkFaults {
  lossProbability: number;
  duplicateProbability: number;
  minDelayMs: number;
  maxDelayMs: number;
  /** Time between two reads of a busy receiver, which gets frames in bursts. 0: frames are read at once. */
  burstMs: number;
}

export interface Receiver {
  receive(from: NodeId, frame: RaftFrame): void;
}

export class SimulatedNetwork {
  readonly #time: VirtualTime;
  readonly #random: Random;
  readonly #receivers = new Map<NodeId, Receiver>();
  readonly #cuts = new Set<string>();
  readonly faults: NetworkFaults = {
    lossProbability: 0,
    duplicateProbability: 0,
    minDelayMs: 0.2,
    maxDelayMs: 2,
    burstMs: 0,
  };
  /** Called when the reachability of nodes may have changed. */
  changed: () => void = () => undefined;
  /** Time of the last arrival on each ordered link. */
  readonly #lastArrivals = new Map<string, number>();
  /** Number of delivered frames, for tests that expect no traffic. */
  framesDelivered = 0;

  constructor(time: VirtualTime, random: Random) {
    this.#time = time;
    this.#random = random;
  }

  /** Connects a node. Undefined disconnects it, and drops frames in flight to it. */
  attach(node: NodeId, receiver: Receiver | undefined): void {
    if (receiver === undefined) this.#receivers.delete(node);
    else this.#receivers.set(node, receiver);
    this.changed();
  }

  transportOf(node: NodeId): RaftTransport {
    return {
      send: (to, frame) => {
        this.#send(node, to, encodeRaft(frame));
      },
      pendingBytes: () => 0,
    };
  }

  /** Cuts the link in one direction. */
  cut(from: NodeId, to: NodeId): void {
    this.#cuts.add(`${from}>${to}`);
    this.changed();
  }

  partition(one: readonly NodeId[], other: readonly NodeId[]): void {
    for (const a of one) {
      for (const b of other) {
        this.cut(a, b);
        this.cut(b, a);
      }
    }
  }

  heal(): void {
    this.#cuts.clear();
    this.changed();
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.#cuts.has(`${from}>${to}`);
  }

  isLinked(a: NodeId, b: NodeId): boolean {
    return this.#receivers.has(a) && this.#receivers.has(b) && !this.isCut(a, b) && !this.isCut(b, a);
  }

  /** Like `carry`, but in order and with fewer losses, as on a TCP connection. */
  carryInOrder(from: NodeId, to: NodeId, task: () => void): void {
    if (this.#random.chance(this.faults.lossProbability * CONNECTION_LOSS)) return;
    const receiver = this.#receivers.get(to);
    const { minDelayMs, maxDelayMs } = this.faults;
    const link = `${from}>${to}`;
    const delayMs = minDelayMs + this.#random.next() * (maxDelayMs - minDelayMs);
    const atMs = Math.max(this.#time.nowMs + delayMs, this.#lastArrivals.get(link) ?? 0);
    this.#lastArrivals.set(link, atMs);
    this.#time.schedule(atMs - this.#time.nowMs, () => {
      if (receiver !== undefined && this.#receivers.get(to) === receiver && !this.isCut(from, to)) task();
    });
  }

  /** Runs `task` on the node `to` after a delay, unless the network loses it, or the node restarts before. */
  carry(from: NodeId, to: NodeId, task: () => void): void {
    if (this.#random.chance(this.faults.lossProbability)) return;
    const receiver = this.#receivers.get(to);
    const { minDelayMs, maxDelayMs } = this.faults;
    this.#time.schedule(minDelayMs + this.#random.next() * (maxDelayMs - minDelayMs), () => {
      if (receiver !== undefined && this.#receivers.get(to) === receiver && !this.isCut(from, to)) task();
    });
  }

  #send(from: NodeId, to: NodeId, frame: Buffer): void {
    if (this.#random.chance(this.faults.lossProbability)) return;
    this.#deliverLater(from, to, frame);
    if (this.#random.chance(this.faults.duplicateProbability)) this.#deliverLater(from, to, frame);
  }

  #deliverLater(from: NodeId, to: NodeId, frame: Buffer): void {
    const { minDelayMs, maxDelayMs, burstMs } = this.faults;
    const receiver = this.#receivers.get(to);
    const delayMs = minDelayMs + this.#random.next() * (maxDelayMs - minDelayMs);
    const waitMs = burstMs === 0 ? delayMs : burstMs - (this.#time.nowMs % burstMs);
    this.#time.schedule(waitMs, () => {
      if (receiver === undefined || this.#receivers.get(to) !== receiver || this.isCut(from, to)) return;
      this.framesDelivered++;
      const decoded = decodeRaft(frame, { from, to });
      if (typeof decoded === 'string') throw new Error(`${from} sent a bad frame: ${decoded}`);
      receiver.receive(from, decoded);
    });
  }
}
