/**
 * Flow control towards each peer, shared by all groups of this node. It bounds the entries in flight, which a slow peer
 * would have to keep in memory, keeps the window and the share for catching up, and logs how a peer is catching up.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { Logger } from '../../../base/logger.ts';
import type { Runtime } from '../../../base/runtime.ts';
import { CatchUpShare } from './catch-up-share.ts';
import { CatchUpWindow } from './catch-up-window.ts';

/** Part of a node's memory that may be in flight to one peer, which is assumed to have as much. */
const IN_FLIGHT_SHARE = 1 / 20;
/** Less than a link queues before it drops frames. */
const MAX_IN_FLIGHT_BYTES = 48 * 1024 * 1024;
/** Catching up is logged after this many reviews in a row with a window in use, and then at this interval. */
const FIRST_REPORT_REVIEWS = 3;
const REPORT_REVIEWS = 10;

export class PeerFlow {
  /** Bytes of entries that the peer has not acknowledged. Each group adds its own. */
  inFlightBytes = 0;
  readonly window: CatchUpWindow;
  readonly share: CatchUpShare;
  readonly #maxInFlightBytes: number;

  constructor(runtime: Runtime, maxInFlightBytes: number) {
    this.#maxInFlightBytes = maxInFlightBytes;
    // Groups that catch up leave room for those that are current.
    this.window = new CatchUpWindow(runtime, (maxInFlightBytes * 2) / 3);
    this.share = new CatchUpShare(runtime, this.window);
  }

  get hasCapacity(): boolean {
    return this.inFlightBytes < this.#maxInFlightBytes;
  }
}

/** A time in which a peer's window was in use without a break. */
interface Backlog {
  readonly sinceMs: number;
  readonly firstBytes: number;
  reviews: number;
}

export interface PeerFlowsOptions {
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly memoryLimitBytes: number;
  readonly isAlive: (node: NodeId) => boolean;
}

export class PeerFlows {
  readonly #options: PeerFlowsOptions;
  readonly #flows = new Map<NodeId, PeerFlow>();
  readonly #backlogs = new Map<NodeId, Backlog>();

  constructor(options: PeerFlowsOptions) {
    this.#options = options;
  }

  to(node: NodeId): PeerFlow {
    let flow = this.#flows.get(node);
    if (flow === undefined) {
      const { runtime, memoryLimitBytes } = this.#options;
      flow = new PeerFlow(runtime, Math.min(MAX_IN_FLIGHT_BYTES, memoryLimitBytes * IN_FLIGHT_SHARE));
      this.#flows.set(node, flow);
    }
    return flow;
  }

  /** Call it about once a second. */
  review(): void {
    for (const [peer, { window }] of this.#flows) {
      const isBehind = window.isInUse && this.#options.isAlive(peer);
      if (isBehind || this.#backlogs.has(peer)) this.#report(peer, window, isBehind);
    }
  }

  #report(peer: NodeId, window: CatchUpWindow, isBehind: boolean): void {
    const { runtime, logger, isAlive } = this.#options;
    const nowMs = runtime.monotonicMs();
    const backlog = this.#backlogs.get(peer) ?? { sinceMs: nowMs, firstBytes: window.acknowledgedBytes, reviews: 0 };
    const seconds = (nowMs - backlog.sinceMs) / 1000;
    const fields = { peer, seconds: Math.round(seconds), sentBytes: window.acknowledgedBytes - backlog.firstBytes };
    if (!isBehind) {
      this.#backlogs.delete(peer);
      if (backlog.reviews >= FIRST_REPORT_REVIEWS && isAlive(peer)) logger.info(fields, 'peer.backlogSent');
      return;
    }
    this.#backlogs.set(peer, backlog);
    if (++backlog.reviews % REPORT_REVIEWS !== FIRST_REPORT_REVIEWS) return;
    const bytesPerSecond = Math.round(fields.sentBytes / seconds);
    logger.info({ ...fields, bytesPerSecond, waitingGroups: window.waiting }, 'peer.catchingUp');
  }
}
