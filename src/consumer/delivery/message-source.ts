/**
 * Owns the messages that a consumer has not delivered yet: their order and their number. First comes the list of
 * `last_per_subject`, then the stream after the last delivery. If a message must be loaded from disk, `next` returns
 * `wait`, and `onReady` is called when it can be read.
 */
import type { Seq } from '../../base/brand.ts';
import { lowerBound } from '../../base/lower-bound.ts';
import {
  emptyStoredMessage,
  type StoredMessage,
  type StreamCursor,
  type StreamReader,
  type SubjectFilter,
} from '../../stream/index.ts';

export type SourceStep = 'message' | 'end' | 'wait' | 'lost';

/** Stands in `#numPending` until the messages are counted. */
const UNCOUNTED = -1;

export class MessageSource {
  readonly #stream: Pick<StreamReader, 'isLive' | 'openCursor' | 'read'>;
  readonly #onReady: () => void;
  readonly #initial: Float64Array;
  /** Position in `#initial` of the next message to deliver. */
  #initialAt: number;
  readonly #initialView: StoredMessage | undefined;
  #filter: SubjectFilter | undefined;
  /** Opened when first needed: most consumers of a node are idle. */
  #cursor: StreamCursor | undefined;
  /** Lowest sequence that the cursor may deliver. */
  #position: number;
  #fromInitial = false;
  #numPending = UNCOUNTED;
  /** True if the last `next` found no message, and none was stored since. */
  #atEnd = false;

  constructor(
    stream: Pick<StreamReader, 'isLive' | 'openCursor' | 'read'>,
    start: {
      readonly position: number;
      readonly initial: Float64Array;
      readonly filter: SubjectFilter | undefined;
      readonly onReady: () => void;
    },
  ) {
    this.#stream = stream;
    this.#onReady = start.onReady;
    this.#initial = start.initial;
    this.#filter = start.filter;
    this.#initialAt = lowerBound(start.initial.length, (at) => start.initial[at]! < start.position);
    this.#initialView = start.initial.length > 0 ? emptyStoredMessage() : undefined;
    this.#position = Math.max(start.position, (start.initial.at(-1) ?? 0) + 1);
  }

  // ---- reading --------------------------------------------------------------------------------------------------

  /** The message that the last `next` found. */
  get view(): StoredMessage {
    return this.#fromInitial ? this.#initialView! : this.#cursor!.view;
  }

  /** Every message below this sequence was delivered or skipped. */
  get position(): number {
    return this.#initial[this.#initialAt] ?? this.#position;
  }

  get atEnd(): boolean {
    return this.#atEnd;
  }

  /** Finds the next message. Then call `delivered` or `putBack`. */
  next(): SourceStep {
    if (this.#atEnd) return 'end';
    const step = this.#advance();
    if (step === 'end') this.#atEnd = true;
    else if (step === 'lost') this.#numPending = UNCOUNTED;
    return step;
  }

  #advance(): SourceStep {
    while (this.#initialAt < this.#initial.length) {
      const seq = this.#initial[this.#initialAt]! as Seq;
      const step = this.#stream.read(seq, this.#initialView!, this.#onReady);
      if (step === 'wait') return 'wait';
      this.#initialAt++;
      if (step === 'gone') continue;
      this.#fromInitial = true;
      return step;
    }
    this.#fromInitial = false;
    const cursor = this.#openCursor();
    const step = cursor.advance();
    if (step === 'message') this.#position = cursor.view.seq + 1;
    return step;
  }

  /** The message that `next` found was delivered. `left`: the result of `numAfterNext`. */
  delivered(left: number): void {
    this.#numPending = left;
  }

  /** Makes the next `next` return the same message again. */
  putBack(): void {
    if (this.#fromInitial) {
      this.#initialAt--;
      return;
    }
    const cursor = this.#openCursor();
    this.#position = cursor.view.seq;
    cursor.seek(cursor.view.seq);
  }

  close(): void {
    this.#cursor?.close();
    this.#cursor = undefined;
  }

  // ---- counting -------------------------------------------------------------------------------------------------

  /** Number of matching messages that were never delivered. */
  numPending(): number {
    if (this.#numPending === UNCOUNTED) this.#numPending = this.#count();
    return this.#numPending;
  }

  /** Number of matching messages that were never delivered, excluding the one that `next` found. */
  numAfterNext(): number {
    return this.#numPending === UNCOUNTED ? this.#count() : Math.max(0, this.#numPending - 1);
  }

  /** `count` of the newly stored messages first..last match the filter. */
  stored(first: number, last: number, count: number): void {
    this.#atEnd = false;
    if (this.#numPending === UNCOUNTED || !this.#isAhead(last)) return;
    // If the consumer starts in the middle of these messages, it is unknown how many matching ones come before its
    // start.
    this.#numPending = this.#isAhead(first) ? this.#numPending + count : UNCOUNTED;
  }

  /** Messages were stored, and it is unknown how many match the filter. */
  recount(): void {
    this.#numPending = UNCOUNTED;
    this.#atEnd = false;
  }

  /** Message `seq` left the stream. Its subject is in subject[start, end) if it is known. */
  removed(seq: number, subject: Buffer | undefined, start: number, end: number): void {
    if (this.#numPending === UNCOUNTED || !this.#isAhead(seq)) return;
    if (this.#filter !== undefined) {
      if (subject === undefined) {
        this.#numPending = UNCOUNTED;
        return;
      }
      if (!this.#filter.matches(subject, start, end)) return;
    }
    this.#numPending = Math.max(0, this.#numPending - 1);
  }

  /** Every message below `seq` left the stream. */
  removedBelow(seq: number): void {
    if (this.position < seq) this.#numPending = UNCOUNTED;
  }

  setFilter(filter: SubjectFilter | undefined): void {
    this.#filter = filter;
    this.#cursor?.setFilter(filter);
    this.recount();
  }

  /** True if a message stored at `seq` is still to be read. */
  #isAhead(seq: number): boolean {
    if (seq >= this.#position) return true;
    const at = lowerBound(this.#initial.length, (place) => this.#initial[place]! < seq);
    return at >= this.#initialAt && this.#initial[at] === seq;
  }

  /**
   * Exact number of messages still to be read. Closes a cursor that was opened only to count: thousands of consumers
   * may be counted without being read.
   */
  #count(): number {
    const isReading = this.#cursor !== undefined;
    let count = this.#openCursor().countPending();
    if (!isReading) this.close();
    for (let at = this.#initialAt; at < this.#initial.length; at++) {
      if (this.#stream.isLive(this.#initial[at]! as Seq)) count++;
    }
    return count;
  }

  #openCursor(): StreamCursor {
    this.#cursor ??= this.#stream.openCursor({
      position: this.#position as Seq,
      filter: this.#filter,
      onReady: this.#onReady,
    });
    return this.#cursor;
  }
}
