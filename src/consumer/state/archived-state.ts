/**
 * Owns the part of a consumer's progress that a backup keeps, and how a restored consumer continues from it. Plain
 * data, stored as JSON.
 */
import type { ArchivedConsumerState, ArchivedDelivery, ArchivedJobs } from '../types.ts';
import type { JobState } from './job-state.ts';
import type { ReplicatedConsumer } from './replicated-state.ts';

export function archiveState(state: ReplicatedConsumer): ArchivedConsumerState {
  const deliveries: ArchivedDelivery[] = [];
  const { pending } = state;
  for (let at = pending.head; at < pending.tail; at++) {
    const attempts = pending.attemptsAt(at);
    if (attempts === 0) continue;
    deliveries.push({ streamSeq: pending.seqAt(at), consumerSeq: pending.firstDeliveryAt(at), attempts });
  }
  return {
    deliveredConsumerSeq: state.deliveredConsumerSeq,
    deliveredStreamSeq: state.deliveredStreamSeq,
    floorConsumerSeq: state.floorConsumerSeq,
    floorStreamSeq: state.floorStreamSeq,
    pending: deliveries,
    ...(state.jobs && { jobs: archiveJobs(state.jobs) }),
  };
}

function archiveJobs({ highestDelivered, deferred, delayed, dead }: JobState): ArchivedJobs {
  return { highestDelivered, deferred: Array.from(deferred.toArray()), delayed: [...delayed], dead: [...dead] };
}

/** Continues from the archived progress. The ack waits of pending messages start at `nowMs`. */
export function takeUpState(state: ReplicatedConsumer, archived: ArchivedConsumerState, nowMs: number): void {
  state.deliveredConsumerSeq = archived.deliveredConsumerSeq;
  state.deliveredStreamSeq = archived.deliveredStreamSeq;
  state.floorConsumerSeq = archived.floorConsumerSeq;
  state.floorStreamSeq = archived.floorStreamSeq;
  if (state.config.ackPolicy === 'none') return;
  for (const { streamSeq, consumerSeq, attempts } of archived.pending) {
    state.pending.add(streamSeq, consumerSeq, nowMs, attempts);
  }
  if (archived.jobs !== undefined) takeUpJobs(state.withJobs(), archived.jobs);
}

function takeUpJobs(jobs: JobState, { highestDelivered, deferred, delayed, dead }: ArchivedJobs): void {
  jobs.highestDelivered = highestDelivered;
  for (const seq of deferred) jobs.deferred.add(seq);
  for (const seq of delayed) jobs.delayed.add(seq);
  for (const message of dead) jobs.dead.add(message);
}
