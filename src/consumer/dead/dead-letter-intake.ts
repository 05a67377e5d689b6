/**
 * Stores dead letters on the leader of their target stream, each only once. A sender repeats a dead letter until it has
 * an answer, and so does the next leader of its stream. The message id exposes a repetition only within the target's
 * duplicate window, and an outage may be longer. So the intake first searches the stored messages for copies that may
 * be older than that.
 */
import type { Seq, TimestampUs } from '../../base/brand.ts';
import { ignoreLostLeadership } from '../../base/errors.ts';
import { waitAtMost } from '../../base/runtime.ts';
import { nextSlice } from '../../base/concurrency/slices.ts';
import type { StreamInstance, SubmissionException, SubmissionOutcome } from '../../stream/index.ts';
import { LETTER_CLOCK_SKEW_US, LETTER_LOAD_TIMEOUT_MS } from '../time-limits.ts';
import type { DeadLetter, DeadLetterBatch, DeadLetterResult } from '../types.ts';
import { DeadLetterMatcher } from './dead-letter.ts';
import { refusalIn } from './submission-results.ts';

/** A search reads at most this much of the end of the target. */
const MAX_SEARCHED_MESSAGES = 100_000;
const MAX_SEARCHED_BYTES = 64 * 1024 * 1024;
const SEARCHED_PER_SLICE = 2048;
const STORED: DeadLetterResult = { kind: 'stored' };

export class DeadLetterIntake {
  /** Consumers with a batch in progress. A search would miss the copies of that batch, so the next one has to wait. */
  readonly #busy = new Set<string>();

  /** Resolves with a result for each dead letter. Undefined: nothing was stored; ask the target's leader again. */
  async store(target: StreamInstance, batch: DeadLetterBatch): Promise<DeadLetterResult[] | undefined> {
    const { name, acceptsDeadLetters } = target.config;
    const key = `${target.account} ${name} ${batch.idPrefix}`;
    // A leader that is ready has applied every copy that an earlier leader stored.
    if (!target.status.ready || acceptsDeadLetters !== true || this.#busy.has(key)) return undefined;
    this.#busy.add(key);
    try {
      return await storeMissing(target, batch);
    } finally {
      this.#busy.delete(key);
    }
  }
}

async function storeMissing(target: StreamInstance, batch: DeadLetterBatch): Promise<DeadLetterResult[] | undefined> {
  const { term } = target.status;
  const sinceUs = (batch.sinceUs - LETTER_CLOCK_SKEW_US) as TimestampUs;
  const areIdsKept = target.runtime.wallUs() - sinceUs < target.config.duplicateWindowMs * 1000;
  const found = areIdsKept ? new Set<number>() : await findStored(target, batch.idPrefix, sinceUs);
  if (found === undefined || target.status.term !== term) return undefined;
  const missing = batch.letters.filter(({ seq }) => !found.has(seq));
  if (missing.length === 0) return batch.letters.map(() => STORED);
  const outcome = await submit(target, missing);
  const { name } = target.config;
  switch (outcome.kind) {
    case 'refused':
      return undefined;
    case 'unknown':
      return batch.letters.map(() => ({ kind: 'unknown', problem: `stream ${name}: its leader has changed` }));
    case 'applied': {
      const results = new Map(outcome.exceptions.map((each) => [missing[each.ordinal], resultOf(each, name)]));
      return batch.letters.map((letter) => results.get(letter) ?? STORED);
    }
  }
}

/**
 * Returns the sequences of the dead messages with a copy since `sinceUs`. Undefined: this node no longer leads, or a
 * message that may be such a copy is unavailable.
 */
async function findStored(
  target: StreamInstance,
  idPrefix: string,
  sinceUs: TimestampUs,
): Promise<Set<number> | undefined> {
  const matcher = new DeadLetterMatcher(idPrefix);
  const found = new Set<number>();
  let wake: (() => void) | undefined;
  const position = await target
    .query((index) => Math.max(index.seqAtTime(sinceUs), firstSearched(target)) as Seq)
    .catch(ignoreLostLeadership);
  if (position === undefined) return undefined;
  using cursor = target.openCursor({ position, filter: undefined, onReady: () => wake?.() });
  let step = cursor.advance();
  for (let steps = 1; step !== 'end' && step !== 'unavailable'; steps++, step = cursor.advance()) {
    if (step === 'message') found.add(matcher.deadSeqOf(cursor.view));
    if (step !== 'wait' && steps % SEARCHED_PER_SLICE !== 0) continue;
    const loaded = new Promise<void>((resolve) => (wake = resolve));
    // A replica that is closed meanwhile never reports the record as loaded.
    await (step === 'wait' ? waitAtMost(target.runtime, LETTER_LOAD_TIMEOUT_MS, loaded) : nextSlice(target.runtime));
    if (!target.status.ready) break;
  }
  return step === 'end' ? found : undefined;
}

function firstSearched(target: StreamInstance): number {
  const { messages, bytes, lastSeq } = target.state();
  const fitting = bytes <= MAX_SEARCHED_BYTES ? Infinity : Math.ceil((messages * MAX_SEARCHED_BYTES) / bytes);
  return lastSeq + 1 - Math.min(fitting, MAX_SEARCHED_MESSAGES);
}

function submit(target: StreamInstance, letters: readonly DeadLetter[]): Promise<SubmissionOutcome> {
  const messages = Buffer.concat(letters.map(({ message }) => message));
  return new Promise((settle) => {
    target.submit({ messages, count: letters.length, settle });
  });
}

function resultOf(exception: SubmissionException, target: string): DeadLetterResult {
  const refusal = refusalIn(exception);
  return refusal === undefined ? STORED : { kind: 'refused', problem: `stream ${target}: ${refusal}` };
}
