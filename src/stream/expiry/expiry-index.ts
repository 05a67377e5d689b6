/**
 * Owns the order in which blocks with a time to live must be checked: by the earliest deadline in each block. The order
 * follows from the blocks, so checkpoints don't contain it. It only says where to look, so a deadline that is too early
 * does no harm.
 */
import type { BlockChunk } from '../store/block-chunk.ts';
import { BlockRef } from '../store/block-table.ts';
import { DeadlineHeap } from './deadline-heap.ts';
import type { MessageStore } from '../store/message-store.ts';
import type { StreamClock } from '../stream-clock.ts';
import { NEVER_EXPIRES, NO_TTL } from './message-ttl.ts';

const US_PER_SECOND = 1_000_000;
/** Messages processed between two pauses of a rebuild: less than a millisecond of work. */
const MESSAGES_PER_PAUSE = 20_000;

/** The part of the stream's clock that says when a message reaches a certain age. */
export type AgeClock = Pick<StreamClock, 'timeAfterUs'>;

export class ExpiryIndex {
  readonly #store: MessageStore;
  /** First sequence of each block. */
  readonly #blocks: DeadlineHeap;
  readonly #ref = new BlockRef();
  /** Computes when a message expires. */
  readonly #clock: AgeClock;
  /** Blocks that were checked and are not back in the heap. */
  #taken: number[] = [];

  constructor(store: MessageStore, clock: AgeClock) {
    this.#store = store;
    this.#clock = clock;
    this.#blocks = new DeadlineHeap((blockSeq) => store.table.find(blockSeq, this.#ref));
  }

  /** No message expires by its own time to live before this time; Infinity if there is none. */
  get nextUs(): number {
    return this.#blocks.next;
  }

  /** The block that contains `seq` was stored. */
  blockStored(seq: number): void {
    if (this.#store.table.find(seq, this.#ref)) this.#add(this.#ref.chunk, this.#ref.row);
  }

  /**
   * Adds expired live messages to `into`, until it contains about `limit`. Call `putBack` once these messages are
   * removed, or if their removal failed.
   */
  takeDue(nowUs: number, limit: number, into: number[]): void {
    while (this.#blocks.next <= nowUs && into.length < limit) {
      const blockSeq = this.#blocks.pop();
      if (!this.#store.table.find(blockSeq, this.#ref)) continue;
      this.#taken.push(blockSeq);
      const { chunk, row } = this.#ref;
      for (let ordinal = 0; ordinal < chunk.count[row]! && into.length < limit; ordinal++) {
        if (chunk.isLive(row, ordinal) && this.#deadlineUs(chunk, row, ordinal) <= nowUs) into.push(blockSeq + ordinal);
      }
    }
  }

  putBack(): void {
    const taken = this.#taken;
    this.#taken = [];
    for (const blockSeq of taken) this.blockStored(blockSeq);
  }

  /**
   * Builds the index after all blocks were restored. Awaits `pause` regularly, so that a large stream doesn't block the
   * event loop.
   */
  async rebuild(pause: () => Promise<void>): Promise<void> {
    let sincePause = 0;
    for (const chunk of this.#store.table.chunks) {
      for (let row = 0; row < chunk.size; row++) {
        this.#add(chunk, row);
        sincePause += chunk.hasTtls(row) ? chunk.count[row]! : 1;
        if (sincePause < MESSAGES_PER_PAUSE) continue;
        sincePause = 0;
        await pause();
      }
    }
  }

  #add(chunk: BlockChunk, row: number): void {
    if (!chunk.hasTtls(row) || chunk.live[row] === 0) return;
    let earliest = Infinity;
    for (let ordinal = 0; ordinal < chunk.count[row]!; ordinal++) {
      if (chunk.isLive(row, ordinal)) earliest = Math.min(earliest, this.#deadlineUs(chunk, row, ordinal));
    }
    if (earliest < Infinity) this.#blocks.push(earliest, chunk.firstSeq[row]!);
  }

  #deadlineUs(chunk: BlockChunk, row: number, ordinal: number): number {
    const ttl = chunk.ttlAt(row, ordinal);
    if (ttl === NO_TTL || ttl === NEVER_EXPIRES) return Infinity;
    return this.#clock.timeAfterUs(chunk.timeAt(row, ordinal), ttl * US_PER_SECOND);
  }
}
