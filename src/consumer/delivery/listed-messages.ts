/**
 * Iterates over the messages with which a `last_per_subject` consumer starts, and counts those still in the stream. The
 * list may have millions of entries, so they are counted once, in slices, and the counts are then kept up to date chunk
 * by chunk.
 */
import type { Seq } from '../../base/brand.ts';
import { lowerBound } from '../../base/collections/lower-bound.ts';
import { runInSlices, SliceMeter, spend, type Sliced } from '../../base/concurrency/slices.ts';
import type { SeqList, ConsumerHost } from '../../stream/index.ts';

const CHUNK_BITS = 12;

export class ListedMessages {
  /** Resolves when `isPrepared` is true, or after `close`. */
  readonly prepared: Promise<void>;
  readonly #stream: Pick<ConsumerHost, 'isLive'>;
  readonly #list: SeqList;
  /** No entry below this sequence is still to be read. */
  #from: number;
  /** Position of the next entry; -1 until the list is ready. */
  #at = -1;
  /** Live messages in each of the chunks counted so far. Only valid for chunks after that of `#at`. */
  readonly #live: number[] = [];
  #isPrepared = false;
  #isClosed = false;

  constructor(stream: Pick<ConsumerHost, 'isLive' | 'runtime'>, list: SeqList, from: number) {
    this.#stream = stream;
    this.#list = list;
    this.#from = from;
    this.prepared = runInSlices(this.#prepare(), stream.runtime);
  }

  /** Until this is true, `last`, `take` and `count` do all remaining preparation at once. */
  get isPrepared(): boolean {
    return this.#isPrepared;
  }

  /** The highest sequence of the list. */
  get last(): number {
    return this.#seqs().at(-1) ?? 0;
  }

  /** No entry below this sequence is still to be read; undefined if none is left. */
  get position(): number | undefined {
    return this.#at < 0 ? this.#from : this.#list.seqs[this.#at];
  }

  /** Returns the next sequence, whose message may be gone; undefined at the end. */
  take(): number | undefined {
    const seqs = this.#seqs();
    // The count of a chunk is exact at least until its first entry is taken.
    while (this.#at % (1 << CHUNK_BITS) === 0 && this.#live[this.#at >>> CHUNK_BITS] === 0) this.#at += 1 << CHUNK_BITS;
    return this.#at < seqs.length ? seqs[this.#at++] : undefined;
  }

  /** Undoes the last `take`. */
  putBack(): void {
    this.#at--;
  }

  /** Number of listed messages that are still to be read, and in the stream. */
  count(): number {
    while (this.#countChunk());
    const chunk = this.#at >>> CHUNK_BITS;
    let count = this.#countLive(this.#at, (chunk + 1) << CHUNK_BITS);
    for (let later = chunk + 1; later < this.#live.length; later++) count += this.#live[later]!;
    return count;
  }

  /** Message `seq` leaves the stream. Returns true if it is known as still to be read. */
  removed(seq: number): boolean {
    if (this.#at < 0) return false;
    const at = this.#positionOf(seq);
    if (at < this.#at || this.#list.seqs[at] !== seq) return false;
    if (at >>> CHUNK_BITS < this.#live.length) this.#live[at >>> CHUNK_BITS]!--;
    return true;
  }

  /** Every message below `seq` left the stream. */
  removedBelow(seq: number): void {
    this.#from = Math.max(this.#from, seq);
    if (this.#at >= 0) this.#at = Math.max(this.#at, this.#positionOf(seq));
  }

  close(): void {
    this.#isClosed = true;
  }

  *#prepare(): Sliced<void> {
    while (!this.#list.isReady) {
      yield;
      if (this.#isClosed) return;
      this.#list.advance();
    }
    const meter = new SliceMeter();
    while (!this.#isClosed && this.#countChunk()) {
      spend(1 << CHUNK_BITS);
      if (meter.isOver) yield* meter.pause();
    }
    this.#isPrepared = true;
  }

  #seqs(): Float64Array {
    if (this.#at < 0) this.#at = this.#positionOf(this.#from);
    return this.#list.seqs;
  }

  #positionOf(seq: number): number {
    const { seqs } = this.#list;
    return lowerBound(seqs.length, (at) => seqs[at]! < seq);
  }

  /** Counts one more chunk. Returns false if all are counted. */
  #countChunk(): boolean {
    const start = this.#live.length << CHUNK_BITS;
    if (start >= this.#seqs().length) return false;
    this.#live.push(this.#countLive(Math.max(start, this.#at), start + (1 << CHUNK_BITS)));
    return true;
  }

  #countLive(start: number, end: number): number {
    const { seqs } = this.#list;
    let count = 0;
    for (let at = start; at < end && at < seqs.length; at++) if (this.#stream.isLive(seqs[at]! as Seq)) count++;
    return count;
  }
}
