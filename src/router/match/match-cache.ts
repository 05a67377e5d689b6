/**
 * Caches the receivers that a subject matches. It doesn't use `Cache`, whose keys would cost a string for each message,
 * but a hash table with one entry per slot: a new entry replaces the old one. So memory is limited, and a look-up
 * allocates nothing.
 *
 * Keys are whole subjects, or prefixes including the last dot. Replies go to inboxes whose last token is never used
 * again. If no subscription distinguishes such tokens, one entry serves all subjects with the prefix.
 *
 * A shorter prefix is *decisive* if no subscription looks at any token after it, as with `orders.` for `orders.>`. Its
 * entry serves all subjects that begin with it, so ids in the middle of a subject need no entries either.
 */
import { unpooledCopy } from '../../base/bytes/byte-writing.ts';
import { equalBytes } from '../../protocol/index.ts';
import type { MatchResult } from './match-result.ts';

const INITIAL_SLOTS = 256;
const MAX_SLOTS = 16 * 1024;
/**
 * The table stays sparse while it can grow: two busy subjects in one slot would evict each other with every message.
 */
const SLOTS_PER_ENTRY = 16;
/**
 * Maximum number of references held by all cached results together. Without a limit, messages to many receivers under
 * many subjects would fill the memory.
 */
const MAX_TARGETS = 1_000_000;
/** The cache is emptied when long subjects have added this many bytes, because its slots only limit their number. */
const MAX_LONG_KEY_BYTES = 2 * 1024 * 1024;
const LONG_KEY_BYTES = 256;
/** Slots checked for each new entry. A result that is no longer valid may keep closed connections in memory. */
const SWEPT_PER_STORE = 16;
const DOT = 0x2e;
/** As a signed 32-bit number, so that V8 keeps the hash in an integer register. */
const FNV_OFFSET = 0x811c9dc5 | 0;
const FNV_PRIME = 0x01000193;

interface Entry {
  readonly hash: number;
  readonly key: Buffer;
  readonly result: MatchResult;
  readonly isDecisive: boolean;
}

interface NewResult {
  readonly result: MatchResult;
  /** True if the result holds for any last token. */
  readonly byPrefix: boolean;
  /** Length of the subject's decisive prefix; 0 if it has none. */
  readonly decidedBytes: number;
  readonly generation: number;
}

export class MatchCache {
  #slots: (Entry | undefined)[] = new Array<Entry | undefined>(INITIAL_SLOTS).fill(undefined);
  #count = 0;
  #targets = 0;
  #longKeyBytes = 0;
  #nextSwept = 0;
  /** For the subject of the last look-up: its hash, the hash of its prefix, and the end of the prefix. */
  #subjectHash = 0;
  #prefixHash = 0;
  #prefixEnd = 0;
  #hasEmptyToken = false;

  get size(): number {
    return this.#count;
  }

  /** Returns the number of receivers in the cached results: the largest, and the sum. */
  fanOut(): { readonly max: number; readonly sum: number } {
    let max = 0;
    for (const entry of this.#slots) max = Math.max(max, entry?.result.targets ?? 0);
    return { max, sum: this.#targets };
  }

  /** Returns the valid cached result for the subject in `buffer[start, end)`, if there is one. */
  find(buffer: Buffer, start: number, end: number, generation: number): MatchResult | undefined {
    this.#hash(buffer, start, end);
    // A subject that ends in a dot is invalid, and would look like the prefix of others.
    if (this.#prefixEnd === end) return undefined;
    const result =
      this.#at(this.#subjectHash, buffer, start, end) ?? this.#at(this.#prefixHash, buffer, start, this.#prefixEnd);
    if (result?.validAt(generation) === true) return result;
    // A subject with an empty token matches nothing, whatever it begins with.
    return this.#hasEmptyToken ? undefined : this.#byDecisivePrefix(buffer, start, generation);
  }

  /** Returns a valid result for a decisive prefix of the subject that was hashed last. */
  #byDecisivePrefix(buffer: Buffer, start: number, generation: number): MatchResult | undefined {
    for (let at = start, hash = FNV_OFFSET; at < this.#prefixEnd; at++) {
      hash = Math.imul(hash ^ buffer[at]!, FNV_PRIME);
      const result = buffer[at] === DOT ? this.#atDecisive(hash, buffer, start, at + 1) : undefined;
      if (result?.validAt(generation) === true) return result;
    }
    return undefined;
  }

  /** Stores the result for this subject, or for all subjects with its prefix. */
  store(buffer: Buffer, start: number, end: number, entry: NewResult): void {
    this.#sweep(entry.generation);
    if (this.#count * SLOTS_PER_ENTRY > this.#slots.length && this.#slots.length < MAX_SLOTS) this.#grow();
    const isDecisive = entry.decidedBytes > 0;
    const byPrefix = isDecisive || entry.byPrefix;
    this.#hash(buffer, start, isDecisive ? start + entry.decidedBytes : end);
    if (this.#prefixEnd === end) return;
    const hash = byPrefix ? this.#prefixHash : this.#subjectHash;
    const key = unpooledCopy(buffer, start, byPrefix ? this.#prefixEnd : end);
    if (key.length > LONG_KEY_BYTES) this.#longKeyBytes += key.length;
    if (this.#targets + entry.result.targets > MAX_TARGETS || this.#longKeyBytes > MAX_LONG_KEY_BYTES) this.clear();
    this.#insert({ hash, key, result: entry.result, isDecisive });
  }

  /** Removes what a change of interest in exactly this subject makes invalid: its own entry, and those of its prefixes. */
  invalidate(buffer: Buffer): void {
    this.#hash(buffer, 0, buffer.length);
    this.#at(this.#subjectHash, buffer, 0, buffer.length)?.invalidate();
    this.#at(this.#prefixHash, buffer, 0, this.#prefixEnd)?.invalidate();
    for (let at = 0, hash = FNV_OFFSET; at < this.#prefixEnd; at++) {
      hash = Math.imul(hash ^ buffer[at]!, FNV_PRIME);
      if (buffer[at] === DOT) this.#atDecisive(hash, buffer, 0, at + 1)?.invalidate();
    }
  }

  clear(): void {
    for (const entry of this.#slots) entry?.result.invalidate();
    this.#slots.fill(undefined);
    this.#longKeyBytes = 0;
    this.#count = 0;
    this.#targets = 0;
  }

  #sweep(generation: number): void {
    const slots = this.#slots;
    for (let left = SWEPT_PER_STORE; left > 0; left--) {
      const slot = (this.#nextSwept = (this.#nextSwept + 1) & (slots.length - 1));
      const result = slots[slot]?.result;
      if (result === undefined || result.validAt(generation)) continue;
      slots[slot] = undefined;
      this.#count--;
      this.#targets -= result.targets;
    }
  }

  #at(hash: number, buffer: Buffer, start: number, end: number): MatchResult | undefined {
    const entry = this.#slots[hash & (this.#slots.length - 1)];
    if (entry === undefined || entry.hash !== hash || !equalBytes(buffer, start, end, entry.key)) return undefined;
    return entry.result;
  }

  #atDecisive(hash: number, buffer: Buffer, start: number, end: number): MatchResult | undefined {
    const isDecisive = this.#slots[hash & (this.#slots.length - 1)]?.isDecisive === true;
    return isDecisive ? this.#at(hash, buffer, start, end) : undefined;
  }

  #insert(entry: Entry): void {
    const slot = entry.hash & (this.#slots.length - 1);
    const previous = this.#slots[slot];
    if (previous === undefined) this.#count++;
    else {
      // Callers that still hold the replaced result would not learn of later changes, so it must not stay valid.
      previous.result.invalidate();
      this.#targets -= previous.result.targets;
    }
    this.#targets += entry.result.targets;
    this.#slots[slot] = entry;
  }

  #grow(): void {
    const entries = this.#slots;
    this.#slots = new Array<Entry | undefined>(entries.length * 2).fill(undefined);
    this.#count = 0;
    this.#targets = 0;
    for (const entry of entries) if (entry !== undefined) this.#insert(entry);
  }

  #hash(buffer: Buffer, start: number, end: number): void {
    let hash = FNV_OFFSET;
    let prefixHash = FNV_OFFSET;
    let prefixEnd = start;
    let hasEmptyToken = false;
    for (let at = start; at < end; at++) {
      const byte = buffer[at]!;
      hash = Math.imul(hash ^ byte, FNV_PRIME);
      if (byte === DOT) {
        if (at === prefixEnd) hasEmptyToken = true;
        prefixHash = hash;
        prefixEnd = at + 1;
      }
    }
    this.#subjectHash = hash;
    this.#prefixHash = prefixHash;
    this.#prefixEnd = prefixEnd;
    this.#hasEmptyToken = hasEmptyToken;
  }
}
