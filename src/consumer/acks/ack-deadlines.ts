/**
 * Finds the messages whose ack wait has ended, and queues them for redelivery. `Ledger.ackDueMs` says when to look for
 * them.
 */
import { lowerBound } from '../../base/collections/lower-bound.ts';
import { LARGE_PENDING_CHECK_MS, SLACK_MS } from '../time-limits.ts';
import type { Ledger } from '../state/ledger.ts';
import type { OpenDelivery } from '../types.ts';
import type { WorkerAnswers } from './worker-answers.ts';

/** With more pending messages than this, the set is searched for expired ones only every `LARGE_PENDING_CHECK_MS`. */
const LARGE_PENDING = 10_000;
/** Maximum number of pending messages checked in one call. The next call continues a millisecond later. */
const CHECKED_PER_CALL = 32_768;

/** Queues expired messages for redelivery. Returns true if a message was queued or ran out of attempts. */
export function expireAcks(ledger: Ledger, answers: WorkerAnswers, nowMs: number): boolean {
  const { redelivery, held } = ledger;
  const { pending } = ledger.state;
  const exhausted: [seq: number, attempts: number][] = [];
  const { fromSeq, nextMs } = ledger.ackSearch ?? { fromSeq: 0, nextMs: Infinity };
  const start =
    pending.head + lowerBound(pending.tail - pending.head, (i) => pending.seqAt(pending.head + i) < fromSeq);
  const end = Math.min(pending.tail, start + CHECKED_PER_CALL);
  let next = nextMs;
  for (let at = start; at < end; at++) {
    if (pending.attemptsAt(at) === 0) continue;
    const attempts = ledger.attemptsMadeAt(at);
    const deadlineMs = deadlineAt(ledger, at, attempts);
    if (deadlineMs > nowMs) next = Math.min(next, deadlineMs);
    if (deadlineMs > nowMs || held.has(pending.seqAt(at))) continue;
    answers.timedOut(at);
    if (ledger.isLast(attempts)) exhausted.push([pending.seqAt(at), attempts]);
    else ledger.retry(pending.seqAt(at));
  }
  ledger.ackSearch = end < pending.tail ? { fromSeq: pending.seqAt(end), nextMs: next } : undefined;
  for (const [seq, attempts] of exhausted) ledger.giveUp(seq, attempts);
  if (ledger.ackSearch !== undefined) ledger.ackDueMs = nowMs + 1;
  else ledger.ackDueMs = pending.size > LARGE_PENDING ? Math.max(next, nowMs + LARGE_PENDING_CHECK_MS) : next;
  return redelivery.size > 0 || exhausted.length > 0;
}

function deadlineAt(ledger: Ledger, at: number, attempts: number): number {
  return Math.max(ledger.state.dueMsAt(at) + SLACK_MS, ledger.isLast(attempts) ? ledger.verdictsFromMs : 0);
}

/**
 * Time at which the next pending message expires, without the first deliveries of the last `freshMs`. `nowMs` while
 * expired ones have yet to be found.
 */
export function nextAckMs(ledger: Ledger, { nowMs, freshMs }: Record<'nowMs' | 'freshMs', number>): number {
  const { state, ackDueMs } = ledger;
  const { pending } = state;
  if (ackDueMs <= nowMs || ledger.ackSearch !== undefined) return nowMs;
  let next = Infinity;
  for (let at = pending.head; at < pending.tail; at++) {
    const attempts = pending.attemptsAt(at);
    if (attempts === 0) continue;
    const isFresh = attempts === 1 && pending.deliveredMsAt(at) > nowMs - freshMs;
    if (isFresh && !state.isGivenBack(pending.seqAt(at))) continue;
    const deadlineMs = deadlineAt(ledger, at, ledger.attemptsMadeAt(at));
    if (deadlineMs > nowMs) next = Math.min(next, deadlineMs);
  }
  return Math.max(next, ackDueMs);
}

/** See `Workload.open`. */
export function openDeliveries({ state, redelivery }: Ledger): Map<number, OpenDelivery> {
  const { pending, config } = state;
  const open = new Map<number, OpenDelivery>();
  // Such a consumer's acks follow its heartbeats.
  if (config.ackPolicy === 'flow_control') return open;
  for (let at = pending.head; at < pending.tail; at++) {
    const [seq, attempt] = [pending.seqAt(at), pending.attemptsAt(at)];
    if (attempt === 0 || state.isGivenBack(seq) || redelivery.has(seq)) continue;
    open.set(seq, { attempt, dueMs: state.dueMsAt(at) });
  }
  return open;
}

/** Time at which the last pending message expires; -Infinity if none does. */
export function lastAckMs(ledger: Ledger): number {
  const { pending } = ledger.state;
  let last = -Infinity;
  for (let at = pending.head; at < pending.tail; at++) {
    const dueMs = pending.attemptsAt(at) > 0 ? ledger.state.dueMsAt(at) : Infinity;
    if (dueMs !== Infinity) last = Math.max(last, dueMs);
  }
  return last;
}
