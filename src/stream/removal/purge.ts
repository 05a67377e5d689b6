/**
 * Purges a stream: proposes the steps on the leader, and applies them on every replica. A large purge consists of
 * several steps, each in its own log entry, so that applying one takes only a few milliseconds. The leader chooses the
 * sequences of a step when it proposes it; messages published later are not affected. If leadership moves in between,
 * the next leader completes the purge, but the client gets no answer.
 */
import { purgeFailed, STREAM_SEALED } from '../../base/api-errors.ts';
import type { Seq } from '../../base/brand.ts';
import { FewSubjects } from '../store/few-subjects.ts';
import { MatchScan } from '../store/match-scan.ts';
import type { MessageStore } from '../store/message-store.ts';
import type { OpenPurge } from './open-purges.ts';
import type { PurgeStep } from './purge-step.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import { collectMatching, literalId, type Pause } from '../store/store-queries.ts';
import { canMatch, requestedFilter, subjectFilter } from '../store/subject-filter.ts';
import { SubjectIdMatcher } from '../store/subject-id-matcher.ts';
import type {
  OperationResult,
  ConsumerMachine,
  ReplicatedConsumers,
  StreamOperation,
  SubjectFilter,
} from '../types.ts';

/** Number of live messages that one step covers. */
const MESSAGES_PER_STEP = 8_192;
/** A step covers more messages if its filter has no wildcards, because the search then compares only subjects' ids. */
const MESSAGES_PER_LITERAL_STEP = 16 * MESSAGES_PER_STEP;
/**
 * A step covers still more if its filter matches only `FEW_MESSAGES`, because the search skips the others. A replica of
 * version 0.4 reads them all, which takes about a tenth of a second.
 */
const MESSAGES_PER_SPARSE_STEP = 128 * MESSAGES_PER_STEP;
const FEW_MESSAGES = 256;
/** With this many subjects, removing a message takes `SUBJECT_COST` times as long, because its subject may go too. */
const MANY_SUBJECTS = 250_000;
const SUBJECT_COST = 4;
/** Maximum number of notifications of consumers that one step causes. */
const NOTIFICATIONS_PER_STEP = 32_768;
/** Removing a message and finding its consumers takes as long as one notification for each consumer, within these limits. */
const REMOVAL_COST = { min: 8, max: 64 };

export type Purge = Extract<StreamOperation, { readonly op: 'purge' }>;

/** Applies the steps of purges on every replica. */
export class Purger {
  readonly #state: ReplicatedState;
  readonly #consumerMachine: () => ConsumerMachine;

  constructor(state: ReplicatedState, consumerMachine: () => ConsumerMachine) {
    this.#state = state;
    this.#consumerMachine = consumerMachine;
  }

  apply(step: PurgeStep): OperationResult {
    const { config, purges } = this.#state;
    const refusal = config.sealed
      ? STREAM_SEALED
      : config.denyPurge
        ? purgeFailed('stream purge not permitted')
        : undefined;
    if (refusal !== undefined) {
      purges.drop(step);
      return { kind: 'error', error: refusal };
    }
    purges.advance(step);
    return { kind: 'done', purged: this.#remove(step) };
  }

  #remove({ filter, from, below, freesIds }: PurgeStep): number {
    const { store, dedupe } = this.#state;
    const matching = filter === undefined ? undefined : subjectFilter([filter]);
    if (matching !== undefined) {
      const seqs = collectMatching(store, matching, { from, below: below ?? Infinity, limit: Infinity });
      for (const seq of seqs) store.remove(seq, true);
      if (freesIds) for (const seq of seqs) dedupe.forget(seq);
      return seqs.length;
    }
    if (freesIds) dedupe.forgetBelow(below ?? store.lastSeq + 1);
    const purged = this.removeBelow(below ?? store.lastSeq + 1, true);
    if (below !== undefined && below > store.lastSeq + 1) store.skipTo(below);
    return purged;
  }

  /** Removes all messages below `below`, and notifies the consumer machine. `purge`: whether a purge is the reason. */
  removeBelow(below: number, purge: boolean): number {
    const { store } = this.#state;
    const removed = store.removeBelow(below);
    if (removed > 0) this.#consumerMachine().messagesRemovedBelow(store.firstSeq as Seq, purge);
    return removed;
  }
}

export interface PurgeContext {
  readonly store: MessageStore;
  propose(step: PurgeStep): Promise<OperationResult>;
  readonly pause: Pause;
  /** Tests choose small steps. */
  readonly messagesPerStep: number | undefined;
  readonly consumers: Pick<ReplicatedConsumers, 'size' | 'concernedBy'>;
}

/**
 * The messages that a purge removes: those matching the filter in [next, end), or all messages if `end` is undefined.
 */
export type PurgeRange = Omit<OpenPurge, 'end'> & { readonly end: number | undefined };

/**
 * Determines what a purge removes; undefined if the request is invalid. Returns a promise only if messages must be
 * counted.
 */
export function rangeOfPurge(purge: Purge, context: PurgeContext): PurgeRange | Promise<PurgeRange> | undefined {
  const seq = purge.seq ?? 0;
  const keep = purge.keep ?? 0;
  if (seq > 0 && keep > 0) return undefined;
  const filter = purge.filter === '' || purge.filter === '>' ? undefined : purge.filter;
  if (filter === undefined) {
    const below = keep > 0 ? context.store.liveAt(0, Math.max(0, context.store.messages - keep)) : seq;
    return { filter, next: 0, end: below === 0 ? undefined : below };
  }
  // Replicas of earlier versions would take the misplaced `>` for a wildcard, so the range is empty.
  if (!canMatch(filter)) return { filter, next: 0, end: 1 };
  if (keep > 0) {
    return matchingKeptFrom(requestedFilter([filter]), keep, context).then((end) => ({ filter, next: 0, end }));
  }
  const end = context.store.lastSeq + 1;
  return { filter, next: 0, end: seq > 0 ? Math.min(seq, end) : end };
}

/** Proposes the steps of a purge one after another. */
export async function carryOut({ filter, next, end }: PurgeRange, context: PurgeContext): Promise<OperationResult> {
  if (end === undefined) return context.propose({ op: 'purge', filter, from: 0, below: undefined });
  let purged = 0;
  for (let start = next; ;) {
    const { from, below } = nextStep({ filter, start, end }, context);
    // A step that waits for no disk and no other node is applied at once, so several could follow in one turn.
    if (start !== next) await context.pause();
    const result = await context.propose({ op: 'purge', filter, from, below, end });
    if (result.kind === 'error') return result;
    purged += result.purged;
    if (below >= end) return { kind: 'done', purged };
    start = below;
  }
}

/** Chooses the sequences of a step. No message between `start` and its `from` matches the filter. */
function nextStep(
  { filter, start, end }: { readonly filter: string | undefined; readonly start: number; readonly end: number },
  context: PurgeContext,
): { readonly from: number; readonly below: number } {
  const { store } = context;
  // Removing all messages of a stream takes a single step, whatever their number.
  if (filter === undefined && end > store.lastSeq) return { from: start, below: end };
  const matching = filter === undefined ? undefined : requestedFilter([filter]);
  const few = matching && FewSubjects.of(store, matching);
  const from = few?.knows(start) === true ? Math.min(end, few.skip(start)) : start;
  if (few !== undefined && from > store.lastSeq) return { from: end, below: end };
  const isLiteral = matching !== undefined && literalId(store, matching) !== undefined;
  const usual = context.messagesPerStep ?? (isLiteral ? MESSAGES_PER_LITERAL_STEP : MESSAGES_PER_STEP);
  const messages =
    context.messagesPerStep === undefined && hasFewMessages(store, few)
      ? MESSAGES_PER_SPARSE_STEP
      : Math.ceil(usual / (store.subjects.size > MANY_SUBJECTS ? SUBJECT_COST : 1));
  const covered = stepEnd(store, { from, end, messages });
  return { from, below: filter === undefined ? covered : shortened({ filter, from, below: covered }, context) };
}

function hasFewMessages(store: MessageStore, few: FewSubjects | undefined): boolean {
  return few !== undefined && store.subjects.messagesOf(few.ids) <= FEW_MESSAGES;
}

/**
 * Removing a message costs more than passing over it, so a step ends early if many messages match. Consumers hear of
 * each of them: with many consumers, it ends after fewer matches still.
 */
function shortened(
  step: { readonly filter: string; readonly from: number; readonly below: number },
  { store, consumers }: PurgeContext,
): number {
  const count = consumers.size;
  const removalCost = Math.min(Math.max(count, REMOVAL_COST.min), REMOVAL_COST.max);
  const maxRemovals = Math.ceil(NOTIFICATIONS_PER_STEP / removalCost);
  const seqs = collectMatching(store, requestedFilter([step.filter]), { ...step, limit: maxRemovals + 1 });
  if (count <= REMOVAL_COST.min) return seqs[maxRemovals] ?? step.below;
  let left = NOTIFICATIONS_PER_STEP;
  for (const seq of seqs) {
    if (left <= 0) return seq;
    left -= removalCost + consumers.concernedBy(store.subjects.bytesOf(store.subjectOf(seq)));
  }
  return step.below;
}

/** The sequence after the next `messages` live messages from `from` on; `end` if no others follow before it. */
function stepEnd(
  store: MessageStore,
  { from, end, messages }: { readonly from: number; readonly end: number; readonly messages: number },
): number {
  if (end - from <= messages) return end;
  const next = store.liveAt(from, messages);
  return next > store.lastSeq ? end : Math.min(next, end);
}

/** Sequence of the `keep`-th matching message from the end; 1 if there are fewer. Searches backwards, with pauses. */
async function matchingKeptFrom(filter: SubjectFilter, keep: number, context: PurgeContext): Promise<number> {
  const { store } = context;
  if (hasFewMessages(store, FewSubjects.of(store, filter))) return (await allMatching(filter, context)).at(-keep) ?? 1;
  let upTo = store.lastSeq;
  let matching = 0;
  for (;;) {
    const matcher = new SubjectIdMatcher(store.subjects, filter);
    let block = store.table.upTo(upTo);
    for (
      let left = context.messagesPerStep ?? MESSAGES_PER_STEP;
      block !== undefined && left > 0;
      block = store.table.before(block)
    ) {
      const { subjects } = block.columns;
      left -= block.slots;
      for (let slot = block.slotFrom(upTo + 1) - 1; slot >= 0; slot--) {
        if (!block.isLive(slot) || !matcher.matches(subjects[slot]!)) continue;
        if (++matching === keep) return block.seqAt(slot);
      }
      upTo = block.firstSeq - 1;
    }
    if (block === undefined) return 1;
    await context.pause();
  }
}

/** The sequences of the messages that match now, except those that are removed during a pause. */
async function allMatching(filter: SubjectFilter, { store, pause }: PurgeContext): Promise<number[]> {
  const seqs: number[] = [];
  const end = store.lastSeq + 1;
  const scan = new MatchScan(store, filter, 0);
  for (let step = scan.find(end); step !== 'end'; step = scan.find(end)) {
    if (step === 'match') seqs.push(scan.position++);
    else await pause();
  }
  return seqs;
}
