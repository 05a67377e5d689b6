/**
 * Counts, for each durable consumer, the messages that a limit or an age removed before the consumer had finished them.
 *
 * Every replica counts as it applies the log, so the count outlasts leaders and restarts. The log lags behind the
 * leader's acks, though, and so the replicas may count a message that was finished in time. The leader's ledger counts
 * only the true ones, and takes the others back with its next record (drop-corrections.ts).
 *
 * The count decides nothing, and is not part of the digest.
 */
import type { Seq, TimestampUs } from '../../base/brand.ts';
import { lowerBound } from '../../base/collections/lower-bound.ts';
import { spend } from '../../base/concurrency/slices.ts';
import type { DropCause, DropListener, StreamIndex } from '../../stream/index.ts';
import type { ConsumerRegistry } from '../consumer-registry.ts';
import { FEW_CONSUMERS, type Registration } from '../registration.ts';
import type { ReplicatedConsumer } from '../state/replicated-state.ts';
import type { Drop } from './drop-corrections.ts';
import { OpenCount, withDrop } from './open-count.ts';

/** The effort for one consumer, so that a removal of single messages pauses in time if there are many. */
const COUNT_EFFORT = 8;
const NO_SUBJECT = Buffer.alloc(0);

type Subjects = Pick<StreamIndex, 'subjectIdOf' | 'subjectMatches' | 'subjectOf'>;
type Seqs = readonly number[];
/** Returns the leader's copy of the consumer's state, if this node has one. */
type OnDrop = (registration: Registration, drop: Drop) => ReplicatedConsumer | undefined;

export class DropCounter implements DropListener {
  readonly #stream: Subjects;
  readonly #registry: ConsumerRegistry;
  readonly #onDrop: OnDrop;
  /** The messages since the last `settle`: all of them, and by the filtered consumers that they match. */
  #seqs: number[] = [];
  readonly #matching = new Map<readonly Registration[], number[]>();
  /** The jobs in `#seqs` that no durable consumer with a matching filter has, or has yet to reach. */
  #unclaimed: number[] = [];
  /** Every durable consumer has finished the messages below this sequence. Undefined after `settle`. */
  #finishedBelow: number | undefined;
  /** The durable consumers with filters, each with its messages. Undefined if there are too many to ask each. */
  #few: { readonly registration: Registration; readonly matching: number[] }[] | undefined;
  /** The argument of `#claims`, which thus needs no closure for each message. */
  #askedSeq = 0;
  #cause: DropCause = 'age';
  #atUs = 0 as TimestampUs;

  constructor(stream: Subjects, registry: ConsumerRegistry, onDrop: OnDrop) {
    this.#stream = stream;
    this.#registry = registry;
    this.#onDrop = onDrop;
  }

  add(seq: Seq, cause: DropCause, atUs: TimestampUs, isJob: boolean): void {
    if (isJob && !this.#isClaimed(seq)) this.#unclaimed.push(seq);
    if (seq < (this.#finishedBelow ??= this.#begin())) return;
    this.#seqs.push(seq);
    this.#cause = cause;
    this.#atUs = atUs;
    if (this.#few === undefined) this.#matchInIndex(seq);
    else if (this.#few.length > 0) {
      const id = this.#stream.subjectIdOf(seq);
      for (const { registration, matching } of this.#few)
        if (this.#stream.subjectMatches(id, registration.filter!)) matching.push(seq);
    }
  }

  #isClaimed(seq: Seq): boolean {
    const { index } = this.#registry;
    const subject = index.hasFilters ? this.#stream.subjectOf(seq)! : NO_SUBJECT;
    this.#askedSeq = seq;
    return index.some(subject, 0, subject.length, this.#claims);
  }

  readonly #claims = ({ replicated }: Registration): boolean =>
    isDurable(replicated) && (this.#askedSeq > replicated.deliveredStreamSeq || replicated.tracks(this.#askedSeq));

  #matchInIndex(seq: Seq): void {
    const { index } = this.#registry;
    const subject = index.hasFilters ? this.#stream.subjectOf(seq) : undefined;
    if (subject === undefined) return;
    const wanting = index.filteredFor(subject, 0, subject.length);
    if (wanting.length > 0) this.#matching.getOrInsertComputed(wanting, newList).push(seq);
  }

  settle(): number {
    const seqs = this.#seqs;
    if (seqs.length > 0) {
      for (const [registration, matching] of this.#affected(seqs)) this.#count(registration, seqs, matching);
    }
    const unclaimed = this.#unclaimed.length > 0 ? this.#untracked(this.#unclaimed).length : 0;
    this.forget();
    return unclaimed;
  }

  /** A consumer keeps the jobs that it has delivered, even if its filter has changed since. */
  #untracked(seqs: Seqs): Seqs {
    let rest = seqs;
    for (const { replicated } of this.#registry.tracking) {
      if (isDurable(replicated) && replicated.tracksBelow(seqs.at(-1)! + 1))
        rest = rest.filter((seq) => !replicated.tracks(seq));
    }
    return rest;
  }

  /** Call it when the state is replaced, which may happen in the middle of an entry. */
  forget(): void {
    this.#finishedBelow = this.#few = undefined;
    if (this.#unclaimed.length > 0) this.#unclaimed = [];
    if (this.#seqs.length === 0) return;
    this.#seqs = [];
    this.#matching.clear();
  }

  /** Returns the value for `#finishedBelow`. With many consumers, asking each would take longer than it saves. */
  #begin(): number {
    if (this.#registry.size > FEW_CONSUMERS) return 0;
    let lowest = Infinity;
    this.#few = [];
    for (const registration of this.#registry.registrations()) {
      const { replicated, filter } = registration;
      if (!isDurable(replicated)) continue;
      lowest = Math.min(lowest, replicated.deliveredStreamSeq + 1, lowestTracked(replicated));
      if (filter !== undefined) this.#few.push({ registration, matching: [] });
    }
    return lowest;
  }

  /**
   * Returns the consumers that may not have finished one of `seqs`, each with those that its filter matches. Adds them at
   * once to the open counts, whose consumers it leaves out.
   */
  #affected(seqs: Seqs): Map<Registration, Seqs[]> {
    const affected = new Map<Registration, Seqs[]>();
    const addBehind = (registrations: Iterable<Registration>, matching: Seqs): void => {
      for (const registration of registrations) {
        const { replicated } = registration;
        // An update may have left out the durable name since the count was opened.
        if (!isDurable(replicated) || replicated.openCount?.add(matching, this.#cause, this.#atUs) === true) continue;
        if (replicated.deliveredStreamSeq < matching.at(-1)!) affected.getOrInsert(registration, []).push(matching);
      }
    };
    addBehind(this.#registry.index.unfiltered, seqs);
    for (const { registration, matching } of this.#few ?? [])
      if (matching.length > 0) addBehind([registration], matching);
    for (const [wanting, matching] of this.#matching) addBehind(wanting, matching);
    for (const registration of this.#registry.tracking) {
      const { replicated } = registration;
      if (isDurable(replicated) && replicated.tracksBelow(seqs.at(-1)! + 1)) affected.getOrInsert(registration, []);
    }
    spend(this.#registry.index.unfiltered.size);
    return affected;
  }

  #count(registration: Registration, seqs: Seqs, matching: readonly Seqs[]): void {
    spend(COUNT_EFFORT);
    const { replicated } = registration;
    const countFor = (state: ReplicatedConsumer): number =>
      matching.reduce((sum, each) => sum + countAhead(state, each), countTracked(state, seqs));
    const previousUs = replicated.dropped?.lastUs ?? 0;
    const drop = { count: countFor(replicated), cause: this.#cause, lastUs: this.#atUs, previousUs, countFor };
    if (drop.count === 0) return;
    this.#registry.pages.willChange(replicated);
    replicated.dropped = withDrop(replicated.dropped, drop);
    const leaders = this.#onDrop(registration, drop);
    const states = leaders === undefined ? [replicated] : [replicated, leaders];
    if (states.some((state) => state.tracksAny || state.dropped?.lastUs !== drop.lastUs)) return;
    const open = new OpenCount(states, Math.max(...states.map(reachedBy)), drop.lastUs);
    for (const state of states) state.openCount = open;
  }
}

function newList(): number[] {
  return [];
}

function isDurable({ config }: ReplicatedConsumer): boolean {
  return config.durableName !== '';
}

function lowestTracked({ pending, lowestSetAside }: ReplicatedConsumer): number {
  return Math.min(pending.size > 0 ? pending.lowest : Infinity, lowestSetAside);
}

/** Counts those that are pending, deferred, dead or out of attempts. One with 0 attempts has its dead letter. */
function countTracked(state: ReplicatedConsumer, seqs: Seqs): number {
  const lowest = lowestTracked(state);
  const highest = state.jobs === undefined ? state.deliveredStreamSeq : Infinity;
  let count = 0;
  for (let at = positionOf(seqs, lowest); at < seqs.length && seqs[at]! <= highest; at++) {
    if (state.tracks(seqs[at]!) && state.exhausted.get(seqs[at]!) !== 0) count++;
  }
  return count;
}

function reachedBy(state: ReplicatedConsumer): number {
  // Only the initial list tells which older messages `last_per_subject` wants, and a replica may still be computing it.
  const leftOutThrough = state.config.deliverPolicy === 'last_per_subject' ? state.earlierEpochsThrough : 0;
  return Math.max(state.deliveredStreamSeq, leftOutThrough);
}

/** Counts the messages in `matching` that the consumer has not reached yet. */
function countAhead(state: ReplicatedConsumer, matching: Seqs): number {
  const from = positionOf(matching, reachedBy(state) + 1);
  const mayTrackAhead = state.jobs !== undefined && state.tracksBelow(matching.at(-1)! + 1);
  return mayTrackAhead ? matching.slice(from).filter((seq) => !state.tracks(seq)).length : matching.length - from;
}

function positionOf(seqs: Seqs, seq: number): number {
  return lowerBound(seqs.length, (at) => seqs[at]! < seq);
}
