/**
 * Owns the search for expired messages: by the stream's `max_age`, from the start, or by a message's own
 * time to live.
 */
import { NEVER_EXPIRES } from './message-ttl.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import type { StreamClock } from '../stream-clock.ts';

/** Most messages checked at once, or removed by one operation, so that either takes only a few milliseconds. */
const MAX_BELOW = 10_000;
const MAX_SINGLE = 2048;

export interface ExpiredMessages {
  /** Every message below this sequence has expired; 0 if no such range exists. */
  readonly below: number;
  /** Other expired messages, one by one. */
  readonly seqs: readonly number[];
  /** True if more messages have expired than this result contains. */
  readonly isPartial: boolean;
}

export class ExpiredMessageFinder {
  readonly #state: ReplicatedState;
  readonly #clock: StreamClock;
  /** All live messages below this sequence never expire. */
  #neverBelow = 0;

  constructor(state: ReplicatedState, clock: StreamClock) {
    this.#state = state;
    this.#clock = clock;
  }

  /** Earliest time at which a message can expire; Infinity if none can. */
  get nextUs(): number {
    const { config, store, expiries } = this.#state;
    const byTtlUs = config.allowMsgTtl ? expiries.nextUs : Infinity;
    if (config.maxAgeMs <= 0) return byTtlUs;
    const oldest = store.nextLive(Math.max(store.firstSeq, this.#neverBelow));
    if (oldest > store.lastSeq) return byTtlUs;
    const oldestUs = oldest === store.firstSeq ? store.firstTimestampUs : store.timeOf(oldest);
    return Math.min(byTtlUs, this.#clock.timeAfterUs(oldestUs, config.maxAgeMs * 1000));
  }

  /** Returns messages that have expired. Call `putBack` of the expiry index once they are removed. */
  find(): ExpiredMessages {
    const { config, expiries } = this.#state;
    const seqs: number[] = [];
    const hasMoreDue = config.allowMsgTtl && expiries.takeDue(this.#clock.nowUs(), MAX_SINGLE, seqs);
    if (config.maxAgeMs <= 0) return { below: 0, seqs, isPartial: hasMoreDue };
    const { below, isPartial } = this.#findAged(this.#clock.timeAgoUs(config.maxAgeMs * 1000), seqs);
    // A message may have expired for both reasons, and removals must be in order of sequence.
    return { below, seqs: [...new Set(seqs)].sort((a, b) => a - b), isPartial: isPartial || hasMoreDue };
  }

  /**
   * Finds the messages from `cutoffUs` or earlier. Up to the first one that must stay or get a marker, they go as one
   * range. The others are added to `single`.
   */
  #findAged(cutoffUs: number, single: number[]): { readonly below: number; readonly isPartial: boolean } {
    const { config, store } = this.#state;
    const start = Math.max(store.firstSeq, this.#neverBelow);
    let isRange = config.subjectDeleteMarkerTtlMs <= 0 && start === store.firstSeq;
    let isNever = true;
    let below = 0;
    let looked = 0;
    let block = store.table.from(start);
    for (; block !== undefined && block.earliestUs <= cutoffUs; block = store.table.after(block)) {
      const { times, ttls } = block.columns;
      for (let slot = block.liveFrom(block.slotFrom(start)); slot < block.slots; slot = block.liveFrom(slot + 1)) {
        if (looked++ >= MAX_BELOW || single.length >= MAX_SINGLE) return { below, isPartial: true };
        const seq = block.seqAt(slot);
        const isEternal = config.allowMsgTtl && ttls[slot] === NEVER_EXPIRES;
        isNever &&= isEternal;
        if (isNever) this.#neverBelow = seq + 1;
        if (isEternal || times[slot]! > cutoffUs) isRange = false;
        else if (isRange) below = seq + 1;
        else single.push(seq);
      }
    }
    return { below, isPartial: false };
  }
}
