/**
 * Implements order by key: at most one message of each key is in flight, in stream order. A new message whose key is
 * busy is deferred, and the consumer reads on. It is delivered when the messages before it in its queue have ended.
 *
 * With `max_per_key`, several messages of a key may be out, and keys alternate. For that, every message is deferred as
 * far as the window reaches, also if its key is free.
 *
 * The log has only the sequences of deferred messages. Their keys are looked up again by each new leader, and whenever
 * the key or the filter is changed.
 *
 * A key is free as soon as the ledger has the ack. That is safe because a consumer with order records each delivery
 * before it sends the message: the log has the ack before the next delivery, so the ack is committed first. It also
 * tells the next leader of every message that a worker may have.
 */
import type { Seq } from '../../base/brand.ts';
import { emptyStoredMessage, subjectFilter, type StoredMessage, type SubjectFilter } from '../../stream/index.ts';
import type { ConsumerEffects } from '../core/effects.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import type { Ledger } from '../state/ledger.ts';
import type { OrderKey } from '../types.ts';
import { KeyQueues, type BlockedKey, type KeyQueuesSummary } from './key-queues.ts';
import { messageKey, type KeyParts } from './message-key.ts';

/** Keys looked up in one turn. */
const LOOKUPS_PER_SLICE = 2048;
/** Messages that are loaded from disk together while their headers are looked up. */
const LOADED_AHEAD = 32;
const NO_SEQS = new Float64Array(0);

export class KeyOrder {
  /** The message at which `nextFree` last returned `unavailable`. */
  unreadSeq = 0;
  readonly #stream: CoreEnvironment['stream'];
  readonly #effects: ConsumerEffects;
  readonly #ledger: Ledger;
  readonly #onReady: () => void;
  /** Undefined after the order was switched off: the deferred messages then wait for no other. */
  readonly #by: OrderKey | undefined;
  readonly #filter: SubjectFilter | undefined;
  readonly #keyQueues: KeyQueues;
  readonly #view = emptyStoredMessage();
  /** Messages whose keys are not looked up yet, from `#next` on: first the holders, then the deferred ones. */
  #unknown: Float64Array;
  #next = 0;
  /** Why the key of the message at `#next` is not known yet. */
  #lookUpStep: 'wait' | 'unavailable' = 'wait';
  /** Key of the message that `admit` let pass. */
  #admittedKey = '';

  constructor(
    { stream }: CoreEnvironment,
    effects: ConsumerEffects,
    { ledger, onReady }: { readonly ledger: Ledger; readonly onReady: () => void },
  ) {
    const { config } = ledger.state;
    this.#stream = stream;
    this.#effects = effects;
    this.#ledger = ledger;
    this.#onReady = onReady;
    this.#by = config.jobs?.order?.by;
    this.#keyQueues = new KeyQueues(config.jobs?.order?.maxPerKey ?? 1);
    this.#filter = subjectFilter(config.filterSubjects);
    this.#unknown = holdersAndDeferred(ledger);
    if (this.#unknown.length > 0) effects.mayDeliver = true;
  }

  /** The deferred messages whose key is free, in the order in which they are delivered. */
  get free(): Iterable<number> & { readonly size: number } {
    return this.#keyQueues.free;
  }

  /** True if the next message of the stream must join its queue before any message is delivered. */
  get readsAhead(): boolean {
    const { config, numDeferred } = this.#ledger.state;
    return config.jobs?.order?.maxPerKey !== undefined && this.#unknown.length === 0 && numDeferred < this.#window();
  }

  #window(): number {
    return this.#ledger.state.config.jobs?.order?.window ?? Infinity;
  }

  summary(): KeyQueuesSummary {
    return this.#keyQueues.summary();
  }

  /** The key that message `seq` holds or waits for. Undefined if it is not looked up yet, or the order is off. */
  knownKey(seq: number): string | undefined {
    return this.#by && this.#keyQueues.keyOf(seq);
  }

  blockedKeys(limit: number): BlockedKey[] {
    return this.#keyQueues.blocked(limit);
  }

  // ---- deliveries -----------------------------------------------------------------------------------------------

  /**
   * Reads the next deferred message whose key is free; call `deliveredFree` if it is delivered. `wait`, `unavailable`: no
   * new message may be delivered either, and a slice will follow.
   */
  nextFree(into: StoredMessage): 'message' | 'wait' | 'unavailable' | 'none' {
    const { free } = this.#keyQueues;
    for (let seq = free.peek(); seq !== undefined; seq = free.peek()) {
      const step = this.#stream.read(seq as Seq, into, this.#onReady);
      this.unreadSeq = seq;
      if (step !== 'lost' && step !== 'gone') return step;
      this.#skipLost(seq);
    }
    if (this.#next >= this.#unknown.length) return 'none';
    this.unreadSeq = this.#unknown[this.#next]!;
    return this.#lookUpStep;
  }

  deliveredFree(seq: number): void {
    this.#keyQueues.promote(seq);
  }

  /**
   * Decides on the next message of the stream. `deliver`: its key is free; call `deliveredNew` if it is delivered.
   * `blocked`: it can't be deferred, because the window is full.
   */
  admit(message: StoredMessage): 'deliver' | 'deferred' | 'blocked' {
    const key = this.#keyOf(message.seq, message);
    if (!this.#keyQueues.isBusy(key)) {
      this.#admittedKey = key;
      return 'deliver';
    }
    if (this.#ledger.state.numDeferred >= this.#window()) return 'blocked';
    this.defer(message, key);
    return 'deferred';
  }

  /** Puts the next message of the stream at the end of its queue. */
  defer(message: StoredMessage, key = this.#keyOf(message.seq, message)): void {
    this.#keyQueues.wait(message.seq, key);
    this.#ledger.defer(message.seq);
  }

  deliveredNew(seq: number): void {
    this.#keyQueues.take(seq, this.#admittedKey);
  }

  /** Message `seq` is no longer pending, dead or deferred. That may free a key, or a slot in the window. */
  ended(seq: number): void {
    if (this.#keyQueues.leave(seq) || this.#next < this.#unknown.length) this.#effects.mayDeliver = true;
  }

  // ---- looking up keys ------------------------------------------------------------------------------------------

  /** Looks up the keys of some more messages, and asks for another slice if any are left. */
  lookUpKeys(): void {
    if (this.#unknown.length === 0) return;
    const end = Math.min(this.#unknown.length, this.#next + LOOKUPS_PER_SLICE);
    for (; this.#next < end; this.#next++) {
      const step = this.#lookUp(this.#unknown[this.#next]!);
      this.#lookUpStep = step === 'done' ? 'wait' : step;
      if (step === 'done') continue;
      if (step === 'unavailable') return;
      for (const seq of this.#unknown.subarray(this.#next + 1, this.#next + LOADED_AHEAD)) {
        this.#stream.read(seq as Seq, this.#view, this.#onReady);
      }
      return;
    }
    if (end < this.#unknown.length) {
      this.#effects.mayDeliver = true;
    } else {
      this.#unknown = NO_SEQS;
      this.#next = 0;
    }
  }

  /** Puts message `seq` into its queue, unless it has ended meanwhile. */
  #lookUp(seq: number): 'done' | 'wait' | 'unavailable' {
    const { state } = this.#ledger;
    const holds = state.pending.has(seq) || (state.jobs?.dead.get(seq)?.deliveries ?? 0) > 0;
    if (!holds && state.jobs?.deferred.has(seq) !== true) return 'done';
    const message = this.#keyPartsOf(seq);
    if (typeof message === 'string') return message;
    if (holds) this.#keyQueues.hold(seq, message === undefined ? '' : this.#keyOf(seq, message));
    else if (message === undefined) this.#skipLost(seq);
    else if (this.#matches(message)) this.#keyQueues.wait(seq, this.#keyOf(seq, message));
    else this.#ledger.skip(seq);
    return 'done';
  }

  /** Reads the message only if the key is in a header. Undefined: it is lost. */
  #keyPartsOf(seq: number): KeyParts | 'wait' | 'unavailable' | undefined {
    if (this.#by?.kind === 'header') {
      const step = this.#stream.read(seq as Seq, this.#view, this.#onReady);
      if (step === 'wait' || step === 'unavailable') return step;
      return step === 'message' ? this.#view : undefined;
    }
    const buffer = this.#stream.subjectOf(seq as Seq);
    return buffer && { buffer, subjectStart: 0, headersStart: buffer.length, payloadStart: buffer.length };
  }

  /** False if the message was deferred under a former filter, and the present one leaves it out. */
  #matches({ buffer, subjectStart, headersStart }: KeyParts): boolean {
    return this.#filter?.matches(buffer, subjectStart, headersStart) !== false;
  }

  #keyOf(seq: number, message: KeyParts): string {
    return this.#by === undefined ? String(seq) : messageKey(this.#by, message);
  }

  /** Gives up a deferred message that is lost on all replicas, as a consumer without order does. */
  #skipLost(seq: number): void {
    this.#effects.lost(seq);
    this.#ledger.skip(seq);
  }
}

function holdersAndDeferred({ state: { pending, jobs } }: Ledger): Float64Array {
  const deferred = jobs?.deferred.toArray() ?? NO_SEQS;
  const seqs = new Float64Array(pending.size + (jobs?.dead.size ?? 0) + deferred.length);
  let to = 0;
  for (let at = pending.head; at < pending.tail; at++) if (pending.attemptsAt(at) > 0) seqs[to++] = pending.seqAt(at);
  for (const { seq } of jobs?.dead ?? []) seqs[to++] = seq;
  seqs.set(deferred, to);
  return seqs;
}
