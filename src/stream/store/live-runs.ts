/**
 * Lists the sequences of a stream's live messages as of one moment, without blocking the event loop for long. Each call
 * encodes a limited number of blocks and remembers them, until one call finds few enough that have changed.
 */
import { MAX_RUN_BYTES, writeRun } from '../../base/bytes/sequence-runs.ts';
import { unpooledCopy } from '../../base/bytes/byte-writing.ts';
import type { LiveSequences } from '../types.ts';
import type { Block } from './block.ts';

/** Takes a few milliseconds, including the pages that are read for it. */
const SLOTS_PER_CALL = 32_768;
/** A block without gaps is one run, and costs as much as this many slots of another. */
const WHOLE_BLOCK_SLOTS = 32;

interface Encoded {
  readonly slots: number;
  readonly live: number;
  readonly runs: Buffer;
}

export class LiveRuns implements LiveSequences {
  readonly #blocks: () => readonly Block[];
  readonly #encoded = new WeakMap<Block, Encoded>();
  #scratch = Buffer.alloc(0);
  #slotsPerCall = SLOTS_PER_CALL;
  /** The first sequence of the block at which the previous call stopped; 0 if it was complete. */
  #reached = 0;

  constructor(blocks: () => readonly Block[]) {
    this.#blocks = blocks;
  }

  now(): readonly Buffer[] | undefined {
    const all: Buffer[] = [];
    let slotsLeft = this.#slotsPerCall;
    for (const block of this.#blocks()) {
      let encoded = this.#encoded.get(block);
      if (encoded?.slots !== block.slots || encoded.live !== block.live) {
        if (slotsLeft <= 0) {
          // Blocks change faster than they are encoded.
          if (block.firstSeq <= this.#reached) this.#slotsPerCall *= 2;
          this.#reached = block.firstSeq;
          return undefined;
        }
        slotsLeft -= block.live === block.lastSeq - block.firstSeq + 1 ? WHOLE_BLOCK_SLOTS : block.slots;
        encoded = this.#encode(block);
      }
      all.push(encoded.runs);
    }
    this.#reached = 0;
    return all;
  }

  #encode(block: Block): Encoded {
    const { slots, live } = block;
    if (this.#scratch.length < live * MAX_RUN_BYTES) this.#scratch = Buffer.allocUnsafeSlow(slots * MAX_RUN_BYTES);
    let bytes = 0;
    for (let slot = block.liveFrom(0); slot < slots;) {
      const end = block.runEnd(slot);
      bytes = writeRun(this.#scratch, bytes, block.seqAt(slot), end - slot);
      slot = block.liveFrom(end);
    }
    const encoded = { slots, live, runs: unpooledCopy(this.#scratch, 0, bytes) };
    this.#encoded.set(block, encoded);
    return encoded;
  }
}
