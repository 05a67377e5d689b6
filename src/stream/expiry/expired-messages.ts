/**
 * Owns the search for expired messages: by the stream's `max_age`, block by block from the start, or by a message's own
 * time to live.
 */
import type { BlockChunk } from '../store/block-chunk.ts';
import { BlockRef } from '../store/block-table.ts';
import { NEVER_EXPIRES } from './message-ttl.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import type { StreamClock } from '../stream-clock.ts';

/** Most messages removed by one operation, so that applying it takes only a few milliseconds. */
const MAX_BELOW = 50_000;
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
  readonly #ref = new BlockRef();
  /** All live messages below this sequence never expire. */
  #neverBelow = 0;

  constructor(state: ReplicatedState, clock: StreamClock) {
    this.#state = state;
    this.#clock = clock;
  }

  /** Earliest time at which a message can expire; Infinity if none can. */
  get nextUs(): number {
    const { config, store, expiries } = this.#state;
    if (config.maxAgeMs <= 0 || !this.#seekOldest()) return expiries.nextUs;
    const oldestUs = this.#ref.chunk.timestampUs[this.#ref.row]!;
    const headUs = store.firstSeq >= this.#neverBelow ? store.timestampOf(store.firstSeq) : oldestUs;
    return Math.min(expiries.nextUs, this.#clock.timeAfterUs(Math.max(oldestUs, headUs), config.maxAgeMs * 1000));
  }

  /** Returns messages that have expired. Call `putBack` of the expiry index once they are removed. */
  find(): ExpiredMessages {
    const { config, expiries } = this.#state;
    const seqs: number[] = [];
    expiries.takeDue(this.#clock.nowUs(), MAX_SINGLE, seqs);
    const cutoffUs = this.#clock.timeAgoUs(config.maxAgeMs * 1000);
    if (config.maxAgeMs <= 0) return { below: 0, seqs, isPartial: seqs.length >= MAX_SINGLE };
    const mayCut = config.subjectDeleteMarkerTtlMs <= 0;
    const { below, count } = mayCut ? this.#cut(cutoffUs) : { below: 0, count: 0 };
    if (count < MAX_BELOW) this.#addAged(cutoffUs, below, seqs);
    // A message may have expired for both reasons, and removals must be in order of sequence.
    const unique = [...new Set(seqs)].sort((a, b) => a - b);
    return { below, seqs: unique, isPartial: count >= MAX_BELOW || seqs.length >= MAX_SINGLE };
  }

  /** Finds whole blocks at the start of the stream that have expired and contain no message that never expires. */
  #cut(cutoffUs: number): { readonly below: number; readonly count: number } {
    const { store } = this.#state;
    const ref = this.#ref;
    let count = 0;
    let below = 0;
    for (let found = store.table.seek(store.firstSeq, ref); found; found = store.table.next(ref)) {
      const { chunk, row } = ref;
      if (count >= MAX_BELOW || chunk.timestampUs[row]! > cutoffUs) break;
      if (holdsEternal(chunk, row) || chunk.side[row]?.times !== undefined) break;
      count += chunk.live[row]!;
      below = chunk.endSeq(row);
    }
    return { below, count };
  }

  #addAged(cutoffUs: number, from: number, into: number[]): void {
    const { store } = this.#state;
    const ref = this.#ref;
    let isNever = true;
    const start = Math.max(from, store.firstSeq, this.#neverBelow);
    for (let found = store.table.seek(start, ref); found; found = store.table.next(ref)) {
      const { chunk, row } = ref;
      if (chunk.timestampUs[row]! > cutoffUs) return;
      const first = chunk.firstSeq[row]!;
      for (let ordinal = 0; ordinal < chunk.count[row]!; ordinal++) {
        if (into.length >= MAX_SINGLE) return;
        if (!chunk.isLive(row, ordinal) || chunk.ttlAt(row, ordinal) === NEVER_EXPIRES) continue;
        isNever = false;
        if (chunk.timeAt(row, ordinal) <= cutoffUs) into.push(first + ordinal);
      }
      if (isNever) this.#neverBelow = chunk.endSeq(row);
    }
  }

  /** Points `#ref` to the block that may contain the oldest message that can expire. */
  #seekOldest(): boolean {
    const { store } = this.#state;
    return store.messages > 0 && store.table.seek(Math.max(store.firstSeq, this.#neverBelow), this.#ref);
  }
}

function holdsEternal(chunk: BlockChunk, row: number): boolean {
  if (!chunk.hasTtls(row)) return false;
  for (let ordinal = 0; ordinal < chunk.count[row]!; ordinal++) {
    if (chunk.ttlAt(row, ordinal) === NEVER_EXPIRES) return true;
  }
  return false;
}
