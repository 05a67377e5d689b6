/**
 * Tracks whether the other nodes are alive, and what they remember about this node's writes.
 *
 * Nodes exchange beats, one per pair and interval for all of their groups. A beat also detects lost data: it tells the
 * receiver which of its journal counters the sender had seen before the receiver's current process started. If that is
 * higher than the counter on the receiver's disk at start, the receiver has lost promises. Only the first answer of
 * each peer counts, because later ones include promises of the current process; for the same reason, no promise is sent
 * to a peer before it has answered. Counters are sent together with promises, and with beats to all other peers,
 * because the receiver of a promise may lose its memory as well. Counters of peers are written within half a second. So
 * a disk that loses synced data is detected, unless all peers lose power at the same moment. A leader sends its counter
 * with its next message, a heartbeat after a commit at the latest.
 */
import type { NodeId } from '../../base/brand.ts';
import type { Runtime } from '../../base/runtime.ts';
import { FailureDetector } from './failure-detector.ts';
import type { NodeStorage } from '../../storage/index.ts';
import type { Timing } from '../timing.ts';
import type { Beat } from '../frames.ts';

/** A silence of this many election timeouts is an outage, not a delay. */
const OUTAGE_TIMEOUTS = 2;

/** How reliably this node can receive messages at the moment. */
export interface Listening {
  /** A clock that stops while this node is suspended or blocked, and so can't receive anything. */
  readonly listenedMs: number;
  /** 1 if this node gets all the processor time that it needs; higher if it is slow. */
  readonly slowness: number;
}

interface Peer {
  /** When any frame last arrived from the peer; undefined if never. */
  heardAtMs: number | undefined;
  /** When any frame last arrived from the peer, on the `listenedMs` clock. */
  heardAtListenedMs: number;
  /** When the peer's last beat arrived, on the `listenedMs` clock. */
  beatAtMs: number | undefined;
  readonly detector: FailureDetector;
  incarnation: number;
  /** The peer's journal counter that this node had seen before that incarnation. */
  counterBefore: number;
  /** The last of this node's counters that was sent to the peer. */
  counterSent: number;
  /** This node's counter that the peer had seen before this process started; undefined until the peer has answered. */
  answer: number | undefined;
}

export class Peers {
  readonly incarnation: number;
  readonly #storage: NodeStorage;
  readonly #runtime: Runtime;
  readonly #timing: Timing;
  readonly #listening: () => Listening;
  readonly #peers = new Map<NodeId, Peer>();
  /** When a frame last arrived from any peer, on the `listenedMs` clock. */
  #heardAtListenedMs = 0;

  constructor(
    storage: NodeStorage,
    context: { readonly runtime: Runtime; readonly timing: Timing; readonly listening: () => Listening },
  ) {
    const { runtime } = context;
    this.#storage = storage;
    this.#runtime = runtime;
    this.#timing = context.timing;
    this.#listening = context.listening;
    this.incarnation = 1 + Math.floor(runtime.random() * (Number.MAX_SAFE_INTEGER - 1));
  }

  beatFor(node: NodeId, vitals?: Beat['vitals']): Beat {
    const peer = this.#peers.get(node);
    return {
      kind: 'beat',
      incarnation: this.incarnation,
      receiverIncarnation: peer?.incarnation ?? 0,
      receiverCounter: peer?.counterBefore ?? 0,
      vitals,
    };
  }

  /** Notes that a frame arrived from `node`. */
  heardOf(node: NodeId): void {
    const peer = this.#peer(node);
    peer.heardAtMs = this.#runtime.monotonicMs();
    peer.heardAtListenedMs = this.#listening().listenedMs;
    if (peer.heardAtListenedMs - this.#heardAtListenedMs > OUTAGE_TIMEOUTS * this.#timing.electionTimeoutMinMs)
      this.#forgetOutage();
    this.#heardAtListenedMs = peer.heardAtListenedMs;
  }

  /**
   * If several peers were silent together, this node was cut off. That says nothing about how late their beats usually
   * are, and must not make this node slow to replace the next leader that fails.
   */
  #forgetOutage(): void {
    const beating = [...this.#peers.values()].filter(({ beatAtMs }) => beatAtMs !== undefined);
    if (beating.length > 1) for (const peer of beating) peer.beatAtMs = undefined;
  }

  /**
   * Handles a beat. In the result, `restarted` is true if its sender was restarted, and `answered` if it reported for
   * the first time what it remembers about this node. `amnesia` is the counter that it remembers, if this node has lost
   * it.
   */
  beatReceived(node: NodeId, beat: Beat): { restarted: boolean; answered: boolean; amnesia: number | undefined } {
    const peer = this.#peer(node);
    const now = this.#listening().listenedMs;
    if (peer.beatAtMs !== undefined) peer.detector.beat(now - peer.beatAtMs);
    peer.beatAtMs = now;
    const restarted = beat.incarnation !== peer.incarnation;
    if (restarted) {
      peer.counterSent = 0;
      peer.incarnation = beat.incarnation;
      peer.counterBefore = this.#storage.peerCounter(node);
    }
    const answered = peer.answer === undefined && beat.receiverIncarnation === this.incarnation;
    if (answered) peer.answer = beat.receiverCounter;
    const { startCounter, unconfirmedStarts } = this.#storage;
    const isLost = answered && beat.receiverCounter > (unconfirmedStarts.counterFor(node) ?? startCounter);
    if (answered && !isLost) unconfirmedStarts.confirm(node);
    const amnesia = isLost ? beat.receiverCounter : undefined;
    return { restarted, answered, amnesia };
  }

  /** The link to `node` broke. */
  lost(node: NodeId): void {
    const peer = this.#peer(node);
    peer.heardAtMs = undefined;
    peer.beatAtMs = undefined;
  }

  heardAtMs(node: NodeId): number | undefined {
    return this.#peers.get(node)?.heardAtMs;
  }

  /**
   * True if a node has been silent for longer than its beats usually take. Only time in which this node could receive
   * messages counts.
   */
  isSilent(node: NodeId, timeoutMs = this.failureTimeoutMs(node)): boolean {
    const peer = this.#peers.get(node);
    if (peer?.heardAtMs === undefined) return true;
    return this.#listening().listenedMs - peer.heardAtListenedMs > timeoutMs;
  }

  /**
   * How long `node` may be silent; without a node, the longest such time of all nodes. Longer while this node is slow
   * itself.
   */
  failureTimeoutMs(node: NodeId | undefined): number {
    const { slowness } = this.#listening();
    if (node !== undefined) return (this.#peers.get(node)?.detector.ms ?? this.#timing.electionTimeoutMinMs) * slowness;
    let longestMs = this.#timing.electionTimeoutMinMs;
    for (const { detector } of this.#peers.values()) longestMs = Math.max(longestMs, detector.ms);
    return longestMs * slowness;
  }

  /** True if this node and the current process of `node` know each other, so that promises may be exchanged. */
  hasAnswered(node: NodeId): boolean {
    return this.#peers.get(node)?.answer !== undefined;
  }

  /** This node's journal counter, as `node` may hear of it; 0 if it may not yet. */
  counterFor(node: NodeId): number {
    const mayHear = this.hasAnswered(node) && this.#storage.unconfirmedStarts.counterFor(node) === undefined;
    return mayHear ? this.#storage.durableCounter : 0;
  }

  /** True if `counter` was not sent to this peer yet. Notes it as sent. */
  isNews(node: NodeId, counter: number): boolean {
    const peer = this.#peer(node);
    if (peer.counterSent >= counter) return false;
    peer.counterSent = counter;
    return true;
  }

  #peer(node: NodeId): Peer {
    let peer = this.#peers.get(node);
    if (peer === undefined) {
      const { electionTimeoutMinMs, heartbeatMs } = this.#timing;
      peer = {
        heardAtMs: undefined,
        heardAtListenedMs: 0,
        beatAtMs: undefined,
        detector: new FailureDetector(electionTimeoutMinMs, heartbeatMs),
        incarnation: 0,
        counterBefore: 0,
        answer: undefined,
        counterSent: 0,
      };
      this.#peers.set(node, peer);
    }
    return peer;
  }
}
