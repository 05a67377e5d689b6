/** Finds the next live message that matches a subject filter. It uses the index only, and loads no record. */
import { unpooledCopy } from '../../base/bytes/byte-writing.ts';
import { hasWildcards } from '../../base/subjects.ts';
import type { Block } from './block.ts';
import { FewSubjects } from './few-subjects.ts';
import type { MessageStore } from './message-store.ts';
import { SubjectIdMatcher } from './subject-id-matcher.ts';
import type { SubjectFilter } from '../types.ts';

/** About the most messages checked in one step, so that other work is not held up. */
export const MAX_SCAN = 50_000;
const NEAR_MESSAGES = 32;
/** Finding the filter's subjects takes about as long as checking this many messages. */
const WORTH_SEARCHING = 512;

export class MatchScan {
  /** The sequence at which the search continues. */
  position: number;
  /** Block and slot of the last match. Valid until the stream changes. */
  block: Block | undefined;
  slot = 0;
  readonly #store: MessageStore;
  readonly #filter: SubjectFilter | undefined;
  readonly #matcher: SubjectIdMatcher | undefined;
  /** The filter's subject, if it is a single literal one. */
  readonly #literal: Buffer | undefined;
  #few: FewSubjects | undefined;
  /** A search that has found too many subjects is not repeated before this sequence. */
  #searchFrom = 0;
  /** False once a try to skip messages has gained little. The scan then first checks those that are near. */
  #expectsGap = true;

  constructor(store: MessageStore, filter: SubjectFilter | undefined, position: number) {
    this.position = position;
    this.#store = store;
    this.#filter = filter;
    this.#matcher = filter && new SubjectIdMatcher(store.subjects, filter);
    const only = filter?.subjects.length === 1 ? filter.subjects[0] : undefined;
    this.#literal = only === undefined || hasWildcards(only) ? undefined : unpooledCopy(Buffer.from(only));
  }

  /**
   * Moves `position` to the first match at or after it. `end`: there is none below `below`. `paused`: `MAX_SCAN`
   * messages had none; call again.
   */
  find(below = Infinity): 'match' | 'end' | 'paused' {
    if (this.#literal !== undefined && !this.#jumpToLiteral(this.#literal)) return 'end';
    if (this.#expectsGap) this.#skip();
    let reach = this.#filter === undefined ? MAX_SCAN : this.#nearMessages();
    for (let budget = MAX_SCAN; budget > 0;) {
      const block = this.position < below ? this.#enterBlock() : undefined;
      if (block === undefined) return this.#end();
      const from = block.slotFrom(this.position);
      const end = Math.min(block.slots, from + reach);
      this.slot = this.#matchBetween(block, from, end);
      if (this.slot < end) {
        this.position = block.seqAt(this.slot);
        return this.position < below ? 'match' : this.#end();
      }
      this.position = end === block.slots ? block.lastSeq + 1 : block.seqAt(end);
      budget -= end - from;
      this.#skip();
      reach = MAX_SCAN;
    }
    return 'paused';
  }

  /** Moves `position` past all messages of the entries up to `index`, as far as they are in the block of the match. */
  skipEntries(index: number): void {
    const block = this.block!;
    this.position = block.seqAt(block.slotAfterEntry(index) - 1) + 1;
  }

  /** Returns the block with the next possible match; undefined at the end of the stream. */
  #enterBlock(): Block | undefined {
    const { block, position } = this;
    if (block?.isHeld === true && position >= block.firstSeq && position <= block.lastSeq) return block;
    this.block = this.#store.table.from(position);
    if (this.block === undefined) this.position = Math.max(position, this.#store.lastSeq + 1);
    return this.block;
  }

  /** Thousands of readers may wait at the end of a stream, and keep nothing there. */
  #end(): 'end' {
    this.#few = undefined;
    this.#expectsGap = true;
    return 'end';
  }

  /** Moves `position` past messages that can't match, if the filter has few subjects. */
  #skip(): void {
    const from = this.position;
    this.#expectsGap = false;
    if (this.#filter === undefined || this.#literal !== undefined) return;
    if (this.#few?.knows(from) !== true) {
      const isWorth = from >= this.#searchFrom && this.#store.lastSeq - from >= WORTH_SEARCHING;
      this.#few = isWorth ? FewSubjects.of(this.#store, this.#filter) : undefined;
      if (isWorth && this.#few === undefined) this.#searchFrom = from + MAX_SCAN;
    }
    if (this.#few !== undefined) this.position = this.#few.skip(from);
    this.#expectsGap = this.position - from > this.#nearMessages();
  }

  /** Checking this many messages takes about as long as one `#skip`. */
  #nearMessages(): number {
    return NEAR_MESSAGES + (this.#few?.ids.size ?? 0);
  }

  #jumpToLiteral(subject: Buffer): boolean {
    const store = this.#store;
    const id = store.subjects.find(subject, 0, subject.length);
    const next = id < 0 ? 0 : store.positions.next(id, this.position);
    this.position = next === 0 ? Math.max(this.position, store.lastSeq + 1) : next;
    return next !== 0;
  }

  /** First matching slot in [from, end); `end` or more if there is none. */
  #matchBetween(block: Block, from: number, end: number): number {
    const matcher = this.#matcher;
    let slot = block.liveFrom(from);
    if (matcher === undefined) return slot;
    const { subjects } = block.columns;
    if (this.#few?.knows(block.lastSeq) === true) {
      const { ids } = this.#few;
      while (slot < end && !(ids.has(subjects[slot]!) && block.isLive(slot))) slot++;
    } else {
      while (slot < end && !matcher.matches(subjects[slot]!)) slot = block.liveFrom(slot + 1);
    }
    return slot;
  }
}
