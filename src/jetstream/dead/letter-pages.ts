/** Reads and removes dead letters for a redrive, on the leader of the stream that holds them. */
import type { Seq } from '../../base/brand.ts';
import { waitAtMost } from '../../base/runtime.ts';
import { nextSlice } from '../../base/concurrency/slices.ts';
import {
  type LetterPage,
  type Range,
  type ReturningJob,
  type Selection,
  StoredDeadLetter,
} from '../../consumer/index.ts';
import type { StoredMessage, StreamInstance } from '../../stream/index.ts';
import { LETTER_PAGE_TIMEOUT_MS } from '../time-limits.ts';

const MAX_PAGE_JOBS = 256;
/** A page ends with the job that reaches this size. */
const MAX_PAGE_BYTES = 1024 * 1024;
/**
 * A page ends after this many steps of the cursor, because the stream may hold many dead letters of other consumers.
 */
const MAX_STEPS = 8192;
const STEPS_PER_SLICE = 256;

/** Resolves with undefined if this node no longer leads, or can't read the next letter now. @throws {UnavailableError} */
export async function readLetters(
  holder: StreamInstance,
  range: Range,
  selection: Selection,
  maxCount: number,
): Promise<LetterPage | undefined> {
  await holder.readBarrier();
  const upTo = Math.min(range.upTo || Infinity, holder.state().lastSeq);
  const jobs: ReturningJob[] = [];
  let wake: (() => void) | undefined;
  using cursor = holder.openCursor({ position: range.seq as Seq, filter: undefined, onReady: () => wake?.() });
  let next = range.seq;
  for (let steps = 1, bytes = 0; steps < MAX_STEPS && bytes < MAX_PAGE_BYTES && holder.status.ready; steps++) {
    if (next > upTo || jobs.length >= Math.min(maxCount, MAX_PAGE_JOBS)) break;
    const step = cursor.advance();
    next = step === 'end' ? upTo + 1 : cursor.position;
    // The redrive deals with the letters before this one, and is then interrupted, and continues here.
    if (step === 'unavailable' && next <= upTo) return jobs.length > 0 ? { jobs, next, upTo } : undefined;
    const job = step === 'message' && cursor.view.seq <= upTo ? jobOf(cursor.view, selection) : undefined;
    if (job !== undefined) jobs.push(job);
    bytes += job === undefined ? 0 : job.headers.length + job.payload.length;
    if (step === 'wait')
      await waitAtMost(holder.runtime, LETTER_PAGE_TIMEOUT_MS, new Promise<void>((resolve) => (wake = resolve)));
    else if (steps % STEPS_PER_SLICE === 0) await nextSlice(holder.runtime);
  }
  return holder.status.ready ? { jobs, next, upTo } : undefined;
}

function jobOf(
  { buffer, headersStart, payloadStart, end, seq, timestampUs }: StoredMessage,
  selection: Selection,
): ReturningJob | undefined {
  const headers = buffer.subarray(headersStart, payloadStart);
  const letter = StoredDeadLetter.from({ seq, timestampUs, headers, payload: buffer.subarray(payloadStart, end) });
  if (letter?.isChosenBy(selection) !== true) return undefined;
  const job = letter.toJob();
  // A view would keep its whole record in memory.
  return { ...job, payload: Buffer.from(job.payload) };
}

/** Removes the dead letters that are still there. The times tell them from messages of a stream that began again. */
export async function removeLetters(
  holder: StreamInstance,
  letters: readonly Pick<ReturningJob, 'seq' | 'timestampUs'>[],
): Promise<void> {
  const present = await holder.query((index) =>
    letters.filter(({ seq, timestampUs }) => index.timeOf(seq as Seq) === timestampUs),
  );
  await holder.execute({ op: 'expireMessages', runs: present.flatMap(({ seq }) => [seq, seq]), isDeletion: true });
}
